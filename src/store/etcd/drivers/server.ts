/** Serves the etcd API on a port. Loaded only when one is configured. With TLS, clients need a certificate signed by the cluster's CA. */

import { createServer, type Server, type Socket } from 'node:net'
import { type ConnectionInjector, ServerCredentials } from '@grpc/grpc-js'
import { sleep } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import { keepAliveIdleMs } from '../../../base/keep-alive.js'
import { relayedSocket } from '../../../base/machine/relayed-socket.js'
import type { Context } from '../../../kernel/context.js'
import type { EtcdListener } from '../../config.js'
import type { StoreService } from '../../service.js'
import { createEtcdApi } from '../api.js'
import { createGrpcServer } from './grpc.js'
import { nodeSecrets } from './secrets.js'

const retryMs = 500

/** Creates an unbound TLS server, which passes on only the clients that have a trusted certificate. */
export type CreateTlsServer = (tls: NonNullable<EtcdListener['tls']>, accept: (socket: Socket, commonName: string) => void) => Server

/** Serves until closed. If the port is in use, the replica keeps working and retries. */
export async function serveEtcd(
  context: Context,
  service: StoreService,
  listener: EtcdListener,
  createTlsServer: CreateTlsServer,
): Promise<{ close(): Promise<void> }> {
  const api = createEtcdApi(context, service, { secrets: nodeSecrets, clientUrls: listener.clientUrls })
  // A call cannot tell which connection it came on, so each client name gets a gRPC server of its own.
  const injectors = new Map<string | undefined, ConnectionInjector>()
  function accept(socket: Socket, commonName?: string): void {
    const injector =
      injectors.get(commonName) ?? createGrpcServer(api, commonName).createConnectionInjector(ServerCredentials.createInsecure())
    injectors.set(commonName, injector)
    injector.injectConnection(relayedSocket(socket))
  }
  // We verify clients and listen ourselves, because grpc-js follows OpenSSL's rules and prints every failed bind to stderr.
  const secure = listener.tls && createTlsServer(listener.tls, accept)
  const sockets = new Set<Socket>()
  const server = createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveIdleMs }, (socket) => {
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
    if (secure) secure.emit('connection', socket)
    else accept(socket)
  })
  // A failed accept affects only that client.
  server.on('error', () => {})
  context.spawn('serve etcd', () => listen(context, server, listener))
  return {
    async close() {
      server.close()
      for (const socket of sockets) socket.destroy()
    },
  }
}

async function listen(context: Context, server: Server, { host, port }: EtcdListener): Promise<void> {
  const address = `${host.includes(':') ? `[${host}]` : host}:${port}`
  for (let hasWarned = false; !context.signal.aborted; hasWarned = true) {
    try {
      await new Promise<void>((resolve, reject) => {
        server.once('error', reject)
        server.listen(port, host, () => {
          server.off('error', reject)
          resolve()
        })
      })
      context.log.info('Serving etcd', { address })
      return
    } catch (error) {
      if (!hasWarned) context.log.warn('Cannot serve etcd yet', { address, error: messageOf(error) })
      await sleep(context.clock, retryMs, context.signal).catch(() => {})
    }
  }
}
