/** Replaces the ids of outside resources with placeholders that are the same in every run, wherever a state mentions them. */

import { textOfBase64, toBase64 } from '../../../base/bytes.js'
import { grouped } from '../../../base/lists.js'
import { isRecord } from '../../../base/records.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { isIdPath, mentions } from './identity.js'

/** Maps the id of one resource to its placeholder. */
export interface Alias {
  readonly id: string
  readonly list: string
  readonly placeholder: string
  /** Whether the id alone does not identify its list, as when each list counts from 1. */
  readonly isAmbiguous: boolean
}

/** Stands for an ambiguous id in a field whose name does not identify the list either. */
export const anyId = '<id of a resource>'
const placeholderStart = '<id of '
export const placeholderOf = (name: string): string => `${placeholderStart}${name}>`

/** Matches each placeholder, and captures the name that was given to placeholderOf(). */
export const placeholders = new RegExp(`${placeholderStart}([^>]*)>`, 'g')

const isBase64 = (text: string): boolean => /^[A-Za-z\d+/]*={0,2}$/.test(text) && text.length % 4 === 0

/** Whether a name, a path or a JSON value contains a placeholder. It also looks inside base64, for the values of Secrets. */
export function hasPlaceholder(text = ''): boolean {
  const inner = text.slice(1, -1)
  return [text, isBase64(inner) ? textOfBase64(inner) : ''].some((one) => one.includes(placeholderStart))
}

const escaped = (text: string): string => text.replace(/[^\w\s]/g, '\\$&')
const isNumber = (id: string): boolean => /^\d{1,5}$/.test(id)
const texts = new WeakMap<KubeObject, string>()

export class Renamer {
  readonly #aliases: ReadonlyMap<string, readonly Alias[]>
  readonly #lists: readonly string[]
  readonly #pattern: RegExp

  /** If an id has several aliases, the first one takes priority. */
  constructor(aliases: readonly Alias[]) {
    this.#aliases = grouped(aliases, ({ id }) => id)
    this.#lists = [...new Set(aliases.map(({ list }) => list))]
    const ids = [...this.#aliases.keys()].sort((a, b) => b.length - a.length)
    this.#pattern = new RegExp(ids.length > 0 ? `(?<![A-Za-z\\d])(?:${ids.map(escaped).join('|')})(?![A-Za-z\\d])` : '(?!)', 'g')
  }

  /** Replaces the ids in a string or number that was found at `path`. Returns `value` itself if it contains no id. */
  scalar<T>(value: T, path: string): T | string {
    if (typeof value !== 'string' && typeof value !== 'number') return value
    const text = String(value)
    const renamed = text.replace(this.#pattern, (id, at: number) => {
      const aliases = this.#aliases.get(id) ?? []
      const before = text.slice(0, at)
      const isNamed = (list: string): boolean => mentions(`${path.replace(/\.\d+$/, '').replace(/.*\./, '')} ${before}`, list)
      const named = aliases.find(({ list }) => isNamed(list))
      // A small number is an id only in a field for ids, or in a URL such as /buckets/7.
      if (isNumber(id) && !(text === id ? isIdPath(path) : named && /[a-z][/:]$/i.test(before))) return id
      if (!aliases.some((one) => one.isAmbiguous)) return aliases[0]?.placeholder ?? id
      return named?.placeholder ?? (this.#lists.some(isNamed) ? id : anyId)
    })
    return renamed === text ? value : renamed
  }

  /** Replaces the ids in an object's keys and values. Returns `object` itself if it contains no id. */
  object(object: KubeObject): KubeObject {
    if (this.#aliases.size === 0) return object
    const text = texts.get(object) ?? JSON.stringify(object)
    texts.set(object, text)
    const isSecret = object.kind === 'Secret' && object.apiVersion === 'v1'
    if (!isSecret && text.replace(/\\[nt]/g, ' ').search(this.#pattern) < 0) return object
    const visit = (value: unknown, path: string): unknown => {
      if (path === 'metadata.uid' || path === 'metadata.managedFields' || path.endsWith('.openAPIV3Schema')) return value
      if (isSecret && path.startsWith('data.') && typeof value === 'string') return this.#encoded(value, path)
      if (!Array.isArray(value) && !isRecord(value)) return this.scalar(value, path)
      const before = Object.entries(value)
      const after = before.map(([key, item]) => [this.scalar(key, ''), visit(item, path ? `${path}.${key}` : key)] as const)
      if (after.every(([key, item], i) => key === before[i]?.[0] && item === before[i]?.[1])) return value
      return Array.isArray(value) ? after.map(([, item]) => item) : Object.fromEntries(after)
    }
    return visit(object, '') as KubeObject
  }

  #encoded(base64: string, path: string): string {
    if (!isBase64(base64)) return base64
    const text = textOfBase64(base64)
    const renamed = this.scalar(text, path)
    return renamed === text ? base64 : toBase64(new TextEncoder().encode(renamed))
  }
}
