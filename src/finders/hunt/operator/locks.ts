/** Follows which replica holds each leader lock, and deletes locks to save a successor the wait for their expiry. */

import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import type { Cluster } from '../../../cluster/threads/types.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { isLeaderLock } from '../fields.js'
import { concerns, type Observer } from '../observer.js'
import type { ClientRequest } from '../requests.js'

/** client-go's default. */
const leaseSecondsDefault = 15

function recordOf(lock: KubeObject): { readonly holderIdentity?: string; readonly leaseDurationSeconds?: number } {
  const annotation = lock.metadata.annotations?.['control-plane.alpha.kubernetes.io/leader']
  try {
    return (annotation ? JSON.parse(annotation) : (lock as Unstructured).spec) ?? {}
  } catch {
    return {}
  }
}

export class Locks {
  #hasHadLeader = false
  #wereShared = false
  readonly #held = new Map<string, { readonly replica: number; readonly lock: KubeObject }>()
  readonly #cluster: Cluster
  readonly #observer: Observer

  constructor(cluster: Cluster, observer: Observer) {
    this.#cluster = cluster
    this.#observer = observer
  }

  /** Whether the replicas have elected a leader in some run, and have never held different locks at once. */
  get hasHadLeader(): boolean {
    return this.#hasHadLeader && !this.#wereShared
  }

  /** Undefined unless one replica holds all locks. Replicas that each hold some share the work, and have no leader. */
  leader(): number | undefined {
    const holders = new Set([...this.#held.values()].map(({ replica }) => replica))
    return holders.size === 1 ? [...holders][0] : undefined
  }

  heldBy(replica: number): KubeObject[] {
    return [...this.#held.values()].filter((held) => held.replica === replica).map(({ lock }) => lock)
  }

  /** The longest lease of the replica. */
  durationMs(replica: number): number {
    return 1_000 * Math.max(0, ...this.heldBy(replica).map((lock) => Number(recordOf(lock).leaseDurationSeconds) || leaseSecondsDefault))
  }

  /** Call it after a request has succeeded. `offset` is the number of observed events before it was sent. */
  async observe(replica: number, request: ClientRequest, offset: number): Promise<void> {
    if (!/^(create|update|patch) (leases\.coordination\.k8s\.io|configmaps|endpoints)$/.test(request.label)) return
    await this.#observer.catchUp()
    const event = this.#observer.events.slice(offset).findLast((one) => one.type !== 'DELETED' && concerns(request, one))
    if (!event || !isLeaderLock(event.object)) return
    if (!recordOf(event.object).holderIdentity) {
      this.#held.delete(event.key)
      return
    }
    this.#held.set(event.key, { replica, lock: event.object })
    this.#hasHadLeader = true
    this.#wereShared ||= this.leader() === undefined
  }

  /** A lock that another replica has created meanwhile has another uid, and stays. */
  async release(replica: number): Promise<void> {
    for (const [key, { lock }] of [...this.#held].filter(([, held]) => held.replica === replica)) {
      this.#held.delete(key)
      await this.#cluster.delete(lock, { wait: false, preconditions: { uid: lock.metadata.uid ?? '' } }).catch((error) => {
        if (error?.code !== 'Conflict') throw error
      })
    }
  }

  /** Deletes every lock that was created in this run. No replica may be running. */
  async releaseAll(): Promise<void> {
    this.#held.clear()
    const added = this.#observer.events.filter(({ type, object }) => type === 'ADDED' && isLeaderLock(object))
    await this.#cluster.delete(
      added.map(({ object }) => object),
      { wait: false },
    )
  }
}
