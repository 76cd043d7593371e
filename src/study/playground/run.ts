/**
 * A simulated cluster that is paused at a whole virtual millisecond, counted from when it became ready. It only moves forward. How the
 * caller divides the time into calls of advance() has no effect on the run.
 */
import { CodedError, messageOf } from '../../base/errors.js'
import type { ScenarioContext } from '../../cluster/sim/scenario-context.js'
import { observeObjects } from '../../cluster/sim/scenarios/observer.js'
import { type DrivenSimulation, type SimulateOptions, simulate } from '../../cluster/sim/simulation.js'
import { describeAction, type TimedAction } from './actions.js'
import { Elections } from './elections.js'
import { Feed } from './feed.js'
import { limits } from './limits.js'
import { Objects } from './objects.js'
import { perform } from './perform.js'

export type Environment = Pick<SimulateOptions, 'turn' | 'manyListeners'>

const nodes = 3
const startMsMax = 60_000

/** Starts a cluster and runs it until it is ready. Throws 'StartFailed'. */
export async function startRun(seed: string, environment: Environment): Promise<Run> {
  const { simulation, close } = await new Promise<{ simulation: DrivenSimulation; close: () => Promise<void> }>((resolve, reject) => {
    const drive = (simulation: DrivenSimulation) =>
      new Promise<void>((release) => {
        const close = async () => {
          release()
          await running
        }
        resolve({ simulation, close })
      })
    // The scenario never ends. The user's actions take its place.
    const running = simulate({ seed, nodes, ...environment, drive }, () => new Promise(() => {}))
    running.catch(reject)
  })
  const { timeline, scenarioContext, over } = simulation
  await timeline.run(() => scenarioContext() !== undefined || over() !== undefined, { virtualMs: startMsMax })
  const sim = scenarioContext()
  const run = sim && new Run(simulation, sim, close)
  if (await run?.becomeReady()) return run as Run
  const reason = over()?.message ?? `it was not ready after ${startMsMax} virtual milliseconds`
  await close()
  throw new CodedError('StartFailed', `Cannot start the simulated cluster: ${reason}`)
}

export class Run {
  readonly objects = new Objects()
  readonly feed: Feed
  readonly simulation: DrivenSimulation
  readonly sim: ScenarioContext
  readonly close: () => Promise<void>
  /** Every event and action up to this time has happened. */
  at = 0
  /** The simulator's time when `at` was 0. Undefined during the start. */
  #origin: number | undefined

  constructor(simulation: DrivenSimulation, sim: ScenarioContext, close: () => Promise<void>) {
    this.simulation = simulation
    this.sim = sim
    this.close = close
    this.feed = new Feed(simulation.timeline.clock, () => this.#now())
    observeObjects(sim, (event) => {
      const change = this.objects.record(event)
      if (this.#origin !== undefined) this.feed.addChange(change)
    })
    sim.causes.listen((step) => this.feed.addStep(step))
    const elections = new Elections(sim.replicas, (remark) => this.#origin !== undefined && this.feed.addElectionRemark(remark))
    sim.raft.onView((member) => elections.observe(member))
    sim.faultTarget.onEvent((event) => {
      if (this.#origin !== undefined) this.feed.addActorEvent(event)
      if (event.type === 'ended' && sim.replicas.includes(event.actor)) elections.stopped(sim.replicas.indexOf(event.actor) + 1)
    })
  }

  /** Runs to the first whole second at which pods can be created and scheduled. */
  async becomeReady(): Promise<boolean> {
    for (let ms = 1_000; ms <= startMsMax && !this.simulation.over(); ms += 1_000) {
      await this.#runEvents(ms, () => false)
      if (!this.objects.isClusterReady(nodes)) continue
      this.#origin = ms
      this.objects.endStart()
      return true
    }
    return false
  }

  /** Why the run cannot go on, if so. */
  ended(): string | undefined {
    return this.#halted() ?? (this.at >= limits.virtualMs ? `A run is limited to ${limits.virtualMs / 60_000} virtual minutes` : undefined)
  }

  /** Runs to `ms` and performs the actions that fall due. Once `enough` returns true, it stops at the next whole millisecond. */
  async advance(ms: number, actions: readonly TimedAction[], enough: () => boolean): Promise<void> {
    const origin = this.#origin ?? 0
    while (this.at < ms && !this.ended()) {
      const next = actions.find(({ at }) => at > this.at)
      const isDue = next?.at === this.at + 1
      if (next && isDue) this.#schedule(next, origin)
      const until = isDue ? this.at + 1 : Math.min(ms, (next?.at ?? Number.POSITIVE_INFINITY) - 1, limits.virtualMs)
      this.at = Math.max(this.at + 1, (await this.#runEvents(origin + until, enough)) - origin)
      if (enough()) return
    }
  }

  /** Scheduling draws a random number, so it always happens at the same point: after all events of the millisecond before. */
  #schedule(action: TimedAction, origin: number): void {
    const { timeline } = this.simulation
    timeline.after(origin + action.at - 0.5 - timeline.clock.monotonic(), describeAction(action), () => {
      const done = this.feed.addAction(action)
      perform(this.sim, action).then(done, (error: unknown) => done([{ ok: false, text: messageOf(error) }]))
    })
  }

  /** Runs the events up to the simulator's time `until`, and returns the time reached. */
  async #runEvents(until: number, enough: () => boolean): Promise<number> {
    const { timeline } = this.simulation
    const before = timeline.events
    let end = until
    const done = (): boolean => {
      const isHalted = this.#halted() !== undefined
      if (isHalted || (timeline.events > before && enough())) end = Math.min(end, Math.ceil(timeline.clock.monotonic()))
      return isHalted || (timeline.upcoming().candidates[0]?.at ?? Number.POSITIVE_INFINITY) > end
    }
    await timeline.run(done, { virtualMs: Number.POSITIVE_INFINITY })
    return end
  }

  #halted(): string | undefined {
    const over = this.simulation.over()
    if (over) return `The simulation failed: ${over.message}`
    if (this.simulation.timeline.events >= limits.events) return `A run is limited to ${limits.events} events`
    return this.objects.added > limits.objects ? `A run is limited to ${limits.objects} objects` : undefined
  }

  #now(): number {
    return Math.ceil(this.simulation.timeline.clock.monotonic()) - (this.#origin ?? 0)
  }
}
