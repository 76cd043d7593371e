import type { KubeObject } from '../../../../../kubernetes/api/meta/object.js'
import type { Lease } from '../../../../../kubernetes/api/types/coordination-v1.js'
import type { Pod, PodSpec, Service } from '../../../../../kubernetes/api/types/core-v1.js'
import { flaws } from './flaws.js'
import { violatesQuota } from './quotas.js'
import { fieldsOf, type Request } from './request.js'
import { serviceRefusals } from './services.js'
import {
  budgetOf,
  changeIn,
  fieldsAfter,
  invalidLabel,
  isSame,
  isSelected,
  longValue,
  managersOf,
  ofKind,
  quotasIn,
  requestedOf,
  type State,
  type Transition,
  writesObject,
} from './transition.js'
import { denied, locked } from './webhooks.js'

const createsIfAbsent = ({ verb, subject }: Request): boolean =>
  verb === 'create' || verb === 'apply' || (verb === 'update' && subject === 'Service')

function hasLostTerm({ request: { term }, before }: Transition): boolean {
  const { holderIdentity, acquireTime } = ofKind<Lease>(before, 'Lease')[0]?.spec ?? {}
  return term !== undefined && !isSame(term, { holderIdentity, acquireTime })
}

/** Whether the pod has a budget that allows no eviction. */
function isProtected(pod: KubeObject | undefined, state: State): boolean {
  const budget = pod && budgetOf(pod, state)
  return budget !== undefined && (!budget.status?.disruptionsAllowed || budget.status.observedGeneration !== budget.metadata.generation)
}

/** Returns the codes of the reasons for which the request must be refused, and of those for which it may be. */
export function refusalsOf(transition: Transition): { must: number[]; may: number[] } {
  const { setting, request, before, old, hasRival } = transition
  const { verb, subject, name, fields, uid, resourceVersion, dryRun = false } = request
  const must: number[] = []
  const may: number[] = []
  const refuse = (code: number, condition: unknown, list = must): unknown => condition && list.push(code)
  const was = old && fieldsOf(old)
  const { spec: podSpec, metadata } = (old ?? {}) as Partial<Pod>
  const flaw = request.flaw && flaws[request.flaw]
  if (flaw?.first.includes(verb)) return { must: [flaw.code], may }
  if (flaw) must.push(flaw.code)
  refuse(400, request.repeatsKey && request.fieldValidation === 'Strict')
  refuse(404, request.isAstray || (!old && !createsIfAbsent(request) && verb !== 'deletecollection'))
  refuse(409, uid && uid !== metadata?.uid)
  refuse(409, old && verb !== 'get' && resourceVersion && resourceVersion !== metadata?.resourceVersion)
  refuse(409, old && verb === 'create')
  // A request that stores nothing is not fenced.
  refuse(409, hasLostTerm(transition), changeIn(transition) ? must : may)
  refuse(415, verb === 'strategic' && subject === 'Widget')
  refuse(422, verb === 'update' && subject === 'Widget' && !resourceVersion)
  refuse(422, request.tests && request.tests !== was?.app)
  if (writesObject(request)) {
    const next = fieldsAfter(transition)
    refuse(422, next.app === invalidLabel || (subject === 'Widget' && next.value === longValue))
    refuse(422, metadata?.deletionTimestamp && next.finalizers?.some((one) => !was?.finalizers?.includes(one)))
    refuse(422, next.finalizers?.includes('orphan') && next.finalizers.includes('foregroundDeletion'))
    refuse(403, setting.hasAdmission && next.app === denied)
    // A dry run may see an earlier state of the quota.
    const isCertain = !dryRun && !metadata?.deletionTimestamp
    refuse(403, violatesQuota(verb === 'create' ? undefined : old, requestedOf(transition), quotasIn(before)), isCertain ? must : may)
  }
  if (verb === 'apply' && old && !request.force)
    for (const field of ['app', 'value'] as const)
      refuse(409, fields[field] && fields[field] !== was?.[field] && managersOf(old, field).some((one) => one !== request.manager))
  // A manager keeps the map of labels after another has removed the last label. Adding the map again conflicts with that.
  if (verb === 'apply' && old && !request.force && fields.app && !was?.app)
    refuse(
      409,
      managersOf(old, 'app', -1).some((one) => one !== request.manager),
      may,
    )
  if (subject === 'Pod' && verb === 'create') refuse(403, (request.spec as PodSpec).serviceAccountName)
  // The update was built from a pod that has been bound or replaced since.
  if (subject === 'Pod' && verb === 'update' && old && !isSame(request.spec, podSpec)) may.push(403, 422)
  if (subject === 'Service' && request.spec) {
    const others = ofKind<Service>(before, 'Service').filter((one) => one !== old)
    const replaced = verb === 'update' ? (old as Service | undefined)?.spec : undefined
    const ofService = serviceRefusals({ spec: request.spec, old: replaced, others, dryRun, hasRival })
    must.push(...ofService.must)
    may.push(...ofService.may, ...(verb === 'create' && old ? [422, 500] : []))
  }
  if (verb === 'delete' || verb === 'deletecollection') refuse(403, setting.hasAdmission && was?.app === locked && isSelected(transition))
  if (verb === 'bind') {
    refuse(409, podSpec?.nodeName || podSpec?.schedulingGates || metadata?.deletionTimestamp)
    refuse(403, setting.hasAdmission && request.node === denied)
  }
  if (verb === 'evict') {
    const { versions } = transition
    refuse(429, isProtected(old, before))
    // As upstream, an eviction reads the pod once and charges the budget later, when a rival may have changed the pod and spent the budget.
    const earlierVersions = versions.slice(0, versions.indexOf(old))
    refuse(
      429,
      earlierVersions.some((pod) => isProtected(pod, before)),
      may,
    )
    refuse(403, setting.hasAdmission && name === denied)
  }
  return { must, may }
}
