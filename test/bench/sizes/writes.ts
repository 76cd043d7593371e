/** Builds the requests that write a value to one field: a create, an update, each kind of patch and two applies. */
import { collectionOf, isStored } from '../../oracle/seeded/samples.js'
import { type Place, subresourceOf, withMembers } from './sites.js'
import type { ItemAt } from './values.js'

export interface Write {
  readonly verb: string
  readonly method: string
  readonly url: string
  readonly type: string
  readonly body: string
}

/** Two values of one field as JSON, between which the writes alternate. */
export interface Values {
  readonly first: string
  readonly second?: string
  /** The members that make a strategic merge patch turn the first value into the second, as kubectl computes them. */
  readonly directives?: object
  /** The length of a list. */
  readonly length?: number
}

const named = (text: string): string => text.replaceAll('NAME', 'sized').replaceAll('ADDRESS', '10.200.0.1')
const keyOf = ({ steps }: Place) => steps.at(-1).key

function bodyWith(place: Place, value: string, members = {}): string {
  return named(JSON.stringify(withMembers(place, { [keyOf(place)]: 'VALUE', ...members }))).replace('"VALUE"', () => value)
}

const objectUrl = ({ sample }: Place): string => `${collectionOf(sample.kind)}/${named(sample.object.metadata.name)}`
const fieldUrl = (place: Place): string => [objectUrl(place), subresourceOf(place)].filter(Boolean).join('/')

function sampleWrite({ sample }: Place): Write {
  return { verb: 'create', method: 'POST', url: collectionOf(sample.kind), type: 'json', body: named(JSON.stringify(sample.object)) }
}

/** Creates the sample as it is, if only a subresource writes the field. */
export const setUpOf = (place: Place): Write[] => (subresourceOf(place) ? [sampleWrite(place)] : [])

export const dryRun = (write: Write): Write => ({ ...write, url: `${write.url}?dryRun=All` })

/** The first write of a value: a create, or an update of a subresource. */
export function firstWrite(place: Place, value: string): Write {
  const body = bodyWith(place, value)
  if (subresourceOf(place) === '') return { ...sampleWrite(place), body }
  return { verb: 'update', method: 'PUT', url: fieldUrl(place), type: 'json', body }
}

/** The writes that follow firstWrite(). */
export function laterWrites(place: Place, { first, second, directives, length = 0 }: Values): Write[] {
  if (!isStored(place.sample)) return []
  const url = fieldUrl(place)
  const patch = (verb: string, type: string, body: string, query = ''): Write => ({ verb, method: 'PATCH', url: url + query, type, body })
  const path = place.steps.map(({ key }) => `/${String(key).replaceAll('/', '~1')}`).join('')
  const move = `,{"op":"move","from":"${path}/${length - 1}","path":"${path}/0"}`
  const moves = move.repeat(Math.min(length >> 2, 9_999))
  return [
    { verb: 'update', method: 'PUT', url, type: 'json', body: bodyWith(place, second) },
    patch('merge patch', 'merge-patch+json', bodyWith(place, first)),
    patch('strategic merge patch', 'strategic-merge-patch+json', bodyWith(place, second, directives)),
    patch('JSON patch', 'json-patch+json', `[{"op":"add","path":"${path}","value":${first}}${moves}]`),
    patch('forced apply', 'apply-patch+yaml', bodyWith(place, second), '?fieldManager=a&force=true'),
    patch('second apply', 'apply-patch+yaml', bodyWith(place, first), '?fieldManager=a'),
  ]
}

/** Returns two collections of about `bytes`. The second lacks a tenth of the first's items, has as many new ones, and is reversed. */
export function collectionValues(place: Place, itemAt: ItemAt, bytes: number): Values {
  const length = Math.max(2, Math.floor(bytes / (JSON.stringify(itemAt(bytes >> 3)).length + 1)))
  const shift = Math.ceil(length / 10)
  const items = Array.from({ length: length + shift }, (_, index) => itemAt(index))
  const first = items.slice(0, length)
  const second = items.slice(shift).reverse()
  const { type } = place.steps.at(-1)
  if (type.type !== 'list') return { first: JSON.stringify(Object.fromEntries(first)), second: JSON.stringify(Object.fromEntries(second)) }
  const directives = directivesFor(place, second, items.slice(0, shift))
  return { first: JSON.stringify(first), second: JSON.stringify(second), directives, length }
}

function directivesFor(place: Place, wanted: readonly unknown[], removed: readonly unknown[]): object {
  const name = keyOf(place)
  const field = place.steps.at(-2)?.type.object?.fields.get(name) ?? place.sample.kind.schema.fields.get(name)
  if (!field?.patchStrategy.includes('merge')) return {}
  const mergeKey = field.patchMergeKey
  if (!mergeKey) return { [`$setElementOrder/${name}`]: wanted, [`$deleteFromPrimitiveList/${name}`]: removed }
  const keyOnly = (item: unknown) => ({ [mergeKey]: item[mergeKey] })
  const deletions = removed.map((item) => ({ ...keyOnly(item), $patch: 'delete' }))
  return { [name]: [...wanted, ...deletions], [`$setElementOrder/${name}`]: wanted.map(keyOnly) }
}
