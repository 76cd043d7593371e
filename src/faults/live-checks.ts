/** Checks the Kubernetes invariants on a running cluster. It watches the store, so a fault in the API server hides nothing from it. */

import { type Clock, sleep } from '../base/clock.js'
import { CodedError, messageOf } from '../base/errors.js'
import type { KubeObject } from '../kubernetes/api/meta/object.js'
import { standsForActor } from '../kubernetes/api/pods/actor-pods.js'
import type { StoreClient } from '../store/client.js'
import type { WatchItem } from '../store/protocol.js'
import { LoadMeter, type Slowdown } from './load.js'
import { describeObject, groupKindOf } from './verdicts/invariants/cluster-state.js'
import { convergenceProblems } from './verdicts/invariants/converged.js'
import { type Aftereffect, FaultAftermath } from './verdicts/invariants/fault-aftermath.js'
import { defaultBounds } from './verdicts/invariants/invariant.js'
import { ofKind } from './verdicts/invariants/kinds.js'
import { createsOnce } from './verdicts/invariants/kubernetes/creates-once.js'
import { createMonitor, type Monitor } from './verdicts/invariants/monitor.js'
import { PodLog, type WorkloadLog } from './verdicts/invariants/pod-log.js'
import { registryEvents, registryWatch } from './verdicts/invariants/registry-events.js'
import type { Violation } from './verdicts/invariants/violation.js'
import { type RecoveryLimits, WorkloadHealth } from './verdicts/invariants/workload-health.js'
import { workloadLabel } from './vocabulary.js'

export type StoreReader = Pick<StoreClient, 'range' | 'watch'>

export interface MonitorSummary {
  /** The number of Nodes. */
  readonly nodes: number
  /** The number of workloads that are watched. */
  readonly workloads: number
  /** One line for each workload that is worse off than at the start. */
  readonly worse: readonly string[]
  /** The workloads that a fault acted on, but that were down before it and still are. */
  readonly targetedWhileBroken: readonly string[]
  /** The pods of Jobs and operators, and the bare pods, that were never ready. */
  readonly neverUp: readonly string[]
  /** @internal The workloads that are in a back-off because of the faults. */
  readonly backOffs?: readonly Aftereffect[]
  /** @internal The Jobs and bare pods that the faults have ended for good. */
  readonly usedUp?: readonly Aftereffect[]
  /** @internal What happened to the pods of each workload, by the cluster's monotonic clock. */
  readonly logs?: readonly WorkloadLog[]
}

export interface ClusterMonitor {
  /** What was wrong at the start. The other results leave it out, unless it has recovered or worsened since. */
  readonly preexisting: readonly Violation[]
  /** Resources that cannot be checked because they are encrypted at rest. */
  readonly unchecked: ReadonlySet<string>
  /**
   * Catches up with the store, and returns what has not converged yet. Pods on probation, which are ready but have not been for long
   * enough, are listed as `StaysReady`. Rejects if the store cannot be read.
   */
  unconverged(): Promise<Violation[]>
  /** Waits for the pods that are on probation now. Resolves with the first that do not stay ready, or else with none. */
  awaitProbation(signal?: AbortSignal): Promise<Violation[]>
  /** Puts `Pod default/web-0`, or the pods of `Node node-1`, on probation after a fault whose effect their status may not show yet. */
  disturb(object: string, killsContainers: boolean): void
  /** Counts the node's pods as down in `logs`, which their status does not show. */
  nodeStopped?(node: string): void
  /** Describes how the workloads have fared since the monitor started. */
  summary(): MonitorSummary
  /** The invariants that have been violated so far. */
  violations(): Violation[]
  /** The latest version of each object that the monitor has seen. */
  objects(): KubeObject[]
  /** The time limits of invariants do not run while a fault is active. */
  fault(id: string, phase: 'begin' | 'end'): void
  /** Ignores a violation that is caused on purpose. `object` has the form `Pod default/web-0`. */
  expect(invariant: string, object: string): void
  /** Catches up with the store. Every later write other than a heartbeat violates QuietMeansNoWrites. */
  declareIdle(): Promise<void>
  /** Stops watching the cluster. */
  stop(): void
}

const registry = { key: registryWatch.key, end: registryWatch.end }
const tickMs = 500
const catchUpMs = 10_000
const overloadMs = 10_000
/** A problem from before the run counts as repaired after this long. */
const recoveredAfterMs = 3_000
/** How long a kubelet may take to report a crash, on an idle machine and at most. */
const reportDelayMs = { idle: 2_000, max: 6_000 }

const keyOf = ({ invariant, objects }: Pick<Violation, 'invariant' | 'objects'>): string => `${invariant} ${objects.join(', ')}`

const isOfReplicaContest = ({ kind, metadata }: KubeObject): boolean =>
  metadata.labels?.[workloadLabel] !== undefined && (kind === 'ReplicaSet' || metadata.generateName !== undefined)

export interface MonitorSource {
  readonly store: StoreReader
  readonly clock: Clock
  readonly slowdown: Slowdown
  /** Aborted when the cluster stops. */
  readonly signal: AbortSignal
  /** Called with each version of each object. */
  readonly onObject?: ((object: KubeObject) => void) | undefined
}

export async function monitorCluster(source: MonitorSource, limits: RecoveryLimits = {}): Promise<ClusterMonitor> {
  const { revision, items } = await source.store.range(registry)
  const created = [...items].sort((a, b) => a.createRevision - b.createRevision)
  return new LiveMonitor(source, limits, { revision, events: created.map((item) => ({ type: 'put', item: { ...item, version: 1 } })) })
}

class LiveMonitor implements ClusterMonitor {
  readonly preexisting: readonly Violation[]
  readonly unchecked = new Set<string>()
  readonly #store: StoreReader
  readonly #clock: Clock
  readonly #onObject: MonitorSource['onObject']
  readonly #began: number
  readonly #meter: LoadMeter
  readonly #monitor: Monitor
  /** The ReplicaSets of the competing clients never become ready, so only this invariant applies to them. */
  readonly #ofContests = createMonitor({ invariants: [createsOnce] })
  readonly #health: WorkloadHealth
  readonly #aftermath: FaultAftermath
  readonly #podLog: PodLog
  readonly #stopped = new AbortController()
  readonly #keys = new Set<string>()
  readonly #expected: Set<string>
  /** When each preexisting problem was last seen. */
  readonly #excused: Map<string, number>
  /** How much time load had cost when it last restarted the time limits. */
  #lostMs = 0
  #revision = 0
  #failure: unknown

  constructor({ store, clock, slowdown, onObject, signal: clusterStopped }: MonitorSource, limits: RecoveryLimits, snapshot: WatchItem) {
    const meter = new LoadMeter(clock, slowdown)
    this.#onObject = onObject
    this.#store = store
    this.#clock = clock
    this.#meter = meter
    this.#began = clock.monotonic()
    this.#monitor = createMonitor({ bounds: { convergenceMs: Math.max(defaultBounds.convergenceMs, limits.settleMs ?? 0) } })
    const healthClock = {
      elapsedMs: () => meter.awakeMs() - this.#began,
      now: () => clock.now(),
      reportDelayMs: () => Math.min(reportDelayMs.max, reportDelayMs.idle * meter.slowdown()),
    }
    this.#health = new WorkloadHealth(this.#monitor.cluster, healthClock, limits)
    this.#aftermath = new FaultAftermath(this.#monitor.cluster, () => clock.monotonic())
    this.#podLog = new PodLog(() => clock.monotonic())
    this.#observe(snapshot, true)
    this.#podLog.begin()
    const problems = this.#problems()
    // A snapshot is no history: what the checkers make of its order means nothing.
    this.#expected = new Set(this.#monitor.violations.map(keyOf))
    this.#excused = new Map(problems.map((problem) => [keyOf(problem), 0]))
    const stateRules = ['PodIpUnique', 'GenerationCountsSpec', 'JobCompletesOnce']
    const violated = this.#monitor.violations.filter(({ invariant }) => stateRules.includes(invariant))
    this.preexisting = [...problems, ...this.#health.begin(problems), ...violated]
    const signal = AbortSignal.any([clusterStopped, this.#stopped.signal])
    signal.addEventListener('abort', () => meter.stop(), { once: true })
    if (signal.aborted) meter.stop()
    Promise.all([this.#watch(signal), this.#tick(signal)]).catch((error: unknown) => {
      this.#failure = error
    })
  }

  async unconverged(): Promise<Violation[]> {
    await this.#catchUp()
    const problems = this.#problems().filter((problem) => !(this.#health.excuses(problem) ?? this.#excused.has(keyOf(problem))))
    return [...problems, ...this.#health.probation().map(({ violation }) => violation)]
  }

  async awaitProbation(signal?: AbortSignal): Promise<Violation[]> {
    for (let pods = this.#health.probation(); pods.length > 0;) {
      await sleep(this.#clock, 100, signal)
      await this.#catchUp()
      const states = pods.map(({ state }) => state())
      const interrupted = states.filter((state) => typeof state === 'object')
      if (interrupted.length > 0) return interrupted
      pods = pods.filter((_, i) => states[i] === 'waiting')
    }
    return []
  }

  disturb(object: string, killsContainers: boolean): void {
    this.#health.disturb(object, killsContainers)
    this.#aftermath.disturb(object)
  }

  nodeStopped(node: string): void {
    this.#podLog.nodeStopped(node)
  }

  summary(): MonitorSummary {
    const health = this.#health
    return {
      nodes: this.#monitor.cluster.all('Node').length,
      workloads: health.count(),
      worse: health.worse(),
      targetedWhileBroken: health.targetedWhileBroken(),
      neverUp: health.neverUp(),
      backOffs: this.#backOffs(),
      usedUp: this.#aftermath.usedUp(),
      logs: this.#podLog.logs(),
    }
  }

  violations(): Violation[] {
    const known = new Set([...this.#expected, ...this.preexisting.map(keyOf)])
    const found = this.#monitor.violations.filter((violation) => !known.has(keyOf(violation)) && !this.#health.excuses(violation))
    return [...found, ...this.#ofContests.violations]
  }

  objects(): KubeObject[] {
    return this.#monitor.cluster.everything()
  }

  fault(id: string, phase: 'begin' | 'end'): void {
    for (const monitor of [this.#monitor, this.#ofContests]) monitor.observe({ type: 'FAULT', id, phase, timeMs: this.#now() })
    this.#aftermath.fault(id, phase)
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

  /** Load that has cost `overloadMs` counts as a fault, which restarts the time limits of the invariants. */
  #now(): number {
    const timeMs = Math.round(this.#clock.monotonic() - this.#began)
    const lostMs = this.#clock.monotonic() - this.#meter.workMs()
    if (lostMs - this.#lostMs > overloadMs) {
      this.#lostMs = lostMs
      this.#monitor.observe({ type: 'FAULT', id: 'overload', phase: 'end', timeMs })
    }
    return timeMs
  }

  #backOffs(): Aftereffect[] {
    return this.#aftermath.backOffs((name) => this.#health.excuses({ invariant: 'PodsReady', objects: [name], message: '' }) === true)
  }

  #problems(): Violation[] {
    const all = [...convergenceProblems(this.#monitor.cluster), ...this.#monitor.pending(), ...this.#health.problems()]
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
    for (const event of registryEvents(changes, this.#now())) {
      const { object } = event
      if (groupKindOf(object) === 'ConfigMap' && object.metadata.labels?.[workloadLabel]) continue
      if (isOfReplicaContest(object)) {
        this.#ofContests.observe({ ...event, isInitial })
        continue
      }
      this.#onObject?.(object)
      const previous = this.#monitor.cluster.get(groupKindOf(object), object.metadata.namespace, object.metadata.name)
      this.#monitor.observe({ ...event, isInitial })
      // These pods restart with their actors, whose recovery a run checks by itself. They are not the user's workloads.
      if (standsForActor(object)) continue
      this.#health.observe({ ...event, isInitial }, previous)
      const [was, is] = [previous, object].map((one) => (ofKind('apps/Deployment', one) ?? ofKind('apps/StatefulSet', one))?.spec?.replicas)
      if (was !== undefined && is !== undefined) this.#podLog.scaled(describeObject(object), is - was)
      const pod = ofKind('Pod', object)
      if (!pod) continue
      for (const observer of [this.#aftermath, this.#podLog])
        observer.observe(this.#health.nameOf(object), pod, ofKind('Pod', previous), event.type === 'DELETED')
    }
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
      // A back-off can be longer than the time limits of the invariants.
      if (this.#backOffs().length > 0) this.#monitor.observe({ type: 'FAULT', id: 'back-off', phase: 'end', timeMs })
      this.#monitor.observe({ type: 'TIME', timeMs })
      if (this.preexisting.length === 0) continue
      const problems = this.#problems()
      const current = new Set(problems.map(keyOf))
      this.#health.tick(problems)
      for (const [key, seenMs] of this.#excused)
        if (current.has(key)) this.#excused.set(key, timeMs)
        else if (timeMs - seenMs > recoveredAfterMs) this.#excused.delete(key)
    }
  }

  async #catchUp(): Promise<void> {
    const deadline = this.#meter.awakeMs() + catchUpMs
    let target: number | undefined
    while (this.#failure === undefined && this.#meter.awakeMs() < deadline) {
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
