/** Keeps the values of Secrets out of reports: in the Secrets themselves, and wherever a program copied or printed them. */
import type { KubeObject } from '../api/meta/object.js'
import { textOfBase64 } from '../base/bytes.js'
import { PublicNames } from './public-names.js'

/** Shorter values, such as "admin" or "5432", would garble unrelated text. They are masked only in the Secret. */
const lengthMin = 6
export const secretMark = '<secret>'
/** Other values are masked even inside a name. */
const mayBeInName = (key: string, value: string): boolean =>
  /^[A-Za-z][a-z]{0,15}$/.test(value) ||
  (/^[\w.-]+$/.test(value) && !/(pass(word|wd|phrase)?|pwd?|token|key|secret|cookie|credentials?)$/i.test(key))
/** The Service Binding specification has a Secret name its product, as in "type: postgresql". */
const isProductName = (key: string, value: string): boolean => ['type', 'provider'].includes(key) && /^[a-z]{1,16}$/.test(value)

export class SecretValues {
  /** To whether names that contain the value stay readable. */
  readonly #values = new Map<string, boolean>()
  readonly #names = new PublicNames()

  learn(object: KubeObject): void {
    const { apiVersion, kind, data } = object
    this.#names.learn(object)
    if (apiVersion !== 'v1' || kind !== 'Secret') return
    for (const [key, encoded] of Object.entries<string>(Object(data))) {
      const text = textOfBase64(encoded ?? '').trim()
      if (isProductName(key, text)) continue
      // Output is kept line by line, and a compared value is JSON text.
      const forms = [text, ...text.split(/\r?\n/)].filter(({ length }) => length >= lengthMin)
      for (const form of forms.flatMap((one) => [one, JSON.stringify(one).slice(1, -1)]))
        this.#values.set(form, this.#values.get(form) !== false && mayBeInName(key, form))
      if (text.length >= lengthMin) this.#values.set(encoded, false)
    }
  }

  /** Whether this is the name of an object, a type or a namespace. */
  isName(word: string): boolean {
    return this.#names.has(word)
  }

  /** `isOnlyNames` says that the text holds nothing but names and keywords. */
  mask(text: string, isOnlyNames = false): string {
    // Values can overlap, so all are located before any is replaced.
    const ranges: [number, number][] = []
    for (const [value, sparesNames] of this.#values)
      for (let at = text.indexOf(value); at >= 0; at = text.indexOf(value, at + 1))
        if (!sparesNames || !(isOnlyNames || this.#names.covers(text, at, at + value.length))) ranges.push([at, at + value.length])
    let [masked, done] = ['', 0]
    for (const [start, end] of ranges.sort(([a], [b]) => a - b)) {
      if (start >= done) masked += text.slice(done, start) + secretMark
      done = Math.max(done, end)
    }
    return masked + text.slice(done)
  }
}
