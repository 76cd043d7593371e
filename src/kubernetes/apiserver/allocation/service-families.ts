/** Determines a Service's IP families from its spec, its previous spec and the cluster's families (initIPFamilyFields). */
import type { Gates } from '../../api/gates/history.js'
import type { ServiceSpec } from '../../api/types/core-v1.js'
import { validateClusterIpFields } from '../../api/validation/core/service-addresses.js'
import { type FieldError, field, invalid } from '../../api/validation/field-path.js'
import { isExternalName, sameList } from './service-fields.js'

export type Family = 'IPv4' | 'IPv6'

const spec = field('spec')
const policyAt = spec.child('ipFamilyPolicy')

/** Whether an unchanged PreferDualStack Service keeps its families, even if the cluster's have changed. */
export function keepsFamilies(service: ServiceSpec, old: ServiceSpec | undefined): boolean {
  const preferred = (policy: string | undefined): boolean => policy === undefined || policy === 'PreferDualStack'
  if (!old || service.ipFamilyPolicy === undefined || !preferred(service.ipFamilyPolicy) || !preferred(old.ipFamilyPolicy)) return false
  if (old.type !== service.type || isExternalName(service)) return false
  return sameList(service.clusterIPs, old.clusterIPs) && sameList(service.ipFamilies, old.ipFamilies)
}

/** Fills in ipFamilyPolicy and ipFamilies, and returns any errors. `available` lists the cluster's families, primary first. */
export function chooseFamilies(
  service: ServiceSpec,
  old: ServiceSpec | undefined,
  available: readonly Family[],
  gates: Gates,
): FieldError[] {
  if (isExternalName(service) || keepsFamilies(service, old)) return []
  const bare = service.clusterIP === 'None' && Object.keys(service.selector ?? {}).length === 0
  service.ipFamilyPolicy ??= old?.ipFamilyPolicy ?? (bare ? 'RequireDualStack' : 'SingleStack')
  const invalidIps = validateClusterIpFields(service, old, gates)
  if (invalidIps.length > 0) return invalidIps
  const errors = [...(old ? downgrade(service, old) : []), ...tooMany(service), ...inferFamilies(service, available)]
  if (errors.length > 0) return errors
  const single = service.ipFamilyPolicy === 'SingleStack'
  const [primary = 'IPv4'] = available
  if (bare) {
    const families = service.ipFamilies?.length ? [...service.ipFamilies] : [primary]
    service.ipFamilies = families.length < 2 && !single ? [...families, other(families[0])] : families
    return []
  }
  const refused = [
    ...(service.ipFamilyPolicy === 'RequireDualStack' && available.length < 2
      ? [invalid(policyAt, service.ipFamilyPolicy, 'this cluster is not configured for dual-stack services')]
      : []),
    ...(service.ipFamilies ?? []).flatMap((family, i) =>
      available.includes(family as Family) ? [] : [invalid(spec.child('ipFamilies').index(i), family, 'not configured on this cluster')],
    ),
  ]
  if (refused.length > 0) return refused
  const families = service.ipFamilies?.length ? service.ipFamilies : [primary]
  service.ipFamilies = !single && families.length === 1 && available.length === 2 ? [...families, other(families[0])] : families
  return []
}

const other = (family: string | undefined): Family => (family === 'IPv4' ? 'IPv6' : 'IPv4')

/** Handles a dual-stack downgrade. SingleStack drops the secondary address. Removing it under any other policy is an error. */
function downgrade(service: ServiceSpec, old: ServiceSpec): FieldError[] {
  const ips = service.clusterIPs ?? []
  const families = service.ipFamilies ?? []
  const oldIps = old.clusterIPs ?? []
  const oldFamilies = old.ipFamilies ?? []
  if (service.ipFamilyPolicy === 'SingleStack') {
    if (ips.length > 1 && sameList(ips, oldIps)) service.clusterIPs = ips.slice(0, 1)
    if (families.length > 1 && sameList(families, oldFamilies)) service.ipFamilies = families.slice(0, 1)
    return []
  }
  const lost = (is: readonly string[], was: readonly string[]): boolean => is.length > 0 && is.length < was.length
  const refused = (what: string): FieldError =>
    invalid(policyAt, service.ipFamilyPolicy, `must be 'SingleStack' to release the secondary ${what}`)
  return [...(lost(ips, oldIps) ? [refused('cluster IP')] : []), ...(lost(families, oldFamilies) ? [refused('IP family')] : [])]
}

function tooMany({ ipFamilyPolicy: policy, clusterIPs: ips = [], ipFamilies: families = [] }: ServiceSpec): FieldError[] {
  if (policy !== 'SingleStack') return []
  const refused = (what: string): FieldError =>
    invalid(policyAt, policy, `must be 'RequireDualStack' or 'PreferDualStack' when multiple ${what} are specified`)
  return [...(ips.length === 2 ? [refused('cluster IPs')] : []), ...(families.length === 2 ? [refused('IP families')] : [])]
}

/** Infers missing families from the given cluster IPs. */
function inferFamilies(service: ServiceSpec, available: readonly Family[]): FieldError[] {
  const errors: FieldError[] = []
  const families = [...(service.ipFamilies ?? [])]
  for (const [i, ip] of (service.clusterIPs ?? []).entries()) {
    // Validation refuses a third address.
    if (ip === 'None' || errors.length > 1) break
    if (i < families.length) continue
    const family = ip.includes(':') ? 'IPv6' : 'IPv4'
    if (available.includes(family)) families.push(family)
    else errors.push(invalid(spec.child('clusterIPs').index(i), service.clusterIPs, `${family} is not configured on this cluster`))
  }
  if (families.length > 0) service.ipFamilies = families
  return errors
}
