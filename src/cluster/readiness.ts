/**
 * When a cluster is ready to use: its API says so, its nodes are Ready, and the default service account is there. And when
 * it is no more: /readyz tells load balancers first.
 */

import type { ApiServerProtocol } from '../apiserver/protocol.js'
import { type Clock, sleep } from '../base/clock.js'
import { CodedError, messageOf } from '../base/errors.js'
import type { Client } from '../client/client.js'
import { nodes, serviceAccounts } from '../client/resources.js'
import type { Transport } from '../client/transport.js'
import type { Context } from '../kernel/context.js'

export interface Readiness {
  readonly transport: Transport
  readonly client: Client
  readonly clock: Clock
  readonly nodes: number
  /** Whether service accounts are made, so that they can be waited for. */
  readonly accounts: boolean
  readonly signal: AbortSignal
  readonly onProgress: (what: 'api' | 'nodes', done: number, of: number) => void
}

const pollMs = 15
const pollMsMax = 500
/** One round counts for at most this much of the timeout, so that a suspended machine does not fail its start on waking. */
const roundMsMax = 10_000

/** Resolves when all of it holds; rejects with 'StartFailed' after `timeoutMs`, or with the signal's reason. */
export async function untilReady(readiness: Readiness, timeoutMs: number): Promise<void> {
  const { transport, client, clock, signal, onProgress } = readiness
  let waitedMs = 0
  const until = async (what: string, check: () => Promise<boolean>): Promise<void> => {
    let last = 'no answer yet'
    for (;;) {
      signal.throwIfAborted()
      const began = clock.monotonic()
      try {
        if (await check()) return
        last = 'not yet'
      } catch (error) {
        last = messageOf(error)
      }
      if (waitedMs > timeoutMs) throw new CodedError('StartFailed', `Cannot start the cluster: ${what} within ${timeoutMs} ms: ${last}`)
      // A slow start is not slowed further by polling.
      await sleep(clock, Math.min(pollMsMax, pollMs + waitedMs / 50), signal)
      waitedMs += Math.min(clock.monotonic() - began, roundMsMax)
    }
  }
  await until('the API is not ready', async () => {
    const { status } = await transport.request({ method: 'GET', path: '/readyz' }, { timeoutMs: 2_000, signal })
    return status === 200
  })
  onProgress('api', 1, 1)
  await until('the nodes are not ready', async () => {
    const { items } = await client.list(nodes, { resourceVersion: '0', signal })
    const ready = items.filter((node) => node.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True'))
    onProgress('nodes', ready.length, readiness.nodes)
    return ready.length >= readiness.nodes
  })
  if (!readiness.accounts) return
  await until('the default service account is missing', async () => {
    await client.get(serviceAccounts, 'default', { namespace: 'default', signal })
    return true
  })
}

/** Tells the API servers that they will be stopped, and gives who asks them this long to turn to others. */
export async function leave(context: Context, leaveMs = 0): Promise<void> {
  if (leaveMs === 0) return
  for (const { role, name } of context.running()) if (role === 'apiserver') context.actor<ApiServerProtocol>(name).cast('leave', {})
  await sleep(context.clock, leaveMs)
}
