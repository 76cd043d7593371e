/** Keeps the values of Secrets out of reports: in the Secrets themselves, and wherever the operator copied or printed them. */
import type { KubeObject } from '../api/meta/object.js'
import { textOfBase64 } from '../base/bytes.js'
import { PublicNames } from './public-names.js'
import type { Evidence } from './types.js'

/** Shorter values, such as "admin" or "5432", would garble unrelated text. They are masked only in the Secret. */
const lengthMin = 6
const hidden = '<secret>'
const isSecretField = (object: string, path: string): boolean =>
  object.startsWith('Secret ') && /^(data|metadata\.annotations)\./.test(path)
/** Other values are masked even inside a name. */
const mayBeInName = (key: string, value: string): boolean =>
  /^[A-Za-z][a-z]{0,15}$/.test(value) ||
  (/^[\w.-]+$/.test(value) && !/(pass(word|wd|phrase)?|pwd?|token|key|secret|cookie|credentials?)$/i.test(key))
/** The Service Binding specification has a Secret name its product, as in "type: postgresql". */
const isProductName = (key: string, value: string): boolean => ['type', 'provider'].includes(key) && /^[a-z]{1,16}$/.test(value)
const namePath = /(\.(name|namespace|kind|instance)|Name)$/
/** The other fields of an Explanation hold names and keywords. */
const causeTexts = ['message', 'reason', 'value']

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

  mask(text: string): string {
    return this.#mask(text, false)
  }

  /** Values can overlap, so all are located before any is replaced. */
  #mask(text: string, isOnlyNames: boolean): string {
    const ranges: [number, number][] = []
    for (const [value, sparesNames] of this.#values)
      for (let at = text.indexOf(value); at >= 0; at = text.indexOf(value, at + 1))
        if (!sparesNames || !(isOnlyNames || this.#names.covers(text, at, at + value.length))) ranges.push([at, at + value.length])
    let [masked, done] = ['', 0]
    for (const [start, end] of ranges.sort(([a], [b]) => a - b)) {
      if (start >= done) masked += text.slice(done, start) + hidden
      done = Math.max(done, end)
    }
    return masked + text.slice(done)
  }

  maskEvidence({ differences, failures, causes, timeline, output }: Evidence): Evidence {
    return {
      differences: differences.map((difference) => ({
        ...difference,
        fields: difference.fields.map(({ path, expected, actual }) => {
          const mask = (value: string): string =>
            isSecretField(difference.object, path)
              ? `"${hidden}"`
              : this.#mask(value, namePath.test(path) && this.#names.has(value.slice(1, -1)))
          return { path, ...(expected && { expected: mask(expected) }), ...(actual && { actual: mask(actual) }) }
        }),
      })),
      failures: failures.map((failure) => ({ ...failure, message: this.mask(failure.message) })),
      ...(causes && {
        causes: JSON.parse(JSON.stringify(causes), (key, value) =>
          typeof value === 'string' ? this.#mask(value, !causeTexts.includes(key)) : value,
        ),
      }),
      timeline: timeline.map((entry) => ({
        ...entry,
        ...(entry.subject && { subject: this.#mask(entry.subject, true) }),
        message: this.#mask(entry.message, entry.kind === 'request'),
      })),
      output: output.map((line) => this.mask(line)),
    }
  }
}
