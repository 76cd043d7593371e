/** Keeps the values of Secrets out of reports: in the Secrets themselves, and wherever the operator copied or printed them. */
import type { KubeObject } from '../api/meta/object.js'
import { textOfBase64 } from '../base/bytes.js'
import type { Evidence } from './types.js'

/** Shorter values, such as "admin" or "5432", would garble unrelated text. They are masked only in the Secret. */
const lengthMin = 6
const hidden = '<secret>'
const isSecretField = (object: string, path: string): boolean =>
  object.startsWith('Secret ') && /^(data|metadata\.annotations)\./.test(path)

export class SecretValues {
  readonly #values = new Set<string>()

  learn({ apiVersion, kind, data }: KubeObject): void {
    if (apiVersion !== 'v1' || kind !== 'Secret') return
    for (const encoded of Object.values<string>(Object(data))) {
      const text = textOfBase64(encoded ?? '').trim()
      // Output is kept line by line, and a compared value is JSON text.
      const forms = [text, ...text.split(/\r?\n/)].filter(({ length }) => length >= lengthMin)
      for (const form of forms) this.#values.add(form).add(JSON.stringify(form).slice(1, -1))
      if (text.length >= lengthMin) this.#values.add(encoded)
    }
  }

  mask(text: string): string {
    const found = [...this.#values].filter((value) => text.includes(value)).sort((a, b) => b.length - a.length)
    return found.reduce((masked, value) => masked.replaceAll(value, hidden), text)
  }

  maskEvidence({ differences, failures, causes, timeline, output }: Evidence): Evidence {
    return {
      differences: differences.map((difference) => ({
        ...difference,
        fields: difference.fields.map(({ path, expected, actual }) => {
          const mask = (value: string): string => (isSecretField(difference.object, path) ? `"${hidden}"` : this.mask(value))
          return { path, ...(expected && { expected: mask(expected) }), ...(actual && { actual: mask(actual) }) }
        }),
      })),
      failures: failures.map((failure) => ({ ...failure, message: this.mask(failure.message) })),
      ...(causes && {
        causes: JSON.parse(JSON.stringify(causes), (_key, value) => (typeof value === 'string' ? this.mask(value) : value)),
      }),
      timeline: timeline.map((entry) => ({ ...entry, message: this.mask(entry.message) })),
      output: output.map((line) => this.mask(line)),
    }
  }
}
