/** Validates EndpointSlices. */

import type { Gates } from '../../gates/history.js'
import type { Endpoint, EndpointPort, EndpointSlice } from '../../types/discovery-v1.js'
import {
  dnsLabel,
  dnsSubdomain,
  each,
  immutable,
  oneOf,
  qualifiedName,
  requiredOneOf,
  same,
  validateFullMetadata,
  validateKubeFinalizers,
  validateString,
} from '../checks.js'
import { validateEndpointIp } from '../core/endpoints.js'
import { duplicate, errorsOf, type FieldError, type FieldPath, field, forbiddenField, invalid, required, tooMany } from '../field-path.js'
import { parseIp, validateLegacyIp } from '../ip.js'
import { isDns1123Label, isDns1123Subdomain, isLabelValue } from '../names.js'
import { validateLabels } from '../object-meta.js'
import { hasStrictIps } from '../strict-ips.js'

const endpointsMax = 1000
const addressesMax = 100
const portsMax = 20_000
const topologyMax = 16
const hintsMax = 8

export const validateEndpointSlice = (object: EndpointSlice, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateSlice(object, undefined, gates),
]

export function validateEndpointSliceUpdate(object: EndpointSlice, old: EndpointSlice, _warn: unknown, gates: Gates): FieldError[] {
  return [
    ...validateFullMetadata(object.metadata, { namespaced: true }),
    ...validateSlice(object, old.endpoints, gates),
    ...immutable(object.addressType ?? '', old.addressType ?? '', field('addressType')),
  ]
}

/** Endpoints that are equal to `old` are not validated again. */
function validateSlice(
  { addressType = '', endpoints = [], ports = [] }: EndpointSlice,
  old: readonly Endpoint[] | undefined,
  gates: Gates,
): FieldError[] {
  const errors = requiredOneOf(addressType, field('addressType'), ['FQDN', 'IPv4', 'IPv6'])
  const names = new Set<string>()
  if (ports.length > portsMax) errors.push(tooMany(field('ports'), ports.length, portsMax))
  else errors.push(...each(ports, field('ports'), (item, at) => validatePort(item, at, names)))
  if (old && same(endpoints, old)) return errors
  if (endpoints.length > endpointsMax) return [...errors, tooMany(field('endpoints'), endpoints.length, endpointsMax)]
  return [...errors, ...each(endpoints, field('endpoints'), (item, at) => validateEndpoint(item, at, addressType, gates))]
}

function validateEndpoint(endpoint: Endpoint, path: FieldPath, type: string, gates: Gates): FieldError[] {
  const { addresses = [], nodeName, deprecatedTopology: topology, hostname, hints } = endpoint
  const at = path.child('addresses')
  const errors: FieldError[] = []
  if (addresses.length === 0) errors.push(required(at, 'must contain at least 1 address'))
  else if (addresses.length > addressesMax) errors.push(tooMany(at, addresses.length, addressesMax))
  errors.push(...each(addresses, at, (item, itemPath) => validateAddress(item, itemPath, at, type, gates)))
  if (nodeName !== undefined) errors.push(...dnsSubdomain(nodeName, path.child('nodeName')))
  const fieldPath = path.child('deprecatedTopology')
  if (Object.keys(topology ?? {}).length > topologyMax) errors.push(tooMany(fieldPath, Object.keys(topology ?? {}).length, topologyMax))
  errors.push(...validateLabels(topology, fieldPath))
  if (topology?.['kubernetes.io/hostname'] !== undefined)
    errors.push(forbiddenField(fieldPath.key('kubernetes.io/hostname'), 'may not be set in v1 EndpointSlices; use nodeName'))
  if (hostname !== undefined) errors.push(...dnsLabel(hostname, path.child('hostname')))
  return [
    ...errors,
    ...validateHintList(hints?.forZones, path.child('hints', 'forZones'), isLabelValue),
    ...validateHintList(hints?.forNodes, path.child('hints', 'forNodes'), isDns1123Subdomain),
  ]
}

function validateAddress(text: string, at: FieldPath, list: FieldPath, type: string, gates: Gates): FieldError[] {
  if (type === 'FQDN') return validateFqdn(text, at)
  if (type !== 'IPv4' && type !== 'IPv6') return []
  const fieldErrors = validateLegacyIp(at, text, undefined, hasStrictIps(gates))
  if (fieldErrors.length > 0) return fieldErrors
  const family = type === 'IPv4' ? 4 : 6
  const errors = parseIp(text)?.family === family ? [] : [invalid(list, text, `must be an ${type} address`)]
  return [...errors, ...validateEndpointIp(text, at)]
}

/** Requires a domain of at least two labels. A trailing dot is allowed. */
function validateFqdn(text: string, at: FieldPath): FieldError[] {
  if (text === '') return [required(at)]
  const name = text.replace(/\.$/, '')
  const messages = isDns1123Subdomain(name)
  if (messages.length > 0) return [invalid(at, name, messages.join(','))]
  const labels = name.split('.')
  if (labels.length < 2) return [invalid(at, name, 'should be a domain with at least two segments separated by dots')]
  return errorsOf(labels, (label) => isDns1123Label(label).map((message) => invalid(at, label, message)))
}

function validateHintList(
  list: readonly { readonly name: string }[] | undefined,
  path: FieldPath,
  rule: (name: string) => string[],
): FieldError[] {
  const names = new Set<string>()
  if ((list?.length ?? 0) > hintsMax) return [tooMany(path, list?.length ?? 0, hintsMax)]
  return each(list, path, ({ name = '' }, at) => {
    if (names.has(name)) return [duplicate(at.child('name'), name)]
    names.add(name)
    return validateString(name, at.child('name'), rule)
  })
}

function validatePort({ name = '', protocol, appProtocol }: EndpointPort, path: FieldPath, names: Set<string>): FieldError[] {
  const errors = name ? dnsLabel(name, path.child('name')) : []
  if (names.has(name)) errors.push(duplicate(path.child('name'), name))
  names.add(name)
  errors.push(
    ...(protocol === undefined ? [required(path.child('protocol'))] : oneOf(protocol, path.child('protocol'), ['SCTP', 'TCP', 'UDP'])),
  )
  return appProtocol === undefined ? errors : [...errors, ...qualifiedName(appProtocol, path.child('appProtocol'))]
}
