/** Checks values that differ between runs, such as passwords. They cannot be compared with another run's, only within their own. */
import { textOfBase64 } from '../../base/bytes.js'
import { type Fields, literalOf } from './fields.js'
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

/** The field as JSON, with its real uid. If it also has a masked time or version, it stays masked. */
function jsonAt(fields: Fields | undefined, path: string): string | undefined {
  const json = fields?.get(path)
  return json?.includes('<uid>') && !/<(time|version)>/.test(json) ? literalOf(fields, path) : json
}

/** The fields with a uid that is new in each run, and is not among those that Kubernetes `assigned`. `samples` is by stage, then by run. */
export function generatedUids(samples: readonly (readonly Groups[])[], assigned: readonly string[]): string[] {
  return samples.flatMap((runs) =>
    [...(runs[0] ?? [])].flatMap(([id, { fields }]) =>
      [...(fields.literals?.keys() ?? [])].flatMap((path) => {
        const values = new Set(runs.map((groups) => jsonAt(groups.get(id)?.fields, path)))
        const isOwn = (value = ''): boolean => !assigned.some((uid) => value.includes(uid))
        return values.size > 1 && values.size === runs.length && [...values].every(isOwn) ? nameOf({ id, path }) : []
      }),
    ),
  )
}

function textAt(groups: Groups, { id, path }: Location): string | undefined {
  const group = groups.get(id)
  return group?.count === 1 ? textOf(group.fields, { id, path }) : undefined
}

function textOf(fields: Fields, { id, path }: Location): string | undefined {
  const json = jsonAt(fields, path)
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
    return [...before.keys()].filter(
      (path) => this.#varying.has(nameOf({ id, path })) && after.has(path) && jsonAt(after, path) !== jsonAt(before, path),
    )
  }

  /**
   * The values that the operator replaced, although it never does without faults. Values that Kubernetes `assigned`, or that contain one
   * of `ids`, are left out, because the operator only copies them.
   */
  regenerated(updates: readonly IdentifiedUpdate[], assigned: ReadonlySet<string | undefined>, ids: readonly string[] = []): Difference[] {
    const found = new Map<string, Difference>()
    for (const update of updates) {
      const { id, before, after } = update
      const fields = this.#replaced(update)
        .filter((path) => !this.#renewed.has(nameOf({ id, path })) && !assigned.has(after.get(path)))
        .filter((path) => !ids.some((one) => one.length >= idLengthMin && textOf(after, { id, path })?.includes(one)))
        .map((path) => ({ path, expected: jsonAt(before, path) ?? '', actual: jsonAt(after, path) ?? '' }))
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
