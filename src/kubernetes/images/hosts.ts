/** containerd's host entries: the servers to try for a registry, from a hosts.toml or from the mirrors of config.toml. */

import type { ContainerdRegistry } from '../../base/containerd-registry.js'
import { CodedError } from '../../base/errors.js'
import {
  anyObject,
  convert,
  either,
  list,
  type Output,
  object,
  type Path,
  parse,
  type Schema,
  string,
  trueOrFalse,
  where,
} from '../../base/schema.js'
import { parseInterval } from '../api/meta/duration.js'
import { isLoopback } from './local-names.js'
import { canonicalRegistry } from './reference.js'

export interface Address {
  readonly scheme: 'http' | 'https'
  /** The host and port as they were written. A URL would drop the scheme's default port. */
  readonly host: string
  /** The root of the API, such as `/v2`, without a slash at the end. */
  readonly path: string
}

/** How to talk to a server. Files are paths on a node until drivers/node-hosts.ts has located them. */
export interface Transport {
  readonly skipVerify?: boolean | undefined
  readonly ca?: readonly string[] | undefined
  readonly client?: { readonly cert: string; readonly key: string } | undefined
  /** By lowercase name. */
  readonly headers?: Readonly<Record<string, readonly string[]>> | undefined
  readonly dialTimeoutMs?: number | undefined
}

export interface HostEntry extends Transport {
  /** Absent if the entry uses the registry's own address. */
  readonly address?: Address | undefined
  /** containerd's capability `pull`: it may serve manifests and blobs by digest. */
  readonly canPull: boolean
  /** containerd's capability `resolve`: it may resolve a tag to a digest. */
  readonly canResolve: boolean
  /** Try HTTPS before the address's plain HTTP. */
  readonly triesTlsFirst?: boolean
}

export interface RegistryHosts {
  /** Tried in order, before `server`. */
  readonly hosts: readonly HostEntry[]
  readonly server?: HostEntry | undefined
  /** True if the entries come from `_default` or `*`, and not from an entry for this registry. */
  readonly isDefault: boolean
}

export const allCapabilities = { canPull: true, canResolve: true } as const

/** Docker Hub's images are named docker.io, but its API is elsewhere. */
export const apiHostOf = (registry: string): string => (registry === 'docker.io' ? 'registry-1.docker.io' : registry)

/** Parses HOST[:PORT][/PATH], with or without http:// or https://. Returns undefined for any other text. */
export function parseAddress(text: string, defaultScheme: Address['scheme'] = 'https'): Address | undefined {
  const [, scheme = defaultScheme, host = '', path = ''] =
    /^(?:(https?):\/\/)?([\w.-]+(?::\d+)?|\[[\da-f:]+\](?::\d+)?)(\/[^?#\s]*)?$/i.exec(text) ?? []
  if (host === '' || !URL.canParse(`${scheme}://${host}`)) return undefined
  return { scheme: scheme.toLowerCase() as Address['scheme'], host: apiHostOf(host.toLowerCase()), path: cleanPath(path) }
}

/** Resolves `.` and `..`, and drops empty segments. The root becomes the empty string. */
function cleanPath(path: string): string {
  const parts: string[] = []
  for (const part of path.split('/')) {
    if (part === '..') parts.pop()
    else if (part !== '' && part !== '.') parts.push(`/${part}`)
  }
  return parts.join('')
}

export const expectedAddress = 'a URL such as https://HOST[:PORT][/PATH], without a login or a query'

const asList = <T>(item: Schema<T>): Schema<T[]> => convert(either(list(item), string), (value) => [value].flat() as T[])
const capability = where(string, 'pull, resolve, push or referrers', (name) => /^(pull|resolve|push|referrers)$/i.test(name))
const keyPair = either(
  string,
  where(list(string), 'a certificate and a key', (files) => files.length === 2),
)
const client = convert(asList(keyPair), ([pair, ...others], fail) => {
  if (others.length > 0) fail('only one client certificate is supported')
  const [cert, key] = [pair ?? []].flat()
  return cert === undefined ? undefined : { cert, key: key || cert }
})
const header = convert(anyObject, (given, fail) => {
  const headers = new Map<string, string[]>()
  for (const [name, value] of Object.entries(given)) {
    const values = [value].flat()
    if (!/^[\w!#$%&'*+.^`|~-]+$/.test(name) || /^(host|range|content-length|transfer-encoding)$/i.test(name))
      fail('this header cannot be set', name)
    if (!values.every((one) => typeof one === 'string' && /^[\t -~]*$/.test(one)))
      fail('it must be ASCII text on one line, or a list of such', name)
    headers.set(name.toLowerCase(), [...(headers.get(name.toLowerCase()) ?? []), ...(values as string[])])
  }
  return Object.fromEntries(headers)
})
const entryFields = {
  capabilities: list(capability),
  ca: asList(string),
  client,
  skip_verify: trueOrFalse,
  header,
  override_path: trueOrFalse,
  dial_timeout: where(string, 'a duration such as "1s"', (text) => text === '' || parseInterval(text) !== undefined),
}
const entrySchema = object(entryFields)
const fileSchema = object({ server: string, host: anyObject, ...entryFields })

/** `document` is the parsed TOML. Throws 'InvalidOption', and quotes no value, because headers can hold passwords. */
export function readHostsFile(document: unknown): Omit<RegistryHosts, 'isDefault'> {
  const { server, host = {}, ...own } = read(fileSchema, document, [])
  const hosts = Object.entries(host).map(([url, table]) => entryOf(url, read(entrySchema, table, ['host', url]), ['host', url]))
  // containerd gives the registry's own address every capability, whatever the file says.
  return { hosts, server: server ? entryOf(server, own, ['server']) : { ...transportOf(own), ...allCapabilities } }
}

function invalid(path: Path, problem: string): CodedError {
  const keys = path.map((key) => (/^[\w-]+$/.test(String(key)) ? key : JSON.stringify(String(key).replace(/[^/]*@/, '***@'))))
  return new CodedError('InvalidOption', `${keys.join('.')}: ${problem}`)
}

const read = <T>(schema: Schema<T>, value: unknown, parent: Path): T =>
  parse(schema, value, (problem) => {
    const unknown = problem.type === 'unknown-field' && `containerd has no such field; valid fields: ${problem.known.join(', ')}`
    return invalid([...parent, ...problem.path], unknown || `${problem.type === 'mismatch' ? 'it ' : ''}${problem.message}`)
  })

const transportOf = (fields: Output<typeof entrySchema>): Transport => ({
  skipVerify: fields.skip_verify,
  ca: fields.ca,
  client: fields.client,
  headers: fields.header,
  dialTimeoutMs: parseInterval(fields.dial_timeout ?? ''),
})

function entryOf(url: string, fields: Output<typeof entrySchema>, field: Path): HostEntry {
  const address = parseAddress(url)
  if (!address) throw invalid(field, `it must be ${expectedAddress}`)
  const { capabilities = [], override_path: isRoot, skip_verify: skipVerify, ca, client } = fields
  const can = (name: string): boolean => capabilities.length === 0 || capabilities.some((one) => one.toLowerCase() === name)
  return {
    ...transportOf(fields),
    address: { ...address, path: isRoot || address.path.endsWith('/v2') ? address.path : `${address.path}/v2` },
    canPull: can('pull'),
    canResolve: can('pull') && can('resolve'),
    // TLS settings suggest that `http` is a mistake, so try HTTPS first, as containerd does since 1.7.
    triesTlsFirst: address.scheme === 'http' && !address.host.endsWith(':80') && (skipVerify ?? ca ?? client) !== undefined,
  }
}

/** The address of an endpoint of config.toml. Unlike in hosts.toml, a path replaces /v2, and loopback defaults to plain HTTP. */
export function endpointAddress(endpoint: string): Address | undefined {
  const secure = parseAddress(endpoint)
  const address = secure && isLoopback(new URL(`https://${secure.host}`)) ? parseAddress(endpoint, 'http') : secure
  return address && (endpoint.replace('://', '').includes('/') ? address : { ...address, path: '/v2' })
}

/** Returns the hosts that config.toml gives a registry. `key` selects the entry of `mirrors`: either the registry's name or `*`. */
export function configuredHosts(registry: string, key: string, { mirrors = [], tls = [] }: ContainerdRegistry): RegistryHosts | undefined {
  const transportFor = (host: string): Transport | undefined => {
    const found = tls.find((one) => apiHostOf(one.host.toLowerCase()) === host)
    if (!found) return undefined
    const { skipVerify, caFile, certFile, keyFile } = found
    return { skipVerify, ca: caFile ? [caFile] : [], client: certFile ? { cert: certFile, key: keyFile ?? certFile } : undefined }
  }
  const mirror = mirrors.find((one) => one.registry === key) ?? mirrors.find((one) => canonicalRegistry(one.registry) === key)
  const own = transportFor(apiHostOf(registry))
  if (!mirror && !(own && key === '*')) return undefined
  const addresses = mirror?.endpoints.flatMap((endpoint) => endpointAddress(endpoint) ?? []) ?? []
  return {
    hosts: addresses.map((address) => ({ ...transportFor(address.host), ...allCapabilities, address })),
    server: addresses.some(({ host }) => host === apiHostOf(registry)) ? undefined : { ...own, ...allCapabilities },
    isDefault: key === '*',
  }
}
