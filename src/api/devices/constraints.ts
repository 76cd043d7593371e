/** What the devices of a claim must have in common, or must each have for itself. */
import { getOwn } from '../../base/records.js'
import type { Device, DeviceAttribute, DeviceConstraint } from '../types/resource-v1.js'
import { isMeant, type Wish } from './requests.js'

/** Devices are added as they are chosen, and taken out again, the last first, where that led nowhere. */
export interface Constraint {
  /** False when the device does not go with those before it; then it was not added. */
  add(wish: Wish, driver: string, device: Device): boolean
  remove(wish: Wish): void
}

/** Undefined for a constraint of a kind that is not known. */
export function constraintOf({ requests, matchAttribute, distinctAttribute }: DeviceConstraint): Constraint | undefined {
  const attribute = matchAttribute ?? distinctAttribute
  if (attribute === undefined) return undefined
  const values: string[] = []
  return {
    add(wish, driver, device) {
      if (!isMeant(requests, wish)) return true
      const value = comparable(attributeOf(attribute, driver, device))
      if (value === undefined) return false
      if (matchAttribute === undefined ? values.includes(value) : values.some((one) => one !== value)) return false
      values.push(value)
      return true
    },
    remove(wish) {
      if (isMeant(requests, wish)) values.pop()
    },
  }
}

/** By its full name, or by its name alone if it is in its driver's domain. */
function attributeOf(name: string, driver: string, { attributes = {} }: Device): DeviceAttribute | undefined {
  const own = name.startsWith(`${driver}/`) ? name.slice(driver.length + 1) : name
  return getOwn(attributes, name) ?? getOwn(attributes, own)
}

/** Values are the same when their types are as well. */
function comparable({ string, int, bool, version }: DeviceAttribute = {}): string | undefined {
  const [type, value] = Object.entries({ string, int, bool, version }).find(([, one]) => one !== undefined) ?? []
  return type === undefined ? undefined : `${type} ${value}`
}
