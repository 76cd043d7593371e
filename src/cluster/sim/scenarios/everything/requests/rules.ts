/**
 * The rules behind ResponseIsJustified. A refusal needs a reason in the state before the request, and changes nothing. A success needs a
 * state without such a reason, and has the effect that was asked for. The rules do not say which of several reasons is reported.
 */
import { semanticallyEqual } from '../../../../../kubernetes/api/meta/equality.js'
import { apiVersionOf, type KubeObject } from '../../../../../kubernetes/api/meta/object.js'
import type { Lease } from '../../../../../kubernetes/api/types/coordination-v1.js'
import type { Pod, PodSpec, ResourceQuota, Service, ServiceSpec } from '../../../../../kubernetes/api/types/core-v1.js'
import type { PodDisruptionBudget } from '../../../../../kubernetes/api/types/policy-v1.js'
import { flaws } from './flaws.js'
import { quotaProblem, violatesQuota } from './quotas.js'
import { type Fields, fieldsOf, nameOf, pathsOf, type Request, resourceOf, type Setting, type Subject, valueAt } from './request.js'
import { allocationProblem, serviceRefusals } from './services.js'
import { denied, locked, mark } from './webhooks.js'

/** The objects of one namespace at one moment. */
export type State = readonly KubeObject[]

export interface Exchange {
  readonly setting: Setting
  readonly request: Request
  readonly code: number
  readonly body: KubeObject
  readonly hasWarning: boolean
  /** Whether another request of this client may be in progress. */
  readonly hasRival: boolean
  /** Whether controllers write too. */
  readonly hasControllers: boolean
}

/** The object that a request names, as it was and as it is afterwards. */
interface Transition extends Exchange {
  readonly before: State
  readonly after: State
  readonly old: KubeObject | undefined
  readonly next: KubeObject | undefined
  /** All its versions from the request to the response. */
  readonly versions: readonly (KubeObject | undefined)[]
  /** The first and the last state, if no other request writes to the object. */
  readonly span: readonly [State, State] | undefined
}

export const invalidLabel = 'not valid'
/** The schema of the custom resource refuses it. */
export const longValue = 'long'
/** The disruption budget covers the pods with this label. */
export const budgeted = 'a'
export const graceSeconds = 600

const firstPhases: Partial<Record<Subject, string>> = { Namespace: 'Active', Pod: 'Pending' }
/** Whether a namespace has the finalizer in its spec that only an update of `finalize` removes. */
const isUnfinalized = (object: KubeObject): boolean => valueAt(object, ['spec', 'finalizers']) !== undefined

const ofKind = <T>(state: State, kind: string): T[] => state.filter((one) => one.kind === kind) as T[]

const quotasIn = (state: State): ResourceQuota[] => ofKind(state, 'ResourceQuota')

export function targetIn(state: State, setting: Setting, request: Request): KubeObject | undefined {
  const { kind } = resourceOf(setting, request.subject)
  const name = nameOf(setting, request)
  return state.find((one) => one.kind === kind && one.metadata.name === name)
}

const isSame = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b)
const writesObject = ({ verb }: Request): boolean => ['create', 'update', 'merge', 'strategic', 'json', 'apply'].includes(verb)
const createsIfAbsent = ({ verb, subject }: Request): boolean =>
  verb === 'create' || verb === 'apply' || (verb === 'update' && subject === 'Service')

/** With a `depth` of -1, returns the managers of the map that holds the field. */
function managersOf(object: KubeObject, field: keyof Fields, depth?: number): (string | undefined)[] {
  const path = pathsOf(object)
    [field].slice(0, depth)
    .map((name) => `f:${name}`)
  return (object.metadata.managedFields ?? []).filter(({ fieldsV1 }) => valueAt(fieldsV1, path)).map(({ manager }) => manager)
}

/** The fields that a successful write gives the object. */
function fieldsAfter({ request, old }: Transition): Fields {
  const { verb, subject, fields, manager } = request
  const was: Fields = old ? fieldsOf(old) : { phase: firstPhases[subject] }
  if (verb === 'status') return { ...was, app: fields.app ?? was.app, phase: fields.phase }
  const kept = verb === 'update' ? {} : was
  const givesUpLabel = verb === 'apply' && old && isSame(managersOf(old, 'app'), [manager])
  const merged = verb === 'strategic' && fields.finalizers?.length ? (was.finalizers ?? []) : []
  return {
    app: fields.app ?? (givesUpLabel ? undefined : kept.app),
    value: fields.value ?? kept.value,
    finalizers: [...new Set([...merged, ...(fields.finalizers ?? kept.finalizers ?? [])])].sort(),
    phase: was.phase,
  }
}

/** The object that a write asks for, as far as a quota depends on it. */
function requestedOf({ request: { verb, subject, spec }, old }: Transition): KubeObject {
  const kept = verb === 'create' || verb === 'update' ? undefined : (old?.['spec'] as object | undefined)
  return { apiVersion: 'v1', kind: subject, metadata: { name: '' }, spec: { ...kept, ...spec } }
}

const budgetIn = (state: State | undefined): PodDisruptionBudget | undefined =>
  ofKind<PodDisruptionBudget>(state ?? [], 'PodDisruptionBudget')[0]

const conditionsOf = (pod: KubeObject | undefined): string[] =>
  ((pod as Pod | undefined)?.status?.conditions ?? []).map(({ type, status }) => `${type}=${status}`).sort()

/** The budget that must allow the pod's eviction. A pod that is not ready is exempt while the budget has enough healthy pods. */
function budgetOf(pod: KubeObject, state: State): PodDisruptionBudget | undefined {
  const { app, phase } = fieldsOf(pod)
  const { currentHealthy = 0, desiredHealthy = 0 } = budgetIn(state)?.status ?? {}
  const isExempt = !conditionsOf(pod).includes('Ready=True') && desiredHealthy > 0 && currentHealthy >= desiredHealthy
  return app === budgeted && phase === 'Running' && !pod.metadata.deletionTimestamp && !isExempt ? budgetIn(state) : undefined
}

function hasLostTerm({ request: { term }, before }: Transition): boolean {
  const { holderIdentity, acquireTime } = ofKind<Lease>(before, 'Lease')[0]?.spec ?? {}
  return term !== undefined && !isSame(term, { holderIdentity, acquireTime })
}

/** Returns the codes of the reasons for which the request must be refused, and of those for which it may be. */
function refusalsOf(transition: Transition): { must: number[]; may: number[] } {
  const { setting, request, before, old, hasRival } = transition
  const { verb, subject, name, fields, uid, resourceVersion, dryRun = false } = request
  const must: number[] = []
  const may: number[] = []
  const refuse = (code: number, condition: unknown, list = must): unknown => condition && list.push(code)
  const was = old && fieldsOf(old)
  const { spec: podSpec, metadata } = (old ?? {}) as Partial<Pod>
  const flaw = request.flaw && flaws[request.flaw]
  if (flaw?.first.includes(verb)) return { must: [flaw.code], may }
  if (flaw) must.push(flaw.code)
  refuse(400, request.repeatsKey && request.fieldValidation === 'Strict')
  refuse(404, request.isAstray || (!old && !createsIfAbsent(request) && verb !== 'deletecollection'))
  refuse(409, uid && uid !== metadata?.uid)
  refuse(409, old && verb !== 'get' && resourceVersion && resourceVersion !== metadata?.resourceVersion)
  refuse(409, old && verb === 'create')
  // A request that stores nothing is not fenced.
  refuse(409, hasLostTerm(transition), changeIn(transition) ? must : may)
  refuse(415, verb === 'strategic' && subject === 'Widget')
  refuse(422, verb === 'update' && subject === 'Widget' && !resourceVersion)
  refuse(422, request.tests && request.tests !== was?.app)
  if (writesObject(request)) {
    const next = fieldsAfter(transition)
    refuse(422, next.app === invalidLabel || (subject === 'Widget' && next.value === longValue))
    refuse(422, metadata?.deletionTimestamp && next.finalizers?.some((one) => !was?.finalizers?.includes(one)))
    refuse(422, next.finalizers?.includes('orphan') && next.finalizers.includes('foregroundDeletion'))
    refuse(403, setting.hasAdmission && next.app === denied)
    // A dry run may see an earlier state of the quota.
    const isCertain = !dryRun && !metadata?.deletionTimestamp
    refuse(403, violatesQuota(verb === 'create' ? undefined : old, requestedOf(transition), quotasIn(before)), isCertain ? must : may)
  }
  if (verb === 'apply' && old && !request.force)
    for (const field of ['app', 'value'] as const)
      refuse(409, fields[field] && fields[field] !== was?.[field] && managersOf(old, field).some((one) => one !== request.manager))
  // A manager keeps the map of labels after another has removed the last label. Adding the map again conflicts with that.
  if (verb === 'apply' && old && !request.force && fields.app && !was?.app)
    refuse(
      409,
      managersOf(old, 'app', -1).some((one) => one !== request.manager),
      may,
    )
  if (subject === 'Pod' && verb === 'create') refuse(403, (request.spec as PodSpec).serviceAccountName)
  // The update was built from a pod that has been bound or replaced since.
  if (subject === 'Pod' && verb === 'update' && old && !isSame(request.spec, podSpec)) may.push(403, 422)
  if (subject === 'Service' && request.spec) {
    const others = ofKind<Service>(before, 'Service').filter((one) => one !== old)
    const replaced = verb === 'update' ? (old as Service | undefined)?.spec : undefined
    const ofService = serviceRefusals({ spec: request.spec, old: replaced, others, dryRun, hasRival })
    must.push(...ofService.must)
    may.push(...ofService.may, ...(verb === 'create' && old ? [422, 500] : []))
  }
  if (verb === 'delete' || verb === 'deletecollection') refuse(403, setting.hasAdmission && was?.app === locked && isSelected(transition))
  if (verb === 'bind') {
    refuse(409, podSpec?.nodeName || podSpec?.schedulingGates || metadata?.deletionTimestamp)
    refuse(403, setting.hasAdmission && request.node === denied)
  }
  if (verb === 'evict') {
    const budget = old && budgetOf(old, before)
    refuse(429, budget && (!budget.status?.disruptionsAllowed || budget.status.observedGeneration !== budget.metadata.generation))
    refuse(403, setting.hasAdmission && name === denied)
  }
  return { must, may }
}

function isSelected({ request: { verb, fields }, old }: Transition): boolean {
  return old !== undefined && (verb !== 'deletecollection' || !fields.app || fields.app === fieldsOf(old).app)
}

const changeIn = ({ old, next }: Transition): string | undefined =>
  old?.metadata.resourceVersion === next?.metadata.resourceVersion ? undefined : 'changed the object'

const differenceOf = (what: string, seen: unknown, wanted: unknown): string | undefined =>
  isSame(seen, wanted) ? undefined : `${what} is ${JSON.stringify(seen)}, but must be ${JSON.stringify(wanted)}`

/** Checks that the response is this version of the object, in the version of the API that was asked for. */
function responseProblem({ setting, request, body }: Transition, object: KubeObject): string | undefined {
  const identityOf = (one: KubeObject): unknown[] => [one.metadata?.uid, one.metadata?.resourceVersion, one.metadata && fieldsOf(one)]
  const apiVersion = apiVersionOf(resourceOf(setting, request.subject, request.version))
  return (
    differenceOf("the response's version", body.apiVersion, apiVersion) ??
    differenceOf('the response', identityOf(body), identityOf(object)) ??
    (body.apiVersion !== object.apiVersion || semanticallyEqual(body, object) ? undefined : 'the response is not the stored object')
  )
}

function writeProblem(transition: Transition): string | undefined {
  const { setting, request, code, body, old, next } = transition
  const wanted = fieldsAfter(transition)
  const wrongCode = differenceOf('the code', code, old ? 200 : 201)
  if (wrongCode) return wrongCode
  const isFinalized = old && (request.verb === 'update' || !isUnfinalized(old))
  const isReleased =
    isFinalized && old.metadata.deletionTimestamp && !old.metadata.deletionGracePeriodSeconds && wanted.finalizers?.length === 0
  if (isReleased && !request.dryRun) return next && 'kept an object that nothing holds'
  const result = request.dryRun ? body : next
  if (!result) return 'stored nothing'
  const isMarked = setting.hasAdmission && writesObject(request)
  // A custom object is stored again if its CRD has another storage version.
  const isNoChange = old && request.verb === 'merge' && request.subject !== 'Widget' && !request.spec && isSame(wanted, fieldsOf(old))
  const oldSpec = (old as Service | undefined)?.spec
  const isAllocated = request.subject === 'Service' && request.spec && !isReleased
  const allocation = isAllocated && allocationProblem(request.spec, oldSpec, result['spec'] as ServiceSpec, setting)
  return (
    (allocation ? `the Service ${allocation}` : undefined) ??
    (isReleased ? undefined : differenceOf('the result', fieldsOf(result), wanted)) ??
    (old && differenceOf('the uid', result.metadata.uid, old.metadata.uid)) ??
    (isMarked && !isReleased ? differenceOf("the webhook's mark", result.metadata.annotations?.[mark], wanted.app ?? '') : undefined) ??
    (request.dryRun || (isNoChange && !isMarked) ? changeIn(transition) : undefined) ??
    (request.dryRun ? undefined : (responseProblem(transition, result) ?? ownerProblem(transition, result) ?? chargeProblem(transition)))
  )
}

function chargeProblem(transition: Transition): string | undefined {
  const { request, old, before, after, hasControllers } = transition
  // A quota stops counting a terminating pod after its grace period.
  if (!writesObject(request) || hasControllers || old?.metadata.deletionTimestamp) return undefined
  return quotaProblem(old, requestedOf(transition), [quotasIn(before), quotasIn(after)])
}

/** A write becomes a manager of the label that it changes. */
function ownerProblem({ request: { fields, manager }, old }: Transition, result: KubeObject): string | undefined {
  if (!fields.app || (old && fieldsOf(old).app === fields.app)) return undefined
  const [owner, ...others] = managersOf(result, 'app')
  return owner && others.length === 0 && (!manager || owner === manager) ? undefined : 'did not become the manager of the label'
}

/** Only an eviction that needs the budget charges it, and none in a dry run. */
function budgetProblem({ request, before, after, span, hasControllers }: Transition, old: KubeObject): string | undefined {
  if (request.verb !== 'evict' || hasControllers) return undefined
  const lists = (state: State | undefined): boolean => request.name in (budgetIn(state)?.status?.disruptedPods ?? {})
  const budget = request.dryRun ? undefined : budgetOf(old, before)
  if (!budget) return span && !lists(span[0]) && lists(span[1]) ? 'charged the budget' : undefined
  const { disruptionsAllowed = 0, conditions = [] } = budgetIn(after)?.status ?? {}
  return disruptionsAllowed !== (budget.status?.disruptionsAllowed ?? 0) - 1 ||
    !lists(after) ||
    conditions.length + disruptionsAllowed !== 1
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
function deleteResponseProblem({ request, code, body }: Transition, old: KubeObject, stays: boolean): string | undefined {
  // Upstream responds with an empty object to a dry run that would remove the last finalizer.
  if (request.verb !== 'delete' || (request.dryRun && !stays && old.metadata.finalizers?.length)) return undefined
  const isStatus = !stays && request.subject !== 'Pod' && request.subject !== 'Service'
  const uid = body.metadata?.uid ?? valueAt(body, ['details', 'uid'])
  const seen = [code, body.kind, uid, stays && Boolean(body.metadata?.deletionTimestamp)]
  return differenceOf('the response', seen, [
    stays && request.policy === false ? 202 : 200,
    isStatus ? 'Status' : old.kind,
    old.metadata.uid,
    stays,
  ])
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

function deletionProblem(transition: Transition, old: KubeObject): string | undefined {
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

/** Checks the verbs whose only warnings are those about a repeated key and about the pods of a Job. */
function warningProblem({ request, hasWarning }: Transition): string | undefined {
  const { verb, subject, policy, repeatsKey, fieldValidation } = request
  if (verb.startsWith('delete')) return differenceOf('a warning', hasWarning, subject === 'Job' && policy === undefined)
  return repeatsKey === undefined ? undefined : differenceOf('a warning', hasWarning, repeatsKey && fieldValidation !== 'Ignore')
}

function problemOf(transition: Transition): string | undefined {
  const { request, code, old, next } = transition
  const { must, may } = refusalsOf(transition)
  if (code >= 300) return must.includes(code) || may.includes(code) ? changeIn(transition) : 'had no reason for that'
  if (must.length > 0) return `had to refuse it with ${[...new Set(must)].join(' or ')}`
  const warning = warningProblem(transition)
  if (warning) return warning
  switch (request.verb) {
    case 'get':
      return old && responseProblem(transition, old)
    case 'delete':
    case 'deletecollection':
    case 'evict':
      return old && isSelected(transition) ? deletionProblem(transition, old) : changeIn(transition)
    case 'bind': {
      if (request.dryRun || !old) return changeIn(transition)
      const wanted = [request.node, { ...fieldsOf(old), ...request.fields }, old.metadata.annotations?.[mark]]
      return (
        differenceOf('the pod', next && [(next as Pod).spec?.nodeName, fieldsOf(next), next.metadata.annotations?.[mark]], wanted) ??
        differenceOf('the conditions', conditionsOf(next), [...conditionsOf(old), 'PodScheduled=True'].sort())
      )
    }
    default:
      return writeProblem(transition)
  }
}

/**
 * Returns why no two of the states justify the response, as those before and after the request. `states` has every state from the request
 * to its response. If `isAlone`, nobody else has written to the object, so the request must explain all its changes.
 */
export function objectProblem(exchange: Exchange, states: readonly State[], isAlone: boolean): string | undefined {
  const targets = states.map((state) => (exchange.request.isAstray ? undefined : targetIn(state, exchange.setting, exchange.request)))
  const span = isAlone ? ([states[0] ?? [], states.at(-1) ?? []] as const) : undefined
  let first: string | undefined
  for (const [i, before] of states.entries())
    for (let j = states.length - 1; j >= i; j--) {
      const old = targets[i]
      const next = targets[j]
      if (isAlone && (old !== targets[0] || next !== targets.at(-1))) continue
      const problem = problemOf({ ...exchange, before, after: states[j] ?? [], old, next, versions: targets, span })
      if (!problem) return undefined
      first ??= problem
    }
  return first
}
