/** The other ends of a packet fault, as nftables matches. Only parsed addresses and numbers get into a rule. */
import { lookup } from 'node:dns/promises'
import { canonicalCidr, canonicalIPv4, contains, ipv4Range } from '../../network/ipam.js'

export interface Peer {
  /** An IPv4 address or range. */
  readonly range: string
  readonly port: number | undefined
}

/** Looks up host names. Undefined means all traffic. */
export async function resolvePeers(peers: readonly string[] | undefined): Promise<Peer[] | undefined> {
  if (!peers) return undefined
  const resolved = [...new Set(peers)].map(async (peer) => {
    const [host = '', port] = peer.split(':')
    const literal = canonicalIPv4(host) ?? canonicalCidr(host)
    const ranges = literal ? [literal] : (await lookup(host, { family: 4, all: true })).map(({ address }) => address)
    return ranges.map((range) => ({ range, port: port ? Number(port) : undefined }))
  })
  return (await Promise.all(resolved)).flat()
}

export function isPeer(peers: readonly Peer[], address: string): boolean {
  return peers.some(({ range }) => (range.includes('/') ? contains(ipv4Range(range), address) : range === address))
}

const hasPort = 'meta l4proto { 6, 17 }'

/** One match for each peer, as a packet's source or destination. */
export function matchesOf(peers: readonly Peer[] | undefined, end: 's' | 'd'): string[] {
  return peers?.map(({ range, port }) => `ip ${end}addr ${range}${port ? ` ${hasPort} th ${end}port ${port}` : ''}`) ?? ['']
}

/**
 * A node's rules for the packets that `source` sent to another address, and that NAT turns towards a peer: requests to a Service or a
 * hostPort, and replies to a masqueraded client. They hold only on the node that translates, so each packet matches once. A packet that
 * was addressed to a peer in the first place is left to the rules at the pod.
 */
export function translatedRules(source: string, peers: readonly Peer[], action: string): string[] {
  const translations = [
    ['original', 'dnat'],
    ['reply', 'snat'],
  ]
  return translations.flatMap(([direction, status]) => {
    const translated = `ip saddr ${source} ct direction ${direction} ct status ${status}`
    const addressedTo = ({ range, port }: Peer): string =>
      `ct ${direction} ip daddr ${range}${port ? ` ${hasPort} ct ${direction} proto-dst ${port}` : ''}`
    return [
      ...peers.map((peer) => `${translated} ${addressedTo(peer)} return`),
      ...matchesOf(peers, 'd').map((match) => `${translated} ${match} ${action}`),
    ]
  })
}
