/** What the plugins share. Names and zones are in lower case without the trailing dot, and '' is the root. */

import type { Random } from '../../../../base/random.js'
import { parseCidr } from '../../../api/validation/ip.js'
import { type DnsResponse, emptyResponse, type Question } from '../message.js'
import type { NameSockets, Query } from '../sockets.js'
import type { ZoneSource } from '../targets.js'
import type { ConfigFiles } from './files.js'
import { CorefileError, type Directive, type Origin } from './syntax.js'

export interface Request {
  readonly question: Question
  /** The client's message, while the question is still its own. Only then may the reply be another server's raw response. */
  readonly query?: Query
  /** Resolves another question from the top, such as the target of a CNAME. */
  resolve(question: Question): Promise<DnsResponse>
}

export type Reply = DnsResponse | Uint8Array
export type Handler = (request: Request) => Promise<Reply>
export type Plugin = (request: Request, next: Handler) => Reply | Promise<Reply>

/** What plugins use while they answer. */
export interface Backends {
  readonly domain: string
  readonly source: ZoneSource
  readonly sockets: Pick<NameSockets, 'forward' | 'resolve'>
  readonly random: Random
  /** Whether pods are kept from the host's loopback and link-local addresses. */
  readonly isIsolated: boolean
  log(question: Question): void
}

export interface Setup extends Backends {
  /** Those of the server block. */
  readonly zones: readonly string[]
  readonly files: ConfigFiles
  /** Reports a problem that does not disable the directive. */
  warn(message: string, origin: Origin): void
  /** Reports a setting that has no effect on answers. */
  skip(name: string, origin: Origin): void
}

/** Throws CorefileError, which leaves the directive out. */
export type PluginFactory = (directive: Directive, setup: Setup) => Plugin

export const normalize = (name: string): string => name.toLowerCase().replace(/\.$/, '')

export const isInZone = (name: string, zone: string): boolean => zone === '' || name === zone || name.endsWith(`.${zone}`)

/** The most specific zone that holds the name. */
export const zoneOf = (name: string, zones: readonly string[]): string | undefined =>
  zones.filter((zone) => isInZone(name, zone)).sort((a, b) => b.length - a.length)[0]

/** Whether a DNS message can carry the name. */
export const isDomainName = (name: string): boolean => name.length <= 253 && /^([!-\-/-~]{1,63}(\.(?!$)|$))*$/.test(name)

/** A zone is a name, or an IPv4 range that stands for its reverse zone. */
export function parseZone(text: string): string {
  const cidr = text.includes(':') ? undefined : parseCidr(text)
  if (cidr && cidr.prefixBits % 8 === 0) return [...[...cidr.base.bytes].slice(0, cidr.prefixBits / 8).reverse(), 'in-addr.arpa'].join('.')
  const zone = normalize(text.replace(/:53$/, ''))
  if (!isDomainName(zone) || /[^\w.-]/.test(zone)) throw new CorefileError(`"${text}" is not a domain name, or a /8, /16 or /24 range`)
  return zone
}

export const zonesOr = (args: readonly string[], otherwise: readonly string[]): readonly string[] =>
  args.length > 0 ? args.map(parseZone) : otherwise

/** The zones in which a plugin passes on the names that it does not know. `fallthrough` alone means all. */
export function fallthroughZones({ block = [] }: Directive): readonly string[] {
  return block.flatMap(({ name, args }) => (name === 'fallthrough' ? zonesOr(args, ['']) : []))
}

/** For plugins that come before `kubernetes`. Without fallthrough, CoreDNS would fail every name of the cluster and of the outside. */
export function safeFallthrough(directive: Directive, zones: readonly string[], setup: Setup): readonly string[] {
  const given = fallthroughZones(directive)
  const covers = (list: readonly string[]) => zoneOf(setup.domain, list) !== undefined
  if (!covers(zones) || !covers(setup.zones) || covers(given)) return given
  setup.warn(`${directive.name} needs "fallthrough" here, or it would hide ${setup.domain}; it is applied with it`, directive.origin)
  return ['']
}

export function parseSeconds(text: string | undefined): number {
  if (!/^\d{1,9}$/.test(text ?? '')) throw new CorefileError(`"${text ?? ''}" is not a number of seconds`)
  return Number(text)
}

export const unsupported = ({ name, args, origin }: Directive): CorefileError =>
  new CorefileError(`"${[name, ...args].join(' ')}" is not supported`, origin)

/** Passes a question on without the client's message, so that the response has records. */
export async function decoded(next: Handler, { resolve }: Request, question: Question): Promise<DnsResponse> {
  const reply = await next({ question, resolve })
  return reply instanceof Uint8Array ? emptyResponse('SERVFAIL') : reply
}

/** If the response ends in a CNAME, appends the records of its target. */
export async function followAlias(response: DnsResponse, { question: { type }, resolve }: Request): Promise<DnsResponse> {
  const last = response.answers.at(-1)?.data
  if (last?.type !== 'CNAME' || type === 'CNAME' || type === 'ANY') return response
  const next = await resolve({ name: last.target, type })
  return { ...next, authoritative: true, answers: [...response.answers, ...next.answers] }
}
