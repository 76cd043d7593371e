/**
 * Tracks lease expiry on the leader, modelled on etcd's server/lease/lessor.go. An expired lease is revoked through the log, so that it
 * ends at the same revision on every replica, whatever their clocks say. A new leader restarts every lease and adds an election timeout, so
 * a failover never expires a lease early. Checkpoints limit how much time a long lease gains that way.
 *
 * A lease is first active (in `expiries`), then ending (its revocation is proposed), then gone.
 */
import { Heap } from '../../base/heap.js'
import { type Lease, type LeaseObserver, type Leases, leaseNotFound } from './leases.js'

export interface LessorOptions {
  readonly monotonic: () => number
  readonly leases: () => Leases
  /** Proposes a lease's revocation. Rejects if that fails or its outcome is unknown. */
  readonly end: (id: number) => Promise<unknown>
  /** Proposes a checkpoint of the leases' remaining seconds. */
  readonly checkpoint: (remaining: readonly { readonly id: number; readonly remaining: number }[]) => Promise<unknown>
  /** The time added to every lease when this replica becomes leader. */
  readonly extensionMs: number
  readonly checkpointMs: number
}

export interface Lessor extends LeaseObserver {
  /** Starts tracking expiry, when this replica becomes leader. */
  promote(): void
  /** Stops tracking expiry. */
  demote(): void
  readonly isPrimary: boolean
  /** Revokes expired leases and writes due checkpoints. Call it periodically. */
  tick(): void
  /**
   * Resets a lease to its full ttl, and resolves with that in seconds once the log has no checkpoint that would shorten it. Rejects with
   * 'LeaseNotFound' if it is expired or unknown. Leader only.
   */
  renew(id: number): Promise<number>
  /** Returns the milliseconds left, or undefined for an unknown lease. Leader only. */
  left(id: number): number | undefined
}

interface Due {
  readonly id: number
  readonly at: number
}

/** The maximum number of revocations in flight. (etcd's leaseRevokeRate is 1000 per second, checked every 500 ms.) */
const revocationsMax = 50
const checkpointsMax = 1000

export function createLessor(options: LessorOptions): Lessor {
  const { monotonic, leases, end, checkpoint, extensionMs, checkpointMs } = options
  const dueFirst = (a: Due, b: Due): boolean => a.at < b.at || (a.at === b.at && a.id < b.id)
  let primary = false
  /** The expiry time of each lease. */
  let expiries = new Map<number, number>()
  let queue = new Heap<Due>(dueFirst)
  let checkpoints = new Heap<Due>(dueFirst)
  const plannedAt = new Map<number, number>()
  const ending = new Set<number>()
  /** The time of each lease's last proposed checkpoint, until a renewal has cleared it. The checkpoint may not be applied yet. */
  const proposedAt = new Map<number, number>()

  function track(lease: Lease, extra: number): void {
    const at = monotonic() + (lease.remaining || lease.ttl) * 1000 + extra
    expiries.set(lease.id, at)
    queue.push({ id: lease.id, at })
    planCheckpoint(lease.id, at)
  }

  function planCheckpoint(id: number, end: number): void {
    const at = monotonic() + checkpointMs
    if (end <= at) return
    plannedAt.set(id, at)
    checkpoints.push({ id, at })
  }

  function revokeExpired(): void {
    const now = monotonic()
    for (let next = queue.peek(); next && next.at <= now && ending.size < revocationsMax; next = queue.peek()) {
      queue.pop()
      const { id, at } = next
      // Skip stale queue entries: renewing a lease adds a later one.
      if (expiries.get(id) !== at || ending.has(id)) continue
      ending.add(id)
      end(id).then(
        () => ending.delete(id),
        () => {
          // The revocation failed or its outcome is unknown. Retry if the lease still exists.
          ending.delete(id)
          if (expiries.get(id) === at) queue.push(next)
        },
      )
    }
  }

  function checkpointDue(): void {
    const now = monotonic()
    const remaining: { id: number; remaining: number }[] = []
    for (let next = checkpoints.peek(); next && next.at <= now && remaining.length < checkpointsMax; next = checkpoints.peek()) {
      checkpoints.pop()
      // Each lease has one planned checkpoint. A later plan has replaced this one.
      if (plannedAt.get(next.id) !== next.at) continue
      plannedAt.delete(next.id)
      const left = (expiries.get(next.id) ?? 0) - now
      if (left > 0) remaining.push({ id: next.id, remaining: Math.ceil(left / 1000) })
    }
    for (const { id } of remaining) proposedAt.set(id, now)
    if (remaining.length > 0) checkpoint(remaining).catch(() => {})
  }

  return {
    get isPrimary() {
      return primary
    },
    promote() {
      primary = true
      for (const lease of leases().all()) track(lease, extensionMs)
    },
    demote() {
      primary = false
      expiries = new Map()
      queue = new Heap(dueFirst)
      checkpoints = new Heap(dueFirst)
    },
    tick() {
      if (!primary) return
      revokeExpired()
      checkpointDue()
    },
    async renew(id) {
      const lease = leases().get(id)
      const at = expiries.get(id)
      // An expired lease cannot be renewed, even if its revocation is not committed yet.
      if (!lease || at === undefined || at <= monotonic()) throw leaseNotFound()
      const fresh = monotonic() + lease.ttl * 1000
      expiries.set(id, fresh)
      queue.push({ id, at: fresh })
      const proposed = proposedAt.get(id)
      if (lease.remaining > 0 || proposed !== undefined) await checkpoint([{ id, remaining: 0 }])
      if (proposedAt.get(id) === proposed) proposedAt.delete(id)
      return lease.ttl
    },
    left(id) {
      const at = expiries.get(id)
      return at === undefined ? undefined : at - monotonic()
    },
    granted(lease) {
      if (primary) track(lease, 0)
    },
    ended(id) {
      expiries.delete(id)
      proposedAt.delete(id)
      plannedAt.delete(id)
    },
    checkpointed(lease) {
      const at = expiries.get(lease.id)
      if (!primary || at === undefined) return
      // A checkpoint of 0 records a renewal, possibly by the previous leader. The lease gets its full ttl, but never an earlier expiry.
      if (lease.remaining === 0) track(lease, Math.max(0, at - monotonic() - lease.ttl * 1000))
      else planCheckpoint(lease.id, at)
    },
  }
}
