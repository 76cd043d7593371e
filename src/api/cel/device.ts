/**
 * Expressions that choose devices: over `device`, with its driver, attributes and capacities
 * (k8s.io/dynamic-resource-allocation's cel/compile.go, as it is by default).
 */
import { getOwn } from '../../base/records.js'
import type { Device } from '../types/resource-v1.js'
import { deviceValue } from './device-value.js'
import { type Environment, functions } from './environment.js'
import { estimate } from './estimate.js'
import { quantityType } from './functions/quantity.js'
import { bindings } from './macros.js'
import { CompileError, compile } from './program.js'
import { anyType, boolType, isSameType, mapOf, printType, stringType, structType, type Type } from './types.js'
import { Fault, typeNameOf, type Value } from './values.js'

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
  macros: bindings,
}

/** How large a part of a device can be: letters of a text, entries of a map. */
interface Part {
  readonly max: number
  readonly keys?: Part
  readonly values?: Part
  /** What the map's values are when they are named as fields are; absent: expressions get no size for them. */
  readonly named?: Part
  readonly fields?: Readonly<Record<string, Part>>
}
const attribute: Part = { max: 64 }
const byDomain = (values: Part, named?: Part): Part => ({
  max: 32,
  keys: { max: 63 },
  values: { max: 32, keys: { max: 32 }, values, ...(named ? { named } : {}) },
})
const parts: Part = {
  max: 0,
  fields: {
    driver: { max: 63 },
    allowMultipleAllocations: { max: 1 },
    attributes: byDomain(attribute, attribute),
    capacity: byDomain({ max: 0 }),
  },
}

function sizeAt([variable, ...steps]: readonly string[]): number | undefined {
  let at = variable === 'device' ? parts : undefined
  for (const step of steps) {
    if (step === '@items' || step === '@values') at = at?.values
    else if (step === '@keys') at = at?.keys
    else at = getOwn(at?.fields, step) ?? at?.named
  }
  return at?.max
}

/** An expression that was looked at. */
export type DeviceExpression =
  | {
      /** What it can cost at worst. */
      readonly costMax: number
      /** Whether it chooses a device of this driver, or why there is no telling. */
      readonly matches: (driver: string, device: Device) => boolean | Fault
    }
  /** Why it is none. `isInternal` when it reads well and still cannot be run. */
  | { readonly error: string; readonly isInternal: boolean }

/** Compiles an expression about a device, which must give a bool or what may be one. */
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
      if (value instanceof Fault) return value
      const { value: result } = program.run((name) => (name === 'device' ? value : undefined))
      if (typeof result === 'boolean' || result instanceof Fault) return result
      return new Fault(`CEL result of type ${typeNameOf(result)} could not be converted to bool: ${unconvertible(result)}`)
    },
  }
}

/** Each type of attribute has its own words for what it is not. */
function unconvertible(value: Value): string {
  if (typeof value === 'string') return "unsupported native conversion from string to 'bool'"
  return typeof value === 'bigint' ? "unsupported type conversion from 'int' to bool" : "type conversion error from 'Semver' to 'bool'"
}
