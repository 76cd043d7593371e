/** DeviceClass: pkg/registry/resource/deviceclass/strategy.go. */
import type { Strategy } from '../../kind.js'
import { ageRow, tablePrinter } from '../../printers/cells.js'
import type { DeviceClass } from '../../types/resource-v1.js'
import { deviceClassName, validateDeviceClass, validateDeviceClassUpdate } from '../../validation/resource/device-class.js'

export const deviceClassStrategy: Strategy<DeviceClass> = {
  nameRule: deviceClassName,
  hasGeneration: true,
  revalidatesMetadata: 'both',
  validate: validateDeviceClass,
  validateUpdate: validateDeviceClassUpdate,
  ...tablePrinter('DeviceClass', ageRow),
}
