/** A cluster is ready when its API server is, its nodes are Ready, and the default ServiceAccount exists. */

import type { Node } from '../api/types/core-v1.js'
import type { ApiServerProtocol } from '../apiserver/protocol.js'
import { type Clock, sleep } from '../base/clock.js'
import { CodedError, messageOf } from '../base/errors.js'
import { createLogger } from '../base/log.js'
import { createRandom } from '../base/random.js'
import type { Client } from '../client/client.js'
import { createReflector, type ReflectorSink } from '../client/reflector.js'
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
    let last = 'no response yet'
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
  if (readiness.nodes === 0) onProgress('nodes', 0, 0)
  else {
    const done = new AbortController()
    const ready = watchReadyNodes(readiness, done.signal)
    await until('the nodes are not ready', async () => {
      onProgress('nodes', ready.size, readiness.nodes)
      return ready.size >= readiness.nodes
    }).finally(() => done.abort())
  }
  if (!readiness.accounts) return
  await until('the default service account is missing', async () => {
    await client.get(serviceAccounts, 'default', { namespace: 'default', signal })
    return true
  })
}

/** The names of the Ready nodes, kept current until `signal`. Polling a list of a thousand nodes would slow their start. */
function watchReadyNodes({ client, clock }: Readiness, signal: AbortSignal): ReadonlySet<string> {
  const ready = new Set<string>()
  const note = ({ metadata, status }: Node, exists: boolean): void => {
    if (exists && status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True')) ready.add(metadata.name)
    else ready.delete(metadata.name)
  }
  const sink: ReflectorSink<Node> = {
    listing: () => ready.clear(),
    replace(items) {
      for (const node of items) note(node, true)
    },
    apply: (type, node) => note(node, type !== 'DELETED'),
    bookmark() {},
  }
  const log = createLogger('cluster', clock.now, () => {})
  void createReflector({ client, resource: nodes, sink, clock, random: createRandom('readiness'), log, signal }).run()
  return ready
}

/** Makes /readyz fail on every API server, and gives load balancers `leaveMs` to notice. */
export async function leave(context: Context, leaveMs = 0): Promise<void> {
  if (leaveMs === 0) return
  for (const { role, name } of context.running()) if (role === 'apiserver') context.actor<ApiServerProtocol>(name).cast('leave', {})
  await sleep(context.clock, leaveMs)
}
