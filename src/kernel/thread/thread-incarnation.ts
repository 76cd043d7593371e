/**
 * The host's side of one incarnation; entry.ts is the worker's side. It launches the worker, relays its messages and determines why it
 * exited. An exit is detected from the actor's last message or the thread's exit event, never from a timeout.
 */
import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import type { Timer } from '../../base/clock.js'
import { CodedError, messageOf } from '../../base/errors.js'
import type { LogRecord } from '../../base/log.js'
import type { ActivityQuery, ActivityReport } from '../activity.js'
import type { ActorMonitor } from '../actor-monitor.js'
import type { Address } from '../address.js'
import type { ClockOffsets } from '../clock-advance.js'
import type { SupervisorRequest } from '../context.js'
import type { FaultTable } from '../fault-table.js'
import type { FaultSpec } from '../faults.js'
import { type ExitReason, finishMs, type Incarnation, type StartSpec } from '../host.js'
import type { InjectedExits, InjectionTarget } from '../injected-exits.js'
import type { ClockOffset } from '../offset-clock.js'
import { type ControlClient, connectControl } from './control.js'
import type { HeapLimits } from './heap-limits.js'
import type { LoadLimiter } from './launcher.js'
import type { Member, MemberTable } from './member-table.js'
import type { FromThread, ThreadStart, ToThread } from './messages.js'
import { afterThreadTime } from './thread-time.js'
import type { TraceIntake } from './trace-intake.js'
import { createVitalSigns, readCurrentMessage, readVitalSigns, requestEnd } from './vital-signs.js'
import { hangMsDefault, type Watchdog } from './watchdog.js'
import type { WorkerHandle } from './worker-handle.js'
import type { WorkerLauncher } from './worker-launcher.js'

/** The parts of the host that an incarnation uses. */
export interface HostServices {
  readonly seed: string
  readonly idSalt: string
  readonly members: MemberTable
  readonly watchdog: Watchdog
  readonly loadLimiter: LoadLimiter
  readonly launcher: WorkerLauncher
  readonly heaps: HeapLimits
  readonly injectedExits: InjectedExits
  readonly faults: FaultTable
  readonly actorMonitor: ActorMonitor
  readonly intake: TraceIntake
  readonly clocks: ClockOffsets
  readonly onLog: ((record: LogRecord) => void) | undefined
  readonly onRequest?: ((request: SupervisorRequest) => void) | undefined
  /** Resolves when the previous incarnation's thread has exited. Undefined if it already has. */
  predecessorGone(name: string): Promise<void> | undefined
  /** Called when the actor has exited. Its thread may still be running. */
  onExit(incarnation: ThreadIncarnation): void
}

/** The thread time that a hung thread gets to exit by itself before it is terminated. */
const hungEndMs = 40

/** A process sends its heartbeats as messages, so several must fit into one watchdog period. */
const processHeartbeatMs = 50

export class ThreadIncarnation implements Incarnation, Member {
  readonly address: Address
  readonly ready: Promise<void>
  readonly exit: Promise<ExitReason>
  /** Resolves when the thread has released all its resources. This can be 15 ms after `exit`, which resolves when its port closes. */
  readonly gone: Promise<void>
  readonly isLeaf: boolean
  isReady = false
  #handle: WorkerHandle | undefined
  readonly #port: MessagePort
  readonly #control: ControlClient
  readonly #signs = createVitalSigns()
  readonly #services: HostServices
  /** The exit reason, once known. The first reason wins. */
  #reason: ExitReason | undefined
  #resolveReady: () => void = () => {}
  #resolveExit: (reason: ExitReason) => void = () => {}
  #resolveGone: () => void = () => {}
  #hasExited = false
  #isClosed = false
  #failedWithCodedError = false
  #loaded: () => void = () => {}
  #stopping: Promise<ExitReason> | undefined
  /** Timers that terminate the thread unless it exits first, keyed by their delay. */
  readonly #terminationTimers = new Map<number, Timer>()

  constructor(spec: StartSpec, address: Address, slot: number, services: HostServices) {
    this.address = address
    this.isLeaf = spec.leaf ?? false
    this.#services = services
    const host = new MessageChannel()
    const control = new MessageChannel()
    const start: ThreadStart = {
      address,
      slot,
      seed: `${services.seed}/${address.name}/${address.incarnation}`,
      idSalt: services.idSalt,
      config: spec.config,
      control: control.port2,
      host: host.port2,
      heartbeat: this.#signs,
      heartbeatPeriodMs: spec.placement?.type === 'process' ? processHeartbeatMs : services.watchdog.periodMs,
      running: services.members.running(this.isLeaf),
      clockOffset: services.clocks.of(address),
      faults: services.faults.of(address.name),
      poison: services.actorMonitor.poisonStateOf(address.name),
      ...(services.intake.order ? { recording: services.intake.order } : {}),
    }
    for (const fault of start.faults) services.injectedExits.record(this.#target, fault)
    services.intake.lifecycle(address, 'started')
    this.#port = host.port1
    this.#port.on('message', (message: FromThread) => this.#receive(message))
    this.#port.on('close', () => {
      this.#isClosed = true
      this.#actorDied()
    })
    this.exit = new Promise((resolve) => {
      this.#resolveExit = resolve
    })
    // An injected out-of-memory fault says nothing about how much heap the actor needs.
    void this.exit.then(({ type, injected }) => type === 'out-of-memory' && !injected && services.heaps.exhausted(spec))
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
      services.loadLimiter.schedule((loaded) => {
        if (this.#reason) return loaded()
        this.#loaded = loaded
        this.#launch(spec, start)
        // A shared thread loads its code once and starts its actors sequentially, so it needs no throttling.
        if (spec.placement?.type === 'shared') queueMicrotask(loaded)
      })
    // Wait for the previous incarnation's thread, which may still be writing a file or holding a socket.
    const predecessor = services.predecessorGone(address.name)
    if (predecessor) void predecessor.then(launch)
    else launch()
  }

  #launch(spec: StartSpec, start: ThreadStart): void {
    const { launcher, watchdog } = this.#services
    this.#handle = launcher.open(spec, start, {
      error: (error) => this.#setReason(exitOf(error)),
      exit: (code, reason) => {
        for (const timer of this.#terminationTimers.values()) timer.cancel()
        if (reason) this.#setReason(reason)
        this.#finish(code)
        this.#resolveGone()
      },
    })
    watchdog.watch(this, this.#handle.worker, this.#signs)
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
        this.#services.intake.lifecycle(this.address, 'ready')
        this.#services.members.announce({ type: 'up', address: this.address }, this.isLeaf)
        return this.#resolveReady()
      case 'failed': {
        const { code, message: text } = message.error
        const { culprit, stack, programmingError } = message
        const causes = { ...(culprit && { culprit }), ...(programmingError && { programmingError }) }
        this.#failedWithCodedError = message.isCodedError
        return this.#setReason({ type: 'crashed', message: text, code, stack, trace: message.trace, ...causes })
      }
      case 'dead':
        return this.#actorDied()
      case 'connect':
        return this.#services.members.connect(this, message.request, message.address)
      case 'finish':
        void this.stop(finishMs)
        return
      case 'supervise':
        return this.#services.onRequest?.(message.request)
      case 'waiting':
        return this.#services.actorMonitor.waiting(this.address, message.waits)
      case 'trace':
        return this.#services.intake.batch(this, message.batch)
      case 'log':
        return this.#services.onLog?.(message.record)
      case 'fault-hit':
        return this.#services.faults.hit({ actor: this.address.name, id: message.id, count: message.count })
    }
  }

  #setReason(reason: ExitReason): void {
    this.#reason ??= reason
  }

  /** The actor has died, but its thread may still be exiting. If the reason is not known yet, wait for the exit code. */
  #actorDied(): void {
    if (!this.#reason || this.#hasExited) return
    // The thread is exiting by itself, so it is not hung. The longer limit covers a hang during the exit.
    this.#terminationTimers.get(hungEndMs)?.cancel()
    if (this.#handle) this.#requestExit(this.#handle, hangMsDefault)
    this.#finish(1)
  }

  #finish(code: number): void {
    if (this.#hasExited) return
    this.#hasExited = true
    this.#resolveExit(this.#cleanUp(code))
  }

  /** Handles the messages that have arrived. Reading a closed port would abort the process. */
  #drainPort(): void {
    while (!this.#isClosed) {
      const last = receiveMessageOnPort(this.#port)
      if (!last) break
      this.#receive(last.message)
    }
  }

  #cleanUp(code: number): ExitReason {
    this.#loaded()
    // The port may still hold a crash report that explains more than the exit code.
    this.#drainPort()
    this.#setReason(
      this.#stopping && code === 0 ? { type: 'shutdown', message: 'stopped' } : { type: 'crashed', message: `exit code ${code}` },
    )
    this.isReady = false
    this.#services.watchdog.forget(this)
    this.#services.onExit(this)
    const decided = this.#reason as ExitReason
    const blameless = decided.type === 'shutdown' || decided.type === 'killed'
    const culprit = decided.culprit ?? (blameless ? undefined : readCurrentMessage(this.#signs))
    const injected = this.#services.injectedExits.explains(this.#target, decided, this.#failedWithCodedError)
    const reason = { ...decided, ...(culprit ? { culprit } : {}), ...(injected ? { injected } : {}) }
    this.#services.actorMonitor.ended(this.address, reason)
    this.#services.intake.ended(this.address, reason)
    this.#services.members.announce({ type: 'down', address: this.address, reason: reason.message }, this.isLeaf)
    this.#isClosed = true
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
      // A CodedError only means that the thread exited before it could reply. Any other error came from Instance.terminate.
      if (error instanceof CodedError) return
      const message = `terminate failed: ${messageOf(error)}`
      this.#setReason({ type: 'killed', message, stack: error?.stack ?? message })
      this.kill('killed', message)
    })
    const reason = await this.exit
    timer.cancel()
    return reason
  }

  kill(type: 'killed' | 'hung' | 'out-of-memory', message: string): void {
    if (this.#hasExited) return
    this.#setReason({ type, message })
    const handle = this.#handle
    if (!handle) {
      this.#finish(1)
      this.#resolveGone()
    } else if (!handle.worker) handle.end()
    else if (readVitalSigns(this.#signs).beats === 0 && !handle.cancel) handle.end()
    else this.#requestExit(handle, type === 'hung' ? hungEndMs : hangMsDefault)
  }

  /**
   * Node aborts the whole process if a worker is terminated inside its HTTP parser. So the thread is first asked to exit between two
   * events, and is terminated only if it has not done so after `limitMs` of thread time.
   */
  #requestExit(handle: WorkerHandle, limitMs: number): void {
    if (this.#terminationTimers.has(limitMs)) return
    this.#terminationTimers.set(
      limitMs,
      this.deadline(limitMs, () => handle.end()),
    )
    requestEnd(this.#signs)
    this.post({ type: 'end' })
    if (!this.isReady) handle.cancel?.()
  }

  get #target(): InjectionTarget {
    return { name: this.address.name, incarnation: this, worker: this.#handle?.worker }
  }

  deadline(ms: number, run: () => void): Timer {
    return afterThreadTime(ms, () => this.#handle && readVitalSigns(this.#signs).threadId, run)
  }

  async fault(spec: FaultSpec) {
    this.#services.intake.fault(this.address, `${spec.layer} ${spec.type} (${spec.id})`)
    this.#services.injectedExits.record(this.#target, spec)
    const expectHang = (): void => {
      if (spec.layer === 'actor' && spec.type === 'hang') this.#services.watchdog.expectHang(this, spec.forMs ?? Number.POSITIVE_INFINITY)
    }
    // A process may hang before its reply is sent.
    if (!this.#handle?.worker) expectHang()
    await this.#control.fault(spec)
    expectHang()
  }
  heal(id: string) {
    this.#services.intake.fault(this.address, `over: ${id}`)
    return this.#control.heal(id)
  }
  hits(id: string): Promise<number> {
    return this.#control.hits(id)
  }
  setClockOffset(offset: ClockOffset) {
    return this.#control.setClockOffset(offset)
  }
  health() {
    return this.#control.health()
  }
  async activity(query: ActivityQuery): Promise<ActivityReport> {
    const report = await this.#control.activity(query)
    this.#drainPort()
    return report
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
    return this.#services.watchdog.usage(this)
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
