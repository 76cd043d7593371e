/** Handles PUT of an object, or of a subresource whose body is the whole object (status, approval, finalize, ...). */

import type { KubeObject } from '../../api/meta/object.js'
import { badRequest } from '../../api/meta/status.js'
import type { ApiCall, HandlerResult, ResourceTarget } from '../pipeline/request.js'
import { readBody } from './body.js'
import { paceOf } from './pacing.js'
import { dedupOwnerReferences, ensureNamespace, type UpdateRules } from './prepare.js'
import { warnTo } from './request-attributes.js'
import type { RequestScope } from './request-scope.js'
import { trackRequest } from './track-request.js'
import { updateObject } from './update.js'
import { parseWriteOptions } from './write-options.js'

export async function put(scope: RequestScope, call: ApiCall, target: ResourceTarget, rules: UpdateRules): Promise<HandlerResult> {
  const { kind } = target
  const options = parseWriteOptions('UpdateOptions', call)
  const decode = (): KubeObject => {
    const object = readBody(call, { gvk: kind, schema: kind.schema }, scope.registry, options.fieldValidation)
    kind.strategy.applyDefaults?.(object)
    ensureNamespace(object, target)
    checkName(object, target)
    dedupOwnerReferences(object, warnTo(call))
    return object
  }
  await paceOf(scope, call, target)?.()
  let decoded: KubeObject | undefined = decode()
  const { served, created } = await updateObject(scope, {
    call,
    target,
    dryRun: options.dryRun,
    rules,
    creates: rules.createsWhenAbsent,
    make: (old) => {
      const object = decoded ?? decode()
      decoded = undefined
      return trackRequest(scope, { target, manager: options.fieldManager, object, old })
    },
  })
  return { type: 'object', code: created ? 201 : 200, served, kind }
}

/** Throws 400 if the object's name differs from the URL's. */
export function checkName({ metadata }: KubeObject, { name }: ResourceTarget): void {
  if (!metadata.name) throw badRequest(`the name of the object (${name} based on URL) was undeterminable: name must be provided`)
  if (metadata.name !== name) throw badRequest(`the name of the object (${metadata.name}) does not match the name on the URL (${name})`)
}
