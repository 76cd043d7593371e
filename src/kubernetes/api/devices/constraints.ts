/** A claim's matchAttribute and distinctAttribute constraints. */
import { getOwn } from '../../../base/records.js'
import type { Device, DeviceAttribute, DeviceConstraint } from '../types/resource-v1.js'
import { appliesTo, type Subrequest } from './requests.js'

/** Tracks the devices selected so far. Backtracking removes them in reverse order. */
export interface Constraint {
  /** Adds a device, or returns false if that would violate the constraint. */
  add(subrequest: Subrequest, driver: string, device: Device): boolean
  remove(subrequest: Subrequest): void
}

/** Returns undefined for an unknown type of constraint. */
export function constraintOf({ requests, matchAttribute, distinctAttribute }: DeviceConstraint): Constraint | undefined {
  const attribute = matchAttribute ?? distinctAttribute
  if (attribute === undefined) return undefined
  const values: string[] = []
  return {
    add(subrequest, driver, device) {
      if (!appliesTo(requests, subrequest)) return true
      const value = comparable(attributeOf(attribute, driver, device))
      if (value === undefined) return false
      if (matchAttribute === undefined ? values.includes(value) : values.some((one) => one !== value)) return false
      values.push(value)
      return true
    },
    remove(subrequest) {
      if (appliesTo(requests, subrequest)) values.pop()
    },
  }
}

/** Looks up an attribute by its qualified name, or by its bare name if the domain is the driver's. */
function attributeOf(name: string, driver: string, { attributes = {} }: Device): DeviceAttribute | undefined {
  const own = name.startsWith(`${driver}/`) ? name.slice(driver.length + 1) : name
  return getOwn(attributes, name) ?? getOwn(attributes, own)
}

/** Returns a comparison key that includes the value's type. */
function comparable({ string, int, bool, version }: DeviceAttribute = {}): string | undefined {
  const [type, value] = Object.entries({ string, int, bool, version }).find(([, one]) => one !== undefined) ?? []
  return type === undefined ? undefined : `${type} ${value}`
}
