/** The packet relay's program. It runs in a network namespace of its own, and sends each frame back through the link that it came from. */
import { messageOf } from '../../../../base/errors.js'
import type { TrafficEffects } from '../../../../base/pod-effects.js'
import { createRandom } from '../../../../base/random.js'
import { PacketQueue } from '../packet-queue.js'
import { openPacketSocket, type PacketSocket } from './packet-socket.js'

export type RelayRequest =
  /** Responds after the frames that have arrived are queued or sent. */
  | { readonly type: 'sync' }
  | { readonly type: 'open'; readonly queue: number; readonly effects: TrafficEffects; readonly seed: number }
  /** Names a veth pair whose ends are both still in the relay's namespace. The outer one will leave it. */
  | { readonly type: 'connect'; readonly queue: number; readonly inner: string; readonly outer: string }
  /** Responds with the hits since the last such request. */
  | { readonly type: 'count'; readonly queue: number }
  /** Sends the held frames now. Later ones pass unchanged. */
  | { readonly type: 'close'; readonly queue: number }

export interface RelayResponse {
  readonly id: number
  readonly error?: string
  readonly hits?: number | undefined
}

const maxTimerMs = 60_000

class Relay {
  readonly #socket: PacketSocket
  readonly #queues = new Map<number, PacketQueue>()
  readonly #queueOfLink = new Map<number, PacketQueue>()
  #timer: NodeJS.Timeout | undefined

  constructor(socket: PacketSocket) {
    this.#socket = socket
  }

  async run(): Promise<never> {
    for (;;) {
      await this.#socket.readable()
      this.#forward()
    }
  }

  handle(request: RelayRequest): number | undefined {
    this.#forward()
    if (request.type === 'sync') return
    if (request.type === 'open') {
      this.#queues.set(request.queue, new PacketQueue(request.effects, createRandom(request.seed)))
      return undefined
    }
    const queue = this.#queues.get(request.queue)
    if (!queue) return
    if (request.type === 'count') return queue.takeHits()
    if (request.type === 'connect') {
      this.#socket.disableOffload(request.outer)
      this.#queueOfLink.set(this.#socket.indexOf(request.inner), queue)
      return undefined
    }
    this.#queues.delete(request.queue)
    for (const [link, one] of this.#queueOfLink) if (one === queue) this.#queueOfLink.delete(link)
    for (const packet of queue.takeDue(Number.POSITIVE_INFINITY)) this.#socket.send(packet)
    return undefined
  }

  #forward(): void {
    const received = this.#socket.receive()
    const nowMs = performance.now()
    for (const packet of received) {
      const queue = this.#queueOfLink.get(packet.link)
      if (queue) queue.add(packet, nowMs)
      else this.#socket.send(packet)
    }
    let wakeMs = nowMs + maxTimerMs
    for (const queue of this.#queues.values()) {
      for (const packet of queue.takeDue(nowMs)) this.#socket.send(packet)
      wakeMs = Math.min(wakeMs, queue.nextDueMs ?? wakeMs)
    }
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => this.#forward(), Math.ceil(wakeMs - performance.now()))
  }
}

// process.exit() would wait for the thread that is blocked in poll(2).
const die = (): void => void process.kill(process.pid, 'SIGKILL')
process.on('disconnect', die).on('uncaughtException', (error) => process.stderr.write(messageOf(error), die))

const started = openPacketSocket().then((socket) => new Relay(socket))
void started.then((relay) => relay.run())
process.on('message', async ({ id, request }: { id: number; request: RelayRequest }) => {
  const relay = await started
  try {
    const hits = relay.handle(request)
    process.send?.({ id, hits } satisfies RelayResponse)
  } catch (error) {
    process.send?.({ id, error: messageOf(error) } satisfies RelayResponse)
  }
})
