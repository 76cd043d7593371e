/** cluster.checkpoint() and cluster.reset(). reset.ts has the steps of a reset. */

import { CodedError } from '../../../../base/errors.js'
import { semanticallyEqual } from '../../../../kubernetes/api/meta/equality.js'
import type { BarrierResult } from '../../../../kubernetes/client/barrier.js'
import { pods } from '../../../../kubernetes/client/resources.js'
import { createStoreWriter } from '../../store/store-writer.js'
import { replicaNames } from '../../topology/topology.js'
import type { Connection } from '../connection.js'
import type { InjectedFaults } from '../injected-faults.js'
import type { Keyspace } from '../keyspace.js'
import type { NodePool, PoolNode } from '../node-pool.js'
import type { CallOptions } from '../options.js'
import type { ClusterParts } from '../parts.js'
import { hasFaults, namingBusyActors, patienceOf, restingKinds, trySettling } from '../settle.js'
import type { Checkpoint } from '../types.js'
import { watchUntil } from '../wait.js'
import { hasRecentExits, undoKills } from './kills.js'
import { askKubelets } from './kubelet-reports.js'
import { Phases } from './phases.js'
import { Reset, type ResetParts, type Saved as SavedWith } from './reset.js'
import type { ResetTarget } from './target.js'

/** A start has more to wait for than a later checkpoint: every controller loads, and every node is set up. */
const startPatienceMs = 20_000

type Saved = SavedWith<PoolNode>

interface Parts {
  readonly cluster: ClusterParts
  readonly connection: Connection
  readonly keyspace: Keyspace
  readonly pool: NodePool
}

function resetTargetOf({ cluster, connection, pool }: Parts): ResetTarget<PoolNode> {
  return {
    context: cluster.context,
    supervisor: cluster.supervisor,
    clock: connection.clock,
    stopping: connection.stopping,
    nodes: pool,
    isHub: Boolean(cluster.options.federation),
    restingKinds: restingKinds(cluster),
    hasFaults: () => hasFaults(cluster),
    patienceMs: () => patienceOf(cluster),
    clockOffsetMs: () => cluster.time.offsetMs,
    newUid: cluster.newUid,
    onRestored: () => connection.mapper.invalidate(),
    untilPod: (namespace, name, check, signal) => watchUntil(connection, { resource: pods, name, namespace }, signal, check),
  }
}

export class Checkpoints {
  readonly #parts: Parts & Omit<ResetParts<PoolNode>, 'cluster'>
  readonly #target: ResetTarget<PoolNode>
  readonly #faults: InjectedFaults
  readonly #saved = new WeakMap<Checkpoint, Saved>()
  #initial: Saved | undefined
  #podChanges = 0
  /** The checkpoint that was last taken or restored, until something happens that the store does not show. */
  #current: Saved | undefined

  constructor(parts: Parts, faults: InjectedFaults) {
    const { supervisor, context, settings } = parts.cluster
    const phases = new Phases(supervisor, parts.connection.clock, createStoreWriter(context, replicaNames(settings.replicas)))
    this.#parts = { ...parts, phases, changedPods: new Map() }
    this.#target = resetTargetOf(parts)
    this.#faults = faults
  }

  /** A container's log, readiness and restart count cannot be taken back, so a reset to an earlier checkpoint runs this pod again. */
  podChanged(uid: string): void {
    this.#parts.changedPods.set(uid, ++this.#podChanges)
    this.#current = undefined
  }

  clockAdvanced(): void {
    this.#current = undefined
  }

  /**
   * Saves the state to which reset() returns by default. It must include what controllers add to a new cluster and to `manifests`. A
   * cluster that has run before does not wait for its workloads.
   */
  async saveInitial(hasManifests: boolean, signal: AbortSignal): Promise<void> {
    const { cluster, connection } = this.#parts
    const waits = hasManifests || cluster.environment.store?.founding !== false
    const patienceMs = Math.min(startPatienceMs, cluster.startTimeoutMs / 2)
    const attempt = { caller: 'The start', kinds: restingKinds(cluster), signal, patienceMs }
    this.#initial = await this.#save(waits ? await trySettling(cluster, connection, attempt) : undefined, signal)
    if (!cluster.environment.store?.founding) await (await import('../clock-check.js')).warnOfFutureObjects(cluster, this.#initial.snapshot)
  }

  take(options: CallOptions = {}): Promise<Checkpoint> {
    const { cluster, connection } = this.#parts
    return connection.exclusive('take a checkpoint', options, async (signal) => {
      const rest = await trySettling(cluster, connection, { caller: 'checkpoint()', kinds: restingKinds(cluster), signal })
      const saved = await this.#save(rest, signal)
      // The first test after a checkpoint must get the same restart delays as those after a reset.
      cluster.supervisor.clearBackoff()
      const checkpoint = Object.freeze({ resourceVersion: String(saved.revision) })
      this.#saved.set(checkpoint, saved)
      return checkpoint
    })
  }

  async #save(rest: BarrierResult | undefined, signal: AbortSignal): Promise<Saved> {
    const { cluster, keyspace, pool, phases } = this.#parts
    const isSettled = rest?.busy.length === 0 && !hasFaults(cluster)
    // A later revision could have a write to which no controller has reacted yet.
    const [read] = await Promise.all([keyspace.read(signal, isSettled ? Number(rest.resourceVersion) : 0), phases.announceCheckpoint()])
    const outside = { nodes: pool.list(), faults: this.#faults.ids(), podChanges: this.#podChanges, clockOffsetMs: cluster.time.offsetMs }
    this.#current = { ...read, isSettled, ...outside }
    return this.#current
  }

  /** Whether there is nothing to undo or forget, as after a test that only reads. */
  async #isUntouched(saved: Saved, signal: AbortSignal): Promise<boolean> {
    const { cluster, keyspace, phases, pool } = this.#parts
    const isQuiet = !hasFaults(cluster) && this.#faults.ids().length === 0 && semanticallyEqual(pool.list(), saved.nodes)
    if (saved !== this.#current || !saved.isSettled || !isQuiet || hasRecentExits(cluster)) return false
    if ((await keyspace.revision(signal)) !== saved.revision) return false
    if ((await askKubelets(this.#target, saved.snapshot, signal)).lost.size > 0) return false
    if ((await phases.fence(signal)) !== saved.revision + 1) return false
    saved.revision++
    return true
  }

  reset(checkpoint?: Checkpoint, options: CallOptions = {}): Promise<void> {
    const { cluster, connection } = this.#parts
    let step = ''
    const action = (): string => `reset the cluster${step && ` (${step})`}`
    return namingBusyActors((onBusy) =>
      connection.exclusive(action, options, async (signal) => {
        const saved = checkpoint === undefined ? this.#initial : this.#saved.get(checkpoint)
        if (!saved) throw new CodedError('InvalidOption', "the argument is not a result of this cluster's checkpoint()")
        const onStep = (next: string): void => {
          step = next
          onBusy([])
        }
        const isUntouched = await this.#isUntouched(saved, signal)
        this.#current = undefined
        onStep('healing faults')
        await this.#faults.healAllBut(saved.faults)
        onStep('ending chaos plans')
        await cluster.chaosRuns.aroundReset(async () => {
          onStep('restarting actors')
          await undoKills(cluster, signal)
          const parts = { ...this.#parts, cluster: this.#target }
          if (!isUntouched) await this.#parts.pool.exclusive(() => new Reset(parts, saved, { signal, onStep, onBusy }).run())
        })
        // The reset itself stops and starts nodes, and an injected hang can end its actor only now.
        await undoKills(cluster, signal)
        this.#current = saved
      }),
    )
  }
}
