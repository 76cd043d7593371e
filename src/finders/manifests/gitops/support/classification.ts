/** Says how a check treats each field, annotation and option of Flux and Argo CD. What a table lacks is unknown, and never passes. */
import { isRecord } from '../../../../base/records.js'

export type Support = 'modelled' | 'noEffect' | 'unsupported'

/**
 * Each text has names, separated by white space.
 * - The name of a field is its path without list indexes, such as `spec.images.name`. It covers all that is below it, so a modelled field
 *   must be one that has no further fields in its schema. Otherwise a misspelling below it would pass.
 * - `a.{b,c}` stands for `a.b` and `a.c`.
 * - `NAME=VALUE` covers one value, and comes before `NAME`.
 */
export type Table = Readonly<Partial<Record<Support, string>>>

const supports: readonly Support[] = ['modelled', 'noEffect', 'unsupported']

function expanded(name: string): string[] {
  const [, head = '', choices, tail = ''] = /^(.*?)\{([^{}]*)\}(.*)$/.exec(name) ?? []
  return choices === undefined ? [name] : choices.split(',').flatMap((choice) => expanded(head + choice + tail))
}

/** A value that Go cannot tell from an absent one. */
export const isEmpty = (value: unknown): boolean => (typeof value === 'object' ? Object.keys(value ?? {}).length === 0 : !value)

export class Classification {
  readonly entries: ReadonlyMap<string, Support>

  constructor(table: Table) {
    const namesOf = (support: Support): string[] => (table[support]?.match(/\S+/g) ?? []).flatMap(expanded)
    this.entries = new Map(supports.flatMap((support) => namesOf(support).map((name) => [name, support] as const)))
  }

  /** Names one annotation or option if it is unsupported or unknown. */
  unsupportedValue(name: string, value: string): string[] {
    const support = this.entries.get(`${name}=${value}`) ?? this.entries.get(name)
    return support === 'modelled' || support === 'noEffect' ? [] : [`${name}=${value}${support ? '' : ' (unknown)'}`]
  }

  /** Names the fields at or below `path` that are unsupported or unknown. */
  unsupportedFields(value: unknown, path = 'spec'): string[] {
    if (Array.isArray(value)) return value.flatMap((item) => this.unsupportedFields(item, path))
    if (!isRecord(value) && this.entries.has(`${path}=${value}`)) return this.unsupportedValue(path, String(value))
    const support = this.entries.get(path)
    const hasEntry = (start: string): boolean => [...this.entries.keys()].some((name) => name.startsWith(start))
    if (support) return support === 'unsupported' && !isEmpty(value) ? [path] : []
    if (isRecord(value) && hasEntry(`${path}.`))
      return Object.entries(value).flatMap(([key, one]) => this.unsupportedFields(one, `${path}.${key}`))
    if (value === null || value === undefined) return []
    return hasEntry(`${path}=`) && !isRecord(value) ? this.unsupportedValue(path, String(value)) : [`${path} (unknown)`]
  }
}
