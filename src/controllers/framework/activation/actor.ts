/**
 * The activator: watches the triggers of on-demand controllers, and asks the supervisor to start and release their threads.
 *
 * No work is missed, because:
 * 1. A controller lists when it starts, so it sees everything written before its activation.
 * 2. It is released only if it reported idle after listing again, and no trigger fired since it was asked.
 * 3. The supervisor receives requests in order, and an activation that follows a release starts a new thread.
 * 4. A list may hide changes, so it fires every onChange trigger. That also covers a restart of the activator, and a new leader.
 */

import type { Timer } from '../../../base/clock.js'
import { type Client, createClient } from '../../../client/client.js'
import { whileLeading } from '../../../client/leadership.js'
import { createReflector } from '../../../client/reflector.js'
import { type ApiObject, keyOf } from '../../../client/resources.js'
import { createActorTransport } from '../../../client/transport-actor.js'
import type { Behaviour } from '../../../kernel/behaviour.js'
import type { Context } from '../../../kernel/context.js'
import type { NoProtocol } from '../../../kernel/protocol.js'
import type { ActivatorConfig } from './config.js'
import type { ControllerProtocol } from './idle.js'
import { fingerprint, readsOnlyMetadata, type Trigger } from './trigger.js'

/** How often to check whether an active controller is idle. The check is skipped while an object matches one of its triggers. */
export const idleCheckMs = 10_000

/** A trigger with the fingerprints of the objects that match it, by key. */
interface Matches {
  readonly trigger: Trigger
  readonly demand: Demand
  readonly objects: Map<string, string>
  isListed: boolean
}

/** Tracks whether one controller needs to run. */
class Demand {
  readonly name: string
  readonly matches: readonly Matches[]
  /** This host is not the leader, so the controller has no work. */
  isStandby = false
  readonly #context: Context
  /** The last request to the supervisor was to activate. */
  #isRequested = false
  #hasFired = false
  #isAsking = false
  #check: Timer | undefined
  #releasesLeft: number

  constructor(context: Context, name: string, triggers: readonly Trigger[], releasesOnce = false) {
    this.#releasesLeft = releasesOnce ? 1 : Number.POSITIVE_INFINITY
    this.#context = context
    this.name = name
    this.matches = triggers.map((trigger) => ({ trigger, demand: this, objects: new Map(), isListed: false }))
    // A kill or a fault activates a controller too.
    context.monitor(name, ({ type }) => {
      this.#check?.cancel()
      if (type === 'up') this.#check = context.clock.every(idleCheckMs, () => context.spawn(`release ${name}`, () => this.#releaseIfIdle()))
    })
  }

  get isHeld(): boolean {
    return this.matches.some(({ trigger, objects }) => !trigger.onChange && objects.size > 0)
  }

  fire(): void {
    this.#hasFired = true
    if (this.#isRequested) return
    this.#isRequested = true
    this.#context.supervise?.({ type: 'activate', name: this.name })
  }

  async #releaseIfIdle(): Promise<void> {
    if (this.isStandby) return this.#context.supervise?.({ type: 'release', name: this.name })
    if (this.#releasesLeft === 0 || this.#isAsking || this.isHeld || !this.matches.every(({ isListed }) => isListed)) return
    this.#isAsking = true
    this.#hasFired = false
    const isIdle = await this.#context
      .actor<ControllerProtocol>(this.name)
      .call('idle', {})
      .catch(() => false)
    this.#isAsking = false
    if (!isIdle || this.#hasFired) return
    this.#isRequested = false
    this.#releasesLeft--
    this.#context.supervise?.({ type: 'release', name: this.name })
  }
}

function observe({ trigger, demand, objects }: Matches, object: ApiObject, isDeleted: boolean): void {
  const key = keyOf(object)
  const now = isDeleted ? undefined : fingerprint(trigger, object)
  if (now === objects.get(key)) return
  if (now === undefined) objects.delete(key)
  else objects.set(key, now)
  demand.fire()
}

function replace(matches: Matches, items: readonly ApiObject[]): void {
  matches.objects.clear()
  matches.isListed = true
  for (const object of items) observe(matches, object, false)
  if (matches.trigger.onChange) matches.demand.fire()
}

/** Starts one watch for all triggers with the same resource and selectors. It caches no objects. */
function watch(context: Context, client: Client, group: readonly [Matches, ...Matches[]]): void {
  const { resource, select } = group[0].trigger
  const { clock, random, log, signal } = context
  const reflector = createReflector({
    client,
    resource,
    select: { ...select, metadataOnly: group.every(({ trigger }) => readsOnlyMetadata(trigger)) },
    clock,
    random,
    log,
    problem: (key, message) => context.problem?.(key, message),
    signal,
    sink: {
      listing() {},
      bookmark() {},
      replace(items) {
        for (const matches of group) replace(matches, items)
      },
      apply(type, object) {
        for (const matches of group) observe(matches, object, type === 'DELETED')
      },
    },
  })
  context.spawn(`watch ${resource.resource}`, () => reflector.run())
}

/** Returns the number of watches. */
function watchAll(context: Context, client: Client, demands: readonly Demand[]): number {
  const groups = new Map<string, [Matches, ...Matches[]]>()
  for (const matches of demands.flatMap((demand) => demand.matches)) {
    const key = JSON.stringify([matches.trigger.resource, matches.trigger.select])
    groups.set(key, [matches, ...(groups.get(key) ?? [])])
  }
  for (const group of groups.values()) watch(context, client, group)
  return groups.size
}

export const activatorActor: Behaviour<NoProtocol, ActivatorConfig> = {
  role: 'controller',
  init(context, config) {
    const client = createClient({ transport: createActorTransport(context), clock: context.clock, userAgent: context.self.name })
    const demands = Object.entries(config.triggers).map(([name, triggers]) => new Demand(context, name, triggers, config.releasesOnce))
    const elected = demands.filter(({ name }) => config.elected?.names.includes(name))
    for (const demand of elected) demand.isStandby = true
    const others = demands.filter(({ isStandby }) => !isStandby)
    let watches = watchAll(context, client, others)
    whileLeading(context, config.elected?.election, () => {
      for (const demand of elected) demand.isStandby = false
      watches += watchAll(context, client, elected)
    })
    return { inspect: () => ({ watches, held: demands.filter(({ isHeld }) => isHeld).map(({ name }) => name) }) }
  },
}
