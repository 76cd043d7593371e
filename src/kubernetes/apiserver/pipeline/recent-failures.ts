/** The refused requests and failed webhook calls since the last reset, for cluster.diagnostics(). They leave no trace in any object. */

import type { Clock } from '../../../base/clock.js'
import { keepRecent } from '../../../base/lists.js'
import type { Context } from '../../../kernel/context.js'
import { forgetful } from '../../../kernel/resets.js'
import { ApiError } from '../../api/meta/status.js'
import type { Attributes } from '../admission/attributes.js'
import { PolicyDenial } from '../admission/forbidden-by.js'
import { type CallFailure, Denial } from '../admission/webhook/failures.js'
import type { Hook } from '../admission/webhook/hooks.js'
import { ForbiddenRequest } from '../authz/forbidden.js'
import { WebhookRefusal } from '../egress/webhook-client.js'
import type { FailureGroup, FailureKind } from '../protocol.js'
import { actsForUser } from '../resource/writer.js'
import type { Sender, User } from './request.js'
import type { RequestInfo } from './router.js'

interface Request {
  readonly info: RequestInfo
  /** Absent if authentication failed. */
  readonly user: User | undefined
  readonly sender: Sender | undefined
}

const groupsMax = 100
/** This is longer than what a report shows, so that the values of Secrets can be masked before the report cuts the text. */
const textLengthMax = 8_000
/** A missing object, a conflict, an expired version and throttling are part of a client's normal work. */
const refusalCodes = [400, 401, 403, 405, 406, 413, 415, 422]
/** Error messages about these resources are withheld, because an error can quote the request's body. */
const confidentialResources = ['secrets', 'tokenreviews']
const withheld = '(the message is not shown, because it could quote a secret)'

export class RecentFailures {
  readonly #clock: Clock
  readonly #groups: () => Record<FailureKind, Map<string, FailureGroup>>

  constructor({ clock, resets }: Pick<Context, 'clock' | 'resets'>) {
    this.#clock = clock
    this.#groups = forgetful(resets, () => ({ request: new Map(), webhook: new Map() }))
  }

  list(kind: FailureKind): FailureGroup[] {
    return [...this.#groups()[kind].values()]
  }

  recordRequest({ info, user, sender }: Request, error: unknown): void {
    if (!(error instanceof ApiError) || isRoutine(error, sender)) return
    const action = `${error.status.code} ${user?.name ?? 'unauthenticated'} ${info.verb} ${resourceOf(info)}`
    const name = info.name || error.status.details?.name
    const namespace = info.namespace && info.resource !== 'namespaces' && `in ${info.namespace}`
    const isBodyUnread = !user || error instanceof ForbiddenRequest
    const isSafe = isBodyUnread || !confidentialResources.includes(info.resource)
    const message = isSafe ? error.message : `${causeOf(error)} ${withheld}`
    this.#add('request', `${action} ${causeOf(error)}`, `${[action, name, namespace].filter(Boolean).join(' ')}: ${message}`)
  }

  recordAdmissionCall({ webhook }: Hook, { operation, kind }: Attributes, failure: CallFailure): void {
    const outcome = webhook.failurePolicy === 'Ignore' ? 'went on (failurePolicy: Ignore)' : 'failed'
    const action = `${operation.toLowerCase()} ${kind.plural} ${outcome}`
    const isSafe = !(failure.cause instanceof WebhookRefusal && confidentialResources.includes(kind.plural))
    const message = isSafe ? failure.message : `webhook "${webhook.name}" responded with ${failure.code} ${withheld}`
    this.#add('webhook', `${action} ${webhook.name}`, `${action}: ${message}`)
  }

  recordConversion(from: string, message: string): void {
    this.#add('webhook', from, message)
  }

  #add(kind: FailureKind, fullKey: string, text: string): void {
    const groups = this.#groups()[kind]
    const key = fullKey.slice(0, textLengthMax)
    const count = (groups.get(key)?.count ?? 0) + 1
    keepRecent(groups, key, { key, count, text: text.slice(0, textLengthMax), at: this.#clock.now() }, groupsMax)
  }
}

/**
 * Whether the error is part of normal work, and so is not recorded. That includes most refusals of Troupe's own components, as in a
 * terminating namespace, because a component records an Event if a refusal matters. A denial by a webhook or a policy is never routine.
 */
function isRoutine(error: ApiError, sender: Sender | undefined): boolean {
  if (error instanceof Denial || error instanceof PolicyDenial) return false
  const isComponent = sender !== undefined && !actsForUser(sender)
  return isComponent || !refusalCodes.includes(error.status.code ?? 0)
}

const resourceOf = ({ type, path, group, resource, subresource }: RequestInfo): string =>
  type === 'path' ? path : `${resource}${group && `.${group}`}${subresource && `/${subresource}`}`

/** Names the cause of a refusal without quoting any value from the request. */
function causeOf(error: ApiError): string {
  if (error instanceof ForbiddenRequest) return 'not authorized'
  if (error instanceof Denial) return `denied by webhook "${error.webhook}"`
  if (error instanceof PolicyDenial) return `denied by ${error.policy}`
  const { reason, details } = error.status
  return [reason, ...new Set(details?.causes?.map(({ field }) => field))].filter(Boolean).join(' ')
}
