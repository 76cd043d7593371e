/** Feeds the controller's cache from the API server. Each kind has its own watch, which can stall and skip revisions. */
import { codeOf } from '../../../base/errors.js'
import type { ActorContext } from '../../user-actors/types.js'
import { longMs } from '../long-wait.js'
import { type ApiObject, type Kind, kinds, type Objects } from './objects.js'

export const requestTimeoutMs = 500

/** The initial content of a cache. Each list request starts a new session, and the cache ignores updates from earlier sessions. */
export interface Listing {
  readonly session: number
  readonly objects: Objects
}

export interface CacheUpdate {
  readonly kind: Kind
  readonly objects: readonly ApiObject[]
  readonly session: number
}

interface Watch {
  readonly kind: Kind
  readonly session: number
  /** The revision that the cache has. */
  revision: number
  isBusy: boolean
}

export class Watches {
  readonly #context: ActorContext
  readonly #history: readonly Objects[]
  readonly #stalledUntil = { Database: 0, Volume: 0, Pod: 0 }
  #watches: Watch[] = []
  #session = 0
  #hadLongStall = false

  constructor(context: ActorContext, history: readonly Objects[]) {
    this.#context = context
    this.#history = history
  }

  /** When the last stall ends. */
  get resumeAt(): number {
    return Math.max(...Object.values(this.#stalledUntil))
  }

  /**
   * Pauses the watches of these kinds. At most one stall in a run lasts longer than the controller has to converge, so that a controller
   * cannot cope with a stale cache just by waiting.
   */
  stall(stalled: readonly Kind[]): void {
    const { random, now } = this.#context
    const isLong = !this.#hadLongStall && random.chance(0.04)
    this.#hadLongStall ||= isLong
    const until = now() + (isLong ? longMs : random.pick([400, 1_200]))
    for (const kind of stalled) this.#stalledUntil[kind] = Math.max(until, this.#stalledUntil[kind])
  }

  /** Makes the stalls that are under way last for at least `ms` more. */
  prolong(ms: number): void {
    const now = this.#context.now()
    for (const kind of kinds) if (this.#stalledUntil[kind] > now) this.#stalledUntil[kind] = Math.max(now + ms, this.#stalledUntil[kind])
  }

  /** Starts a new session. With `mayBeOld`, each kind is listed at the latest revision or at one of two earlier revisions. */
  list(mayBeOld: boolean): Listing {
    const { random } = this.#context
    const latest = this.#history.length - 1
    // Prefer a revision at which a Database changed, or the revision just before it.
    const past = random.pick([
      random.between(0, latest),
      ...this.#unseen({ kind: 'Database', revision: 0 }).map((one) => one - random.below(2)),
    ])
    const revisions = mayBeOld ? [latest, latest, past, past, random.between(past, latest)] : [latest]
    const session = ++this.#session
    this.#watches = kinds.map((kind) => ({ kind, session, revision: random.pick(revisions), isBusy: false }))
    for (const { kind, revision } of this.#watches) if (revision < latest) this.stall([kind])
    this.notify()
    const lists = this.#watches.map(({ kind, revision }) => [kind, this.#at(revision, kind)])
    return { session, objects: Object.fromEntries(lists) }
  }

  notify(): void {
    for (const watch of this.#watches) if (!watch.isBusy && this.#unseen(watch).length > 0) void this.#catchUp(watch)
  }

  #at(revision: number, kind: Kind): readonly ApiObject[] {
    return (this.#history[revision] as Objects)[kind]
  }

  /** Returns the revisions after `revision` that changed an object of this kind. */
  #unseen({ kind, revision }: Pick<Watch, 'kind' | 'revision'>): number[] {
    return [...this.#history.keys()].filter((one) => one > revision && this.#at(one, kind) !== this.#at(one - 1, kind))
  }

  async #catchUp(watch: Watch): Promise<void> {
    const { random, now, sleep } = this.#context
    let skips = false
    watch.isBusy = true
    while (this.#watches.includes(watch) && this.#unseen(watch).length > 0) {
      const stallMs = this.#stalledUntil[watch.kind] - now()
      if (stallMs > 0) skips = random.chance(0.6)
      await (stallMs > 0 ? sleep(stallMs) : this.#send(watch, this.#unseen(watch).at(skips ? -1 : 0) as number))
    }
    watch.isBusy = false
  }

  /** Repeats an update until it is acknowledged. A controller that has crashed starts a new session. */
  async #send(watch: Watch, revision: number): Promise<void> {
    const { kind, session } = watch
    const update: CacheUpdate = { kind, objects: this.#at(revision, kind), session }
    while (watch.revision < revision && this.#watches.includes(watch))
      try {
        await this.#context.actor('controller').call('watch', update, { timeoutMs: requestTimeoutMs })
        watch.revision = revision
      } catch (error) {
        if (codeOf(error) !== 'DeadlineExceeded') this.#watches = this.#watches.filter((one) => one !== watch)
      }
  }
}
