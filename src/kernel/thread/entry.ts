/**
 * The worker side of the thread host. Every file in actors/ calls runActor(), which builds a Platform from the real machine, starts the
 * behaviour and serves control calls. An uncaught exception or unhandled rejection anywhere in the thread crashes the actor. In a shared
 * worker (shared-worker.ts), runActor() only registers the behaviour, and the shared worker starts the actors.
 */
import { setMaxListeners } from 'node:events'
import { threadId, workerData } from 'node:worker_threads'
import { assert } from '../../base/assert.js'
import { CodedError, messageOf, rootCauseOf, toWire } from '../../base/errors.js'
import { defer } from '../../base/platform/event-loop.js'
import { createSystemClock } from '../../base/platform/system-clock.js'
import { programmingErrorOf } from '../../base/programming-error.js'
import { createRandom } from '../../base/random.js'
import { startingReport } from '../activity.js'
import { startActor } from '../actor-lifecycle.js'
import type { Address } from '../address.js'
import type { Behaviour } from '../behaviour.js'
import type { Link } from '../link.js'
import type { ClockOffset } from '../offset-clock.js'
import type { Platform } from '../platform.js'
import type { Culprit } from '../poison.js'
import type { Protocol } from '../protocol.js'
import type { RunningActor } from '../running-actor.js'
import { type Control, serveControl } from './control.js'
import { controlRecording, deliver, isRecordingMessage } from './dispatch.js'
import type { FromThread, ThreadStart, ToThread } from './messages.js'
import { measureOwnUsage } from './own-usage.js'
import { createPortLink } from './port-link.js'
import { currentRegistrar, type RunActor, type WorkerSlot } from './shared-worker.js'
import { createFatalFaultInjector } from './thread-faults.js'
import { nameThread } from './thread-name.js'
import { createTraceStream, type TraceStream, unrecordedSlots } from './trace-stream.js'
import { beat, publishCurrentMessage, recentMemory } from './vital-signs.js'

/** Runs `behaviour` as the actor that the host started this thread for. */
export async function runActor<P extends Protocol, Config, Ports>(behaviour: Behaviour<P, Config, Ports>, ports: Ports): Promise<void> {
  const run: RunActor = async (start, workerSlot) => new WorkerActor(start, workerSlot).run(behaviour, ports)
  const registrar = currentRegistrar()
  if (registrar) return registrar(run)
  const start = workerData as ThreadStart
  assert(start?.address, `thread ${threadId} was started by a host`)
  await run(start, { solo: true, exit: (code) => process.exit(code) })
}

interface PendingConnect {
  readonly name: string
  readonly resolve: (link: Link) => void
  readonly reject: (error: unknown) => void
}

const healthBeforeStart = { mailbox: 0, handled: 0, handledFrom: {}, deadLetters: {}, waitingFor: {} }

/** Connects one incarnation to its host. thread-incarnation.ts is the other end. */
class WorkerActor {
  readonly #start: ThreadStart
  readonly #workerSlot: WorkerSlot
  readonly #traces: TraceStream
  readonly #connects = new Map<number, PendingConnect>()
  #connectCount = 0
  /** Host messages that arrived before the actor existed. */
  readonly #backlog: ToThread[] = []
  #clockOffset: ClockOffset
  #actor: RunningActor | undefined
  #stopHeartbeat: () => void = () => {}
  #hasExited = false

  constructor(start: ThreadStart, workerSlot: WorkerSlot) {
    this.#start = start
    this.#workerSlot = workerSlot
    this.#clockOffset = start.clockOffset
    this.#traces = createTraceStream(start.address, (batch) => this.#post({ type: 'trace', batch }))
  }

  /** Resolves when the behaviour's init has finished or failed. */
  async run<P extends Protocol, Config, Ports>(behaviour: Behaviour<P, Config, Ports>, ports: Ports): Promise<void> {
    const { address, slot, config, faults, poison, recording } = this.#start
    this.#attachToHost()
    try {
      if (recording) await this.#traces.begin(recording)
      await startActor(behaviour as unknown as Behaviour<Protocol, Config, Ports>, {
        address,
        slot,
        config: config as Config,
        ports,
        platform: this.#platform(),
        faults,
        poison,
        started: (actor) => this.#adopt(actor),
      })
    } catch (error) {
      return this.#fail(new Error(`init failed: ${messageOf(error)}`, { cause: error }))
    }
    if (!this.#hasExited) this.#post({ type: 'ready' })
  }

  /** Runs before init, so that an actor with a slow start can still be stopped. */
  #attachToHost(): void {
    const { address, heartbeat, heartbeatPeriodMs, running, host, control } = this.#start
    this.#post({ type: 'loaded' })
    this.#stopHeartbeat = beat(heartbeat, heartbeatPeriodMs)
    this.#workerSlot.onEnd = () => this.#exit(1)
    // Every call and stream may listen to the actor's stop signal, so many listeners do not indicate a leak.
    setMaxListeners(0)
    if (this.#workerSlot.solo) {
      nameThread(address.name)
      process.on('uncaughtException', (error) => this.#fail(error))
      process.on('unhandledRejection', (error) => this.#fail(error))
    }
    for (const peer of running) this.#backlog.push({ type: 'directory', event: { type: 'up', address: peer } })
    host.on('message', (message: ToThread) => this.#receive(message))
    serveControl(control, this.#control())
  }

  #adopt(actor: RunningActor): void {
    this.#actor = actor
    actor.setClockOffset(this.#clockOffset)
    this.#traces.attach(actor)
    for (const message of this.#backlog.splice(0)) this.#receive(message)
  }

  #platform(): Platform {
    const { seed, idSalt, heartbeat } = this.#start
    return {
      clock: createSystemClock(),
      random: createRandom(seed),
      idSalt,
      defer,
      log: (record) => this.#post({ type: 'log', record }),
      failed: (error, culprit) => this.#fail(error, culprit),
      injectFatalFault: createFatalFaultInjector(heartbeat, () => this.#exit(1)),
      faultHit: (id, count) => this.#post({ type: 'fault-hit', id, count }),
      finished: () => this.#post({ type: 'finish' }),
      supervise: (request) => this.#post({ type: 'supervise', request }),
      tracing: { unrecordedSlots, ringEvents: this.#workerSlot.solo ? 512 : 32 },
      usage: this.#workerSlot.solo ? measureOwnUsage() : undefined,
      waiting: (waits) => this.#post({ type: 'waiting', waits }),
      currentMessage: (message) => publishCurrentMessage(heartbeat, message),
      connect: (peer) => this.#connect(peer),
    }
  }

  #control(): Control {
    return {
      stop: async () => {
        await this.#actor?.stop()
        this.#exit(0)
      },
      health: () => ({ ...(this.#actor?.health() ?? healthBeforeStart), heapBytes: recentMemory().heapUsed }),
      activity: (query) => this.#actor?.activity(query) ?? startingReport,
      inspect: () => this.#actor?.inspect(),
      deadLetters: () => this.#actor?.deadLetters() ?? { counts: {}, recent: [] },
      metrics: () => this.#actor?.metrics() ?? '',
      fault: (spec) => this.#actor?.fault(spec),
      heal: (id) => this.#actor?.heal(id) ?? 0,
      hits: (id) => this.#actor?.hits(id) ?? 0,
      setClockOffset: (offset) => {
        this.#clockOffset = offset
        this.#actor?.setClockOffset(offset)
      },
    }
  }

  #post(message: FromThread): void {
    this.#start.host.postMessage(message)
  }

  #receive(message: ToThread): void {
    if (message.type === 'end') return this.#exit(1)
    if (message.type === 'connected') return this.#connected(message)
    if (isRecordingMessage(message)) return controlRecording(this.#traces, message)
    if (this.#actor) deliver(this.#actor, message)
    else this.#backlog.push(message)
  }

  #connect(peer: Address): Promise<Link> {
    return new Promise((resolve, reject) => {
      const request = ++this.#connectCount
      this.#connects.set(request, { resolve, reject, name: peer.name })
      this.#post({ type: 'connect', request, address: peer })
    })
  }

  #connected({ request, port, peer }: ToThread & { type: 'connected' }): void {
    const pending = this.#connects.get(request)
    this.#connects.delete(request)
    if (port && peer) pending?.resolve(createPortLink(port, peer))
    else pending?.reject(new CodedError('ActorNotRunning', `Cannot reach "${pending.name}": it is not running`))
  }

  /** Sends the host a crash report, and exits. */
  #fail(error: unknown, culprit?: Culprit): void {
    if (this.#hasExited) return
    this.#traces.flush()
    const root = rootCauseOf(error)
    this.#post({
      type: 'failed',
      error: toWire(error),
      stack: root instanceof Error ? root.stack : undefined,
      isCodedError: root instanceof CodedError,
      programmingError: programmingErrorOf(error),
      trace: this.#actor?.trace() ?? [],
      ...(culprit ? { culprit } : {}),
    })
    this.#exit(1)
  }

  #exit(code: number): void {
    if (this.#hasExited) return
    this.#hasExited = true
    this.#traces.flush()
    if (code !== 0) this.#post({ type: 'dead' })
    this.#actor?.halt()
    this.#stopHeartbeat()
    // Exit asynchronously: exiting from a callback of Node's HTTP parser can abort the whole process.
    setImmediate(() => {
      this.#workerSlot.exit(code)
      this.#start.host.close()
      this.#start.control.close()
    })
  }
}
