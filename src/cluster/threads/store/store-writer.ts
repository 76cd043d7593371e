/** Writes the cluster's own keys from the main thread, which loads none of the store's code. */
import { sleep } from '../../../base/clock.js'
import { codeOf } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import { isOutcomeUnknown } from '../../../kernel/protocol.js'
import type { StoreProtocol, TxnParams, TxnResult } from '../../../store/protocol.js'

/** The timeout of a call is `failoverMs` while there is still another replica to try, and `callTimeoutMs` after that. */
const failoverMs = 2_500
const callTimeoutMs = 10_000
const retryMs = 25
const retried = ['NoLeader', 'LeaderChanged', 'ActorNotRunning', 'Overloaded']

/** Runs a transaction. It tries the replicas in turn until one responds, so the transaction must be safe to apply twice, or late. */
export type StoreWriter = (txn: TxnParams, signal: AbortSignal) => Promise<TxnResult>

export function createStoreWriter(context: Context, replicas: readonly string[]): StoreWriter {
  let preferred = 0
  return async (txn, signal) => {
    for (let attempts = 1, turn = preferred; ; attempts++, preferred = ++turn)
      try {
        const timeoutMs = attempts < replicas.length ? failoverMs : callTimeoutMs
        return await context.actor<StoreProtocol>(replicas[turn % replicas.length] ?? '').call('txn', txn, { signal, timeoutMs })
      } catch (error) {
        if (!retried.includes(codeOf(error) ?? '') && !isOutcomeUnknown(codeOf(error))) throw error
        await sleep(context.clock, retryMs, signal)
      }
  }
}
