/**
 * Authenticates legacy service account tokens, which are stored in a Secret and have no expiry or audience (pkg/serviceaccount/legacy.go).
 * Troupe does not issue them, but accepts one from an earlier cluster while its Secret holds it.
 */

import type { Clock } from '../../../base/clock.js'
import type { KubeObject } from '../../api/meta/object.js'
import type { Claims, Crypto } from '../ports/crypto.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { isLive, type TokenVerdict } from './jwt.js'
import type { SecretTokens } from './secret-tokens.js'
import { serviceAccountGroups, serviceAccountUserName } from './user.js'

export const legacyIssuer = 'kubernetes/serviceaccount'
const claim = (claims: Claims, name: string): string => {
  const value = claims[`kubernetes.io/serviceaccount/${name}`]
  return typeof value === 'string' ? value : ''
}

export interface LegacyOptions {
  readonly clock: Clock
  readonly crypto: Crypto
  readonly lookup: Lookup
  readonly secretTokens: SecretTokens
}

/** Returns an error message if the token is invalid. */
export async function authenticateLegacyToken(
  token: string,
  audiences: readonly string[],
  { clock, crypto, lookup, secretTokens }: LegacyOptions,
): Promise<TokenVerdict | string> {
  const claims = await crypto.verify(token)
  if (!claims) return 'invalid bearer token'
  const namespace = claim(claims, 'namespace')
  const secretName = claim(claims, 'secret.name')
  const account = claim(claims, 'service-account.name')
  const uid = claim(claims, 'service-account.uid')
  if (namespace === '') return 'namespace claim is missing'
  if (secretName === '') return 'secretName claim is missing'
  if (account === '') return 'serviceAccountName claim is missing'
  if (uid === '') return 'serviceAccountUID claim is missing'
  if (claims.sub !== serviceAccountUserName(namespace, account)) return 'sub claim is invalid'
  const secretOf = (): KubeObject | undefined => lookup.get({ group: '', resource: 'secrets' }, namespace, secretName)
  const problem = (): string | undefined => {
    const secret = secretOf()
    if (!secret || secret.metadata.deletionTimestamp) return 'Token has been invalidated'
    const held = (secret.data as Readonly<Record<string, string>> | undefined)?.token ?? ''
    if (!crypto.sameSecret(decode(held), token)) return "Token does not match server's copy"
    const found = lookup.get({ group: '', resource: 'serviceaccounts' }, namespace, account)
    return isLive(found, uid, clock.now()) ? undefined : `ServiceAccount ${namespace}/${account} has been deleted`
  }
  if (problem() !== undefined) await lookup.refresh()
  const secret = secretOf()
  const why = problem() ?? (secret && secretTokens.use(secret, account))
  if (why !== undefined) return why
  return { user: { name: serviceAccountUserName(namespace, account), uid, groups: serviceAccountGroups(namespace) }, audiences }
}

function decode(base64: string): string {
  try {
    return atob(base64)
  } catch {
    return ''
  }
}
