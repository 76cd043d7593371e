/** The crashes that no kill or injected fault caused. A restart recovers from them, so only this record shows that they happened. */
import type { SupervisionEvent } from '../../kernel/supervision/supervisor.js'
import { appendToCrashLog } from './drivers/crash-log.js'

export interface ActorCrash {
  /** The actor's name, or `runtime-server` for the process that runs the containers. */
  readonly actor: string
  /** Milliseconds since 1970. */
  readonly at: number
  readonly type: 'crashed' | 'hung' | 'out-of-memory'
  readonly message: string
  readonly stack?: string
}

const crashesMax = 100

export class Crashes {
  readonly #recent: ActorCrash[] = []

  /** Records the event if it is such a crash. */
  observe({ type, name, at, reason }: SupervisionEvent): void {
    if (type !== 'ended' || !reason || reason.injected || reason.type === 'shutdown') return
    if (reason.type === 'killed' && !reason.stack) return
    const { message, stack } = reason
    this.add({ actor: name, at, type: reason.type === 'killed' ? 'crashed' : reason.type, message, ...(stack ? { stack } : {}) })
  }

  add(crash: ActorCrash): void {
    if (this.#recent.push(crash) > crashesMax) this.#recent.shift()
    appendToCrashLog(crash)
  }

  /** Oldest first. */
  list(): ActorCrash[] {
    return [...this.#recent]
  }
}
