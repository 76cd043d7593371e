/**
 * A proxy in front of the server has found out who asks, and says so in headers. It is believed when its own certificate is
 * vouched for by the CA of front proxies and bears an allowed name (authentication/request/headerrequest).
 */

import { getOwn, put } from '../../base/records.js'
import type { ClientCertificate } from '../../http/listener.js'
import type { User } from '../pipeline/request.js'
import type { FrontProxySettings } from './protocol.js'

export interface Spoken {
  readonly certificate?: ClientCertificate | 'untrusted' | undefined
  readonly headers: Readonly<Record<string, string>>
  values(name: string): readonly string[]
}

/** The user that a trusted proxy names; undefined for a request that does not come through one, or names nobody. */
export function userOfFrontProxy(spoken: Spoken, settings: FrontProxySettings): User | undefined {
  const { certificate, headers } = spoken
  const values = (name: string): readonly string[] => spoken.values(name)
  if (!certificate || certificate === 'untrusted' || certificate.vouchedFor === undefined) return undefined
  if (settings.allowedNames.length > 0 && !settings.allowedNames.includes(certificate.commonName)) return undefined
  const first = (names: readonly string[]): string => names.map((name) => headers[name]?.trim() ?? '').find((value) => value !== '') ?? ''
  const name = first(settings.usernameHeaders)
  if (name === '') return undefined
  const uid = first(settings.uidHeaders)
  const groups = settings.groupHeaders.flatMap((header) => (headers[header] === undefined ? [] : values(header)))
  const extra = extraOf(headers, values, settings.extraHeaderPrefixes)
  return { name, ...(uid === '' ? {} : { uid }), groups, ...(extra ? { extra } : {}) }
}

function extraOf(
  headers: Spoken['headers'],
  values: Spoken['values'],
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

/** Keys are percent-encoded where a header's name could not have them. */
function unescaped(key: string): string {
  try {
    return decodeURIComponent(key)
  } catch {
    return key
  }
}
