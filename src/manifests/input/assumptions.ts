/** Collects what a check assumes, with one sentence for each kind of assumption. */

const namedMax = 8

export class Assumptions {
  readonly #subjects = new Map<string, Set<string>>()

  /** The subjects of one sentence share a line, as in "These are made elsewhere: Secret shop/db, Secret shop/tls." */
  add(sentence: string, subject?: string): void {
    const subjects = this.#subjects.get(sentence) ?? new Set()
    this.#subjects.set(sentence, subject === undefined ? subjects : subjects.add(subject))
  }

  lines(): string[] {
    return [...this.#subjects].map(([sentence, subjects]) => {
      const more = subjects.size > namedMax ? ` and ${subjects.size - namedMax} more` : ''
      return subjects.size === 0 ? `${sentence}.` : `${sentence}: ${[...subjects].slice(0, namedMax).join(', ')}${more}.`
    })
  }
}
