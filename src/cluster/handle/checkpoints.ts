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
import { decode, type Keyspace, prefixes, type Snapshot } from './keyspace.js'
import type { Unstructured } from './kinds.js'
import type { NodePool, PoolNode } from './node-pool.js'
import type { CallOptions } from './options.js'
import { planRestore, planSweep, type RestorePlan } from './restore-plan.js'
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

/** A controller that keeps creating the same object must not hold up a reset. */
const sweepsMax = 5
const sweepMsMax = 15_000
const pollMsMax = 10
const garbageCollector = 'garbage-collector-controller'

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
    let step = ''
    return this.#connection.exclusive(
      () => `reset the cluster${step && ` (${step})`}`,
      options,
      async (signal) => {
        const saved = checkpoint === undefined ? this.#initial : this.#saved.get(checkpoint)
        if (!saved) throw new CodedError('InvalidOption', "the argument is not a result of this cluster's checkpoint()")
        step = 'healing faults'
        await this.#faults.healAllBut(saved.faults)
        step = 'restoring nodes'
        const rebooted = await this.#pool.stopOthers(saved.nodes)
        step = 'writing to the store'
        const { snapshot: before } = await this.#keyspace.read(signal)
        const isLost = ({ spec, metadata }: Unstructured) =>
          rebooted.includes(spec.nodeName) || (this.#changedPods.get(metadata.uid ?? '') ?? 0) > saved.podChanges
        const plan = planRestore(saved.snapshot, before, isLost, () => crypto.randomUUID())
        const removed = removedPods(before, plan.saved)
        for (const [kubelet, uids] of removed)
          if (this.#cluster.supervisor.incarnation(kubelet))
            this.#connection.context.actor<KubeletProtocol>(kubelet).cast('discardPods', { uids })
        await this.#write(plan, signal)
        saved.snapshot = plan.saved
        this.#connection.mapper.invalidate()
        step = 'restoring nodes'
        for (const node of saved.nodes) if (node.running) await this.#pool.start(node)
        if (plan.writes.length === 0) return
        step = 'waiting for the containers of removed pods to stop'
        for (const [kubelet, uids] of removed) await this.#untilPodsEnd(kubelet, uids, signal)
        for (const pod of plan.rerun.filter(isReady)) {
          step = `waiting for pod ${pod.metadata.namespace}/${pod.metadata.name} to be ready again`
          await this.#untilReady(pod, signal)
        }
        step = 'waiting for controllers'
        const after = await this.#sweep(plan.saved, before, signal)
        // Pods that ran again have new addresses, which the next reset must keep.
        for (const [key, item] of plan.rerun.length > 0 ? after : [])
          if (plan.saved.has(key) && (key.startsWith(prefixes.endpoints) || key.startsWith(prefixes.endpointSlices)))
            plan.saved.set(key, item)
      },
    )
  }

  async #write({ writes, revives }: RestorePlan, signal: AbortSignal): Promise<void> {
    const { supervisor } = this.#cluster
    // The collector remembers deleted owners by UID, and would delete the dependents of one that returns.
    const holdsCollector = revives && supervisor.incarnation(garbageCollector) !== undefined
    if (holdsCollector) await supervisor.stopChild(garbageCollector)
    try {
      await this.#keyspace.write(writes, signal)
    } finally {
      if (holdsCollector) await supervisor.restart(garbageCollector)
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
  async #sweep(saved: Snapshot, before: Snapshot, signal: AbortSignal): Promise<Snapshot> {
    const { clock } = this.#connection
    const deadline = clock.monotonic() + sweepMsMax
    for (let sweeps = 1; ; sweeps++) {
      await this.#settle(signal)
      const { snapshot } = await this.#keyspace.read(signal)
      const writes = planSweep(saved, before, snapshot)
      await this.#keyspace.write(writes, signal)
      if (writes.length === 0 || sweeps === sweepsMax || clock.monotonic() > deadline) return snapshot
    }
  }

  #settle(signal: AbortSignal): Promise<number> {
    return settle(this.#connection, this.#cluster.supervisor, this.#keyspace, signal)
  }
}

/** The UIDs of the bound pods that a reset removes, by the name of their kubelet. */
function removedPods(before: Snapshot, saved: Snapshot): Map<string, string[]> {
  const removed = new Map<string, string[]>()
  for (const [key, item] of before) {
    const pod = key.startsWith(prefixes.pods) && !saved.has(key) ? decode(item) : undefined
    if (!pod?.spec.nodeName) continue
    const kubelet = `kubelet-${pod.spec.nodeName}`
    removed.set(kubelet, [...(removed.get(kubelet) ?? []), pod.metadata.uid ?? ''])
  }
  return removed
}
