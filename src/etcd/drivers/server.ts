/** Serves the etcd API on a port. Loaded only when one is configured. With TLS, clients need a certificate signed by the cluster's CA. */

import { createServer, type Server, type Socket } from 'node:net'
import { ServerCredentials } from '@grpc/grpc-js'
import { sleep } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import { keepAliveIdleMs } from '../../base/keep-alive.js'
import type { Context } from '../../kernel/context.js'
import { relayedSocket } from '../../kernel/drivers/relayed-socket.js'
import type { EtcdListener } from '../../store/config.js'
import type { StoreService } from '../../store/service.js'
import { createEtcdApi } from '../api.js'
import { createGrpcServer } from './grpc.js'
import { nodeSecrets } from './secrets.js'

const retryMs = 500

/** Serves until closed. If the port is in use, the replica keeps working and retries. */
export async function serveEtcd(context: Context, service: StoreService, listener: EtcdListener): Promise<{ close(): Promise<void> }> {
  const grpc = createGrpcServer(createEtcdApi(context, service, { secrets: nodeSecrets, clientUrls: listener.clientUrls }))
  // We listen ourselves because grpc-js prints every failed bind to stderr.
  const injector = grpc.createConnectionInjector(credentialsOf(listener))
  const sockets = new Set<Socket>()
  const server = createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveIdleMs }, (socket) => {
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
    injector.injectConnection(relayedSocket(socket))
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

function credentialsOf({ tls }: EtcdListener): ServerCredentials {
  if (!tls) return ServerCredentials.createInsecure()
  const pair = { cert_chain: Buffer.from(tls.certificate), private_key: Buffer.from(tls.key) }
  return ServerCredentials.createSsl(Buffer.from(tls.clientCa), [pair], true)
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
