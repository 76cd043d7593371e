/** Validates IPAddresses and ServiceCIDRs. Their addresses must be canonical. */
import type { IPAddress, ServiceCIDR } from '../../types/networking-v1.js'
import { each, immutable, optionalString, requiredString, same, validateKubeFinalizers } from '../checks.js'
import { type FieldError, field, invalid, required } from '../field-path.js'
import { parseCidr, validateCidr, validateIp } from '../ip.js'
import { isDns1123Subdomain, isPathSegmentName } from '../names.js'
import { fieldImmutable } from '../object-meta.js'

export function validateIpAddress(object: IPAddress): FieldError[] {
  const { name, generateName } = object.metadata
  const parent = object.spec?.parentRef
  const path = field('spec', 'parentRef')
  return [
    ...validateKubeFinalizers(object.metadata),
    ...(generateName ? validateIp(field('metadata', 'generateName'), generateName) : []),
    ...(name ? validateIp(field('metadata', 'name'), name) : []),
    ...(parent
      ? [
          ...optionalString(parent.group, path.child('group'), isDns1123Subdomain),
          ...requiredString(parent.resource, path.child('resource'), isPathSegmentName),
          ...requiredString(parent.name, path.child('name'), isPathSegmentName),
          ...optionalString(parent.namespace, path.child('namespace'), isPathSegmentName),
        ]
      : [required(path)]),
  ]
}

export function validateIpAddressUpdate(object: IPAddress, old: IPAddress): FieldError[] {
  const [current, previous] = [object, old].map((item) => item.spec?.parentRef)
  const reported = {
    Group: current?.group ?? '',
    Resource: current?.resource ?? '',
    Namespace: current?.namespace ?? '',
    Name: current?.name ?? '',
  }
  return [
    ...validateKubeFinalizers(object.metadata),
    ...validateIpAddress(object),
    ...(same(current, previous) ? [] : immutable(current ? reported : null, previous ?? null, field('spec', 'parentRef'))),
  ]
}

const path = field('spec', 'cidrs')
const cidrsOf = (object: ServiceCIDR): string[] => object.spec?.cidrs ?? []

export const validateServiceCidr = (object: ServiceCIDR): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateCidrs(cidrsOf(object)),
]

function validateCidrs(list: readonly string[]): FieldError[] {
  if (list.length === 0) return [required(path, 'at least one CIDR required')]
  if (list.length > 2) return [invalid(path, { CIDRs: list }, 'may only hold up to 2 values')]
  const families = list.map((cidr) => parseCidr(cidr)?.base.family)
  const text = 'may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64'
  const twice = list.length === 2 && families[0] !== undefined && families[0] === families[1]
  return [...each(list, path, (cidr, at) => validateCidr(at, cidr)), ...(twice ? [invalid(path, list, text)] : [])]
}

/** The only allowed change is adding a CIDR of the other IP family. */
export function validateServiceCidrUpdate(object: ServiceCIDR, old: ServiceCIDR): FieldError[] {
  const current = cidrsOf(object)
  const previous = cidrsOf(old)
  const changed = (length: number): FieldError[] =>
    current.slice(0, length).flatMap((cidr, i) => (cidr === previous[i] ? [] : [invalid(path.index(i), cidr, fieldImmutable)]))
  const meta = validateKubeFinalizers(object.metadata)
  const reported = object.spec?.cidrs ?? null
  if (current.length === previous.length) return [...meta, ...changed(current.length)]
  return previous.length === 1 && current.length === 2
    ? [...meta, ...changed(1), ...validateCidrs(current)]
    : [...meta, invalid(path, reported, fieldImmutable)]
}
