/** Recognizes the addresses that only this machine's own programs may reach, for code that connects where a cluster's object points. */
import { lookup } from 'node:dns'
import { BlockList, isIP, type LookupFunction } from 'node:net'

/** Linux connects an unspecified address to the loopback. A cloud host's metadata service is link-local. */
const hostOnly = new BlockList()
hostOnly.addSubnet('0.0.0.0', 8)
hostOnly.addSubnet('127.0.0.0', 8)
hostOnly.addSubnet('169.254.0.0', 16)
hostOnly.addSubnet('::', 127, 'ipv6')
hostOnly.addSubnet('fe80::', 10, 'ipv6')

/**
 * Whether `host` is a loopback, unspecified or link-local IP address, also in its IPv4-mapped form. False for a name. `alias` is another
 * IPv4 address that leads to the loopback.
 */
export function isHostOnly(host: string, alias?: string): boolean {
  const [address = ''] = host.split('%')
  if (isIP(address) === 0) return false
  const family = isIP(address) === 4 ? 'ipv4' : 'ipv6'
  if (hostOnly.check(address, family)) return true
  if (!alias) return false
  // Comparing the text would miss the IPv4-mapped forms.
  const aliases = new BlockList()
  aliases.addAddress(alias)
  return aliases.check(address, family)
}

export function hostOnlyError(host: string, port: number): Error {
  const advice = `To open that port of 127.0.0.1, start the cluster with --host-loopback-port ${port}`
  return new Error(`${host} is a loopback or link-local address of the host, which is closed to the cluster. ${advice}`)
}

/**
 * A `lookup` for net.connect() that leaves out host-only addresses. The socket uses the very addresses that were checked, so a name cannot
 * change in between. Node does not call it for an IP address, which the caller must check.
 */
export function outsideLookup(port: number, alias?: string): LookupFunction {
  return (host, options, done) =>
    lookup(host, { ...options, all: true }, (error, found) => {
      const allowed = found?.filter(({ address }) => !isHostOnly(address, alias)) ?? []
      const [first] = allowed
      if (first === undefined) done(error ?? hostOnlyError(host, port), [])
      else if (options.all) done(null, allowed)
      else done(null, first.address, first.family)
    })
}
