/** Adapts the simulated cluster to the FaultTarget interface, so that chaos plans run in virtual time. */

import type { Clock } from '../../base/clock.js'
import { type Components, createComponents } from '../../faults/components.js'
import type { ActorEvent, FaultTarget } from '../../faults/fault-target.js'
import type { TargetActor } from '../../faults/vocabulary.js'
import type { Context } from '../../kernel/context.js'
import type { FaultHost } from '../../kernel/host.js'
import { activatingFaults, isAlive, type SupervisionEvent, type Supervisor, type TreeNode } from '../../kernel/supervision/supervisor.js'
import { laggingActors } from '../../kubernetes/client/barrier.js'
import type { Transport } from '../../kubernetes/client/transport.js'
import { createActorTransport } from '../../kubernetes/client/transport-actor.js'
import type { StoreProtocol } from '../../store/protocol.js'
import { createMachines } from './nodes.js'

export interface SimFaultTargetOptions {
  readonly context: Context
  readonly clock: Clock
  readonly supervisor: Supervisor
  readonly faults: FaultHost
  readonly transport: Transport
  readonly endContainers: (node: string) => void
  /** Subscribes to the events of all supervisors. */
  readonly onSupervision: (listener: (event: SupervisionEvent) => void) => { cancel(): void }
}

/** Timeout of the status call that finds the store leader. */
const statusTimeoutMs = 100

export function createSimFaultTarget(options: SimFaultTargetOptions): FaultTarget & { readonly components: Components } {
  const { context, clock, supervisor, faults, transport, onSupervision } = options
  return {
    name: 'sim',
    clock,
    faults: activatingFaults(faults, supervisor),
    components: createComponents(() => supervisor, faults, clock),
    transport,
    transportTo: (apiServer) => createActorTransport(context, apiServer),
    laggingActors: (patienceMs) => laggingActors({ context, clock, supervisor }, patienceMs),
    machines: createMachines(supervisor, options.endContainers),
    actors: () => actorsOf(supervisor.tree()),
    async leader() {
      for (const { name, role } of actorsOf(supervisor.tree())) {
        if (role !== 'store-replica') continue
        const pending = context.actor<StoreProtocol>(name).call('status', {}, { timeoutMs: statusTimeoutMs })
        const status = await pending.catch(() => undefined)
        if (status?.role === 'leader') return status.name
      }
      return undefined
    },
    kill(actor, message) {
      const wasAlive = isAlive(supervisor, actor)
      void supervisor.kill(actor, message)
      return wasAlive
    },
    onEvent: (listener) =>
      onSupervision(({ type, name, reason }) => {
        if (type !== 'running' && type !== 'ended' && type !== 'degraded') return
        const event: ActorEvent = { type, actor: name, ...(reason ? { reason: `${reason.type}: ${reason.message}` } : {}) }
        listener(event)
      }),
  }
}

function actorsOf(node: TreeNode): TargetActor[] {
  if (node.type === 'worker') return [{ name: node.name, role: node.role ?? '', running: node.state === 'running' }]
  return node.children.flatMap(actorsOf)
}
