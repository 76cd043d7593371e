/** Why an object is still Terminating: its finalizers, and what the built-in ones wait for. */

import { serviceCidrFinalizer } from '../../api/meta/controller-defaults.js'
import type { ApiObject } from '../../api/meta/object.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { Namespace, PersistentVolume, PersistentVolumeClaim, Pod } from '../../api/types/core-v1.js'
import { usesClaim } from '../../api/volumes/claim-users.js'
import type { ObjectName } from '../explanation.js'
import { finalizerField } from '../members.js'
import { type Work, workOf } from '../work.js'
import { warningsOf } from './conditions.js'
import { resourceClaimUsers } from './devices.js'
import { apiServiceType } from './extensions.js'
import { core, type Finding, followAll, type Inquiry, isOverdue, listed, named, type Rule, type Type, withDetail } from './inquiry.js'
import { collector } from './leftovers.js'
import { kubeletWork, nodeOf } from './nodes.js'

interface Definition extends ApiObject {
  readonly spec: { readonly group: string; readonly names: { readonly kind: string } }
}

/** The component that removes each built-in finalizer. */
const removers: ReadonlyMap<string, string> = new Map([
  ['foregroundDeletion', collector],
  ['orphan', collector],
  ['batch.kubernetes.io/job-tracking', 'job-controller'],
  ['cloud.troupe.dev/disk', 'cloud-addon'],
  ['kubernetes.io/pv-controller', 'persistentvolume-binder-controller'],
  ['kubernetes.io/pv-protection', 'persistentvolume-protection-controller'],
  ['kubernetes.io/pvc-protection', 'persistentvolumeclaim-protection-controller'],
  ['kubernetes.io/vac-protection', 'volumeattributesclass-protection-controller'],
  ['resource.kubernetes.io/delete-protection', 'resourceclaim-controller'],
  ['scheduling.k8s.io/podgroup-protection', 'podgroup-protection-controller'],
  [serviceCidrFinalizer, 'service-cidr-controller'],
])

export const terminationRule: Rule<ApiObject> = async (inquiry, target, object) => {
  const { finalizers = [], deletionGracePeriodSeconds } = target.metadata
  const found: Finding[] = []
  if (isCore(object, 'Namespace')) found.push(...(await namespaceContent(inquiry, target as Namespace, object)))
  if (isCore(object, 'Pod') && deletionGracePeriodSeconds) found.push(await stopping(inquiry, target as Pod, object))
  for (const name of finalizers) found.push(await heldByFinalizer(inquiry, name, target, object))
  return found
}

async function stopping(inquiry: Inquiry, pod: Pod, object: ObjectName): Promise<Finding> {
  const { deletionTimestamp } = pod.metadata
  const stuck = isOverdue(inquiry, deletionTimestamp)
  const message = `is Terminating until its kubelet has stopped it, which is due by ${deletionTimestamp}`
  const blockers = await nodeOf(inquiry, pod)
  if (blockers.length > 0) return { object, reason: 'Stopping', message, stuck, blockers }
  return { object, reason: 'Stopping', message: stuck ? message : `${message}. ${graceText(pod)}`, stuck, awaits: kubeletWork(pod) }
}

function graceText({ metadata, spec }: Pod): string {
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]
  const hooked = listed(containers.flatMap(({ name, lifecycle }) => (lifecycle?.preStop ? name : [])))
  const text = `Its grace period is ${metadata.deletionGracePeriodSeconds} s`
  return hooked ? `${text}, and begins with the preStop hook of container ${hooked}` : text
}

async function heldByFinalizer(inquiry: Inquiry, name: string, target: ApiObject, object: ObjectName): Promise<Finding> {
  const blockers = await awaitedBy(inquiry, name, target, object)
  const remover = removers.get(name)
  const awaits = remover && !blockers?.length ? workOf(remover, 'Pod') : []
  const finding = { object, reason: 'Finalizer', message: `is Terminating, held by the finalizer ${name}`, awaits }
  if (blockers) return { ...finding, blockers }
  const manager = managerOf(target, name)
  return {
    ...finding,
    message: manager ? `${finding.message} of field manager ${manager}` : finding.message,
    stuck: isOverdue(inquiry, target.metadata.deletionTimestamp),
    setIn: finalizerField(name),
    blockers: remover || isCore(object, 'Pod') ? [] : await warningsOf(inquiry, target, object),
  }
}

const isCore = (type: Type, kind: string): boolean => type.group === '' && type.kind === kind

function managerOf({ metadata }: ApiObject, finalizer: string): string | undefined {
  type Fields = { readonly [key: string]: Fields | undefined } | undefined
  return metadata.managedFields?.find(({ fieldsV1 }) => (fieldsV1 as Fields)?.['f:metadata']?.['f:finalizers']?.[`v:"${finalizer}"`])
    ?.manager
}

/** The objects that a built-in finalizer waits for. Undefined for any other finalizer, and if a volume's users may not be read. */
async function awaitedBy(inquiry: Inquiry, finalizer: string, target: ApiObject, object: ObjectName): Promise<Finding[] | undefined> {
  if (finalizer === 'foregroundDeletion')
    return remaining(inquiry, typesIn(inquiry, object.namespace), object.namespace, workOf(collector), ({ metadata }) =>
      Boolean(metadata.ownerReferences?.some(({ uid, blockOwnerDeletion }) => blockOwnerDeletion && uid === target.metadata.uid)),
    )
  if (finalizer === 'customresourcecleanup.apiextensions.k8s.io' && object.group === 'apiextensions.k8s.io') {
    const { group, names } = (target as Definition).spec
    return remaining(inquiry, [{ group, kind: names.kind }], '', [])
  }
  if (finalizer === 'resource.kubernetes.io/delete-protection' && object.kind === 'ResourceClaim')
    return users(
      inquiry,
      core('Pod'),
      (await resourceClaimUsers(inquiry, object)).filter((pod) => pod.spec?.nodeName && !isPodTerminal(pod)),
      'uses the claim',
    )
  if (finalizer === 'kubernetes.io/pvc-protection' && isCore(object, 'PersistentVolumeClaim')) {
    const pods = await inquiry.list<Pod>(core('Pod'), object.namespace)
    if (!pods) return undefined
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
  if (claim === 'forbidden') return undefined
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
  awaits: readonly Work[],
  matters = (_: ApiObject): boolean => true,
): Promise<Finding[]> {
  const found: Finding[] = []
  for (const type of types)
    for (const one of (await inquiry.list(type, namespace))?.filter(matters) ?? [])
      if (one.metadata.deletionTimestamp) found.push(...(await inquiry.follow(type, one)))
      else found.push({ object: named(type, one), reason: 'NotDeleted', message: 'has not been deleted yet', awaits })
  return found
}

const namespaceContent: Rule<Namespace> = async (inquiry, { metadata, spec, status }, object) => {
  const stuck = isOverdue(inquiry, metadata.deletionTimestamp)
  const others = (spec?.finalizers ?? [])
    .filter((name) => name !== 'kubernetes')
    .map((name): Finding => ({ object, reason: 'Finalizer', message: `is Terminating, held by ${name} in spec.finalizers`, stuck }))
  if (!spec?.finalizers?.includes('kubernetes')) return others
  const blockers = await remaining(inquiry, typesIn(inquiry, object.name), object.name, [])
  const conditions = status?.conditions?.filter((one) => one.status === 'True') ?? []
  const failures = conditions.filter(({ type }) => type.endsWith('Failure'))
  // The conditions summarize the content for a user who may not list it.
  const detail = (blockers.length > 0 ? failures : conditions).map(({ message }) => message).join('; ')
  const message = withDetail('is Terminating until its content is gone', detail)
  if (failures.some(({ type }) => type === 'NamespaceDeletionDiscoveryFailure'))
    blockers.push(...(await followAll(inquiry, apiServiceType, (await inquiry.list(apiServiceType, '')) ?? [])))
  const kinds = new Set(blockers.flatMap((one) => (one.reason === 'NotDeleted' ? one.object.kind : [])))
  const awaits = blockers.length === 0 || kinds.size > 0 ? workOf('namespace-controller', ...kinds) : []
  return [{ object, reason: 'ContentRemaining', message, stuck: failures.length > 0, blockers, awaits }, ...others]
}
