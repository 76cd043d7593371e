/**
 * One object at one revision. Its only lasting form is the stored JSON, as bytes outside the JavaScript heap. Serving that needs no
 * parsing: the resourceVersion is spliced into the text. Everything else is decoded on demand and may be evicted (decoded-cache.ts).
 */

import { defined } from '../../../base/assert.js'
import { cloneJson, deepFreeze } from '../../../base/records.js'
import { exactJson } from '../../api/codec/exact-json.js'
import { type InterestTerm, termOf } from '../../api/meta/interest.js'
import type { KubeObject } from '../../api/meta/object.js'
import type { ObjectSchema } from '../../api/schema/types.js'
import type { Served } from '../pipeline/request.js'
import { type Form, parseWire, storedText, wireText } from '../resource/wire-form.js'
import type { Evictable } from './decoded-cache.js'
import { metadataIn, throughMetadata, withRevision } from './stored-text.js'

const decoder = new TextDecoder()
const encoder = new TextEncoder()
/** Metadata nearly always ends within this many bytes. */
const headBytes = 16 * 1024
/** More labels and finalizers than this are parsed again each time, so that an item's share of the heap stays small. */
const keptLabelsMax = 32

type Labels = Readonly<Record<string, string>>
const noLabels: Labels = {}

interface Decoded {
  readonly object: KubeObject
  /** Of a custom resource, whose served JSON has the current defaults. */
  json?: string
  views?: Map<string, Served>
}

/** `revision` is the resourceVersion; for a deleted object, that of the deletion. */
export class StoredItem implements Served, Evictable {
  readonly key: string
  readonly namespace: string
  readonly name: string
  readonly revision: number
  wasUsed = false
  readonly #form: Form
  /** A string only in the short-lived result of a write. */
  readonly #value: Uint8Array | string
  #decoded: Decoded | undefined
  #term: InterestTerm | undefined
  #nodeName: string | undefined
  /** Results of a conversion webhook by API version. They cannot be recomputed locally, so they stay. */
  #converted: Map<string, StoredItem> | undefined

  constructor(
    location: { readonly key: string; readonly namespace: string; readonly name: string },
    revision: number,
    value: Uint8Array | string,
    form: Form,
  ) {
    this.key = location.key
    this.namespace = location.namespace
    this.name = location.name
    this.revision = revision
    this.#form = form
    this.#value = value
  }

  get size(): number {
    return this.#value.length
  }

  /** The stored JSON. */
  get text(): string {
    return typeof this.#value === 'string' ? this.#value : decoder.decode(this.#value)
  }

  /** The object in its storage version. It is shared and must not be changed. */
  get object(): KubeObject {
    return this.#decode().object
  }

  get labels(): Labels {
    return this.term.labels ?? noLabels
  }

  /** The metadata that selectors and interests read. */
  get term(): InterestTerm {
    return this.#term ?? this.#readTerm()
  }

  /** A Pod's spec.nodeName. */
  get nodeName(): string {
    if (this.#nodeName !== undefined) return this.#nodeName
    this.#nodeName = detached((this.object as { spec?: { nodeName?: string } }).spec?.nodeName ?? '')
    // Cache the term while the pod is decoded, so that a controller's first list need not parse every pod's metadata.
    if (!this.#term) this.#readTerm()
    return this.#nodeName
  }

  json(): string {
    const { versions } = this.#form
    if (!versions) return withRevision(this.text, this.revision)
    const decoded = this.#decode()
    decoded.json ??= wireText(decoded.object, versions.schemas.get(decoded.object.apiVersion))
    return decoded.json
  }

  metadataJson(): string {
    const head = throughMetadata(this.#head(headBytes)) ?? throughMetadata(this.text)
    return head === undefined ? exactJson(this.object.metadata) : metadataIn(withRevision(head, this.revision))
  }

  /** Whether the object would be stored the same way now. A custom resource's definition may have changed. */
  get isCurrent(): boolean {
    const { versions, schema } = this.#form
    return !versions || (this.object.apiVersion === versions.stored && storedText(this.object, schema) === this.text)
  }

  /** A copy that is decoded again, for use after its definition has changed. */
  renewed(): StoredItem {
    this.release()
    return new StoredItem(this, this.revision, this.#value, this.#form)
  }

  /** The same object at another revision, for a DELETED event. */
  at(revision: number): StoredItem {
    const item = new StoredItem(this, revision, this.#value, this.#form)
    item.#term = this.#term
    item.#nodeName = this.#nodeName
    if (this.#converted) item.#converted = new Map([...this.#converted].map(([version, view]) => [version, view.at(revision)]))
    return item
  }

  /** Whether the object is available in this version without calling a webhook. */
  isIn(apiVersion: string): boolean {
    return this.#converted?.has(apiVersion) === true || this.#apiVersion() === apiVersion
  }

  /** Keeps the result of a conversion webhook. */
  keepView(apiVersion: string, object: KubeObject, schema: ObjectSchema | undefined): void {
    const { freeze, decoded } = this.#form
    const value = encoder.encode(storedText(object, schema))
    this.#converted ??= new Map()
    this.#converted.set(apiVersion, new StoredItem(this, this.revision, value, { schema: undefined, freeze, decoded }))
  }

  /** The object in a version for which isIn() holds. */
  viewIn(apiVersion: string): Served {
    return this.#apiVersion() === apiVersion
      ? this
      : defined(this.#converted?.get(apiVersion), 'items are converted before they are served')
  }

  /** The object in another version. It is converted when read, so that a long list does not hold every converted object. */
  view(apiVersion: string, convert: (object: KubeObject) => KubeObject, schema: ObjectSchema): Served {
    const converted = (): Served => {
      const decoded = this.#decode()
      if (decoded.object.apiVersion === apiVersion) return this
      decoded.views ??= new Map()
      const known = decoded.views.get(apiVersion)
      if (known) return known
      const object = convert(cloneJson(decoded.object))
      const served = serve(this.#form.freeze ? deepFreeze(object) : object, schema)
      decoded.views.set(apiVersion, served)
      return served
    }
    return {
      size: this.size,
      get object() {
        return converted().object
      },
      json: () => converted().json(),
    }
  }

  /** Frees the decoded form of an item that is unlikely to be read again. */
  release(): void {
    this.#form.decoded?.remove(this)
    this.evict()
  }

  evict(): void {
    this.#decoded = undefined
  }

  #readTerm(): InterestTerm {
    const term = termOf(this.#decoded?.object.metadata ?? JSON.parse(this.metadataJson()))
    if (Object.keys(term.labels ?? noLabels).length + (term.finalizers?.length ?? 0) > keptLabelsMax) return term
    this.#term = detached(term)
    return this.#term
  }

  #decode(): Decoded {
    this.wasUsed = this.#decoded !== undefined
    if (this.#decoded) return this.#decoded
    this.#decoded = { object: parseWire(withRevision(this.text, this.revision), this.#form) }
    if (typeof this.#value !== 'string') this.#form.decoded?.add(this)
    return this.#decoded
  }

  #apiVersion(): string {
    return /^{"kind":"[^"]*","apiVersion":"([^"]*)"/.exec(this.#head(512))?.[1] ?? this.object.apiVersion
  }

  #head(bytes: number): string {
    return typeof this.#value === 'string' ? this.#value : decoder.decode(this.#value.subarray(0, bytes))
  }
}

/** A copy with its own strings. In V8 a substring keeps the whole text alive. */
function detached<T>(value: T): T {
  return JSON.parse(JSON.stringify(value))
}

/** A Served of an object that is not in the watch cache. The object must not be changed afterwards. */
export function serve(object: KubeObject, schema?: ObjectSchema): Served {
  let json: string | undefined
  return {
    object,
    json: () => {
      json ??= wireText(object, schema)
      return json
    },
  }
}
