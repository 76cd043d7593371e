/**
 * The masking step for every report, diagnostic and error that quotes a cluster. It keeps the values of Secrets out of them, wherever a
 * program copied or printed one. docs/reference/failure-reports.md lists the texts that pass through it.
 */

import { textOfBase64 } from '../../base/bytes.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { credentialsIn, inCredential, isCredentialKey, looksGenerated } from './masking/credentials.js'
import { decodingsOf, type Span } from './masking/decodings.js'
import { PublicNames } from './masking/public-names.js'
import { maskFields, secretMark } from './masking/report-fields.js'
import { ValueIndex } from './masking/value-index.js'

/** One value of one version of a Secret. */
export interface SecretEntry {
  /** NAMESPACE/NAME. */
  readonly secret: string
  readonly key: string
  readonly value: string
  readonly isBase64: boolean
}

/** Above either limit, values are forgotten until a quarter of both is free: first those that no Secret has now, and then the largest. */
const limits = { entries: 50_000, characters: 32 * 2 ** 20 }
/** Larger values are masked as a whole and line by line, but are not searched for passwords. */
const searchedLengthMax = 256 * 1024

/** Whether a value could be an ordinary part of an object's name, where it then stays readable. Other values are masked even in a name. */
const mayBeInName = (value: string, isCredential: boolean): boolean =>
  /^[A-Za-z][a-z]{0,15}$/.test(value) || (!isCredential && /^[\w.-]+$/.test(value))
/** Whether a value is not secret: the product in a Service Binding ("type: postgresql"), or the namespace or public id of a token. */
const isPublic = (key: string, value: string): boolean =>
  (['type', 'provider'].includes(key) && /^[a-z]{1,16}$/.test(value)) ||
  (['namespace', 'token-id'].includes(key) && /^[a-z\d-]{1,63}$/.test(value))
/** Whether a line of a file is too generic to mask, because it occurs in many other texts, such as "metadata:" or "enabled: true". */
const isBareLine = (line: string): boolean => /^"?[\w.-]+"?(?::|: [[{|>]-?|\s*[:=]\s*(?:true|false|null),?)$/.test(line)

export class SecretValues {
  readonly names = new PublicNames()
  /** All known values, each with the number of the last version of its Secret that had it. */
  readonly #entries = new Map<string, SecretEntry & { readonly version: number }>()
  /** The number of the current version of each Secret that exists. The numbers come from `#lastVersion`, and are not resourceVersions. */
  readonly #versions = new Map<string, number>()
  #lastVersion = 0
  #characters = 0
  #index = new ValueIndex()
  /** Most runs have no report, so values are indexed only when a text is masked. */
  #unindexed: SecretEntry[] = []

  get isEmpty(): boolean {
    return this.#entries.size === 0
  }

  /** Learns the names in any object and the values of a Secret, even an invalid one. The values of earlier versions are still masked. */
  learn(object: KubeObject): void {
    const { apiVersion, kind, metadata, data, stringData } = object
    this.names.learn(object)
    if (apiVersion !== 'v1' || kind !== 'Secret') return
    const secret = `${metadata?.namespace}/${metadata?.name}`
    this.#versions.set(secret, ++this.#lastVersion)
    for (const values of [data, stringData])
      for (const [key, value] of Object.entries(typeof values === 'object' ? (values ?? {}) : {}))
        this.add({ secret, key, value: typeof value === 'object' ? JSON.stringify(value) : String(value), isBase64: values === data })
  }

  /** Records that the Secret NAMESPACE/NAME was deleted. Its values are still masked, but are the first to be forgotten at the limits. */
  noteDeletion(secret: string): void {
    this.#versions.delete(secret)
  }

  add(entry: SecretEntry): void {
    const id = `${entry.secret} ${entry.key} ${entry.value}`
    if (!this.#entries.delete(id)) {
      this.#unindexed.push(entry)
      this.#characters += entry.value.length
    }
    this.#entries.set(id, { ...entry, version: this.#versions.get(entry.secret) ?? 0 })
    if (this.#entries.size > limits.entries || this.#characters > limits.characters) this.#forgetSome()
  }

  /** Returns all known values, so that another process can mask the report that it writes. */
  entries(): SecretEntry[] {
    return [...this.#entries.values()]
  }

  /** Replaces the values of Secrets in a text with "<secret>". Set `isOnlyNames` if the text holds nothing but names and keywords. */
  mask(text: string, isOnlyNames = false): string {
    if (this.isEmpty) return text
    for (const entry of this.#unindexed.splice(0)) addTo(this.#index, entry)
    // Values can overlap, so all are located before any is replaced.
    const spans = decodingsOf(text).flatMap((decoded) =>
      this.#index.find(decoded.text).flatMap(({ start, end, isWhole, sparesNames }): Span[] => {
        const isSpared = isOnlyNames ? sparesNames || !isWhole : (sparesNames || !isWhole) && this.names.covers(decoded.text, start, end)
        return isSpared ? [] : [decoded.sourceOf({ start, end })]
      }),
    )
    let masked = ''
    let done = 0
    for (const { start, end } of spans.sort((a, b) => a.start - b.start)) {
      if (start >= done) masked += text.slice(done, start) + secretMark
      done = Math.max(done, end)
    }
    return masked + text.slice(done)
  }

  /** Masks the texts in a result, which is plain data. Names, keywords, ids and plans are kept. */
  maskData<T>(data: T): T {
    return this.isEmpty ? data : (maskFields(data, this) as T)
  }

  /**
   * Masks the fields that a test runner prints of an error and its causes. The error is changed in place, so it keeps its class and code.
   */
  maskError<T>(error: T): T {
    const errors = new Set<unknown>([error])
    for (const one of errors) {
      if (typeof one !== 'object' || one === null) continue
      for (const field of ['stack', 'message', 'details', 'status']) {
        const value = Reflect.get(one, field)
        const masked = typeof value === 'string' ? this.mask(value) : this.maskData(value)
        if (!Object.is(masked, value)) Reflect.set(one, field, masked)
      }
      errors.add(Reflect.get(one, 'cause'))
    }
    return error
  }

  #forgetSome(): void {
    const all = [...this.#entries]
    const isCurrent = ([, { secret, version }]: (typeof all)[number]): boolean => this.#versions.get(secret) === version
    const current = all.filter(isCurrent).sort(([, a], [, b]) => b.value.length - a.value.length)
    for (const [id, { value }] of [...all.filter((one) => !isCurrent(one)), ...current]) {
      if (this.#entries.size <= limits.entries * 0.75 && this.#characters <= limits.characters * 0.75) break
      this.#entries.delete(id)
      this.#characters -= value.length
    }
    this.#index = new ValueIndex()
    this.#unindexed = this.entries()
  }
}

function addTo(index: ValueIndex, { key, value, isBase64 }: SecretEntry): void {
  const text = (isBase64 ? textOf(value) : value).trim()
  if (isPublic(key, text)) return
  const add = (one: string, isCredential: boolean): void => index.add(one, { isCredential, sparesNames: mayBeInName(one, isCredential) })
  const isBinary = text.includes('\ufffd')
  // Also index the base64 form of binary and short values. mask() decodes base64, but recovers only readable text of some length.
  if (isBase64 && (isBinary || value.length <= 256)) index.add(value, { isCredential: false, sparesNames: false })
  if (isBinary && text.length > searchedLengthMax) return
  const isCredential = isCredentialKey(key) || looksGenerated(text)
  add(text, isCredential)
  // Each line of a value is indexed too, because logs are often masked line by line.
  for (const line of text.includes('\n') ? text.split('\n').map((one) => one.trim()) : []) if (!isBareLine(line)) add(line, isCredential)
  if (text.length > searchedLengthMax) return
  for (const credential of [...credentialsIn(text), ...inCredential(text).filter((one) => one !== text)]) add(credential, true)
}

/** Decodes base64. Invalid base64 is returned as it is, because a manifest can have a plain value in `data` by mistake. */
function textOf(base64: string): string {
  try {
    return textOfBase64(base64)
  } catch {
    return base64
  }
}
