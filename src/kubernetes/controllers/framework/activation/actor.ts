/**
 * The activator: watches the triggers of on-demand controllers, and asks the supervisor to start and release their threads.
 *
 * No work is missed, because:
 * 1. A controller lists when it starts, so it sees everything written before its activation.
 * 2. It is released only if it reported idle after listing again, and no trigger fired since it was asked.
 * 3. The supervisor receives requests in order, and an activation that follows a release starts a new thread.
 * 4. A list may hide changes, so it fires every onChange trigger. That also covers a restart of the activator, and a new leader.
 *    The exception is a prefilled controller whose objects nobody has written since the cluster was created.
 */

import type { Timer } from '../../../../base/clock.js'
import type { Behaviour } from '../../../../kernel/behaviour.js'
import type { Context } from '../../../../kernel/context.js'
import type { GroupMetricsProtocol } from '../../../../kernel/scrape.js'
import { isAsBootstrapped } from '../../../client/bootstrapped.js'
import { createClient } from '../../../client/client.js'
import { whileLeading } from '../../../client/leadership.js'
import type { ResourceType } from '../../../client/resources.js'
import { createActorTransport } from '../../../client/transport-actor.js'
import { Collections } from './collections.js'
import type { ActivatorConfig } from './config.js'
import { evaluate, followHint, type Holds, type TriggerTarget } from './evaluate.js'
import type { ControllerProtocol } from './idle.js'
import { ManagerMetrics } from './manager-metrics.js'

/** How often to check whether an active controller is idle. The check is skipped while an object matches one of its triggers. */
export const idleCheckMs = 10_000

/** Tracks whether one controller needs to run. */
class Demand implements TriggerTarget {
  readonly name: string
  readonly #triggers: readonly Holds[]
  readonly #isPrefilled: boolean
  /** This host is not the leader, so the controller has no work. */
  isStandby = false
  readonly #context: Context
  readonly #metrics: ManagerMetrics
  /** The last request to the supervisor was to activate. */
  #isRequested = false
  #hasFired = false
  #isAsking = false
  #check: Timer | undefined
  #releasesLeft: number

  constructor(
    context: Context,
    name: string,
    { triggers, keepsControllersActive, prefilled = [] }: ActivatorConfig,
    collections: Collections,
    metrics: ManagerMetrics,
  ) {
    this.#metrics = metrics
    this.#releasesLeft = keepsControllersActive ? 1 : Number.POSITIVE_INFINITY
    this.#context = context
    this.name = name
    this.#isPrefilled = prefilled.includes(name)
    this.#triggers = (triggers[name] ?? []).map((trigger) => evaluate(trigger, collections, this))
    // A kill or a fault activates a controller too.
    context.monitor(name, ({ type }) => {
      this.#check?.cancel()
      if (type === 'up') this.#check = context.clock.every(idleCheckMs, () => context.spawn(`release ${name}`, () => this.#releaseIfIdle()))
    })
  }

  get isHeld(): boolean {
    return this.#triggers.some((holds) => holds())
  }

  mayHaveChanged(resource: ResourceType): void {
    if (!this.#isPrefilled) return this.fire()
    this.#context.spawn(`check ${resource.resource}`, async () => {
      const isUnchanged = isAsBootstrapped(this.#context, resource)
      this.#context.activity.during({ kind: 'work', what: `checking ${resource.resource}` }, isUnchanged, this.#context.signal)
      if (!(await isUnchanged)) this.fire()
    })
  }

  fire(): void {
    this.#hasFired = true
    if (this.#isRequested) return
    this.#isRequested = true
    this.#context.supervise({ type: 'activate', name: this.name })
  }

  async #releaseIfIdle(): Promise<void> {
    if (this.isStandby) return this.#context.supervise({ type: 'release', name: this.name })
    if (this.#releasesLeft === 0 || this.#isAsking || this.#triggers.some((holds) => holds() !== false)) return
    this.#isAsking = true
    this.#hasFired = false
    const isIdle = await this.#context
      .actor<ControllerProtocol>(this.name)
      .call('idle', {})
      .catch(() => false)
    this.#isAsking = false
    if (typeof isIdle === 'object') this.#metrics.record(this.name, isIdle)
    if (!isIdle || this.#hasFired) return
    this.#isRequested = false
    this.#releasesLeft--
    this.#context.supervise({ type: 'release', name: this.name })
  }
}

export const activatorActor: Behaviour<GroupMetricsProtocol, ActivatorConfig> = {
  role: 'controller',
  init(context, config) {
    context.activity.reportOnlyDeclared()
    const client = createClient({ transport: createActorTransport(context), clock: context.clock, userAgent: context.self.name })
    const always = new Collections()
    const asLeader = new Collections()
    const isElected = (name: string): boolean => config.elected?.names.includes(name) ?? false
    const collectionsOf = (name: string): Collections => (isElected(name) ? asLeader : always)
    const metrics = new ManagerMetrics(context, Object.keys(config.triggers))
    const demands = Object.keys(config.triggers).map((name) => new Demand(context, name, config, collectionsOf(name), metrics))
    // Hints fire after triggers, so that the controllers which act first get the spare threads.
    for (const demand of demands) for (const hint of config.hints?.[demand.name] ?? []) followHint(hint, collectionsOf(demand.name), demand)
    const elected = demands.filter(({ name }) => isElected(name))
    for (const demand of elected) demand.isStandby = true
    let watches = always.start(context, client)
    whileLeading(context, config.elected?.election, () => {
      for (const demand of elected) demand.isStandby = false
      watches += asLeader.start(context, client)
    })
    return {
      calls: { metrics: () => metrics.total() },
      inspect: () => ({ watches, held: demands.filter(({ isHeld }) => isHeld).map(({ name }) => name) }),
    }
  },
}
