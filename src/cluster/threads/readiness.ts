/** A cluster is ready when its API server is, its nodes are Ready, and the default ServiceAccount exists. */

import { type Clock, sleep } from '../../base/clock.js'
import { CodedError, messageOf } from '../../base/errors.js'
import { createLogger } from '../../base/log.js'
import { createRandom } from '../../base/random.js'
import type { Context } from '../../kernel/context.js'
import type { Supervisor, TreeNode } from '../../kernel/supervision/supervisor.js'
import type { Node } from '../../kubernetes/api/types/core-v1.js'
import type { ApiServerProtocol } from '../../kubernetes/apiserver/protocol.js'
import type { Client } from '../../kubernetes/client/client.js'
import { createReflector, type ReflectorSink } from '../../kubernetes/client/reflector.js'
import { nodes, serviceAccounts } from '../../kubernetes/client/resources.js'
import type { Transport } from '../../kubernetes/client/transport.js'

export interface Readiness {
  readonly transport: Transport
  readonly client: Client
  readonly clock: Clock
  readonly supervisor: Supervisor
  readonly nodes: readonly string[]
  /** Whether the service account controller runs. If so, the default ServiceAccount is awaited. */
  readonly accounts: boolean
  readonly signal: AbortSignal
  readonly onProgress: (what: 'api' | 'nodes', done: number, of: number) => void
}

const pollMs = 15
const pollMsMax = 500
/** One round counts for at most this much of the timeout, so that a suspended machine does not fail its start on waking. */
const roundMsMax = 10_000

/** Resolves when the cluster is ready. Rejects with 'StartFailed' after `timeoutMs`, or with the signal's reason. */
export async function untilReady(readiness: Readiness, timeoutMs: number): Promise<void> {
  const { transport, client, clock, signal, onProgress } = readiness
  const workers = () => workersOf(readiness.supervisor.tree())
  const starting = () =>
    workers()
      .filter(({ state }) => state === 'starting')
      .map(({ name }) => name)
  const storesDown = () =>
    workers()
      .filter(({ name, state }) => name.startsWith('store-') && state !== 'running')
      .map(({ name }) => name)
  let waitedMs = 0
  const until = async (what: string, actors: () => readonly string[], check: () => Promise<boolean>): Promise<void> => {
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
      if (waitedMs > timeoutMs) throw timedOut(`${what} within ${timeoutMs} ms: ${last}`, actors(), workers())
      // Poll less often over time, so that polling does not slow a slow start further.
      await sleep(clock, Math.min(pollMsMax, pollMs + waitedMs / 50), signal)
      waitedMs += Math.min(clock.monotonic() - began, roundMsMax)
    }
  }
  await until(
    'the API is not ready',
    () => [...storesDown(), 'apiserver'],
    async () => {
      const { status } = await transport.request({ method: 'GET', path: '/readyz' }, { timeoutMs: Math.min(timeoutMs, roundMsMax), signal })
      return status === 200
    },
  )
  onProgress('api', 1, 1)
  if (readiness.nodes.length === 0) onProgress('nodes', 0, 0)
  else {
    const done = new AbortController()
    const ready = watchReadyNodes(readiness, done.signal)
    const kubelets = () => readiness.nodes.filter((name) => !ready.has(name)).map((name) => `kubelet-${name}`)
    await until('the nodes are not ready', kubelets, async () => {
      const missing = kubelets().length
      onProgress('nodes', readiness.nodes.length - missing, readiness.nodes.length)
      return missing === 0
    }).finally(() => done.abort())
  }
  await until('the actors are not ready', starting, async () => starting().length === 0)
  if (!readiness.accounts) return
  await until(
    'the default service account is missing',
    () => ['serviceaccount-controller'],
    async () => {
      await client.get(serviceAccounts, 'default', { namespace: 'default', signal })
      return true
    },
  )
}

const workersOf = (node: TreeNode): TreeNode[] => (node.type === 'worker' ? [node] : node.children.flatMap(workersOf))

function timedOut(problem: string, actors: readonly string[], workers: readonly TreeNode[]): CodedError {
  const shown = workers
    .filter(({ name }) => actors.slice(0, 5).includes(name))
    .map(({ name, state, lastExit }) => `${name} (${state}${lastExit ? `, last exit: ${lastExit.message}` : ''})`)
  const more = actors.length > shown.length ? ` and ${actors.length - shown.length} more` : ''
  const advice = 'On a slow machine, raise startTimeoutMs (--start-timeout).'
  return new CodedError('StartFailed', `Cannot start the cluster: ${problem}. Waiting for ${shown.join(', ')}${more}. ${advice}`, {
    details: { actors },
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
