/**
 * Compiles device selectors. Their `device` variable has the driver, attributes and capacities (k8s.io/dynamic-resource-allocation's
 * cel/compile.go, with default feature gates).
 */
import { getOwn } from '../../../base/records.js'
import type { Device } from '../types/resource-v1.js'
import { deviceValue } from './device-value.js'
import { type Environment, functions } from './environment.js'
import { estimate } from './estimate.js'
import { quantityType } from './functions/quantity.js'
import { bindMacros } from './macros.js'
import { CompileError, compile } from './program.js'
import { anyType, boolType, isSameType, mapOf, printType, stringType, structType, type Type } from './types.js'
import { CelError, typeNameOf, type Value } from './values.js'

const fields: Readonly<Record<string, Type>> = {
  driver: stringType,
  allowMultipleAllocations: boolType,
  attributes: mapOf(stringType, mapOf(stringType, anyType)),
  capacity: mapOf(stringType, mapOf(stringType, quantityType)),
}
const deviceType = structType('kubernetes.DRADevice')
const device = { type: deviceType, field: (name: string) => (Object.hasOwn(fields, name) ? fields[name] : undefined) }
const environment: Environment = {
  variables: new Map([['device', deviceType]]),
  functions,
  struct: (name) => (name === deviceType.name ? device : undefined),
  macros: bindMacros,
}

/** Size limits of a device's fields, for cost estimation. `max` is a string length or a number of map entries. */
interface SizeLimit {
  readonly max: number
  readonly keys?: SizeLimit
  readonly values?: SizeLimit
  /** The limit for map values that are accessed with field syntax. If absent, their size is unknown. */
  readonly named?: SizeLimit
  readonly fields?: Readonly<Record<string, SizeLimit>>
}
const attribute: SizeLimit = { max: 64 }
const byDomain = (values: SizeLimit, named?: SizeLimit): SizeLimit => ({
  max: 32,
  keys: { max: 63 },
  values: { max: 32, keys: { max: 32 }, values, ...(named ? { named } : {}) },
})
const deviceLimits: SizeLimit = {
  max: 0,
  fields: {
    driver: { max: 63 },
    allowMultipleAllocations: { max: 1 },
    attributes: byDomain(attribute, attribute),
    capacity: byDomain({ max: 0 }),
  },
}

function sizeAt([variable, ...steps]: readonly string[]): number | undefined {
  let at = variable === 'device' ? deviceLimits : undefined
  for (const step of steps) {
    if (step === '@items' || step === '@values') at = at?.values
    else if (step === '@keys') at = at?.keys
    else at = getOwn(at?.fields, step) ?? at?.named
  }
  return at?.max
}

/** The result of compiling a device selector. */
export type DeviceExpression =
  | {
      /** The estimated worst-case cost. */
      readonly costMax: number
      /** Reports whether the selector matches a device of the given driver, or returns the evaluation error. */
      readonly matches: (driver: string, device: Device) => boolean | CelError
    }
  /** Compilation failed. `isInternal` means that the expression type-checks but cannot be instantiated. */
  | { readonly error: string; readonly isInternal: boolean }

/** Compiles a device selector. Its result type must be bool or any. */
export function deviceExpression(text: string): DeviceExpression {
  const program = compile(text, environment)
  if (program instanceof CompileError) {
    const { message, isInstantiation: isInternal } = program
    return { error: `${isInternal ? 'program instantiation' : 'compilation'} failed: ${message}`, isInternal }
  }
  const { type, checked } = program
  if (!isSameType(type, boolType) && !isSameType(type, anyType))
    return { error: `must evaluate to bool or the unknown type, not ${printType(type)}`, isInternal: false }
  return {
    costMax: estimate(checked, sizeAt).max,
    matches(driver, given) {
      const value = deviceValue(driver, given)
      if (value instanceof CelError) return value
      const { value: result } = program.run((name) => (name === 'device' ? value : undefined))
      if (typeof result === 'boolean' || result instanceof CelError) return result
      return new CelError(`CEL result of type ${typeNameOf(result)} could not be converted to bool: ${unconvertible(result)}`)
    },
  }
}

/** Returns cel-go's conversion error, whose wording depends on the value's type. */
function unconvertible(value: Value): string {
  if (typeof value === 'string') return "unsupported native conversion from string to 'bool'"
  return typeof value === 'bigint' ? "unsupported type conversion from 'int' to bool" : "type conversion error from 'Semver' to 'bool'"
}
