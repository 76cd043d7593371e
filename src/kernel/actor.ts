/**
 * Runs one incarnation of an actor: the behaviour's instance, its mailbox and its Context. peers.ts has its sessions.
 * The host (thread/ or sim/) supplies a Platform, incoming links and directory events. Everything in this file is the same on threads and
 * in the simulator.
 *
 * A stopped actor has no effects: it handles no messages, fires no timers and sends nothing.
 */

import type { Clock, Timer } from '../base/clock.js'
import { CodedError, messageOf, type WireError } from '../base/errors.js'
import { createIds } from '../base/ids.js'
import { limits } from '../base/limits.js'
import { createLogger } from '../base/log.js'
import { createMetrics } from '../base/metrics.js'
import { type ActivityQuery, type ActivityReport, ActivityTracker, startingReport } from './activity.js'
import { type Address, formatAddress } from './address.js'
import type { Behaviour, Instance } from './behaviour.js'
import type { Context, MonitorEvent } from './context.js'
import { createDeadLetters, type DeadLetterReason, type DeadLetterReport } from './dead-letters.js'
import { createDirectory } from './directory.js'
import type { Envelope } from './envelope.js'
import { createFaultSet, type FaultSpec } from './faults.js'
import { createFaultyClock, guardClock } from './faulty-clock.js'
import { createHandlers } from './handlers.js'
import type { Link } from './link.js'
import { createMailbox, laneOf } from './mailbox.js'
import { type ClockOffset, OffsetClock } from './offset-clock.js'
import { Peers } from './peers.js'
import type { Platform } from './platform.js'
import { createPoisonFilter, culpritOf, isRequest, type PoisonState, type RequestEnvelope } from './poison.js'
import type { Protocol } from './protocol.js'
import { ResetTracker } from './resets.js'
import type { ActorHealth, RunningActor } from './running-actor.js'
import type { Session, SessionHost } from './session.js'
import type { StreamHandle } from './stream-end.js'
import { createTracer, type TraceEvent, type TraceObserver } from './tracer.js'
import { createWaitReporter } from './wait-report.js'

/** Number of messages handled before the actor yields to timers and I/O. */
const messagesPerTurn = 128

export interface ActorStart<Config, Ports> {
  readonly address: Address
  /** The actor's index in vector clocks. All incarnations of a name use the same slot. */
  readonly slot: number
  readonly config: Config
  readonly ports: Ports
  readonly platform: Platform
  /** What the host learned from the crashes of earlier incarnations. */
  readonly poison?: PoisonState
  /** Called before init. The actor can already accept links and directory events. */
  readonly started?: (actor: RunningActor) => void
  /** Faults to inject before init runs. */
  readonly faults?: readonly FaultSpec[]
}

/** Starts a behaviour and resolves when its init is done. Messages that arrive earlier wait in the mailbox. */
export async function startActor<Config, Ports>(
  behaviour: Behaviour<Protocol, Config, Ports>,
  { address, slot, config, ports, platform, poison, started, faults = [] }: ActorStart<Config, Ports>,
): Promise<RunningActor> {
  const actor = new Actor(address, slot, platform, poison?.watch ?? false)
  for (const spec of faults) actor.fault(spec)
  if (poison) actor.park(poison.parked)
  started?.(actor)
  await actor.start((context) => behaviour.init(context, config, ports))
  return actor
}

class Actor implements RunningActor, SessionHost {
  readonly tracer
  readonly #self: Address
  readonly #platform: Platform
  readonly #directory
  readonly #mailbox = createMailbox<{ session: Session; envelope: Envelope }>(limits.mailboxMessagesMax)
  readonly #deadLetters
  readonly #metrics = createMetrics()
  /** The clock for the kernel's own deadlines. It is subject to clock faults, but not to clock advances. */
  readonly #clock: Clock
  readonly #offsetClock: OffsetClock
  readonly #activity: ActivityTracker
  readonly #resets: ResetTracker
  readonly #problems = new Map<string, string>()
  readonly #stopping = new AbortController()
  readonly #peers: Peers
  #instance: Instance<Protocol> | undefined
  #stopped = false
  #turnScheduled = false
  #handled = 0
  readonly #handledFrom = new Map<string, number>()
  readonly #faults
  /** Callbacks that came due while the actor was paused. They run when the pause is healed. */
  #deferredByPause: (() => void)[] = []
  readonly #handlers
  readonly #poison
  readonly #waits
  readonly #reportsCurrentMessage: boolean

  constructor(self: Address, slot: number, platform: Platform, reportsCurrentMessage: boolean) {
    this.#self = self
    this.#platform = platform
    this.#faults = createFaultSet((id, count) => platform.faultHit?.(id, count))
    const faultyClock = createFaultyClock(platform.clock, this.#faults)
    this.#offsetClock = new OffsetClock(faultyClock)
    this.#activity = new ActivityTracker(this.#offsetClock)
    this.#resets = new ResetTracker(
      () => this.#offsetClock.now(),
      (run) => this.#unlessPaused(run),
    )
    this.#clock = guardClock(faultyClock, (run) => this.#unlessPaused(run))
    this.#directory = createDirectory((run) => platform.defer(() => this.#unlessPaused(run)))
    this.tracer = createTracer(slot, self.incarnation, () => platform.clock.monotonic(), platform.tracing)
    this.#deadLetters = createDeadLetters(this.#metrics, () => platform.clock.now())
    this.#peers = new Peers(this, {
      self,
      platform,
      directory: this.#directory,
      faults: this.#faults,
      deadLetters: this.#deadLetters,
      signal: this.#stopping.signal,
    })
    this.#reportsCurrentMessage = reportsCurrentMessage
    this.#handlers = createHandlers({
      name: self.name,
      instance: () => this.#instance,
      now: () => this.#offsetClock.monotonic(),
      unknown: (session, envelope) => this.deadLetter('no-such-method', session, envelope),
      crash: (error, session, envelope) => this.crash(error, { session, envelope }),
    })
    this.#poison = createPoisonFilter(() => platform.clock.monotonic())
    this.#waits = createWaitReporter({
      after: (delayMs, run) => this.after(delayMs, run),
      waits: () => [...this.#peers.open].flatMap((session) => session.waits()),
      report: (waits) => platform.waiting?.(waits),
    })
    platform.manyListeners?.(this.#stopping.signal)
  }

  async start(init: (context: Context) => Promise<Instance<Protocol>> | Instance<Protocol>): Promise<void> {
    const instance = await init(this.#context())
    this.#instance = instance
    this.#scheduleTurn()
  }

  #context(): Context {
    const { random } = this.#platform
    const log = createLogger(
      this.#self.name,
      () => this.#clock.now(),
      (record) => this.#platform.log(record),
    )
    return {
      self: this.#self,
      clock: guardClock(this.#offsetClock, (run) => this.#unlessPaused(run)),
      steadyClock: this.#clock,
      random,
      ids: createIds(random.fork('ids')),
      log,
      metrics: this.#metrics,
      signal: this.#stopping.signal,
      actor: <P extends Protocol>(name: string) => this.#peers.ref<P>(name),
      running: () => this.#directory.running(),
      monitor: (name, listener) => this.#directory.monitor(name, listener),
      spawn: (label, run) => {
        const failed = (error: unknown) => {
          if (!this.#stopping.signal.aborted) this.crash(new Error(`${label}: ${messageOf(error)}`, { cause: error }))
        }
        run().then(undefined, failed)
      },
      crash: (error) => this.crash(error),
      finish: () => this.#platform.finished?.(),
      supervise: (request) => this.#guard(() => this.#platform.supervise?.(request)),
      problem: (key, message) => {
        if (message === undefined) return void this.#problems.delete(key)
        if (!this.#problems.has(key)) log.warn(message)
        this.#problems.set(key, message)
      },
      faults: this.#faults,
      outside: this.tracer.outside,
      activity: this.#activity,
      resets: this.#resets,
      manyListeners: (signal) => this.#platform.manyListeners?.(signal),
    }
  }

  setClockOffset(offset: ClockOffset): void {
    this.#offsetClock.set(offset)
  }

  crash(error: unknown, cause?: { readonly session: Session; readonly envelope: RequestEnvelope }): void {
    if (this.#stopped) return
    this.#platform.failed(error, cause && culpritOf(cause.envelope, formatAddress(cause.session.peer)))
  }

  /** Runs behaviour code unless the actor is stopped. An exception crashes the actor. */
  #guard(run: () => void): void {
    if (this.#stopped) return
    try {
      run()
    } catch (error) {
      this.crash(error)
    }
  }

  // Fault injection.

  fault(spec: FaultSpec): void {
    if (this.#stopped) return
    this.#faults.apply(spec)
    if (spec.layer !== 'actor' || (spec.type !== 'hang' && spec.type !== 'out-of-memory')) return
    this.#faults.hit(spec.id)
    this.#platform.injectFatalFault?.(spec as never)
  }

  hits(id: string): number {
    return this.#faults.hits(id)
  }

  #hitAll(type: 'pause' | 'slow'): void {
    for (const fault of this.#faults.of('actor')) if (fault.type === type) this.#faults.hit(fault.id)
  }

  heal(id: string): number {
    const hits = this.#faults.heal(id)
    if (!this.#paused) {
      for (const run of this.#deferredByPause.splice(0)) this.#guard(run)
      this.#scheduleTurn()
    }
    return hits
  }

  get #paused(): boolean {
    return this.#faults.of('actor').some(({ type }) => type === 'pause')
  }

  #unlessPaused(run: () => void): void {
    if (!this.#paused) return this.#guard(run)
    this.#hitAll('pause')
    this.#deferredByPause.push(run)
  }

  /** The delay that 'slow' faults add to each message, in milliseconds. */
  get #slowMs(): number {
    return this.#faults.of('actor').reduce((sum, fault) => sum + (fault.type === 'slow' ? fault.perMessageMs : 0), 0)
  }

  // Sessions.

  after(delayMs: number, run: () => void): Timer {
    return this.#clock.after(delayMs, run)
  }

  now(): number {
    return this.#clock.monotonic()
  }

  called(): void {
    this.#waits.called()
  }

  failCall(wait: string, message: string): void {
    this.#peers.failCall(wait, message)
  }

  accept(link: Link): void {
    this.#peers.accept(link)
  }

  closed(session: Session): void {
    this.#peers.closed(session)
  }

  directory(event: MonitorEvent): void {
    this.#peers.update(event)
  }

  // Incoming messages.

  deadLetter(reason: DeadLetterReason, session: Session, envelope?: Envelope): void {
    const self = formatAddress(this.#self)
    const peer = session.peerAddress ? formatAddress(session.peerAddress) : session.peerName
    const [from, to] = reason === 'not-running' ? [self, peer] : [peer, self]
    const type = envelope?.type ?? 'unknown'
    this.#deadLetters.add({ reason, from, to, type, ...(envelope && 'method' in envelope ? { method: envelope.method } : {}) })
  }

  received(session: Session, envelope: Envelope): void {
    if (this.#stopped) return
    if (isRequest(envelope) && this.#poison.blocks(envelope)) {
      const message = `Message rejected: an identical ${envelope.method} message crashed "${this.#self.name}" and is parked`
      return this.#refuse(session, envelope, 'poison', { code: 'PoisonMessage', message })
    }
    this.#hitAll('pause')
    this.#hitAll('slow')
    if (this.#mailbox.offer({ session, envelope }, laneOf(envelope))) return this.#scheduleTurn()
    const message = `Message rejected: the mailbox of "${this.#self.name}" is full`
    this.#refuse(session, envelope, 'overloaded', { code: 'Overloaded', message })
  }

  #refuse(session: Session, envelope: Envelope, reason: 'poison' | 'overloaded', error: WireError): void {
    this.deadLetter(reason, session, envelope)
    if (envelope.type === 'call') session.reply(envelope.id, { error })
    else if (envelope.type === 'open') session.refuse(envelope.id, error)
  }

  #scheduleTurn(): void {
    if (this.#turnScheduled || this.#stopped || !this.#instance) return
    this.#turnScheduled = true
    const slowMs = this.#slowMs
    if (slowMs > 0) this.#platform.clock.after(slowMs, () => this.#turn(1))
    else this.#platform.defer(this.#fullTurn)
  }

  readonly #fullTurn = (): void => this.#turn(messagesPerTurn)

  #turn(messages: number): void {
    this.#turnScheduled = false
    for (let i = 0; i < messages && !this.#stopped && !this.#paused; i++) {
      const next = this.#mailbox.take()
      if (!next) return
      this.#handled++
      const { session, envelope } = next
      this.#handledFrom.set(session.peerName, (this.#handledFrom.get(session.peerName) ?? 0) + 1)
      this.tracer.receive(envelope.trace)
      this.tracer.record('received', session.peerName, envelope, session)
      this.#handle(session, envelope)
    }
    if (this.#mailbox.size > 0 && !this.#paused) this.#scheduleTurn()
  }

  #handle(session: Session, envelope: Envelope): void {
    const isReported = this.#reportsCurrentMessage && this.#platform.currentMessage && isRequest(envelope)
    if (isReported) this.#platform.currentMessage?.(culpritOf(envelope, formatAddress(session.peer)))
    try {
      session.handle(envelope)
    } catch (error) {
      this.crash(error, isRequest(envelope) ? { session, envelope } : undefined)
    }
    if (isReported) this.#platform.currentMessage?.(undefined)
  }

  call(session: Session, envelope: Envelope & { type: 'call' }): void {
    this.#handlers.call(session, envelope)
  }

  cast(session: Session, envelope: Envelope & { type: 'cast' }): void {
    this.#handlers.cast(session, envelope)
  }

  open(session: Session, envelope: Envelope & { type: 'open' }, stream: StreamHandle): void {
    this.#handlers.open(session, envelope, stream)
  }

  // Inspection and shutdown.

  health(): ActorHealth {
    const waiting = [...this.#peers.open].filter((session) => session.pending > 0)
    const cutOff = this.#faults.of('message').flatMap(({ type, peers }) => (type === 'cut' || type === 'clog' ? peers : []))
    const problems = [
      ...(this.#paused ? ['It is paused by an injected fault'] : []),
      ...(cutOff.length > 0 ? [`An injected fault blocks its messages to ${cutOff.join(', ')}`] : []),
      ...this.#problems.values(),
    ]
    return {
      mailbox: this.#mailbox.size,
      handled: this.#handled,
      handledFrom: Object.fromEntries(this.#handledFrom),
      deadLetters: this.#deadLetters.counts(),
      waitingFor: Object.fromEntries(waiting.map((session) => [session.peerName, session.pending])),
      heapBytes: 0,
      ...(problems.length > 0 ? { problems } : {}),
      ...(this.#paused ? { paused: true } : {}),
    }
  }

  activity(query: ActivityQuery): ActivityReport {
    const isBehind = (): boolean => this.#activity.tasks({ ...query, kinds: ['cache'] }, () => []).length > 0
    if (query.reset) this.#resets.enter(query.reset, isBehind)
    if (!this.#instance) return startingReport
    const tasks = this.#activity.tasks(query, () => [
      ...(this.#mailbox.size > 0 ? [`${this.#mailbox.size} queued messages`] : []),
      ...[...this.#peers.open].filter(({ pending }) => pending > 0).map(({ peerName }) => `waiting for a response from ${peerName}`),
    ])
    if (!query.reset && this.#resets.state.phase !== 'running') tasks.push({ kind: 'work', what: 'a reset' })
    return { tasks, isPaused: this.#paused }
  }

  inspect(): unknown {
    return this.#instance?.inspect?.()
  }

  metrics(): string {
    return this.#metrics.text()
  }

  trace(): TraceEvent[] {
    return this.tracer.recent()
  }

  observe(observer: TraceObserver | undefined): void {
    this.tracer.observe(observer)
  }

  deadLetters(): DeadLetterReport {
    return this.#deadLetters.report()
  }

  park(parked: PoisonState['parked']): void {
    this.#poison.replace(parked)
  }

  async stop(): Promise<void> {
    if (this.#stopped) return
    this.#stopping.abort(new CodedError('Cancelled', `"${this.#self.name}" is stopping`))
    await this.#instance?.terminate?.()
    this.halt()
  }

  halt(): void {
    if (this.#stopped) return
    this.#peers.stop()
    this.#stopped = true
    this.#offsetClock.cancelAll()
    this.#waits.stop()
    // No response or timer will arrive any more. Abort pending waits so that they can be garbage collected.
    this.#stopping.abort(new CodedError('Cancelled', `"${this.#self.name}" stopped`))
  }
}
