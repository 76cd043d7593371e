/** The checkpoints of `troupe checkpoint` and of HTTP clients. */
import { CodedError } from '../../../base/errors.js'
import type { Checkpoint } from '../handle/types.js'

/** Each holds a copy of all objects. */
const checkpointsMax = 32

export class NamedCheckpoints {
  readonly #saved = new Map<string, Checkpoint>()

  async save(name: string, take: () => Promise<Checkpoint>): Promise<Checkpoint> {
    const checkpoint = await take()
    if (!this.#saved.has(name) && this.#saved.size >= checkpointsMax)
      throw new CodedError('InvalidOption', `Cannot keep more than ${checkpointsMax} checkpoints; reuse a name`)
    this.#saved.set(name, checkpoint)
    return checkpoint
  }

  /** No name means the state after start. */
  get(name: string | undefined): Checkpoint | undefined {
    if (name === undefined) return undefined
    if (this.#saved.has(name)) return this.#saved.get(name)
    const names = [...this.#saved.keys()].join(', ') || 'none'
    throw new CodedError('InvalidOption', `Cannot reset to "${name}": no checkpoint has this name; there are: ${names}`)
  }
}
