/** Records a server's outgoing messages so that a scenario can repeat them, and drops them while it is muted. It ignores their content. */
import type { ActorContext } from '../../user-actors/types.js'

export interface Copy {
  readonly from: string
  readonly to: string
  readonly method: string
  readonly message: unknown
}

/** A server's last message to each peer. */
export interface Copies {
  readonly latest: readonly Copy[]
  /** `latest` as it was when the server last became the leader: its vote requests. */
  readonly beforeLeading: readonly Copy[]
  /** The time at which the server last became the leader. */
  readonly ledAt: number | undefined
}

export type Muting = 'now' | 'once it leads'

/**
 * Stands between the student's server and the network. The server sends through actor(), and the lab calls announced() whenever the server
 * names a leader. A scenario reads `copies`, repeats them with send(), and calls mute().
 */
export class Outbox {
  readonly #context: ActorContext
  readonly #latest = new Map<string, Copy>()
  #beforeLeading: readonly Copy[] = []
  #ledTerm: number | undefined
  #ledAt: number | undefined
  #muting: Muting | undefined

  constructor(context: ActorContext) {
    this.#context = context
  }

  get copies(): Copies {
    return { latest: [...this.#latest.values()], beforeLeading: this.#beforeLeading, ledAt: this.#ledAt }
  }

  readonly actor: ActorContext['actor'] = (to) => {
    const { actor, name: from } = this.#context
    const ref = actor(to)
    const cast = (method: string, message: unknown): void => {
      const isToPeer = to !== from
      if (isToPeer && this.#muting === 'now') return
      ref.cast(method, message)
      if (isToPeer) this.#latest.set(to, { from, to, method, message: structuredClone(message) })
    }
    return { ...ref, cast } as never
  }

  /** Does nothing unless the server announces itself as the leader, for the first time in this term. */
  announced(term: number, leader: string): void {
    const hasBecomeLeader = leader === this.#context.name && term !== this.#ledTerm
    if (!hasBecomeLeader) return
    this.#ledTerm = term
    this.#ledAt = this.#context.now()
    this.#beforeLeading = this.copies.latest
    if (this.#muting === 'once it leads') this.#muting = 'now'
  }

  /** Drops the messages that the student's code sends to other actors, from `when` on. */
  mute(when: Muting): void {
    this.#muting = when
  }

  send(copies: readonly Copy[]): void {
    for (const { to, method, message } of copies) this.#context.actor(to).cast(method, message)
  }
}
