/**
 * Counts undeliverable messages by reason and keeps the most recent ones. A dead letter points to a fault or a race, but is not an error in
 * itself: a failed call or stream is reported to its sender, and a cast promises no delivery. docs/internals/messages.md lists the reasons.
 */
import type { Metrics } from '../base/metrics.js'
import type { Envelope } from './envelope.js'

export type DeadLetterReason =
  /** The recipient is not running, or exited before the message was sent. Recorded by the sender. */
  | 'not-running'
  /** The mailbox was full. */
  | 'overloaded'
  /** The recipient has no handler for the method. */
  | 'no-such-method'
  /** The frame could not be decoded. */
  | 'bad-frame'
  /** A response arrived after its call was cancelled or had timed out. */
  | 'late'
  /** The message is parked because it crashed the recipient before (poison.ts). */
  | 'poison'

/** `at` is wall time. `from` and `to` are addresses, or bare names for actors that were never reached. */
interface DeadLetter {
  readonly at: number
  readonly reason: DeadLetterReason
  readonly from: string
  readonly to: string
  readonly type: Envelope['type'] | 'unknown'
  readonly method?: string
}

export interface DeadLetterReport {
  readonly counts: Readonly<Record<string, number>>
  /** The most recent dead letters, oldest first. */
  readonly recent: readonly DeadLetter[]
}

export interface DeadLetters {
  add(letter: Omit<DeadLetter, 'at'>): void
  counts(): Readonly<Record<string, number>>
  report(): DeadLetterReport
}

export function createDeadLetters(metrics: Metrics, now: () => number, kept = 64): DeadLetters {
  const counter = metrics.counter('troupe_dead_letters_total', 'Undeliverable messages, by reason')
  const counts: Record<string, number> = {}
  const ring: DeadLetter[] = []
  let next = 0
  return {
    add(letter) {
      const { reason } = letter
      counts[reason] = (counts[reason] ?? 0) + 1
      counter.add(1, { reason })
      ring[next++ % kept] = { at: now(), ...letter }
    },
    counts: () => counts,
    report: () => ({
      counts: { ...counts },
      recent: next <= kept ? [...ring] : [...ring.slice(next % kept), ...ring.slice(0, next % kept)],
    }),
  }
}
