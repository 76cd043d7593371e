/** The syntax that Go requires of the domains, mailboxes and URIs in certificates. All input is ASCII. */

/** Whether the name is empty, or consists of labels of visible characters with single dots between them. */
export const isDomain = (name: string): boolean => name === '' || name.split('.').every((label) => /^[!-~]+$/.test(label))

function isIpv4(text: string): boolean {
  const octets = text.split('.')
  return octets.length === 4 && octets.every((octet) => /^(0|[1-9]\d*)$/.test(octet) && Number(octet) < 256)
}

const isIpv6 = (text: string): boolean => /^[\da-f:.]+$/i.test(text) && URL.canParse(`https://[${text}]`)

export const isIp = (text: string): boolean => isIpv4(text) || isIpv6(text)

export interface Mailbox {
  /** Without quotes and escapes. */
  readonly local: string
  /** In lower case. */
  readonly domain: string
}

const quotedMailbox = /^"((?:[^\0\t\n\r"\\]|\\[^\0\n\r])*)"@(.*)$/s
const plainMailbox = /^((?:[\w!#$%&'*+\-/=?^`{|}~.]|\\.)+)@(.*)$/s

/** Parses an email address (RFC 2821 §4.1.2). Returns undefined if it is invalid. */
export function mailboxOf(address: string): Mailbox | undefined {
  const isQuoted = address.startsWith('"')
  const [, escaped, domain = ''] = (isQuoted ? quotedMailbox : plainMailbox).exec(address) ?? []
  if (escaped === undefined || !isDomain(domain)) return undefined
  const local = escaped.replace(/\\(.)/gs, '$1')
  const hasStrayDot = !isQuoted && local.split('.').includes('')
  return hasStrayDot ? undefined : { local, domain: domain.toLowerCase() }
}

const uriParts = /^(?:(?<scheme>[a-z][a-z\d+.-]*):)?(?:\/\/(?<authority>[^/?#]*))?(?<path>[^?#]*)[^#]*(?<fragment>.*)$/is
const hasBadEscape = (text: string): boolean => /%(?![\da-f]{2})/i.test(text)

/**
 * Returns the host and port of a URI, which are empty if it has none, or undefined if the URI is invalid. The URL class cannot do this,
 * because it repairs what Go refuses, and may find another host in the same text.
 */
export function uriHostOf(uri: string): string | undefined {
  const { scheme, authority, path = '', fragment = '' } = uriParts.exec(uri)?.groups ?? {}
  const hasControlCharacter = /^[^#]*\p{Cc}/u.test(uri)
  if (hasControlCharacter || hasBadEscape(fragment)) return undefined
  const isOpaque = scheme !== undefined && authority === undefined && !path.startsWith('/')
  if (isOpaque) return ''
  const hasInvalidScheme = /^[^/]*:/.test(path)
  if (hasInvalidScheme || hasBadEscape(path)) return undefined
  return authority === undefined ? '' : hostOfAuthority(authority, scheme ?? '')
}

function hostOfAuthority(authority: string, scheme: string): string | undefined {
  const hostStart = authority.lastIndexOf('@') + 1
  const user = authority.slice(0, hostStart)
  const host = authority.slice(hostStart)
  if (/[^\w\-.:~!$&'()*+,;=%@]/.test(user) || hasBadEscape(user)) return undefined
  if (/[\\^`{|}]|%(?!25)/.test(host) || !isDomain(host)) return undefined
  const isValid = host.includes('[') ? isIpv6Literal(host) : hasValidPort(host, scheme)
  return isValid ? host.replaceAll('%25', '%') : undefined
}

/** Whether the host has the form `[fe80::1%25eth0]:443`, where the zone and the port are optional. */
const isIpv6Literal = (host: string): boolean => isIpv6(/^\[([^%]*)(?:%25[^[]+)?\](?::\d*)?$/.exec(host)?.[1] ?? '')

/** Whether the host's port, if any, is numeric. Schemes other than HTTP may list several hosts with ports, so only the last is checked. */
function hasValidPort(host: string, scheme: string): boolean {
  const colon = /^https?$/i.test(scheme) ? host.indexOf(':') : host.lastIndexOf(':')
  return colon < 0 || /^\d*$/.test(host.slice(colon + 1))
}
