/**
 * ID tokens of an OpenID issuer (OpenID Connect Core 1.0 §2, Discovery 1.0; plugin/pkg/authenticator/token/oidc). The
 * issuer's keys are fetched when the first token comes, and again when one names a key that is not known. Claims that are
 * kept elsewhere (distributed claims) are not fetched. What claims mean is claims.ts's.
 */
import type { Clock } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import type { Logger } from '../../base/log.js'
import type { Claims, Crypto, JsonWebKey } from '../ports/crypto.js'
import type { Outbound } from '../ports/outbound.js'
import type { TokenAuthenticator } from './chain.js'
import { userOfClaims } from './claims.js'
import { issuerOf } from './jwt.js'
import type { JwtAuthenticator, RemoteEndpoint } from './protocol.js'

const timeoutMs = 10_000
/** Keys are not asked for more often than this, whatever tokens name. */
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
  let askedAt = Number.NEGATIVE_INFINITY
  let asking: Promise<void> | undefined
  const endpoints = new Map<string, RemoteEndpoint>()

  async function get(url: string): Promise<Readonly<Record<string, unknown>>> {
    let endpoint = endpoints.get(url)
    if (!endpoint) endpoints.set(url, (endpoint = { url, ...(ca ? { ca } : {}) }))
    const { status, body } = await outbound.request(endpoint, { method: 'GET', timeoutMs })
    if (status !== 200) throw new Error(`${url} answers ${status}`)
    return JSON.parse(body) as Record<string, unknown>
  }

  async function fetchKeys(): Promise<void> {
    const { issuer, jwks_uri } = await get(discovery)
    if (issuer !== issuerUrl)
      throw new Error(`oidc: issuer did not match the issuer returned by provider, expected "${issuerUrl}" got ${JSON.stringify(issuer)}`)
    if (typeof jwks_uri !== 'string') throw new Error('the provider names no jwks_uri')
    const { keys: found } = await get(jwks_uri)
    keys = Array.isArray(found) ? (found as JsonWebKey[]) : []
  }

  /** Callers at the same time share one round. */
  function refresh(): Promise<void> {
    if (asking) return asking
    if (clock.monotonic() - askedAt < refreshMsMin) return Promise.resolve()
    asking = fetchKeys()
      .catch((error: unknown) => log.warn("The OpenID issuer's keys could not be fetched", { issuer: issuerUrl, error: messageOf(error) }))
      .finally(() => {
        askedAt = clock.monotonic()
        asking = undefined
      })
    return asking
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
