/** A rule of the desired state says what must become true of an object once nothing else changes, unless something may block it. */
import { conditionIs } from '../../../../../kubernetes/api/meta/conditions.js'
import { type LabelQuery, matchesLabels } from '../../../../../kubernetes/api/meta/labels.js'
import type { ApiObject } from '../../../../../kubernetes/api/meta/object.js'
import { controllerOf } from '../../../../../kubernetes/api/meta/owner-references.js'
import type { Job } from '../../../../../kubernetes/api/types/batch-v1.js'
import type { PodSpec, ResourceQuota } from '../../../../../kubernetes/api/types/core-v1.js'
import type { ClusterState } from '../../cluster-state.js'
import type { History } from './history.js'

/** Yields a message for each way in which the object is not yet as it must become. */
type Rule = (object: never, cluster: History) => Iterable<string>

/** The rules for objects that are not terminating, by kind as groupKindOf() returns it. */
export type Rules = Readonly<Record<string, Rule>>

export const isTerminating = ({ metadata }: ApiObject): boolean => metadata.deletionTimestamp !== undefined
export const isFinished = ({ status }: Job): boolean => ['Complete', 'Failed'].some((type) => conditionIs(status?.conditions, type, 'True'))
export const nameOf = ({ metadata }: ApiObject): string => metadata.name

/** Yields a message for each count or list of names that is not the expected one. An absent count is 0, and lists have no order. */
export function* differences(pairs: Readonly<Record<string, readonly [actual: unknown, expected: unknown]>>): Iterable<string> {
  const textOf = (value: unknown = 0): string => (Array.isArray(value) ? `[${value.toSorted().join(', ')}]` : String(value))
  for (const [what, [actual, expected]] of Object.entries(pairs))
    if (textOf(actual) !== textOf(expected)) yield `${what} is ${textOf(actual)}, but should be ${textOf(expected)}`
}

/** Yields each message whose condition does not hold. */
export const unless = (conditions: Readonly<Record<string, unknown>>): string[] =>
  Object.keys(conditions).filter((message) => !conditions[message])

/** Returns the objects of a kind in the namespace of `near`. */
export const beside = <T extends ApiObject>(near: ApiObject, groupKind: string, cluster: ClusterState): T[] =>
  cluster.all<T>(groupKind).filter(({ metadata }) => metadata.namespace === near.metadata.namespace)

export const selected = <T extends ApiObject>(query: LabelQuery, objects: readonly T[]): T[] =>
  objects.filter(({ metadata }) => matchesLabels(query, metadata.labels))

export const controlledBy = <T extends ApiObject>({ metadata: { uid = '' } }: ApiObject, groupKind: string, cluster: ClusterState): T[] =>
  cluster.controlledBy<T>(uid, groupKind)

/** Checks adoption and release among `all`. */
export function ownership<T extends ApiObject>(owner: ApiObject, query: LabelQuery, all: readonly T[]): Iterable<string> {
  const live = all.filter((object) => !isTerminating(object))
  const owned = live.filter((object) => controllerOf(object)?.uid === owner.metadata.uid)
  const wanted = selected(query, live).filter((object) => owned.includes(object) || !controllerOf(object))
  return differences({ 'what it owns': [owned.map(nameOf), wanted.map(nameOf)] })
}

/** Whether admission may refuse what the owner creates: a quota is used up or demands requests, or the pods name something missing. */
export function mayBeRefused(owner: ApiObject, pod: PodSpec | undefined, cluster: ClusterState): boolean {
  const isLimiting = ({ spec, status }: ResourceQuota): boolean =>
    Object.entries(spec?.hard ?? {}).some(([name, hard]) => name.includes('cpu') || !(Number(status?.used?.[name]) < Number(hard)))
  const { serviceAccountName = 'default', priorityClassName } = pod ?? {}
  return (
    beside<ResourceQuota>(owner, 'ResourceQuota', cluster).some(isLimiting) ||
    !cluster.get('ServiceAccount', owner.metadata.namespace, serviceAccountName) ||
    (priorityClassName !== undefined && !cluster.get('scheduling.k8s.io/PriorityClass', undefined, priorityClassName))
  )
}
