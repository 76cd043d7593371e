/** Starts a simulated cluster on one thread, under one seed, and runs a scenario against it. */

import { refusedStatusOf } from '../../base/crash-report.js'
import { CodedError, messageOf } from '../../base/errors.js'
import type { LogRecord } from '../../base/log.js'
import type { Outcome } from '../../base/obligations.js'
import { createRandom } from '../../base/random.js'
import { troupeVersion } from '../../base/version.js'
import type { Violation } from '../../faults/verdicts/invariants/violation.js'
import type { StartSpec } from '../../kernel/host.js'
import type { HostEvent } from '../../kernel/host-diagnostics.js'
import type { HostObserver } from '../../kernel/recording.js'
import { createSupervisor, type SupervisionEvent } from '../../kernel/supervision/supervisor.js'
import { describe } from '../../kernel/trace/describe.js'
import type { TraceHeader, TracePresentation } from '../../kernel/trace/event.js'
import type { TraceRecorder } from '../../kernel/trace/recorder.js'
import { replicaNames } from '../threads/topology/topology.js'
import { createSimulatedPorts, scenarioActorName } from './behaviours.js'
import { type Crash, type CrashRule, createCrashWatch, givingUpOf } from './crash-watch.js'
import { type ActorBinding, createSimHost, type SimHost } from './host.js'
import { createWire, type WireSettings } from './link.js'
import { loadComponents } from './mutants/load.js'
import { bindOwnActor, type OwnActor, withOwnActors } from './own-actor.js'
import type { PortOptions, SimulatedPorts } from './ports.js'
import { createScenarioContext, type ScenarioContext } from './scenario-context.js'
import type { Schedule } from './schedule/strategy.js'
import { shortcutPlatform } from './shortcuts/platform.js'
import type { RunEnd } from './tally.js'
import { createTimeline, epochMs, type Timeline, type Turn } from './timeline.js'
import { type TreeOptions, treeOf } from './tree.js'

interface RunLimits {
  readonly virtualMs: number
  readonly events: number
}

export interface SimulateOptions extends TreeOptions, PortOptions {
  readonly seed: string
  /** Schedules a callback after all pending promise callbacks. On Node, this is setImmediate. */
  readonly turn: Turn
  /** Ends the run early, as a failure. */
  readonly signal?: AbortSignal | undefined
  /** Overrides the message latencies. */
  readonly wire?: WireSettings | undefined
  /** The names of planted bugs to enable. Default: none. */
  readonly mutants?: readonly string[] | undefined
  /** The run fails when it reaches one of these. Default: 30 virtual minutes and 5 million events. */
  readonly limits?: RunLimits
  /** See Platform.manyListeners. */
  readonly manyListeners?: ((signal: AbortSignal) => void) | undefined
  readonly onLog?: (record: LogRecord) => void
  /** Receives the actors' logs and the events of the supervisors and the host. */
  readonly journal?: { log(record: LogRecord): void; event(event: SupervisionEvent | HostEvent): void }
  /** Orders the events that are due at about the same time. Default: time order. */
  readonly schedule?: Schedule | undefined
  /** Records every message, lifecycle event and violation. */
  readonly trace?: TraceRecorder
  /** The scenario's own actors. */
  readonly own?: readonly OwnActor[] | undefined
  /** Called before the run starts. Returns a function that is called after every event. */
  readonly monitor?: ((run: MonitoredRun) => () => void) | undefined
  /** See createCrashWatch(). */
  readonly expectedCrashes?: readonly CrashRule[] | undefined
  /** Whether the run also fails on a programming error that an actor has only logged. */
  readonly failsOnLoggedBugs?: boolean
  /** Observes the run (observer.ts). It is ignored if `trace` is set. */
  readonly observer?: HostObserver | undefined
  /** Wraps an actor's binding, for example to get hold of its instance. */
  readonly wrapBinding?: ((spec: StartSpec, binding: ActorBinding) => ActorBinding) | undefined
  /** Replaces the default event loop, for the stepper. The run ends when it resolves. */
  readonly drive?: ((simulation: DrivenSimulation) => Promise<void>) | undefined
}

/** The simulation as `monitor` sees it. */
export interface MonitoredRun {
  /** Ends the run as a failure. `actor` is the column of the violation in the trace. */
  fail(message: string, actor: string, symptom?: string): void
  /** Lets the run go on past the limit of virtual time. The limit of events still applies. */
  liftTimeLimit(): void
  /** Records an actor's state in the trace. Absent without a trace. */
  readonly recordState: ((actor: string, json: string) => void) | undefined
}

/** The simulation as `drive` sees it. */
export interface DrivenSimulation {
  readonly timeline: Timeline
  readonly host: SimHost
  /** Returns the scenario's context, or undefined until the cluster has started. */
  scenarioContext(): ScenarioContext | undefined
  /** Returns the outcome, or undefined while the scenario is running. */
  over(): RunEnd | undefined
}

export interface SimulationResult {
  /** The run's seed. */
  readonly seed: string
  /** Whether the run passed, failed or was inconclusive. */
  readonly outcome: Outcome
  /** The reason for the failure. Empty if the run passed. */
  readonly message: string
  /** If one of Troupe's checks failed: a short name that is the same in every run that fails in this way. */
  readonly symptom?: string
  /** A hash of every event. Within one version of Troupe, the same seed gives the same hash. */
  readonly hash: string
  /** The number of events that the simulator ran. */
  readonly events: number
  /** The length of the run in virtual time. */
  readonly virtualMs: number
  /** The actors that crashed. Kills are not listed. Absent if there were none. */
  readonly crashes?: readonly Crash[]
  /** Problems that do not affect the outcome, such as a supervisor that gave up. Absent if there are none. */
  readonly warnings?: readonly string[]
}

const defaultLimits: RunLimits = { virtualMs: 30 * 60_000, events: 5_000_000 }

export { epochMs }

export function simulationHeader(seed: string, presentation?: TracePresentation): TraceHeader {
  return { troupeTrace: 1, troupeVersion, source: 'simulation', epochMs, seed, ...presentation }
}

/** Runs the scenario. Never rejects: failures are reported in the result. */
export async function simulate(options: SimulateOptions, scenario: (sim: ScenarioContext) => Promise<void>): Promise<SimulationResult> {
  const components = await loadComponents(options.mutants)
  const timeline = createTimeline(options)
  const ports = createSimulatedPorts(timeline, components, options)
  const { onLog, trace, limits = defaultLimits } = options
  const watch = createCrashWatch(options.expectedCrashes)
  const warnings = new Set<string>()
  const fail = (message: string, symptom?: string): void => {
    over ??= { outcome: 'failed', message, symptom }
  }
  let refused: ReturnType<typeof refusedStatusOf>
  const { takesShortcuts = false } = options
  // A trace shows vector clocks, and the stepper shows frames. Both need encoded messages.
  const passesMessages = options.wire?.maySkipEncoding === true && !trace && !options.drive
  const host = createSimHost({
    timeline,
    wire: { ...createWire(timeline, options.wire), skipsEncoding: takesShortcuts || passesMessages },
    platform: takesShortcuts ? shortcutPlatform : passesMessages ? { tracing: { unrecordedSlots: 0 } } : undefined,
    clockOf: ports.clockOf,
    manyListeners: options.manyListeners,
    isTimedLikeThreads: options.isTimedLikeThreads,
    actorMonitor: options.journal && { onEvent: options.journal.event },
    bind(spec) {
      const binding = bindOwnActor(spec, options.own) ?? ports.bind(spec)
      return options.wrapBinding?.(spec, binding) ?? binding
    },
    onExit({ name }, reason) {
      // In a simulation, only an injected fault makes an actor hang or run out of memory.
      if (over || reason.type !== 'crashed') return
      const { message, programmingError } = reason
      if (name === scenarioActorName) return fail(programmingError ? `${message}\n  ${programmingError}` : message)
      const failure = watch.exited(name, reason)
      if (failure !== undefined) fail(failure)
    },
    onLog(record) {
      refused ??= refusedStatusOf(record)
      const { programmingError, error } = record.fields ?? {}
      if (programmingError && options.failsOnLoggedBugs) fail(`${record.actor} logged a bug: ${error}\n  ${programmingError}`)
      onLog?.(record)
      options.journal?.log(record)
    },
    // The teardown is not part of the trace.
    ...(trace ? { trace: { describe, stage: (event) => (over ? undefined : trace.stage(event)) } } : {}),
    ...(!trace && options.observer ? { trace: options.observer } : {}),
  })
  let over: (RunEnd & { readonly symptom?: string | undefined }) | undefined
  let sim: ScenarioContext | undefined
  let hasTimeLimit = true
  const afterEvent = options.monitor?.({
    liftTimeLimit: () => void (hasTimeLimit = false),
    fail(message, actor, symptom) {
      if (!over) trace?.mark('violation', timeline.clock.monotonic(), actor, message)
      fail(message, symptom)
    },
    recordState: trace && ((actor, json) => (over ? undefined : trace.state(timeline.clock.monotonic(), actor, json))),
  })
  if (afterEvent) timeline.onSettled = () => (over ? undefined : afterEvent())
  start({ timeline, host, ports, warn: (text) => void warnings.add(text) }, options, (own) => scenario((sim = own))).then(
    () => {
      over ??= { outcome: 'passed', message: '' }
    },
    (error) => fail(messageOf(error), symptomOf(error)),
  )
  /** A controller goes on after its status was refused, so that fails the run only at its end. It often causes another failure. */
  const conclude = ({ outcome, message }: RunEnd): RunEnd => {
    const failures = outcome === 'failed' ? [message] : []
    if (refused) failures.push(`${refused.actor} wrote an invalid status: ${refused.message}`)
    return { outcome: failures.length === 0 ? 'passed' : 'failed', message: failures.join('\n  ') }
  }
  if (options.drive) await options.drive({ timeline, host, scenarioContext: () => sim, over: () => over && conclude(over) })
  else {
    const isDone = (): boolean => over !== undefined || options.signal?.aborted === true
    await timeline.run(isDone, limits)
    if (!hasTimeLimit && !isDone())
      await timeline.run(isDone, { virtualMs: Number.POSITIVE_INFINITY, events: limits.events - timeline.events })
  }
  over ??= {
    outcome: 'failed',
    message: `the scenario did not end${options.drive || options.signal?.aborted ? '' : `: ${whyUnfinished(timeline, limits)}`}`,
  }
  const crashes = watch.crashes()
  const { outcome, message } = conclude(over)
  if (outcome === 'failed') trace?.mark('violation', timeline.clock.monotonic(), 'cluster', message)
  const result = {
    seed: options.seed,
    outcome,
    message,
    ...(over.symptom && { symptom: over.symptom }),
    hash: timeline.hash(),
    events: timeline.events,
    virtualMs: Math.round(timeline.clock.monotonic()),
    ...(crashes.length > 0 && { crashes }),
    ...(warnings.size > 0 && { warnings: [...warnings] }),
  }
  // A sweep runs many simulations on one thread, so pending work must not keep this one in memory.
  host.close()
  await new Promise<void>(options.turn)
  return result
}

function whyUnfinished(timeline: Timeline, { virtualMs: virtualMsMax, events: eventsMax }: RunLimits): string {
  if (timeline.events >= eventsMax) return `it reached the limit of ${eventsMax} events`
  const advice = 'A simulation does not wait for real timers or I/O.'
  if (timeline.upcoming().candidates.length === 0) return `it is still waiting, and no message or timer is left. ${advice}`
  return `it reached the limit of ${virtualMsMax / 60_000} virtual minutes. ${advice}`
}

interface Parts {
  readonly timeline: Timeline
  readonly host: SimHost
  readonly ports: SimulatedPorts
  readonly warn: (text: string) => void
}

async function start(
  { timeline, host, ports, warn }: Parts,
  options: SimulateOptions,
  scenario: (sim: ScenarioContext) => Promise<void>,
): Promise<void> {
  const { seed, replicas = 3, onLog } = options
  const listeners = new Set<(event: SupervisionEvent) => void>()
  const supervisor = createSupervisor(withOwnActors(treeOf(options), options.own), {
    host,
    clock: timeline.clock,
    random: createRandom(`${seed}/supervisor`),
    onEvent: (event) => {
      const { at, type, name, incarnation, reason } = event
      onLog?.({ at, level: 'info', actor: 'supervisor', message: `${name} ${type}`, fields: { incarnation, reason: reason?.message } })
      options.journal?.event(event)
      const gaveUp = givingUpOf(event)
      if (gaveUp) warn(gaveUp)
      for (const listener of [...listeners]) listener(event)
    },
  })
  await supervisor.start()
  await scenario(
    await createScenarioContext(host, supervisor, {
      replicas: replicaNames(replicas),
      ports,
      timeline,
      warn,
      onSupervision: (listener) => {
        listeners.add(listener)
        return { cancel: () => void listeners.delete(listener) }
      },
      traced: options.trace !== undefined,
      mark: (kind, name, detail, at = timeline.clock.monotonic()) => options.trace?.mark(kind, at, name, detail),
    }),
  )
}

/** A check gives its error either a symptom or violations. One invariant can be about several kinds of object, which are different failures. */
function symptomOf(error: unknown): string | undefined {
  const details: { readonly symptom?: string; readonly violations?: readonly Violation[] } = Object(
    error instanceof CodedError && error.details,
  )
  const [first] = details.violations ?? []
  return first ? [first.invariant, ...(/^[A-Z]\w+/.exec(first.objects?.[0] ?? '') ?? [])].join(' ') : details.symptom
}
