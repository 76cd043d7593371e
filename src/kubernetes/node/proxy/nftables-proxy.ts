/**
 * A node's proxy on the oci and cri runtimes. It computes the node's Service and NetworkPolicy rules and sends them to the pod network.
 * The rules live in the kernel, so they stay in force while this actor is down.
 */

import { sleep } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import { dnsPod } from '../../api/pods/cluster-dns.js'
import type { Namespace, Node, Pod } from '../../api/types/core-v1.js'
import type { NetworkPolicy } from '../../api/types/networking-v1.js'
import type { Client } from '../../client/client.js'
import { createEventRecorder } from '../../client/events.js'
import { createInformer, type Informer, type InformerOptions } from '../../client/informer.js'
import {
  type ApiObject,
  endpointSlices,
  namespaces,
  nodes,
  pods,
  type ResourceType,
  resourceType,
  services,
} from '../../client/resources.js'
import type { HostNetworkConfig, NodeAddresses, NodeRules, RuleSink } from '../network/protocol.js'
import { ProxyMetrics } from './metrics.js'
import { createSizeReporter } from './oversized.js'
import { policyRules } from './policy-table.js'
import { serviceRules } from './service-table.js'

export interface NftablesProxyOptions {
  readonly context: Context
  readonly client: Client
  readonly network: RuleSink
  readonly node: NodeAddresses
  /** The endpoint address of the cluster's DNS. */
  readonly dnsIp?: string | undefined
  readonly host?: HostNetworkConfig
}

const networkPolicies = resourceType<NetworkPolicy>('networking.k8s.io/v1', 'networkpolicies', 'NetworkPolicy')

/** The pause after each sync. The first change is applied at once, and a burst in batches. */
const syncIntervalMs = 25
const retryMs = 500

export function startNftablesProxy(options: NftablesProxyOptions): { inspect(): Record<string, unknown>; terminate(): void } {
  const { context, client, network, node } = options
  const recorder = createEventRecorder({ context, client, component: 'kube-proxy', host: node.name })
  const reportOversized = createSizeReporter(recorder)
  let changed = () => {}
  const metrics = new ProxyMetrics(context)
  const failedSyncs = context.metrics
    .counter('kubeproxy_sync_proxy_rules_nftables_sync_failures_total', 'Failures to apply the rules.')
    .series({ ip_family: 'IPv4' })
  failedSyncs.add(0)
  const cluster = followCluster(options, metrics, () => changed())
  let reported = new Set<string>()
  let syncs = 0
  let lastError: string | undefined
  let hasBeenUp = false
  const watch = network.watch(() => {
    hasBeenUp = true
    changed()
  })

  async function sync(): Promise<void> {
    const applied = metrics.beginSync()
    const rules = hasBeenUp && cluster.rules()
    if (!rules) return
    reportOversized(cluster.services.list(), cluster.slices.list())
    const failures = await network.request('rules', rules)
    applied()
    syncs++
    lastError = undefined
    for (const { object, address, message } of failures) {
      const service = cluster.services.get(object)
      if (service && !reported.has(address))
        recorder.event(service, 'Warning', 'FailedToBindAddress', `Cannot serve ${address} on this machine: ${message}`)
    }
    reported = new Set(failures.map(({ address }) => address))
  }
  const pause = (ms: number) => sleep(context.clock, ms, context.signal).catch(() => {})
  context.signal.addEventListener('abort', () => changed())
  context.spawn('sync', async () => {
    while (!context.signal.aborted) {
      const next = new Promise<void>((resolve) => (changed = resolve))
      try {
        const synced = sync()
        context.activity.during({ kind: 'work', what: 'applying network rules' }, synced, context.signal)
        await synced
        await Promise.all([next, pause(syncIntervalMs)])
      } catch (error) {
        failedSyncs.add()
        if (messageOf(error) !== lastError) context.log.warn('Cannot apply the network rules; retrying', { error: messageOf(error) })
        lastError = messageOf(error)
        await pause(retryMs)
      }
    }
  })
  return { inspect: () => ({ mode: 'nftables', syncs, ...(lastError ? { lastError } : {}) }), terminate: () => watch.cancel() }
}

/** `rules()` is undefined until every cache is filled: a partial view would remove rules that a predecessor installed. */
function followCluster({ context, client, node, dnsIp, host }: NftablesProxyOptions, metrics: ProxyMetrics, changed: () => void) {
  const informers: { hasSynced(): boolean }[] = []
  function follow<T extends ApiObject>(
    resource: ResourceType<T>,
    options?: InformerOptions<T>,
    observer?: Parameters<Informer<T>['addHandler']>[0],
  ): Informer<T>['cache'] {
    const informer = createInformer<T>(context, client, resource, options)
    if (observer) informer.addHandler(observer)
    informer.addHandler({ add: changed, update: changed, delete: changed })
    void informer.synced().then(changed)
    context.spawn(resource.resource, () => informer.run())
    informers.push(informer)
    return informer.cache
  }
  const serviceCache = follow(services, {}, metrics.services)
  const slices = follow(endpointSlices, {}, metrics.slices)
  const policyCache = host?.ownsPodNetwork === false ? undefined : follow(networkPolicies)
  const self = follow<Node>(nodes, { select: { fieldSelector: `metadata.name=${node.name}`, metadataOnly: true } })
  let peers: { readonly pods: Informer<Pod>['cache']; readonly namespaces: Informer<Namespace>['cache'] } | undefined

  function rules(): NodeRules | undefined {
    const policies = policyCache?.list() ?? []
    // Most clusters have no policy, and their proxies need not watch every pod.
    if (policies.length > 0) peers ??= { pods: follow(pods), namespaces: follow(namespaces, { select: { metadataOnly: true } }) }
    if (!informers.every((informer) => informer.hasSynced())) return undefined
    const zone = self.get(node.name)?.metadata.labels?.['topology.kubernetes.io/zone']
    const allPods = [...(peers?.pods.list() ?? []), ...(dnsIp ? [dnsPod(dnsIp)] : [])]
    return {
      node,
      services: serviceRules({ node, zone, services: serviceCache.list(), slices: slices.list(), onHost: host !== undefined }),
      policies: policyRules({
        node: node.name,
        podCidr: host?.podCidr,
        policies,
        pods: allPods,
        namespaces: peers?.namespaces.list() ?? [],
      }),
    }
  }
  return { services: serviceCache, slices, rules }
}
