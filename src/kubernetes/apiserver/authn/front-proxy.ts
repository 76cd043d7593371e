/**
 * Authenticates users from the request headers of a front proxy. The headers are trusted only if the front-proxy CA signed the proxy's
 * client certificate and its name is allowed (authentication/request/headerrequest).
 */

import { getOwn, put } from '../../../base/records.js'
import type { ClientCertificate } from '../../http/listener.js'
import type { User } from '../pipeline/request.js'
import type { FrontProxySettings } from './protocol.js'

export interface ProxiedRequest {
  readonly certificate?: ClientCertificate | 'untrusted' | undefined
  readonly headers: Readonly<Record<string, string>>
  values(name: string): readonly string[]
}

export const isFrontProxy = ({ signedFor, commonName }: ClientCertificate, { allowedNames }: FrontProxySettings): boolean =>
  signedFor !== undefined && (allowedNames.length === 0 || allowedNames.includes(commonName))

/** Returns undefined if the request is not from a trusted proxy or has no username header. */
export function userOfFrontProxy(request: ProxiedRequest, settings: FrontProxySettings): User | undefined {
  const { certificate, headers } = request
  const values = (name: string): readonly string[] => request.values(name)
  if (typeof certificate !== 'object' || !isFrontProxy(certificate, settings)) return undefined
  const first = (names: readonly string[]): string => names.map((name) => headers[name]?.trim() ?? '').find((value) => value !== '') ?? ''
  const name = first(settings.usernameHeaders)
  if (name === '') return undefined
  const uid = first(settings.uidHeaders)
  const groups = settings.groupHeaders.flatMap((header) => (headers[header] === undefined ? [] : values(header))).filter(Boolean)
  const extra = extraOf(headers, values, settings.extraHeaderPrefixes)
  return { name, ...(uid === '' ? {} : { uid }), groups, ...(extra ? { extra } : {}) }
}

function extraOf(
  headers: ProxiedRequest['headers'],
  values: ProxiedRequest['values'],
  prefixes: readonly string[],
): Record<string, readonly string[]> | undefined {
  let extra: Record<string, readonly string[]> | undefined
  for (const header of Object.keys(headers))
    for (const prefix of prefixes) {
      if (!header.startsWith(prefix)) continue
      const key = unescaped(header.slice(prefix.length))
      extra ??= {}
      put(extra, key, [...(getOwn(extra, key) ?? []), ...values(header)])
    }
  return extra
}

/** Keys are percent-encoded, because header names cannot hold every character. */
function unescaped(key: string): string {
  try {
    return decodeURIComponent(key)
  } catch {
    return key
  }
}
