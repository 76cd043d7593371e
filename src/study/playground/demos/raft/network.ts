/** The messages in flight between the servers, and the partition. */
import type { Random } from '../../../../base/random.js'
import type { Message, NodeId } from '../../../../store/raft/types.js'

export interface Packet {
  readonly id: number
  readonly message: Message
  readonly sentAt: number
  readonly arrivesAt: number
}

/** Fixes the latencies of the election in `term`. `nearest` maps each voter to the candidate whose request reaches it first. */
interface Race {
  readonly term: number
  readonly nearest: ReadonlyMap<NodeId, NodeId>
}

const latencyMs = { min: 15, max: 22 }

export class Network {
  packets: readonly Packet[] = []
  /** These servers reach each other, but not the rest. */
  readonly cutOff = new Set<NodeId>()
  race: Race | undefined
  /** Counts the messages that were sent, and those that arrived or were lost. */
  changes = 0
  readonly #random: Random
  #sent = 0

  constructor(random: Random) {
    this.#random = random
  }

  connects(a: NodeId, b: NodeId): boolean {
    return this.cutOff.has(a) === this.cutOff.has(b)
  }

  send(message: Message, now: number): void {
    // As between the store's replicas, the messages on one link stay in order.
    const ahead = this.packets.findLast(({ message: { from, to } }) => from === message.from && to === message.to)
    const arrivesAt = Math.max(now + this.#latencyOf(message), ahead?.arrivesAt ?? 0)
    this.packets = [...this.packets, { id: ++this.#sent, message, sentAt: now, arrivesAt }]
    this.changes++
  }

  remove(isChosen: (packet: Packet) => boolean): Packet[] {
    const chosen = this.packets.filter(isChosen)
    if (chosen.length > 0) this.packets = this.packets.filter((packet) => !chosen.includes(packet))
    this.changes += chosen.length
    return chosen
  }

  /** Removes and returns the messages that arrive now. A message that crosses the partition is lost halfway through its flight. */
  arrivals(now: number): Message[] {
    this.remove(({ message, sentAt, arrivesAt }) => !this.connects(message.from, message.to) && now >= (sentAt + arrivesAt) / 2)
    return this.remove(({ arrivesAt }) => arrivesAt <= now).map(({ message }) => message)
  }

  #latencyOf({ type, term, from, to }: Message): number {
    if (term !== this.race?.term) return this.#random.between(latencyMs.min, latencyMs.max)
    return type === 'vote' && this.race.nearest.get(to) !== from ? latencyMs.max : latencyMs.min
  }
}
