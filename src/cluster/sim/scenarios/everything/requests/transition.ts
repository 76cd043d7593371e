import type { KubeObject } from '../../../../../kubernetes/api/meta/object.js'
import type { Pod, ResourceQuota } from '../../../../../kubernetes/api/types/core-v1.js'
import type { PodDisruptionBudget } from '../../../../../kubernetes/api/types/policy-v1.js'
import { valueAt } from '../../../../../kubernetes/why/links/sites.js'
import { type Fields, fieldsOf, nameOf, pathsOf, type Request, resourceOf, type Setting, type Subject } from './request.js'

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
export interface Transition extends Exchange {
  readonly before: State
  readonly after: State
  /** The states from `before` to `after`. */
  readonly between: readonly State[]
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
export const isUnfinalized = (object: KubeObject): boolean => valueAt(object, ['spec', 'finalizers']) !== undefined

export const ofKind = <T>(state: State, kind: string): T[] => state.filter((one) => one.kind === kind) as T[]

export const quotasIn = (state: State): ResourceQuota[] => ofKind(state, 'ResourceQuota')

export function targetIn(state: State, setting: Setting, request: Request): KubeObject | undefined {
  const { kind } = resourceOf(setting, request.subject)
  const name = nameOf(setting, request)
  return state.find((one) => one.kind === kind && one.metadata.name === name)
}

export const isSame = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b)
export const writesObject = ({ verb }: Request): boolean => ['create', 'update', 'merge', 'strategic', 'json', 'apply'].includes(verb)

/** With a `depth` of -1, returns the managers of the map that holds the field. */
export function managersOf(object: KubeObject, field: keyof Fields, depth?: number): (string | undefined)[] {
  const path = pathsOf(object)
    [field].slice(0, depth)
    .map((name) => `f:${name}`)
  return (object.metadata.managedFields ?? []).filter(({ fieldsV1 }) => valueAt(fieldsV1, path)).map(({ manager }) => manager)
}

/** The fields that a successful write gives the object. */
export function fieldsAfter({ request, old }: Transition): Fields {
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
export function requestedOf({ request: { verb, subject, spec }, old }: Transition): KubeObject {
  const kept = verb === 'create' || verb === 'update' ? undefined : (old?.['spec'] as object | undefined)
  return { apiVersion: 'v1', kind: subject, metadata: { name: '' }, spec: { ...kept, ...spec } }
}

export const budgetIn = (state: State | undefined): PodDisruptionBudget | undefined =>
  ofKind<PodDisruptionBudget>(state ?? [], 'PodDisruptionBudget')[0]

export const conditionsOf = (pod: KubeObject | undefined): string[] =>
  ((pod as Pod | undefined)?.status?.conditions ?? []).map(({ type, status }) => `${type}=${status}`).sort()

/** The budget that must allow the pod's eviction. A pod that is not ready is exempt while the budget has enough healthy pods. */
export function budgetOf(pod: KubeObject, state: State): PodDisruptionBudget | undefined {
  const { app, phase } = fieldsOf(pod)
  const { currentHealthy = 0, desiredHealthy = 0 } = budgetIn(state)?.status ?? {}
  const isExempt = !conditionsOf(pod).includes('Ready=True') && desiredHealthy > 0 && currentHealthy >= desiredHealthy
  return app === budgeted && phase === 'Running' && !pod.metadata.deletionTimestamp && !isExempt ? budgetIn(state) : undefined
}

export function isSelected({ request: { verb, fields }, old }: Transition): boolean {
  return old !== undefined && (verb !== 'deletecollection' || !fields.app || fields.app === fieldsOf(old).app)
}

export const changeIn = ({ old, next }: Transition): string | undefined =>
  old?.metadata.resourceVersion === next?.metadata.resourceVersion ? undefined : 'changed the object'

/** Checks that a Status names the request's object. Clients branch on these details, and kubectl waits for the uid to disappear. */
export function detailsProblem({ setting, request, body }: Transition, uid?: string): string | undefined {
  const { group, resource } = resourceOf(setting, request.subject)
  const seen = ['name', 'group', 'kind', 'uid'].map((field) => valueAt(body, ['details', field]))
  return differenceOf("the Status's details", seen, [nameOf(setting, request), group || undefined, resource, uid])
}

export const differenceOf = (what: string, seen: unknown, wanted: unknown): string | undefined =>
  isSame(seen, wanted) ? undefined : `${what} is ${JSON.stringify(seen)}, but must be ${JSON.stringify(wanted)}`
