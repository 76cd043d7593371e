/**
 * A joined node's kubeconfig, in JSON, with one cluster entry per API server. The node's main thread replaces the file when the
 * certificate or the servers change, and each actor follows it.
 */
import { readFileSync } from 'node:fs'
import { messageOf } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import { withRequestMetrics } from '../request-metrics.js'
import type { Transport } from '../transport.js'
import { createActorTransport } from '../transport-actor.js'

export interface NodeConnection {
  readonly server: readonly string[]
  readonly ca: string
  readonly cert: string
  readonly key: string
}

const rereadMs = 1_000

export function renderNodeKubeconfig({ server: servers, ca, cert, key }: NodeConnection): string {
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: servers.map((server) => ({ name: server, cluster: { server, 'certificate-authority-data': btoa(ca) } })),
    users: [{ name: 'node', user: { 'client-certificate-data': btoa(cert), 'client-key-data': btoa(key) } }],
    contexts: [{ name: 'node', context: { cluster: servers[0], user: 'node' } }],
    'current-context': 'node',
  }
  return `${JSON.stringify(config, null, 2)}\n`
}

export function readNodeKubeconfig(path: string): NodeConnection {
  const { clusters, users } = JSON.parse(readFileSync(path, 'utf8'))
  return {
    server: clusters.map(({ cluster }: { cluster: { server: string } }) => cluster.server),
    ca: atob(clusters[0].cluster['certificate-authority-data']),
    cert: atob(users[0].user['client-certificate-data']),
    key: atob(users[0].user['client-key-data']),
  }
}

async function follow(path: string, { clock, log, signal }: Context): Promise<Transport> {
  // Loaded here, so that the nodes of a local cluster do not pay for TLS.
  const { createHttpTransport } = await import('./http.js')
  let current = readNodeKubeconfig(path)
  const transport = createHttpTransport({ ...current, onFailover: (from, to) => log.debug('Switching API servers', { from, to }) })
  const timer = clock.every(rereadMs, () => {
    try {
      const next = readNodeKubeconfig(path)
      if (next.cert !== current.cert) transport.setCredentials({ cert: next.cert, key: next.key })
      if (next.server.join() !== current.server.join()) transport.setServers(next.server)
      current = next
    } catch (error) {
      log.debug('Cannot read the kubeconfig', { error: messageOf(error) })
    }
  })
  signal.addEventListener('abort', () => {
    timer.cancel()
    transport.close()
  })
  return transport
}

/** The transport of a node's actor: HTTPS if it has a kubeconfig, otherwise messages. */
export function nodeTransport({ kubeconfig }: { readonly kubeconfig?: string }, context: Context): Transport {
  if (kubeconfig === undefined) return createActorTransport(context)
  const opened = follow(kubeconfig, context)
  opened.catch((error) => context.crash(error))
  const transport: Transport = {
    request: async (request, options) => (await opened).request(request, options),
    open: async (request, options) => (await opened).open(request, options),
  }
  return withRequestMetrics(transport, context)
}
