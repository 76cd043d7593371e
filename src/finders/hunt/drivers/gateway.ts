/** A gateway that a command can also reach from a network of its own. */
import type { Server } from 'node:net'
import { openApiGateway } from '../../../cluster/threads/drivers/gateway.js'
import type { GatewayOptions } from '../../../cluster/threads/gateway.js'
import type { Started } from '../../../cluster/threads/lifecycle.js'
import type { Gateway } from '../ports.js'
import { openLoopback } from './operator/loopback.js'

/** `others` are further servers to offer in that network, by port. */
export async function openGateway(cluster: Started, options: GatewayOptions, others: readonly [number, Server][] = []): Promise<Gateway> {
  const { server, ...gateway } = await openApiGateway(cluster, options)
  const etc = `${cluster.environment.directory}/${options.name}.etc`
  return {
    ...gateway,
    openLoopback: (simulated) => openLoopback(new Map<number, Server>([[gateway.access.port, server], ...others]), etc, simulated),
  }
}
