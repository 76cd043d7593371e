/**
 * Child specs describe a supervision tree as data, in OTP's terms (see erlang.org: supervisor, and the "Supervisor Behaviour" design
 * principles). src/kernel/README.md has the exact rules.
 */
import { CodedError } from '../../base/errors.js'
import type { StartSpec } from '../host.js'

/** When a child is restarted: always (permanent), only after a failure (transient), or never (temporary). */
type Restart = 'permanent' | 'transient' | 'temporary'

/**
 * Which children are restarted when one exits:
 * - one-for-one: only that child.
 * - rest-for-one: that child and those started after it.
 * - one-for-all: all children.
 * - simple-one-for-one: like one-for-one, but the children are created at run time from one template.
 */
export type Strategy = 'one-for-one' | 'rest-for-one' | 'one-for-all' | 'simple-one-for-one'

/** Milliseconds that a child gets to stop before it is killed. 'brutal-kill' kills it at once, and 'infinity' waits indefinitely. */
type Shutdown = number | 'brutal-kill' | 'infinity'

/** Whether a supervisor shuts down when any, or all, of its significant children have exited. */
type AutoShutdown = 'never' | 'any-significant' | 'all-significant'

export interface Backoff {
  /** The delay before the first restart of a series. 0 restarts immediately. */
  readonly minMs: number
  readonly maxMs: number
  /** The largest random addition to the delay, as a fraction of it. Keeps many children from restarting together. */
  readonly jitter: number
  /** The delay returns to minMs once a child has run for this long. */
  readonly resetAfterMs: number
}

export interface WorkerSpec {
  readonly type: 'worker'
  readonly start: StartSpec
  readonly restart: Restart
  readonly shutdownMs: Shutdown
  /** The timeout for its init. */
  readonly startMs: number
  /** Makes it an on-demand worker, which has a thread only while needed (Context.supervise), and sets its initial state. */
  readonly onDemand?: 'dormant' | 'active'
  /** Its final exit can shut its supervisor down (see AutoShutdown). Not allowed for a permanent child. */
  readonly significant?: boolean
}

export interface SupervisorSpec {
  readonly type: 'supervisor'
  /** Unique in the tree. */
  readonly name: string
  readonly strategy: Strategy
  /** The supervisor gives up after more than `intensity` restarts within `periodMs`. */
  readonly intensity: number
  readonly periodMs: number
  readonly backoff: Backoff
  /** Whether each child starts only after the previous one is ready, or all start at once. */
  readonly order: 'sequential' | 'parallel'
  readonly children: readonly ChildSpec[]
  /** How its own parent restarts it. Default: permanent. */
  readonly restart?: Restart
  readonly significant?: boolean
  /** Default: never. */
  readonly autoShutdown?: AutoShutdown
  /**
   * What the supervisor does when it gives up. 'escalate' (default): it stops its children and reports a failure to its parent. 'degrade':
   * it marks the failing child as degraded and retries it periodically, while the others keep running. The root always degrades.
   */
  readonly onGiveUp?: 'escalate' | 'degrade'
  /** The backoff between retries of a degraded child. Default: `degradedRetry`. */
  readonly degradedRetry?: Backoff
  /** The spec of a simple-one-for-one supervisor's children. Supervisor.startChild supplies the name and config. */
  readonly template?: Omit<WorkerSpec, 'type' | 'start'> & { readonly start: Omit<StartSpec, 'name' | 'config'> }
}

export type ChildSpec = WorkerSpec | SupervisorSpec

/** Slow enough to cost little, and fast enough that no manual restart is needed. */
export const degradedRetry: Backoff = { minMs: 1_000, maxMs: 60_000, jitter: 0.2, resetAfterMs: 60_000 }

export function nameOf(spec: ChildSpec): string {
  return spec.type === 'worker' ? spec.start.name : spec.name
}

function invalid(name: string, why: string): never {
  throw new CodedError('InvalidChildSpec', `Cannot supervise "${name}": ${why}`)
}

/** Validates a tree. Throws code 'InvalidChildSpec' for duplicate names, out-of-range numbers and contradictory settings. */
export function checkTree(root: SupervisorSpec): void {
  const seen = new Set<string>()
  const check = (spec: ChildSpec, parent: SupervisorSpec | undefined): void => {
    const name = nameOf(spec)
    if (name === '' || seen.has(name)) invalid(name, 'the name is empty or taken')
    seen.add(name)
    if (spec.significant) {
      if ((spec.restart ?? 'permanent') === 'permanent') invalid(name, 'a significant child must not be permanent')
      if ((parent?.autoShutdown ?? 'never') === 'never') invalid(name, 'a significant child needs a supervisor with auto-shutdown')
    }
    if (spec.type === 'supervisor') return checkSupervisor(spec)
    if ((typeof spec.shutdownMs === 'number' && !(spec.shutdownMs >= 0)) || !(spec.startMs > 0)) invalid(name, 'times must not be negative')
  }
  const checkSupervisor = (spec: SupervisorSpec): void => {
    if (spec.intensity < 0 || spec.periodMs <= 0) invalid(spec.name, 'intensity or period is out of range')
    for (const { minMs, maxMs, jitter } of [spec.backoff, spec.degradedRetry ?? degradedRetry])
      if (minMs < 0 || maxMs < minMs || jitter < 0 || jitter > 1) invalid(spec.name, 'a backoff is out of range')
    if ((spec.strategy === 'simple-one-for-one') !== (spec.template !== undefined))
      invalid(spec.name, 'a template is required with simple-one-for-one and not allowed otherwise')
    if (spec.template && spec.children.length > 0) invalid(spec.name, 'children of simple-one-for-one are started later')
    for (const child of spec.children) check(child, spec)
  }
  check(root, undefined)
}
