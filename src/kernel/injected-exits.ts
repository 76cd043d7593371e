/** Decides whether an injected fault explains an actor's exit. Any other crash is a bug or a real failure of the machine. */
import type { FaultSpec } from './faults.js'
import type { ExitReason } from './host.js'

export interface InjectionTarget {
  readonly name: string
  readonly incarnation: object
  /** Undefined for a process, before the launch, and in the simulator. */
  readonly worker: object | undefined
}

export class InjectedExits {
  /** Incarnations and their workers, because a hang or a full heap ends every actor of a shared thread. */
  readonly #hung = new WeakSet<object>()
  readonly #filled = new WeakSet<object>()
  /** Names, because damage to a disk outlasts the fault and the incarnation. */
  readonly #damagedDisks = new Set<string>()

  record({ name, incarnation, worker = incarnation }: InjectionTarget, { layer, type }: FaultSpec): void {
    if (layer === 'disk' && type !== 'slow') this.#damagedDisks.add(name)
    if (layer === 'actor' && type === 'hang') this.#hung.add(incarnation).add(worker)
    if (layer === 'actor' && type === 'out-of-memory') this.#filled.add(incarnation).add(worker)
  }

  /** A disk fault explains only a CodedError, which is thrown on purpose. It does not explain a TypeError or a failed assertion. */
  explains({ name, incarnation, worker = incarnation }: InjectionTarget, { type }: ExitReason, isCodedError: boolean): boolean {
    const isIn = (set: WeakSet<object>): boolean => set.has(incarnation) || set.has(worker)
    // A thread that collects a nearly full heap can look hung.
    if (type === 'hung') return isIn(this.#hung) || isIn(this.#filled)
    if (type === 'out-of-memory') return isIn(this.#filled)
    return type === 'crashed' && isCodedError && this.#damagedDisks.has(name)
  }
}
