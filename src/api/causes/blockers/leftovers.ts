/** Why an object still exists, although its namespace or its owners have been deleted. */
import { type ApiObject, parseApiVersion } from '../../meta/object.js'
import type { OwnerReference } from '../../types/meta-v1.js'
import type { ObjectName } from '../explanation.js'
import { workOf } from '../work.js'
import { core, type Finding, type Inquiry, type Rule } from './inquiry.js'

export const collector = 'garbage-collector-controller'
/** Owner references can form a cycle. */
const generationsMax = 10

export const leftoverRule: Rule<ApiObject> = async (inquiry, target, object) => {
  const namespace = object.namespace && (await inquiry.get({ ...core('Namespace'), namespace: '', name: object.namespace }))
  if (typeof namespace !== 'object' || !namespace.metadata.deletionTimestamp) return orphaned(inquiry, target, object, 1)
  const message = 'is in a Terminating namespace, and has not been deleted yet'
  return [{ object, reason: 'NotDeleted', message, awaits: workOf('namespace-controller', 'Namespace') }]
}

/** An owner that is deleted in the foreground counts as gone. If one owner is left, it may be an orphan itself. */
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

/** Undefined if the garbage collector cannot resolve the reference either. */
function ownerName(inquiry: Inquiry, { apiVersion, kind, name }: OwnerReference, { namespace }: ObjectName): ObjectName | undefined {
  const type = inquiry.types().find((one) => one.kind === kind && one.group === parseApiVersion(apiVersion)?.group)
  if (!type || (type.namespaced && !namespace)) return undefined
  return { group: type.group, kind, namespace: type.namespaced ? namespace : '', name }
}
