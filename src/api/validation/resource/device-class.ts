/** Validates DeviceClasses. */
import type { DeviceClass, DeviceClassSpec } from '../../types/resource-v1.js'
import { same, validateFullMetadata, validateKubeFinalizers } from '../checks.js'
import { isExtendedResource } from '../core/resources.js'
import { type FieldError, field, invalid } from '../field-path.js'
import { isLongName, type NameRule } from '../names.js'
import { configurationsMax, validateConfiguration, validateSelectors } from './selection.js'
import { validateSlice } from './sized.js'

const path = field('spec')
const specOf = (object: DeviceClass): DeviceClassSpec => object.spec ?? {}

/** A generateName is not validated. */
export const deviceClassName: NameRule = (name, prefix) => (prefix ? [] : isLongName(name))

export const validateDeviceClass = (object: DeviceClass): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateSpec(specOf(object), undefined),
]

export const validateDeviceClassUpdate = (object: DeviceClass, old: DeviceClass): FieldError[] => [
  ...validateFullMetadata(object.metadata, { namespaced: false, nameRule: deviceClassName }),
  ...validateKubeFinalizers(object.metadata),
  ...validateSpec(specOf(object), specOf(old)),
]

function validateSpec(
  { selectors: deviceSelectors, config, extendedResourceName: name }: DeviceClassSpec,
  old: DeviceClassSpec | undefined,
): FieldError[] {
  const isStored = old !== undefined && same(config, old.config)
  const errors = [
    ...validateSelectors(deviceSelectors, path.child('selectors')),
    ...validateSlice(configurationsMax, config, path.child('config'), (item, at) => validateConfiguration(item, at, isStored)),
  ]
  if (name === undefined || isExtendedResource(name)) return errors
  return [...errors, invalid(path.child('extendedResourceName'), name, 'must be a valid extended resource name')]
}
