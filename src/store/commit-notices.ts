/**
 * After a commit, Raft's leader sends each follower an empty append with the new commit index, and the follower responds. That is a third of
 * a write's messages, and only a follower with clients needs it at once. For the others the notice is held until the next message to them
 * or the next tick. A later append has the commit index too, and so replaces it.
 *
 * Raft is safe under any delay. Reads stay linearizable, because a follower serves one only when it has applied the leader's read index.
 */
import type { Peers } from './peers.js'
import type { Append, Message } from './raft/types.js'
import { ordinalOf } from './repair/member-id.js'

interface Follower {
  /** Whether its last cast said that a watch, a write or a read waits for it. */
  hasClients: boolean
  /** The commit index of the last append for it. */
  commit: number
  held: Append | undefined
}

export class CommitNotices {
  readonly #peers: Pick<Peers, 'send'>
  readonly #followers = new Map<number, Follower>()

  constructor(peers: Pick<Peers, 'send'>) {
    this.#peers = peers
  }

  /** Takes each of Raft's messages, in order. */
  send(message: Message): void {
    const follower = this.#followerAt(ordinalOf(message.to))
    if (message.type !== 'append') {
      this.#release(follower)
      this.#peers.send(message.to, message)
      return
    }
    // Other empty appends look for lost entries, and must not wait.
    const isNotice = message.entries.length === 0 && message.commit > follower.commit
    follower.commit = message.commit
    follower.held = message
    if (!isNotice || follower.hasClients) this.#release(follower)
  }

  /** Call it for each cast from a peer. */
  setHasClients(ordinal: number, hasClients: boolean): void {
    const follower = this.#followerAt(ordinal)
    follower.hasClients = hasClients
    if (hasClients) this.#release(follower)
  }

  tick(): void {
    for (const follower of this.#followers.values()) this.#release(follower)
  }

  #release(follower: Follower): void {
    if (follower.held) this.#peers.send(follower.held.to, follower.held)
    follower.held = undefined
  }

  #followerAt(ordinal: number): Follower {
    const follower = this.#followers.get(ordinal) ?? { hasClients: false, commit: 0, held: undefined }
    this.#followers.set(ordinal, follower)
    return follower
  }
}
