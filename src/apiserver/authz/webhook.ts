/**
 * Asks another server what somebody may (SubjectAccessReview; apiserver/plugin/pkg/authorizer/webhook). Answers are remembered
 * for a while, by the whole question; that there was none is remembered no longer than whoever asked needs it.
 */
import { accessCondition, accessConditionResults } from '../../api/cel/access-review.js'
import type { SubjectAccessReviewSpec, SubjectAccessReviewStatus } from '../../api/types/authorization-v1.js'
import { assert } from '../../base/assert.js'
import type { Clock } from '../../base/clock.js'
import { messageOf } from '../../base/errors.js'
import type { Logger } from '../../base/log.js'
import { verdictOfConditions } from '../admission/webhook/match-conditions.js'
import { askReview } from '../egress/review-endpoint.js'
import type { Outbound } from '../ports/outbound.js'
import { reviewSpecOf } from './access-review.js'
import type { Authorizer, Decision } from './authorizer.js'
import type { AccessWebhookSettings } from './protocol.js'
import { Unanswered } from './unanswered.js'

/** Answers that are remembered at most. */
const rememberedMax = 8192
/** An answer holds at least so long: the decision that waited for it asks once more. */
const holdsMs = 1_000

export interface AccessWebhookOptions {
  readonly settings: AccessWebhookSettings
  readonly clock: Clock
  readonly log: Logger
  readonly outbound: Outbound
}

const noOpinion: Decision = { allowed: false, reason: '' }

export function createAccessWebhook({ settings, clock, log, outbound }: AccessWebhookOptions): Authorizer {
  const { name, version, onError } = settings
  const conditions = settings.conditions.map((text) => {
    const program = accessCondition(text)
    assert(typeof program !== 'string', `conditions were compiled when they were read: ${program}`)
    return program
  })
  const remembered = new Map<string, { readonly until: number; readonly decision: Decision }>()
  const underway = new Map<string, Promise<void>>()
  const failed = (error: string): Decision => ({ allowed: false, reason: '', error, ...(onError === 'Deny' ? { denied: true } : {}) })

  function remember(question: string, decision: Decision, forMs: number): void {
    if (remembered.size >= rememberedMax) remembered.delete(remembered.keys().next().value as string)
    remembered.set(question, { until: clock.monotonic() + Math.max(forMs, holdsMs), decision })
  }
  async function ask(question: string, spec: SubjectAccessReviewSpec): Promise<void> {
    const apiVersion = `authorization.k8s.io/${version}`
    const review = { apiVersion, kind: 'SubjectAccessReview', metadata: { creationTimestamp: null }, spec: specIn(version, spec) }
    try {
      const { status } = await askReview<{ readonly status?: SubjectAccessReviewStatus }>(review, { ...settings, clock, outbound })
      const decision = decisionOf(status, failed)
      remember(question, decision, decision.allowed ? settings.authorizedMs : settings.unauthorizedMs)
    } catch (error) {
      log.warn('Authorization webhook failed', { webhook: name, error: messageOf(error) })
      remember(question, failed(messageOf(error)), 0)
    }
    underway.delete(question)
  }

  return {
    authorize(attributes) {
      const spec = reviewSpecOf(attributes)
      if (conditions.length > 0) {
        const verdict = verdictOfConditions(accessConditionResults(conditions, spec), false)
        if (typeof verdict === 'object') return failed(verdict.error)
        if (!verdict) return noOpinion
      }
      const question = JSON.stringify(spec)
      const known = remembered.get(question)
      if (known && known.until > clock.monotonic()) return known.decision
      remembered.delete(question)
      const answered = underway.get(question) ?? ask(question, spec)
      underway.set(question, answered)
      throw new Unanswered(answered)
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

/** v1beta1 calls the groups by another name, in the singular. */
function specIn(version: AccessWebhookSettings['version'], spec: SubjectAccessReviewSpec): object {
  if (version === 'v1') return spec
  const { groups, ...rest } = spec
  return { ...rest, ...(groups ? { group: groups } : {}) }
}
