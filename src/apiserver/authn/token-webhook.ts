/**
 * Asks another server about bearer tokens (authentication.k8s.io/v1 TokenReview; apiserver/plugin/pkg/authenticator/token/
 * webhook). Answers are remembered for a while, by a hash of the token; what is no answer is tried again and not remembered.
 */
import type { Clock } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import type { Logger } from '../../base/log.js'
import { askReview } from '../egress/review-endpoint.js'
import type { Crypto } from '../ports/crypto.js'
import type { Outbound } from '../ports/outbound.js'
import type { TokenAuthenticator } from './chain.js'
import type { TokenVerdict } from './jwt.js'
import type { TokenWebhookSettings } from './protocol.js'

const rememberedMax = 4096
const timeoutMs = 30_000

export interface TokenWebhookOptions {
  readonly settings: TokenWebhookSettings
  readonly clock: Clock
  readonly log: Logger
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

export function createTokenWebhook({ settings, clock, log, crypto, outbound }: TokenWebhookOptions): TokenAuthenticator {
  const remembered = new Map<string, { readonly until: number; readonly verdict: TokenVerdict | string | undefined }>()

  async function ask(token: string, audiences: readonly string[]): Promise<Review | undefined> {
    const review = {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenReview',
      metadata: { creationTimestamp: null },
      spec: { token, audiences },
    }
    return askReview<Review>(review, { endpoint: settings.endpoint, timeoutMs, clock, outbound }).catch((error: unknown) => {
      log.warn('Token webhook failed', { error: messageOf(error) })
      return undefined
    })
  }

  return async (token, audiences) => {
    const key = crypto.sha512(JSON.stringify([token, audiences]))
    const now = clock.monotonic()
    const known = remembered.get(key)
    if (known && known.until > now) return known.verdict
    remembered.delete(key)
    const review = await ask(token, audiences)
    if (!review) return 'the token webhook did not respond'
    const verdict = verdictOf(review, audiences)
    if (settings.cacheMs > 0) {
      if (remembered.size >= rememberedMax) remembered.delete(remembered.keys().next().value as string)
      remembered.set(key, { until: now + settings.cacheMs, verdict })
    }
    return verdict
  }
}

function verdictOf({ status }: Review, asked: readonly string[]): TokenVerdict | string | undefined {
  if (status?.error) return status.error
  if (!status?.authenticated || !status.user) return undefined
  const { username = '', uid, groups = [], extra } = status.user
  // A webhook that knows no audiences speaks for those it was asked for.
  const audiences = status.audiences?.length ? asked.filter((one) => status.audiences?.includes(one)) : asked
  if (asked.length > 0 && audiences.length === 0) return 'the token webhook knows the token for other audiences'
  return { user: { name: username, ...(uid ? { uid } : {}), groups, ...(extra ? { extra } : {}) }, audiences }
}
