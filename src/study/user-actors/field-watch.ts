/** Finds the fields that properties read but no state has. Such a read gives undefined, so a misspelled invariant would always hold. */
import type { Obligation } from '../../base/obligations.js'
import { workersOf } from './definition.js'
import type { Properties, States, SystemDefinition } from './types.js'
import { typeOf } from './values.js'

type Property = Properties[string]

/** The language and Node look for these on any object. */
const probed = new Set(['toJSON', 'then', 'href'])

/** A function's source without its quotes and comments. */
const codeOf = (property: Property): string => String(property).replace(/'[^'\n]*'|"[^"\n]*"|\/\/.*|\/\*[\s\S]*?\*\//g, '')

const anyName = /[a-z_$][\w$]*/gi
const afterDot = /(?<=(?<!\.)\.)[a-z_$][\w$]*/gi
const inPattern = /(?<=[{,]\s*)[a-z_$][\w$]*(?=\s*[,}:=])/gi

const isCollection = (type: string): boolean => type === 'Set' || type === 'Map'

export class FieldWatch {
  /** Each actor's source. Actors with the same source are taken to have the same fields. */
  readonly #sources: ReadonlyMap<string, string>
  /** The names that the properties spell out. */
  readonly #spelled: ReadonlySet<string>
  /** Those that they use as nested fields. Any other key is computed, as in `votes[name]`, and may well be absent. */
  readonly #members: ReadonlySet<string>
  readonly #fields = new Map<string, Set<string>>()
  readonly #nested = new Set<string>()
  /** The subject of each missed read, and whether the actor has code to store that field. */
  readonly #missed = new Map<string, boolean>()
  readonly #seen = new WeakSet<object>()
  readonly #proxies = new WeakMap<object, object>()
  #listsActors = false

  constructor(definition: SystemDefinition, properties: readonly Property[]) {
    this.#sources = new Map([...workersOf(definition)].map(([name, { actor }]) => [name, String(actor)]))
    const matches = (pattern: RegExp): string[] => properties.flatMap((property) => codeOf(property).match(pattern) ?? [])
    this.#spelled = new Set(matches(anyName))
    this.#members = new Set([...matches(afterDot), ...matches(inPattern).filter((name) => !this.#sources.has(name))])
  }

  /** Records which fields exist. */
  see(states: States): void {
    for (const [name, state] of Object.entries(states)) {
      if (this.#seen.has(state)) continue
      this.#seen.add(state)
      const fields = this.#fields.get(name) ?? new Set()
      this.#fields.set(name, fields)
      for (const [key, value] of Object.entries(state)) {
        if (this.#isField(key)) fields.add(key)
        this.#seeNested(value)
      }
    }
  }

  /** Runs a property on proxies, to record its reads. Returns whether it read any actor. */
  trace(property: Property, states: States): boolean {
    let hasRead = false
    this.#listsActors = false
    const actors = new Proxy(states, {
      ownKeys: () => {
        this.#listsActors = true
        return Object.keys(states)
      },
      get: (_, name: string) => {
        hasRead = true
        if (!(name in states) && this.#spelled.has(name)) this.#missed.set(`the actor "${name}"`, false)
        return this.#watched(states[name], name)
      },
    })
    try {
      property(actors)
    } catch {
      // structuredClone() refuses a proxy, for example. The verdict comes from the real values.
    }
    return hasRead
  }

  /** It includes the fields that exist, which another run of a sweep may have missed. */
  obligations(): Obligation[] {
    const existing = new Set([...this.#nested].map((key) => `the nested field "${key}"`))
    for (const [name, fields] of this.#fields)
      for (const key of fields) existing.add(this.#subject(key, name)).add(this.#subject(key, undefined))
    return [...new Set([...this.#missed.keys(), ...existing])].map((subject) => ({
      measured: Number(existing.has(subject)),
      unmet: `A property reads ${subject}, which never existed. Correct the name, or store or expose it from the start`,
      optional: this.#missed.get(subject) === true,
    }))
  }

  /** A helper function can read a field that no property spells out. */
  #isField(key: string): boolean {
    return !probed.has(key) && (this.#spelled.has(key) || /^[a-z_]{2,}$/i.test(key))
  }

  #subject(key: string, actor: string | undefined): string {
    if (actor === undefined) return `the field "${key}"`
    return `the field "${key}" of ${[...this.#sources.keys()].filter((name) => this.#sources.get(name) === this.#sources.get(actor)).join(', ')}`
  }

  #seeNested(value: unknown): void {
    if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return
    if (Array.isArray(value) || isCollection(typeOf(value))) for (const item of value as unknown[]) this.#seeNested(item)
    else
      for (const [key, item] of Object.entries(value)) {
        if (this.#members.has(key)) this.#nested.add(key)
        this.#seeNested(item)
      }
  }

  #miss(key: string, type: string, actor: string | undefined): void {
    if (actor === undefined) {
      if (this.#members.has(key)) this.#missed.set(type === 'Object' ? `the nested field "${key}"` : `${type}.${key}`, false)
    } else if (this.#isField(key) && !this.#fields.get(actor)?.has(key)) {
      const subject = this.#subject(key, this.#listsActors ? undefined : actor)
      const isStorable = [`.set('${key}'`, `.set("${key}"`].some((call) => this.#sources.get(actor)?.includes(call))
      this.#missed.set(subject, isStorable || this.#missed.get(subject) === true)
    }
  }

  /** `actor` is set for an actor's whole state. */
  #watched(value: unknown, actor?: string): unknown {
    if (typeof value !== 'object' || value === null) return value
    const known = this.#proxies.get(value)
    if (known) return known
    const type = typeOf(value)
    const isOrdinary = type === 'Object' || type === 'Array'
    if (!isOrdinary && !isCollection(type)) return value
    const target = isOrdinary ? value : this.#watchedItems(type, value)
    const proxy = new Proxy(target, {
      get: (_, key) => {
        if (typeof key === 'string' && !(key in value)) this.#miss(key, type, actor)
        const found = Reflect.get(key in target ? target : value, key)
        return !isOrdinary && typeof found === 'function' ? found.bind(target) : this.#watched(found)
      },
    })
    this.#proxies.set(value, proxy)
    return proxy
  }

  #watchedItems(type: string, collection: object): object {
    if (type === 'Set') return new Set(Array.from(collection as Set<unknown>, (item) => this.#watched(item)))
    return new Map(Array.from(collection as Map<unknown, unknown>, ([key, item]) => [key, this.#watched(item)]))
  }
}
