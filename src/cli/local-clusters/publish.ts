/** Registers a running cluster and serves its command socket. */
import type { Cluster } from '../../library/index.js'
import type { ContainerCluster } from './container-record.js'
import { commandSocket, type Registration, register, type StartOptions, unregister } from './registry.js'
import { serveCommands } from './socket/server.js'

/** Makes the cluster reachable by other `troupe` commands. `down` is called for `troupe down`. */
export async function publish(
  cluster: Cluster | ContainerCluster,
  entry: Pick<Registration, 'name' | 'ephemeral' | 'startedAt'>,
  down: (graceMs?: number) => void,
  options?: StartOptions,
): Promise<{ registration: Registration; wasUsed(): boolean; withdraw(): Promise<void> }> {
  const socket = await commandSocket(cluster.name)
  const commands = await serveCommands(socket, cluster, entry.startedAt, down)
  const { server, kubeconfigPath: kubeconfig, dataDir, runtime } = cluster
  const registration = {
    ...entry,
    pid: process.pid,
    server,
    socket,
    kubeconfig,
    dataDir,
    runtime,
    ...('kubernetesVersion' in cluster && { kubernetesVersion: cluster.kubernetesVersion }),
    ...(cluster.publishedPorts && { publishedPorts: cluster.publishedPorts }),
    ...('container' in cluster && { container: cluster.container }),
  }
  await register(registration, options).catch(async (error: unknown) => {
    await commands.close()
    throw error
  })
  return { registration, wasUsed: commands.wasUsed, withdraw: () => unregister(entry.name).then(commands.close) }
}
