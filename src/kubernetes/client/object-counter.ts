import type { KubeObject } from '../api/meta/object.js'
import { isToolConfiguration } from './foreign-files.js'

/**
 * Counts the objects of one input, which can have many files. The reader calls add() after each document that it has parsed, so an input
 * with too many objects is refused without parsing the rest.
 */
export class ObjectCounter {
  readonly #check: (found: number) => void
  #found: number

  /** `check` receives the number of objects found so far, and throws if they are too many. */
  constructor(check: (found: number) => void, found = 0) {
    this.#check = check
    this.#found = found
  }

  /** Another tool's configuration does not count, because the reader may skip its file. */
  add(objects: readonly KubeObject[]): void {
    this.#found += objects.filter((object) => !isToolConfiguration(object)).length
    this.#check(this.#found)
  }

  /** Returns a counter that starts at this one's count, and leaves it unchanged. */
  copy(): ObjectCounter {
    return new ObjectCounter(this.#check, this.#found)
  }
}
