/** Applies a joined node's rules to the host's own nftables. They stay in force when the process ends. */
import { once } from 'node:events'
import { createServer, type Server } from 'node:net'
import { emptyTable } from '../nftables.js'
import { hostTable, hostTableNames } from '../node-tables.js'
import type { Address, HostNetworkConfig, RuleSink } from '../protocol.js'
import { hostNamespace, runIn, tableWriter } from './commands.js'
import { clearStaleFlows, type UdpEndpoints } from './conntrack.js'
import { healthCheckServer } from './health-checks.js'

/** Reloading a firewall deletes all tables, so they are looked for this often. */
const checkMs = 10_000

const createWriters = () => ({
  node: tableWriter(hostNamespace, hostTableNames.node),
  services: tableWriter(hostNamespace, hostTableNames.services),
  policies: tableWriter(hostNamespace, hostTableNames.policies),
})

export function openHostNetwork(config: HostNetworkConfig, nodeIp: string): RuleSink {
  async function listen({ port }: Address): Promise<Server> {
    const server = createServer().listen(port, nodeIp)
    await once(server, 'listening')
    return server
  }
  const setHealthChecks = healthCheckServer({ listen })
  let write = createWriters()
  let udp: UdpEndpoints = {}
  return {
    async request(_, { services, policies }) {
      await write.policies(config.ownsPodNetwork ? policies.table : emptyTable())
      await Promise.all([write.node(hostTable(config)), write.services(services.table)])
      await clearStaleFlows(hostNamespace, udp, services.udp)
      udp = services.udp
      return setHealthChecks(services.healthChecks)
    },
    watch(listener) {
      const timer = setInterval(async () => {
        const listed = await runIn(hostNamespace, ['nft', 'list', 'table', 'ip', hostTableNames.node]).catch(() => '')
        if (listed.includes('masquerade')) return
        write = createWriters()
        listener()
      }, checkMs)
      listener()
      return { cancel: () => clearInterval(timer) }
    },
  }
}
