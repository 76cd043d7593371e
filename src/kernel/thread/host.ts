/**
 * Implements Host on worker_threads. This file wires the parts together: member-table.ts tracks and links the actors,
 * thread-incarnation.ts manages each one, and watchdog.ts detects hangs and memory leaks from outside.
 */
import { randomUUID } from 'node:crypto'
import type { LogRecord } from '../../base/log.js'
import { createSystemClock } from '../../base/platform/system-clock.js'
import { type ActorMonitorOptions, createActorMonitor } from '../actor-monitor.js'
import type { Behaviour } from '../behaviour.js'
import { type ClockHost, createClockOffsets } from '../clock-advance.js'
import { createFaultTable } from '../fault-table.js'
import type { FaultHost, Host } from '../host.js'
import type { HostDiagnostics } from '../host-diagnostics.js'
import { InjectedExits } from '../injected-exits.js'
import type { Protocol } from '../protocol.js'
import { type HostDirectory, joinAsGuest } from './guest.js'
import { HeapLimits } from './heap-limits.js'
import { createLoadLimiter } from './launcher.js'
import { MemberTable } from './member-table.js'
import { SpareThreads } from './spare-threads.js'
import { type HostServices, ThreadIncarnation } from './thread-incarnation.js'
import { createTraceIntake, type RecordingOptions } from './trace-intake.js'
import { createWatchdog, type WatchdogOptions } from './watchdog.js'
import { createWorkerLauncher } from './worker-launcher.js'

export interface ThreadHostOptions {
  /** Resolves an entry name to its worker script. */
  readonly entryOf: (entry: string) => URL
  /** Seeds the random number generators of all actors. */
  readonly seed: string
  /**
   * Set it if the actors will meet data from another run, which may have had the same seed. Their identifiers, such as the uids of objects,
   * then do not follow the seed, so that they cannot repeat the stored ones.
   */
  readonly hasEarlierData?: boolean
  readonly watchdog: WatchdogOptions
  readonly heapMiBDefault: number
  /** The limit up to which an actor that filled its heap is restarted with a larger one. Default: limits never grow. */
  readonly heapMiBMax?: number
  /**
   * The number of spare threads to keep, by entry. A restarted actor starts immediately in a spare of its own entry, and only has to load
   * its code in another entry's. Default: none, because a spare costs as much as an idle actor (8 to 12 MiB) and saves only tens of
   * milliseconds.
   */
  readonly spares?: Readonly<Record<string, number>>
  /** Spares that were started before the host, which takes them over. */
  readonly spareThreads?: SpareThreads
  readonly onLog?: (record: LogRecord) => void
  readonly actorMonitor?: ActorMonitorOptions
}

export interface ThreadHost extends Host, HostDiagnostics, FaultHost, ClockHost {
  /**
   * Runs an actor on the calling thread, so that the main program or a test can talk to other actors. It is unsupervised, and leave() stops
   * it.
   */
  join<P extends Protocol>(name: string, behaviour: Behaviour<P, undefined, undefined>): Promise<{ leave(): Promise<void> }>
  /** Records the messages of all current and future actors. Throws 'AlreadyRecording'. */
  record(options: RecordingOptions): { end(): void }
  /** The resident memory of the whole process. A leak that is spread over many threads shows here first. */
  readonly rssBytes: number
  /** The number of spare threads that are ready. */
  readonly spares: number
  /** Kills all remaining actors and waits for their threads to exit. */
  close(): Promise<void>
}

export function createThreadHost(options: ThreadHostOptions): ThreadHost {
  const threads = new Map<string, ThreadIncarnation>()
  /** By actor name: threads that are still exiting after their actor died. */
  const exiting = new Map<string, Promise<void>>()
  const spares = options.spareThreads ?? new SpareThreads(options.entryOf, options.heapMiBDefault)
  spares.wanted = options.spares ?? {}
  const services = createServices(options, spares, threads, exiting)
  const { members, heaps, clocks, intake, faults, actorMonitor, watchdog } = services
  return {
    start(spec, onRequest) {
      const { address, slot } = members.allocate(spec.role, spec.name)
      const thread = new ThreadIncarnation({ ...spec, heapMiB: heaps.of(spec) }, address, slot, { ...services, onRequest })
      threads.set(spec.name, thread)
      members.add(thread)
      return thread
    },
    join: (name, behaviour) => join(services, name, behaviour),
    advanceClock: clocks.advanceClock,
    record: (options) => intake.begin(options),
    fault: (name, spec) => faults.fault(name, spec),
    heal: (name, id) => faults.heal(name, id),
    hitsOf: faults.hitsOf,
    faultsOf: (name) => faults.of(name),
    onFaultHit: (listener) => faults.onFaultHit(listener),
    ...actorMonitor,
    get rssBytes() {
      return process.memoryUsage.rss()
    },
    get spares() {
      return spares.loaded
    },
    async close() {
      watchdog.close()
      const left = [...threads.values()]
      for (const thread of left) thread.kill('killed', 'the host was closed')
      await Promise.all([spares.close(), ...left.map((thread) => thread.gone), ...exiting.values()])
    },
  }
}

function createServices(
  options: ThreadHostOptions,
  spares: SpareThreads,
  threads: Map<string, ThreadIncarnation>,
  exiting: Map<string, Promise<void>>,
): HostServices {
  const members = new MemberTable()
  return {
    seed: options.seed,
    idSalt: options.hasEarlierData ? randomUUID() : '',
    onLog: options.onLog,
    members,
    watchdog: createWatchdog(options.watchdog),
    loadLimiter: createLoadLimiter(),
    launcher: createWorkerLauncher(options, spares),
    heaps: new HeapLimits(options.heapMiBDefault, options.heapMiBMax),
    injectedExits: new InjectedExits(),
    actorMonitor: createActorMonitor(options.actorMonitor ?? {}, {
      clock: createSystemClock({ unref: true }),
      park: (name, parked) => members.get(name)?.post({ type: 'park', parked }),
      failCall: (name, wait, message) => members.get(name)?.post({ type: 'fail-call', wait, message }),
    }),
    intake: createTraceIntake(
      () => members.all(),
      (name) => members.slotOf(name),
    ),
    clocks: createClockOffsets(() => threads.values()),
    faults: createFaultTable((name) => threads.get(name)),
    predecessorGone: (name) => exiting.get(name),
    onExit(thread) {
      const { name } = thread.address
      if (threads.get(name) !== thread) return
      threads.delete(name)
      members.remove(name)
      exiting.set(name, thread.gone)
      void thread.gone.then(() => exiting.get(name) === thread.gone && exiting.delete(name))
    },
  }
}

async function join<P extends Protocol>(
  { members, intake, actorMonitor, seed, onLog }: HostServices,
  name: string,
  behaviour: Behaviour<P, undefined, undefined>,
): Promise<{ leave(): Promise<void> }> {
  const { address, slot } = members.allocate(behaviour.role, name)
  const directory: HostDirectory = {
    running: (forLeaf) => members.running(forLeaf),
    connect: (from, request, to) => members.connect(from, request, to),
    recording: () => intake.order,
    trace: intake.batch,
    waiting: (from, waits) => actorMonitor.waiting(from.address, waits),
  }
  const guest = await joinAsGuest(behaviour, { address, slot, seed: `${seed}/${name}`, directory, ...(onLog ? { onLog } : {}) })
  members.add(guest)
  members.announce({ type: 'up', address })
  return {
    async leave() {
      members.remove(name)
      members.announce({ type: 'down', address, reason: 'left' })
      await guest.leave()
    },
  }
}
