/** Lists the servers to try for a registry: containerd's host entries, the mirrors in Troupe's settings, and the registry itself. */
import { CodedError } from '../../../base/errors.js'
import { type Address, allCapabilities, apiHostOf, type HostEntry, type RegistryHosts } from '../hosts.js'
import { isLocalName } from '../local-names.js'
import type { Settings } from './settings.js'

export interface Endpoint {
  /** The root of the API. */
  readonly url: URL
  /** The host as it was written. Unlike `url.host`, it keeps a default port. */
  readonly host: string
  /** True for a server other than the registry or its configured `server`. A mirror does not get a pod's credentials for the registry. */
  readonly isMirror: boolean
  /**
   * True if this is the registry's own address. Only that address gets this machine's login for the registry, because a node's files can
   * name any server.
   */
  readonly isRegistry: boolean
  /** Absent for the mirrors of the settings, and for a registry that containerd's files do not mention. */
  readonly entry?: HostEntry | undefined
}

const isSameServer = ({ scheme, host }: Address, other: string): boolean =>
  new URL(`${scheme}://${host}`).host === new URL(`${scheme}://${other}`).host

/** Whether the host looks like a container's name and port, such as kind-registry:5000. */
const namesContainer = ({ address }: HostEntry): boolean => /^(?!localhost\b)[\w-]+:\d+$/.test(address?.host ?? '')

/**
 * Returns the endpoints in this order: the host entries, the registry's mirrors, the wildcard mirrors, and the registry itself. The
 * registry is left out if a wildcard mirror or `off` applies. Wildcard mirrors (`*` in the settings) do not apply to local registries.
 * Throws 'InvalidImageName' or 'InvalidOption'.
 */
export function endpointsFor(registry: string, { mirrors, clusterNetwork, hostsOf }: Settings): Endpoint[] {
  const own: Address = { scheme: 'https', host: apiHostOf(registry), path: '/v2' }
  if (!URL.canParse(`https://${own.host}`)) throw new CodedError('InvalidImageName', `${registry} is not a valid registry address`)
  const origin = new URL(`https://${own.host}`)
  const isLocal = isLocalName(origin) || clusterNetwork?.contains(origin.hostname)
  const configured = hostsOf?.(registry)
  const { hosts = [], server, isDefault = false }: Partial<RegistryHosts> = configured ?? {}
  const trusted = [own.host, ...(server?.address && !isDefault ? [server.address.host] : [])]
  const endpointAt = (address: Address, entry?: HostEntry): Endpoint => ({
    url: new URL(`${entry?.triesTlsFirst ? 'https' : address.scheme}://${address.host}${address.path}`),
    host: address.host,
    isMirror: !trusted.some((host) => isSameServer(address, host)),
    isRegistry: isSameServer(address, own.host),
    entry,
  })
  const ofEntry = (entry: HostEntry): Endpoint => endpointAt(entry.address ?? own, entry)

  const wildcards = mirrors.filter((mirror) => mirror.registry === '*' && !isLocal)
  const matching = [...mirrors.filter((mirror) => mirror.registry === registry), ...wildcards]
  const ofSettings = matching.flatMap(({ address }) => (address ? [endpointAt(address)] : []))
  const isOff = wildcards.length > 0 || ofSettings.length < matching.length

  const elsewhere = server?.address && !isSameServer(server.address, own.host) ? [server] : []
  const before = [...hosts, ...elsewhere]
  const first = [...before.map(ofEntry), ...ofSettings]
  if (isOff) return first
  if (!configured) return [...first, endpointAt(own)]
  if (server && elsewhere.length === 0) return [...first, ofEntry(server)]
  // kind's hosts.toml maps localhost:5001 to a registry's container, because localhost is the node there. Troupe pulls on the machine,
  // where localhost:5001 works, so that address stays as the last endpoint.
  return isLocal && (isDefault || before.some(namesContainer)) ? [...first, ofEntry(allCapabilities)] : first
}
