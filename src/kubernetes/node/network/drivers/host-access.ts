/**
 * Leads every TCP and UDP port of the host's two addresses in the router to the host. It uses relays, so it works without /dev/net/tun
 * and while the host is offline.
 *
 * One socket takes all ports of an address. Node cannot read the original destination of a redirected connection, so nftables writes it into the
 * source address: a connection to port 8080 (0x1f90) arrives from 255.0.31.144.
 */
import { loopbackForPods, routerAddresses } from '../../../../base/cluster-names.js'
import { closedEngineHost, findEngineHost, isOwnContainer } from '../../../../base/machine/engine-host.js'
import { isOpenToPods } from '../../../../base/machine/internal-servers.js'
import { type NftTable, protocolNumber } from '../nftables.js'
import type { Address } from '../protocol.js'
import { ip, tableWriter } from './commands.js'
import type { NamespaceSockets } from './namespace-sockets.js'
import { addressForPods } from './own-address.js'
import { hostSockets, type Relay, type RelayTarget, relayTcp, relayUdp } from './relay.js'

/** Reserved addresses, which no network uses. */
const encodedRange = '255.0.0.0/16'
const bytes = Array.from({ length: 256 }, (_, byte) => byte)

export async function openHostAccess(namespace: string, sockets: NamespaceSockets, loopbackPorts: readonly number[]): Promise<Relay[]> {
  const addresses = [routerAddresses.host, routerAddresses.engineHost]
  await ip(namespace, [
    ...addresses.map((address) => `addr add ${address}/32 dev lo`),
    // A UDP reply must come from the address that the datagram was sent to.
    ...bytes.map((byte) => `route add local 255.0.${byte}.0/24 dev lo src 255.0.${byte}.0`),
  ])
  const relays = await Promise.all(
    addresses.flatMap((address) =>
      (['TCP', 'UDP'] as const).map(async (protocol) => {
        const open = protocol === 'TCP' ? relayTcp : relayUdp
        const relay = await open(sockets, { host: '0.0.0.0', port: 0 }, (client) => targetOf(client, protocol, address, loopbackPorts))
        return { ...relay, match: `ip daddr ${address} meta l4proto ${protocolNumber(protocol)}` }
      }),
    ),
  )
  try {
    await tableWriter(namespace, 'host-access')(encodingTable(relays))
    return relays
  } catch (error) {
    for (const relay of relays) relay.close()
    throw error
  }
}

/**
 * nft cannot convert a port to an address, and may not rewrite packets in a user namespace, so this works a byte at a time. The high byte
 * goes into the destination address and the low byte into the mark. Source NAT then joins them.
 */
function encodingTable(relays: readonly { readonly match: string; readonly port: number }[]): NftTable {
  const redirect = relays.flatMap(({ match, port }) => [
    `${match} jump mark-low-byte`,
    `${match} dnat to th dport & 0xff00 map @high-byte : ${port}`,
  ])
  const toSource = [`ct status dnat ip daddr ${encodedRange} goto join-bytes`]
  return {
    sets: {
      'high-byte': { type: 'inet_service : ipv4_addr', elements: Object.fromEntries(bytes.map((byte) => [byte * 256, `255.0.${byte}.0`])) },
    },
    chains: {
      'mark-low-byte': { rules: bytes.map((byte) => `th dport & 0xff == ${byte} meta mark set ${byte}`) },
      'join-bytes': { rules: bytes.map((byte) => `meta mark ${byte} snat to ip daddr | 0.0.0.${byte}`) },
      'nat-prerouting': { hook: 'nat hook prerouting priority -100', rules: redirect },
      'nat-input': { hook: 'nat hook input priority 100', rules: toSource },
      'nat-output': { hook: 'nat hook output priority -100', rules: redirect },
      'nat-postrouting': { hook: 'nat hook postrouting priority 90', rules: toSource },
    },
  }
}

async function targetOf(
  client: Address,
  protocol: 'TCP' | 'UDP',
  address: string,
  loopbackPorts: readonly number[],
): Promise<RelayTarget | undefined> {
  const [prefix, , high = 0, low = 0] = client.host.split('.').map(Number)
  const port = high * 256 + low
  if (prefix !== 255 || port === 0) return undefined
  if (loopbackPorts.includes(port)) return { sockets: loopbackSockets, address: { host: '127.0.0.1', port } }
  if (await closedEngineHost()) return undefined
  const engineHost = address === routerAddresses.engineHost || isOwnContainer() ? await findEngineHost() : undefined
  if (engineHost) return { sockets: hostSockets, address: { host: engineHost, port } }
  if (protocol === 'TCP' && (await isOpenToPods(port)))
    return { sockets: hostSockets, address: { host: loopbackForPods, port }, source: loopbackForPods }
  const host = await addressForPods()
  return host === undefined ? undefined : { sockets: hostSockets, address: { host, port }, source: host }
}

/** A server that was told to listen on "localhost" may have only ::1. */
const loopbackSockets: RelayTarget['sockets'] = {
  ...hostSockets,
  connect: (address) => hostSockets.connect(address).catch(() => hostSockets.connect({ ...address, host: '::1' })),
}
