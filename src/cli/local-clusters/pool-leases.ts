/** The routes of the pool's socket. A lease lasts until its session closes or the response to POST /leases is cut. */
import { rmSync, writeFileSync } from 'node:fs'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { CodedError } from '../../base/errors.js'
import { controlOf } from '../../cluster/threads/control/endpoint.js'
import type { WireResponse } from '../../cluster/threads/control/wire.js'
import { withManifestsRead } from '../../cluster/threads/remote/pool-lease.js'
import { parseExact } from '../../kubernetes/api/codec/exact-json.js'
import type { Cluster, ClusterOptions } from '../../library/index.js'
import { Lease } from '../../library/runners/lease.js'
import { type Routes, untilClosed } from '../local-clusters/socket/handler.js'
import type { Clusters } from './pool-clusters.js'
import { openRelay } from './pool-relay.js'

interface Granted {
  readonly service: { serve(path: string, body: string, left: AbortSignal): Promise<WireResponse> }
  readonly ended: AbortController
}

/** A cluster is replaced before unused ports become hard to find. */
const portsPerClusterMax = 2_000

export class Leases {
  readonly routes: Routes = {
    'POST /leases': ({ request, response }) => this.#grant(request, response),
    'POST /leases/*/*': async ({ params: [id = '', method], query, request, response }) => {
      const left = untilClosed(response).signal
      const body = await text(request)
      const granted = this.#granted.get(id)
      if (!granted) throw new CodedError('NoSuchSession', 'the lease has ended')
      // Closing the session first would abort the running calls, and so hide them from the lease.
      const isEnd = method === 'session.close'
      const reply = await granted.service.serve(`${isEnd ? 'session.sync' : method}?${query}`, body, left)
      if (isEnd) granted.ended.abort()
      response.writeHead(reply.status).end(reply.text)
    },
  }
  readonly #clusters: Clusters
  readonly #directory: string
  readonly #granted = new Map<string, Granted>()
  readonly #usedPorts = new WeakMap<Cluster, Set<number>>()
  #count = 0

  constructor(clusters: Clusters, directory: string) {
    this.#clusters = clusters
    this.#directory = directory
  }

  async #grant(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const ended = untilClosed(response)
    const options = await withManifestsRead(parseExact(await text(request)) as ClusterOptions, ended.signal)
    const cluster = await this.#clusters.take(options)
    const lease = await Lease.next(cluster, { cutsConnections: true })
    const service = await controlOf(cluster).openService(lease.handle, true)
    const id = String(++this.#count)
    const kubeconfigPath = join(this.#directory, `kubeconfig-${id}`)
    const ports = this.#usedPorts.get(cluster) ?? new Set()
    this.#usedPorts.set(cluster, ports)
    const end = (): void => {
      this.#granted.delete(id)
      this.#clusters.giveBack(cluster, options, lease.end() && ports.size < portsPerClusterMax)
      service.close()
      rmSync(kubeconfigPath, { force: true })
    }
    if (ended.signal.aborted) return end()
    ended.signal.addEventListener('abort', end)
    this.#granted.set(id, { service, ended })
    const servers = await Promise.all(cluster.servers.map((target) => openRelay(target, ports, ended.signal)))
    const [server = ''] = servers
    writeFileSync(kubeconfigPath, cluster.kubeconfig.replace(cluster.server, server), { mode: 0o600 })
    const members = encodeURIComponent(JSON.stringify({ server, servers, kubeconfigPath, dataDir: cluster.dataDir }))
    response.writeHead(200, { location: `/leases/${id}`, 'troupe-members': members }).flushHeaders()
  }
}
