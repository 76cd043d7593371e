/**
 * The queues and seats of one priority level (KEP-1040). Requests beyond the concurrency limit wait in queues. Shuffle sharding deals each
 * flow a few queues by its hash, so a flow that floods its own queues leaves room for others. Fair queuing in virtual time dispatches from
 * the queue that has received the least service.
 *
 * Invariants:
 *   1. A dispatch never takes `executing` over the limit.
 *   2. No request waits while a seat is free: each release dispatches as many as it can.
 *   3. A request leaves its queue exactly once: dispatched, rejected, timed out or cancelled.
 */
import type { Clock, Timer } from '../../../base/clock.js'

export interface Queuing {
  readonly queues: number
  readonly handSize: number
  readonly queueLengthLimit: number
}

export type Refusal = 'queue-full' | 'concurrency-limit' | 'time-out' | 'cancelled'

/** Frees the seat. Idempotent. */
export type Release = () => void

export interface Ticket {
  readonly schema: string
  readonly flow: string
  /** Hashes the schema and flow, which determines the flow's hand of queues. */
  readonly hash: (key: string) => bigint
  readonly signal: () => AbortSignal
  readonly waitMsMax: number
}

interface Waiting {
  readonly ticket: Ticket
  readonly since: number
  readonly arrivedAt: number
  readonly start: () => void
  readonly refuse: (why: Refusal) => void
}

interface Queue {
  readonly index: number
  waiting: Waiting[]
  executing: number
  /** The virtual start time of the queue's next request, in milliseconds of work. */
  next: number
}

/** The size of the hand cache. Dealing a hand costs more than the rest of a dispatch. */
const handsMax = 4096
const unusedQueuesShown = 1024
/** The estimated duration of a request, charged until the actual one is known. */
const expectedMs = 3

export class QueueSet {
  readonly #clock: Clock
  #queuing: Queuing | undefined
  /** By index. A level may have ten million queues, so each is created when a flow is first dealt it. */
  #queues = new Map<number, Queue>()
  readonly #hands = new Map<string, readonly number[]>()
  #limit: number
  #virtual = 0
  executing = 0
  waiting = 0
  #demand = 0
  readonly counts = { dispatched: 0, rejected: 0, timedOut: 0, cancelled: 0 }

  constructor(clock: Clock, limit: number, queuing: Queuing | undefined) {
    this.#clock = clock
    this.#limit = limit
    this.#queuing = queuing
  }

  get limit(): number {
    return this.#limit
  }

  /** Applies a new configuration. If the number of queues changes, waiting requests are moved to the new queues. */
  configure(limit: number, queuing: Queuing | undefined): void {
    this.#limit = limit
    const isResized = this.#queuing?.queues !== queuing?.queues
    this.#queuing = queuing
    this.#hands.clear()
    if (isResized) {
      const stranded = [...this.#queues.values()].flatMap(({ waiting }) => waiting)
      this.#queues = new Map()
      for (const one of stranded) {
        const queue = this.#choose(one.ticket)
        if (queue) queue.waiting.push(one)
        else this.#leave(one, 'concurrency-limit')
      }
    }
    this.#dispatch()
  }

  /** Changes the number of seats. */
  resize(limit: number): void {
    this.#limit = limit
    this.#dispatch()
  }

  /** Returns the peak number of executing and waiting requests since the last call. */
  takeDemand(): number {
    const demand = this.#demand
    this.#demand = this.executing + this.waiting
    return demand
  }

  /** Acquires a seat, immediately or after queuing, or returns the reason for rejection. */
  enter(ticket: Ticket): Release | Refusal | Promise<Release | Refusal> {
    this.#demand = Math.max(this.#demand, this.executing + this.waiting + 1)
    if (this.executing < this.#limit && this.waiting === 0) {
      const queue = this.#queuing ? this.#choose(ticket) : undefined
      if (queue) queue.next = Math.max(queue.next, this.#virtual) + expectedMs
      return this.#seat(queue)
    }
    if (!this.#queuing) {
      this.counts.rejected++
      return 'concurrency-limit'
    }
    const queue = this.#choose(ticket)
    if (!queue || queue.waiting.length >= this.#queuing.queueLengthLimit) {
      this.counts.rejected++
      return 'queue-full'
    }
    return this.#wait(queue, ticket)
  }

  #wait(queue: Queue, ticket: Ticket): Promise<Release | Refusal> {
    return new Promise((resolve) => {
      const signal = ticket.signal()
      let timer: Timer | undefined
      const done = (): void => {
        timer?.cancel()
        signal.removeEventListener('abort', cancel)
      }
      const one: Waiting = {
        ticket,
        since: this.#clock.monotonic(),
        arrivedAt: this.#clock.now(),
        start: () => {
          done()
          resolve(this.#seat(this.#queues.get(queue.index)))
        },
        refuse: (why) => {
          done()
          resolve(why)
        },
      }
      const cancel = (): void => this.#leave(one, 'cancelled')
      if (queue.waiting.length === 0) queue.next = Math.max(queue.next, this.#virtual)
      queue.waiting.push(one)
      this.waiting++
      timer = this.#clock.after(ticket.waitMsMax, () => this.#leave(one, 'time-out'))
      signal.addEventListener('abort', cancel, { once: true })
      if (signal.aborted) cancel()
    })
  }

  #leave(one: Waiting, why: Refusal): void {
    for (const queue of this.#queues.values()) {
      const at = queue.waiting.indexOf(one)
      if (at >= 0) queue.waiting.splice(at, 1)
    }
    this.waiting--
    if (why === 'time-out') this.counts.timedOut++
    else if (why === 'cancelled') this.counts.cancelled++
    else this.counts.rejected++
    one.refuse(why)
  }

  #seat(queue: Queue | undefined): Release {
    this.executing++
    this.counts.dispatched++
    if (queue) queue.executing++
    const since = this.#clock.monotonic()
    let isOver = false
    return () => {
      if (isOver) return
      isOver = true
      this.executing--
      if (queue) {
        queue.executing--
        // Replace the estimate with the actual duration.
        queue.next += this.#clock.monotonic() - since - expectedMs
      }
      this.#dispatch()
    }
  }

  #dispatch(): void {
    while (this.executing < this.#limit && this.waiting > 0) {
      let best: Queue | undefined
      for (const queue of this.#queues.values())
        if (queue.waiting.length > 0 && (!best || (queue.next - best.next || queue.index - best.index) < 0)) best = queue
      const one = best?.waiting.shift()
      if (!best || !one) return
      this.waiting--
      this.#virtual = Math.max(this.#virtual, best.next)
      best.next += expectedMs
      // This takes the seat synchronously, although the request resumes in a later microtask.
      one.start()
    }
  }

  /** Returns the shortest queue in the flow's hand. */
  #choose(ticket: Ticket): Queue | undefined {
    let best: Queue | undefined
    const load = ({ waiting, executing }: Queue): number => waiting.length * 1000 + executing
    for (const index of this.#handOf(ticket)) {
      const queue = this.#queues.get(index) ?? emptyQueue(index)
      this.#queues.set(index, queue)
      if (!best || load(queue) < load(best)) best = queue
    }
    return best
  }

  #handOf({ schema, flow, hash }: Ticket): readonly number[] {
    const key = `${schema}\0${flow}`
    let hand = this.#hands.get(key)
    if (!hand) {
      if (this.#hands.size >= handsMax) this.#hands.clear()
      this.#hands.set(key, (hand = dealHand(hash(key), this.#queuing?.queues ?? 0, this.#queuing?.handSize ?? 1)))
    }
    return hand
  }

  /** For the debug dumps: the first queues, and any others that have been used. */
  inspect(): readonly {
    readonly index: number
    readonly executing: number
    readonly next: number
    readonly waiting: readonly { readonly schema: string; readonly flow: string; readonly arrivedAt: number }[]
  }[] {
    const leading = Array.from({ length: Math.min(this.#queuing?.queues ?? 0, unusedQueuesShown) }, (_, index) => index)
    const indexes = [...new Set([...leading, ...this.#queues.keys()])].sort((a, b) => a - b)
    return indexes
      .map((index) => this.#queues.get(index) ?? emptyQueue(index))
      .map(({ index, executing, next, waiting }) => ({
        index,
        executing,
        next,
        waiting: waiting.map(({ ticket, arrivedAt }) => ({ schema: ticket.schema, flow: ticket.flow, arrivedAt })),
      }))
  }
}

const emptyQueue = (index: number): Queue => ({ index, waiting: [], executing: 0, next: 0 })

/** Deals `handSize` distinct cards from the deck, as determined by the hash (apiserver/pkg/util/shufflesharding/dealer.go). */
export function dealHand(hash: bigint, deckSize: number, handSize: number): number[] {
  const hand: number[] = []
  let rest = hash
  for (let i = 0; i < Math.min(handSize, deckSize); i++) {
    const left = BigInt(deckSize - i)
    let card = Number(rest % left)
    rest /= left
    // Convert an index among the remaining cards to an index in the full deck.
    for (const dealt of [...hand].sort((a, b) => a - b)) if (card >= dealt) card++
    hand.push(card)
  }
  return hand
}
