/** The demo's workers. They do nothing, except throw an error when the user crashes or breaks them. */
import { sleep } from '../../../../base/clock.js'
import type { Behaviour } from '../../../../kernel/behaviour.js'
import type { Context } from '../../../../kernel/context.js'
import type { Protocol } from '../../../../kernel/protocol.js'

/** Starting and stopping take time, so that their order shows. */
const transitionMs = 120
const brokenLifeMs = 400

export class Workers {
  /** The names of the workers that crash shortly after each start. */
  readonly broken = new Set<string>()
  readonly #contexts = new Map<string, Context>()

  behaviourOf(name: string): Behaviour<Protocol> {
    return {
      role: 'worker',
      init: async (context) => {
        this.#contexts.set(name, context)
        await sleep(context.clock, transitionMs)
        context.clock.after(brokenLifeMs, () => this.broken.has(name) && this.crash(name))
        return { terminate: () => sleep(context.clock, transitionMs) }
      },
    }
  }

  crash(name: string): void {
    this.#contexts.get(name)?.spawn('work', () => Promise.reject(new Error('a bug')))
  }
}
