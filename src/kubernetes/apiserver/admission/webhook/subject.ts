/** Derives the kind, resource, namespace and name fields of an AdmissionRequest. */
import type { Kind } from '../../../api/kind.js'
import type { GroupVersionKind, GroupVersionResource } from '../../../api/meta/object.js'
import type { Attributes } from '../attributes.js'

export function resourceOfKind({ group, version, plural }: Kind): GroupVersionResource {
  return { group, version, resource: plural }
}

/** The kind of the request body: Deployment for deployments, but Scale for deployments/scale. */
export function bodyKind({ group, version, kind, subresources }: Kind, subresource: string): GroupVersionKind {
  const found = subresource === '' ? undefined : subresources.find(({ name }) => name === subresource)
  return { group: found?.group ?? group, version: found?.version ?? version, kind: found?.kind ?? kind }
}

/** Whether the body is of the resource's own kind, and so needs conversion between versions. */
export function isOwnBody(kind: Kind, subresource: string): boolean {
  const body = bodyKind(kind, subresource)
  return body.kind === kind.kind && body.group === kind.group
}

/** The namespace of a request for a Namespace is that Namespace's name. */
export function namespaceOf({ kind, namespace, name, object }: Attributes): string {
  return kind.group === '' && kind.plural === 'namespaces' ? name || (object?.metadata?.name ?? '') : namespace
}

/** Falls back to the object's generated name. The objects of a deletecollection are reported without a name. */
export function nameOf({ name, subresource, object, ofCollection }: Attributes): string {
  if (ofCollection) return ''
  return name || (subresource === '' ? (object?.metadata?.name ?? '') : '')
}
