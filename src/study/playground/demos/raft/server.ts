/** One server: the store's RaftNode, driven through its public interface, and a disk that survives the node's restarts. */
import type { Random } from '../../../../base/random.js'
import type { RaftOptions } from '../../../../store/raft/config.js'
import { createMemoryStorage, type MemoryStorage } from '../../../../store/raft/memory-storage.js'
import { createRaftNode, type RaftNode } from '../../../../store/raft/node.js'
import { confState, type Entry, type Message, type NodeId } from '../../../../store/raft/types.js'

export const nameOf = (id: NodeId): string => `S${id}`

export class Server {
  readonly id: NodeId
  readonly name: string
  readonly disk: MemoryStorage
  /** Undefined while the server is stopped. */
  node: RaftNode | undefined
  readonly #options: RaftOptions
  readonly #random: Random

  constructor(options: RaftOptions, voters: readonly NodeId[], random: Random) {
    this.id = options.id
    this.name = nameOf(options.id)
    this.disk = createMemoryStorage({ members: confState(voters) })
    this.#options = options
    this.#random = random
    this.start()
  }

  get isLeader(): boolean {
    return this.node?.inspect().role === 'leader'
  }

  get term(): number {
    return this.disk.initialState().hardState.term
  }

  get commit(): number {
    return this.disk.initialState().hardState.commit
  }

  get log(): readonly Entry[] {
    return this.disk.entries(1, this.disk.lastIndex() + 1, Number.POSITIVE_INFINITY)
  }

  start(): void {
    this.node = createRaftNode(this.#options, this.disk, this.#random)
  }

  stop(): void {
    this.node = undefined
  }

  /** Runs only this server's clock, until its election timer expires. */
  timeOut(): void {
    if (!this.node) return
    const { electionElapsed, electionTimeout } = this.node.inspect()
    for (let tick = electionElapsed; tick < electionTimeout; tick++) this.node.tick()
  }

  /** Does the work that the node asks for, and returns the messages to send. A write to the disk takes no time. */
  flush(): Message[] {
    const messages: Message[] = []
    while (this.node?.hasReady()) {
      const ready = this.node.ready()
      this.disk.append(ready.entries)
      if (ready.hardState) this.disk.setHardState(ready.hardState)
      messages.push(...ready.messages, ...ready.messagesAfterPersist)
      this.node.advance(ready)
    }
    return messages
  }
}
