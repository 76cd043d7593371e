/**
 * A rehearsal is one simulated run of the user's manifests, under one seed. This class holds what its phases and checks share: a copy of
 * the cluster's objects that follows the store, the history of each pod, and the findings so far.
 */

import { sleep } from '../../base/clock.js'
import { autoscalerPeriodMs, collectorActor, observerActor } from '../../cluster/sim/lean.js'
import type { ScenarioContext } from '../../cluster/sim/scenario-context.js'
import { observeObjects } from '../../cluster/sim/scenarios/observer.js'
import { LoadMeter } from '../../faults/load.js'
import { operate } from '../../faults/operations/operate.js'
import { OperationRun } from '../../faults/operations/operation-run.js'
import type { Operation } from '../../faults/types/operations.js'
import { type ClusterState, describeObject, groupKindOf, uidOf } from '../../faults/verdicts/invariants/cluster-state.js'
import { ofKind } from '../../faults/verdicts/invariants/kinds.js'
import { podChurn } from '../../faults/verdicts/invariants/kubernetes/pod-churn.js'
import { createMonitor } from '../../faults/verdicts/invariants/monitor.js'
import type { ObjectEvent } from '../../faults/verdicts/invariants/observed.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import type { HorizontalPodAutoscaler } from '../../kubernetes/api/types/autoscaling-v2.js'
import type { PodDisruptionBudget } from '../../kubernetes/api/types/policy-v1.js'
import { createClient } from '../../kubernetes/client/client.js'
import { pods } from '../../kubernetes/client/resources.js'
import { ignoreNotFound } from '../../kubernetes/client/status-error.js'
import { createActorTransport } from '../../kubernetes/client/transport-actor.js'
import { createStoreClient, type StoreClient } from '../../store/client.js'
import { Disks } from './disks.js'
import { Installer } from './installer.js'
import { Ledger } from './ledger.js'
import { identityOf, isWorkload, scales } from './objects.js'
import { Placement } from './placement.js'
import { PodTracker, type TrackedPod, topOwnerOf } from './pod-tracker.js'
import type { Action, RehearsalSpec } from './rehearsal-spec.js'
import { autoscalerActor, Rest } from './rest.js'
import { isCrashing, shortfallOf } from './shortfall.js'
import { slowStartsIn } from './slow-starts.js'

export type Autoscaler = KubeObject & HorizontalPodAutoscaler

/** A check that follows the cluster for as long as it is in `Rehearsal.watchers`. */
export interface Watcher {
  /** Called when a pod enters another state. */
  onPod?(pod: TrackedPod): void
  /** Called when any object but a pod is created, changed or deleted. */
  onObject?(object: KubeObject, previous: KubeObject | undefined): void
  /** Called when this pod's workload keeps replacing its pods, which violates the invariant NoPodChurn. */
  onChurn?(pod: TrackedPod): void
}

/** Thrown to abort an operation, such as a rollout, that is still unfinished when the cluster is at rest (nothing more will happen). */
export class Stalled extends Error {}

/** One period of the autoscaler, and a margin for its work. */
const autoscalerReactionMs = autoscalerPeriodMs + 5_000
/** A compaction leaves at least this many revisions in the store. */
const keptRevisions = 2_000
const nodeMonitorActor = 'node-lifecycle-controller'
/** The reasons in an autoscaler's conditions that mean that it has postponed a change of size. */
const delayedScaling = ['ScaleDownStabilized', 'ScaleUpStabilized', 'ScaleDownLimit', 'ScaleUpLimit']
/** The key in `#changes` under which the changes of all workloads are counted together. */
const anyWorkload = ''

/** Whether a stabilization window or a rate limit holds back a change of size that will come later. */
function hasPostponedScaling({ spec, status }: Autoscaler): boolean {
  const reasons = (status?.conditions ?? []).map(({ reason = '' }) => reason).filter((reason) => delayedScaling.includes(reason))
  const canShrink = status?.currentReplicas !== spec.minReplicas
  return reasons.some((reason) => canShrink || reason.startsWith('ScaleUp'))
}

export class Rehearsal {
  readonly sim: ScenarioContext
  readonly spec: RehearsalSpec
  readonly cluster: ClusterState
  readonly pods: PodTracker
  readonly rest: Rest
  readonly ledger: Ledger
  readonly installer: Installer
  readonly disks: Disks
  readonly placement: Placement = new Placement(this)
  readonly watchers = new Set<Watcher>()
  /** The manifests of the workloads, by identityOf(). */
  readonly applied = new Map<string, KubeObject>()
  /** The workloads with a lasting problem that has been reported, such as 'Deployment default/web'. Later steps leave them out. */
  readonly broken = new Set<string>()
  /** The objects that Helm has written and not deleted, keyed by identityOf(). Those that do not affect pods are not in the cluster. */
  readonly ofHelm = new Map<string, KubeObject>()
  /** The first action of the installation at which Helm would have stopped with an error. */
  failedAction: Action | undefined
  readonly #monitor = createMonitor({ invariants: [podChurn] })
  readonly #changes = new Map<string, number>()
  #isAutoscaling = true

  constructor(sim: ScenarioContext, spec: RehearsalSpec) {
    this.sim = sim
    this.spec = spec
    this.cluster = this.#monitor.cluster
    this.pods = new PodTracker(
      () => this.ledger.now(),
      (tracked) => {
        // A crash loop changes the pod's state for ever, so it does not count as progress.
        if (!isCrashing(tracked)) this.rest.noteProgress()
        for (const watcher of this.watchers) watcher.onPod?.(tracked)
      },
    )
    this.ledger = new Ledger(sim, this.pods)
    const transport = createActorTransport(sim.context)
    const strictClient = createClient({ transport, clock: sim.context.clock, userAgent: 'argocd-controller', fieldValidation: 'Strict' })
    this.installer = new Installer(sim.client, strictClient, sim.context.clock)
    this.disks = new Disks(this, () => this.ledger.now())
    this.rest = new Rest({
      sim,
      longestWaitMs: spec.longestWaitMs,
      isConverged: () => this.workloads().every((workload) => !this.shortfallOf(workload)) && !this.#hasPendingEvictions(),
      reactionMs: () => (this.#awaitsProbe() ? Number.POSITIVE_INFINITY : this.#autoscalingMs()),
    })
  }

  /** Starts the actor that watches the store. It keeps `cluster` and `pods` current, and calls the watchers. */
  startObserving(localStore: StoreClient | undefined): Promise<void> {
    return this.sim.join(observerActor, {
      role: 'cluster',
      init: (context) => {
        const store = localStore ?? createStoreClient(context, this.sim.replicas)
        let compacted = 0
        const observe = (event: ObjectEvent): void => {
          this.#observe(event)
          // The API server of a lean cluster (sim/lean.ts) does not compact the store, so this actor does.
          if (Number(event.object.metadata.resourceVersion) < compacted + 2 * keptRevisions) return
          compacted += keptRevisions
          context.spawn('compaction', async () => void (await store.compact(compacted)))
        }
        observeObjects({ ...this.sim, context }, observe, store)
        return {}
      },
    })
  }

  /** Returns the object as it is now in the cluster, or undefined if it does not exist. */
  live<T extends KubeObject>(object: T): T | undefined {
    return this.cluster.get<T>(groupKindOf(object), object.metadata.namespace, object.metadata.name)
  }

  /** The current state of the workloads that are not broken. */
  workloads(): KubeObject[] {
    return [...this.applied.values()].flatMap((one) => (this.broken.has(describeObject(one)) ? [] : (this.live(one) ?? [])))
  }

  manifestOf(workload: KubeObject): KubeObject {
    return this.applied.get(identityOf(workload)) ?? workload
  }

  /** Describes what a workload lacks, such as 'has a pod that is pending'. Returns undefined if it has converged. */
  shortfallOf(workload: KubeObject): string | undefined {
    return shortfallOf(this.live(workload) ?? workload, this.pods.present(describeObject(workload)), this.cluster)
  }

  /** Returns the autoscalers of one workload, or all of them. */
  autoscalers(workload?: KubeObject): Autoscaler[] {
    return this.cluster.all<Autoscaler>('autoscaling/HorizontalPodAutoscaler').filter((one) => !workload || scales(one, workload))
  }

  /** Stops the autoscaler controller. While the load is constant, its polls would only slow the simulation. */
  async stopAutoscaling(): Promise<void> {
    if (!this.#isAutoscaling) return
    this.#isAutoscaling = false
    await this.sim.supervisor.stopChild(autoscalerActor)
  }

  /**
   * Calls `work` for one workload after another, and skips any workload that has lost pods during an earlier call. This can take hours of
   * virtual time in which neither nodes nor load change. So the node lifecycle controller and the autoscaler, which poll, are stopped
   * meanwhile.
   */
  async inTurn(workloads: readonly KubeObject[], work: (workload: KubeObject) => Promise<void>): Promise<void> {
    const { supervisor } = this.sim
    const wasAutoscaling = this.#isAutoscaling && this.autoscalers().length > 0
    await Promise.all([this.stopAutoscaling(), supervisor.stopChild(nodeMonitorActor)])
    for (const workload of workloads) {
      if (this.shortfallOf(workload)) await this.settle()
      if (this.shortfallOf(workload)) this.ledger.skipped.add(`a step of ${describeObject(workload)}: another workload had taken its room`)
      else await work(workload)
    }
    await Promise.all([wasAutoscaling && supervisor.restart(autoscalerActor), supervisor.restart(nodeMonitorActor)])
    this.#isAutoscaling = wasAutoscaling
  }

  /** Deletes the pods with a short grace period, and waits until they are gone. */
  async deletePods(doomed: readonly TrackedPod[]): Promise<void> {
    for (const { name, namespace = '' } of doomed.map(({ pod }) => pod.metadata))
      await this.sim.client.delete(pods, name, { namespace, gracePeriodSeconds: 1 }).catch(ignoreNotFound)
    if (!(await this.rest.wait(() => doomed.every(({ state }) => state === 'gone'))))
      this.ledger.doubts.add('a pod that the check deleted did not go away')
  }

  sleep(ms: number): Promise<void> {
    return sleep(this.sim.context.clock, ms)
  }

  /** Waits until the cluster is at rest. */
  async settle(): Promise<void> {
    this.rest.noteProgress()
    await this.rest.wait()
  }

  /** Counts the changes so far of a workload and its pods. Without an argument, it counts those of all workloads. */
  changesOf(workload: string = anyWorkload): number {
    return this.#changes.get(workload) ?? 0
  }

  /**
   * Runs an operation, such as a rollout or a drain, and resolves with whether it finished. The operation checks its progress after each
   * change of `workload`. If the cluster comes to rest first, `onRest` is called to remove the obstacle. Without `onRest`, the operation is
   * aborted.
   */
  async operate(step: string, operation: Operation, workload?: string, onRest?: () => Promise<void>): Promise<boolean> {
    const {
      faultTarget: cluster,
      context: { clock, random, signal, crash },
    } = this.sim
    let seen = this.changesOf(workload)
    const awaitChange = async (): Promise<void> => {
      const hasChanged = await this.rest.wait(() => this.changesOf(workload) !== seen)
      if (!hasChanged) {
        if (!onRest) throw new Stalled()
        await onRest()
      }
      seen = this.changesOf(workload)
    }
    const callbacks = {
      isDisturbed: () => false,
      onBegin: () => this.rest.noteProgress(),
      onHit: () => this.ledger.hit(step),
      onUndoFailed: (problem: string) => crash(new Error(problem)),
    }
    // Record that the step was tried, even if it turns out to affect no pod.
    this.ledger.hit(step, 0)
    const context = { cluster, meter: new LoadMeter(clock, undefined), random, signal, awaitChange, ...callbacks }
    try {
      await operate(new OperationRun(context, Number.POSITIVE_INFINITY), operation)
      return true
    } catch (error) {
      // LoopWatch deletes a workload that replaces its pods without end, which makes its operation fail.
      if (error instanceof Stalled || this.broken.has(workload ?? '')) return false
      throw error
    }
  }

  /**
   * Whether a disruption budget still lists an evicted pod in `disruptedPods`. If the disruption controller missed the pod's deletion, it
   * does not count a new pod of the same name as healthy for two minutes.
   */
  #hasPendingEvictions(): boolean {
    const budgets = this.cluster.all<KubeObject & PodDisruptionBudget>('policy/PodDisruptionBudget')
    return budgets.some(({ status }) => Object.keys(status?.disruptedPods ?? {}).length > 0)
  }

  /** Whether a probe is going to kill a pod that looks ready. That happens to a slow pod without a readiness probe. */
  #awaitsProbe(): boolean {
    const isFailing = (one: TrackedPod): boolean => one.state === 'ready' && !isCrashing(one) && slowStartsIn(one.pod).length > 0
    return this.pods.present().some((one) => !this.broken.has(one.workload) && isFailing(one))
  }

  /** Returns how long the autoscalers need to react to a change. The result is infinite while any autoscaler has postponed its scaling. */
  #autoscalingMs(): number {
    const autoscalers = this.#isAutoscaling ? this.autoscalers() : []
    if (autoscalers.length === 0) return 0
    return autoscalers.some(hasPostponedScaling) ? Number.POSITIVE_INFINITY : autoscalerReactionMs
  }

  #observe(event: ObjectEvent): void {
    const { object, type } = event
    const previous = this.live(object)
    const violations = this.#monitor.observe(event)
    const pod = ofKind('Pod', object)
    const node = ofKind('Node', object)
    const tracked = pod && this.pods.observePod(pod, type === 'DELETED', this.cluster)
    // The garbage collector stays dormant until it has work.
    const leavesDependents = type === 'DELETED' && this.cluster.dependents(uidOf(object)).length > 0
    if (leavesDependents) void this.sim.supervisor.activate(collectorActor)
    if (node) this.pods.observeNode(node)
    if (isWorkload(object)) {
      const workload = tracked?.workload ?? describeObject(topOwnerOf(object, this.cluster))
      for (const key of [anyWorkload, workload]) this.#changes.set(key, this.changesOf(key) + 1)
    }
    const hasNewSpec = previous?.metadata.generation !== object.metadata.generation
    if (node || hasNewSpec) this.rest.noteProgress()
    for (const watcher of this.watchers) {
      if (!tracked) watcher.onObject?.(object, previous)
      else if (violations.length > 0) watcher.onChurn?.(tracked)
    }
  }
}
