/** Tracks a replica's current leader and how long it has had none, and notifies listeners of changes. */
import { noNode } from './raft/types.js'

export class Leadership {
  readonly #monotonic: () => number
  readonly #listeners = new Set<() => void>()
  /** The current leader, which may be this replica. noNode if unknown. */
  leader = noNode
  #leaderlessSince: number

  constructor(monotonic: () => number) {
    this.#monotonic = monotonic
    this.#leaderlessSince = monotonic()
  }

  /** Sets the leader and returns whether it changed. Listeners are not called until announce(). */
  follow(leader: number): boolean {
    if (leader === this.leader) return false
    this.leader = leader
    this.#leaderlessSince = this.#monotonic()
    return true
  }

  /** How long no leader has been known, or 0 if one is. */
  leaderlessMs(): number {
    return this.leader === noNode ? this.#monotonic() - this.#leaderlessSince : 0
  }

  onChange(listener: () => void): { cancel(): void } {
    this.#listeners.add(listener)
    return { cancel: () => void this.#listeners.delete(listener) }
  }

  announce(): void {
    for (const listener of [...this.#listeners]) listener()
  }
}
