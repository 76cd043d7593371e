/** Validates Endpoints and endpoint IP addresses. */

import type { Gates } from '../../gates/history.js'
import type { EndpointAddress, EndpointPort, EndpointSubset, Endpoints } from '../../types/core-v1.js'
import {
  dnsLabel,
  dnsSubdomain,
  each,
  portNumber,
  qualifiedName,
  requiredOneOf,
  same,
  validateFullMetadata,
  validateKubeFinalizers,
} from '../checks.js'
import { type FieldError, type FieldPath, field, invalid, required } from '../field-path.js'
import { parseIp, validateLegacyIp } from '../ip.js'
import { hasStrictIps } from '../strict-ips.js'
import { protocols } from './container.js'

const path = field('subsets')

export const validateEndpoints = (object: Endpoints, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateSubsets(object, gates),
]

/** Unchanged subsets are not validated again. */
export function validateEndpointsUpdate(object: Endpoints, old: Endpoints, _warn: unknown, gates: Gates): FieldError[] {
  const meta = [...validateKubeFinalizers(object.metadata), ...validateFullMetadata(object.metadata, { namespaced: true })]
  return same(object.subsets, old.subsets) ? meta : [...meta, ...validateSubsets(object, gates)]
}

const validateSubsets = ({ subsets }: Endpoints, gates: Gates): FieldError[] =>
  each(subsets, path, (subset, at) => validateSubset(subset, at, gates))

function validateSubset({ addresses, notReadyAddresses, ports }: EndpointSubset, at: FieldPath, gates: Gates): FieldError[] {
  const address = (item: EndpointAddress, itemPath: FieldPath): FieldError[] => validateAddress(item, itemPath, gates)
  return [
    ...(addresses?.length || notReadyAddresses?.length ? [] : [required(at, 'must specify `addresses` or `notReadyAddresses`')]),
    ...each(addresses, at.child('addresses'), address),
    ...each(notReadyAddresses, at.child('notReadyAddresses'), address),
    ...each(ports, at.child('ports'), (item, itemPath) => validatePort(item, itemPath, (ports?.length ?? 0) > 1)),
  ]
}

const validateAddress = ({ ip = '', hostname, nodeName }: EndpointAddress, at: FieldPath, gates: Gates): FieldError[] => [
  ...validateLegacyIp(at.child('ip'), ip, undefined, hasStrictIps(gates)),
  ...(hostname ? dnsLabel(hostname, at.child('hostname')) : []),
  ...(nodeName === undefined ? [] : dnsSubdomain(nodeName, at.child('nodeName'))),
  ...validateEndpointIp(ip, at.child('ip')),
]

const validatePort = ({ name, port: number, protocol, appProtocol }: EndpointPort, at: FieldPath, named: boolean): FieldError[] => [
  ...(name ? dnsLabel(name, at.child('name')) : named ? [required(at.child('name'))] : []),
  ...portNumber(number, at.child('port')),
  ...requiredOneOf(protocol, at.child('protocol'), protocols),
  ...(appProtocol === undefined ? [] : qualifiedName(appProtocol, at.child('appProtocol'))),
]

/** An endpoint's IP must not be unspecified, loopback or link-local (ValidateEndpointIP). */
export function validateEndpointIp(text: string, at: FieldPath): FieldError[] {
  const address = parseIp(text)
  if (!address) return [invalid(at, text, 'must be a valid IP address')]
  const { family, bytes } = address
  const [a = 0, b = 0, c = 0] = bytes
  const zeros = bytes.slice(0, -1).every((byte) => byte === 0)
  const last = bytes[bytes.length - 1]
  // Unlike upstream, 127.128.0.0/9 is allowed, because Pods of the `process` runtime get their addresses there
  // (cluster/threads/drivers/loopback.ts).
  const loopback = family === 4 ? a === 127 && b < 128 : zeros && last === 1
  const linkLocal = family === 4 ? a === 169 && b === 254 : a === 0xfe && (b & 0xc0) === 0x80
  const multicast = family === 4 ? a === 224 && b === 0 && c === 0 : a === 0xff && (b & 0x0f) === 2
  const errors: FieldError[] = []
  if (zeros && last === 0) errors.push(invalid(at, text, `may not be unspecified (${text})`))
  if (loopback) errors.push(invalid(at, text, 'may not be in the loopback range (127.0.0.0/8, ::1/128)'))
  if (linkLocal) errors.push(invalid(at, text, 'may not be in the link-local range (169.254.0.0/16, fe80::/10)'))
  if (multicast) errors.push(invalid(at, text, 'may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)'))
  return errors
}
