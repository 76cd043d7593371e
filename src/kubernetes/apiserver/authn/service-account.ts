/**
 * Validates the tokens from token-issuer.ts: signature, validity period, issuer and audience. The service account and any bound object must
 * still exist with the same UID (pkg/serviceaccount/claims.go, KEP-1205).
 */

import type { Clock } from '../../../base/clock.js'
import { credentialIdKey } from '../../api/meta/authenticated-user.js'
import type { User } from '../pipeline/request.js'
import type { Claims, Crypto } from '../ports/crypto.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { isLive, issuerOf, type TokenVerdict } from './jwt.js'
import { authenticateLegacyToken, legacyIssuer } from './legacy-token.js'
import type { SecretTokens } from './secret-tokens.js'
import { serviceAccountGroups, serviceAccountUserName } from './user.js'

/** As upstream, for a clock that is behind the issuer's or has been set back. */
const leewaySeconds = 60

export interface ServiceAccountOptions {
  readonly clock: Clock
  readonly crypto: Crypto
  readonly lookup: Lookup
  /** The accepted `iss` values. */
  readonly issuers: readonly string[]
  readonly secretTokens: SecretTokens
}

/** An object reference in the 'kubernetes.io' claim. */
interface Reference {
  readonly name: string
  readonly uid: string
}

interface PrivateClaims {
  readonly namespace: string
  readonly serviceAccount: Reference
  readonly pod: Reference | undefined
  readonly secret: Reference | undefined
  readonly node: Reference | undefined
}

/** Returns an error message if the token is invalid, and undefined if it is not a service account token. */
export async function authenticateServiceAccount(
  token: string,
  audiences: readonly string[],
  { clock, crypto, lookup, issuers, secretTokens }: ServiceAccountOptions,
): Promise<TokenVerdict | string | undefined> {
  const issuer = issuerOf(token)
  if (issuer === legacyIssuer) return authenticateLegacyToken(token, audiences, { clock, crypto, lookup, secretTokens })
  if (issuer === undefined || !issuers.includes(issuer)) return undefined
  const claims = await crypto.verify(token)
  if (!claims) return 'invalid bearer token'
  const now = clock.now() / 1000
  if (typeof claims.exp !== 'number' || claims.exp <= now) return 'service account token has expired'
  if (typeof claims.nbf === 'number' && claims.nbf > now + leewaySeconds) return 'service account token is not valid yet'
  const aud = stringsOf(claims.aud)
  const shared = audiences.filter((one) => aud.includes(one))
  if (shared.length === 0) return `token audiences ${JSON.stringify(aud)} is invalid for the target audiences ${JSON.stringify(audiences)}`
  const held = privateClaims(claims)
  if (!held || claims.sub !== serviceAccountUserName(held.namespace, held.serviceAccount.name)) return 'invalid bearer token'
  let problem = problemOf(held, lookup, clock.now())
  if (problem) {
    await lookup.refresh()
    problem = problemOf(held, lookup, clock.now())
  }
  const secret = held.secret && lookup.get({ group: '', resource: 'secrets' }, held.namespace, held.secret.name)
  problem ??= secret && secretTokens.use(secret, held.serviceAccount.name)
  return problem ?? { user: userOf(held, claims), audiences: shared }
}

function problemOf({ namespace, serviceAccount, pod, secret, node }: PrivateClaims, lookup: Lookup, now: number): string | undefined {
  const live = (resource: string, at: string, { name, uid }: Reference): boolean =>
    isLive(lookup.get({ group: '', resource }, at, name), uid, now)
  if (!live('serviceaccounts', namespace, serviceAccount)) return `service account ${namespace}/${serviceAccount.name} has been deleted`
  if (secret && !live('secrets', namespace, secret)) return 'service account token has been invalidated'
  if (pod && !live('pods', namespace, pod)) return 'service account token has been invalidated'
  if (node && !pod && !live('nodes', '', node)) return 'service account token has been invalidated'
  return undefined
}

function userOf({ namespace, serviceAccount, pod, node }: PrivateClaims, claims: Claims): User {
  const extra: Record<string, readonly string[]> = {}
  if (typeof claims.jti === 'string') extra[credentialIdKey] = [`JTI=${claims.jti}`]
  if (node) {
    extra['authentication.kubernetes.io/node-name'] = [node.name]
    extra['authentication.kubernetes.io/node-uid'] = [node.uid]
  }
  if (pod) {
    extra['authentication.kubernetes.io/pod-name'] = [pod.name]
    extra['authentication.kubernetes.io/pod-uid'] = [pod.uid]
  }
  return {
    name: serviceAccountUserName(namespace, serviceAccount.name),
    uid: serviceAccount.uid,
    groups: serviceAccountGroups(namespace),
    extra,
  }
}

function privateClaims(claims: Claims): PrivateClaims | undefined {
  const held = claims['kubernetes.io'] as Record<string, unknown> | undefined
  const serviceAccount = reference(held?.serviceaccount)
  if (!held || typeof held.namespace !== 'string' || !serviceAccount) return undefined
  return { namespace: held.namespace, serviceAccount, pod: reference(held.pod), secret: reference(held.secret), node: reference(held.node) }
}

function reference(value: unknown): Reference | undefined {
  const { name, uid } = (value ?? {}) as { name?: unknown; uid?: unknown }
  return typeof name === 'string' && typeof uid === 'string' ? { name, uid } : undefined
}

function stringsOf(value: unknown): readonly string[] {
  if (typeof value === 'string') return [value]
  return Array.isArray(value) ? value.filter((one): one is string => typeof one === 'string') : []
}
