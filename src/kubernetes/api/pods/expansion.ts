/** Expands $(VAR) references in a container's variables, command and arguments (third_party/forked/golang/expansion). */
import { ConfigError } from './config-error.js'

/** Linux starts no program whose arguments and environment are larger than 6 MiB. */
const containerCharactersMax = 6 * 2 ** 20
const podCharactersMax = 64 * 2 ** 20
/** What a variable takes beside its name and value. */
const variableOverhead = 32

/**
 * Builds the texts of one container within a limit. Without it, 30 variables that each name the previous one twice need a gigabyte.
 * Each method throws a ConfigError at the limit.
 */
export class Expansion {
  readonly #charactersMax: number
  #characters = 0

  /** The pod's containers may start together, so each gets a share of the pod's limit. */
  constructor(containers = 1) {
    this.#charactersMax = Math.min(containerCharactersMax, Math.floor(podCharactersMax / containers))
  }

  /** Replaces each $(VAR) that has a value, and `$$` with `$`. */
  expand(text: string, values: ReadonlyMap<string, string>): string {
    const [head, tail] = splitAfterReferences(text)
    const expanded = head.replace(reference, (whole, name: string | undefined) => {
      const value = name === undefined ? undefined : values.get(name)
      this.#count(value?.length ?? 0)
      return name === undefined ? '$' : (value ?? whole)
    })
    return expanded + tail.replaceAll('$$', () => '$')
  }

  /** Counts a variable whose value comes from elsewhere than the container's own text. */
  countVariable(name: string, value: string): void {
    this.#count(name.length + value.length + variableOverhead)
  }

  #count(characters: number): void {
    this.#characters += characters
    if (this.#characters > this.#charactersMax)
      throw new ConfigError(`the container's environment and arguments expand to more than ${this.#charactersMax} characters`)
  }
}

const reference = /\$\$|\$\(([^)]*)\)/g

/** No reference ends after the last ")". Searching there would read the rest of the text again for each "$(". */
function splitAfterReferences(text: string): [head: string, tail: string] {
  const end = text.lastIndexOf(')') + 1
  return [text.slice(0, end), text.slice(end)]
}

/** Returns the names of the variables that the text refers to. */
export function referencesIn(text: string): string[] {
  const [head] = splitAfterReferences(text)
  return [...head.matchAll(reference)].flatMap(([, name]) => name || [])
}
