/** cluster.checkpoint() and cluster.reset(). A reset is an ordinary write to the store, so watchers see it as changes. */
import { sleep } from '../../base/clock.js'
import { CodedError } from '../../base/errors.js'
import { namespaces, pods } from '../../client/resources.js'
import type { KubeletProtocol } from '../../node/kubelet/protocol.js'
import type { Started } from '../lifecycle.js'
import type { Connection } from './connection.js'
import { isReady } from './diagnostics.js'
import { completeInitialState, readInitialState } from './initial-state.js'
import type { InjectedFaults } from './injected-faults.js'
import { decode, fitsOneTransaction, type Keyspace, prefixes, type Snapshot } from './keyspace.js'
import type { Unstructured } from './kinds.js'
import type { NodePool, PoolNode } from './node-pool.js'
import type { CallOptions } from './options.js'
import { disturbedKeys, isEndpointsKey, planLostPods, planRestore, planSweep, type RestorePlan } from './restore-plan.js'
import { settle } from './settle.js'
import type { Checkpoint } from './types.js'
import { watchUntil } from './wait.js'

interface Saved {
  snapshot: Snapshot
  readonly nodes: readonly PoolNode[]
  readonly faults: readonly string[]
  /** The number of changes to pods before it. */
  readonly podChanges: number
}

/** One call of reset(). Its errors name `progress.step`. */
interface Reset {
  readonly saved: Saved
  readonly progress: { step: string }
  readonly signal: AbortSignal
}

/** A controller that keeps creating the same object must not hold up a reset. */
const sweepsMax = 5
const sweepMsMax = 15_000
const pollMsMax = 10
const repairsMax = 10
const newUid = (): string => crypto.randomUUID()

export class Checkpoints {
  readonly #cluster: Started
  readonly #connection: Connection
  readonly #keyspace: Keyspace
  readonly #pool: NodePool
  readonly #faults: InjectedFaults
  readonly #saved = new WeakMap<Checkpoint, Saved>()
  #initial: Saved | undefined
  #podChanges = 0
  /** The number of each pod's last change, by UID. */
  readonly #changedPods = new Map<string, number>()

  constructor(cluster: Started, connection: Connection, keyspace: Keyspace, pool: NodePool, faults: InjectedFaults) {
    this.#faults = faults
    this.#cluster = cluster
    this.#connection = connection
    this.#keyspace = keyspace
    this.#pool = pool
  }

  /** A container's log, readiness and restart count cannot be taken back, so a reset to an earlier checkpoint runs this pod again. */
  podChanged(uid: string): void {
    this.#changedPods.set(uid, ++this.#podChanges)
  }

  async saveInitial(signal: AbortSignal): Promise<void> {
    const nodes = this.#pool.list()
    const actors = this.#cluster.environment.store?.founding === false ? [] : this.#cluster.supervisor.names()
    const bootstrap = { keyspace: this.#keyspace, clock: this.#connection.clock, actors, nodes: nodes.map(({ name }) => name) }
    const snapshot = await readInitialState(bootstrap, signal)
    this.#initial = { snapshot, nodes, faults: [], podChanges: 0 }
    // Checkpoints and resets queue behind this. If it fails, the controllers add these fields again after each reset.
    this.#connection
      .exclusive('complete the initial checkpoint', {}, (own) => completeInitialState(bootstrap, snapshot, own))
      .catch(() => {})
  }

  take(options: CallOptions = {}): Promise<Checkpoint> {
    return this.#connection.exclusive('take a checkpoint', options, async (signal) => {
      await this.#settle(signal)
      const { revision, snapshot } = await this.#keyspace.read(signal)
      const checkpoint = Object.freeze({ resourceVersion: String(revision) })
      this.#saved.set(checkpoint, { snapshot, nodes: this.#pool.list(), faults: this.#faults.ids(), podChanges: this.#podChanges })
      return checkpoint
    })
  }

  reset(checkpoint?: Checkpoint, options: CallOptions = {}): Promise<void> {
    const progress = { step: '' }
    return this.#connection.exclusive(
      () => `reset the cluster${progress.step && ` (${progress.step})`}`,
      options,
      async (signal) => {
        const saved = checkpoint === undefined ? this.#initial : this.#saved.get(checkpoint)
        if (!saved) throw new CodedError('InvalidOption', "the argument is not a result of this cluster's checkpoint()")
        progress.step = 'healing faults'
        await this.#faults.healAllBut(saved.faults)
        progress.step = 'ending chaos plans'
        await this.#cluster.chaosRuns.aroundReset(() => this.#reset({ saved, progress, signal }))
      },
    )
  }

  async #reset(reset: Reset): Promise<void> {
    const { saved, progress, signal } = reset
    signal.throwIfAborted()
    progress.step = 'restoring nodes'
    const rebooted = await this.#pool.stopOthers(saved.nodes)
    progress.step = 'writing to the store'
    const { snapshot: before } = await this.#keyspace.read(signal)
    const isLost = ({ spec, metadata }: Unstructured) =>
      rebooted.includes(spec.nodeName) || (this.#changedPods.get(metadata.uid ?? '') ?? 0) > saved.podChanges
    const plan = planRestore(saved.snapshot, before, isLost, newUid, (pod) => this.#resumes(pod, before))
    await this.#restore(reset, plan, before)
    if (plan.writes.length === 0) return
    const rerun = [...plan.rerun, ...(await this.#repair(reset, before))]
    if (rerun.length === 0) return
    for (const pod of rerun.filter(isReady)) {
      progress.step = `waiting for pod ${pod.metadata.namespace}/${pod.metadata.name} to be ready again`
      await this.#untilReady(pod, signal)
    }
    // Pods that ran again have new addresses, which the next reset must keep.
    for (const [key, item] of await this.#sweep(reset, before))
      if (saved.snapshot.has(key) && isEndpointsKey(key)) saved.snapshot.set(key, item)
  }

  /** In a hunt, a simulated node takes a ready pod back with its address and status, instead of starting it again. */
  #resumes(pod: Unstructured, current: Snapshot): boolean {
    const { settings, supervisor } = this.#cluster
    const { nodeName, restartPolicy } = pod.spec
    if (!settings.isForHunt || !isReady(pod) || restartPolicy !== 'Always' || pod.metadata.deletionTimestamp) return false
    const runtime = decode(current.get(prefixes.nodes + nodeName))?.status?.nodeInfo?.containerRuntimeVersion
    return Boolean(runtime?.startsWith('troupe-sim:') && supervisor.incarnation(`kubelet-${nodeName}`)?.isReady)
  }

  async #restore({ saved, progress, signal }: Reset, plan: RestorePlan, before: Snapshot): Promise<void> {
    const removed = removedPods(before, plan.saved, (pod) => this.#resumes(pod, before))
    for (const [kubelet, uids] of removed)
      if (this.#cluster.supervisor.incarnation(kubelet))
        this.#connection.context.actor<KubeletProtocol>(kubelet).cast('discardPods', { uids })
    await this.#write(plan, signal)
    saved.snapshot = plan.saved
    this.#connection.mapper.invalidate()
    progress.step = 'restoring nodes'
    for (const node of saved.nodes) if (node.running) await this.#pool.start(node)
    progress.step = 'waiting for the containers of removed pods to stop'
    for (const [kubelet, uids] of removed) await this.#untilPodsEnd(kubelet, uids, signal)
  }

  /**
   * Work that began before the reset, such as a cascading deletion, can still hit restored objects, so they are restored again. When the
   * same objects change twice, the checkpoint itself calls for that change. Returns the pods that run again.
   */
  async #repair(reset: Reset, before: Snapshot): Promise<Unstructured[]> {
    const rerun: Unstructured[] = []
    for (let repairs = 0, previous = ''; ; repairs++) {
      const current = await this.#sweep(reset, before)
      const disturbed = disturbedKeys(reset.saved.snapshot, current).join()
      if (disturbed === '' || disturbed === previous || repairs === repairsMax) return rerun
      previous = disturbed
      const plan = planRestore(
        reset.saved.snapshot,
        current,
        () => false,
        newUid,
        (pod) => this.#resumes(pod, current),
      )
      const writes = plan.writes.filter(({ operation: { type, key } }) => type !== 'put' || !isEndpointsKey(key) || !current.has(key))
      await this.#restore(reset, { ...plan, writes }, current)
      rerun.push(...plan.rerun)
    }
  }

  async #write(plan: RestorePlan, signal: AbortSignal): Promise<void> {
    const { writes, revives, reopensNamespace } = plan
    const { supervisor, settings } = this.#cluster
    const held = [
      // It remembers deleted owners by UID, and would delete the dependents of one that returns. A hunt's collector looks them up
      // each time, which is enough if they return together with their dependents.
      ...(revives && !(settings.isForHunt && fitsOneTransaction(writes)) ? ['garbage-collector-controller'] : []),
      // It would go on emptying the namespace.
      ...(reopensNamespace ? ['namespace-controller'] : []),
    ].filter((name) => supervisor.incarnation(name) !== undefined)
    for (const name of held) await supervisor.stopChild(name)
    try {
      const replaced = await this.#keyspace.write(writes, signal)
      await this.#keyspace.write(planLostPods(plan, replaced), signal)
    } finally {
      for (const name of held) await supervisor.restart(name)
    }
    // After a consistent read, admission and authorization use the restored state too.
    await this.#connection.client.list(namespaces, { limit: 1, signal })
  }

  /** Until its containers stop, a pod holds its host ports and its share of the node. */
  async #untilPodsEnd(kubelet: string, uids: readonly string[], signal: AbortSignal): Promise<void> {
    for (let polls = 1; ; polls++) {
      const workers = await this.#cluster.supervisor
        .incarnation(kubelet)
        ?.inspect()
        .catch(() => undefined)
      if (!Array.isArray(workers) || !workers.some(({ uid }) => uids.includes(uid))) return
      await sleep(this.#connection.clock, Math.min(polls, pollMsMax), signal)
    }
  }

  async #untilReady({ metadata: { name, namespace = '' } }: Unstructured, signal: AbortSignal): Promise<void> {
    await watchUntil(
      this.#connection,
      { resource: pods, name, namespace },
      signal,
      (pod) => !pod || isReady(pod) || ['Succeeded', 'Failed'].includes(pod.status.phase),
    )
  }

  /** Returns the final state. */
  async #sweep({ saved, progress, signal }: Reset, before: Snapshot): Promise<Snapshot> {
    progress.step = 'waiting for controllers'
    const { clock } = this.#connection
    const deadline = clock.monotonic() + sweepMsMax
    for (let sweeps = 1; ; sweeps++) {
      await this.#settle(signal)
      const { snapshot } = await this.#keyspace.read(signal)
      const writes = planSweep(saved.snapshot, before, snapshot)
      await this.#keyspace.write(writes, signal)
      if (writes.length === 0 || sweeps === sweepsMax || clock.monotonic() > deadline) return snapshot
    }
  }

  #settle(signal: AbortSignal): Promise<number> {
    return settle(this.#connection, this.#cluster.supervisor, this.#keyspace, signal)
  }
}

/** The UIDs of the bound pods that a reset removes, or replaces with one that resumes, by the name of their kubelet. */
function removedPods(before: Snapshot, saved: Snapshot, resumes: (pod: Unstructured) => boolean): Map<string, string[]> {
  const removed = new Map<string, string[]>()
  for (const [key, item] of before) {
    const pod = key.startsWith(prefixes.pods) ? decode(item) : undefined
    if (!pod?.spec.nodeName) continue
    const successor = decode(saved.get(key))
    if (successor && (successor.metadata.uid === pod.metadata.uid || !resumes(successor))) continue
    const kubelet = `kubelet-${pod.spec.nodeName}`
    removed.set(kubelet, [...(removed.get(kubelet) ?? []), pod.metadata.uid ?? ''])
  }
  return removed
}
