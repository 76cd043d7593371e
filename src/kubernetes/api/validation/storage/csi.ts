/** Validates CSIDrivers, CSINodes and CSIStorageCapacities. */
import { repeats } from '../../../../base/lists.js'
import { type Gates, isGateOn } from '../../gates/history.js'
import { validateLabelSelector } from '../../meta/labels.js'
import type { CSIDriver, CSIDriverSpec, CSINode, CSINodeDriver, CSIStorageCapacity } from '../../types/storage-v1.js'
import {
  dnsSubdomain,
  each,
  immutable,
  negativeError,
  nonNegative,
  oneOf,
  qualifiedName,
  quantityOf,
  same,
  selectorValue,
  validateFullMetadata,
  validateKubeFinalizers,
} from '../checks.js'
import { validateCsiDriverName } from '../core/volume-sources.js'
import { duplicate, errorsOf, type FieldError, type FieldPath, field, invalid, required } from '../field-path.js'
import { byteLength } from '../names.js'
import { fieldImmutable } from '../object-meta.js'

const driverOf = (object: CSIDriver): Partial<CSIDriverSpec> => object.spec ?? {}

export const validateCsiDriver = (object: CSIDriver, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateCsiDriverName(object.metadata.name, field('metadata', 'name')).filter(({ reason }) => reason === 'FieldValueTooLong'),
  ...validateDriver(driverOf(object), field('spec'), gates),
]

export function validateCsiDriverUpdate(object: CSIDriver, old: CSIDriver, _warn: unknown, gates: Gates): FieldError[] {
  const current = driverOf(object)
  const previous = driverOf(old)
  return [
    ...validateKubeFinalizers(object.metadata),
    ...validateDriver(current, field('spec'), gates),
    ...immutable(current.attachRequired ?? null, previous.attachRequired ?? null, field('spec', 'attachedRequired')),
    ...immutable(current.volumeLifecycleModes ?? null, previous.volumeLifecycleModes ?? null, field('spec', 'volumeLifecycleModes')),
  ]
}

const updateSecondsMin = 10

function validateDriver(spec: Partial<CSIDriverSpec>, path: FieldPath, gates: Gates): FieldError[] {
  const missing = (['attachRequired', 'podInfoOnMount', 'storageCapacity'] as const).filter((name) => spec[name] === undefined)
  const {
    fsGroupPolicy: policy,
    tokenRequests,
    volumeLifecycleModes: modes,
    seLinuxMount,
    nodeAllocatableUpdatePeriodSeconds: seconds,
    serviceAccountTokenInSecrets: inSecrets,
  } = spec
  const audiences = new Set<string>()
  return [
    ...missing.map((name) => required(path.child(name === 'attachRequired' ? 'attachedRequired' : name))),
    ...(policy === undefined ? [] : oneOf(policy, path.child('fsGroupPolicy'), ['File', 'None', 'ReadWriteOnceWithFSType'])),
    ...each(tokenRequests, path.child('tokenRequests'), ({ audience = '', expirationSeconds }, at) => {
      if (audiences.has(audience)) return [duplicate(at.child('audience'), audience)]
      audiences.add(audience)
      if (expirationSeconds === undefined) return []
      const errors: FieldError[] = []
      const fieldPath = at.child('expirationSeconds')
      if (expirationSeconds < 600) errors.push(invalid(fieldPath, expirationSeconds, 'may not specify a duration less than 10 minutes'))
      if (expirationSeconds > 2 ** 32)
        errors.push(invalid(fieldPath, expirationSeconds, 'may not specify a duration larger than 2^32 seconds'))
      return errors
    }),
    ...errorsOf(modes ?? [], (mode) => oneOf(mode, path.child('volumeLifecycleModes'), ['Persistent', 'Ephemeral'])),
    ...(seLinuxMount === undefined && isGateOn('SELinuxMountReadWriteOncePod', gates) ? [required(path.child('seLinuxMount'))] : []),
    ...(seconds !== undefined && seconds < updateSecondsMin
      ? [invalid(path.child('nodeAllocatableUpdatePeriodSeconds'), seconds, `must be greater than or equal to ${updateSecondsMin} seconds`)]
      : []),
    ...(inSecrets !== undefined && !tokenRequests?.length
      ? [
          invalid(
            path.child('serviceAccountTokenInSecrets'),
            inSecrets,
            'serviceAccountTokenInSecrets is set but no tokenRequests are specified',
          ),
        ]
      : []),
  ]
}

const driversOf = (object: CSINode): CSINodeDriver[] => object.spec?.drivers ?? []

export const validateCsiNode = (object: CSINode): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateNodeDrivers(driversOf(object)),
]

const nodeIdBytesMax = 256

function validateNodeDrivers(list: readonly CSINodeDriver[]): FieldError[] {
  const names = new Set<string>()
  return each(list, field('spec', 'drivers'), ({ name = '', nodeID = '', topologyKeys, allocatable }, at) => {
    const errors = validateCsiDriverName(name, at.child('name'))
    if (nodeID === '') errors.push(required(at.child('nodeID')))
    if (byteLength(nodeID) > nodeIdBytesMax)
      errors.push(invalid(at.child('nodeID'), nodeID, `must be ${nodeIdBytesMax} characters or less`))
    errors.push(...nonNegative(allocatable?.count, at.child('allocatable', 'count')))
    if (names.has(name)) errors.push(duplicate(at.child('name'), name))
    names.add(name)
    const isRepeat = repeats(topologyKeys ?? [])
    const keyErrors = errorsOf(topologyKeys ?? [], (key, i) => [
      ...(key === '' ? [required(at)] : []),
      ...(isRepeat[i] ? [duplicate(at, key)] : []),
      ...qualifiedName(key, at),
    ])
    return [...errors, ...keyErrors]
  })
}

/** An existing driver entry is immutable. */
export function validateCsiNodeUpdate(object: CSINode, before: CSINode, _warn: unknown, gates: Gates): FieldError[] {
  const old = new Map(driversOf(before).map((item) => [item.name, item]))
  // The allocatable volume count may change.
  const fixed = (item: CSINodeDriver | undefined): unknown =>
    isGateOn('MutableCSINodeAllocatableCount', gates) ? { ...item, allocatable: undefined } : item
  const changed = driversOf(object).filter((item) => old.has(item.name) && !same(fixed(item), fixed(old.get(item.name))))
  return [
    ...validateFullMetadata(object.metadata, { namespaced: false }),
    ...validateNodeDrivers(driversOf(object)),
    ...changed.map(({ name, nodeID, topologyKeys, allocatable }) => {
      const Allocatable = allocatable && !isGateOn('MutableCSINodeAllocatableCount', gates) ? { Count: allocatable.count ?? null } : null
      const reported = { Name: name, NodeID: nodeID ?? '', TopologyKeys: topologyKeys ?? null, Allocatable }
      return invalid(field('spec', 'drivers'), reported, fieldImmutable)
    }),
  ]
}

export const validateCsiStorageCapacity = (object: CSIStorageCapacity): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateCapacity(object),
]

function validateCapacity({ nodeTopology, storageClassName, capacity: quantity }: CSIStorageCapacity): FieldError[] {
  return [
    ...validateLabelSelector(nodeTopology, field('nodeTopology')),
    ...dnsSubdomain(storageClassName, field('storageClassName')),
    ...(quantity !== undefined && quantityOf(quantity).sign() < 0 ? [invalid(field('capacity'), quantity, negativeError)] : []),
  ]
}

export function validateCsiStorageCapacityUpdate(object: CSIStorageCapacity, old: CSIStorageCapacity): FieldError[] {
  return [
    ...validateKubeFinalizers(object.metadata),
    ...validateFullMetadata(object.metadata, { namespaced: true }),
    ...validateCapacity(object),
    ...(JSON.stringify(selectorValue(object.nodeTopology)) === JSON.stringify(selectorValue(old.nodeTopology))
      ? []
      : [invalid(field('nodeTopology'), selectorValue(object.nodeTopology) ?? null, fieldImmutable)]),
    ...immutable(object.storageClassName ?? '', old.storageClassName ?? '', field('storageClassName')),
  ]
}
