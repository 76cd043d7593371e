/** The IP, CIDR and URL libraries (apiserver's pkg/cel/library/{ip,cidr,urls}.go). */
import { quoted } from '../../validation/go-text.js'
import { formatIp, maskIp } from '../../validation/ip.js'
import { noOverload } from '../compare.js'
import { boolType, intType, listOf, mapOf, opaqueType, stringType, structType } from '../types.js'
import { ArrayList, CelError, EntryMap, Opaque, type Value } from '../values.js'
import { global, type Library, member, type Overload } from './declare.js'
import { type Address, type Network, parseAddress, parseNetwork } from './go-address.js'
import { type GoUrl, parseRequestUrl, queryOf } from './go-url.js'

const ipType = opaqueType('net.IP')
const cidrType = opaqueType('net.CIDR')
const urlType = structType('kubernetes.URL')

class Ip extends Opaque {
  readonly typeName = ipType.name
  readonly address: Address
  constructor(address: Address) {
    super()
    this.address = address
  }
  override get length(): number {
    return this.address.bytes.length
  }
  equals(other: Value): boolean | CelError {
    return other instanceof Ip ? formatIp(other.address) === formatIp(this.address) : noOverload()
  }
}

class CidrValue extends Opaque {
  readonly typeName = cidrType.name
  readonly network: Network
  constructor(network: Network) {
    super()
    this.network = network
  }
  override get length(): number {
    return Math.ceil(this.network.bits / 8)
  }
  equals(other: Value): boolean | CelError {
    return other instanceof CidrValue ? printed(other) === printed(this) : noOverload()
  }
}
const printed = ({ network: { address, bits } }: CidrValue): string => `${formatIp(address)}/${bits}`

class Url extends Opaque {
  readonly typeName = urlType.name
  readonly url: GoUrl
  constructor(url: GoUrl) {
    super()
    this.url = url
  }
  equals(other: Value): boolean | CelError {
    return other instanceof Url ? other.url.text === this.url.text : noOverload()
  }
}

function ip(text: string): Ip | CelError {
  const address = parseAddress(text)
  if (typeof address === 'string') return new CelError(`IP Address ${quoted(text)} parse error during conversion from string: ${address}`)
  if (address.zone !== '') return new CelError(`IP address ${quoted(text)} with zone value is not allowed`)
  return address.mapped ? new CelError(`IPv4-mapped IPv6 address ${quoted(text)} is not allowed`) : new Ip(address)
}

function cidr(text: string): CidrValue | CelError {
  const network = parseNetwork(text)
  const why = 'network address parse error during conversion from string: '
  if (typeof network === 'string') return new CelError(why + why + network)
  return network.address.mapped ? new CelError(`${why}IPv4-mapped IPv6 address ${quoted(text)} is not allowed`) : new CidrValue(network)
}

const within = ({ address, bits }: Network, inner: Address): boolean =>
  address.family === inner.family && formatIp(maskIp(address, bits)) === formatIp(maskIp(inner, bits))
const containsIp = ({ network }: CidrValue, one: Ip | string): Value => {
  const inner = typeof one === 'string' ? ip(one) : one
  return inner instanceof CelError ? inner : within(network, inner.address)
}
const containsCidr = ({ network }: CidrValue, one: CidrValue | string): Value => {
  const inner = typeof one === 'string' ? cidr(one) : one
  return inner instanceof CelError ? inner : network.bits <= inner.network.bits && within(network, inner.network.address)
}

function url(text: string): Value {
  const parsed = parseRequestUrl(text)
  return typeof parsed === 'string' ? new CelError(`URL parse error during conversion from string: ${parsed}`) : new Url(parsed)
}
const hostName = ({ url: { host } }: Url): string => host.replace(/:[0-9]*$/, '').replace(/^\[(.*)\]$/, '$1')
const port = ({ url: { host } }: Url): string => /:([0-9]*)$/.exec(host.replace(/^\[.*\]/, ''))?.[1] ?? ''
const query = ({ url: one }: Url): Value =>
  new EntryMap([...queryOf(one)].map(([name, values]): [Value, Value] => [name, new ArrayList(values)]))

const ofIp = (id: string, test: (bytes: readonly number[], family: 4 | 6) => boolean): readonly Overload[] => [
  member(id, [ipType], boolType, ({ address }: Ip) => test(address.bytes, address.family)),
]
const isZero = (bytes: readonly number[]): boolean => bytes.every((byte) => byte === 0)
const isLoopback = (bytes: readonly number[], family: 4 | 6): boolean =>
  family === 4 ? bytes[0] === 127 : isZero(bytes.slice(0, 15)) && bytes[15] === 1
const isLinkLocal = ([a = 0, b = 0]: readonly number[], family: 4 | 6): boolean =>
  family === 4 ? a === 169 && b === 254 : a === 0xfe && (b & 0xc0) === 0x80
const isMulticast = ([a = 0]: readonly number[], family: 4 | 6): boolean => (family === 4 ? (a & 0xf0) === 0xe0 : a === 0xff)
const isGlobal = (bytes: readonly number[], family: 4 | 6): boolean =>
  !(
    isZero(bytes) ||
    (family === 4 && bytes.every((byte) => byte === 255)) ||
    isLoopback(bytes, family) ||
    isMulticast(bytes, family) ||
    isLinkLocal(bytes, family)
  )

const isText = (id: string, read: (text: string) => Value | string): readonly Overload[] => [
  global(id, [stringType], boolType, (text: string) => !(read(text) instanceof CelError)),
]
const ofUrl = (id: string, read: (one: Url) => Value): readonly Overload[] => [member(id, [urlType], stringType, read)]

export const networkFunctions: Library = {
  ip: [
    global('string_to_ip', [stringType], ipType, ip),
    member('cidr_ip', [cidrType], ipType, ({ network }: CidrValue) => new Ip(network.address)),
  ],
  family: [member('ip_family', [ipType], intType, ({ address }: Ip) => BigInt(address.family))],
  'ip.isCanonical': [
    global('ip_is_canonical', [stringType], boolType, (text: string) => {
      const address = ip(text)
      return address instanceof CelError ? address : formatIp(address.address) === text
    }),
  ],
  isUnspecified: ofIp('ip_is_unspecified', isZero),
  isLoopback: ofIp('ip_is_loopback', isLoopback),
  isLinkLocalMulticast: ofIp('ip_is_link_local_multicast', ([a = 0, b = 0, c = 0], family) =>
    family === 4 ? a === 224 && b === 0 && c === 0 : a === 0xff && (b & 0x0f) === 2,
  ),
  isLinkLocalUnicast: ofIp('ip_is_link_local_unicast', isLinkLocal),
  isGlobalUnicast: ofIp('ip_is_global_unicast', isGlobal),
  isIP: isText('is_ip', ip),
  string: [
    global('ip_to_string', [ipType], stringType, ({ address }: Ip) => formatIp(address)),
    global('cidr_to_string', [cidrType], stringType, printed),
  ],
  cidr: [global('string_to_cidr', [stringType], cidrType, cidr)],
  containsIP: [
    member('cidr_contains_ip_string', [cidrType, stringType], boolType, containsIp),
    member('cidr_contains_ip_ip', [cidrType, ipType], boolType, containsIp),
  ],
  containsCIDR: [
    member('cidr_contains_cidr_string', [cidrType, stringType], boolType, containsCidr),
    member('cidr_contains_cidr', [cidrType, cidrType], boolType, containsCidr),
  ],
  prefixLength: [member('cidr_prefix_length', [cidrType], intType, ({ network }: CidrValue) => BigInt(network.bits))],
  masked: [
    member('cidr_masked', [cidrType], cidrType, ({ network: { address, bits } }: CidrValue) => {
      return new CidrValue({ address: { ...address, ...maskIp(address, bits) }, bits })
    }),
  ],
  isCIDR: isText('is_cidr', cidr),
  url: [global('string_to_url', [stringType], urlType, url)],
  isURL: isText('is_url_string', url),
  getScheme: ofUrl('url_get_scheme', (one) => one.url.scheme),
  getHost: ofUrl('url_get_host', (one) => one.url.host),
  getHostname: ofUrl('url_get_hostname', hostName),
  getPort: ofUrl('url_get_port', port),
  getEscapedPath: ofUrl('url_get_escaped_path', (one) => one.url.path),
  getQuery: [member('url_get_query', [urlType], mapOf(stringType, listOf(stringType)), query)],
}
