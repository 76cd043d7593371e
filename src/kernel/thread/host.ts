/**
 * Host over worker_threads: one thread per incarnation. Who is ready is in the directory that every thread has a copy
 * of; two threads are joined by a MessageChannel when one of them asks for it. A death is seen by what an actor or its
 * thread does last, not by its silence; hangs and leaks are seen from outside by the watchdog.
 */
import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import { assert } from '../../base/assert.js'
import type { Timer } from '../../base/clock.js'
import { CodedError, messageOf } from '../../base/errors.js'
import type { LogRecord } from '../../base/log.js'
import type { Address } from '../address.js'
import { sameAddress } from '../address.js'
import type { Behaviour } from '../behaviour.js'
import { type ClockHost, type ClockOffsets, createClockOffsets } from '../clock-advance.js'
import type { MonitorEvent, SupervisorRequest } from '../context.js'
import { createFaultTable, type FaultTable } from '../fault-table.js'
import type { FaultSpec } from '../faults.js'
import { type ExitReason, type FaultHost, finishMs, type Host, type Incarnation, type StartSpec } from '../host.js'
import type { HostInsight } from '../host-insight.js'
import type { ClockOffset } from '../offset-clock.js'
import { createOversight, type Oversight, type OversightOptions } from '../oversight.js'
import type { Protocol } from '../protocol.js'
import type { ReportedWait } from '../wait-graph.js'
import { type ControlClient, connectControl } from './control.js'
import { type HostDirectory, joinAsGuest, type Member } from './guest.js'
import { HeapLimits } from './heap-limits.js'
import { InjectedExits, type InjectionTarget } from './injected-exits.js'
import { createLauncher, type Launcher } from './launcher.js'
import type { FromThread, ThreadStart, ToThread } from './messages.js'
import { createSystemClock } from './platform.js'
import { afterThreadTime } from './thread-time.js'
import { createTraceIntake, type RecordingOptions, type TraceIntake } from './trace-intake.js'
import type { Vessel } from './vessel.js'
import { createVessels, type Vessels } from './vessels.js'
import { createVitalSigns, readInHand, readVitalSigns, requestEnd } from './vital-signs.js'
import { createWatchdog, hangMsDefault, type Watchdog, type WatchdogOptions } from './watchdog.js'

export interface ThreadHostOptions {
  /** The worker entry of a role. */
  readonly entryOf: (entry: string) => URL
  /** Decides all chance of all actors. */
  readonly seed: string
  readonly watchdog: WatchdogOptions
  readonly heapMiBDefault: number
  /** The limit up to which an actor that filled its heap is restarted with a larger one. Default: limits never grow. */
  readonly heapMiBMax?: number
  /**
   * Spare threads to keep ready, by entry: a successor that finds one starts at once, one that finds another entry's has only its
   * code to load. Default none: each costs as much memory as an actor that does nothing, 8 to 12 MiB, and saves some tens of milliseconds.
   */
  readonly spares?: Readonly<Record<string, number>>
  readonly onLog?: (record: LogRecord) => void
  readonly oversight?: OversightOptions
}

export interface ThreadHost extends Host, HostInsight, FaultHost, ClockHost {
  /**
   * Makes the calling thread itself an actor of this name, beside the threads: for composition roots and tests that
   * want to speak to actors. It is nobody's child: leave() ends it.
   */
  join<P extends Protocol>(name: string, behaviour: Behaviour<P, undefined, undefined>): Promise<{ leave(): Promise<void> }>
  /** Records what all actors send and receive, those that run and those to come. Throws 'AlreadyRecording'. */
  record(options: RecordingOptions): { end(): void }
  /** Memory of the whole process, in bytes: threads share it, and what they leak together shows here first. */
  readonly rssBytes: number
  /** Spare threads that are ready now. */
  readonly spares: number
  /** Ends every thread that still lives, at once. */
  close(): Promise<void>
}

/** A Host whose actors are threads of this process. */
export function createThreadHost(options: ThreadHostOptions): ThreadHost {
  const incarnations = new Map<string, number>()
  const slots = new Map<string, number>()
  const threads = new Map<string, Thread>()
  const members = new Map<string, Member>()
  /** Threads whose actors are dead and that are not gone yet, by name. */
  const leaving = new Map<string, Promise<void>>()
  const watchdog = createWatchdog(options.watchdog)
  const launcher = createLauncher()
  const vessels = createVessels(options)
  const heaps = new HeapLimits(options.heapMiBDefault, options.heapMiBMax)
  const injectedExits = new InjectedExits()
  const oversight = createOversight(options.oversight ?? {}, {
    clock: createSystemClock({ unref: true }),
    park: (name, parked) => members.get(name)?.post({ type: 'park', parked }),
    failCall: (name, wait, message) => members.get(name)?.post({ type: 'fail-call', wait, message }),
  })
  const intake = createTraceIntake(
    () => members.values(),
    (name) => slots.get(name) ?? -1,
  )
  const clocks = createClockOffsets(() => threads.values())
  const peersOf = (isLeaf: boolean): Member[] => [...members.values()].filter((member) => !(isLeaf && member.isLeaf))
  const directory = {
    recording: () => intake.order,
    trace: intake.batch,
    waiting: (from: Member, waits: readonly ReportedWait[]) => oversight.waiting(from.address, waits),
    running: (forLeaf = false): Address[] =>
      peersOf(forLeaf)
        .filter((member) => member.isReady)
        .map((member) => member.address),
    announce(event: MonitorEvent, ofLeaf = false) {
      for (const member of peersOf(ofLeaf)) if (!sameAddress(member.address, event.address)) member.post({ type: 'directory', event })
    },
    connect(from: Member, request: number, address: Address) {
      const peer = members.get(address.name)
      if (!peer?.isReady || !sameAddress(peer.address, address)) return from.post({ type: 'connected', request })
      const { port1, port2 } = new MessageChannel()
      from.post({ type: 'connected', request, peer: address, port: port1 }, [port1])
      peer.post({ type: 'accept', peer: from.address, port: port2 }, [port2])
    },
    leaving: (name: string) => leaving.get(name),
    ended(thread: Thread) {
      const { name } = thread.address
      if (threads.get(name) !== thread) return
      threads.delete(name)
      members.delete(name)
      leaving.set(name, thread.gone)
      void thread.gone.then(() => leaving.get(name) === thread.gone && leaving.delete(name))
    },
  }
  const faults = createFaultTable((name) => threads.get(name))
  /** The next incarnation of a name, and its slot in vector clocks. */
  const register = (role: string, name: string): { address: Address; slot: number } => {
    assert(!members.has(name), `"${name}" runs once`)
    const incarnation = (incarnations.get(name) ?? 0) + 1
    incarnations.set(name, incarnation)
    const slot = slots.get(name) ?? slots.size
    slots.set(name, slot)
    return { address: { role, name, incarnation }, slot }
  }
  return {
    start(spec, onRequest) {
      const { address, slot } = register(spec.role, spec.name)
      const thread = new Thread({ ...spec, heapMiB: heaps.of(spec) }, address, slot, {
        heaps,
        injectedExits,
        options,
        watchdog,
        launcher,
        vessels,
        directory,
        faults,
        oversight,
        intake,
        clocks,
        onRequest,
      })
      threads.set(spec.name, thread)
      members.set(spec.name, thread)
      return thread
    },
    async join(name, behaviour) {
      const { address, slot } = register(behaviour.role, name)
      const guest = await joinAsGuest(behaviour, {
        address,
        slot,
        seed: `${options.seed}/${name}`,
        directory,
        ...(options.onLog ? { onLog: options.onLog } : {}),
      })
      members.set(name, guest)
      directory.announce({ type: 'up', address })
      return {
        async leave() {
          members.delete(name)
          directory.announce({ type: 'down', address, reason: 'left' })
          await guest.leave()
        },
      }
    },
    advanceClock: clocks.advanceClock,
    record: (options) => intake.begin(options),
    fault: (name, spec) => faults.fault(name, spec),
    heal: (name, id) => faults.heal(name, id),
    onFaultHit: (listener) => faults.onFaultHit(listener),
    ...oversight,
    get rssBytes() {
      return process.memoryUsage.rss()
    },
    get spares() {
      return vessels.spares
    },
    async close() {
      watchdog.close()
      vessels.close()
      const left = [...threads.values()]
      for (const thread of left) thread.kill('killed', 'the host was closed')
      await Promise.all([...left.map((thread) => thread.gone), ...leaving.values()])
    },
  }
}

interface Surroundings {
  readonly options: ThreadHostOptions
  readonly watchdog: Watchdog
  readonly launcher: Launcher
  readonly vessels: Vessels
  readonly heaps: HeapLimits
  readonly injectedExits: InjectedExits
  readonly faults: FaultTable
  readonly oversight: Oversight
  readonly intake: TraceIntake
  readonly clocks: ClockOffsets
  readonly onRequest: ((request: SupervisorRequest) => void) | undefined
  readonly directory: HostDirectory & {
    announce(event: MonitorEvent, ofLeaf: boolean): void
    /** Resolves when the last incarnation's thread is gone; undefined when it is. */
    leaving(name: string): Promise<void> | undefined
    ended(thread: Thread): void
  }
}

/** How much more of its own time a hung thread gets to end itself before it is terminated. */
const hungEndMs = 40

/** A process sends its beats as messages, so several must fit into one period of the watchdog. */
const processHeartbeatMs = 50

class Thread implements Incarnation, Member {
  readonly address: Address
  readonly ready: Promise<void>
  readonly exit: Promise<ExitReason>
  /** Resolves when the thread has let go of all it held: up to 15 ms after the actor's death, which is when its port closes. */
  readonly gone: Promise<void>
  readonly isLeaf: boolean
  isReady = false
  #vessel: Vessel | undefined
  readonly #port: MessagePort
  readonly #control: ControlClient
  readonly #signs = createVitalSigns()
  readonly #around: Surroundings
  /** Why it is ending, once that is decided; the first reason counts. */
  #reason: ExitReason | undefined
  #resolveReady: () => void = () => {}
  #resolveExit: (reason: ExitReason) => void = () => {}
  #resolveGone: () => void = () => {}
  #isOver = false
  #isClosed = false
  #failedWithCodedError = false
  #loaded: () => void = () => {}
  #stopping: Promise<ExitReason> | undefined
  /** Timers that terminate the thread unless it ends itself first, by their limit. */
  readonly #ending = new Map<number, Timer>()

  constructor(spec: StartSpec, address: Address, slot: number, around: Surroundings) {
    this.address = address
    this.isLeaf = spec.leaf ?? false
    this.#around = around
    const host = new MessageChannel()
    const control = new MessageChannel()
    const { options, directory } = around
    const start: ThreadStart = {
      address,
      slot,
      seed: `${options.seed}/${address.name}/${address.incarnation}`,
      config: spec.config,
      control: control.port2,
      host: host.port2,
      heartbeat: this.#signs,
      heartbeatPeriodMs: spec.placement?.type === 'process' ? processHeartbeatMs : around.watchdog.periodMs,
      running: directory.running(this.isLeaf),
      clockOffset: around.clocks.of(address),
      faults: around.faults.of(address.name),
      poison: around.oversight.brief(address.name),
      ...(around.intake.order ? { recording: around.intake.order } : {}),
    }
    for (const fault of start.faults) around.injectedExits.record(this.#target, fault)
    around.intake.life(address, 'started')
    this.#port = host.port1
    this.#port.on('message', (message: FromThread) => this.#receive(message))
    this.#port.on('close', () => {
      this.#isClosed = true
      this.#dead()
    })
    this.exit = new Promise((resolve) => {
      this.#resolveExit = resolve
    })
    // A heap that a fault has filled shows nothing about how much the actor needs.
    void this.exit.then(({ type, injected }) => type === 'out-of-memory' && !injected && around.heaps.exhausted(spec))
    this.gone = new Promise((resolve) => {
      this.#resolveGone = resolve
    })
    this.#control = connectControl(control.port1, address.name, this.exit, (ms, run) => this.deadline(ms, run))
    this.ready = new Promise((resolve, reject) => {
      this.#resolveReady = resolve
      void this.exit.then((reason) => reject(new CodedError('ActorDown', `"${address.name}" ended before it was ready: ${reason.message}`)))
    })
    this.ready.catch(() => {})
    const launch = (): void =>
      around.launcher.ask((loaded) => {
        if (this.#reason) return loaded()
        this.#loaded = loaded
        this.#launch(spec, start)
        // A shared thread loads its code once, and starts its actors one after another by itself.
        if (spec.placement?.type === 'shared') queueMicrotask(loaded)
      })
    // Its predecessor may still write to a file or hold a socket.
    const predecessor = directory.leaving(address.name)
    if (predecessor) void predecessor.then(launch)
    else launch()
  }

  #launch(spec: StartSpec, start: ThreadStart): void {
    const { vessels, watchdog } = this.#around
    this.#vessel = vessels.open(spec, start, {
      error: (error) => this.#decide(exitOf(error)),
      exit: (code, reason) => {
        for (const timer of this.#ending.values()) timer.cancel()
        if (reason) this.#decide(reason)
        this.#over(code)
        this.#resolveGone()
      },
    })
    watchdog.watch(this, this.#vessel.worker, this.#signs)
  }

  post(message: ToThread, transfer: MessagePort[] = []): void {
    this.#port.postMessage(message, transfer)
  }

  #receive(message: FromThread): void {
    switch (message.type) {
      case 'loaded':
        return this.#loaded()
      case 'ready':
        this.isReady = true
        this.#around.intake.life(this.address, 'ready')
        this.#around.directory.announce({ type: 'up', address: this.address }, this.isLeaf)
        return this.#resolveReady()
      case 'failed': {
        const { code, message: text } = message.error
        const { culprit, stack, programmingError } = message
        const causes = { ...(culprit && { culprit }), ...(programmingError && { programmingError }) }
        this.#failedWithCodedError = message.isCodedError
        return this.#decide({ type: 'crashed', message: text, code, stack, trace: message.trace, ...causes })
      }
      case 'dead':
        return this.#dead()
      case 'connect':
        return this.#around.directory.connect(this, message.request, message.address)
      case 'finish':
        return void this.stop(finishMs)
      case 'supervise':
        return this.#around.onRequest?.(message.request)
      case 'waiting':
        return this.#around.directory.waiting(this, message.waits)
      case 'trace':
        return this.#around.intake.batch(this, message.batch)
      case 'log':
        return this.#around.options.onLog?.(message.record)
      case 'fault-hit':
        return this.#around.faults.hit({ actor: this.address.name, id: message.id, count: message.count })
    }
  }

  #decide(reason: ExitReason): void {
    this.#reason ??= reason
  }

  /** Its actor is no more, though the thread may be. Why may be known only with the thread's exit code. */
  #dead(): void {
    if (!this.#reason || this.#isOver) return
    // It is leaving by itself, so it is no longer hung. The long limit covers a thread that hangs on its way out.
    this.#ending.get(hungEndMs)?.cancel()
    if (this.#vessel) this.#askToEnd(this.#vessel, hangMsDefault)
    this.#over(1)
  }

  #over(code: number): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#resolveExit(this.#ended(code))
  }

  #ended(code: number): ExitReason {
    this.#loaded()
    // What the thread said last may still lie in its port: a crash report says more than an exit code.
    // To read a port that has closed ends the process.
    while (!this.#isClosed) {
      const last = receiveMessageOnPort(this.#port)
      if (!last) break
      this.#receive(last.message)
    }
    this.#decide(
      this.#stopping && code === 0 ? { type: 'shutdown', message: 'stopped' } : { type: 'crashed', message: `exit code ${code}` },
    )
    this.isReady = false
    this.#around.watchdog.forget(this)
    this.#around.directory.ended(this)
    const decided = this.#reason as ExitReason
    const blameless = decided.type === 'shutdown' || decided.type === 'killed'
    const culprit = decided.culprit ?? (blameless ? undefined : readInHand(this.#signs))
    const injected = this.#around.injectedExits.explains(this.#target, decided, this.#failedWithCodedError)
    const reason = { ...decided, ...(culprit ? { culprit } : {}), ...(injected ? { injected } : {}) }
    this.#around.oversight.ended(this.address, reason)
    this.#around.intake.ended(this.address, reason)
    this.#around.directory.announce({ type: 'down', address: this.address, reason: reason.message }, this.isLeaf)
    this.#port.close()
    this.#control.release()
    return reason
  }

  stop(timeoutMs: number): Promise<ExitReason> {
    this.#stopping ??= this.#stop(timeoutMs)
    return this.#stopping
  }

  async #stop(timeoutMs: number): Promise<ExitReason> {
    const timer = this.deadline(timeoutMs, () => this.kill('killed', `did not stop within ${timeoutMs} ms`))
    this.#control.stop().catch((error) => {
      // The thread's exit always comes first: comlink has no more to say than that. Anything else is a failing terminate.
      if (error instanceof CodedError) return
      const message = `terminate failed: ${messageOf(error)}`
      this.#decide({ type: 'killed', message, stack: error?.stack ?? message })
      this.kill('killed', message)
    })
    const reason = await this.exit
    timer.cancel()
    return reason
  }

  kill(type: 'killed' | 'hung' | 'out-of-memory', message: string): void {
    if (this.#isOver) return
    this.#decide({ type, message })
    const vessel = this.#vessel
    if (!vessel) {
      this.#over(1)
      this.#resolveGone()
    } else if (!vessel.worker) vessel.end()
    else if (readVitalSigns(this.#signs).beats === 0 && !vessel.cancel) vessel.end()
    else this.#askToEnd(vessel, type === 'hung' ? hungEndMs : hangMsDefault)
  }

  /**
   * Node aborts the whole process when a worker is terminated inside its HTTP parser. So a thread is asked to end itself between two
   * events, and is terminated only when it has had `limitMs` of its own time without doing so.
   */
  #askToEnd(vessel: Vessel, limitMs: number): void {
    if (this.#ending.has(limitMs)) return
    this.#ending.set(
      limitMs,
      this.deadline(limitMs, () => vessel.end()),
    )
    requestEnd(this.#signs)
    this.post({ type: 'end' })
    if (!this.isReady) vessel.cancel?.()
  }

  get #target(): InjectionTarget {
    return { name: this.address.name, incarnation: this, worker: this.#vessel?.worker }
  }

  deadline(ms: number, run: () => void): Timer {
    return afterThreadTime(ms, () => this.#vessel && readVitalSigns(this.#signs).threadId, run)
  }

  async fault(spec: FaultSpec) {
    this.#around.intake.fault(this.address, `${spec.layer} ${spec.type} (${spec.id})`)
    this.#around.injectedExits.record(this.#target, spec)
    const expectHang = (): void => {
      if (spec.layer === 'actor' && spec.type === 'hang') this.#around.watchdog.expectHang(this, spec.forMs ?? Number.POSITIVE_INFINITY)
    }
    // A process may hang before its reply has left.
    if (!this.#vessel?.worker) expectHang()
    await this.#control.fault(spec)
    expectHang()
  }
  heal(id: string) {
    this.#around.intake.fault(this.address, `over: ${id}`)
    return this.#control.heal(id)
  }
  setClockOffset(offset: ClockOffset) {
    return this.#control.setClockOffset(offset)
  }
  health() {
    return this.#control.health()
  }
  inspect() {
    return this.#control.inspect()
  }
  deadLetters() {
    return this.#control.deadLetters()
  }
  metrics() {
    return this.#control.metrics()
  }
  usage() {
    return this.#around.watchdog.usage(this)
  }
}

function exitOf(error: Error & { code?: string }): ExitReason {
  const type = error.code === 'ERR_WORKER_OUT_OF_MEMORY' ? 'out-of-memory' : 'crashed'
  return {
    type,
    message: messageOf(error),
    ...(type === 'crashed' ? { stack: error.stack } : {}),
    ...(error.code ? { code: error.code } : {}),
  }
}
