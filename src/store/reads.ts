/**
 * Linearizable reads, using Raft's ReadIndex. All reads that are waiting when a round starts share one request to the leader, and complete
 * once this replica has applied the returned index. A read never joins a round that started before it.
 *
 * A lost round is retried under a new context, and late responses to the old one are ignored. Reusing the context gave etcd stale reads
 * after a pause (etcd-io/etcd #20418).
 */
import { CodedError } from '../base/errors.js'

interface Waiter {
  readonly since: number
  readonly resolve: () => void
  readonly reject: (error: CodedError) => void
}

interface Round {
  readonly context: string
  readonly begun: number
  readonly waiters: readonly Waiter[]
}

export interface Reads {
  /** Resolves when this replica has applied every write acknowledged before the call. Rejects with 'NoLeader'. */
  wait(): Promise<void>
  /** Starts a round if reads are waiting and none is in flight. `request` returns whether it sent the ReadIndex request. */
  flush(request: (context: string) => boolean): void
  /** Handles the leader's response to a round. */
  confirmed(context: string, index: number): void
  /** Completes the reads that were waiting for `index` or less. */
  applied(index: number): void
  /** Retries a lost round, and fails reads that have waited too long. Call it periodically. */
  expire(isStalled: boolean): void
  readonly isPending: boolean
}

export interface ReadOptions {
  /** Makes round contexts unique across replicas and restarts. */
  readonly prefix: string
  readonly monotonic: () => number
  /** How long a round may go unanswered before it is retried. */
  readonly lostMs: number
  readonly noLeaderMs: number
}

export function createReads({ prefix, monotonic, lostMs, noLeaderMs }: ReadOptions): Reads {
  let waiting: Waiter[] = []
  let round: Round | undefined
  let rounds = 0
  let appliedIndex = 0
  /** Confirmed rounds whose index is not applied yet, in ascending order. */
  let behind: { readonly index: number; readonly waiters: readonly Waiter[] }[] = []

  return {
    get isPending() {
      return round !== undefined || waiting.length > 0 || behind.length > 0
    },
    wait: () => new Promise((resolve, reject) => waiting.push({ since: monotonic(), resolve, reject })),
    flush(request) {
      if (round || waiting.length === 0) return
      const context = `${prefix}${++rounds}`
      if (!request(context)) return
      round = { context, begun: monotonic(), waiters: waiting }
      waiting = []
    },
    confirmed(context, index) {
      if (round?.context !== context) return
      const { waiters } = round
      round = undefined
      if (index <= appliedIndex) for (const waiter of waiters) waiter.resolve()
      else behind.push({ index, waiters })
    },
    applied(index) {
      appliedIndex = index
      if (behind.length === 0) return
      const reached = behind.filter((one) => one.index <= index)
      behind = behind.filter((one) => one.index > index)
      for (const { waiters } of reached) for (const waiter of waiters) waiter.resolve()
    },
    expire(isStalled) {
      const now = monotonic()
      while (isStalled && behind[0]?.waiters.every((waiter) => now - waiter.since >= noLeaderMs))
        for (const waiter of behind.shift()?.waiters ?? [])
          waiter.reject(new CodedError('NoLeader', 'Cannot read: this replica is not keeping up with the leader'))
      if (round && now - round.begun >= lostMs) {
        waiting = [...round.waiters, ...waiting]
        round = undefined
      }
      const tooLong = waiting.filter((waiter) => now - waiter.since >= noLeaderMs)
      if (tooLong.length === 0) return
      waiting = waiting.filter((waiter) => now - waiter.since < noLeaderMs)
      for (const waiter of tooLong) waiter.reject(new CodedError('NoLeader', 'Cannot read: no leader is known'))
    },
  }
}
