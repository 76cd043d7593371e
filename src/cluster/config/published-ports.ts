/** The syntax of the option `publish`, which is Docker's with k3d's `@NODE`. */

import { CodedError } from '../../base/errors.js'
import type { PublishedPort } from '../../base/node-mappings.js'
import { parseIp } from '../../kubernetes/api/validation/ip.js'

const syntax = '[ADDRESS:][HOST_PORT:]PORT[/udp][@NODE] or HOST_PORT:LOAD_BALANCER_IP:PORT'
const pattern = /^(?:(\d+\.[\d.]+):|\[(.+)\]:)?(?:(\d+):(?:(127\.[\d.]+):)?)?(\d+)(?:\/([a-z]+))?(?:@(.+))?$/i

export const cannotPublish = (text: string, problem: string): CodedError =>
  new CodedError('InvalidOption', `Cannot publish "${text}": ${problem}`, { details: { option: 'publish' } })

/** Throws 'InvalidOption'. */
export function parsePublish(text: string): PublishedPort {
  const [, ipv4, ipv6, outer, loadBalancer, inner, suffix = 'tcp', node] = pattern.exec(text) ?? []
  if (!inner || (loadBalancer && node)) throw cannotPublish(text, `it must be ${syntax}`)
  const protocol = suffix.toUpperCase()
  if (protocol !== 'TCP' && protocol !== 'UDP') throw cannotPublish(text, 'only TCP and UDP ports can be published')
  const hostPort = Number(outer ?? inner)
  const port = Number(inner)
  if (port === 0 || Math.max(hostPort, port) > 65_535) throw cannotPublish(text, 'PORT must be from 1 to 65535, and HOST_PORT from 0')
  const address = ipv4 ?? ipv6 ?? '127.0.0.1'
  for (const ip of [address, loadBalancer]) if (ip && !parseIp(ip)) throw cannotPublish(text, `${ip} is not an IP address`)
  return { protocol, address, hostPort, port, ...(node && { node }), ...(loadBalancer && { loadBalancer }) }
}

/** Throws 'InvalidOption'. */
export function publishedPortsOf(texts: readonly string[], nodeNames: readonly string[]): PublishedPort[] {
  const ports: PublishedPort[] = []
  for (const text of texts) {
    const port = parsePublish(text)
    if (port.node && !nodeNames.includes(port.node))
      throw cannotPublish(text, `"${port.node}" is not among the cluster's nodes: ${nodeNames.join(', ')}`)
    const rival = texts[ports.findIndex((earlier) => overlap(earlier, port))]
    if (rival) throw cannotPublish(text, `"${rival}" has the same port of this machine`)
    ports.push(port)
  }
  return ports
}

type HostSide = Pick<PublishedPort, 'protocol' | 'address' | 'hostPort'>

/** Whether two host ports conflict, so that only one of them can be bound. */
export function overlap(a: HostSide, b: HostSide): boolean {
  const covers = (wide: string, narrow: string): boolean => wide === narrow || wide === (narrow.includes(':') ? '::' : '0.0.0.0')
  const isSamePort = a.protocol === b.protocol && a.hostPort === b.hostPort && a.hostPort !== 0
  return isSamePort && (covers(a.address, b.address) || covers(b.address, a.address))
}

export const hostSideOf = ({ address, hostPort }: HostSide): string => `${address.includes(':') ? `[${address}]` : address}:${hostPort}`

export const clusterSideOf = ({ loadBalancer, port, protocol, node }: PublishedPort): string =>
  `${loadBalancer ? `${loadBalancer}:` : ''}${port}${protocol === 'UDP' ? '/udp' : ''}${node ? `@${node}` : ''}`

export const describePorts = (ports: readonly PublishedPort[]): string =>
  ports.map((port) => `${hostSideOf(port)} -> ${clusterSideOf(port)}`).join(', ')

/**
 * Merges the --publish flags with a file's entries. Flags add to the entries, but a flag replaces an entry for the same port of a named
 * node. That lets a user override a host port of a kind file.
 */
export function mergePublish(flags: readonly string[], fromFile: readonly string[] = []): string[] {
  const given = flags.map(parsePublish)
  const isReplaced = ({ protocol, port, node }: PublishedPort): boolean =>
    node !== undefined && given.some((flag) => flag.protocol === protocol && flag.port === port && (flag.node ?? node) === node)
  return [...fromFile.filter((text) => !isReplaced(parsePublish(text))), ...flags]
}
