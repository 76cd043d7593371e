/**
 * The message loop of one actor, the same on threads and in the simulator. A message waits in the mailbox until a turn hands it to its
 * session, which starts a handler or settles a call. The loop does not await a handler, so other messages are handled while one awaits.
 */
import type { WireError } from '../base/errors.js'
import { limits } from '../base/limits.js'
import type { ActorFaults } from './actor-faults.js'
import { culpritIn, type PoisonGuard } from './actor-poison.js'
import type { Instance } from './behaviour.js'
import type { DeadLetterReason } from './dead-letters.js'
import type { Envelope } from './envelope.js'
import { createMailbox, laneOf, type Mailbox } from './mailbox.js'
import type { Platform } from './platform.js'
import { isRequest } from './poison.js'
import type { Protocol } from './protocol.js'
import type { Message, Session } from './session.js'
import type { Tracer } from './tracer.js'

/** Number of messages handled before the actor yields to timers and I/O. */
const messagesPerTurn = 128

export class Actor {
  readonly mailbox: Mailbox<Message> = createMailbox(limits.mailboxMessagesMax)
  /** The number of handled messages, by sender. */
  readonly handledFrom = new Map<string, number>()
  readonly #parts: LoopParts
  #instance: Instance<Protocol> | undefined
  #isTurnScheduled = false
  #isHalted = false

  constructor(parts: LoopParts) {
    this.#parts = parts
  }

  #turn(messagesMax: number): void {
    const { faults } = this.#parts
    this.#isTurnScheduled = false
    for (let i = 0; i < messagesMax && !this.#isHalted && !faults.isPaused; i++) {
      const message = this.mailbox.take()
      if (!message) return
      this.#handle(message)
    }
    if (this.mailbox.size > 0 && !faults.isPaused) this.#scheduleTurn()
  }

  #handle(message: Message): void {
    const { session, envelope } = message
    const { tracer, poison } = this.#parts
    this.handledFrom.set(session.peerName, (this.handledFrom.get(session.peerName) ?? 0) + 1)
    tracer.receive(envelope.trace)
    tracer.record('received', session.peerName, envelope, session)
    poison.beforeHandling(message)
    try {
      session.handle(envelope)
    } catch (error) {
      this.crash(error, message)
    }
    poison.afterHandling(message)
  }

  /** Queues a message that has arrived, or rejects it. */
  receive(message: Message): void {
    if (this.#isHalted) return
    const { name, faults, poison } = this.#parts
    const { envelope } = message
    if (isRequest(envelope) && poison.blocks(envelope)) {
      const why = `Message rejected: an identical ${envelope.method} message crashed "${name}" and is parked`
      return this.#reject(message, 'poison', { code: 'PoisonMessage', message: why })
    }
    faults.countArrival()
    if (this.mailbox.offer(message, laneOf(envelope))) this.#scheduleTurn()
    else this.#reject(message, 'overloaded', { code: 'Overloaded', message: `Message rejected: the mailbox of "${name}" is full` })
  }

  #reject({ session, envelope }: Message, reason: DeadLetterReason, error: WireError): void {
    this.#parts.deadLetter(reason, session, envelope)
    if (envelope.type === 'call') session.reply(envelope.id, { error })
    else if (envelope.type === 'open') session.refuse(envelope.id, error)
  }

  #scheduleTurn(): void {
    if (this.#isTurnScheduled || this.#isHalted || !this.#instance) return
    this.#isTurnScheduled = true
    const { platform, faults } = this.#parts
    const delayMs = faults.delayPerMessageMs
    if (delayMs > 0) platform.clock.after(delayMs, () => this.#turn(1))
    else platform.defer(this.#fullTurn)
  }

  readonly #fullTurn = (): void => this.#turn(messagesPerTurn)

  /** Messages wait in the mailbox until `init` has returned their handlers. */
  async start(init: () => Promise<Instance<Protocol>> | Instance<Protocol>): Promise<void> {
    this.#instance = await init()
    this.#scheduleTurn()
  }

  /** Runs a timer's callback or a listener. They bypass the mailbox, but a pause holds them too. */
  runCallback(run: () => void): void {
    const { faults } = this.#parts
    if (faults.isPaused) faults.postpone(run)
    else this.guard(run)
  }

  /** Catches up on callbacks and messages, unless the actor is still paused. */
  resume(): void {
    const { faults } = this.#parts
    if (faults.isPaused) return
    for (const run of faults.takePostponed()) this.guard(run)
    this.#scheduleTurn()
  }

  /** Runs code unless the actor has halted. An exception crashes the actor. */
  guard(run: () => void): void {
    if (this.#isHalted) return
    try {
      run()
    } catch (error) {
      this.crash(error)
    }
  }

  /** An actor does not repair itself. The host ends it, and its supervisor decides whether to start another. */
  crash(error: unknown, cause?: Message): void {
    if (!this.#isHalted) this.#parts.platform.failed(error, cause && culpritIn(cause))
  }

  /** From now on, no message is handled and no callback runs. */
  halt(): void {
    this.#isHalted = true
  }

  get isHalted(): boolean {
    return this.#isHalted
  }

  /** The behaviour's handlers. Undefined until its init is done. */
  get instance(): Instance<Protocol> | undefined {
    return this.#instance
  }
}

/** actor-parts.ts supplies these. */
interface LoopParts {
  readonly name: string
  readonly platform: Platform
  readonly faults: ActorFaults
  readonly poison: PoisonGuard
  readonly tracer: Tracer
  deadLetter(reason: DeadLetterReason, session: Session, envelope: Envelope): void
}
