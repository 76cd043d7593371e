/**
 * Finds the resources in the output of the `check` command, which lists what the operator has created outside the cluster. A resource is an
 * item of a list, an entry of a map, or a line of text.
 */
import { isRecord } from '../../../base/records.js'
import { containerOf } from '../check-output.js'
import type { Scalar } from '../scalars.js'

type Value = Scalar['value']

export interface Resource {
  /** The path of the list that holds the resource, such as 'buckets' or 'Vpcs.Subnets'. Empty at the top of the output. */
  readonly list: string
  /** By dotted path. A list of scalars is one field. */
  readonly fields: Map<string, Value | Value[]>
  /** The resources that are listed within it. */
  readonly children: Resource[]
  /** Set if the resource is a line of plain text. `fields` then holds the line's columns. */
  readonly line?: string
  /** Set if the resource is a key whose value is a list, as in `{ photos: [...] }`. This is the path of that list. */
  readonly heads?: string
}

export interface Listing {
  readonly resources: Resource[]
  /** By dotted path, the values outside of all resources, such as a total. */
  readonly rest: Map<string, Value>
}

/** The field that holds the key of a map's entry. */
export const keyPath = '<key>'
export const columnPath = (index: number): string => `column ${index + 1}`

const joined = (path: string, key: string): string => (path ? `${path}.${key}` : key)
const isScalar = (value: unknown): value is Value => value !== null && value !== undefined && typeof value !== 'object'
/** Whether a key looks like a fixed word rather than a generated id. Names such as 's3', 'ec2' and 'route53' count as words. */
const isWord = (key: string): boolean => !/\d/.test(key) || /^(s3|[a-z_]{2,}\d{1,2}|[a-z]{2,}\d[a-z_]{3,})$/i.test(key)

/** The dotted paths of all keys in nested maps. It does not look inside lists. */
function keyPathsOf(value: unknown, path = ''): string[] {
  if (!isRecord(value)) return []
  return Object.entries(value).flatMap(([key, item]) => [joined(path, key), ...keyPathsOf(item, joined(path, key))])
}

/** Converts a list of tags such as `[{ Key, Value }]`, whose order does not matter, to pairs. Returns undefined for any other list. */
function pairsOf(items: readonly unknown[]): [string, unknown][] | undefined {
  const pairs = items.flatMap((item): [string, unknown][] => {
    const entries = isRecord(item) ? Object.entries(item) : []
    const [key, value] = [/^(tag)?key$/i, /^(tag)?value$/i].map((name) => entries.find(([one]) => name.test(one)))
    return key && value && entries.length === 2 ? [[String(key[1]), value[1]]] : []
  })
  return new Set(pairs.map(([key]) => key)).size === items.length ? pairs : undefined
}

export class ListingReader {
  /**
   * The key paths that every output has, including the output from before the workload. They form the output's fixed layout. Any other key
   * may name a resource.
   */
  readonly #layout: ReadonlySet<string>

  /** `outputs` are those of all stages of the runs without faults. */
  constructor(outputs: readonly unknown[]) {
    const [first = new Set<string>(), ...others] = outputs.map((output) => new Set(keyPathsOf(output)))
    this.#layout = new Set([...first].filter((path) => others.every((paths) => paths.has(path))))
  }

  /**
   * Splits an output into resources and other values. `isCompared` is false for a path that --ignore excludes, such as
   * 'output.buckets.0.name'.
   */
  read(output: unknown, isCompared: (path: string) => boolean): Listing {
    const listing: Listing = { resources: [], rest: new Map() }
    const visit = (value: unknown, list: string, source: string): void => {
      if (Array.isArray(value)) {
        listing.resources.push(...itemsOf(value, list, source, isCompared))
        return
      }
      for (const [key, item] of Object.entries(value ?? {})) {
        const path = joined(list, key)
        const from = `${source}.${key}`
        if (!isCompared(from)) continue
        // A key that comes and goes may be a resource even if its value is a list, as with a bucket and its objects.
        if (isWord(key) && (item === null || Array.isArray(item))) {
          visit(item, path, from)
          if (!this.#layout.has(path)) listing.resources.push({ list, fields: new Map([[keyPath, key]]), children: [], heads: path })
        } else if (!this.#isLayout(key, path, item)) listing.resources.push(...entryOf(key, item, list, from, isCompared))
        else if (isScalar(item)) listing.rest.set(path, item)
        else visit(item, path, from)
      }
    }
    visit(output, '', 'output')
    return listing
  }

  /** Whether a key belongs to the structure of the output, as opposed to naming a resource. */
  #isLayout(key: string, path: string, value: unknown): boolean {
    if (!isWord(key)) return false
    if (!isRecord(value)) return this.#layout.has(path)
    const entries = Object.entries(value)
    if (!this.#layout.has(path)) return entries.length > 0 && entries.every(([, item]) => !isScalar(item))
    // A map with nothing but fixed fields is a resource that exists from the start.
    return entries.length === 0 || entries.some(([one, item]) => !isScalar(item) || !isWord(one) || !this.#layout.has(joined(path, one)))
  }
}

type Filter = (path: string) => boolean

function itemsOf(items: readonly unknown[], list: string, source: string, isCompared: Filter): Resource[] {
  return items.flatMap((given, index): Resource[] => {
    const from = `${source}.${index}`
    const item = (typeof given === 'string' && containerOf(given)) || given
    if (item === null || !isCompared(from)) return []
    if (isScalar(item)) return lineOf(String(item), list)
    // A list of scalars is a row of a table. Any other nested list only groups its items.
    if (Array.isArray(item)) return item.every(isScalar) ? lineOf(item.join(' '), list) : itemsOf(item, list, from, isCompared)
    const resource: Resource = { list, fields: new Map(), children: [] }
    addFields(resource, item, '', from, isCompared)
    return [resource]
  })
}

function lineOf(text: string, list: string): Resource[] {
  const line = text.trim()
  const columns = line.split(/[\s,;|]+/).map((column, index) => [columnPath(index), column] as const)
  return line ? [{ list, fields: new Map(columns), children: [], line }] : []
}

function entryOf(key: string, value: unknown, list: string, source: string, isCompared: Filter): Resource[] {
  if (!isCompared(source)) return []
  const resource: Resource = { list, fields: new Map([[keyPath, key]]), children: [] }
  addFields(resource, value, isRecord(value) ? '' : 'value', source, isCompared)
  return [resource]
}

function addFields(resource: Resource, value: unknown, path: string, source: string, isCompared: Filter): void {
  if (value === null || value === undefined || !isCompared(source)) return
  if (isScalar(value)) {
    resource.fields.set(path, value)
    return
  }
  const list = joined(resource.list, path)
  if (!Array.isArray(value)) {
    for (const [key, item] of Object.entries(value))
      if (isRecord(item) && !isWord(key)) resource.children.push(...entryOf(key, item, list, `${source}.${key}`, isCompared))
      else addFields(resource, item, joined(path, key), `${source}.${key}`, isCompared)
    return
  }
  const pairs = pairsOf(value)
  const isKept = (index: number): boolean => ['', '.Value', '.value'].every((end) => isCompared(`${source}.${index}${end}`))
  if (pairs)
    for (const [key, item] of pairs.filter((_, index) => isKept(index))) addFields(resource, item, joined(path, key), source, isCompared)
  else if (!value.every(isScalar)) resource.children.push(...itemsOf(value, list, source, isCompared))
  else if (value.some((_, index) => isKept(index)))
    resource.fields.set(
      path,
      value.filter((_, index) => isKept(index)),
    )
}

export const withDescendants = (resources: readonly Resource[]): Resource[] =>
  resources.flatMap((resource) => [resource, ...withDescendants(resource.children)])
