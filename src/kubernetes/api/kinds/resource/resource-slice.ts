/** ResourceSlice: pkg/registry/resource/resourceslice/strategy.go and SetDefaults_DeviceTaint. */

import { minorOf } from '../../../../base/kubernetes-version.js'
import type { Gates } from '../../gates/history.js'
import type { Strategy, StrategyContext } from '../../kind.js'
import { formatTime } from '../../meta/time.js'
import { tablePrinter } from '../../printers/cells.js'
import { resourceSliceRow } from '../../printers/devices.js'
import type { Device, ResourceSlice } from '../../types/resource-v1.js'
import type { ResourceSlice as ResourceSliceV1beta1 } from '../../types/resource-v1beta1.js'
import { validateResourceSlice, validateResourceSliceUpdate } from '../../validation/resource/resource-slice.js'
import { v1beta1Conversions, v1beta1Strategy } from './v1beta1.js'

/** The part that all versions share. */
type Selected = { readonly spec: Pick<ResourceSlice['spec'], 'nodeName' | 'driver' | 'pool'> }

const selectableFields = {
  'spec.nodeName': ({ spec }: Selected): string => spec.nodeName ?? '',
  'spec.driver': ({ spec }: Selected): string => spec.driver,
}

function withPoolSelector({ kubernetesVersion }: Gates): Pick<Strategy<Selected>, 'selectableFields'> {
  return minorOf(kubernetesVersion) < 37
    ? {}
    : { selectableFields: { ...selectableFields, 'spec.pool.name': ({ spec }) => spec.pool.name } }
}

export const resourceSliceStrategy: Strategy<ResourceSlice> = {
  prepareForCreate: (object, context) => prepare(object, undefined, context),
  prepareForUpdate: prepare,
  validate: validateResourceSlice,
  validateUpdate: validateResourceSliceUpdate,
  hasGeneration: true,
  countsDroppedFields: true,
  warnings: (object, _old, gates) => {
    const { driver = '' } = object.spec ?? {}
    if (minorOf(gates?.kubernetesVersion) < 35 || driver === driver.toLowerCase()) return []
    return [`spec.driver: driver names should be lowercase; ${JSON.stringify(driver)} contains uppercase characters`]
  },
  selectableFields,
  withGates: withPoolSelector,
  ...tablePrinter('ResourceSlice', resourceSliceRow),
}

export const resourceSliceV1beta1Strategy: Strategy<ResourceSliceV1beta1> = {
  ...v1beta1Strategy(resourceSliceStrategy, v1beta1Conversions.ResourceSlice),
  withGates: withPoolSelector,
}

const devicesOf = (object: ResourceSlice | undefined): readonly Device[] => object?.spec?.devices ?? []

function prepare(object: ResourceSlice, old: ResourceSlice | undefined, { now }: StrategyContext): void {
  // timeAdded is defaulted here because applyDefaults has no clock.
  for (const { taints = [] } of devicesOf(object)) for (const taint of taints) taint.timeAdded ??= formatTime(now)
  dropDisabled(devicesOf(object), devicesOf(old))
}

const lists = ['bools', 'ints', 'strings', 'versions'] as const
const hasLists = ({ attributes = {} }: Device): boolean =>
  Object.values(attributes).some((attribute) => lists.some((name) => attribute[name] !== undefined))
const hasMappings = ({ nodeAllocatableResourceMappings: mappings = {} }: Device): boolean => Object.keys(mappings).length > 0

/** Drops the fields of DRAListTypeAttributes and DRANodeAllocatableResources, which are off by default, unless the old slice used them. */
function dropDisabled(devices: readonly Device[], old: readonly Device[]): void {
  const keepsLists = old.some(hasLists)
  const keepsMappings = old.some(hasMappings)
  for (const device of devices) {
    if (!keepsMappings) delete device.nodeAllocatableResourceMappings
    if (!keepsLists) for (const attribute of Object.values(device.attributes ?? {})) for (const name of lists) delete attribute[name]
  }
}
