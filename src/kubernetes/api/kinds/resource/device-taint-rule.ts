/** DeviceTaintRule: pkg/registry/resource/devicetaintrule/strategy.go. */
import type { Strategy } from '../../kind.js'
import { formatTime } from '../../meta/time.js'
import { tablePrinter } from '../../printers/cells.js'
import { deviceTaintRuleRow } from '../../printers/devices.js'
import type { DeviceTaint, DeviceTaintRule } from '../../types/resource-v1alpha3.js'
import {
  validateDeviceTaintRule,
  validateDeviceTaintRuleStatusUpdate,
  validateDeviceTaintRuleUpdate,
} from '../../validation/resource/device-taint-rule.js'
import { keepStatus } from '../carry-over.js'

const taintOf = (object: DeviceTaintRule): Partial<DeviceTaint> => object.spec?.taint ?? {}

export const deviceTaintRuleStrategy: Strategy<DeviceTaintRule> = {
  prepareForCreate: (object, { now }) => {
    object.status = {}
    taintOf(object).timeAdded ??= formatTime(now)
  },
  prepareForUpdate: (object, old, { now }) => {
    keepStatus(object, old)
    const current = taintOf(object)
    const previous = taintOf(old)
    // Changing the effect resets timeAdded, unless the client also set a new time.
    if (current.effect !== previous.effect && current.timeAdded === previous.timeAdded) delete current.timeAdded
    current.timeAdded ??= formatTime(now)
  },
  validate: validateDeviceTaintRule,
  validateUpdate: validateDeviceTaintRuleUpdate,
  validateStatusUpdate: validateDeviceTaintRuleStatusUpdate,
  hasGeneration: true,
  resetFields: { main: ['status'], status: ['metadata', 'spec'] },
  ...tablePrinter('DeviceTaint', deviceTaintRuleRow),
}
