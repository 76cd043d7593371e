/**
 * The simulator's Host: runs every actor on the calling thread, in virtual time, under one seed. It uses the same Actor class as the thread
 * host. A killed actor is halted, so that its pending promises have no further effect.
 */
import { assert } from '../../base/assert.js'
import type { Clock } from '../../base/clock.js'
import { CodedError, codeOf, messageOf, rootCauseOf } from '../../base/errors.js'
import type { LogRecord } from '../../base/log.js'
import { programmingErrorOf } from '../../base/programming-error.js'
import { type ActivityQuery, type ActivityReport, startingReport } from '../../kernel/activity.js'
import { startActor } from '../../kernel/actor-lifecycle.js'
import { type ActorMonitor, type ActorMonitorOptions, createActorMonitor } from '../../kernel/actor-monitor.js'
import { type Address, sameAddress } from '../../kernel/address.js'
import type { Behaviour } from '../../kernel/behaviour.js'
import { type ClockHost, type ClockOffsets, createClockOffsets } from '../../kernel/clock-advance.js'
import type { MonitorEvent, SupervisorRequest } from '../../kernel/context.js'
import { createFaultTable, type FaultTable } from '../../kernel/fault-table.js'
import type { FaultSpec } from '../../kernel/faults.js'
import {
  type ExitReason,
  type FaultHost,
  finishMs,
  type Host,
  type Incarnation,
  injectedHangMs,
  type StartSpec,
} from '../../kernel/host.js'
import type { HostDiagnostics } from '../../kernel/host-diagnostics.js'
import { InjectedExits, type InjectionTarget } from '../../kernel/injected-exits.js'
import type { Link } from '../../kernel/link.js'
import type { ClockOffset } from '../../kernel/offset-clock.js'
import type { Platform } from '../../kernel/platform.js'
import type { Protocol } from '../../kernel/protocol.js'
import { createRecording, type HostObserver, type HostTraceEvent } from '../../kernel/recording.js'
import type { RunningActor } from '../../kernel/running-actor.js'
import { createSimLink, type Wire } from './link.js'
import { restartMs, startMs } from './start-times.js'
import type { Timeline } from './timeline.js'

/** A behaviour with its simulated ports. Each incarnation gets a new one. */
export interface ActorBinding {
  readonly behaviour: Behaviour<Protocol, unknown, unknown>
  readonly ports: unknown
  /** Called when the incarnation ends for any reason. */
  readonly ended?: (reason: ExitReason) => void
}

export interface SimHostOptions {
  readonly timeline: Timeline
  readonly wire: Wire
  /** Returns the behaviour and ports for an entry point. */
  readonly bind: (spec: StartSpec, address: Address) => ActorBinding
  /** See Platform.manyListeners. */
  readonly manyListeners?: ((signal: AbortSignal) => void) | undefined
  readonly onLog?: (record: LogRecord) => void
  /** Called when any actor ends, supervised or not. */
  readonly onExit?: (address: Address, reason: ExitReason) => void
  /** Receives every message and lifecycle event. */
  readonly trace?: HostObserver
  /** Default: the timeline's. */
  readonly clockOf?: (actor: string) => Clock
  /** Overrides parts of every actor's platform. */
  readonly platform?: Partial<Platform> | undefined
  readonly actorMonitor?: ActorMonitorOptions | undefined
  /** Whether a restart takes as long as that role's does on threads. Otherwise it is as quick as a first start. */
  readonly isTimedLikeThreads?: boolean | undefined
}

export interface SimHost extends Host, HostDiagnostics, FaultHost, ClockHost {
  /** Starts an unsupervised actor for a scenario or a test. */
  join<P extends Protocol>(name: string, behaviour: Behaviour<P, undefined, undefined>): Promise<{ leave(): Promise<void> }>
  /** Returns the live actors, sorted by name. */
  living(): readonly Incarnation[]
  /** Kills every actor, at the end of the simulation. */
  close(): void
}

export function createSimHost(options: SimHostOptions): SimHost {
  const { timeline } = options
  const incarnations = new Map<string, number>()
  const slots = new Map<string, number>()
  const actors = new Map<string, SimActor>()
  /** The actors whose last incarnation did not stop in order. */
  const failed = new Set<string>()
  const random = timeline.random.fork('host')
  const faults = createFaultTable((name) => actors.get(name))
  const actorMonitor = createActorMonitor(options.actorMonitor ?? {}, {
    clock: timeline.clock,
    park: (name, parked) => actors.get(name)?.withActor((actor) => actor.park(parked)),
    failCall: (name, wait, message) => actors.get(name)?.withActor((actor) => actor.failCall(wait, message)),
  })
  const shared: SharedState = {
    ...options,
    faults,
    clocks: createClockOffsets(() => actors.values()),
    overseer: actorMonitor,
    injectedExits: new InjectedExits(),
    random,
    announce(event) {
      for (const actor of [...actors.values()].sort((a, b) => (a.address.name < b.address.name ? -1 : 1)))
        if (!sameAddress(actor.address, event.address))
          timeline.after(
            random.float() * 0.5,
            `${actor.address.name} learns ${event.type} ${event.address.name}`,
            () => actor.learn(event),
            { actor: actor.address.name, lane: `${actor.address.name} directory` },
          )
    },
    running: () => [...actors.values()].filter((actor) => actor.isReady).map((actor) => actor.address),
    connect(from, address) {
      const peer = actors.get(address.name)
      if (!peer?.isReady || !sameAddress(peer.address, address))
        return Promise.reject(new CodedError('ActorNotRunning', `Cannot reach "${address.name}": it is not running`))
      const [own, theirs] = createSimLink(from.address, address, timeline, options.wire)
      from.hold(own)
      peer.hold(theirs)
      timeline.after(random.float() * 0.2, `${from.address.name}>${address.name} connect`, () => peer.accept(theirs), {
        actor: address.name,
        lane: `${from.address.name}>${address.name}`,
      })
      return Promise.resolve(own)
    },
    ended(actor, { type }) {
      if (type !== 'shutdown') failed.add(actor.address.name)
      if (actors.get(actor.address.name) === actor) actors.delete(actor.address.name)
    },
  }
  const register = (role: string, name: string): { address: Address; slot: number } => {
    assert(!actors.has(name), `"${name}" runs once`)
    const incarnation = (incarnations.get(name) ?? 0) + 1
    incarnations.set(name, incarnation)
    const slot = slots.get(name) ?? slots.size
    slots.set(name, slot)
    return { address: { role, name, incarnation }, slot }
  }
  return {
    start(spec, onRequest) {
      const { address, slot } = register(spec.role, spec.name)
      const actor = new SimActor(address, slot, shared, options.bind(spec, address))
      actors.set(spec.name, actor)
      const isRestart = failed.delete(spec.name)
      const delayMs = isRestart && options.isTimedLikeThreads ? restartMs(spec.role, random) : startMs(random)
      timeline.after(delayMs, `${spec.name} starts`, () => void actor.begin(spec.config, onRequest))
      return actor
    },
    async join(name, behaviour) {
      const { address, slot } = register(behaviour.role, name)
      const actor = new SimActor(address, slot, shared, { behaviour: behaviour as unknown as ActorBinding['behaviour'], ports: undefined })
      actors.set(name, actor)
      await actor.begin(undefined)
      return { leave: async () => actor.kill('killed', 'left') }
    },
    advanceClock: shared.clocks.advanceClock,
    fault: (name, spec) => faults.fault(name, spec),
    heal: (name, id) => faults.heal(name, id),
    hitsOf: faults.hitsOf,
    faultsOf: (name) => faults.of(name),
    onFaultHit: (listener) => faults.onFaultHit(listener),
    ...actorMonitor,
    living: () => [...actors.values()].sort((a, b) => (a.address.name < b.address.name ? -1 : 1)),
    close() {
      for (const actor of [...actors.values()]) actor.kill('killed', 'the simulation ended')
    },
  }
}

interface SharedState extends SimHostOptions {
  readonly faults: FaultTable
  readonly random: { float(): number }
  readonly clocks: ClockOffsets
  readonly overseer: ActorMonitor
  readonly injectedExits: InjectedExits
  announce(event: MonitorEvent): void
  running(): Address[]
  connect(from: SimActor, address: Address): Promise<Link>
  ended(actor: SimActor, reason: ExitReason): void
}

function crashOf(error: unknown): ExitReason {
  const programmingError = programmingErrorOf(error)
  const code = codeOf(error) ?? codeOf(rootCauseOf(error))
  return { type: 'crashed', message: messageOf(error), ...(code ? { code } : {}), ...(programmingError ? { programmingError } : {}) }
}

class SimActor implements Incarnation {
  readonly address: Address
  readonly ready: Promise<void>
  readonly exit: Promise<ExitReason>
  isReady = false
  readonly #slot: number
  readonly #shared: SharedState
  readonly #binding: ActorBinding
  readonly #links = new Set<Link>()
  #actor: RunningActor | undefined
  #over = false
  #stopping = false
  #resolveReady: () => void = () => {}
  #resolveExit: (reason: ExitReason) => void = () => {}
  /** A FIFO queue of deferred work. Each scheduled turn runs the oldest item. */
  readonly #deferred: (() => void)[] = []

  constructor(address: Address, slot: number, shared: SharedState, binding: ActorBinding) {
    this.address = address
    this.#slot = slot
    this.#shared = shared
    this.#binding = binding
    this.exit = new Promise((resolve) => {
      this.#resolveExit = resolve
    })
    this.ready = new Promise((resolve, reject) => {
      this.#resolveReady = resolve
      void this.exit.then((reason) => reject(new CodedError('ActorDown', `"${address.name}" ended before it was ready: ${reason.message}`)))
    })
    this.ready.catch(() => {})
  }

  async begin(config: unknown, onRequest?: (request: SupervisorRequest) => void): Promise<void> {
    if (this.#over) return
    const { timeline, onLog, clockOf = timeline.clockOf } = this.#shared
    const { behaviour, ports } = this.#binding
    const { name, incarnation } = this.address
    for (const fault of this.#shared.faults.of(name)) this.#shared.injectedExits.record(this.#target(), fault)
    try {
      await startActor(behaviour, {
        address: this.address,
        slot: this.#slot,
        // A thread receives a copy of its config, so a simulated actor must not share it either.
        config: structuredClone(config),
        ports,
        platform: {
          clock: clockOf(name),
          random: timeline.random.fork(`${name}/${incarnation}`),
          defer: (run) => {
            this.#deferred.push(run)
            timeline.after(0, `${name} turn`, () => this.#deferred.shift()?.(), { actor: name, lane: `${name} turns` })
          },
          connect: (address) => this.#shared.connect(this, address),
          log: (record) => onLog?.(record),
          manyListeners: (signal) => this.#shared.manyListeners?.(signal),
          injectFatalFault: (fault) => this.#injectFatalFault(fault),
          faultHit: (id, count) => this.#shared.faults.hit({ actor: name, id, count }),
          failed: (error, culprit) => this.#end({ ...crashOf(error), trace: this.#actor?.trace() ?? [], ...(culprit ? { culprit } : {}) }),
          finished: () => void this.stop(finishMs),
          supervise: (request) => onRequest?.(request),
          waiting: (waits) => this.#shared.overseer.waiting(this.address, waits),
          ...this.#shared.platform,
        },
        poison: this.#shared.overseer.poisonStateOf(name),
        faults: this.#shared.faults.of(name),
        started: (actor) => {
          this.#actor = actor
          actor.setClockOffset(this.#shared.clocks.of(this.address))
          this.#record(actor)
          for (const peer of this.#shared.running()) actor.directory({ type: 'up', address: peer })
        },
      })
    } catch (error) {
      return this.#end({ ...crashOf(error), message: `init failed: ${messageOf(error)}` })
    }
    if (this.#over) return
    this.isReady = true
    timeline.note(`${name} ready`)
    this.#emit({ type: 'ready', ...this.#self() })
    this.#shared.announce({ type: 'up', address: this.address })
    this.#resolveReady()
  }

  #self() {
    return { address: this.address, slot: this.#slot, at: this.#shared.timeline.clock.monotonic() }
  }

  #target(): InjectionTarget {
    return { name: this.address.name, incarnation: this, worker: undefined }
  }

  #emit(event: HostTraceEvent): void {
    this.#shared.trace?.stage(event)
  }

  /** If tracing is on, reports every message that the actor sends or receives. */
  #record(actor: RunningActor): void {
    const { trace } = this.#shared
    if (!trace) return
    const { address } = this
    const slot = this.#slot
    this.#emit({ type: 'started', ...this.#self() })
    actor.observe(createRecording(address, trace.describe, (event) => trace.stage({ type: 'messages', address, slot, events: [event] })))
  }

  hold(link: Link): void {
    this.#links.add(link)
  }

  accept(link: Link): void {
    if (this.#over || !this.#actor) link.close()
    else this.#actor.accept(link)
  }

  withActor(act: (actor: RunningActor) => void): void {
    if (!this.#over && this.#actor) act(this.#actor)
  }

  learn(event: MonitorEvent): void {
    if (!this.#over) this.#actor?.directory(event)
  }

  #end(exit: ExitReason): void {
    if (this.#over) return
    const injected = this.#shared.injectedExits.explains(this.#target(), exit, exit.code !== undefined && !exit.programmingError)
    const reason = injected ? { ...exit, injected } : exit
    this.#over = true
    this.isReady = false
    this.#shared.timeline.note(`${this.address.name} ended ${reason.type}`)
    this.#actor?.halt()
    this.#emit({ type: 'ended', ...this.#self(), reason })
    for (const link of this.#links) link.close()
    this.#shared.ended(this, reason)
    this.#shared.overseer.ended(this.address, reason)
    this.#binding.ended?.(reason)
    this.#shared.announce({ type: 'down', address: this.address, reason: reason.message })
    this.#resolveExit(reason)
    this.#shared.onExit?.(this.address, reason)
  }

  async stop(timeoutMs: number): Promise<ExitReason> {
    if (this.#stopping || this.#over) return this.exit
    this.#stopping = true
    const timer = this.#shared.timeline.after(timeoutMs, `${this.address.name} is killed`, () =>
      this.kill('killed', `did not stop within ${timeoutMs} ms`),
    )
    try {
      // A killed actor's timers never fire, so its stop() may never settle.
      await Promise.race([this.#actor?.stop(), this.exit])
      this.#end({ type: 'shutdown', message: 'stopped' })
    } catch (error) {
      this.#end({ type: 'killed', message: `terminate failed: ${messageOf(error)}` })
    }
    timer.cancel()
    return this.exit
  }

  kill(type: 'killed' | 'hung' | 'out-of-memory', message: string): void {
    this.#end({ type, message })
  }

  /** Simulates a thread fault. A hang is a pause, followed by the watchdog's kill if it lasts long enough. */
  #injectFatalFault(fault: { readonly id?: string; readonly type: 'hang' | 'out-of-memory'; readonly forMs?: number }): void {
    const { timeline } = this.#shared
    if (fault.type === 'out-of-memory') {
      timeline.after(1, `${this.address.name} is full`, () => this.kill('out-of-memory', 'reached the heap limit'))
      return
    }
    const ms = fault.forMs ?? Number.POSITIVE_INFINITY
    const id = `standing still/${this.address.name}`
    this.#actor?.fault({ id, layer: 'actor', type: 'pause' })
    timeline.after(Math.min(ms, injectedHangMs), `${this.address.name} stood still`, () => {
      if (ms < injectedHangMs) this.#actor?.heal(id)
      else this.kill('hung', `the event loop was blocked for ${injectedHangMs} ms`)
    })
  }

  async fault(spec: FaultSpec) {
    this.#emit({ type: 'fault', ...this.#self(), detail: `${spec.layer} ${spec.type} (${spec.id})` })
    this.#shared.injectedExits.record(this.#target(), spec)
    this.#actor?.fault(spec)
  }
  async heal(id: string) {
    this.#emit({ type: 'fault', ...this.#self(), detail: `over: ${id}` })
    return this.#actor?.heal(id) ?? 0
  }
  async hits(id: string): Promise<number> {
    return this.#actor?.hits(id) ?? 0
  }
  async setClockOffset(offset: ClockOffset) {
    this.#actor?.setClockOffset(offset)
  }
  async health() {
    return this.#actor?.health() ?? { mailbox: 0, handled: 0, handledFrom: {}, deadLetters: {}, waitingFor: {}, heapBytes: 0 }
  }
  async activity(query: ActivityQuery): Promise<ActivityReport> {
    return this.#actor?.activity(query) ?? startingReport
  }
  async inspect() {
    return this.#actor?.inspect()
  }
  async deadLetters() {
    return this.#actor?.deadLetters() ?? { counts: {}, recent: [] }
  }
  async metrics() {
    return this.#actor?.metrics() ?? ''
  }
  usage() {
    return undefined
  }
}
