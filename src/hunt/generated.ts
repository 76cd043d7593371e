/** Checks values that differ between runs, such as passwords. They cannot be compared with another run's, only within their own. */
import { textOfBase64 } from '../base/bytes.js'
import type { Fields } from './fields.js'
import type { Difference } from './types.js'

/** Objects with generated names are compared as a group. */
export interface Group {
  readonly count: number
  readonly fields: Fields
}

export interface IdentifiedUpdate {
  readonly id: string
  readonly before: Fields
  readonly after: Fields
}

type Groups = ReadonlyMap<string, Group>
type Location = { readonly id: string; readonly path: string }

/** Shorter values can agree by chance. */
const copyLengthMin = 8
const idLengthMin = 3
const locationsMax = 200
const nameOf = ({ id, path }: Location): string => `${id}: ${path}`

function textAt(groups: Groups, { id, path }: Location): string | undefined {
  const group = groups.get(id)
  const json = group?.count === 1 ? group.fields.get(path) : undefined
  const value: unknown = json && JSON.parse(json)
  if (typeof value !== 'string') return undefined
  return id.startsWith('Secret ') && path.startsWith('data.') && /^[\w+/]*=*$/.test(value) ? textOfBase64(value) : value
}

function holdsCopy(groups: Groups, source: Location, copy: Location): boolean {
  const value = textAt(groups, source)
  return value !== undefined && value.length >= copyLengthMin && textAt(groups, copy)?.includes(value) === true
}

export class GeneratedValues {
  readonly #varying: ReadonlySet<string>
  /** The values that the operator replaces even without faults. */
  readonly #renewed: ReadonlySet<string>
  /** By stage, the pairs in which the second value contains the first in every fault-free run. */
  readonly #copies: (readonly [Location, Location])[][]

  /** `samples` is by stage, then by run. */
  constructor(varying: ReadonlySet<string>, samples: readonly (readonly Groups[])[], updates: readonly IdentifiedUpdate[]) {
    this.#varying = varying
    this.#renewed = new Set(updates.flatMap((update) => this.#replaced(update).map((path) => nameOf({ id: update.id, path }))))
    this.#copies = samples.map((runs) => {
      const locations = [...(runs[0] ?? [])]
        .flatMap(([id, { fields }]) => [...fields.keys()].map((path) => ({ id, path })))
        .filter((location) => varying.has(nameOf(location)) && !this.#renewed.has(nameOf(location)))
        .slice(0, locationsMax)
      const isGenerated = (source: Location): boolean => new Set(runs.map((groups) => textAt(groups, source))).size === runs.length
      return locations
        .filter(isGenerated)
        .flatMap((source) => locations.flatMap((copy) => (copy === source ? [] : [[source, copy] as const])))
        .filter(([source, copy]) => runs.every((groups) => holdsCopy(groups, source, copy)))
    })
  }

  #replaced({ id, before, after }: IdentifiedUpdate): string[] {
    return [...before].flatMap(([path, value]) =>
      after.has(path) && after.get(path) !== value && this.#varying.has(nameOf({ id, path })) ? [path] : [],
    )
  }

  /** The values that the operator replaced, although it never does without faults. It only passes on the `assigned` ones, and the `ids` of outside resources. */
  regenerated(updates: readonly IdentifiedUpdate[], assigned: ReadonlySet<string | undefined>, ids: readonly string[] = []): Difference[] {
    const found = new Map<string, Difference>()
    for (const update of updates) {
      const { id, before, after } = update
      const fields = this.#replaced(update)
        .filter((path) => !this.#renewed.has(nameOf({ id, path })) && !assigned.has(after.get(path)))
        .filter((path) => !ids.some((one) => one.length >= idLengthMin && after.get(path)?.includes(one)))
        .map((path) => ({ path, expected: before.get(path) ?? '', actual: after.get(path) ?? '' }))
      if (fields.length > 0) found.set(id, { object: id, type: 'regenerated', fields })
    }
    return [...found.values()]
  }

  /** The copies that no longer match their source. Each pair is reported once, and without its values. */
  inconsistent(stage: number, actual: Groups): Difference[] {
    const broken = (this.#copies[stage] ?? []).filter(
      ([source, copy]) => textAt(actual, source) && textAt(actual, copy) && !holdsCopy(actual, source, copy),
    )
    const pairs = new Map(broken.map((pair) => [pair.map(nameOf).sort().join(), pair]))
    return [...pairs.values()].map(([source, { id, path }]) => ({
      object: id,
      type: 'inconsistent',
      fields: [{ path: `${path} (a copy of ${nameOf(source)})`, expected: 'the same value', actual: 'another value' }],
    }))
  }
}
