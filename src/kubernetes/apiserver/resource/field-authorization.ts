/** Authorizes writes to individual fields, for kinds where permission to write the object is not enough. */
import { dropGatedFields } from '../../api/gates/drop.js'
import type { KubeObject } from '../../api/meta/object.js'
import type { FieldError } from '../../api/validation/field-path.js'
import { forbiddenRequest } from '../authz/forbidden.js'
import { retryWhenResolved } from '../authz/pending-decision.js'
import type { ApiCall, ResourceTarget } from '../pipeline/request.js'
import type { RequestScope } from './request-scope.js'

type Write = {
  readonly call: ApiCall
  readonly target: ResourceTarget
  readonly object: KubeObject
  readonly old?: KubeObject
}

/** Returns an error for each field that the user may not write. */
export function authorizeFields(
  scope: RequestScope,
  { call, target, object, old }: Write,
): readonly FieldError[] | Promise<readonly FieldError[]> {
  const { kind, namespace, verb } = target
  const { authorizeWrite } = kind.strategy
  if (!authorizeWrite) return []
  // A field that will be dropped needs no permission.
  dropGatedFields(scope.registry, kind, object, old)
  const { user } = call
  const { group, version, plural: resource } = kind
  return retryWhenResolved(() =>
    authorizeWrite(object, old, {
      gates: scope.registry.gates,
      namespace,
      verb,
      user,
      namespaceLabels: () => {
        const found = scope.lookup.get({ group: '', resource: 'namespaces' }, '', namespace)
        return found && (found.metadata.labels ?? {})
      },
      denialReason: ({ verb: checkedVerb, ...where }) => {
        const attributes = { user, verb: checkedVerb, resource: { group, version, resource, ...where } }
        const { allowed, reason, error } = scope.decide?.(attributes) ?? { allowed: true, reason: '' }
        return allowed ? undefined : forbiddenRequest(attributes, [error, reason].filter(Boolean).join(': ')).message
      },
    }),
  )
}
