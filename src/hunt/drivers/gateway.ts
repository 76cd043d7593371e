/** A gateway that a command can also reach from a network of its own. */
import { openApiGateway } from '../../cluster/drivers/gateway.js'
import type { GatewayOptions } from '../../cluster/gateway.js'
import type { Started } from '../../cluster/lifecycle.js'
import type { Gateway } from '../ports.js'
import { openLoopback } from './operator/loopback.js'

export async function openGateway(cluster: Started, options: GatewayOptions): Promise<Gateway> {
  const { server, ...gateway } = await openApiGateway(cluster, options)
  const etc = `${cluster.environment.directory}/${options.name}.etc`
  return { ...gateway, openLoopback: (simulated) => openLoopback(gateway.access.port, server, etc, simulated) }
}
