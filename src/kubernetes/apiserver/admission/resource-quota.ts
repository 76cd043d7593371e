/**
 * ResourceQuota: charges a write's added usage to the namespace's quotas (apiserver/pkg/admission/plugin/resourcequota). The quota update
 * is part of the write's transaction, so concurrent writes cannot overshoot a limit and a failed write is never charged. The quota
 * controller releases usage.
 */
import { assert } from '../../../base/assert.js'
import type { KubeObject } from '../../api/meta/object.js'
import { Quantity } from '../../api/meta/quantity.js'
import type { Amounts } from '../../api/quota/pod-amounts.js'
import { isInScopes, missingForQuota, quotaUsage } from '../../api/quota/usage.js'
import type { Pod, ResourceQuota as Quota } from '../../api/types/core-v1.js'
import type { Attributes } from './attributes.js'
import { forbiddenBy } from './forbidden-by.js'
import type { AdmissionContext, AdmissionPlugin } from './plugin.js'

const quotas = { group: '', resource: 'resourcequotas' }

export const resourceQuota: AdmissionPlugin = {
  name: 'ResourceQuota',
  validate(attributes, context) {
    const { operation, kind, subresource, namespace, object, old } = attributes
    if (!kind.namespaced || !object || (operation !== 'CREATE' && operation !== 'UPDATE')) return
    const isClaimStatus = subresource === 'status' && kind.group === '' && kind.plural === 'persistentvolumeclaims'
    if (subresource !== '' && subresource !== 'resize' && !isClaimStatus) return
    if (kind.group === '' && kind.plural === 'resourcequotas' && operation === 'UPDATE') return
    const found = context.lookup.list<KubeObject & Quota>(quotas, namespace)
    if (found.length === 0) return
    const usage = quotaUsage(kind, object)
    const before = old && quotaUsage(kind, old)
    // An object that an update moves into a quota's scope is new to that quota.
    for (const quota of found.filter((one) => isInScopes(one, kind, object))) {
      const isNew = !before || !isInScopes(quota, kind, old)
      if (isNew && kind.group === '' && kind.plural === 'pods') checkRequests(attributes, quota)
      charge(attributes, context, quota, deltaOf(usage, isNew ? new Map() : before))
    }
  },
}

function deltaOf(now: Amounts, before: Amounts): Amounts {
  const delta: Amounts = new Map()
  for (const [name, amount] of now) {
    const more = amount.sub(before.get(name) ?? Quantity.zero)
    if (more.sign() > 0) delta.set(name, more)
  }
  return delta
}

/** A pod must set each request and limit that its quota limits. */
function checkRequests(attributes: Attributes, { metadata, status }: KubeObject & Quota): void {
  const missing = missingForQuota(attributes.object as Pod & KubeObject, Object.keys(status?.hard ?? {}))
  if (missing.length > 0) throw forbiddenBy(attributes, `failed quota: ${metadata.name}: must specify ${missing.join('; ')}`)
}

function charge(attributes: Attributes, context: AdmissionContext, quota: KubeObject & Quota, delta: Amounts): void {
  const { operation } = attributes
  const { name } = quota.metadata
  // Only status.hard is enforced, so a quota takes effect once its controller has processed it.
  const hard = quota.status?.hard ?? {}
  const concerned = Object.keys(hard)
    .filter((resource) => delta.has(resource))
    .sort()
  if (concerned.length === 0) return
  const used = quota.status?.used ?? {}
  const unknown = concerned.filter((resource) => used[resource] === undefined)
  if (unknown.length > 0) throw forbiddenBy(attributes, `status unknown for quota: ${name}, resources: ${unknown.join(',')}`)
  const next = new Map(
    concerned.map((resource) => [resource, Quantity.parse(used[resource] as string).add(delta.get(resource) as Quantity)]),
  )
  const exceeded = concerned.filter((resource) => (next.get(resource) as Quantity).cmp(Quantity.parse(hard[resource] as string)) > 0)
  // A status reports what has already happened.
  if (exceeded.length > 0 && attributes.subresource !== 'status') {
    const print = (value: (resource: string) => unknown): string => exceeded.map((resource) => `${resource}=${value(resource)}`).join(',')
    const requested = print((resource) => delta.get(resource))
    throw forbiddenBy(
      attributes,
      `exceeded quota: ${name}, requested: ${requested}, used: ${print((resource) => used[resource])}, limited: ${print((resource) => hard[resource])}`,
    )
  }
  assert(operation === 'CREATE' || operation === 'UPDATE', 'only a write that stores an object is charged')
  const changed = { ...used, ...Object.fromEntries([...next].map(([resource, amount]) => [resource, String(amount)])) }
  const { key, value, revision } = context.rewrite(quotas, quota, { ...quota.status, used: changed })
  assert(revision > 0, 'a charge is conditional on the version of the quota that it read')
  attributes.companions.compare.push({ key, target: 'modRevision', is: '=', value: revision })
  attributes.companions.operations.push({ type: 'put', key, value: value() })
}
