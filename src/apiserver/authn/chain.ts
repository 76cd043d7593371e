/**
 * Who is asking: the first authenticator that knows the credentials answers. A front proxy's headers, certificate, then
 * bearer token (static, bootstrap, service account, OpenID, webhook), then anonymous. Credentials that nobody knows are a
 * 401, never anonymous.
 */

import { unauthorized } from '../../api/meta/status.js'
import type { Clock } from '../../base/clock.js'
import type { ClientCertificate } from '../../http/listener.js'
import type { Metrics } from '../../telemetry/metrics.js'
import type { User } from '../pipeline/request.js'
import type { Claims, Crypto } from '../ports/crypto.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { userOfBootstrapToken } from './bootstrap-token.js'
import { userOfCertificate } from './certificate.js'
import { userOfFrontProxy } from './front-proxy.js'
import type { TokenVerdict } from './jwt.js'
import type { FrontProxySettings, StaticToken } from './protocol.js'
import type { SecretTokens } from './secret-tokens.js'
import { authenticateServiceAccount } from './service-account.js'
import { anonymousUser, authenticated } from './user.js'

export type { StaticToken } from './protocol.js'

/** Judges tokens of one more kind. A string is why one does not count; undefined means that it is no such token. */
export type TokenAuthenticator = (token: string, audiences: readonly string[]) => Promise<TokenVerdict | string | undefined>

export interface AuthenticatorOptions {
  readonly metrics: Metrics
  readonly clock: Clock
  readonly crypto: Crypto
  readonly lookup: Lookup
  readonly secretTokens: SecretTokens
  readonly staticTokens: readonly StaticToken[]
  /** The iss of service-account tokens. */
  readonly issuer: string
  /** Other issuers whose tokens the keys may have signed. */
  readonly formerIssuers?: readonly string[]
  /** Whether bootstrap tokens count; default true. */
  readonly bootstrapTokens?: boolean
  /** Asked in order about tokens that nobody else knows. */
  readonly others?: readonly TokenAuthenticator[]
  readonly frontProxy?: FrontProxySettings | undefined
  /** Audiences that the API server answers to. */
  readonly audiences: readonly string[]
  /** Whether, or for which paths, requests without credentials are let in. */
  readonly anonymous: boolean | readonly string[]
}

interface Credentials {
  /** With its query. */
  readonly url: string
  readonly certificate?: ClientCertificate | 'untrusted' | undefined
  readonly headers: Readonly<Record<string, string>>
  values(name: string): readonly string[]
}

export interface Authenticator {
  /** Throws ApiError 401. A promise only when a token must be looked into, so that the usual case costs nothing. */
  authenticate(credentials: Credentials): User | Promise<User>
  /** For TokenReview: the user of a token for these audiences (empty: the server's own), or why there is none. */
  review(token: string, audiences: readonly string[]): Promise<TokenVerdict | string>
}

/** Signatures that were found good; a signature does not go bad, so only its claims are judged again. */
const verifiedTokensMax = 1024
/** In seconds: nothing, half an hour, 1, 2, 6 and 12 hours, 1, 2, 4, 7, 30, 90, 180 and 360 days. */
const lifetimes = [0, 0.5, 1, 2, 6, 12, 24, 48, 96, 168, 720, 2160, 4320, 8640].map((hours) => hours * 3600)
const bearerProtocol = 'base64url.bearer.authorization.k8s.io.'

export function createAuthenticator(options: AuthenticatorOptions): Authenticator {
  const crypto = rememberVerified(options.crypto)
  const serviceAccounts = {
    clock: options.clock,
    crypto,
    lookup: options.lookup,
    secretTokens: options.secretTokens,
    issuers: [options.issuer, ...(options.formerIssuers ?? [])],
  }
  const { bootstrapTokens = true, others = [], frontProxy } = options
  const certificateSeconds = options.metrics
    .histogram(
      'apiserver_client_certificate_expiration_seconds',
      'Distribution of the remaining lifetime on the certificate used to authenticate a request.',
      lifetimes,
    )
    .series({})

  async function review(token: string, requested: readonly string[]): Promise<TokenVerdict | string> {
    const audiences = requested.length > 0 ? requested : options.audiences
    const shared = audiences.filter((one) => options.audiences.includes(one))
    const known =
      options.staticTokens.find((one) => crypto.sameSecret(one.token, token))?.user ??
      (bootstrapTokens ? userOfBootstrapToken(token, { ...options, crypto }) : undefined)
    if (known) return shared.length > 0 ? { user: authenticated(known), audiences: shared } : 'invalid bearer token'
    const verdict = await authenticateServiceAccount(token, audiences, serviceAccounts)
    if (verdict && typeof verdict !== 'string') return { user: authenticated(verdict.user), audiences: verdict.audiences }
    let why = verdict
    for (const judge of others) {
      const other = await judge(token, audiences)
      if (other && typeof other !== 'string') return { user: authenticated(other.user), audiences: other.audiences }
      why = other ?? why
    }
    return why ?? 'invalid bearer token'
  }

  async function userOfToken(token: string): Promise<User> {
    const verdict = await review(token, options.audiences)
    if (typeof verdict === 'string') throw unauthorized()
    return verdict.user
  }

  return {
    review,
    authenticate(credentials) {
      const { certificate, headers } = credentials
      const spokenFor = frontProxy && userOfFrontProxy(credentials, frontProxy)
      if (spokenFor) return authenticated(spokenFor)
      const user = certificate && certificate !== 'untrusted' ? userOfCertificate(certificate) : undefined
      if (user) {
        certificateSeconds.observe(((certificate as ClientCertificate).expiresAt - options.clock.now()) / 1000)
        return user
      }
      const token = bearerToken(headers)
      if (token !== undefined) return userOfToken(token)
      if (certificate === 'untrusted' || !mayBeAnonymous(credentials.url, options.anonymous)) throw unauthorized()
      return anonymousUser
    },
  }
}

function mayBeAnonymous(url: string, allowed: AuthenticatorOptions['anonymous']): boolean {
  return typeof allowed === 'boolean' ? allowed : allowed.includes(url.split('?', 1)[0] ?? '')
}

/** The token of an Authorization header, or of the subprotocol that browsers, which cannot set headers, carry it in. */
function bearerToken(headers: Readonly<Record<string, string>>): string | undefined {
  const { authorization } = headers
  if (authorization !== undefined) {
    const [scheme = '', token = ''] = authorization.trim().split(' ')
    if (scheme.toLowerCase() === 'bearer' && token !== '') return token
  }
  const protocols = headers['sec-websocket-protocol']
  if (!protocols?.includes(bearerProtocol)) return undefined
  const protocol =
    protocols
      .split(',')
      .map((one) => one.trim())
      .find((one) => one.startsWith(bearerProtocol)) ?? ''
  try {
    return atob(protocol.slice(bearerProtocol.length).replaceAll('-', '+').replaceAll('_', '/'))
  } catch {
    throw unauthorized()
  }
}

function rememberVerified(crypto: Crypto): Crypto {
  const verified = new Map<string, Claims>()
  return {
    ...crypto,
    async verify(token) {
      const known = verified.get(token)
      if (known) return known
      const claims = await crypto.verify(token)
      if (!claims) return undefined
      if (verified.size >= verifiedTokensMax) verified.delete(verified.keys().next().value as string)
      verified.set(token, claims)
      return claims
    },
  }
}
