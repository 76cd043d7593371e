/** The FaultTarget of a cluster on threads. */

import type { Clock } from '../../../base/clock.js'
import { type Components, createComponents } from '../../../faults/components.js'
import type { ActorEvent, FaultTarget, NodeControl, PodAccess } from '../../../faults/fault-target.js'
import type { LocalLogs } from '../../../faults/verdicts/diagnostics/log-source.js'
import type { SecretValues } from '../../../faults/verdicts/secrets.js'
import type { TargetActor } from '../../../faults/vocabulary.js'
import type { Context } from '../../../kernel/context.js'
import type { FaultHost } from '../../../kernel/host.js'
import { isAlive, type SupervisionEvent, type Supervisor, type TreeNode } from '../../../kernel/supervision/supervisor.js'
import { laggingActors } from '../../../kubernetes/client/barrier.js'
import type { Transport } from '../../../kubernetes/client/transport.js'
import { createActorTransport } from '../../../kubernetes/client/transport-actor.js'
import type { StoreProtocol } from '../../../store/protocol.js'
import type { ChaosTarget } from './chaos.js'
import { measureSlowdown } from './drivers/slowdown.js'
import { createStoreReader } from './store-reader.js'

export interface ThreadTargetOptions {
  readonly context: Context
  readonly clock: Clock
  readonly supervisor: () => Supervisor | undefined
  readonly nodes: NodeControl
  readonly pods: PodAccess
  readonly localLogs: LocalLogs
  readonly secrets: SecretValues
  readonly replicas: readonly string[]
  readonly faults: FaultHost
  readonly transport: Transport
  readonly https: Transport
  readonly http: NonNullable<FaultTarget['http']>
  readonly command: NonNullable<FaultTarget['command']>
  readonly checkCommands: NonNullable<FaultTarget['checkCommands']>
  readonly crashes: NonNullable<FaultTarget['crashes']>
  readonly signal: AbortSignal
}

export interface ThreadTarget extends ChaosTarget {
  readonly components: Components
  /** Receives each supervision event. */
  supervised(event: SupervisionEvent): void
}

/** How long leader() waits for a replica's status. */
const statusTimeoutMs = 500

export function createThreadTarget(options: ThreadTargetOptions): ThreadTarget {
  const { context, clock, supervisor, faults, transport, https, http, command, signal } = options
  const listeners = new Set<(event: ActorEvent) => void>()
  const store = createStoreReader(context, options.replicas)
  const slowdown = measureSlowdown()
  return {
    name: 'threads',
    nodes: options.nodes,
    pods: options.pods,
    localLogs: options.localLogs,
    secrets: options.secrets,
    store,
    slowdown,
    crashes: options.crashes,
    monitor: async (limits, onObject) =>
      (await import('../../../faults/live-checks.js')).monitorCluster({ store, clock, signal, slowdown, onObject }, limits),
    // A dormant actor has no incarnation.
    responds: async (actor) =>
      supervisor()
        ?.incarnation(actor)
        ?.health()
        .then(
          () => true,
          () => false,
        ) ?? isRunning(supervisor(), actor),
    clock,
    faults,
    components: createComponents(supervisor, faults, clock),
    transport,
    transportTo: (apiServer) => createActorTransport(context, apiServer),
    async laggingActors(patienceMs) {
      const running = supervisor()
      return running ? laggingActors({ context, clock, supervisor: running }, patienceMs) : []
    },
    https,
    http,
    command,
    checkCommands: options.checkCommands,
    signal,
    actors: () => actorsOf(supervisor()?.tree()),
    async leader() {
      const replicas = actorsOf(supervisor()?.tree()).filter(({ role }) => role === 'store-replica')
      const found = await Promise.all(
        replicas.map(({ name }) =>
          context
            .actor<StoreProtocol>(name)
            .call('status', {}, { timeoutMs: statusTimeoutMs })
            .catch(() => undefined),
        ),
      )
      return found.find((status) => status?.role === 'leader')?.name
    },
    kill(actor, message) {
      const wasAlive = isAlive(supervisor(), actor)
      void supervisor()?.kill(actor, message)
      return wasAlive
    },
    onEvent(listener) {
      listeners.add(listener)
      return { cancel: () => void listeners.delete(listener) }
    },
    supervised({ type, name, reason }) {
      if (type !== 'running' && type !== 'ended' && type !== 'degraded') return
      const event: ActorEvent = { type, actor: name, ...(reason ? { reason: `${reason.type}: ${reason.message}` } : {}) }
      for (const listener of [...listeners]) listener(event)
    },
  }
}

function isRunning(supervisor: Supervisor | undefined, actor: string): boolean {
  return actorsOf(supervisor?.tree()).some(({ name, running }) => running && name === actor)
}

function actorsOf(node: TreeNode | undefined): TargetActor[] {
  if (!node) return []
  if (node.type === 'worker') return [{ name: node.name, role: node.role ?? '', running: node.state === 'running' }]
  return node.children.flatMap(actorsOf)
}
