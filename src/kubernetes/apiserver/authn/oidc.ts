/**
 * Authenticates OIDC ID tokens (OpenID Connect Core 1.0 §2, Discovery 1.0; plugin/pkg/authenticator/token/oidc). The issuer's keys are
 * fetched for the first token, and again when a signature does not verify. Distributed claims are not supported. claims.ts maps the claims
 * to a user.
 */
import type { Clock } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import type { Logger } from '../../../base/log.js'
import type { Claims, Crypto, JsonWebKey } from '../ports/crypto.js'
import type { Outbound } from '../ports/outbound.js'
import type { TokenAuthenticator } from './chain.js'
import { userOfClaims } from './claims.js'
import { issuerOf } from './jwt.js'
import type { JwtAuthenticator, RemoteEndpoint } from './protocol.js'

const timeoutMs = 10_000
/** The minimum interval between key fetches, so that bad tokens cannot flood the issuer. */
const refreshMsMin = 1_000

export interface OidcOptions {
  readonly settings: JwtAuthenticator
  readonly clock: Clock
  readonly log: Logger
  readonly crypto: Pick<Crypto, 'verifyWith'>
  readonly outbound: Outbound
}

export function createOidc({ settings, clock, log, crypto, outbound }: OidcOptions): TokenAuthenticator {
  const { url: issuerUrl, certificateAuthority: ca, discoveryURL } = settings.issuer
  const discovery = discoveryURL || `${issuerUrl.replace(/\/$/, '')}/.well-known/openid-configuration`
  const userOf = userOfClaims(settings)
  let keys: readonly JsonWebKey[] = []
  let fetchedAt = Number.NEGATIVE_INFINITY
  let fetching: Promise<void> | undefined
  const endpoints = new Map<string, RemoteEndpoint>()

  async function get(url: string): Promise<Readonly<Record<string, unknown>>> {
    let endpoint = endpoints.get(url)
    if (!endpoint) endpoints.set(url, (endpoint = { url, ...(ca ? { ca } : {}) }))
    const { status, body } = await outbound.request(endpoint, { method: 'GET', timeoutMs })
    if (status !== 200) throw new Error(`${url} responded with status ${status}`)
    return JSON.parse(body) as Record<string, unknown>
  }

  async function fetchKeys(): Promise<void> {
    const { issuer, jwks_uri } = await get(discovery)
    if (issuer !== issuerUrl)
      throw new Error(`oidc: issuer did not match the issuer returned by provider, expected "${issuerUrl}" got ${JSON.stringify(issuer)}`)
    if (typeof jwks_uri !== 'string') throw new Error('the discovery document has no jwks_uri')
    const { keys: found } = await get(jwks_uri)
    keys = Array.isArray(found) ? (found as JsonWebKey[]) : []
  }

  /** Concurrent callers share one fetch. */
  function refresh(): Promise<void> {
    if (fetching) return fetching
    if (clock.monotonic() - fetchedAt < refreshMsMin) return Promise.resolve()
    fetching = fetchKeys()
      .catch((error: unknown) => log.warn("The OpenID issuer's keys could not be fetched", { issuer: issuerUrl, error: messageOf(error) }))
      .finally(() => {
        fetchedAt = clock.monotonic()
        fetching = undefined
      })
    return fetching
  }

  const verify = async (token: string): Promise<Claims | undefined> => crypto.verifyWith?.(token, keys, settings.signingAlgorithms)

  return async (token, audiences) => {
    if (issuerOf(token) !== issuerUrl) return undefined
    let claims = await verify(token)
    if (!claims) {
      await refresh()
      claims = await verify(token)
    }
    if (!claims) return 'oidc: verify token: failed to verify id token signature'
    const user = userOf(claims, clock.now() / 1000)
    return typeof user === 'string' ? user : { user, audiences }
  }
}
