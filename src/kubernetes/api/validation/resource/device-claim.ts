/** Validates a claim's spec.devices: requests, constraints and configuration. */

import { minorOf } from '../../../../base/kubernetes-version.js'
import { type Gates, isGateOn } from '../../gates/history.js'
import type {
  DeviceClaim,
  DeviceClaimConfiguration,
  DeviceConstraint,
  DeviceRequest,
  DeviceSubRequest,
  ExactDeviceRequest,
} from '../../types/resource-v1.js'
import { dnsLabel, each, notPositiveError, requiredString } from '../checks.js'
import { type FieldError, type FieldPath, invalid, notSupported, required } from '../field-path.js'
import { isDns1123Subdomain } from '../names.js'
import { type RequestNames, validateFullyQualifiedName, validateRequestReference } from './device-names.js'
import { configurationsMax, validateConfiguration, validateSelectors } from './selection.js'
import { validateSet, validateSlice } from './sized.js'
import { validateDeviceToleration } from './taints.js'

/** The limit on a claim's requests, and on each list of references to them. */
const requestsMax = 32
const constraintsMax = 32
const alternativesMax = 8

export function requestNames(claim: DeviceClaim | undefined): RequestNames {
  const alternatives = ({ firstAvailable }: DeviceRequest): Set<string> => new Set(firstAvailable?.map(({ name }) => name))
  return new Map(claim?.requests?.map((request) => [request.name, alternatives(request)]))
}

/** Validates a list of unique references to requests. */
export const validateRequestReferences = (names: readonly string[] | undefined, path: FieldPath, known: RequestNames): FieldError[] =>
  validateSet(requestsMax, names, path, { key: (name) => name, check: (name, at) => validateRequestReference(name, at, known) })

export function validateDeviceClaim(claim: DeviceClaim | undefined, path: FieldPath, gates: Gates): FieldError[] {
  const known = requestNames(claim)
  return [
    ...validateSet(requestsMax, claim?.requests, path.child('requests'), {
      key: ({ name }) => name,
      check: (item, at) => validateDeviceRequest(item, at, gates),
    }),
    ...validateSlice(constraintsMax, claim?.constraints, path.child('constraints'), (item, at) =>
      validateConstraint(item, at, known, gates),
    ),
    ...validateSlice(configurationsMax, claim?.config, path.child('config'), (item, at) => validateClaimConfiguration(item, at, known)),
  ]
}

function validateDeviceRequest({ name, exactly, firstAvailable }: DeviceRequest, path: FieldPath, gates: Gates): FieldError[] {
  const errors = dnsLabel(name, path.child('name'))
  const one = 'exactly one of `exactly` or `firstAvailable` is required'
  if (!firstAvailable?.length)
    return [...errors, ...(exactly ? validateRequestedDevices(exactly, path.child('exactly')) : [required(path, one)])]
  const both = invalid(path, null, `${one}, but multiple fields are set`)
  if (exactly && minorOf(gates.kubernetesVersion) >= 35) return [...errors, both]
  const check = (request: DeviceSubRequest, at: FieldPath): FieldError[] => [
    ...dnsLabel(request.name, at.child('name')),
    ...validateRequestedDevices(request, at),
  ]
  return [
    ...errors,
    ...validateSet(alternativesMax, firstAvailable, path.child('firstAvailable'), { key: (request) => request.name, check }),
    ...(exactly ? [...validateRequestedDevices(exactly, path.child('exactly')), both] : []),
  ]
}

function validateRequestedDevices(request: ExactDeviceRequest | DeviceSubRequest, path: FieldPath): FieldError[] {
  const { deviceClassName, selectors: deviceSelectors, allocationMode: mode = '', count = 0, tolerations } = request
  return [
    ...requiredString(deviceClassName, path.child('deviceClassName'), isDns1123Subdomain),
    ...validateSelectors(deviceSelectors, path.child('selectors')),
    ...validateAllocationMode(mode, count, path),
    ...each(tolerations, path.child('tolerations'), validateDeviceToleration),
  ]
}

function validateAllocationMode(mode: string, count: number | bigint, path: FieldPath): FieldError[] {
  const at = path.child('count')
  if (mode === 'ExactCount') return count <= 0 ? [invalid(at, count, notPositiveError)] : []
  if (mode === 'All') return count === 0 ? [] : [invalid(at, count, "must not be specified when allocationMode is 'All'")]
  return [notSupported(path.child('allocationMode'), mode, ['All', 'ExactCount'])]
}

function validateConstraint(
  { requests, matchAttribute, distinctAttribute }: DeviceConstraint,
  path: FieldPath,
  known: RequestNames,
  gates: Gates,
): FieldError[] {
  const errors = validateRequestReferences(requests, path.child('requests'), known)
  if (matchAttribute !== undefined) return [...errors, ...validateFullyQualifiedName(matchAttribute, path.child('matchAttribute'))]
  if (distinctAttribute !== undefined) return [...errors, ...validateFullyQualifiedName(distinctAttribute, path.child('distinctAttribute'))]
  if (!isGateOn('DRAConsumableCapacity', gates)) return [...errors, required(path.child('matchAttribute'))]
  // Upstream's message says "multiple fields are set", although none is.
  return [...errors, required(path, 'exactly one of "matchAttribute" or "distinctAttribute" is required, but multiple fields are set')]
}

const validateClaimConfiguration = (config: DeviceClaimConfiguration, path: FieldPath, known: RequestNames): FieldError[] => [
  ...validateRequestReferences(config.requests, path.child('requests'), known),
  ...validateConfiguration(config, path, false),
]
