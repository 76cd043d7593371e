/** What an object reports about itself, for kinds without a rule. A custom resource's status can have any shape. */
import type { ApiObject } from '../../api/meta/object.js'
import type { ObjectName } from '../explanation.js'
import type { Work } from '../work.js'
import {
  apps,
  core,
  eventsOf,
  type Finding,
  followAll,
  type Inquiry,
  isOverdue,
  lastSeenMs,
  owned,
  type Rule,
  unobserved,
  withDetail,
} from './inquiry.js'

type Fields = Readonly<Record<string, unknown>>
type Condition = Readonly<Record<'type' | 'status' | 'reason' | 'message' | 'lastTransitionTime', string>> & {
  /** Whether the condition describes an earlier generation of the object. */
  readonly isOutdated: boolean
}

/** Kubernetes does not define whether True is good or bad for a condition type, so these patterns follow common usage. */
const troubles =
  /(Failed|Failure|Error|Degraded|Stalled|Dangling|Denied|Invalid|Conflicted|Un(available|healthy|reachable|ready|schedulable))$/
const badIfFalse = /(Ready|Available|Healthy|Synced|Succeeded|Accepted|Established|Programmed|ResolvedRefs|Scheduled|Reconciled|Serving)$/
/** Condition types that name an activity, for which False is not a problem. Running and Serving are states, not activities. */
const activities = /((?<!Runn|Serv)ing|InProgress|Paused|Suspended)$/
const recentMs = 10 * 60_000
const dependentTypes = [
  ...['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet'].map(apps),
  { group: 'batch', kind: 'Job' },
  ...['Pod', 'PersistentVolumeClaim'].map(core),
]

/** Whether the status True means a problem for this condition type. It does for Degraded and NotReady, but not for NoError. */
const isBadIfTrue = (type: string): boolean => (/^Not?[A-Z]/.test(type) ? badIfFalse.test(type) : troubles.test(type))

const fieldsOf = (value: unknown): Fields => (typeof value === 'object' && value !== null ? (value as Fields) : {})
const itemsOf = (value: unknown): Fields[] => (Array.isArray(value) ? value.map(fieldsOf) : [])
const textOf = (value: unknown): string => (typeof value === 'string' ? value : '')
const statusOf = (target: ApiObject): Fields => fieldsOf(fieldsOf(target)['status'])

const isBehind = (observed: unknown, { metadata }: ApiObject): boolean =>
  typeof observed === 'number' && observed < (metadata.generation ?? 0)

/** Returns `status.conditions`, and the conditions of list items in the status, such as `status.parents[]` in the Gateway API. */
function conditionsOf(target: ApiObject): Condition[] {
  const status = statusOf(target)
  return [status, ...Object.values(status).flatMap(itemsOf)]
    .flatMap((holder) => itemsOf(holder['conditions']))
    .map(({ type, status, reason, message, lastTransitionTime, observedGeneration }) => ({
      isOutdated: isBehind(observedGeneration, target),
      type: textOf(type),
      status: textOf(status),
      reason: textOf(reason),
      message: textOf(message),
      lastTransitionTime: textOf(lastTransitionTime),
    }))
}

const readinessOf = (target: ApiObject): Condition | undefined =>
  conditionsOf(target).find(({ type, status }) => ['Ready', 'Succeeded', 'Complete'].includes(type) && status === 'True')

export const conditionsRule: Rule<ApiObject> = async (inquiry, target, object) => {
  const isReady = readinessOf(target) !== undefined
  return conditionsOf(target).flatMap(({ type, status, reason, message, lastTransitionTime, isOutdated }) => {
    const text = `${isOutdated ? 'had, for an earlier spec,' : 'has'} the condition ${type}=${status}`
    const finding = {
      object,
      reason: 'Condition',
      message: withDetail(reason ? `${text} (${reason})` : text, message),
    }
    if (isBadIfTrue(type)) return status === 'True' ? { ...finding, stuck: !isOutdated } : []
    if (status === 'True' || !type || activities.test(type)) return []
    if (badIfFalse.test(type))
      return { ...finding, stuck: !isOutdated && isOverdue(inquiry, lastTransitionTime || target.metadata.creationTimestamp) }
    return isReady ? [] : { ...finding, reason: 'OtherCondition' }
  })
}

/** Returns a rule that waits until the object has a condition of one of `types`, and then reports the object's bad conditions. */
export const reportedBy =
  (awaits: readonly Work[], ...types: string[]): Rule<ApiObject> =>
  async (inquiry, target, object) => {
    if (conditionsOf(target).some(({ type }) => types.includes(type))) return conditionsRule(inquiry, target, object)
    const message = `waits for ${awaits[0]?.component} to set its condition ${types.join(' or ')}`
    return [{ object, reason: 'Incomplete', message, awaits }]
  }

export const fallbackRule: Rule<ApiObject> = async (inquiry, target, object) => {
  inquiry.skip(`no rule applies to this ${object.kind}, so only its references, conditions, Warning events and dependents were examined`)
  return reportsRule(inquiry, target, object)
}

/** Reports the problems in an object's status, conditions and Warning events, and the blockers of the objects that it controls. */
export const reportsRule: Rule<ApiObject> = async (inquiry, target, object) => {
  const found = [...(await statusRule(inquiry, target, object)), ...(await conditionsRule(inquiry, target, object))]
  const blockers: Finding[] = []
  for (const type of dependentTypes) blockers.push(...(await followAll(inquiry, type, await owned(inquiry, type, target))))
  if (blockers.length > 0) found.push({ object, reason: 'Incomplete', message: 'controls objects that are not ready', blockers })
  return [...found, ...(await warningsOf(inquiry, target, object))]
}

const statusRule: Rule<ApiObject> = async (inquiry, target, object) => {
  const status = statusOf(target)
  const { observedGeneration, phase, message } = status
  const conditions = conditionsOf(target)
  if (isBehind(observedGeneration, target) || (conditions.length > 0 && conditions.every(({ isOutdated }) => isOutdated)))
    return [await unobserved(inquiry, object)]
  if (/^(Pending|Failed|Error)$/.test(textOf(phase)))
    return [{ object, reason: 'Condition', message: withDetail(`has the phase ${phase}`, textOf(message)), stuck: phase !== 'Pending' }]
  const type = inquiry.types().find(({ group, kind }) => group === object.group && kind === object.kind)
  if (!type?.hasOperator || Object.keys(status).length > 0) return []
  return [{ object, reason: 'NotObserved', message: 'has no status: no controller has reported on it' }]
}

/** Returns the latest recent Warning event for each reason. Events from before the object became ready are left out. */
export async function warningsOf(inquiry: Inquiry, target: ApiObject, object: ObjectName): Promise<Finding[]> {
  const sinceMs = Math.max(inquiry.nowMs - recentMs, Date.parse(readinessOf(target)?.lastTransitionTime ?? '') || 0)
  const warnings = (await eventsOf(inquiry, target)).filter((event) => event.type === 'Warning' && lastSeenMs(event) > sinceMs)
  return [...new Map(warnings.map(({ reason, message }) => [reason, message]))].map(([reason, message]) => ({
    object,
    reason: 'Warning',
    message: withDetail(`had the Warning event ${reason}`, message),
  }))
}
