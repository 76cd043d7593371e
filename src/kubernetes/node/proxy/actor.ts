/**
 * The kube-proxy actor of one node. On the oci and cri runtimes it runs nftables-proxy.ts. Otherwise it watches Services, EndpointSlices
 * and Nodes, and applies the resulting table to a Forwarder.
 *
 * In that mode all nodes share one machine's loopback addresses, and only one proxy can listen on each. Every proxy serves the NodePorts on
 * its own node's address. The shared addresses (Service IPs and 127.0.0.1) are served by the leader, which is the first running proxy by
 * name. If it dies the next one takes over, and gives the addresses back when it returns. Existing connections are not moved.
 */

import type { Timer } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import type { Behaviour } from '../../../kernel/behaviour.js'
import type { Context } from '../../../kernel/context.js'
import type { NoProtocol } from '../../../kernel/protocol.js'
import { forgetful } from '../../../kernel/resets.js'
import { isGateOn } from '../../api/gates/history.js'
import type { Node, Service } from '../../api/types/core-v1.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'
import { createClient } from '../../client/client.js'
import { createEventRecorder } from '../../client/events.js'
import { createInformer } from '../../client/informer.js'
import { endpointSlices, nodes, services } from '../../client/resources.js'
import type { Transport } from '../../client/transport.js'
import { createActorTransport } from '../../client/transport-actor.js'
import { createBalancer } from '../network/balancer.js'
import { forwardKey } from '../network/forward.js'
import type { Forwarder, ForwardProblem } from '../network/forwarder.js'
import type { HostNetworkConfig, NetworkClient, RuleSink } from '../network/protocol.js'
import { keepRoutes, type WriteRoutes } from '../network/routes.js'
import type { ProxyConfig } from './config.js'
import { ProxyMetrics } from './metrics.js'
import { startNftablesProxy } from './nftables-proxy.js'
import { createSizeReporter } from './oversized.js'
import { forwardingTable, nodeRanges } from './rules.js'

export interface ProxyPorts {
  forwarder(config: ProxyConfig, context: Context): Forwarder
  network?(socket: string): NetworkClient
  hostNetwork?(config: HostNetworkConfig, nodeIp: string): Promise<{ network: RuleSink; writeRoutes: WriteRoutes }>
  /** The transport to the API server. The default sends messages to the actor 'apiserver'. */
  transport?(config: ProxyConfig, context: Context): Transport
}

/** Changes are batched for this long before a table is applied. */
const batchMs = 10
/** The back-off for binding an address that the previous leader or another program still holds. */
const retryMsMin = 50
const retryMsMax = 5_000
/** How often leadership is rechecked. The death of a proxy is also noticed immediately. */
const leadershipMs = 250

export const proxyActor: Behaviour<NoProtocol, ProxyConfig, ProxyPorts> = {
  role: 'proxy',
  init(context, config, ports) {
    const { clock } = context
    const transport = ports.transport?.(config, context) ?? createActorTransport(context)
    const client = createClient({ transport, clock, userAgent: 'kube-proxy' })
    const { host } = config
    if (host && ports.hostNetwork)
      return ports.hostNetwork(host, config.nodeIp).then(({ network, writeRoutes }) => {
        if (host.ownsPodNetwork) keepRoutes(context, client, host.podSubnet, writeRoutes)
        return startNftablesProxy({ context, client, network, host, node: { name: config.node, ip: config.nodeIp, podCidr: host.podCidr } })
      })
    if (config.podNetwork && ports.network) {
      const { socket, podCidr, dnsIp } = config.podNetwork
      const node = { name: config.node, ip: config.nodeIp, podCidr }
      return startNftablesProxy({ context, client, network: ports.network(socket), node, dnsIp })
    }
    const forwarder = ports.forwarder(config, context)
    const balancer = createBalancer(context.random.fork('balancer'))
    const recorder = createEventRecorder({ context, client, component: 'kube-proxy', host: config.node })
    const reportOversized = createSizeReporter(recorder)
    const serviceInformer = createInformer<Service>(context, client, services, {
      trim({ spec }) {
        if (!isGateOn('AllowServiceExternalIPs', config)) delete spec?.externalIPs
      },
    })
    const sliceInformer = createInformer<EndpointSlice>(context, client, endpointSlices, {
      trim({ endpoints }) {
        if (!isGateOn('PreferSameTrafficDistribution', config)) for (const { hints } of endpoints ?? []) delete hints?.forNodes
      },
    })
    const nodeInformer = createInformer<Node>(context, client, nodes)
    const informers = [serviceInformer, sliceInformer, nodeInformer]
    const metrics = new ProxyMetrics(context)
    serviceInformer.addHandler(metrics.services)
    sliceInformer.addHandler(metrics.slices)
    // A joined node leaves the shared addresses to the proxies of the control plane's process.
    const leadership = config.kubeconfig ? { leads: () => false, stop() {} } : followLeadership(context, () => schedule(0))
    const reported = forgetful(context.resets, () => new Set<string>())
    let timer: Timer | undefined
    let timerAt = Number.POSITIVE_INFINITY
    let retryMs = retryMsMin

    function schedule(delayMs: number): void {
      const at = clock.monotonic() + delayMs
      if (context.signal.aborted || at >= timerAt) return
      timer?.cancel()
      timerAt = at
      timer = clock.after(delayMs, () => {
        timerAt = Number.POSITIVE_INFINITY
        const applied = apply().catch((error: unknown) => context.crash(error))
        context.activity.during({ kind: 'work', what: 'applying Services' }, applied, context.signal)
      })
    }
    async function apply(): Promise<void> {
      if (!informers.every((informer) => informer.hasSynced())) return schedule(batchMs)
      const applied = metrics.beginSync()
      balancer.setNodes(nodeRanges(nodeInformer.cache.list()), config.node)
      reportOversized(serviceInformer.cache.list(), sliceInformer.cache.list())
      const table = forwardingTable({
        services: serviceInformer.cache.list(),
        slices: sliceInformer.cache.list(),
        node: config.node,
        nodeIp: config.nodeIp,
        shared: leadership.leads(),
      })
      const problems = await forwarder.apply(table, balancer)
      applied()
      retryMs = problems.length ? Math.min(retryMs * 2, retryMsMax) : retryMsMin
      if (problems.length) schedule(retryMs)
      for (const problem of problems) report(problem)
    }
    function report({ forward, code, message }: ForwardProblem): void {
      const key = `${forwardKey(forward)} ${code}`
      // An address is briefly in use during a leader change, so report only a lasting failure.
      if (reported().has(key) || (code === 'EADDRINUSE' && retryMs < 1_000)) return
      reported().add(key)
      context.log.warn('Cannot listen on a Service address', { address: forwardKey(forward), service: forward.service, error: message })
      const service = serviceInformer.cache.get(forward.service.split(':')[0] ?? '')
      if (service)
        recorder.event(service, 'Warning', 'FailedToBindAddress', `Cannot serve ${forwardKey(forward)} on this machine: ${message}`)
    }

    const changed = () => schedule(batchMs)
    for (const informer of [serviceInformer, sliceInformer]) informer.addHandler({ add: changed, update: changed, delete: changed })
    nodeInformer.addHandler({ add: changed, delete: changed })
    context.spawn('services', () => serviceInformer.run())
    context.spawn('endpointslices', () => sliceInformer.run())
    context.spawn('nodes', () => nodeInformer.run())
    schedule(batchMs)
    return {
      inspect: () => ({ shared: leadership.leads(), ...forwarder.inspect() }),
      async terminate() {
        timer?.cancel()
        leadership.stop()
        await forwarder.close().catch((error: unknown) => context.log.debug('Cannot close the forwarder', { error: messageOf(error) }))
      },
    }
  },
}

/** Tracks whether this proxy is the first running one by name. */
function followLeadership(context: Context, changed: () => void): { leads(): boolean; stop(): void } {
  const { self, clock } = context
  const lead = () => {
    const names = context
      .running()
      .filter(({ role }) => role === self.role)
      .map(({ name }) => name)
    return !names.some((name) => compareNames(name, self.name) < 0)
  }
  const watched = new Set<string>()
  let leading = lead()
  const check = () => {
    for (const { role, name } of context.running())
      if (role === self.role && name !== self.name && !watched.has(name) && compareNames(name, self.name) < 0) {
        watched.add(name)
        context.monitor(name, check)
      }
    if (lead() === leading) return
    leading = !leading
    changed()
  }
  const timer = clock.every(leadershipMs, check)
  check()
  return { leads: () => leading, stop: () => timer.cancel() }
}

/** By length first, so that proxy-node-2 comes before proxy-node-10. */
function compareNames(a: string, b: string): number {
  return a.length - b.length || (a < b ? -1 : a > b ? 1 : 0)
}
