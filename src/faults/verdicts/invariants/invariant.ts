/**
 * The Invariant interface. An invariant has a name, a description, a source and a checker. The monitor (monitor.ts) passes the checker
 * every object change in resourceVersion order. kubernetes/catalog.ts lists the built-in invariants.
 *
 * A safety property must hold under any fault, and observe() reports it at the event that breaks it. A liveness property may be broken
 * until a controller repairs it. The checker marks it in an Overdue, and tick() reports it once it has been broken for too long with no
 * active fault.
 */
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { ClusterState } from './cluster-state.js'
import type { ObjectEvent } from './observed.js'

/** A change to an object. `previous` is undefined if the object had not been seen before. */
interface ObjectChange extends ObjectEvent {
  /** The version before the change. */
  readonly previous: KubeObject | undefined
}

/** A problem found by a checker. The monitor adds the invariant's name, the resourceVersion and the time. */
export interface Finding {
  /** The objects involved, such as `Pod default/web-1`. */
  readonly objects: readonly string[]
  /** What is wrong. */
  readonly message: string
}

export interface Checker {
  /** Called for each change. `cluster` already includes it. */
  observe?(change: ObjectChange, cluster: ClusterState): readonly Finding[] | undefined
  /** Called after every event of any kind. */
  tick?(cluster: ClusterState): readonly Finding[] | undefined
  /** Returns the current problems that become violations unless they are repaired in time. */
  pending?(): readonly Finding[]
  /** Called once, at the end of the run. */
  finish?(cluster: ClusterState): readonly Finding[] | undefined
}

/** Limits used by the checkers. Time limits run only while no fault is active. */
export interface Bounds {
  /** Time for a controller to react to a problem. */
  readonly reactionMs: number
  /** Time for the cluster to reach the desired state. */
  readonly convergenceMs: number
  /** Writes to one object in a minute. */
  readonly writesPerMinuteMax: number
  /** Writes to one object that change nothing, in a whole run. */
  readonly emptyWritesMax: number
  /** Allowed clock difference between a Lease's holder and the observer. */
  readonly leaseToleranceMs: number
}

export const defaultBounds: Bounds = {
  reactionMs: 30_000,
  convergenceMs: 120_000,
  writesPerMinuteMax: 120,
  emptyWritesMax: 3,
  leaseToleranceMs: 1000,
}

/** An API server abandons a request after this time. */
export const requestMsMax = 60_000

export interface Invariant {
  /** An identifier such as `PodBoundOnce`. */
  readonly name: string
  /** The rule, in one sentence. */
  readonly description: string
  /** Where the rule is specified: documentation, a KEP or an upstream source path. */
  readonly source: string
  /** Creates the checker for one run. */
  begin(bounds: Bounds): Checker
}

/** Tracks how long each problem has lasted. The clock restarts when the last active fault ends. */
export class Overdue {
  readonly #boundMs: number
  readonly #since = new Map<string, { readonly sinceMs: number; readonly extraMs: number; readonly finding: Finding; reported: boolean }>()

  constructor(boundMs: number) {
    this.#boundMs = boundMs
  }

  /**
   * Sets the current problem of `key`, or clears it if `finding` is undefined. Updating a problem keeps its start time. `extraMs` extends
   * its time limit.
   */
  mark(key: string, cluster: ClusterState, finding: Finding | undefined, extraMs = 0): void {
    const known = this.#since.get(key)
    if (!finding) this.#since.delete(key)
    else if (known) this.#since.set(key, { ...known, extraMs, finding })
    else this.#since.set(key, { sinceMs: cluster.timeMs, extraMs, finding, reported: false })
  }

  /** Clears the problem of `key`, so that the next mark starts a new clock. */
  restart(key: string): void {
    this.#since.delete(key)
  }

  pending(): Finding[] {
    return [...this.#since.values()].map(({ finding }) => finding)
  }

  /** Returns the problems that have exceeded the time limit. Each is returned only once. */
  due(cluster: ClusterState): Finding[] {
    if (cluster.faults > 0) return []
    const found: Finding[] = []
    for (const entry of this.#since.values()) {
      const waitedMs = cluster.timeMs - Math.max(entry.sinceMs, cluster.calmSinceMs)
      if (entry.reported || waitedMs <= this.#boundMs + entry.extraMs) continue
      entry.reported = true
      found.push({ ...entry.finding, message: `${entry.finding.message} (for ${Math.round(waitedMs)} ms with no active fault)` })
    }
    return found
  }
}
