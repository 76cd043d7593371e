/** Validates DeviceClasses. */

import { minorOf } from '../../../../base/kubernetes-version.js'
import type { Gates } from '../../gates/history.js'
import type { DeviceClass, DeviceClassSpec } from '../../types/resource-v1.js'
import { same, validateKubeFinalizers } from '../checks.js'
import { isExtendedResource } from '../core/resources.js'
import { type FieldError, field, invalid } from '../field-path.js'
import { isLongName, nameRules } from '../names.js'
import { configurationsMax, validateConfiguration, validateSelectors } from './selection.js'
import { validateSlice } from './sized.js'

const path = field('spec')
const specOf = (object: DeviceClass): DeviceClassSpec => object.spec ?? {}

/** Since 1.35, a generateName is not validated. */
export function deviceClassName(name: string, prefix: boolean, _object: unknown, gates: Gates): string[] {
  if (minorOf(gates.kubernetesVersion) < 35) return nameRules['dns-subdomain'](name, prefix)
  return prefix ? [] : isLongName(name)
}

export const validateDeviceClass = (object: DeviceClass): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateSpec(specOf(object), undefined),
]

export const validateDeviceClassUpdate = (object: DeviceClass, old: DeviceClass): FieldError[] => [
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
