/** Validates ResourceSlices. */
import type { Gates } from '../../gates/history.js'
import { internalForm } from '../../schema/internal.js'
import type { ResourcePool, ResourceSlice, ResourceSliceSpec } from '../../types/resource-v1.js'
import { dnsSubdomain, immutable, notPositiveError, validateKubeFinalizers } from '../checks.js'
import { validateNodeSelector } from '../core/node-selector.js'
import { type FieldError, type FieldPath, field, invalid, required } from '../field-path.js'
import { validateDevice, validateSharedCounters } from './device.js'
import { driverName, validatePoolName } from './device-names.js'
import { validateSet } from './sized.js'

const devicesMax = 128
/** The lower limit that applies if any device has taints, consumes counters or has list attributes. */
const advancedDevicesMax = 64
const counterSetsMax = 8
const path = field('spec')
const specOf = (object: ResourceSlice): Partial<ResourceSliceSpec> => object.spec ?? {}

export const validateResourceSlice = (object: ResourceSlice, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateSpec(specOf(object), undefined, gates),
]

export const validateResourceSliceUpdate = (object: ResourceSlice, old: ResourceSlice, _warn: unknown, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateSpec(specOf(object), specOf(old), gates),
]

function validateSpec(spec: Partial<ResourceSliceSpec>, old: Partial<ResourceSliceSpec> | undefined, gates: Gates): FieldError[] {
  const { driver, pool, devices, sharedCounters: counters } = spec
  const selectsNodesPerDevice = spec.perDeviceNodeSelection === true
  const usesAdvancedFeatures = devices?.some(
    ({ taints, consumesCounters, attributes = {} }) =>
      taints?.length ||
      consumesCounters?.length ||
      Object.values(attributes).some(({ bools, ints, strings, versions }) => bools ?? ints ?? strings ?? versions),
  )
  return [
    ...driverName(driver, path.child('driver')),
    ...validateResourcePool(pool, path.child('pool')),
    ...(old
      ? [
          ...immutable(pool?.name ?? '', old.pool?.name ?? '', path.child('pool', 'name')),
          ...immutable(driver ?? '', old.driver ?? '', path.child('driver')),
          ...immutable(spec.nodeName, old.nodeName, path.child('nodeName')),
        ]
      : []),
    ...validateNodeSelection(spec),
    ...(counters && devices ? [invalid(path, '', 'only one of `sharedCounters` or `devices` is allowed')] : []),
    ...validateSet(usesAdvancedFeatures ? advancedDevicesMax : devicesMax, devices, path.child('devices'), {
      key: ({ name }) => name,
      check: (item, at) =>
        validateDevice(
          item,
          old?.devices?.find(({ name }) => name === item.name),
          at,
          { perDeviceNodeSelection: selectsNodesPerDevice, gates },
        ),
    }),
    ...validateSet(counterSetsMax, counters, path.child('sharedCounters'), { key: ({ name }) => name, check: validateSharedCounters }),
  ]
}

const validateResourcePool = (pool: ResourcePool | undefined, at: FieldPath): FieldError[] => {
  const { name, resourceSliceCount: count = 0, generation = 0 }: Partial<ResourcePool> = pool ?? {}
  return [
    ...validatePoolName(name, at.child('name')),
    ...(count <= 0 ? [invalid(at.child('resourceSliceCount'), count, notPositiveError)] : []),
    ...(generation < 0 ? [invalid(at.child('generation'), generation, 'must be greater than or equal to zero')] : []),
  ]
}

/** Exactly one of the node selection fields must be set. */
function validateNodeSelection({
  nodeName,
  nodeSelector: selector,
  allNodes,
  perDeviceNodeSelection,
}: Partial<ResourceSliceSpec>): FieldError[] {
  const errors: FieldError[] = []
  const at = path.child('nodeName')
  if (nodeName === '') errors.push(invalid(at, '', 'must be either unset or set to a non-empty string'))
  else if (nodeName !== undefined) errors.push(...dnsSubdomain(nodeName, at))
  if (selector) {
    errors.push(...validateNodeSelector(selector, path.child('nodeSelector')))
    const terms = selector.nodeSelectorTerms ?? []
    if (terms.length !== 1)
      errors.push(
        invalid(
          path.child('nodeSelector', 'nodeSelectorTerms'),
          selector.nodeSelectorTerms?.map((term) => internalForm('NodeSelectorTerm', term)),
          'must have exactly one node selector term',
        ),
      )
  }
  for (const [name, flag] of Object.entries({ allNodes, perDeviceNodeSelection }))
    if (flag === false) errors.push(invalid(path.child(name), false, 'must be either unset or set to true'))
  const given = Object.entries({ nodeName, nodeSelector: selector, allNodes, perDeviceNodeSelection }).flatMap(([name, value]) =>
    value ? [`\`${name}\``] : [],
  )
  const one = 'exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required'
  if (given.length === 0) errors.push(required(path, one))
  if (given.length > 1) errors.push(invalid(path, `{${given.join(', ')}}`, `${one}, but multiple fields are set`))
  return errors
}
