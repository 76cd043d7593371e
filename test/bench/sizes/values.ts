/** The values of growing size that a field gets. A site has several families of them, and the server decides which one is valid. */
import { isRecord } from '../../../src/base/records.js'
import { type Place, type Site, smallValue } from './sites.js'

/** Makes the item with an index. The item of a map is a pair of key and value. */
export type ItemAt = (index: number) => unknown

const identityFields = ['name', 'key', 'path', 'mountPath', 'devicePath', 'ip', 'uid', 'host', 'port', 'containerPort', 'manager']

/** Returns a value like `example` that differs for each index. */
function varied(example: unknown, index: number): unknown {
  if (typeof example === 'number') return 1 + (index % 65_535)
  if (typeof example !== 'string') return example
  const address = `10.${(index >> 16) + 1}.${(index >> 8) & 255}.${index & 255}`
  if (/^[\d.]{7,}$/.test(example)) return address
  return /^[\d.]+\/\d+$/.test(example) ? `${address}/32` : `${example}${index.toString(36)}`
}

function withVaried(example: Record<string, unknown>, names: readonly string[]): ItemAt {
  const present = names.filter((name) => name in example)
  return (index) => ({ ...example, ...Object.fromEntries(present.map((name) => [name, varied(example[name], index)])) })
}

function listFamilies({ steps, value }: Place): ItemAt[] {
  const step = steps.at(-1)
  const { items, mapKeys } = step.type
  const examples = [smallValue({ ...step, type: items }), ...((value as unknown[]) ?? [])]
  if (items.type === 'string' && !items.format) examples.push('10.1.0.2', '10.1.0.2/32', 'a.test/a', '/a')
  const distinct = examples.flatMap((example): ItemAt[] => {
    if (!isRecord(example)) return [(index) => varied(example, index)]
    const keys = mapKeys.filter((name) => name !== 'protocol')
    return [
      withVaried(example, [...keys, ...identityFields]),
      withVaried(example, [...keys, 'name']),
      withVaried(example, Object.keys(example)),
    ]
  })
  return [...distinct, ...examples.map((example) => () => example)]
}

function mapFamilies({ steps, value }: Place): ItemAt[] {
  const step = steps.at(-1)
  const examples = [step.type.values ? smallValue({ ...step, type: step.type.values }) : 1, ...Object.values(value ?? {})]
  return examples.flatMap((example) => ['k', 'a.test/k'].map((prefix) => (index) => [varied(prefix, index), example]))
}

export const familiesOf = (place: Place): ItemAt[] => (place.steps.at(-1).type.type === 'list' ? listFamilies(place) : mapFamilies(place))

/** The shortest items, which are seldom valid: a body of these has the most errors. */
export function shortestItems({ steps }: Place): ItemAt {
  const { type } = steps.at(-1)
  const inner = type.items ?? type.values
  const zero = { string: '', integer: 0, number: 0, list: [] }[inner?.type] ?? {}
  const shortest = inner?.format === 'quantity' ? -1 : zero
  return type.type === 'list' ? () => shortest : (index) => [`-${index.toString(36)}`, shortest]
}

/** A small, a tenfold and the largest values of a count, as JSON. */
export function countsOf({ steps }: Place): string[] {
  const { format, type } = steps.at(-1).type
  const int32 = ['10', '100', String(2 ** 31 - 1)]
  if (format === 'quantity') return [...int32, '"8Ei"', '"1e2000000000"', '"1e-2000000000"', `"${'9'.repeat(1_000_000)}"`]
  if (format === 'int-or-string') return [...int32, '"2147483647%"']
  if (format === 'int32') return int32
  return [...int32, String(2 ** 53 - 1), type === 'number' ? '1e308' : String(2n ** 63n - 1n)]
}

/** A long text repeats one of these, so that parsers and regular expressions meet their separators. */
export const textUnits = ['a', '1', 'a.', 'a/', 'a-', '1,', ' ', '(', '$(']

/** Returns the first place and choice that the server accepts, or the very first if it accepts none. */
export async function firstAccepted<T>(
  site: Site,
  choicesOf: (place: Place) => T[],
  accepts: (place: Place, choice: T) => Promise<boolean>,
) {
  for (const place of site.places) for (const choice of choicesOf(place)) if (await accepts(place, choice)) return { place, choice }
  const [place] = site.places
  return { place, choice: choicesOf(place)[0] }
}
