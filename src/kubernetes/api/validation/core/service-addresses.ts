/** Validates a Service's clusterIPs and ipFamilies, and updates of them. */

import { repeats } from '../../../../base/lists.js'
import type { Gates } from '../../gates/history.js'
import type { ServiceSpec } from '../../types/core-v1.js'
import { each, oneOf } from '../checks.js'
import { duplicate, type FieldError, field, invalid, required } from '../field-path.js'
import { parseIp, validateLegacyIp } from '../ip.js'
import { hasStrictIps } from '../strict-ips.js'

const clusterIpsPath = field('spec', 'clusterIPs')
const familiesPath = field('spec', 'ipFamilies')
const policyPath = field('spec', 'ipFamilyPolicy')

export const isHeadless = ({ clusterIPs }: ServiceSpec): boolean => clusterIPs?.length === 1 && clusterIPs[0] === 'None'

export function validateClusterIpFields(spec: ServiceSpec, old: ServiceSpec | undefined, gates: Gates): FieldError[] {
  if (spec.type === 'ExternalName') return []
  const { clusterIP = '', clusterIPs: ips = [], ipFamilies: families = [], ipFamilyPolicy: policy } = spec
  const errors: FieldError[] = []
  if (clusterIP && ips.length === 0) errors.push(required(clusterIpsPath))
  else if (clusterIP && ips[0] !== clusterIP) errors.push(invalid(clusterIpsPath, ips, 'first value must match `clusterIP`'))
  else if (!clusterIP && ips.length > 0) errors.push(invalid(clusterIpsPath, ips, 'must be empty when `clusterIP` is not specified'))
  const isRepeat = repeats(families)
  errors.push(
    ...each(families, familiesPath, (family, at, i) => [
      ...oneOf(family, at, ['IPv4', 'IPv6']),
      ...(isRepeat[i] ? [duplicate(at, family)] : []),
    ]),
  )
  if (policy !== undefined) errors.push(...oneOf(policy, policyPath, ['PreferDualStack', 'RequireDualStack', 'SingleStack']))
  const fieldErrors = each(ips, clusterIpsPath, (ip, at, i) => {
    if (i > 0 || ip !== 'None') return validateLegacyIp(at, ip, new Set(old?.clusterIPs), hasStrictIps(gates))
    return ips.length > 1 ? [invalid(clusterIpsPath, ips, "'None' must be the first and only value")] : []
  })
  errors.push(...fieldErrors)
  if (ips.length > 2) errors.push(invalid(clusterIpsPath, ips, 'may only hold up to 2 values'))
  return fieldErrors.length > 0 ? errors : [...errors, ...validateFamiliesMatch(spec)]
}

function validateFamiliesMatch(spec: ServiceSpec): FieldError[] {
  const { clusterIPs: ips = [], ipFamilies: families = [] } = spec
  const found = ips.map((ip) => parseIp(ip)?.family)
  const errors: FieldError[] = []
  if (ips.length > 1 && new Set(found).size < 2)
    errors.push(invalid(clusterIpsPath, ips, 'may specify no more than one IP for each IP family'))
  if (isHeadless(spec)) return errors
  for (const [i, ip] of ips.entries()) {
    const family = families[i]
    const wrong = (family === 'IPv4' && found[i] === 6) || (family === 'IPv6' && found[i] !== 6)
    if (wrong) errors.push(invalid(clusterIpsPath.index(i), ip, `expected an ${family} value as indicated by \`ipFamilies[${i}]\``))
  }
  return errors
}

const immutableOnceSet = 'may not change once set'

/** The primary IP is immutable. A secondary IP can be added, or removed if ipFamilyPolicy is SingleStack. */
export function validateClusterIpsUpdate(spec: ServiceSpec, old: ServiceSpec): FieldError[] {
  if (spec.type === 'ExternalName' || old.type === 'ExternalName' || (isHeadless(old) && isHeadless(spec))) return []
  const current = spec.clusterIPs ?? []
  const previous = old.clusterIPs ?? []
  if (current.length === previous.length)
    return previous.flatMap((ip, i) => (ip === current[i] ? [] : [invalid(clusterIpsPath.index(i), current, immutableOnceSet)]))
  const moved =
    previous.length > 0 && current.length > 0 && current[0] !== previous[0]
      ? [invalid(clusterIpsPath.index(0), current, immutableOnceSet)]
      : []
  if (previous.length < current.length) return moved
  return [
    ...(current.length === 0 ? [invalid(clusterIpsPath.index(0), current, 'primary clusterIP can not be unset')] : []),
    ...moved,
    ...(current.length === 1 ? validateSingleStack(spec, 'clusterIP') : []),
  ]
}

export function validateIpFamiliesUpdate(spec: ServiceSpec, old: ServiceSpec): FieldError[] {
  if (spec.type === 'ExternalName' || old.type === 'ExternalName' || isHeadless(spec) || isHeadless(old)) return []
  const current = spec.ipFamilies ?? []
  const previous = old.ipFamilies ?? []
  const at = familiesPath.index(0)
  if (current.length === previous.length)
    return previous.flatMap((family, i) => (family === current[i] ? [] : [invalid(at, current, immutableOnceSet)]))
  // Upstream reports clusterIPs as the invalid value here, not ipFamilies.
  const moved =
    previous.length > 0 && current.length > 0 && current[0] !== previous[0] ? [invalid(at, spec.clusterIPs ?? null, immutableOnceSet)] : []
  if (previous.length < current.length) return moved
  return [
    ...(spec.clusterIPs?.length ? [] : [invalid(at, current, 'primary ipFamily can not be unset')]),
    ...moved,
    ...(current.length === 1 ? validateSingleStack(spec, 'ipFamily') : []),
  ]
}

function validateSingleStack({ ipFamilyPolicy: policy }: ServiceSpec, what: string): FieldError[] {
  return policy === 'SingleStack'
    ? []
    : [invalid(policyPath, policy ?? null, `must be set to 'SingleStack' when releasing the secondary ${what}`)]
}
