/** Builds the value of the `device` variable in device selectors (DeviceMatches in k8s.io/dynamic-resource-allocation's cel/compile.go). */
import type { Device, DeviceAttribute } from '../types/resource-v1.js'
import { quantity, semver } from './functions/quantity.js'
import { CelError, EntryMap, type Mapping, type Value } from './values.js'

const emptyDomain = new EntryMap()

/** Attributes or capacities by domain. Looking up an unknown domain yields an empty map, but `in` reports it as absent. */
class Domains extends EntryMap {
  override find(key: Value): Value {
    return super.find(key) ?? emptyDomain
  }
  override has(key: Value): boolean {
    return super.find(key) !== undefined
  }
}

/** Returns the value of `device`, or an error if an attribute has an unsupported type or an invalid version. */
export function deviceValue(
  driver: string,
  { allowMultipleAllocations = false, attributes = {}, capacity = {} }: Device,
): Mapping | CelError {
  const known: [string, Value][] = []
  for (const [name, attribute] of Object.entries(attributes)) {
    const value = attributeValue(attribute)
    if (value instanceof CelError) return new CelError(`attribute ${name}: ${value.message}`)
    known.push([name, value])
  }
  return new EntryMap([
    ['driver', driver],
    ['allowMultipleAllocations', allowMultipleAllocations],
    ['attributes', byDomain(driver, known)],
    [
      'capacity',
      byDomain(
        driver,
        Object.entries(capacity).map(([name, { value }]) => [name, quantity(value)]),
      ),
    ],
  ])
}

function attributeValue({ int, bool, string, version }: DeviceAttribute): Value {
  if (int !== undefined) return BigInt(int)
  const value = bool ?? string
  if (value !== undefined) return value
  if (version === undefined) return new CelError('unsupported attribute value')
  const parsed = semver(version)
  return parsed instanceof CelError ? new CelError(`parse semantic version: ${parsed.message}`) : parsed
}

/** Groups entries by domain. A name without a domain belongs to the driver's domain. */
function byDomain(driver: string, entries: readonly (readonly [string, Value])[]): Domains {
  const domains = new Map<string, [Value, Value][]>()
  for (const [name, value] of entries) {
    const slash = name.indexOf('/')
    const domain = slash < 0 ? driver : name.slice(0, slash)
    const own = domains.get(domain) ?? []
    own.push([name.slice(slash + 1), value])
    domains.set(domain, own)
  }
  return new Domains([...domains].map(([domain, own]) => [domain, new EntryMap(own)]))
}
