/** The router: the network namespace that connects the nodes to each other, to the control plane on the host, and to the outside. */

import { routerAddresses } from '../../../../base/cluster-names.js'
import { messageOf } from '../../../../base/errors.js'
import { closedEngineHost } from '../../../../base/machine/engine-host.js'
import type { Address, PodNetworkConfig } from '../protocol.js'
import { createNamespace, ip, tableWriter } from './commands.js'
import { openEgress, uplink } from './egress.js'
import { openHostAccess } from './host-access.js'
import { openMetricsPort } from './metrics-ports.js'
import { type NamespaceSockets, namespaceSockets } from './namespace-sockets.js'
import { type Destination, hostSockets, relayTcp, relayUdp } from './relay.js'

export interface Router {
  readonly namespace: string
  readonly gateway: string
  /** On the host. */
  readonly apiServers: readonly Address[]
  readonly sockets: NamespaceSockets
  readonly egressProblem: string | undefined
  readonly egressTimedOut: boolean | undefined
  /** Why pods cannot reach the host. */
  readonly hostProblem: string | undefined
  close(): void
}

/** Routers do not forward link-local addresses. This also keeps pods from a cloud host's metadata service. */
const linkLocal = '169.254.0.0/16'

export async function openRouter(namespace: string, config: PodNetworkConfig): Promise<Router> {
  const { gateway, ranges, apiServers, dns, storeIps = [], hostLoopbackPorts = [] } = config
  const engineHost = await closedEngineHost()
  const closed = [linkLocal, ...(engineHost ? [engineHost] : [])]
  await createNamespace(namespace)
  await ip(namespace, [
    'link set lo up',
    ...[gateway, routerAddresses.ingress, ...(dns ? [dns.ip] : []), ...storeIps].map((address) => `addr add ${address}/32 dev lo`),
    ...[...ranges, ...closed].map((range) => `route replace unreachable ${range} metric 1000`),
  ])
  const sockets = namespaceSockets(namespace)
  const onHost =
    (address: Address): Destination =>
    () => ({ sockets: hostSockets, address })
  const [egress, relays] = await Promise.all([
    openEgress(namespace),
    Promise.all([
      ...apiServers.map((server) => relayTcp(sockets, { host: gateway, port: server.port }, onHost(server))),
      ...(dns ? [relayTcp(sockets, { host: dns.ip, port: 53 }, onHost(dns.server))] : []),
      ...(dns ? [relayUdp(sockets, { host: dns.ip, port: 53 }, onHost(dns.server), { oneReply: true })] : []),
      ...(dns ? [openMetricsPort(sockets, dns.ip, { component: 'dns', number: 1 }, apiServers)] : []),
      ...storeIps.map((host, i) => openMetricsPort(sockets, host, { component: 'store', number: i + 2 }, apiServers)),
    ]),
    tableWriter(
      namespace,
      'troupe',
    )({
      sets: {},
      chains: { 'nat-postrouting': { hook: 'nat hook postrouting priority 100', rules: [`oifname "${uplink}" masquerade`] } },
    }),
  ])
  // It chooses free ports, so it comes after the fixed ones.
  let hostProblem: string | undefined
  const hostRelays = await openHostAccess(namespace, sockets, hostLoopbackPorts).catch((error) => {
    hostProblem = messageOf(error)
    return []
  })
  return {
    namespace,
    gateway,
    apiServers,
    sockets,
    egressProblem: egress.problem,
    egressTimedOut: egress.isTimeout,
    hostProblem,
    close() {
      for (const part of [egress, sockets, ...relays, ...hostRelays]) part.close()
    },
  }
}
