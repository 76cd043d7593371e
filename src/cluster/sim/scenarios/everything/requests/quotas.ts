/** What a generated write adds to the quotas of its namespace. */
import type { KubeObject } from '../../../../../kubernetes/api/meta/object.js'
import { Quantity } from '../../../../../kubernetes/api/meta/quantity.js'
import type { Pod, ResourceQuota, Service } from '../../../../../kubernetes/api/types/core-v1.js'

/** What an object uses of a quota. The amount is undefined for a resource that a pod must request, but does not. */
function usageOf(object: KubeObject | undefined, quota: ResourceQuota): Record<string, string | undefined> {
  const isScoped = quota.spec?.scopes !== undefined
  if (object?.kind === 'Service') return (object as Service).spec?.type === 'LoadBalancer' ? { 'services.loadbalancers': '1' } : {}
  const spec = object?.kind === 'Pod' ? (object as Pod).spec : undefined
  if (!spec || (isScoped && spec.activeDeadlineSeconds === undefined)) return {}
  return { pods: '1', 'requests.cpu': spec.containers?.[0]?.resources?.requests?.['cpu'] }
}

/** No generated update changes an amount, so a write adds the limited resources that the old object did not use. */
function chargesOf(old: KubeObject | undefined, next: KubeObject, quota: ResourceQuota): [resource: string, amount: string | undefined][] {
  const isNew = (resource: string): boolean => resource in (quota.status?.hard ?? {}) && !(resource in usageOf(old, quota))
  return Object.entries(usageOf(next, quota)).filter(([resource]) => isNew(resource))
}

const sum = (...amounts: (string | undefined)[]): Quantity =>
  amounts.reduce((total, amount) => total.add(Quantity.parse(amount ?? '0')), Quantity.zero)

export function violatesQuota(old: KubeObject | undefined, next: KubeObject, quotas: readonly ResourceQuota[]): boolean {
  return quotas.some((quota) =>
    chargesOf(old, next, quota).some(([resource, amount]) => {
      const used = quota.status?.used?.[resource]
      return !amount || !used || sum(used, amount).cmp(sum(quota.status?.hard?.[resource])) > 0
    }),
  )
}

/** Returns how the usage after a write differs from the usage before it and its charges. */
export function quotaProblem(
  old: KubeObject | undefined,
  next: KubeObject,
  [before, after]: readonly ResourceQuota[][],
): string | undefined {
  for (const quota of before ?? []) {
    const { name } = quota.metadata
    const charges = new Map(chargesOf(old, next, quota))
    for (const resource of Object.keys(quota.status?.hard ?? {})) {
      const used = sum(after?.find(({ metadata }) => metadata.name === name)?.status?.used?.[resource])
      if (used.cmp(sum(quota.status?.used?.[resource], charges.get(resource))) !== 0) return `left ${resource} of quota ${name} at ${used}`
    }
  }
  return undefined
}
