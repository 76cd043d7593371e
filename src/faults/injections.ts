/** Tracks individual faults that are injected outside a plan, as by `cluster.chaos.inject`. */
import { CodedError, codeOf } from '../base/errors.js'
import type { Random } from '../base/random.js'
import { faultCatalog } from './catalog.js'
import type { FaultTarget } from './fault-target.js'
import { type Injection, inject } from './injection.js'

export class Injections {
  readonly #cluster: FaultTarget
  readonly #random: Random
  readonly #live = new Map<string, Injection>()
  #count = 0

  constructor(cluster: FaultTarget, random: Random) {
    this.#cluster = cluster
    this.#random = random
  }

  async add(fault: Injection['fault']): Promise<Injection> {
    const id = `fault-${++this.#count}`
    const injection = await inject(this.#cluster, fault, { id, random: this.#random.fork(id) })
    if (faultCatalog[fault.type].lasts) this.#live.set(id, injection)
    // Remove a one-shot fault at once, so that the next incarnation does not get it. Do not wait, because a restart storm takes time.
    else injection.heal().catch(() => {})
    return injection
  }

  list(): Pick<Injection, 'id' | 'fault' | 'actors'>[] {
    return [...this.#live.values()].map(({ id, fault, actors }) => ({ id, fault, actors }))
  }

  /** Throws code 'NoSuchFault'. */
  async heal(id: string): Promise<number> {
    const injection = this.#live.get(id)
    if (!injection) throw new CodedError('NoSuchFault', `Cannot heal "${id}": no active fault has this id`)
    this.#live.delete(id)
    return injection.heal()
  }

  /** Resolves with the ids of the healed faults. */
  async healAll(): Promise<string[]> {
    const ids = [...this.#live.keys()]
    // A fault that was interrupted is healed all the same.
    const unlessInterrupted = (error: unknown) => (codeOf(error) === 'InjectionFailed' ? 0 : Promise.reject(error))
    await Promise.all(ids.map((id) => this.heal(id).catch(unlessInterrupted)))
    return ids
  }
}
