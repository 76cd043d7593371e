/** Helpers for subresources whose request body has its own kind, such as Binding or Eviction. */
import type { GroupVersionKind, KubeObject } from '../../api/meta/object.js'
import { ApiError } from '../../api/meta/status.js'
import type { ObjectSchema } from '../../api/schema/types.js'
import type { ApiCall, ResourceTarget } from '../pipeline/request.js'
import { requestAttributes } from '../resource/request-attributes.js'
import type { RequestScope } from '../resource/request-scope.js'

/** Throws 404 if the kind is unknown. */
export function schemaOf(scope: RequestScope, gvk: GroupVersionKind): ObjectSchema {
  const schema = scope.registry.schemaOf(gvk)
  if (!schema) throw new ApiError(404, 'NotFound', 'the server could not find the requested resource', {})
  return schema
}

/** Runs both admission phases for a POST to a subresource. */
export async function admitSubresource(
  scope: RequestScope,
  {
    call,
    target,
    object,
    dryRun,
  }: { readonly call: ApiCall; readonly target: ResourceTarget; readonly object: KubeObject; readonly dryRun: boolean },
): Promise<void> {
  const attributes = {
    operation: 'CREATE' as const,
    kind: target.kind,
    subresource: target.subresource?.name ?? '',
    namespace: target.namespace,
    name: target.name,
    object,
    old: undefined,
    dryRun,
    ...requestAttributes(call, 'CreateOptions'),
  }
  await scope.admission.admit(attributes)
  await scope.admission.validate(attributes)
}
