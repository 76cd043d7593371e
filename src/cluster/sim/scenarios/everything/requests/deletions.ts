import type { KubeObject } from '../../../../../kubernetes/api/meta/object.js'
import type { Pod } from '../../../../../kubernetes/api/types/core-v1.js'
import { valueAt } from '../../../../../kubernetes/why/links/sites.js'
import { fieldsOf, type Request } from './request.js'
import {
  budgetIn,
  budgetOf,
  changeIn,
  conditionsOf,
  detailsProblem,
  differenceOf,
  graceSeconds,
  isUnfinalized,
  type State,
  type Transition,
} from './transition.js'

/** Only an eviction that needs the budget charges it, and none in a dry run. */
function budgetProblem({ request, before, between, span, hasControllers }: Transition, old: KubeObject): string | undefined {
  if (request.verb !== 'evict' || hasControllers) return undefined
  const lists = (state: State | undefined): boolean => request.name in (budgetIn(state)?.status?.disruptedPods ?? {})
  const budget = request.dryRun ? undefined : budgetOf(old, before)
  if (!budget) return span && !lists(span[0]) && lists(span[1]) ? 'charged the budget' : undefined
  // The client can refill the budget between the charge and the deletion.
  const charged = between.findLast(lists)
  const { disruptionsAllowed = 0, conditions = [] } = budgetIn(charged)?.status ?? {}
  return disruptionsAllowed !== (budget.status?.disruptionsAllowed ?? 0) - 1 || !charged || conditions.length + disruptionsAllowed !== 1
    ? 'did not charge the budget once'
    : undefined
}

/** A request can shorten a grace period, but cannot extend it. Only a pod that may be running has one. */
function gracePeriodOf(object: KubeObject, given: number | undefined): number {
  const asked = given && Math.max(given, 1)
  const { spec, status, metadata } = object as Pod
  const current = metadata.deletionGracePeriodSeconds
  if (current !== undefined) return Math.min(asked ?? Number(current), Number(current))
  return spec?.nodeName && status?.phase !== 'Failed' ? (asked ?? graceSeconds) : 0
}

const deletionStartOf = ({ metadata }: KubeObject): number =>
  Date.parse(metadata.deletionTimestamp ?? '') - 1000 * Number(metadata.deletionGracePeriodSeconds)

/** A delete's policy replaces the finalizers of the garbage collector. Without one they stay, and a Job orphans its pods. */
function finalizersAfter({ subject, policy }: Request, old: KubeObject): string[] {
  const { finalizers = [] } = old.metadata
  const others = finalizers.filter((one) => one !== 'orphan' && one !== 'foregroundDeletion')
  if (policy === undefined && (subject !== 'Job' || others.length < finalizers.length)) return [...finalizers].sort()
  if (policy === false || policy === 'Background') return others.sort()
  return [...others, policy === 'Foreground' ? 'foregroundDeletion' : 'orphan'].sort()
}

/** A delete responds with the object, or with a Status if it is gone and its kind has no use for its last state. */
function deleteResponseProblem(transition: Transition, old: KubeObject, stays: boolean): string | undefined {
  const { request, code, body } = transition
  // Upstream responds with an empty object to a dry run that would remove the last finalizer.
  if (request.verb !== 'delete' || (request.dryRun && !stays && old.metadata.finalizers?.length)) return undefined
  const isStatus = !stays && request.subject !== 'Pod' && request.subject !== 'Service'
  const uid = body.metadata?.uid ?? valueAt(body, ['details', 'uid'])
  const seen = [code, body.kind, uid, stays && Boolean(body.metadata?.deletionTimestamp)]
  const wanted = [stays && request.policy === false ? 202 : 200, isStatus ? 'Status' : old.kind, old.metadata.uid, stays]
  return differenceOf('the response', seen, wanted) ?? (isStatus ? detailsProblem(transition, old.metadata.uid) : undefined)
}

/** The first delete marks a namespace, and later ones change nothing until it is finalized. */
function namespaceProblem(transition: Transition, old: KubeObject): string | undefined {
  const { request, next } = transition
  if (request.dryRun) return changeIn(transition)
  const isHeld = isUnfinalized(old) || old.metadata.finalizers?.includes('example.com/x')
  if (isHeld && !next?.metadata.deletionTimestamp) return 'did not leave the namespace terminating'
  if (old.metadata.deletionTimestamp) return isUnfinalized(old) ? changeIn(transition) : undefined
  const wanted = { ...fieldsOf(old), finalizers: finalizersAfter(request, old), phase: 'Terminating' }
  return next || wanted.finalizers.length > 0 ? differenceOf('the namespace', next && fieldsOf(next), wanted) : undefined
}

export function deletionProblem(transition: Transition, old: KubeObject): string | undefined {
  const { request, next } = transition
  if (request.subject === 'Namespace') return namespaceProblem(transition, old)
  const { deletionTimestamp, generation } = old.metadata
  const seconds = gracePeriodOf(old, request.gracePeriodSeconds)
  const isPending = seconds > 0 && seconds === old.metadata.deletionGracePeriodSeconds
  const finalizers = isPending ? (fieldsOf(old).finalizers ?? []) : finalizersAfter(request, old)
  const stays = seconds > 0 || finalizers.length > 0
  const problem = deleteResponseProblem(transition, old, stays) ?? budgetProblem(transition, old)
  if (problem || request.dryRun) return problem ?? changeIn(transition)
  if (!stays) return next && 'kept the object'
  if (!next?.metadata.deletionTimestamp) return next ? 'did not mark the object' : 'removed the object too early'
  // Another client may overwrite the condition before the pod is deleted.
  if (request.verb === 'evict' && !transition.versions.flatMap(conditionsOf).includes('DisruptionTarget=True'))
    return 'set no DisruptionTarget'
  // A shortened period that has already passed ends now, and counts as one second.
  const isOverdue = next.metadata.deletionGracePeriodSeconds === 1 && deletionStartOf(next) + 1000 >= deletionStartOf(old) + 1000 * seconds
  const isCutShort = deletionTimestamp && seconds > 0 && isOverdue
  return (
    differenceOf('the grace period', next.metadata.deletionGracePeriodSeconds, isCutShort ? 1 : seconds) ??
    differenceOf('the object', fieldsOf(next), { ...fieldsOf(old), finalizers }) ??
    differenceOf('the generation', next.metadata.generation, generation && generation + (deletionTimestamp ? 0 : 1)) ??
    (isPending && request.verb !== 'evict' ? changeIn(transition) : undefined) ??
    (deletionTimestamp && seconds > 0 && !isCutShort
      ? differenceOf('the start of the grace period', deletionStartOf(next), deletionStartOf(old))
      : undefined)
  )
}
