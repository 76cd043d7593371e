/**
 * The webhook authorizer sends SubjectAccessReviews to a remote server (apiserver/plugin/pkg/authorizer/webhook). Responses are cached by
 * the whole review spec. A failure is cached only long enough for the waiting request to see it.
 */

import { assert } from '../../../base/assert.js'
import type { Clock } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import type { Logger } from '../../../base/log.js'
import { forgetful, type Resets } from '../../../kernel/resets.js'
import { compileAccessCondition, evaluateAccessConditions } from '../../api/cel/access-review.js'
import type { SubjectAccessReviewSpec, SubjectAccessReviewStatus } from '../../api/types/authorization-v1.js'
import { verdictOfConditions } from '../admission/webhook/match-conditions.js'
import { postReview } from '../egress/review-endpoint.js'
import type { Outbound } from '../ports/outbound.js'
import { reviewSpecOf } from './access-review.js'
import type { Authorizer, Decision } from './authorizer.js'
import { PendingDecision } from './pending-decision.js'
import type { AccessWebhookSettings } from './protocol.js'

const maxCacheEntries = 8192
/** The minimum TTL. The decision that waited for a response runs again and must find it in the cache. */
const minTtlMs = 1_000

export interface AccessWebhookOptions {
  readonly settings: AccessWebhookSettings
  readonly clock: Clock
  readonly log: Logger
  readonly resets: Resets
  readonly outbound: Outbound
}

const noOpinion: Decision = { allowed: false, reason: '' }

export function createAccessWebhook({ settings, clock, log, resets, outbound }: AccessWebhookOptions): Authorizer {
  const { name, version, onError } = settings
  const conditions = settings.conditions.map((text) => {
    const program = compileAccessCondition(text)
    assert(typeof program !== 'string', `conditions were compiled when they were read: ${program}`)
    return program
  })
  const currentCache = forgetful(resets, () => new Map<string, { readonly until: number; readonly decision: Decision }>())
  const inFlight = new Map<string, Promise<void>>()
  const failed = (error: string): Decision => ({ allowed: false, reason: '', error, ...(onError === 'Deny' ? { denied: true } : {}) })

  function cacheDecision(key: string, decision: Decision, ttlMs: number): void {
    const cache = currentCache()
    if (cache.size >= maxCacheEntries) cache.delete(cache.keys().next().value as string)
    cache.set(key, { until: clock.monotonic() + Math.max(ttlMs, minTtlMs), decision })
  }
  async function callWebhook(key: string, spec: SubjectAccessReviewSpec): Promise<void> {
    const apiVersion = `authorization.k8s.io/${version}`
    const review = { apiVersion, kind: 'SubjectAccessReview', metadata: { creationTimestamp: null }, spec: specIn(version, spec) }
    try {
      const { status } = await postReview<{ readonly status?: SubjectAccessReviewStatus }>(review, { ...settings, clock, outbound })
      const decision = decisionOf(status, failed)
      cacheDecision(key, decision, decision.allowed ? settings.authorizedMs : settings.unauthorizedMs)
    } catch (error) {
      log.warn('Authorization webhook failed', { webhook: name, error: messageOf(error) })
      cacheDecision(key, failed(messageOf(error)), 0)
    }
    inFlight.delete(key)
  }

  return {
    authorize(attributes) {
      const spec = reviewSpecOf(attributes)
      if (conditions.length > 0) {
        const verdict = verdictOfConditions(evaluateAccessConditions(conditions, spec), false)
        if (typeof verdict === 'object') return failed(verdict.error)
        if (!verdict) return noOpinion
      }
      const key = JSON.stringify(spec)
      const cache = currentCache()
      const cached = cache.get(key)
      if (cached && cached.until > clock.monotonic()) return cached.decision
      cache.delete(key)
      const pending = inFlight.get(key) ?? callWebhook(key, spec)
      inFlight.set(key, pending)
      throw new PendingDecision(pending)
    },
    rulesFor: () => [],
    unresolved: ['webhook authorizer does not support user rule resolution'],
  }
}

function decisionOf(status: SubjectAccessReviewStatus | undefined, failed: (error: string) => Decision): Decision {
  const { allowed = false, denied = false, reason = '' } = status ?? {}
  if (allowed && denied) return { ...failed('webhook subject access review returned both allow and deny response'), denied: true }
  return { allowed, reason, ...(denied ? { denied } : {}) }
}

/** v1beta1 names the field `group` instead of `groups`. */
function specIn(version: AccessWebhookSettings['version'], spec: SubjectAccessReviewSpec): object {
  if (version === 'v1') return spec
  const { groups, ...rest } = spec
  return { ...rest, ...(groups ? { group: groups } : {}) }
}
