/** Validates DeviceTaintRules. */
import type { DeviceTaintRule, DeviceTaintRuleSpec, DeviceTaintSelector } from '../../types/resource-v1alpha3.js'
import { dnsLabel, validateKubeFinalizers } from '../checks.js'
import { validateConditions } from '../conditions.js'
import { type FieldError, type FieldPath, field, tooMany } from '../field-path.js'
import { driverName, validatePoolName } from './device-names.js'
import { validateDeviceTaint } from './taints.js'

const conditionsMax = 8
const specOf = (object: DeviceTaintRule): Partial<DeviceTaintRuleSpec> => object.spec ?? {}

export const validateDeviceTaintRule = (object: DeviceTaintRule): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateSpec(specOf(object)),
]

export const validateDeviceTaintRuleUpdate = (object: DeviceTaintRule, old: DeviceTaintRule): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateSpec(specOf(object), specOf(old).taint?.effect ?? ''),
]

export function validateDeviceTaintRuleStatusUpdate(object: DeviceTaintRule): FieldError[] {
  const list = object.status?.conditions
  const path = field('status', 'conditions')
  const count = list?.length ?? 0
  return [
    ...validateKubeFinalizers(object.metadata),
    ...validateConditions(list, path),
    ...(count > conditionsMax ? [tooMany(path, count, conditionsMax)] : []),
  ]
}

const validateSpec = ({ deviceSelector, taint }: Partial<DeviceTaintRuleSpec>, oldEffect?: string): FieldError[] => [
  ...(deviceSelector ? validateSelector(deviceSelector, field('spec', 'deviceSelector')) : []),
  ...validateDeviceTaint(taint ?? { key: '', effect: '' }, field('spec', 'taint'), oldEffect),
]

const validateSelector = ({ driver, pool, device }: DeviceTaintSelector, path: FieldPath): FieldError[] => [
  ...(driver === undefined ? [] : driverName(driver, path.child('driver'))),
  ...(pool === undefined ? [] : validatePoolName(pool, path.child('pool'))),
  ...(device === undefined ? [] : dnsLabel(device, path.child('device'))),
]
