/**
 * OwnerReferencesPermissionEnforcement (plugin/pkg/admission/gc). An owner reference makes the garbage collector delete the object, so
 * changing one requires `delete` on the object. blockOwnerDeletion holds up the owner, so it requires `update` on the owner's finalizers.
 */
import { type OwnerReference, parseApiVersion } from '../../api/meta/object.js'
import { sameData } from '../resource/equal.js'
import type { Attributes } from './attributes.js'
import { forbiddenBy } from './forbidden-by.js'
import type { AdmissionContext, AdmissionPlugin } from './plugin.js'

/** Upstream appends the authorizer's reason and error. Both are empty when no RBAC rule matches. */
const noReason = ': , <nil>'

export const ownerReferencesPermission: AdmissionPlugin = {
  name: 'OwnerReferencesPermissionEnforcement',
  validate(attributes, context) {
    const { operation, kind, subresource, namespace, name, user, object, old } = attributes
    if (operation !== 'CREATE' && operation !== 'UPDATE') return
    if (kind.group === '' && kind.plural === 'pods' && subresource === 'status') return
    const owners = object?.metadata?.ownerReferences ?? []
    const before = old?.metadata.ownerReferences ?? []
    if (sameData(owners, before)) return
    const deletion = { user, verb: 'delete', group: kind.group, resource: kind.plural, subresource, namespace, name }
    if (operation === 'UPDATE' && !context.authorize(deletion))
      throw forbiddenBy(attributes, `cannot set an ownerRef on a resource you can't delete${noReason}`)
    const blocked = new Set(before.filter(isBlocking).map(({ uid }) => uid))
    for (const owner of owners) if (isBlocking(owner) && !blocked.has(owner.uid)) checkMayBlock(attributes, context, owner)
  },
}

const isBlocking = ({ blockOwnerDeletion }: OwnerReference): boolean => blockOwnerDeletion === true

function checkMayBlock(attributes: Attributes, { authorize, findKind }: AdmissionContext, owner: OwnerReference): void {
  const finalizers = { user: attributes.user, verb: 'update', subresource: 'finalizers' }
  // An administrator may refer to a kind that is not served yet.
  if (authorize({ ...finalizers, group: '*', resource: '*', name: '*' })) return
  const groupVersion = parseApiVersion(owner.apiVersion)
  const kind = groupVersion && findKind({ ...groupVersion, kind: owner.kind })
  if (!kind)
    throw forbiddenBy(
      attributes,
      `cannot set blockOwnerDeletion in this case because cannot find RESTMapping for APIVersion ${owner.apiVersion} Kind ${owner.kind}: no matches for kind "${owner.kind}" in version "${owner.apiVersion}"`,
    )
  const namespace = kind.namespaced ? attributes.namespace : ''
  if (!authorize({ ...finalizers, group: kind.group, resource: kind.plural, namespace, name: owner.name }))
    throw forbiddenBy(
      attributes,
      `cannot set blockOwnerDeletion if an ownerReference refers to a resource you can't set finalizers on${noReason}`,
    )
}
