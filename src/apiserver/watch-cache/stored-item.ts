/**
 * One object at one revision as everybody reads it: parsed at most once, encoded at most once, and only when somebody
 * asks. The stored value is the wire's JSON without resourceVersion; the served JSON is that text with the revision put
 * in, so a get costs neither a parse nor an encoding. Next: wire-form.ts, resource-cache.ts.
 */
import { parseExact } from '../../api/codec/exact-json.js'
import type { KubeObject } from '../../api/meta/object.js'
import type { ObjectSchema } from '../../api/schema/types.js'
import { defined } from '../../base/assert.js'
import type { Served } from '../pipeline/request.js'
import { deepFreeze, type Form, parseWire, storedText, wireText } from '../resource/wire-form.js'

const decoder = new TextDecoder()
const metadataOpening = '"metadata":{'

/** An object of the store. `revision` is its resourceVersion; for a deleted one that of the deletion. */
export class StoredItem implements Served {
  readonly key: string
  readonly namespace: string
  readonly name: string
  readonly revision: number
  readonly #form: Form
  #bytes: Uint8Array | undefined
  #text: string | undefined
  #object: KubeObject | undefined
  #json: string | undefined
  #views: Map<string, Served> | undefined

  constructor(
    place: { readonly key: string; readonly namespace: string; readonly name: string },
    revision: number,
    value: Uint8Array | string,
    form: Form,
  ) {
    this.key = place.key
    this.namespace = place.namespace
    this.name = place.name
    this.revision = revision
    this.#form = form
    if (typeof value === 'string') this.#text = value
    else this.#bytes = value
  }

  /** The stored JSON. */
  get text(): string {
    if (this.#text === undefined) {
      this.#text = decoder.decode(this.#bytes)
      this.#bytes = undefined
    }
    return this.#text
  }

  /** The object in its storage version, with its resourceVersion. Shared: never to be changed. */
  get object(): KubeObject {
    this.#object ??= parseWire(withRevision(this.text, this.revision), this.#form)
    return this.#object
  }

  readonly json = (): string => {
    const { versions } = this.#form
    this.#json ??= versions ? wireText(this.object, versions.schemas.get(this.object.apiVersion)) : withRevision(this.text, this.revision)
    return this.#json
  }

  /** Whether the object would be stored now as it is: a custom resource's definition may have changed since. */
  get isCurrent(): boolean {
    const { versions, schema } = this.#form
    return !versions || (this.object.apiVersion === versions.stored && storedText(this.object, schema) === this.text)
  }

  /** The same, to be read anew: its definition is another. */
  renewed(): StoredItem {
    return new StoredItem(this, this.revision, this.text, this.#form)
  }

  readonly metadataJson = (): string => {
    const text = this.json()
    const from = text.indexOf(metadataOpening) + metadataOpening.length - 1
    return text.slice(from, endOfObject(text, from))
  }

  /** The same object at another revision: what a watcher is told when it leaves. */
  at(revision: number): StoredItem {
    const item = new StoredItem(this, revision, this.text, this.#form)
    const { versions } = this.#form
    // What somebody else has converted is not asked for again.
    if (versions?.webhook)
      for (const [apiVersion, { object }] of this.#views ?? []) {
        const metadata = { ...object.metadata, resourceVersion: String(revision) }
        item.keepView(apiVersion, { ...object, metadata }, versions.schemas.get(apiVersion))
      }
    return item
  }

  /** Whether the object can be had in this version without asking anybody. */
  isIn(apiVersion: string): boolean {
    return this.object.apiVersion === apiVersion || this.#views?.has(apiVersion) === true
  }

  /** Keeps the object as somebody else has converted it. */
  keepView(apiVersion: string, object: KubeObject, schema: ObjectSchema | undefined): void {
    this.#views ??= new Map()
    this.#views.set(apiVersion, serve(this.#form.freeze ? deepFreeze(object) : object, schema))
  }

  /** The object in a version that isIn(). */
  viewIn(apiVersion: string): Served {
    return this.object.apiVersion === apiVersion ? this : defined(this.#views?.get(apiVersion), 'items are prepared before they are shown')
  }

  /** The object in another version, converted once. */
  view(apiVersion: string, convert: (object: KubeObject) => KubeObject, schema: ObjectSchema): Served {
    const known = this.#views?.get(apiVersion)
    if (known) return known
    const object = convert(structuredClone(this.object))
    const served = serve(this.#form.freeze ? deepFreeze(object) : object, schema)
    this.#views ??= new Map()
    this.#views.set(apiVersion, served)
    return served
  }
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

const uidOpening = '"uid":"'

/** The stored text with the resourceVersion put in: behind the uid, where Kubernetes has it. */
function withRevision(text: string, revision: number): string {
  const opening = text.startsWith('{"kind":"') ? text.indexOf(metadataOpening) : -1
  if (opening < 0) {
    // Not written by this server.
    const object = parseExact(text) as KubeObject
    object.metadata.resourceVersion = String(revision)
    return wireText(object, undefined)
  }
  const start = opening + metadataOpening.length
  // Only names come before the uid; one behind a brace is another object's.
  const uid = text.indexOf(uidOpening, start)
  const end = uid < 0 || text.slice(start, uid).includes('{') ? -1 : text.indexOf('"', uid + uidOpening.length)
  if (end < 0) return `${text.slice(0, start)}"resourceVersion":"${revision}"${text[start] === '}' ? '' : ','}${text.slice(start)}`
  return `${text.slice(0, end + 1)},"resourceVersion":"${revision}"${text.slice(end + 1)}`
}

const [quote, backslash, open, close] = [0x22, 0x5c, 0x7b, 0x7d]

/** Where the object ends that begins at `from`, in well-formed JSON. */
function endOfObject(text: string, from: number): number {
  let depth = 0
  for (let at = from; ; at++) {
    const code = text.charCodeAt(at)
    if (code === quote) {
      do at = text.indexOf('"', at + 1)
      while (isEscaped(text, at))
    } else if (code === open) depth++
    else if (code === close && --depth === 0) return at + 1
  }
}

function isEscaped(text: string, at: number): boolean {
  let slashes = 0
  while (text.charCodeAt(at - 1 - slashes) === backslash) slashes++
  return slashes % 2 === 1
}
