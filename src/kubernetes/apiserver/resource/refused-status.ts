/**
 * Reports a status that a built-in controller or the scheduler wrote and the API server's own validation refused. The writer would retry it
 * for ever, so the object is stuck, and one of the two has a bug.
 */

import { logRefusedStatus } from '../../../base/crash-report.js'
import type { KubeObject } from '../../api/meta/object.js'
import { ApiError } from '../../api/meta/status.js'
import type { ApiCall, ResourceTarget } from '../pipeline/request.js'
import { prepareForUpdate, type UpdateRules } from './prepare.js'
import type { RequestScope } from './request-scope.js'

interface RefusedUpdate {
  readonly call: ApiCall
  readonly target: ResourceTarget
  readonly rules: UpdateRules
  make(old: KubeObject): KubeObject | Promise<KubeObject>
}

const isInvalid = (error: unknown): error is ApiError => error instanceof ApiError && error.status.code === 422

/** `refusal` is the error that the update of `old` ended with. */
export async function reportRefusedStatus(scope: RequestScope, request: RefusedUpdate, old: KubeObject, refusal: unknown): Promise<void> {
  const { call, target, rules } = request
  if (call.sender?.role !== 'controller' && call.sender?.role !== 'scheduler') return
  if (!isInvalid(refusal) || target.subresource?.name !== 'status') return
  try {
    // A user's webhook or policy can refuse with the same code, or make the object invalid. So the write is checked again without them.
    const object = await request.make(old)
    // A patch names its object's UID so that it is refused if the object has been replaced.
    if ((object.metadata.uid ?? old.metadata.uid) !== old.metadata.uid) return
    prepareForUpdate(target.kind, rules, { object, old, scope, warn: () => {}, denied: [] })
  } catch (error) {
    if (isInvalid(error)) logRefusedStatus(scope.context.log, call.sender.name, error.message)
  }
}
