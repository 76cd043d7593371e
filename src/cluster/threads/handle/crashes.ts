/** The crashes that no kill or injected fault caused. A restart recovers from them, so only this record shows that they happened. */
import { refusedStatusOf } from '../../../base/crash-report.js'
import type { LogRecord } from '../../../base/log.js'
import { isUnexpected } from '../../../kernel/host.js'
import type { SupervisionEvent } from '../../../kernel/supervision/supervisor.js'
import { appendToCrashLog } from './drivers/crash-log.js'

export interface ActorCrash {
  /** The actor's name, or `runtime-server` for the process that runs the containers. */
  readonly actor: string
  /** Milliseconds since 1970. */
  readonly at: number
  /** With `status-refused` the actor goes on: it is a controller or the scheduler, and wrote a status which the API server found invalid. */
  readonly type: 'crashed' | 'hung' | 'out-of-memory' | 'status-refused'
  /** The error's message. */
  readonly message: string
  /** The stack trace, if there is one. */
  readonly stack?: string
}

const crashesMax = 100

export class Crashes {
  readonly #recent: ActorCrash[] = []

  /** Records the event if it is such a crash. */
  observe({ type, name, at, reason }: SupervisionEvent): void {
    if (type !== 'ended' || !reason || !isUnexpected(reason)) return
    const { message, stack } = reason
    const crashType = reason.type === 'hung' || reason.type === 'out-of-memory' ? reason.type : 'crashed'
    this.add({ actor: name, at, type: crashType, message, ...(stack ? { stack } : {}) })
  }

  /** Records a refused status, but not the retries of its write. */
  observeLog(record: LogRecord): void {
    const refused = refusedStatusOf(record)
    if (refused && !this.#recent.some(({ actor, message }) => actor === refused.actor && message === refused.message)) this.add(refused)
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
