/** Follows the timers of a cluster at rest, to tell when a restart would only bring forward what a timer was going to do. */
import type { ActorTask } from './tasks.js'

/** A timer that is due within this time may be a poll. A later one is a deadline or a resync, unless it ends a back-off. */
const pollMsMax = 30_000

/** A restart ends a kubelet's back-offs, and the scheduler's wait for a pod's volumes. Neither reports them as retries. */
const forgetfulRoles = ['kubelet', 'scheduler']

export interface RestTimer {
  readonly actor: string
  readonly what: string
  readonly dueAt: number
  /** Whether it may be a poll or a retry that has not seen the latest write. A restart would do its work at once. */
  readonly isOwed: boolean
}

export class RestTimers {
  /** When each timer is first due after the latest write. */
  readonly #firstDueAt = new Map<string, number>()

  /** Call it after a write, which every timer then has to see. */
  forget(): void {
    this.#firstDueAt.clear()
  }

  update(tasks: readonly ActorTask[], now: number): RestTimer[] {
    return tasks.map(({ actor, role, kind, what, isRetry, inMs = 0 }) => {
      const name = `${actor}: ${what}`
      const dueAt = now + inMs
      const firstDueAt = Math.min(dueAt, this.#firstDueAt.get(name) ?? dueAt)
      this.#firstDueAt.set(name, firstDueAt)
      const isBackOff = isRetry === true || (kind === 'timer' && forgetfulRoles.includes(role))
      return { actor, what, dueAt, isOwed: firstDueAt >= now && (isBackOff || inMs <= pollMsMax) }
    })
  }
}
