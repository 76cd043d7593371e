/**
 * Authenticates bearer tokens by sending an authentication.k8s.io/v1 TokenReview to a webhook
 * (apiserver/plugin/pkg/authenticator/token/webhook). Responses are cached by a hash of the token. Failed calls are retried and not cached.
 */
import type { Clock } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import type { Logger } from '../../../base/log.js'
import { forgetful, type Resets } from '../../../kernel/resets.js'
import { postReview } from '../egress/review-endpoint.js'
import type { Crypto } from '../ports/crypto.js'
import type { Outbound } from '../ports/outbound.js'
import type { TokenAuthenticator } from './chain.js'
import type { TokenVerdict } from './jwt.js'
import type { TokenWebhookSettings } from './protocol.js'

const maxCacheEntries = 4096
const timeoutMs = 30_000

export interface TokenWebhookOptions {
  readonly settings: TokenWebhookSettings
  readonly clock: Clock
  readonly log: Logger
  readonly resets: Resets
  readonly crypto: Pick<Crypto, 'sha512'>
  readonly outbound: Outbound
}

interface Review {
  readonly status?: {
    readonly authenticated?: boolean
    readonly user?: {
      readonly username?: string
      readonly uid?: string
      readonly groups?: readonly string[]
      readonly extra?: Readonly<Record<string, readonly string[]>>
    }
    readonly audiences?: readonly string[]
    readonly error?: string
  }
}

export function createTokenWebhook({ settings, clock, log, resets, crypto, outbound }: TokenWebhookOptions): TokenAuthenticator {
  const currentCache = forgetful(
    resets,
    () => new Map<string, { readonly until: number; readonly verdict: TokenVerdict | string | undefined }>(),
  )

  async function callWebhook(token: string, audiences: readonly string[]): Promise<Review | undefined> {
    const review = {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenReview',
      metadata: { creationTimestamp: null },
      spec: { token, audiences },
    }
    return postReview<Review>(review, { endpoint: settings.endpoint, timeoutMs, clock, outbound }).catch((error: unknown) => {
      log.warn('Token webhook failed', { error: messageOf(error) })
      return undefined
    })
  }

  return async (token, audiences) => {
    const key = crypto.sha512(JSON.stringify([token, audiences]))
    const now = clock.monotonic()
    const cache = currentCache()
    const cached = cache.get(key)
    if (cached && cached.until > now) return cached.verdict
    cache.delete(key)
    const review = await callWebhook(token, audiences)
    if (!review) return 'the token webhook did not respond'
    const verdict = verdictOf(review, audiences)
    if (settings.cacheMs > 0) {
      if (cache.size >= maxCacheEntries) cache.delete(cache.keys().next().value as string)
      cache.set(key, { until: now + settings.cacheMs, verdict })
    }
    return verdict
  }
}

function verdictOf({ status }: Review, requested: readonly string[]): TokenVerdict | string | undefined {
  if (status?.error) return status.error
  if (!status?.authenticated || !status.user) return undefined
  const { username = '', uid, groups = [], extra } = status.user
  // A response without audiences is valid for all the requested ones.
  const audiences = status.audiences?.length ? requested.filter((one) => status.audiences?.includes(one)) : requested
  if (requested.length > 0 && audiences.length === 0) return 'the token webhook accepts the token only for other audiences'
  return { user: { name: username, ...(uid ? { uid } : {}), groups, ...(extra ? { extra } : {}) }, audiences }
}
