/** Writes routes to other nodes' pods into the host's routing table. */
import { networkInterfaces } from 'node:os'
import { messageOf } from '../../../../base/errors.js'
import type { WriteRoutes } from '../routes.js'
import { hostNamespace, ip, runIn } from './commands.js'

/** Marks Troupe's routes. iproute2 assigns this number to no routing daemon. */
const protocol = '84'

export const writeHostRoutes: WriteRoutes = async (podSubnet, routes) => {
  const own = new Set(Object.values(networkInterfaces()).flatMap((addresses = []) => addresses.map(({ address }) => address)))
  const remote = routes.filter((route) => !own.has(route.ip) && !route.ip.startsWith('127.'))
  if (process.platform !== 'linux' || process.getuid?.() !== 0)
    return remote.map(({ name }) => `Cannot reach the pods of "${name}": adding a route needs root on Linux`)
  const listed = await runIn(hostNamespace, ['ip', '-json', 'route', 'show', 'root', podSubnet, 'proto', protocol])
  const existing = new Map((JSON.parse(listed) as { dst: string; gateway: string }[]).map(({ dst, gateway }) => [dst, gateway]))
  const wanted = new Set(remote.map(({ podCidr }) => podCidr))
  const stale = [...existing.keys()].filter((range) => !wanted.has(range)).map((range) => `route flush exact ${range} proto ${protocol}`)
  if (stale.length > 0) await ip(hostNamespace, stale)
  const failures: string[] = []
  for (const { name, podCidr, ip: gateway } of remote)
    if (existing.get(podCidr) !== gateway)
      await ip(hostNamespace, [`route replace ${podCidr} via ${gateway} proto ${protocol}`]).catch((error) => {
        const reason = /invalid gateway|unreachable/i.test(messageOf(error))
          ? `${gateway} is not on a subnet of this host`
          : messageOf(error)
        failures.push(`Cannot reach the pods of "${name}": ${reason}`)
      })
  return failures
}
