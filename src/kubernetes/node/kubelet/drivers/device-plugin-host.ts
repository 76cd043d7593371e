/** The DevicePluginHost port on unix sockets and a file. gRPC is loaded when the first plugin connects. */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { link, mkdir, readdir, rm } from 'node:fs/promises'
import { createServer, type Server } from 'node:net'
import { join } from 'node:path'
import type { Duplex } from 'node:stream'
import { messageOf } from '../../../../base/errors.js'
import { writeAtomically } from '../../../../base/machine/atomic-write.js'
import type { Context } from '../../../../kernel/context.js'
import type { ServedService } from '../../runtime/message-table.js'
import { type DeviceCheckpoint, type DevicePluginHost, type PluginConnection, socketDirectoryOf } from '../device-plugins/host.js'
import { listAndWatch, pluginService } from '../device-plugins/messages.js'
import { openSocketAlias } from './socket-alias.js'
import { withValidAuthority } from './socket-authority.js'

export function createDevicePluginHost(directory: string, context: Context): DevicePluginHost {
  const file = join(directory, 'device-allocations.json')
  mkdirSync(socketDirectoryOf(directory), { recursive: true, mode: 0o750 })
  return {
    inherited: readCheckpoint(file, context),
    save: (checkpoint) => writeAtomically(file, JSON.stringify(checkpoint), { flush: true }),
    serve: (sockets, services) => serve(sockets, services, context),
    connect,
    cdiSpecs: async (directories) => (await import('./cdi-specs.js')).readCdiSpecs(directories),
  }
}

function readCheckpoint(file: string, { log }: Context): DeviceCheckpoint {
  try {
    const { resources, allocations } = JSON.parse(readFileSync(file, 'utf8'))
    return { resources: [...resources], allocations: [...allocations] }
  } catch (error) {
    const isNew = (error as NodeJS.ErrnoException).code === 'ENOENT'
    if (!isNew) log.warn('device allocations not read; devices in use may be allocated again', { file, error: messageOf(error) })
    return { resources: [], allocations: [] }
  }
}

async function serve(directory: string, services: readonly ServedService[], { signal, log }: Context): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o750 })
  for (const entry of await readdir(directory, { withFileTypes: true }))
    if (entry.isSocket()) await rm(join(directory, entry.name), { force: true })
  let grpc: Promise<(connection: Duplex) => void> | undefined
  const server = createServer(async (connection) => {
    connection.on('error', () => {})
    grpc ??= import('../../runtime/drivers/grpc.js').then(({ serveGrpc }) => serveGrpc(services, signal))
    try {
      const accept = await grpc
      accept(withValidAuthority(connection))
    } catch (error) {
      log.warn('device plugin not served', { error: messageOf(error) })
      connection.destroy()
    }
  })
  const socket = join(directory, 'kubelet.sock')
  await listen(server, socket, signal)
  signal.addEventListener('abort', () => rmSync(socket, { force: true }), { once: true })
}

/**
 * Listens on a temporary, unique path, and hard-links `socket` to it. Node.js deletes the path that a server was bound to when its thread
 * ends. If that path were `socket` itself, an old kubelet's thread could delete the socket of the kubelet that replaced it.
 */
async function listen(server: Server, socket: string, signal: AbortSignal): Promise<void> {
  const alias = await openSocketAlias(join(socket, '..', `.${randomUUID()}`))
  try {
    await once(server.listen({ path: alias.path, signal }), 'listening', { signal })
    await link(alias.path, socket)
  } finally {
    await rm(alias.path, { force: true })
    await alias.close()
  }
}

async function connect(socket: string): Promise<PluginConnection> {
  const { GrpcChannel } = await import('../../runtime/drivers/grpc.js')
  const alias = await openSocketAlias(socket)
  const channel = new GrpcChannel(alias.path)
  const call = channel.service(pluginService)
  return {
    call: (method, request, timeoutMs) => call(method, request, timeoutMs).catch((error) => Promise.reject(alias.rpcError(error))),
    listAndWatch: () => channel.stream(listAndWatch, {}),
    close() {
      channel.close()
      void alias.close()
    },
  }
}
