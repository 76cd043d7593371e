/** The whole cluster on one thread under a seed, and the scenario that is played on it (scenarios/). */

import type { ApiServerSettings } from '../apiserver/protocol.js'
import { messageOf } from '../base/errors.js'
import type { LogRecord } from '../base/log.js'
import { createRandom } from '../base/random.js'
import { type ComponentSettings, resolveOptions, withComponents } from '../cluster/options.js'
import { replicaNames, topology } from '../cluster/topology.js'
import type { StartSpec } from '../kernel/host.js'
import type { StageObserver } from '../kernel/recording.js'
import type { SupervisorSpec } from '../kernel/supervision/child-spec.js'
import { createSupervisor, type SupervisionEvent } from '../kernel/supervision/supervisor.js'
import { describe } from '../trace/describe.js'
import type { TraceHeader, TracePresentation } from '../trace/event.js'
import type { TraceRecorder } from '../trace/recorder.js'
import { createScenery, loadBehaviours, type Scenery } from './behaviours.js'
import { type Crash, createCrashWatch, type ExpectedCrash, givingUpOf } from './crash-watch.js'
import { type Casting, createSimHost, type SimHost } from './host.js'
import { createWire, type WireSettings } from './link.js'
import { withMutants } from './mutants.js'
import { castOwnActor, type OwnActor, withOwnActors } from './own-actor.js'
import type { Schedule } from './schedule/strategy.js'
import { withSettings } from './settings.js'
import { createStagehand, type Stagehand, stagehandName } from './stagehand.js'
import { createTimeline, type Timeline, type Turn } from './timeline.js'

export interface SimulateOptions {
  readonly seed: string
  /** Resolves when all promise callbacks that can run have run: setImmediate, on Node. */
  readonly turn: Turn
  /** Ends the run early, as a failure. */
  readonly signal?: AbortSignal | undefined
  readonly nodes?: number
  readonly replicas?: number
  /** Default 1. */
  readonly apiServers?: number
  /** Settings of the store's replicas, in place of their defaults. */
  readonly store?: Readonly<Record<string, unknown>> | undefined
  /** Settings of the API server, in place of their defaults (apiserver/protocol.ts). */
  readonly apiServer?: ApiServerSettings | undefined
  /** What the flags of upstream's components change (cluster/arguments/settings.ts). */
  readonly components?: ComponentSettings | undefined
  /** How fast messages travel, in place of the default. */
  readonly wire?: WireSettings | undefined
  /** Bugs on purpose that actors have (mutants.ts). Default none. */
  readonly mutants?: readonly string[] | undefined
  /** Who is on stage: the whole cluster (the default), the store and an API server, the store alone, or nobody but the scenario's own. */
  readonly cast?: 'cluster' | 'api' | 'store' | 'none'
  /** See Platform.manyListeners. */
  readonly manyListeners?: ((signal: AbortSignal) => void) | undefined
  readonly onLog?: (record: LogRecord) => void
  /** The order of what is due at about the same time; by default the seed's. */
  readonly schedule?: Schedule | undefined
  /** Records the run: every message, start and death, and what is wrong, when it is seen and at its end. */
  readonly trace?: TraceRecorder
  /** Actors of the scenario's own. */
  readonly own?: readonly OwnActor[] | undefined
  /** See createCrashWatch(). */
  readonly expectedCrashes?: readonly ExpectedCrash[] | undefined
  /** Reads along (listen.ts), where nothing is recorded. */
  readonly observer?: StageObserver | undefined
  /** Changes what is played for whom, as who wants to know its instance does. */
  readonly recast?: ((spec: StartSpec, casting: Casting) => Casting) | undefined
  /** Lets things happen in place of who does so by default, to the end of the run: for who steps. */
  readonly drive?: ((world: DrivenWorld) => Promise<void>) | undefined
}

/** A world in the hands of who lets things happen in it. */
export interface DrivenWorld {
  readonly timeline: Timeline
  readonly host: SimHost
  /** What the scenario holds; undefined until the cast stands. */
  hand(): Stagehand | undefined
  /** How the scenario ended; undefined while it is under way. */
  over(): { readonly ok: boolean; readonly message: string } | undefined
}

export interface SimulationResult {
  readonly seed: string
  readonly ok: boolean
  /** The reason for the failure. Empty if the run passed. */
  readonly message: string
  /** A hash of every event. Within one version of Troupe, the same seed gives the same hash. */
  readonly hash: string
  readonly events: number
  readonly virtualMs: number
  /** The actors that crashed. Kills are not listed. Absent if there were none. */
  readonly crashes?: readonly Crash[]
  /** What looks wrong but does not decide the run, such as a supervisor that gave up. Absent if there is nothing. */
  readonly warnings?: readonly string[]
}

/** Virtual time after which a run that is not done has failed. */
const virtualMsMax = 30 * 60_000
const eventsMax = 5_000_000

/** Milliseconds since 1970 at which every simulated world begins. */
export const simulatedEpochMs = 1_767_225_600_000

export function simulationHeader(seed: string, presentation?: TracePresentation): TraceHeader {
  return { troupeTrace: 1, source: 'simulation', epochMs: simulatedEpochMs, seed, ...presentation }
}

/** Plays the scenario; never rejects: what goes wrong is in the result. */
export async function simulate(options: SimulateOptions, scenario: (hand: Stagehand) => Promise<void>): Promise<SimulationResult> {
  await loadBehaviours()
  const timeline = createTimeline(options)
  const scenery = createScenery(timeline)
  const { onLog, trace } = options
  const watch = createCrashWatch(options.expectedCrashes)
  const warnings = new Set<string>()
  const fail = (message: string): void => {
    over ??= { ok: false, message }
  }
  const host = createSimHost({
    timeline,
    wire: createWire(timeline, options.wire),
    manyListeners: options.manyListeners,
    cast(spec) {
      const casting = castOwnActor(spec, options.own) ?? scenery.cast(spec)
      return options.recast?.(spec, casting) ?? casting
    },
    onExit({ name }, reason) {
      // In a simulation, only an injected fault makes an actor hang or run out of memory.
      if (over || reason.type !== 'crashed') return
      const { message, programmingError } = reason
      if (name === stagehandName) return fail(programmingError ? `${message}\n  ${programmingError}` : message)
      const failure = watch.exited(name, reason)
      if (failure !== undefined) fail(failure)
    },
    ...(onLog ? { onLog } : {}),
    // What ends with the world is no event of the run.
    ...(trace ? { trace: { describe, stage: (event) => (over ? undefined : trace.stage(event)) } } : {}),
    ...(!trace && options.observer ? { trace: options.observer } : {}),
  })
  let over: { readonly ok: boolean; readonly message: string } | undefined
  let hand: Stagehand | undefined
  play({ timeline, host, scenery, warn: (text) => void warnings.add(text) }, options, (own) => scenario((hand = own))).then(
    () => {
      over ??= { ok: true, message: '' }
    },
    (error) => fail(messageOf(error)),
  )
  if (options.drive) await options.drive({ timeline, host, hand: () => hand, over: () => over })
  else await timeline.run(() => over !== undefined || options.signal?.aborted === true, { virtualMs: virtualMsMax, events: eventsMax })
  over ??= {
    ok: false,
    message: `the scenario did not end${options.drive || options.signal?.aborted ? '' : `: ${whyUnfinished(timeline)}`}`,
  }
  const crashes = watch.crashes()
  const { ok, message } = over
  if (!ok) trace?.mark('violation', timeline.clock.monotonic(), 'cluster', message)
  const result = {
    seed: options.seed,
    ok,
    message,
    hash: timeline.hash(),
    events: timeline.events,
    virtualMs: Math.round(timeline.clock.monotonic()),
    ...(crashes.length > 0 && { crashes }),
    ...(warnings.size > 0 && { warnings: [...warnings] }),
  }
  // A sweep plays many worlds on one thread: this one must not linger in what still waits in it.
  host.close()
  await new Promise<void>(options.turn)
  return result
}

function whyUnfinished(timeline: Timeline): string {
  if (timeline.events >= eventsMax) return `it reached the limit of ${eventsMax} events`
  const advice = 'A simulation does not wait for real timers or I/O.'
  if (timeline.upcoming().candidates.length === 0) return `it is still waiting, and no message or timer is left. ${advice}`
  return `it reached the limit of ${virtualMsMax / 60_000} virtual minutes. ${advice}`
}

interface Parts {
  readonly timeline: Timeline
  readonly host: SimHost
  readonly scenery: Scenery
  readonly warn: (text: string) => void
}

async function play(
  { timeline, host, scenery, warn }: Parts,
  options: SimulateOptions,
  scenario: (hand: Stagehand) => Promise<void>,
): Promise<void> {
  const { seed, nodes = 3, replicas = 3, apiServers = 1, onLog } = options
  const listeners = new Set<(event: SupervisionEvent) => void>()
  // Elections are what the store alone is played for: the more of them the better.
  const raftProfile = options.cast === 'store' ? 'fast' : 'default'
  const plain = resolveOptions({ name: 'sim', nodes, replicas, runtime: 'sim', raftProfile })
  const settings = options.components ? withComponents(plain, options.components) : plain
  const whole = topology(settings, { directory: '/sim', pki: noPki, port: 6443, morePorts: range(6444, apiServers - 1), runtimeSocket: '' })
  const configured = withSettings(whole, ({ role }) =>
    role === 'store-replica' ? options.store : role === 'apiserver' ? options.apiServer : undefined,
  )
  const supervisor = createSupervisor(
    withMutants(withOwnActors(partOf(configured, options.cast ?? 'cluster'), options.own), options.mutants ?? []),
    {
      host,
      clock: timeline.clock,
      random: createRandom(`${seed}/supervisor`),
      onEvent: (event) => {
        const { at, type, name, incarnation, reason } = event
        onLog?.({ at, level: 'info', actor: 'supervisor', message: `${name} ${type}`, fields: { incarnation, reason: reason?.message } })
        const gaveUp = givingUpOf(event)
        if (gaveUp) warn(gaveUp)
        for (const listener of [...listeners]) listener(event)
      },
    },
  )
  await supervisor.start()
  await scenario(
    await createStagehand(host, supervisor, {
      replicas: replicaNames(replicas),
      scenery,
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

const range = (first: number, count: number): number[] => Array.from({ length: count }, (_, i) => first + i)

/** The supervisors below the root that a cast has; undefined for all of them. */
const groups: Readonly<Record<NonNullable<SimulateOptions['cast']>, readonly string[] | undefined>> = {
  cluster: undefined,
  api: ['store', 'api'],
  store: ['store'],
  none: [],
}

/** The same tree with these alone. */
function partOf(whole: SupervisorSpec, cast: NonNullable<SimulateOptions['cast']>): SupervisorSpec {
  const names = groups[cast]
  return names ? { ...whole, children: whole.children.filter((child) => child.type === 'supervisor' && names.includes(child.name)) } : whole
}

/** Nobody checks a certificate here; the key only has to be the same for all API servers of the world. */
const noPki = {
  caCertificate: 'simulated',
  caKey: '',
  serverCertificate: '',
  serverKey: '',
  adminCertificate: '',
  adminKey: '',
  serviceAccountKey: 'simulated',
}
