/** Why an object still exists, although its namespace or its owners have been deleted. */

import { type ApiObject, apiVersionOf, parseApiVersion } from '../../api/meta/object.js'
import type { OwnerReference } from '../../api/types/meta-v1.js'
import type { ObjectName } from '../explanation.js'
import { isWithin } from '../field.js'
import { ownerLink } from '../links/table/workloads.js'
import { describeLink, linksFrom } from '../links/walk.js'
import { workOf } from '../work.js'
import { beginsDeletion } from '../writes.js'
import { type ClusterView, core, type Finding, type Inquiry, type Rule } from './inquiry.js'

export const collector = 'garbage-collector-controller'
/** The maximum depth to which owners are followed, because owner references can form a cycle. */
const generationsMax = 10

export const leftoverRule: Rule<ApiObject> = async (inquiry, target, object) => {
  const namespace = object.namespace && (await inquiry.get({ ...core('Namespace'), namespace: '', name: object.namespace }))
  if (typeof namespace !== 'object' || !namespace.metadata.deletionTimestamp) return orphaned(inquiry, target, object, 1)
  const message = 'is in a Terminating namespace, and has not been deleted yet'
  return [{ object, reason: 'NotDeleted', message, awaits: workOf('namespace-controller', 'Namespace') }]
}

/**
 * Reports an object that the garbage collector should delete because all its owners are gone. An owner in foreground deletion counts as
 * gone. If exactly one owner remains, that owner is checked in the same way.
 */
async function orphaned(inquiry: Inquiry, { metadata }: ApiObject, object: ObjectName, generation: number): Promise<Finding[]> {
  const { ownerReferences = [] } = metadata
  if (ownerReferences.length === 0 || generation > generationsMax) return []
  const left: { readonly name: ObjectName; readonly owner: ApiObject }[] = []
  for (const reference of ownerReferences) {
    const name = ownerName(inquiry, reference, object)
    if (!name) return []
    const owner = await inquiry.get(name)
    if (owner === 'forbidden') return []
    if (owner !== 'absent' && owner.metadata.uid === reference.uid && !awaitsDependents(owner)) left.push({ name, owner })
  }
  const [last, another] = left
  if (last) return another ? [] : orphaned(inquiry, last.owner, last.name, generation + 1)
  const awaits = workOf(collector, ...ownerReferences.map(({ kind }) => kind))
  return metadata.deletionTimestamp
    ? []
    : [{ object, reason: 'NotDeleted', message: 'has lost its owners, and has not been deleted yet', awaits }]
}

const awaitsDependents = ({ metadata }: ApiObject): boolean =>
  Boolean(metadata.deletionTimestamp && metadata.finalizers?.includes('foregroundDeletion'))

/** Resolves an owner reference. It returns undefined for a reference that the garbage collector cannot resolve either. */
function ownerName(inquiry: Inquiry, { apiVersion, kind, name }: OwnerReference, { namespace }: ObjectName): ObjectName | undefined {
  const type = inquiry.types().find((one) => one.kind === kind && one.group === parseApiVersion(apiVersion)?.group)
  if (!type || (type.namespaced && !namespace)) return undefined
  return { group: type.group, kind, namespace: type.namespaced ? namespace : '', name }
}

/**
 * For an object that the garbage collector has deleted, suggests the existing owner that its broken owner reference probably meant. The
 * write history records the reference only if an outside client created the object with it.
 */
export async function mistakenOwner(view: ClusterView, object: ObjectName): Promise<Finding[]> {
  const records = (await view.writes(object))?.records ?? []
  const own = records.filter(({ uid }) => uid === records.at(-1)?.uid)
  const owner = own[0]?.owner
  const isReowned = own.slice(1).some(({ changes }) => changes.some(({ path }) => isWithin(path, 'metadata.ownerReferences')))
  if (!owner || isReowned || own.find(beginsDeletion)?.actor !== collector) return []
  const ownerReferences = [{ ...owner, apiVersion: apiVersionOf({ group: owner.group, version: 'v1' }) }]
  const remains = { apiVersion: '', kind: object.kind, metadata: { name: object.name, namespace: object.namespace, ownerReferences } }
  const [link] = await linksFrom(view, object, remains, [ownerLink])
  if (!link?.nearest?.length) return []
  const field = 'metadata.ownerReferences'
  const message = `was collected for a broken reference: ${describeLink({ ...link, field })}`
  return [{ object, reason: 'BrokenLink', message, note: true, field, nearest: link.nearest }]
}
