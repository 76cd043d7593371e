/** Validates a device in a ResourceSlice: attributes, capacity, taints, counter consumption and node selection. */

import { minorOf } from '../../../../base/kubernetes-version.js'
import type { Gates } from '../../gates/history.js'
import { internalForm } from '../../schema/internal.js'
import type {
  CounterSet,
  Device,
  DeviceAttribute,
  DeviceCounterConsumption,
  NodeAllocatableResourceMapping,
} from '../../types/resource-v1.js'
import { dnsLabel, dnsSubdomain, each, entriesOf, quantityOf, requiredString, same } from '../checks.js'
import { validateNodeSelector } from '../core/node-selector.js'
import { isNativeResource } from '../core/resources.js'
import { errorsOf, type FieldError, type FieldPath, invalid, notFoundValue, required, tooLong } from '../field-path.js'
import { byteLength, isDns1123Label } from '../names.js'
import { validateDeviceCapacity } from './device-capacity.js'
import { qualifiedBytesMax, validateQualifiedName } from './device-names.js'
import { validateMap, validateSet, validateSlice } from './sized.js'
import { validateBindingParameters, validateDeviceTaint } from './taints.js'

const propertiesMax = 32
const attributeValuesMax = 48
const attributeBytesMax = 64
const taintsMax = 16
const consumptionsMax = 2
const countersMax = 32
const labelBytesMax = 63

/** If the slice sets `perDeviceNodeSelection`, each device must select its own nodes. */
export function validateDevice(
  device: Device,
  old: Device | undefined,
  path: FieldPath,
  { perDeviceNodeSelection, gates }: { readonly perDeviceNodeSelection: boolean; readonly gates: Gates },
): FieldError[] {
  const { name, attributes = {}, capacity = {}, taints, consumesCounters, nodeAllocatableResourceMappings: mappings } = device
  const properties = Object.keys(attributes).length + Object.keys(capacity).length
  const values = Object.values(attributes).reduce((sum, attribute) => sum + Math.max(1, listsOf(attribute).flat().length), 0)
  const keys = { keyBytesMax: qualifiedBytesMax, reportsOnKey: minorOf(gates.kubernetesVersion) < 36 }
  const isShared = device.allowMultipleAllocations === true
  return [
    ...dnsLabel(name, path.child('name')),
    ...validateTotal(properties, propertiesMax, 'attributes and capacities', path),
    ...validateTotal(values, attributeValuesMax, 'attribute values', path),
    ...validateMap(attributes, path.child('attributes'), keys, validateQualifiedName, validateDeviceAttribute),
    ...validateMap(capacity, path.child('capacity'), keys, validateQualifiedName, (item, at) => validateDeviceCapacity(item, at, isShared)),
    ...(old && same(old.taints, taints)
      ? []
      : validateSlice(taintsMax, taints, path.child('taints'), (taint, at) => validateDeviceTaint(taint, at))),
    ...validateSet(consumptionsMax, consumesCounters, path.child('consumesCounters'), {
      key: ({ counterSet }) => counterSet,
      check: validateConsumption,
    }),
    ...(perDeviceNodeSelection ? validateNodeSelection(device, path) : validateNoNodeSelection(device, path)),
    ...validateBindingParameters(device, path),
    ...errorsOf(entriesOf(mappings), ([resource, mapping]) =>
      validateAllocatable(resource, mapping, capacity, path.child('nodeAllocatableResourceMappings').key(resource)),
    ),
  ]
}

const validateTotal = (count: number, max: number, what: string, path: FieldPath): FieldError[] =>
  count > max ? [invalid(path, count, `the total number of ${what} must not exceed ${max}`)] : []

const listsOf = ({ bools, ints, strings, versions }: DeviceAttribute): readonly (readonly unknown[])[] =>
  [bools, ints, strings, versions].map((list) => list ?? [])

function validateDeviceAttribute(attribute: DeviceAttribute, path: FieldPath): FieldError[] {
  const { bool, int, string, version, bools, ints, strings, versions } = attribute
  const isEmpty = (name: string, list: readonly unknown[] | undefined): FieldError[] =>
    list?.length === 0 ? [invalid(path.child(name), list, 'must not be empty if specified')] : []
  const errors = [
    ...(string === undefined ? [] : validateTextValue(string, path.child('string'))),
    ...(version === undefined ? [] : validateVersionValue(version, path.child('version'))),
    ...isEmpty('bools', bools),
    ...isEmpty('ints', ints),
    ...isEmpty('strings', strings),
    ...each(strings, path.child('strings'), validateTextValue),
    ...isEmpty('versions', versions),
    ...each(versions, path.child('versions'), validateVersionValue),
  ]
  const given = [bool, int, string, version, bools, ints, strings, versions].filter((value) => value !== undefined).length
  if (given === 1) return errors
  return [...errors, invalid(path, given === 0 ? '' : internalForm('DeviceAttribute', attribute), 'exactly one value must be specified')]
}

const validateTextValue = (value: string, path: FieldPath): FieldError[] =>
  byteLength(value) > attributeBytesMax ? [tooLong(path, attributeBytesMax)] : []

const number = '(0|[1-9]\\d*)'
const preRelease = '(0|[1-9]\\d*|\\d*[a-zA-Z-][0-9a-zA-Z-]*)'
const build = '[0-9a-zA-Z-]+'
const semver = new RegExp(`^${number}\\.${number}\\.${number}(-${preRelease}(\\.${preRelease})*)?(\\+${build}(\\.${build})*)?$`)

const validateVersionValue = (value: string, path: FieldPath): FieldError[] => [
  ...(semver.test(value) ? [] : [invalid(path, value, 'must be a string compatible with semver.org spec 2.0.0')]),
  ...validateTextValue(value, path),
]

const validateCounters = (consumption: DeviceCounterConsumption['counters'] | undefined, path: FieldPath): FieldError[] =>
  Object.keys(consumption ?? {}).length === 0
    ? [required(path)]
    : validateMap(consumption, path, { max: countersMax, keyBytesMax: labelBytesMax }, dnsLabel, () => [])

const validateConsumption = ({ counterSet, counters: taken }: DeviceCounterConsumption, path: FieldPath): FieldError[] => [
  ...requiredString(counterSet, path.child('counterSet'), isDns1123Label),
  ...validateCounters(taken, path.child('counters')),
]

/** Validates a set of counters that the devices of a pool share. */
export const validateSharedCounters = ({ name, counters: shared }: CounterSet, path: FieldPath): FieldError[] => [
  ...requiredString(name, path.child('name'), isDns1123Label),
  ...validateCounters(shared, path.child('counters')),
]

const perDeviceCondition = '`perDeviceNodeSelection` is set to true in the ResourceSlice spec'

const validateNoNodeSelection = ({ nodeName, nodeSelector: nodes, allNodes }: Device, path: FieldPath): FieldError[] =>
  nodeName === undefined && nodes === undefined && allNodes === undefined
    ? []
    : [invalid(path, null, `\`nodeName\`, \`nodeSelector\` and \`allNodes\` can only be set if ${perDeviceCondition}`)]

function validateNodeSelection({ nodeName, nodeSelector: nodes, allNodes }: Device, path: FieldPath): FieldError[] {
  const errors: FieldError[] = []
  const at = path.child('nodeName')
  if (nodeName !== undefined) errors.push(...(nodeName === '' ? [invalid(at, '', 'must not be empty')] : dnsSubdomain(nodeName, at)))
  if (nodes) errors.push(...validateNodeSelector(nodes, path.child('nodeSelector')))
  if (allNodes === false) errors.push(invalid(path.child('allNodes'), false, 'must be either unset or set to true'))
  const given = [...(nodeName ? ['`nodeName`'] : []), ...(nodes ? ['`nodeSelector`'] : []), ...(allNodes ? ['`allNodes`'] : [])]
  const one = `exactly one of \`nodeName\`, \`nodeSelector\`, or \`allNodes\` is required when ${perDeviceCondition}`
  if (given.length === 0) errors.push(required(path, one))
  if (given.length > 1) errors.push(invalid(path, `{${given.join(', ')}}`, one))
  return errors
}

/** Validates a mapping from the device to a node allocatable resource. */
function validateAllocatable(
  resource: string,
  { allocationMultiplier: multiplier, capacityKey: key }: NodeAllocatableResourceMapping,
  capacity: Readonly<Record<string, unknown>>,
  path: FieldPath,
): FieldError[] {
  const errors = isNativeResource(resource) ? [] : [invalid(path, resource, 'must be a node allocatable resource name')]
  if (multiplier === undefined && key === undefined)
    errors.push(invalid(path, '', 'at least one of allocationMultiplier or capacityKey must be set'))
  if (multiplier !== undefined && quantityOf(multiplier).sign() <= 0)
    errors.push(invalid(path.child('allocationMultiplier'), multiplier, 'must be positive'))
  const at = path.child('capacityKey')
  if (key === '') errors.push(invalid(at, '', 'capacityKey must not be an empty string'))
  else if (key !== undefined && !Object.hasOwn(capacity, key)) errors.push(notFoundValue(at, key))
  return errors
}
