/** A UDP flow keeps its endpoint for as long as packets arrive, so flows to endpoints that are gone must be deleted. */
import type { ServiceRules } from '../protocol.js'
import { runIn } from './commands.js'

export type UdpEndpoints = ServiceRules['udp']

/** The original destination and the source of replies, in a line of `conntrack -L`. */
const flowPattern = /dst=(\S+) sport=\d+ dport=(\d+) .*?src=(\S+) dst=\S+ sport=(\d+)/g

/** Does nothing where conntrack is not installed; the start banner reports that. */
export async function clearStaleFlows(namespace: string, before: UdpEndpoints, after: UdpEndpoints): Promise<void> {
  const changed = new Set(Object.keys({ ...before, ...after }).filter((address) => before[address]?.join() !== after[address]?.join()))
  if (changed.size === 0) return
  // It also fails when a flow has expired since the listing.
  const conntrack = (args: string) => runIn(namespace, ['conntrack', ...args.split(' ')]).catch(() => '')
  const stale = new Set<string>()
  for (const [, ip, port, endpointIp, endpointPort] of (await conntrack('-L -p udp')).matchAll(flowPattern))
    if (changed.has(`${ip}:${port}`) && !after[`${ip}:${port}`]?.includes(`${endpointIp}:${endpointPort}`))
      stale.add(`--orig-dst ${ip} --orig-port-dst ${port} --reply-src ${endpointIp} --reply-port-src ${endpointPort}`)
  for (const filter of stale) await conntrack(`-D -p udp ${filter}`)
}
