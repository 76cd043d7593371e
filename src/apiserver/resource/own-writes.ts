/** What the server writes of its own accord, the way of all other writes. An object that is gone meanwhile is left at that. */
import { type ConditionLike, setCondition } from '../../api/meta/conditions.js'
import type { KubeObject } from '../../api/meta/object.js'
import { ApiError, type GroupResource } from '../../api/meta/status.js'
import { formatTime } from '../../api/meta/time.js'
import type { ResourceTarget } from '../pipeline/request.js'
import { deleteObject } from './delete.js'
import { noDeleteOptions } from './delete-options.js'
import { ownCall } from './own-call.js'
import { updateObject } from './update.js'
import type { World } from './world.js'

/** An object of version v1; `namespace` '' for cluster-scoped ones. */
export interface Place extends GroupResource {
  readonly namespace: string
  readonly name: string
}

/** Throws ApiError, CodedError. */
export async function changeObject(
  world: World,
  place: Place,
  change: (object: KubeObject) => void,
  subresource?: 'status',
): Promise<void> {
  const found = targetOf(world, place, 'update')
  if (!found) return
  const target = subresource ? { ...found, subresource: { name: subresource, kind: found.kind.kind, verbs: [] } } : found
  await updateObject(world, {
    call: ownCall(world.context, target),
    target,
    dryRun: false,
    creates: false,
    ownWrite: true,
    rules: { prepare: () => {}, validate: () => [], createsWhenAbsent: false, unconditional: true },
    make: (old) => {
      const object = structuredClone(old) as KubeObject
      change(object)
      return object
    },
  }).catch(unlessGone)
}

/** Sets a condition in the object's status. Throws ApiError, CodedError. */
export function writeCondition(world: World, place: Place, condition: ConditionLike): Promise<void> {
  const now = formatTime(world.context.clock.now())
  const change = (object: KubeObject & { status?: { conditions?: ConditionLike[] } }): void => {
    object.status = { ...object.status, conditions: [...setCondition(object.status?.conditions, condition, now)] }
  }
  return changeObject(world, place, change, 'status')
}

/** Throws ApiError, CodedError. */
export async function removeObject(world: World, place: Place): Promise<void> {
  const target = targetOf(world, place, 'delete')
  if (target) await deleteObject(world, ownCall(world.context, target), target, noDeleteOptions).catch(unlessGone)
}

function targetOf({ registry }: World, { group, resource, namespace, name }: Place, verb: 'update' | 'delete'): ResourceTarget | undefined {
  const kind = registry.findResource({ group, version: 'v1', resource })
  return kind && { type: 'resource', verb, kind, namespace, name, rest: '' }
}

function unlessGone(error: unknown): void {
  if (!(error instanceof ApiError) || error.status.code !== 404) throw error
}
