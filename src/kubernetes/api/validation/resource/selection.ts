/** Validates the fields that DeviceClasses and claims share: CEL device selectors and opaque driver configuration. */
import { deviceExpression } from '../../cel/device.js'
import { exactJson } from '../../codec/exact-json.js'
import type { DeviceClassConfiguration, DeviceSelector } from '../../types/resource-v1.js'
import { type FieldError, type FieldPath, forbiddenField, internalError, invalid, required, tooLong } from '../field-path.js'
import { byteLength } from '../names.js'
import { driverName } from './device-names.js'
import { validateSlice } from './sized.js'

const selectorsMax = 32
const expressionBytesMax = 10 * 1024
const expressionCostMax = 1_000_000
const dataBytesMax = 10 * 1024
/** The limit on the configurations of a class or a claim. */
export const configurationsMax = 32

export const validateSelectors = (list: readonly DeviceSelector[] | undefined, path: FieldPath): FieldError[] =>
  validateSlice(selectorsMax, list, path, ({ cel }, at) => {
    const fieldPath = at.child('cel')
    return cel ? validateExpression(cel.expression ?? '', fieldPath.child('expression')) : [required(fieldPath)]
  })

function validateExpression(text: string, path: FieldPath): FieldError[] {
  if (byteLength(text) > expressionBytesMax) return [tooLong(path, expressionBytesMax)]
  const compiled = deviceExpression(text)
  if ('costMax' in compiled) return compiled.costMax > expressionCostMax ? [forbiddenField(path, 'too complex, exceeds cost limit')] : []
  return [compiled.isInternal ? internalError(path, compiled.error) : invalid(path, text, compiled.error)]
}

/** With `stored`, the parameters are unchanged and exempt from the size limit, which older versions did not have. */
export function validateConfiguration({ opaque }: DeviceClassConfiguration, path: FieldPath, stored: boolean): FieldError[] {
  const at = path.child('opaque')
  if (!opaque) return [required(at)]
  return [...driverName(opaque.driver, at.child('driver')), ...validateJsonObject(opaque.parameters, at.child('parameters'), stored)]
}

/** Validates opaque driver data, which must be a JSON object. */
export function validateJsonObject(value: unknown, path: FieldPath, anySize = false): FieldError[] {
  if (value === undefined || value === null) return [required(path)]
  if (!anySize && byteLength(exactJson(value) ?? '') > dataBytesMax) return [tooLong(path, dataBytesMax)]
  return typeof value === 'object' && !Array.isArray(value) ? [] : [invalid(path, '<value omitted>', 'must be a valid JSON object')]
}
