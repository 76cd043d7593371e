/** Why an object is still Terminating: its finalizers, and what the built-in ones wait for. */
import type { ApiObject } from '../../meta/object.js'
import type { Namespace, PersistentVolume, PersistentVolumeClaim, Pod } from '../../types/core-v1.js'
import { usesClaim } from '../../volumes/claim-users.js'
import type { ObjectName } from '../explanation.js'
import { finalizerField } from '../members.js'
import { core, type Finding, type Inquiry, isOverdue, named, type Rule, type Type, withDetail } from './inquiry.js'
import { nodeOf } from './pods.js'

interface Definition extends ApiObject {
  readonly spec: { readonly group: string; readonly names: { readonly kind: string } }
}

export const terminationRule: Rule<ApiObject> = async (inquiry, target, object) => {
  const { finalizers = [], deletionTimestamp, deletionGracePeriodSeconds } = target.metadata
  const isLate = isOverdue(inquiry, deletionTimestamp)
  const found: Finding[] = []
  if (isCore(object, 'Namespace')) found.push(...(await namespaceContent(inquiry, target as Namespace, object)))
  if (isCore(object, 'Pod') && deletionGracePeriodSeconds) {
    const message = `is Terminating until its kubelet has stopped it, which is due by ${deletionTimestamp}`
    found.push({ object, reason: 'Stopping', message, stuck: isLate, blockers: await nodeOf(inquiry, target as Pod) })
  }
  for (const name of finalizers) {
    const finding = { object, reason: 'Finalizer', message: `is Terminating, held by the finalizer ${name}` }
    const blockers = await awaitedBy(inquiry, name, target, object)
    const manager = managerOf(target, name)
    if (blockers) found.push({ ...finding, blockers })
    else
      found.push({
        ...finding,
        message: `${finding.message}${manager ? ` of field manager ${manager}` : ''}`,
        stuck: isLate,
        setIn: finalizerField(name),
      })
  }
  return found
}

const isCore = (type: Type, kind: string): boolean => type.group === '' && type.kind === kind

function managerOf({ metadata }: ApiObject, finalizer: string): string | undefined {
  type Fields = { readonly [key: string]: Fields | undefined } | undefined
  return metadata.managedFields?.find(({ fieldsV1 }) => (fieldsV1 as Fields)?.['f:metadata']?.['f:finalizers']?.[`v:"${finalizer}"`])
    ?.manager
}

/** The objects that a built-in finalizer waits for. Undefined for any other finalizer. */
async function awaitedBy(inquiry: Inquiry, finalizer: string, target: ApiObject, object: ObjectName): Promise<Finding[] | undefined> {
  if (finalizer === 'foregroundDeletion')
    return remaining(inquiry, typesIn(inquiry, object.namespace), object.namespace, ({ metadata }) =>
      Boolean(metadata.ownerReferences?.some(({ uid, blockOwnerDeletion }) => blockOwnerDeletion && uid === target.metadata.uid)),
    )
  if (finalizer === 'customresourcecleanup.apiextensions.k8s.io' && object.group === 'apiextensions.k8s.io') {
    const { group, names } = (target as Definition).spec
    return remaining(inquiry, [{ group, kind: names.kind }], '')
  }
  if (finalizer === 'kubernetes.io/pvc-protection' && isCore(object, 'PersistentVolumeClaim')) {
    const pods = (await inquiry.list<Pod>(core('Pod'), object.namespace)) ?? []
    return users(
      inquiry,
      core('Pod'),
      pods.filter((pod) => usesClaim(pod, target as PersistentVolumeClaim)),
      'uses the claim',
    )
  }
  if (finalizer !== 'kubernetes.io/pv-protection' || !isCore(object, 'PersistentVolume')) return undefined
  const { namespace = '', name, uid } = (target as PersistentVolume).spec?.claimRef ?? {}
  const type = core('PersistentVolumeClaim')
  const claim = name && (await inquiry.get({ ...type, namespace, name }))
  return users(inquiry, type, typeof claim === 'object' && claim.metadata.uid === uid ? [claim] : [], 'is bound to the volume')
}

async function users(inquiry: Inquiry, type: Type, objects: readonly ApiObject[], use: string): Promise<Finding[]> {
  const found: Finding[] = []
  for (const one of objects)
    if (one.metadata.deletionTimestamp) found.push(...(await inquiry.follow(type, one)))
    else found.push({ object: named(type, one), reason: 'InUse', message: `${use}, and has not been deleted`, stuck: true })
  return found
}

const typesIn = (inquiry: Inquiry, namespace: string): Type[] =>
  inquiry.types().filter((type) => !isCore(type, 'Event') && (type.namespaced || namespace === ''))

/** The objects that a controller has to delete. */
async function remaining(
  inquiry: Inquiry,
  types: readonly Type[],
  namespace: string,
  matters = (_: ApiObject): boolean => true,
): Promise<Finding[]> {
  const found: Finding[] = []
  for (const type of types)
    for (const one of (await inquiry.list(type, namespace))?.filter(matters) ?? [])
      if (one.metadata.deletionTimestamp) found.push(...(await inquiry.follow(type, one)))
      else found.push({ object: named(type, one), reason: 'NotDeleted', message: 'has not been deleted yet' })
  return found
}

const namespaceContent: Rule<Namespace> = async (inquiry, { metadata, spec, status }, object) => {
  const stuck = isOverdue(inquiry, metadata.deletionTimestamp)
  const others = (spec?.finalizers ?? [])
    .filter((name) => name !== 'kubernetes')
    .map((name): Finding => ({ object, reason: 'Finalizer', message: `is Terminating, held by ${name} in spec.finalizers`, stuck }))
  if (!spec?.finalizers?.includes('kubernetes')) return others
  const blockers = await remaining(inquiry, typesIn(inquiry, object.name), object.name)
  const conditions = status?.conditions?.filter((one) => one.status === 'True') ?? []
  const failures = conditions.filter(({ type }) => type.endsWith('Failure'))
  // The conditions summarize the content for a user who may not list it.
  const detail = (blockers.length > 0 ? failures : conditions).map(({ message }) => message).join('; ')
  const message = withDetail('is Terminating until its content is gone', detail)
  return [{ object, reason: 'ContentRemaining', message, stuck: failures.length > 0, blockers }, ...others]
}
