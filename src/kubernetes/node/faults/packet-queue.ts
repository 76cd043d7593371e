/** What tc-netem(8) does to packets, for kernels without it: loss, duplication, corruption, delay, reordering and a rate. Pure. */
import { Heap } from '../../../base/heap.js'
import type { TrafficEffects } from '../../../base/pod-effects.js'
import type { Random } from '../../../base/random.js'

export interface Packet {
  /** The index of the link that it came from and returns to. */
  readonly link: number
  /** An Ethernet frame. */
  readonly frame: Uint8Array
}

interface HeldPacket {
  readonly packet: Packet
  readonly dueMs: number
  readonly sequence: number
}

/** Further packets are dropped. With 1,500 bytes each, that is 15 MB. */
export const maxHeldPackets = 10_000

/** Corruption spares it, because it decides where a packet is put back. */
const ethernetHeaderBytes = 14

/** Numbers in [0, 1), each a weighted mean of a new one and its predecessor. That is netem's meaning of correlation. */
function correlated(random: Random, percent = 0): () => number {
  let last = random.float()
  return () => (last = (last * percent + random.float() * (100 - percent)) / 100)
}

function chance(random: Random, percent = 0, correlation = 0): () => boolean {
  const next = correlated(random, correlation)
  return () => percent > 0 && next() * 100 < percent
}

/** In tc's notation, `bps` is bytes per second, and a rate of zero is no limit. */
function msPerByte(rate = '0bps'): number {
  const [, amount, prefix = '', unit] = /^(\d+)([kmgt]?)(bit|bps)$/.exec(rate.toLowerCase()) ?? []
  if (!unit) throw new Error(`"${rate}" is not a rate`)
  const bytesPerSecond = (Number(amount) * 1000 ** ['', 'k', 'm', 'g', 't'].indexOf(prefix)) / (unit === 'bit' ? 8 : 1)
  return bytesPerSecond > 0 ? 1000 / bytesPerSecond : 0
}

export class PacketQueue {
  readonly #held = new Heap<HeldPacket>((a, b) => (a.dueMs - b.dueMs || a.sequence - b.sequence) < 0)
  readonly #random: Random
  readonly #isLost: () => boolean
  readonly #isDuplicated: () => boolean
  readonly #isCorrupted: () => boolean
  readonly #isReordered: () => boolean
  readonly #delayMs: () => number
  readonly #gap: number
  readonly #msPerByte: number
  #hits = 0
  #sequence = 0
  #sinceReordered = 0
  #busyUntilMs = 0

  constructor({ delay, loss, duplicate, corrupt, rate }: TrafficEffects, random: Random) {
    const { latency = 0, jitter = 0, correlation, reorder } = delay ?? {}
    const spread = correlated(random, correlation)
    this.#random = random
    this.#isLost = chance(random, loss?.loss, loss?.correlation)
    this.#isDuplicated = chance(random, duplicate?.duplicate, duplicate?.correlation)
    this.#isCorrupted = chance(random, corrupt?.corrupt, corrupt?.correlation)
    this.#isReordered = chance(random, reorder?.reorder, reorder?.correlation)
    this.#delayMs = () => Math.max(0, latency + jitter * (2 * spread() - 1))
    this.#gap = reorder?.gap || 1
    this.#msPerByte = msPerByte(rate?.rate)
  }

  /** When the next packet is due, if there is one. */
  get nextDueMs(): number | undefined {
    return this.#held.peek()?.dueMs
  }

  /** A duplicate is lost, corrupted and delayed independently of its original. */
  add(packet: Packet, nowMs: number): void {
    const isDuplicated = this.#isDuplicated()
    if (isDuplicated) this.#hold(packet, nowMs)
    if (this.#hold(packet, nowMs) || isDuplicated) this.#hits++
  }

  /** Returns how many packets were lost, duplicated, corrupted or delayed since the last call. */
  takeHits(): number {
    const hits = this.#hits
    this.#hits = 0
    return hits
  }

  /** Removes the packets that are due, in the order to send them. */
  takeDue(nowMs: number): Packet[] {
    const due: Packet[] = []
    for (let next = this.#held.peek(); next && next.dueMs <= nowMs; next = this.#held.peek()) {
      this.#held.pop()
      due.push(next.packet)
    }
    return due
  }

  /** Returns whether the packet is lost, corrupted or delayed. */
  #hold(packet: Packet, nowMs: number): boolean {
    if (this.#isLost() || this.#held.size >= maxHeldPackets) return true
    const sent = this.#isCorrupted() ? this.#flipBit(packet) : packet
    const dueMs = this.#schedule(packet, nowMs)
    this.#held.push({ packet: sent, dueMs, sequence: this.#sequence++ })
    return sent !== packet || dueMs > nowMs
  }

  #schedule({ frame }: Packet, nowMs: number): number {
    if (++this.#sinceReordered >= this.#gap && this.#isReordered()) {
      this.#sinceReordered = 0
      return nowMs
    }
    const dueMs = nowMs + this.#delayMs()
    if (this.#msPerByte === 0) return dueMs
    this.#busyUntilMs = Math.max(dueMs, this.#busyUntilMs) + frame.length * this.#msPerByte
    return this.#busyUntilMs
  }

  #flipBit({ link, frame }: Packet): Packet {
    const copy = new Uint8Array(frame)
    const at = this.#random.between(ethernetHeaderBytes, frame.length - 1)
    copy[at] = (frame[at] ?? 0) ^ (1 << this.#random.below(8))
    return { link, frame: copy }
  }
}
