/** Parses URLs like Go's net/url, for the parts that expressions can access. */
import { quoted } from '../../validation/go-text.js'
import { parseAddress } from './go-address.js'

export interface GoUrl {
  readonly text: string
  readonly scheme: string
  /** Includes the port. */
  readonly host: string
  readonly path: string
  readonly query: string
}

/** A parse error. Its text does not include the URL. */
class UrlError {
  readonly why: string
  constructor(why: string) {
    this.why = why
  }
}

/** Like url.ParseRequestURI: accepts an absolute URL or an absolute path. Returns the URL or Go's error message. */
export function parseRequestUrl(text: string): GoUrl | string {
  try {
    return parse(text)
  } catch (error) {
    if (error instanceof UrlError) return `parse ${quoted(text)}: ${error.why}`
    throw error
  }
}

function parse(text: string): GoUrl {
  if (/\p{Cc}/u.test(text.replace(/[\u0080-\u009f]/g, ''))) throw new UrlError('net/url: invalid control character in URL')
  if (text === '') throw new UrlError('empty url')
  const nothing = { text, scheme: '', host: '', path: '', query: '' }
  if (text === '*') return { ...nothing, path: '*' }
  if (text.startsWith(':')) throw new UrlError('missing protocol scheme')
  const scheme = /^([a-zA-Z][a-zA-Z0-9+.-]*):/.exec(text)?.[1] ?? ''
  const [beforeFragment = ''] = text.slice(scheme === '' ? 0 : scheme.length + 1).split('#')
  const mark = beforeFragment.indexOf('?')
  const rest = mark < 0 ? beforeFragment : beforeFragment.slice(0, mark)
  const found = { ...nothing, scheme: scheme.toLowerCase(), query: mark < 0 ? '' : beforeFragment.slice(mark + 1) }
  if (!rest.startsWith('/')) {
    if (scheme === '') throw new UrlError('invalid URI for request')
    return found
  }
  if (scheme === '' || !rest.startsWith('//')) return { ...found, path: escapedPath(rest) }
  const end = rest.indexOf('/', 2)
  const authority = rest.slice(2, end < 0 ? undefined : end)
  return { ...found, host: hostOf(authority, found.scheme), path: escapedPath(end < 0 ? '' : rest.slice(end)) }
}

function hostOf(authority: string, scheme: string): string {
  const at = authority.lastIndexOf('@')
  if (at >= 0 && !/^[A-Za-z0-9\-._:~!$&'()*+,;=%@]*$/.test(authority.slice(0, at))) throw new UrlError('net/url: invalid userinfo')
  const host = authority.slice(at + 1)
  const bracket = host.lastIndexOf('[')
  if (bracket > 0) throw new UrlError('invalid IP-literal')
  if (bracket === 0) return literalHost(host)
  const colon = scheme === 'http' || scheme === 'https' ? host.indexOf(':') : host.lastIndexOf(':')
  if (colon >= 0) checkPort(host.slice(colon))
  return unescaped(host, 'host')
}

function literalHost(host: string): string {
  const end = host.lastIndexOf(']')
  if (end < 0) throw new UrlError("missing ']' in host")
  checkPort(host.slice(end + 1))
  const name = unescaped(host.slice(1, end), 'host')
  const address = parseAddress(name)
  if (typeof address === 'string') throw new UrlError(`invalid host: ${address}`)
  if (address.family === 4 && !address.mapped) throw new UrlError('invalid IP-literal')
  return `[${name}]${host.slice(end + 1)}`
}

function checkPort(text: string): void {
  if (!/^(?::[0-9]*)?$/.test(text)) throw new UrlError(`invalid port ${quoted(text)} after host`)
}

/** Decodes percent escapes. A host may escape only non-ASCII bytes and `%`. */
function unescaped(text: string, where: 'host' | 'path'): string {
  const bad = /%(?![0-9a-fA-F]{2}).{0,2}/.exec(text)?.[0]
  if (bad !== undefined) throw new UrlError(`invalid URL escape ${quoted(bad)}`)
  if (where === 'host') {
    const ascii = /%(?!25)[0-7][0-9a-fA-F]/.exec(text)?.[0]
    if (ascii !== undefined) throw new UrlError(`invalid URL escape ${quoted(ascii)}`)
    const char = /[ "<>\\^`{|}]/.exec(text)?.[0]
    if (char !== undefined && !'"<>'.includes(char)) throw new UrlError(`invalid character ${quoted(char)} in host name`)
  }
  return decoded(text)
}

function decoded(text: string): string {
  if (!text.includes('%')) return text
  const bytes: number[] = []
  for (const [, hex, plain] of text.matchAll(/%([0-9a-fA-F]{2})|([^%]+|%)/g))
    bytes.push(...(hex === undefined ? new TextEncoder().encode(plain) : [Number.parseInt(hex, 16)]))
  return new TextDecoder().decode(Uint8Array.from(bytes))
}

/** Returns the path unchanged if it is a valid encoding, and re-encodes it otherwise. */
function escapedPath(path: string): string {
  const plain = unescaped(path, 'path')
  if (/^[A-Za-z0-9\-._~!$&'()*+,;=:@/[\]%]*$/.test(path)) return path
  return [...new TextEncoder().encode(plain)]
    .map((byte) => {
      const char = String.fromCharCode(byte)
      return /[A-Za-z0-9\-._~$&+,/:;=@]/.test(char) ? char : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`
    })
    .join('')
}

/** Returns the query values by name, skipping malformed pairs. */
export function queryOf({ query }: GoUrl): Map<string, string[]> {
  const values = new Map<string, string[]>()
  for (const pair of query.split('&')) {
    if (pair === '' || pair.includes(';') || /%(?![0-9a-fA-F]{2})/.test(pair)) continue
    const sign = pair.indexOf('=')
    const [name, value] = sign < 0 ? [pair, ''] : [pair.slice(0, sign), pair.slice(sign + 1)]
    const key = decoded(name.replaceAll('+', ' '))
    values.set(key, [...(values.get(key) ?? []), decoded(value.replaceAll('+', ' '))])
  }
  return values
}
