/**
 * Tracks the snapshots that a leader has offered to followers, at most one per replica, until it can report their success, failure or
 * timeout to Raft.
 */
import { ordinalOf } from './repair/member-id.js'

export interface SentSnapshots {
  /** Records that a member was offered the snapshot at `index`. */
  sent(member: number, index: number): void
  /** Records download progress, which resets the timeout. */
  active(ordinal: number): void
  /** Reports the result to Raft. Ignored if no snapshot is pending, or if `index` is given and does not match. */
  settle(ordinal: number, index: number | undefined, ok: boolean): void
  /** Fails the transfers that have made no progress for `silentMs`. */
  expire(silentMs: number): void
  clear(): void
}

export function createSentSnapshots(monotonic: () => number, report: (member: number, ok: boolean) => void): SentSnapshots {
  const pending = new Map<number, { readonly member: number; readonly index: number; heard: number }>()

  function settle(ordinal: number, index: number | undefined, ok: boolean): void {
    const transfer = pending.get(ordinal)
    if (!transfer || (index !== undefined && index !== transfer.index)) return
    pending.delete(ordinal)
    report(transfer.member, ok)
  }

  return {
    sent: (member, index) => void pending.set(ordinalOf(member), { member, index, heard: monotonic() }),
    active(ordinal) {
      const transfer = pending.get(ordinal)
      if (transfer) transfer.heard = monotonic()
    },
    settle,
    expire(silentMs) {
      for (const [ordinal, { heard }] of pending) if (monotonic() - heard >= silentMs) settle(ordinal, undefined, false)
    },
    clear: () => pending.clear(),
  }
}
