/** Runs the same scenario on both hosts: on worker threads in real time, and in the simulator under a seed. */
import type { Test } from 'tap'
import { sleep } from '../../src/base/clock.js'
import { nextTurn } from '../../src/base/platform/event-loop.js'
import { createSystemClock } from '../../src/base/platform/system-clock.js'
import { createRandom } from '../../src/base/random.js'
import { type ActorBinding, createSimHost } from '../../src/cluster/sim/host.js'
import { createWire } from '../../src/cluster/sim/link.js'
import { createTimeline } from '../../src/cluster/sim/timeline.js'
import type { ActorMonitorOptions } from '../../src/kernel/actor-monitor.js'
import type { Context } from '../../src/kernel/context.js'
import type { Host, StartSpec } from '../../src/kernel/host.js'
import type { HostDiagnostics, HostEvent } from '../../src/kernel/host-diagnostics.js'
import { OffsetClock } from '../../src/kernel/offset-clock.js'
import type { ChildSpec, SupervisorSpec, WorkerSpec } from '../../src/kernel/supervision/child-spec.js'
import { createSupervisor, type SupervisionEvent, type Supervisor } from '../../src/kernel/supervision/supervisor.js'
import { createThreadHost, type ThreadHostOptions } from '../../src/kernel/thread/host.js'
import { type EchoProtocol, echoActor } from '../support/echo.js'
import { createObserver } from '../support/observer.js'

export interface KernelHarness {
  readonly name: 'threads' | 'sim'
  /** The context of the test's own actor. */
  readonly context: Context
  readonly supervisor: Supervisor
  readonly host: Host & HostDiagnostics
  /** All supervision and host events so far. */
  readonly events: readonly (SupervisionEvent | HostEvent)[]
  echo(name: string): ReturnType<typeof echoOf>
  /** Waits until `check` holds. Fails after one minute on the host's clock. */
  until(what: string, check: () => unknown): Promise<void>
  /** Kills an actor and waits for its exit. */
  kill(name: string): Promise<unknown>
  /** Advances the supervisor's clock and fires its timers. */
  advanceSupervisor(ms: number): void
}

const echoOf = (context: Context, name: string) => context.actor<EchoProtocol>(name)

export interface KernelOptions {
  readonly actorMonitor?: ActorMonitorOptions
  readonly hangMs?: number
  readonly more?: Partial<ThreadHostOptions>
  readonly seed?: number
  /** Leave it to the scenario to start the supervisor. */
  readonly unstarted?: boolean
}

export const worker = (name: string, more: Partial<WorkerSpec> = {}, start: Partial<StartSpec> = {}): WorkerSpec => ({
  type: 'worker',
  start: { role: 'test', name, entry: 'echo', config: {}, ...start },
  restart: 'permanent',
  shutdownMs: 1_000,
  startMs: 5_000,
  ...more,
})

export const tree = (children: readonly ChildSpec[], more: Partial<SupervisorSpec> = {}): SupervisorSpec => ({
  type: 'supervisor',
  name: 'root',
  strategy: 'one-for-one',
  intensity: 20,
  periodMs: 5_000,
  backoff: { minMs: 0, maxMs: 1_000, jitter: 0.2, resetAfterMs: 10_000 },
  order: 'parallel',
  children,
  ...more,
})

/** Longer than any test. */
export const hourMs = 3_600_000
/** A degradedRetry that leaves a degraded child down for the rest of the test. */
export const noRetry = { minMs: hourMs, maxMs: hourMs, jitter: 0, resetAfterMs: hourMs }

type Scenario = (harness: KernelHarness) => Promise<void>

async function runScenario(
  name: KernelHarness['name'],
  spec: SupervisorSpec,
  host: Host & HostDiagnostics & { join: ReturnType<typeof createThreadHost>['join'] },
  events: (SupervisionEvent | HostEvent)[],
  clock: Parameters<typeof createSupervisor>[1]['clock'],
  { seed = 1, unstarted = false }: KernelOptions,
  scenario: Scenario,
): Promise<void> {
  const supervisorClock = new OffsetClock(clock)
  let aheadMs = 0
  const supervisor = createSupervisor(spec, {
    host,
    clock: supervisorClock,
    random: createRandom(seed),
    onEvent: (event) => events.push(event),
  })
  const self = createObserver()
  const guest = await host.join('test', self.behaviour)
  const context = self.context()
  if (!unstarted) await supervisor.start()
  const until: KernelHarness['until'] = async (what, check) => {
    const deadline = context.clock.monotonic() + 60_000
    while (!(await check())) {
      if (context.clock.monotonic() > deadline) throw new Error(`${what}: not within a minute; ${JSON.stringify(events.slice(-10))}`)
      await sleep(context.clock, 5)
    }
  }
  if (!unstarted)
    await until('everybody is known', () => supervisor.names().every((one) => context.running().some((actor) => actor.name === one)))
  await scenario({
    name,
    context,
    supervisor,
    host,
    events,
    until,
    echo: (actor) => echoOf(context, actor),
    async kill(actor) {
      supervisor.incarnation(actor)?.kill('killed', 'test')
      await supervisor.incarnation(actor)?.exit
    },
    advanceSupervisor(ms) {
      aheadMs += ms
      supervisorClock.set({ wallMs: aheadMs, timersMs: aheadMs })
    },
  })
  await supervisor.stop()
  await guest.leave()
}

export async function onThreads(spec: SupervisorSpec, options: KernelOptions, scenario: Scenario): Promise<void> {
  const events: (SupervisionEvent | HostEvent)[] = []
  const host = createThreadHost({
    entryOf: (entry) => new URL(`../support/actors/${entry}.js`, import.meta.url),
    seed: '1',
    watchdog: { hangMs: options.hangMs },
    heapMiBDefault: 64,
    ...options.more,
    actorMonitor: { ...options.actorMonitor, onEvent: (event) => events.push(event) },
  })
  try {
    await runScenario('threads', spec, host, events, createSystemClock(), options, scenario)
  } finally {
    await host.close()
  }
}

/** Runs a scenario in the simulator, and returns the run's hash. */
export async function inSim(spec: SupervisorSpec, options: KernelOptions, scenario: Scenario): Promise<string> {
  const events: (SupervisionEvent | HostEvent)[] = []
  const timeline = createTimeline({ seed: options.seed ?? 1, turn: nextTurn })
  const host = createSimHost({
    timeline,
    wire: createWire(timeline),
    bind: () => ({ behaviour: echoActor as unknown as ActorBinding['behaviour'], ports: {} }),
    actorMonitor: { ...options.actorMonitor, onEvent: (event) => events.push(event) },
  })
  let over: { error?: unknown } | undefined
  runScenario('sim', spec, host, events, timeline.clock, options, scenario).then(
    () => {
      over = {}
    },
    (error) => {
      over = { error }
    },
  )
  const finished = await timeline.run(() => over !== undefined, { virtualMs: 3_600_000, events: 2_000_000 })
  host.close()
  if (over?.error) throw over.error
  if (!finished) throw new Error('the scenario did not end')
  return timeline.hash()
}

/** Registers one test on threads and one in the simulator. */
export function inBothModes(
  t: Test,
  what: string,
  spec: SupervisorSpec,
  options: KernelOptions,
  scenario: (t: Test, harness: KernelHarness) => Promise<void>,
): void {
  void t.test(`${what} (threads)`, (t) => onThreads(spec, options, (harness) => scenario(t, harness)))
  void t.test(`${what} (sim)`, async (t) => {
    await inSim(spec, options, (harness) => scenario(t, harness))
  })
}
