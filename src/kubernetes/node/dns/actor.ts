/**
 * The cluster DNS actor. It answers for the cluster domain (zone.ts), the nodes and the host (machine-names.ts) from its caches, and
 * treats all other names as the ConfigMaps coredns and coredns-custom say (corefile/). It keeps serving while the API server is down.
 * Pods reach it at the address of the Service kube-system/kube-dns.
 */

import { sleep } from '../../../base/clock.js'
import { routerAddresses } from '../../../base/cluster-names.js'
import { messageOf } from '../../../base/errors.js'
import type { Behaviour } from '../../../kernel/behaviour.js'
import type { Context } from '../../../kernel/context.js'
import type { NoProtocol } from '../../../kernel/protocol.js'
import { type Client, createClient } from '../../client/client.js'
import { createEventRecorder } from '../../client/events.js'
import type { Transport } from '../../client/transport.js'
import { createActorTransport } from '../../client/transport-actor.js'
import { type ClusterState, watchCluster } from './cluster-state.js'
import type { DnsConfig } from './config.js'
import type { Backends } from './corefile/plugin.js'
import type { HostAddresses } from './machine-names.js'
import { type DnsResponse, emptyResponse } from './message.js'
import { createDnsMetrics } from './metrics.js'
import { noticeReporter } from './notices.js'
import { createResolver, type Resolver } from './resolver.js'
import type { NameSockets, Query } from './sockets.js'

export interface DnsPorts {
  sockets(config: DnsConfig, context: Context): NameSockets
  /** The transport to the API server. The default sends messages to the actor 'apiserver'. */
  transport?(config: DnsConfig, context: Context): Transport
  /** The address of the container engine's host, if this process runs in a container. */
  engineHost?(): Promise<string | undefined>
}

/** The back-off for binding an address that the previous incarnation or another program still holds. */
const retryMsMin = 50
const retryMsMax = 5_000
/** A query waits this long for the informers' first sync. It then gets SERVFAIL, and the client retries. */
const syncWaitMs = 4_000

export const dnsActor: Behaviour<NoProtocol, DnsConfig, DnsPorts> = {
  role: 'dns',
  init(context, config, ports) {
    context.activity.reportOnlyDeclared()
    const transport = ports.transport?.(config, context) ?? createActorTransport(context)
    const sockets = ports.sockets(config, context)
    const client = createClient({ transport, clock: context.clock, userAgent: 'coredns' })
    const cluster = watchCluster(context, client)
    // The other lists must not hold up the cluster's names for long: an older control plane does not let a joined node read them.
    const synced = cluster.zoneSynced.then(() => waitForSync(context, cluster.allSynced))
    const backends: Backends = {
      domain: config.domain.toLowerCase(),
      source: cluster.zone,
      sockets,
      random: context.random,
      isIsolated: config.podNetwork !== undefined,
      log: ({ name, type }) => context.log.info('DNS query', { name, type }),
    }
    const resolver = followConfiguration(context, client, cluster, backends, hostAddresses(config, ports))
    const record = createDnsMetrics(context.metrics)
    let isListening = false

    async function resolveQuery(query: Query): Promise<DnsResponse | Uint8Array> {
      if (!(await waitForSync(context, synced))) return emptyResponse('SERVFAIL')
      return resolver().answer(query)
    }
    async function listen(): Promise<void> {
      for (let retryMs = retryMsMin; !context.signal.aborted; retryMs = Math.min(retryMs * 2, retryMsMax))
        try {
          await sockets.serve(config, resolveQuery, (exchange) =>
            record(exchange, exchange.question && resolver().zoneOf(exchange.question)),
          )
          isListening = true
          context.problem('listen', undefined)
          return
        } catch (error) {
          // The address is briefly in use after the previous incarnation dies, so report only a lasting failure.
          if (retryMs >= 1_000) context.problem('listen', `Cannot listen for DNS queries; retrying: ${messageOf(error)}`)
          await sleep(context.clock, retryMs, context.signal).catch(() => {})
        }
    }
    context.spawn('listen', listen)
    return {
      inspect: () => ({ listening: isListening, address: `${config.ip}:${config.port}`, domain: config.domain }),
      terminate: () => sockets.close(),
    }
  },
}

/** Returns false if the promise does not resolve within the time limit. */
function waitForSync({ clock }: Context, event: Promise<unknown>): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = clock.after(syncWaitMs, () => resolve(false))
    event.then(() => {
      timer.cancel()
      resolve(true)
    })
  })
}

/** Pods of the process runtime share the host's network. A joined node's pods have no one host. */
function hostAddresses({ podNetwork, kubeconfig }: DnsConfig, ports: DnsPorts): HostAddresses | undefined {
  if (podNetwork) return { host: routerAddresses.host, engineHost: async () => routerAddresses.engineHost }
  return kubeconfig ? undefined : { host: '127.0.0.1', engineHost: async () => (await ports.engineHost?.()) ?? '127.0.0.1' }
}

/** Returns a function that gives the resolver for the current ConfigMaps. */
function followConfiguration(
  context: Context,
  client: Client,
  cluster: ClusterState,
  backends: Backends,
  host: HostAddresses | undefined,
): () => Resolver {
  const report = noticeReporter(createEventRecorder({ context, client, component: 'coredns' }), context.log)
  let resolver = createResolver({}, backends, cluster.machines, host)
  function update(): void {
    if (!cluster.configMaps.every((informer) => informer.hasSynced())) return
    const all = cluster.configMaps.flatMap(({ cache }) => cache.list())
    resolver = createResolver(
      Object.fromEntries(all.map(({ metadata, data = {} }) => [metadata.name, data])),
      backends,
      cluster.machines,
      host,
    )
    for (const configMap of all) report(configMap, resolver.notices)
  }
  for (const informer of cluster.configMaps) {
    informer.addHandler({ add: update, update, delete: update })
    void informer.synced().then(update)
  }
  return () => resolver
}
