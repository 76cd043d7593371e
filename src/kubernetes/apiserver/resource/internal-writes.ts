/** Writes that the server itself initiates. They use the normal update and delete paths, and do nothing if the object no longer exists. */

import { cloneJson } from '../../../base/records.js'
import { allSteps } from '../../../base/steps.js'
import type { Kind } from '../../api/kind.js'
import { type ConditionLike, setCondition } from '../../api/meta/conditions.js'
import type { KubeObject } from '../../api/meta/object.js'
import { ApiError, type GroupResource } from '../../api/meta/status.js'
import { formatTime } from '../../api/meta/time.js'
import type { ResourceTarget } from '../pipeline/request.js'
import { deleteObject } from './delete.js'
import { noDeleteOptions } from './delete-options.js'
import { internalCall } from './internal-call.js'
import type { RequestScope } from './request-scope.js'
import { applyWrite, trackWrite } from './tracking.js'
import { updateObject } from './update.js'

/** Identifies an object in version v1 of its group. `namespace` is '' for a cluster-scoped object. */
export interface ObjectRef extends GroupResource {
  readonly namespace: string
  readonly name: string
}

/** Throws ApiError, CodedError. */
export async function changeObject(
  scope: RequestScope,
  ref: ObjectRef,
  change: (object: KubeObject, old: KubeObject, kind: Kind) => void,
  subresource?: 'status',
): Promise<void> {
  const found = targetOf(scope, ref, 'update')
  if (!found) return
  const target = subresource ? { ...found, subresource: { name: subresource, kind: found.kind.kind, verbs: [] } } : found
  await updateObject(scope, {
    call: internalCall(scope.context, target),
    target,
    dryRun: false,
    creates: false,
    isInternal: true,
    rules: { prepare: () => {}, validate: () => [], createsWhenAbsent: false, unconditional: true },
    make: (old) => {
      const object = cloneJson(old) as KubeObject
      change(object, old as KubeObject, found.kind)
      return object
    },
  }).catch(ignoreNotFound)
}

/** Sets a condition in the object's status, as an apply by `applier` or else as an update by the server. Throws ApiError, CodedError. */
export function writeCondition(scope: RequestScope, ref: ObjectRef, condition: ConditionLike, applier?: string): Promise<void> {
  const now = scope.context.clock.now()
  const change = (object: KubeObject & { status?: { conditions?: ConditionLike[] } }, old: KubeObject, kind: Kind): void => {
    const conditions = [...setCondition(object.status?.conditions, condition, formatTime(now))]
    object.status = { ...object.status, conditions }
    const tracked = { registry: scope.registry, kind, subresource: 'status', manager: applier ?? 'kube-apiserver', now }
    const status = { conditions: conditions.filter(({ type }) => type === condition.type) }
    const configuration = { apiVersion: old.apiVersion, kind: old.kind, status }
    const { metadata } = applier
      ? allSteps(applyWrite(tracked, { configuration, old, force: true })).object
      : trackWrite(tracked, object, old)
    object.metadata.managedFields = metadata.managedFields
  }
  return changeObject(scope, ref, change, 'status')
}

/** Returns a copy of `old` with this status, whose changes belong to the server's own field manager. */
export function withOwnStatus(
  { registry, context }: Pick<RequestScope, 'registry' | 'context'>,
  kind: Kind,
  old: KubeObject,
  status: object,
): KubeObject {
  const tracked = { registry, kind, subresource: 'status', manager: 'kube-apiserver', now: context.clock.now() }
  return trackWrite(tracked, { ...cloneJson(old), status }, old)
}

/** Throws ApiError, CodedError. */
export async function removeObject(scope: RequestScope, ref: ObjectRef): Promise<void> {
  const target = targetOf(scope, ref, 'delete')
  if (target) await deleteObject(scope, internalCall(scope.context, target), target, noDeleteOptions).catch(ignoreNotFound)
}

function targetOf(
  { registry }: RequestScope,
  { group, resource, namespace, name }: ObjectRef,
  verb: 'update' | 'delete',
): ResourceTarget | undefined {
  const kind = registry.findResource({ group, version: 'v1', resource })
  return kind && { type: 'resource', verb, kind, namespace, name, rest: '' }
}

function ignoreNotFound(error: unknown): void {
  if (!(error instanceof ApiError) || error.status.code !== 404) throw error
}
