/** Checks the Kubernetes invariants on a running cluster. It watches the store, so a fault in the API server hides nothing from it. */
import type { KubeObject } from '../api/meta/object.js'
import { type Clock, sleep } from '../base/clock.js'
import { CodedError, messageOf } from '../base/errors.js'
import type { StoreClient } from '../store/client.js'
import type { WatchItem } from '../store/protocol.js'
import { convergenceProblems, readyPodCounts } from './invariants/converged.js'
import { createMonitor } from './invariants/monitor.js'
import { registryEvents, registryWatch } from './invariants/registry-events.js'
import type { Violation } from './invariants/violation.js'
import { workloadLabel } from './vocabulary.js'

export type StoreReader = Pick<StoreClient, 'range' | 'watch'>

export interface ClusterMonitor {
  /** What was wrong at the start. The other results leave it out, unless it has recovered or worsened since. */
  readonly preexisting: readonly Violation[]
  /** Resources that cannot be checked because they are encrypted at rest. */
  readonly unchecked: ReadonlySet<string>
  /** Catches up with the store, and returns what has not converged yet. Rejects if the store cannot be read. */
  unconverged(): Promise<Violation[]>
  /** The invariants that have been violated so far. */
  violations(): Violation[]
  objects(): KubeObject[]
  /** The time limits of invariants do not run while a fault is active. */
  fault(id: string, phase: 'begin' | 'end'): void
  /** Ignores a violation that is caused on purpose. `object` has the form `Pod default/web-0`. */
  expect(invariant: string, object: string): void
  /** Catches up with the store. Every later write other than a heartbeat violates QuietMeansNoWrites. */
  declareIdle(): Promise<void>
  stop(): void
}

const registry = { key: registryWatch.key, end: registryWatch.end }
const tickMs = 500
const catchUpMs = 10_000
/** A crash-looping pod is ready for a moment now and then, which is not a recovery. */
const recoveredAfterMs = 3_000

const keyOf = ({ invariant, objects }: Pick<Violation, 'invariant' | 'objects'>): string => `${invariant} ${objects.join(', ')}`

export async function monitorCluster(store: StoreReader, clock: Clock, signal: AbortSignal): Promise<ClusterMonitor> {
  const { revision, items } = await store.range(registry)
  const created = [...items].sort((a, b) => a.createRevision - b.createRevision)
  return new LiveMonitor(store, clock, signal, {
    revision,
    events: created.map((item) => ({ type: 'put', item: { ...item, version: 1 } })),
  })
}

class LiveMonitor implements ClusterMonitor {
  readonly preexisting: readonly Violation[]
  readonly unchecked = new Set<string>()
  readonly #store: StoreReader
  readonly #clock: Clock
  readonly #began: number
  readonly #monitor = createMonitor()
  readonly #stopped = new AbortController()
  readonly #keys = new Set<string>()
  readonly #expected: Set<string>
  /** When each preexisting problem was last seen. */
  readonly #excused: Map<string, number>
  readonly #readyAtStart: ReadonlyMap<string, number>
  #revision = 0
  #failure: unknown

  constructor(store: StoreReader, clock: Clock, clusterStopped: AbortSignal, snapshot: WatchItem) {
    this.#store = store
    this.#clock = clock
    this.#began = clock.monotonic()
    this.#observe(snapshot, true)
    this.preexisting = this.#problems()
    // A snapshot is no history: what the checkers make of its order means nothing.
    this.#expected = new Set(this.#monitor.violations.map(keyOf))
    this.#excused = new Map(this.preexisting.map((problem) => [keyOf(problem), 0]))
    this.#readyAtStart = readyPodCounts(this.#monitor.world)
    const stateRules = ['PodIpUnique', 'GenerationCountsSpec', 'JobCompletesOnce']
    this.preexisting = [...this.preexisting, ...this.#monitor.violations.filter(({ invariant }) => stateRules.includes(invariant))]
    const signal = AbortSignal.any([clusterStopped, this.#stopped.signal])
    Promise.all([this.#watch(signal), this.#tick(signal)]).catch((error: unknown) => {
      this.#failure = error
    })
  }

  async unconverged(): Promise<Violation[]> {
    await this.#catchUp()
    const ready = readyPodCounts(this.#monitor.world)
    const isWorse = ({ objects: [object = ''] }: Violation): boolean => (ready.get(object) ?? 0) < (this.#readyAtStart.get(object) ?? 0)
    return this.#problems().filter((problem) => !this.#excused.has(keyOf(problem)) || isWorse(problem))
  }

  violations(): Violation[] {
    const known = new Set([...this.#expected, ...this.preexisting.map(keyOf)])
    return this.#monitor.violations.filter((violation) => !known.has(keyOf(violation)))
  }

  objects(): KubeObject[] {
    return this.#monitor.world.everything()
  }

  fault(id: string, phase: 'begin' | 'end'): void {
    this.#monitor.observe({ type: 'FAULT', id, phase, timeMs: this.#now() })
  }

  expect(invariant: string, object: string): void {
    this.#expected.add(keyOf({ invariant, objects: [object] }))
  }

  async declareIdle(): Promise<void> {
    await this.#catchUp()
    this.#monitor.observe({ type: 'QUIET', timeMs: this.#now() })
  }

  stop(): void {
    this.#stopped.abort()
  }

  #now(): number {
    return Math.round(this.#clock.monotonic() - this.#began)
  }

  #problems(): Violation[] {
    const all = [...convergenceProblems(this.#monitor.world), ...this.#monitor.pending()]
    if (!this.unchecked.has('pods') && !this.unchecked.has('replicasets')) return all
    return all.filter(({ invariant }) => invariant !== 'StatusMatchesPods' && invariant !== 'EndpointsOnlyReady')
  }

  #observe(changes: WatchItem, isInitial = false): void {
    for (const { type, item } of changes.events) {
      if (type === 'delete') this.#keys.delete(item.key)
      else this.#keys.add(item.key)
      if (String.fromCharCode(...item.value.subarray(0, 8)) === 'k8s:enc:') this.unchecked.add(item.key.split('/')[2] ?? '')
    }
    // The plan's own client writes in a loop by design.
    for (const event of registryEvents(changes, this.#now()))
      if (!event.object.metadata.labels?.[workloadLabel]) this.#monitor.observe({ ...event, isInitial })
    this.#revision = changes.revision
  }

  async #watch(signal: AbortSignal): Promise<void> {
    for await (const changes of this.#store.watch({ ...registryWatch, startRevision: this.#revision + 1 }, { signal }))
      this.#observe(changes)
  }

  async #tick(signal: AbortSignal): Promise<void> {
    for (;;) {
      await sleep(this.#clock, tickMs, signal)
      const timeMs = this.#now()
      this.#monitor.observe({ type: 'TIME', timeMs })
      const current = new Set(this.#excused.size > 0 ? this.#problems().map(keyOf) : [])
      for (const [key, seenMs] of this.#excused)
        if (current.has(key)) this.#excused.set(key, timeMs)
        else if (timeMs - seenMs > recoveredAfterMs) this.#excused.delete(key)
    }
  }

  async #catchUp(): Promise<void> {
    const deadline = this.#clock.monotonic() + catchUpMs
    let target: number | undefined
    while (this.#failure === undefined && this.#clock.monotonic() < deadline) {
      const known = this.#keys.size
      const { revision, items, count } = await this.#store.range({ ...registry, keysOnly: true, minModRevision: this.#revision + 1 })
      target ??= revision
      // Writes outside the registry raise the revision too, and the watch does not report those.
      if (this.#revision >= target || (items.length === 0 && count === known)) return
      await sleep(this.#clock, 20)
    }
    throw new CodedError('DeadlineExceeded', `the watch of the store has stopped: ${messageOf(this.#failure ?? 'it is not catching up')}`)
  }
}
