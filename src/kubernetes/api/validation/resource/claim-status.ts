/** Validates a ResourceClaim's status: the allocation, its consumers, and the device status that drivers report. */
import { canonicalJson } from '../../meta/equality.js'
import { internalForm, sameInternal } from '../../schema/internal.js'
import type {
  AllocatedDeviceStatus,
  AllocationResult,
  DeviceAllocationConfiguration,
  DeviceRequestAllocationResult,
  NetworkDeviceData,
  ResourceClaim,
  ResourceClaimConsumerReference,
  ResourceClaimStatus,
} from '../../types/resource-v1.js'
import { dnsLabel, requiredOneOf, requiredString, validateKubeFinalizers } from '../checks.js'
import { validateConditions } from '../conditions.js'
import { validateNodeSelector } from '../core/node-selector.js'
import { type FieldError, type FieldPath, field, forbiddenField, invalid, tooLong, tooMany } from '../field-path.js'
import { validateInterfaceAddress } from '../ip.js'
import { byteLength } from '../names.js'
import { fieldImmutable } from '../object-meta.js'
import { requestNames, validateRequestReferences } from './device-claim.js'
import { driverName, type RequestNames, validatePoolName, validateRequestReference, validateShareId } from './device-names.js'
import { configurationsMax, validateConfiguration, validateJsonObject } from './selection.js'
import { validateSet, validateSlice } from './sized.js'
import { validateBindingParameters } from './taints.js'

const consumersMax = 256
const resultsMax = 32
const conditionsMax = 8
const addressesMax = 16
const interfaceBytesMax = 256
const hardwareAddressBytesMax = 128

const statusOf = (object: ResourceClaim): ResourceClaimStatus => object.status ?? {}
const path = field('status')

/** Formats the ID of a device or device share as upstream does. */
const idOf = ({ driver, pool, device, shareID }: AllocatedDeviceStatus | DeviceRequestAllocationResult): string =>
  [driver, pool, device, ...(shareID ? [shareID] : [])].join('/')
const shownId = ({ driver, pool, device, shareID = '' }: AllocatedDeviceStatus): unknown => ({
  Driver: driver,
  Pool: pool,
  Device: device,
  ShareID: shareID,
})

export function validateResourceClaimStatusUpdate(object: ResourceClaim, before: ResourceClaim): FieldError[] {
  const { allocation, reservedFor = [], devices } = statusOf(object)
  const previous = statusOf(before)
  const allocated = new Set(allocation?.devices?.results?.map(idOf))
  const known = requestNames(object.spec?.devices)
  const at = path.child('reservedFor')
  const errors = [
    ...validateKubeFinalizers(object.metadata),
    ...validateSet(consumersMax, reservedFor, at, { key: ({ uid }) => uid ?? '', check: validateConsumer }),
    ...validateSet(Number.POSITIVE_INFINITY, devices, path.child('devices'), {
      key: idOf,
      shown: shownId,
      check: (device, itemPath) => validateDeviceStatus(device, itemPath, allocated),
    }),
  ]
  const reservedBefore = new Set(previous.reservedFor?.map(canonicalJson))
  if (reservedFor.length > 0 && !allocation) errors.push(forbiddenField(at, 'may not be specified when `allocated` is not set'))
  else if (object.metadata.deletionTimestamp && reservedFor.some((item) => !reservedBefore.has(canonicalJson(item))))
    errors.push(forbiddenField(at, 'new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set'))
  return allocation ? [...errors, ...validateAllocationResult(allocation, previous.allocation, known)] : errors
}

const validateConsumer = ({ resource, name, uid }: ResourceClaimConsumerReference, at: FieldPath): FieldError[] => [
  ...requiredString(resource, at.child('resource')),
  ...requiredString(name, at.child('name')),
  ...requiredString(uid, at.child('uid')),
]

/** An allocation is validated when it is set. After that it can be removed but not changed. */
function validateAllocationResult(allocation: AllocationResult, old: AllocationResult | undefined, known: RequestNames): FieldError[] {
  const at = path.child('allocation')
  if (old)
    return sameInternal('AllocationResult', allocation, old)
      ? []
      : [invalid(at, internalForm('AllocationResult', allocation), fieldImmutable)]
  const { devices, nodeSelector: nodes } = allocation
  return [
    ...validateSlice(resultsMax, devices?.results, at.child('devices', 'results'), (item, itemPath) =>
      validateResult(item, itemPath, known),
    ),
    ...validateSlice(2 * configurationsMax, devices?.config, at.child('devices', 'config'), (item, itemPath) =>
      validateAllocationConfig(item, itemPath, known),
    ),
    ...(nodes ? validateNodeSelector(nodes, at.child('nodeSelector')) : []),
  ]
}

function validateResult(result: DeviceRequestAllocationResult, at: FieldPath, known: RequestNames): FieldError[] {
  const { request, driver, pool, device, shareID } = result
  return [
    ...validateRequestReference(request ?? '', at.child('request'), known),
    ...driverName(driver, at.child('driver')),
    ...validatePoolName(pool, at.child('pool')),
    ...dnsLabel(device, at.child('device')),
    ...validateBindingParameters(result, at),
    ...(shareID === undefined ? [] : validateShareId(shareID, at.child('shareID'))),
  ]
}

const validateAllocationConfig = (config: DeviceAllocationConfiguration, at: FieldPath, known: RequestNames): FieldError[] => [
  ...requiredOneOf(config.source, at.child('source'), ['FromClaim', 'FromClass']),
  ...validateRequestReferences(config.requests, at.child('requests'), known),
  ...validateConfiguration(config, at, false),
]

function validateDeviceStatus(status: AllocatedDeviceStatus, at: FieldPath, known: ReadonlySet<string>): FieldError[] {
  const { driver, pool, device, shareID, conditions: list, data, networkData } = status
  const fieldPath = at.child('conditions')
  return [
    ...driverName(driver, at.child('driver')),
    ...validatePoolName(pool, at.child('pool')),
    ...dnsLabel(device, at.child('device')),
    ...(shareID === undefined ? [] : validateShareId(shareID, at.child('shareID'))),
    ...(known.has(idOf(status)) ? [] : [invalid(at, shownId(status), 'must be an allocated device in the claim')]),
    ...((list?.length ?? 0) > conditionsMax ? [tooMany(fieldPath, list?.length ?? 0, conditionsMax)] : []),
    ...validateConditions(list, fieldPath),
    ...(data === undefined || data === null ? [] : validateJsonObject(data, at.child('data'))),
    ...(networkData ? validateNetwork(networkData, at.child('networkData')) : []),
  ]
}

const validateNetwork = ({ interfaceName = '', hardwareAddress = '', ips }: NetworkDeviceData, at: FieldPath): FieldError[] => [
  ...(byteLength(interfaceName) > interfaceBytesMax ? [tooLong(at.child('interfaceName'), interfaceBytesMax)] : []),
  ...(byteLength(hardwareAddress) > hardwareAddressBytesMax ? [tooLong(at.child('hardwareAddress'), hardwareAddressBytesMax)] : []),
  ...validateSet(addressesMax, ips, at.child('ips'), {
    key: (address) => address,
    check: (address, itemPath) => validateInterfaceAddress(itemPath, address),
  }),
]
