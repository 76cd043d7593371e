/**
 * The authenticator chain. It tries front-proxy headers, the client certificate, and then the bearer token (static, bootstrap, service
 * account, OIDC, webhook). The first match wins. A request without credentials is anonymous. A request with invalid credentials gets a 401
 * and is never treated as anonymous.
 */

import type { Clock } from '../../../base/clock.js'
import type { Metrics } from '../../../base/metrics.js'
import type { Gates } from '../../api/gates/history.js'
import { authenticated } from '../../api/meta/authenticated-user.js'
import { unauthorized } from '../../api/meta/status.js'
import type { ClientCertificate } from '../../http/listener.js'
import type { User } from '../pipeline/request.js'
import type { Claims, Crypto } from '../ports/crypto.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { userOfBootstrapToken } from './bootstrap-token.js'
import { userOfCertificate } from './certificate.js'
import { isFrontProxy, userOfFrontProxy } from './front-proxy.js'
import type { TokenVerdict } from './jwt.js'
import type { FrontProxySettings, StaticToken } from './protocol.js'
import type { SecretTokens } from './secret-tokens.js'
import { authenticateServiceAccount } from './service-account.js'
import { anonymousUser } from './user.js'

export type { StaticToken } from './protocol.js'

/** Authenticates one type of token. Returns a string if the token is invalid, and undefined if it is of another type. */
export type TokenAuthenticator = (token: string, audiences: readonly string[]) => Promise<TokenVerdict | string | undefined>

export interface AuthenticatorOptions extends Gates {
  readonly metrics: Metrics
  readonly clock: Clock
  readonly crypto: Crypto
  readonly lookup: Lookup
  readonly secretTokens: SecretTokens
  readonly staticTokens: readonly StaticToken[]
  /** The `iss` claim of service account tokens. */
  readonly issuer: string
  /** Earlier issuers whose tokens are still accepted. */
  readonly formerIssuers?: readonly string[]
  /** Whether to accept bootstrap tokens. Default: true. */
  readonly bootstrapTokens?: boolean
  /** Tried in order when no built-in authenticator accepts a token. */
  readonly others?: readonly TokenAuthenticator[]
  readonly frontProxy?: FrontProxySettings | undefined
  /** The API server's own audiences (--api-audiences). */
  readonly audiences: readonly string[]
  /** Whether anonymous requests are allowed, or the paths on which they are. */
  readonly anonymous: boolean | readonly string[]
}

interface Credentials {
  /** Includes the query. */
  readonly url: string
  readonly certificate?: ClientCertificate | 'untrusted' | undefined
  readonly headers: Readonly<Record<string, string>>
  values(name: string): readonly string[]
}

export interface Authenticator {
  /** Throws ApiError 401. Returns a promise only for a bearer token, so that certificate requests stay synchronous. */
  authenticate(credentials: Credentials): User | Promise<User>
  /** Implements TokenReview. Returns the token's user or an error message. Empty `audiences` means the server's own. */
  review(token: string, audiences: readonly string[]): Promise<TokenVerdict | string>
}

/** The size of the cache of verified signatures. Claims are still checked on every request. */
const verifiedTokensMax = 1024
/** Histogram buckets in seconds: 0, 30 minutes, 1, 2, 6 and 12 hours, and 1, 2, 4, 7, 30, 90, 180 and 360 days. */
const lifetimeBuckets = [0, 0.5, 1, 2, 6, 12, 24, 48, 96, 168, 720, 2160, 4320, 8640].map((hours) => hours * 3600)
const bearerProtocol = 'base64url.bearer.authorization.k8s.io.'

export function createAuthenticator(options: AuthenticatorOptions): Authenticator {
  const crypto = withSignatureCache(options.crypto)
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
      lifetimeBuckets,
    )
    .series({})

  async function review(token: string, requested: readonly string[]): Promise<TokenVerdict | string> {
    const audiences = requested.length > 0 ? requested : options.audiences
    const shared = audiences.filter((one) => options.audiences.includes(one))
    const known =
      options.staticTokens.find((one) => crypto.sameSecret(one.token, token))?.user ??
      (bootstrapTokens ? await userOfBootstrapToken(token, { ...options, crypto }) : undefined)
    if (known) return shared.length > 0 ? { user: authenticated(known), audiences: shared } : 'invalid bearer token'
    const verdict = await authenticateServiceAccount(token, audiences, serviceAccounts)
    if (verdict && typeof verdict !== 'string') return { user: authenticated(verdict.user), audiences: verdict.audiences }
    let failure = verdict
    for (const authenticateToken of others) {
      const other = await authenticateToken(token, audiences)
      if (other && typeof other !== 'string') return { user: authenticated(other.user), audiences: other.audiences }
      failure = other ?? failure
    }
    return failure ?? 'invalid bearer token'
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
      const proxiedUser = frontProxy && userOfFrontProxy(credentials, frontProxy)
      if (proxiedUser) return authenticated(proxiedUser)
      const user = certificate && certificate !== 'untrusted' ? userOfCertificate(certificate, options) : undefined
      if (user) {
        certificateSeconds.observe(((certificate as ClientCertificate).expiresAt - options.clock.now()) / 1000)
        return user
      }
      const token = bearerToken(headers)
      if (token !== undefined) return userOfToken(token)
      if (isRefused(certificate, frontProxy) || !mayBeAnonymous(credentials.url, options.anonymous)) throw unauthorized()
      return anonymousUser
    },
  }
}

/** For a certificate that gave no user. Its client is anonymous only if it has no name, and neither CA has refused it. */
function isRefused(certificate: ClientCertificate | 'untrusted' | undefined, frontProxy: FrontProxySettings | undefined): boolean {
  if (typeof certificate !== 'object') return certificate === 'untrusted'
  if (certificate.commonName !== '' || certificate.signedFor === 'proxy') return true
  return frontProxy !== undefined && !isFrontProxy(certificate, frontProxy)
}

function mayBeAnonymous(url: string, allowed: AuthenticatorOptions['anonymous']): boolean {
  return typeof allowed === 'boolean' ? allowed : allowed.includes(url.split('?', 1)[0] ?? '')
}

/** Reads the token from the Authorization header, or from the WebSocket subprotocol, which browsers use because they cannot set headers. */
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

function withSignatureCache(crypto: Crypto): Crypto {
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
