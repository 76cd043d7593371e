/** Checks the effect and the response of a create, an update or a patch that has succeeded. */
import { semanticallyEqual } from '../../../../../kubernetes/api/meta/equality.js'
import { apiVersionOf, type KubeObject } from '../../../../../kubernetes/api/meta/object.js'
import type { Service, ServiceSpec } from '../../../../../kubernetes/api/types/core-v1.js'
import { quotaProblem } from './quotas.js'
import { fieldsOf, resourceOf } from './request.js'
import { allocationProblem } from './services.js'
import {
  changeIn,
  differenceOf,
  fieldsAfter,
  isSame,
  isUnfinalized,
  managersOf,
  quotasIn,
  requestedOf,
  type Transition,
  writesObject,
} from './transition.js'
import { mark } from './webhooks.js'

/** Checks that the response is this version of the object, in the version of the API that was asked for. */
export function responseProblem({ setting, request, body }: Transition, object: KubeObject): string | undefined {
  const identityOf = (one: KubeObject): unknown[] => [one.metadata?.uid, one.metadata?.resourceVersion, one.metadata && fieldsOf(one)]
  const apiVersion = apiVersionOf(resourceOf(setting, request.subject, request.version))
  return (
    differenceOf("the response's version", body.apiVersion, apiVersion) ??
    differenceOf('the response', identityOf(body), identityOf(object)) ??
    (body.apiVersion !== object.apiVersion || semanticallyEqual(body, object) ? undefined : 'the response is not the stored object')
  )
}

export function writeProblem(transition: Transition): string | undefined {
  const { setting, request, code, body, old, next } = transition
  const wanted = fieldsAfter(transition)
  const wrongCode = differenceOf('the code', code, old ? 200 : 201)
  if (wrongCode) return wrongCode
  const isFinalized = old && (request.verb === 'update' || !isUnfinalized(old))
  const isReleased =
    isFinalized && old.metadata.deletionTimestamp && !old.metadata.deletionGracePeriodSeconds && wanted.finalizers?.length === 0
  if (isReleased && !request.dryRun) return next && 'kept an object that nothing holds'
  const result = request.dryRun ? body : next
  if (!result) return 'stored nothing'
  const isMarked = setting.hasAdmission && writesObject(request)
  // A custom object is stored again if its CRD has another storage version.
  const isNoChange = old && request.verb === 'merge' && request.subject !== 'Widget' && !request.spec && isSame(wanted, fieldsOf(old))
  const oldSpec = (old as Service | undefined)?.spec
  const isAllocated = request.subject === 'Service' && request.spec && !isReleased
  const allocation = isAllocated && allocationProblem(request.spec, oldSpec, result['spec'] as ServiceSpec, setting)
  return (
    (allocation ? `the Service ${allocation}` : undefined) ??
    (isReleased ? undefined : differenceOf('the result', fieldsOf(result), wanted)) ??
    (old && differenceOf('the uid', result.metadata.uid, old.metadata.uid)) ??
    (isMarked && !isReleased ? differenceOf("the webhook's mark", result.metadata.annotations?.[mark], wanted.app ?? '') : undefined) ??
    (request.dryRun || (isNoChange && !isMarked) ? changeIn(transition) : undefined) ??
    (request.dryRun ? undefined : (responseProblem(transition, result) ?? ownerProblem(transition, result) ?? chargeProblem(transition)))
  )
}

function chargeProblem(transition: Transition): string | undefined {
  const { request, old, before, after, hasControllers } = transition
  // A quota stops counting a terminating pod after its grace period.
  if (!writesObject(request) || hasControllers || old?.metadata.deletionTimestamp) return undefined
  return quotaProblem(old, requestedOf(transition), [quotasIn(before), quotasIn(after)])
}

/** A write becomes a manager of the label that it changes. */
function ownerProblem({ request: { fields, manager }, old }: Transition, result: KubeObject): string | undefined {
  if (!fields.app || (old && fieldsOf(old).app === fields.app)) return undefined
  const [owner, ...others] = managersOf(result, 'app')
  return owner && others.length === 0 && (!manager || owner === manager) ? undefined : 'did not become the manager of the label'
}
