/** Applies one choice to a world, and returns the next. */

import { unreachable } from '../../../base/assert.js'
import type { LogRecord } from '../../../base/log.js'
import { createRandom } from '../../../base/random.js'
import { createCrashWatch } from '../../../cluster/sim/crash-watch.js'
import type { ExitReason } from '../../../kernel/host.js'
import { afterTimer, startConvergence } from '../convergence.js'
import { hasEventually, hidesDelays } from '../definition.js'
import type { SystemDefinition } from '../types.js'
import type { Awaitable } from './awaitable.js'
import { type Choice, isBetweenActors, isCut, isPaused } from './choices.js'
import type { Evidence } from './evidence.js'
import type { Local, LocalStep, Locals } from './local.js'
import { failureOf, isOption, Message } from './message.js'
import { ownSites } from './own-timers.js'
import type { Effect, Input, ScenarioEffect } from './process.js'
import { type Budget, type FaultKind, faultKinds } from './protocol.js'
import type { Supervision } from './supervision.js'
import { copyFlight, copySlot, copyWorld, type Draft, type Flight, hasFired, type Slot, type World } from './world.js'

/** What a transition did, for its trace. */
export type ModelEvent =
  | { readonly type: 'sent' | 'received'; readonly message: Message; readonly serial: number }
  | { readonly type: 'started'; readonly actor: string; readonly incarnation: number }
  | { readonly type: 'ended'; readonly actor: string; readonly reason: ExitReason }
  | { readonly type: 'note' | 'fault'; readonly actor: string; readonly detail: string }
  | { readonly type: 'log'; readonly record: Omit<LogRecord, 'at'> }

export interface Rules {
  readonly definition: SystemDefinition
  readonly supervision: Supervision
  /** The index of each slot. */
  readonly indexes: ReadonlyMap<string, number>
  readonly locals: Locals
  readonly evidence: Evidence
  readonly seed: string
  readonly longestMs: number
}

const chosenCrash: ExitReason = { type: 'killed', message: 'the model checker crashed it' }
const noBudget = Object.fromEntries(faultKinds.map((kind) => [kind, 0])) as Budget

/** The stores and sends of a step, in order. A crash can come between any two. */
export const visibleOf = (step: LocalStep | undefined): Effect[] =>
  step?.effects.filter(({ type }) => type === 'send' || type === 'store') ?? []

const isReply = ({ type }: Message): boolean => type === 'result' || type === 'failure'

/**
 * Whether a message is lost when the actor `name` ends. The scenario's faults hold messages inside an actor: a pause in the receiver's
 * mailbox, and a delay or a partition at the sender.
 */
function isLostWith(world: World, name: string, { message, due }: Flight): boolean {
  const isDelayed = due > world.now
  if (message.to === name) return message.type !== 'cast' || (isPaused(world, name) && !isDelayed)
  return message.from === name && (isDelayed || (message.type !== 'cast' && isCut({ partition: undefined, rules: world.rules }, message)))
}

const duplicateOf = ({ message, serial, due }: Flight, by: number): Flight => ({
  message,
  serial,
  due,
  by,
  late: true,
  loose: true,
  isCopy: true,
})

/** splice() would also allocate an array. */
function remove(network: Flight[], index: number): Flight {
  const flight = network[index] as Flight
  for (let i = index + 1; i < network.length; i++) network[i - 1] = network[i] as Flight
  network.pop()
  return flight
}

function spend({ drops, duplicates, reorders, delays, partitions, crashes }: Budget, kind: FaultKind): Budget {
  const left = { drops, duplicates, reorders, delays, partitions, crashes }
  left[kind]--
  return left
}

/** Set while an actor's step waits for its callbacks. */
type Pending = Promise<Transition> | undefined

export class Transition {
  readonly events: ModelEvent[] = []
  #copiedTimers: Slot['timers'][number][] | undefined
  /** The step of the actor that ran, if one did. */
  step: LocalStep | undefined
  readonly #rules: Rules
  readonly #before: World
  readonly #world: ReturnType<typeof copyWorld>

  constructor(rules: Rules, before: World) {
    this.#rules = rules
    this.#before = before
    this.#world = copyWorld(before)
  }

  get world(): World {
    return this.#world
  }

  apply(choice: Choice): Awaitable<Transition> {
    return this.#apply(choice) ?? this
  }

  #apply(choice: Choice): Pending {
    const world = this.#world
    const { type, at, cost, cut, actor = '', side = [] } = choice
    const flight = choice.flight as Flight
    const index = world.network.indexOf(flight)
    if (cost) world.budget = spend(world.budget, cost)
    if (cut) world.budget = spend(world.budget, 'crashes')
    if (cost === 'delays') this.#delay(actor, at)
    world.now = at
    this.#measureHeld()
    switch (type) {
      case 'deliver':
        return this.#deliver(index, choice)
      case 'drop':
        remove(world.network, index)
        if (this.#slot(actor).local) this.#rules.evidence.acted.add('drops')
        return this.#fault(flight.message.from, `${flight.message.method} to ${actor} is dropped`)
      case 'duplicate':
        world.network.push(duplicateOf(flight, Math.max(at, flight.due) + this.#rules.longestMs))
        return this.#fault(flight.message.from, `${flight.message.method} to ${actor} is duplicated`)
      case 'timer':
        return this.#fire(actor, cut)
      case 'crash':
        return this.#crash(actor)
      case 'restart':
        return this.start(actor, cut)
      case 'partition':
        world.partition = { side, by: at + this.#rules.longestMs }
        return this.#fault(side[0] ?? '', `partition of ${side.join(', ')} from the others`)
      case 'heal':
        this.#fault(world.partition?.side[0] ?? '', 'over: partition')
        world.partition = undefined
        return
      case 'end':
        if (hasEventually(this.#rules.definition)) world.convergence = startConvergence(at)
        Object.assign(world, { calmAt: at, budget: noBudget, rules: [] })
        return undefined
      case 'extend':
        return this.#extend()
      default:
        return unreachable(type)
    }
  }

  start(name: string, cut?: number): Pending {
    const slot = this.#draft(name)
    const incarnation = ++slot.incarnation
    slot.restart = undefined
    slot.local = this.#rules.locals.root(name)
    this.events.push({ type: 'started', actor: name, incarnation })
    this.#announce(name, 'up')
    return this.#run(name, { type: 'start', incarnation, stored: slot.stored }, cut)
  }

  #slot(name: string): Slot {
    return this.#world.slots[this.#rules.indexes.get(name) as number] as Slot
  }

  /** This transition's own copy of a slot. */
  #draft(name: string): Draft<Slot> {
    const { slots } = this.#world
    const index = this.#rules.indexes.get(name) as number
    if (slots[index] === this.#before.slots[index]) slots[index] = copySlot(slots[index] as Slot)
    return slots[index] as Slot
  }

  #fault(actor: string, detail: string): undefined {
    this.events.push({ type: 'fault', actor, detail })
  }

  /** The extra millisecond keeps the faults in force for the messages that the timer causes. */
  #extend(): undefined {
    const world = this.#world
    const due = Math.min(...world.slots.flatMap(({ timers }) => timers[0]?.due ?? []))
    world.returned = { value: world.returned?.value, faultsEndAt: due + 1 }
  }

  /** Credits the faults that are holding back a message or a timer. */
  #measureHeld(): void {
    const { network, partition, rules, now } = this.#world
    if (!partition && rules.length === 0) return
    for (const { message } of network) if (message.type !== 'cast') this.#measureCut(message)
    for (const { name, spec, description } of rules)
      if (
        spec.type === 'pause' &&
        (network.some(({ message }) => message.to === name) || this.#slot(name).timers.some(({ due }) => due <= now))
      )
        this.#rules.evidence.injected(description, 1)
  }

  #measureCut(message: Message): void {
    const { partition, rules } = this.#world
    const { evidence } = this.#rules
    if (isCut({ partition, rules: [] }, message)) evidence.acted.add('partitions')
    for (const rule of rules) if (isCut({ partition: undefined, rules: [rule] }, message)) evidence.injected(rule.description, 1)
  }

  #delay(actor: string, at: number): void {
    const world = this.#world
    const by = world.now + this.#rules.longestMs
    world.network = world.network.map((flight) =>
      flight.by < at && !flight.late ? Object.assign(copyFlight(flight), { by, late: true }) : flight,
    )
    this.#rules.evidence.acted.add('delays')
    this.#fault(actor, 'the messages in flight are delayed')
  }

  #deliver(index: number, { cost, cut }: Choice): Pending {
    const { network } = this.#world
    const { message, serial, isCopy } = remove(network, index)
    if (isOption(message)) return this.#choose(message)
    if (cost === 'reorders') {
      for (const [i, flight] of network.slice(0, index).entries())
        if (flight.message.link === message.link) network[i] = Object.assign(copyFlight(flight), { loose: true })
      this.#fault(message.from, `${message.method} to ${message.to} overtakes an earlier message`)
    }
    const { local, serving } = this.#slot(message.to)
    if (!local) {
      this.events.push({ type: 'note', actor: message.to, detail: `${message.method} from ${message.from} is lost` })
      return undefined
    }
    if (isCopy) this.#rules.evidence.acted.add('duplicates')
    if (cost === 'reorders') this.#rules.evidence.acted.add(cost)
    if (message.type === 'call') this.#draft(message.to).serving = [...serving, message]
    this.events.push({ type: 'received', message, serial })
    return this.#run(message.to, { type: 'message', message }, cut)
  }

  #offer(options: readonly Message[], withinMs: number): void {
    const world = this.#world
    for (const message of options)
      world.network.push({
        message,
        serial: ++world.sent,
        due: world.now,
        by: world.now + withinMs,
        late: true,
        loose: true,
        isCopy: false,
      })
  }

  #choose(option: Message): Pending {
    this.#world.network = this.#world.network.filter(({ message }) => !isOption(message) || message.id !== option.id)
    this.events.push({ type: 'note', actor: option.to, detail: `chosen: ${option.payload}` })
    return this.#run(option.to, { type: 'message', message: option }, undefined)
  }

  #fire(name: string, cut: number | undefined): Pending {
    const slot = this.#draft(name)
    const { id, site, ms } = slot.timers[0] as Slot['timers'][number]
    slot.timers = slot.timers.slice(1)
    this.#rules.evidence.timer(site, 'fired', ms)
    this.#world.convergence &&= afterTimer(this.#world.convergence, ms)
    if (!hasFired(this.#world, name, site)) this.#world.fired = [...this.#world.fired, { name, site }]
    this.events.push({ type: 'note', actor: name, detail: site === ownSites.failedCall ? 'call fails' : 'timer fires' })
    return this.#run(name, { type: 'timer', id }, cut)
  }

  #run(name: string, input: Input, cut: number | undefined): Pending {
    const slot = this.#draft(name)
    const step = this.#rules.locals.step(slot.local as Local, input, this.#world.now)
    return step instanceof Promise ? step.then((done) => this.#finish(slot, done, cut)) : void this.#finish(slot, step, cut)
  }

  #finish(slot: Draft<Slot>, step: LocalStep, cut: number | undefined): this {
    const world = this.#world
    const { snapshot = slot.snapshot } = step.to
    if (world.convergence && world.convergence.changedAt !== world.now && !snapshot.equals(slot.snapshot))
      world.convergence = { ...world.convergence, changedAt: world.now }
    slot.local = step.to
    slot.snapshot = snapshot
    this.step = step
    for (const effect of cut ? visibleOf(step).slice(0, cut) : step.effects) this.#perform(slot, effect)
    if (cut) this.#crash(slot.name)
    return this
  }

  /** Copies the list only once, so that a step that sets many timers takes linear time. */
  #addTimer(slot: Draft<Slot>, timer: Slot['timers'][number]): void {
    const timers = slot.timers === this.#copiedTimers ? this.#copiedTimers : [...slot.timers]
    timers.splice(timers.findLastIndex(({ due }) => due <= timer.due) + 1, 0, timer)
    slot.timers = this.#copiedTimers = timers
  }

  #perform(slot: Draft<Slot>, effect: Effect): void {
    const world = this.#world
    const { evidence } = this.#rules
    const { name, timers, monitors } = slot
    switch (effect.type) {
      case 'send':
        return this.#send(effect.message)
      case 'store':
        slot.stored = effect.stored
        return
      case 'timer':
        evidence.timer(effect.site, 'set')
        return this.#addTimer(slot, { id: effect.id, site: effect.site, ms: effect.ms, due: world.now + effect.ms })
      case 'cancel':
        for (const { id, site } of timers) if (id === effect.id) evidence.timer(site, 'cancelled')
        slot.timers = timers.filter(({ id }) => id !== effect.id)
        return
      case 'monitor':
        slot.monitors = [...monitors, effect]
        return this.#slot(effect.name).local && this.#notify(name, effect, 'up')
      case 'exit':
        return this.#exit(name, effect.reason, 0)
      case 'log':
        this.events.push(effect)
        return
      case 'warning':
        world.warnings = [...new Set([...world.warnings, effect.text])]
        return
      case 'unchecked':
        world.unchecked = [...new Set([...world.unchecked, effect.text])]
        return
      case 'refused':
        world.refused ??= effect.text
        return
      default:
        return this.#performForScenario(effect)
    }
  }

  #performForScenario(effect: ScenarioEffect): void {
    const world = this.#world
    const { evidence, longestMs } = this.#rules
    switch (effect.type) {
      case 'asked':
        world.asked = [...world.asked, effect.text]
        return
      case 'recorded':
        return // Only explanations read it.
      case 'offer':
        return this.#offer(effect.options, effect.withinMs)
      case 'kill':
        evidence.killed(effect.name, this.#slot(effect.name).local ? 1 : 0)
        this.#fault(effect.name, 'killed by the scenario')
        return this.#slot(effect.name).local && this.#exit(effect.name, { type: 'killed', message: 'killed by the scenario' }, 0)
      case 'restart':
        this.#stop(effect.name, { type: 'shutdown', message: 'restarted by the scenario' })
        this.#draft(effect.name).restart = { due: world.now, by: world.now, after: undefined }
        return
      case 'fault':
        world.rules = [...world.rules, { name: effect.name, spec: effect.spec, description: effect.description, draws: 0 }]
        evidence.injected(effect.description, 0)
        if (effect.spec.type === 'delay' && hidesDelays(this.#rules.definition)) return
        return this.#fault(effect.name, `${effect.spec.type} ${effect.spec.id}`)
      case 'heal':
        world.rules = world.rules.filter((rule) => rule.name !== effect.name || rule.spec.id !== effect.id)
        return
      case 'returned':
        if (effect.hasHistory && world.unchecked.length === 0) evidence.histories++
        world.returned = { faultsEndAt: world.now + longestMs, value: effect.value }
        return
      case 'failed':
        world.failure ??= effect.verdict
        return
      default:
        return unreachable(effect)
    }
  }

  #send(message: Message): void {
    const world = this.#world
    const { type, from, to, id, incarnation } = message
    const receiver = this.#slot(to)
    if (isReply(message)) {
      const serving = this.#slot(from).serving.filter((call) => call.from !== to || call.id !== id || call.incarnation !== incarnation)
      this.#draft(from).serving = serving
    }
    const serial = ++world.sent
    this.events.push({ type: 'sent', message, serial })
    if (isReply(message) && !(receiver.local && receiver.incarnation === incarnation)) return
    if (type === 'call' && !receiver.local) return this.#send(failureOf(message, 'ActorNotRunning'))
    if (isBetweenActors(message) && from !== to) this.#rules.evidence.possible.add('partitions')
    if (type === 'cast' && isCut(world, message)) return this.#measureCut(message)
    const { copies, delayMs } = this.#injected(message)
    const due = world.now + delayMs
    for (let i = 0; i < copies; i++) world.network.push({ message, serial, due, by: due, late: false, loose: false, isCopy: false })
  }

  /** What the scenario's own faults do to a message. */
  #injected({ type, from, to }: Message): { copies: number; delayMs: number } {
    const result = { copies: 1, delayMs: 0 }
    if (this.#world.rules.length === 0 || type === 'monitor') return result
    this.#world.rules = this.#world.rules.map((rule) => {
      const { name, spec, description, draws } = rule
      if (name !== from || spec.layer !== 'message' || !spec.peers.includes(to)) return rule
      if (spec.type === 'delay') {
        result.delayMs += spec.delayMs
        this.#rules.evidence.injected(description, 1)
      }
      if (type !== 'cast' || (spec.type !== 'drop' && spec.type !== 'duplicate')) return rule
      if (createRandom(`${this.#rules.seed}/${name}/${spec.id}/${draws}`).chance(spec.probability)) {
        result.copies *= spec.type === 'drop' ? 0 : 2
        this.#rules.evidence.injected(description, 1)
      }
      return { ...rule, draws: draws + 1 }
    })
    return result
  }

  #crash(name: string): undefined {
    this.#rules.evidence.acted.add('crashes')
    this.#fault(name, 'crash')
    this.#exit(name, chosenCrash, this.#rules.longestMs)
  }

  /** An actor ends without its supervisor having asked. It can stay down for `downMs` longer than the supervisor's delay. */
  #exit(name: string, reason: ExitReason, downMs: number): void {
    const world = this.#world
    if (reason !== chosenCrash) this.#recordCrash(name, reason)
    this.#stop(name, reason)
    const { actors, delayMs, restarts, gaveUp } = this.#rules.supervision.recover(name, reason, world)
    world.restarts = restarts
    for (const one of gaveUp)
      this.#perform(this.#draft(name), { type: 'warning', text: `Supervisor "${one}" gave up after too many restarts` })
    if (gaveUp.includes('root'))
      world.failure ??= {
        outcome: 'failed',
        property: 'crash',
        message: `The root supervisor gave up on "${name}": ${reason.message}`,
        actors: [name],
      }
    const due = world.now + delayMs
    for (const [i, one] of actors.entries()) {
      this.#stop(one, { type: 'shutdown', message: `restarted with "${name}"` })
      this.#draft(one).restart = { due, by: due + downMs, after: actors[i - 1] }
    }
  }

  #recordCrash(name: string, reason: ExitReason): void {
    const world = this.#world
    const watch = createCrashWatch(this.#rules.definition.expectedCrashes)
    const message = watch.exited(name, reason)
    world.crashes = [...world.crashes, ...watch.crashes()]
    if (message !== undefined) world.failure ??= { outcome: 'failed', property: 'crash', message, actors: [name] }
    else if (watch.crashes()[0]?.expected === false) this.#rules.evidence.crashes.add(`${name}: ${reason.message}`)
  }

  /** Casts in flight stay there, so a late one reaches the next incarnation. Calls fail, as they do when a link closes. */
  #stop(name: string, reason: ExitReason): void {
    const world = this.#world
    const slot = this.#draft(name)
    const { local, stored, serving, timers } = slot
    if (!local) return
    // Had the model checker not crashed the actor, its timers would still have to fire.
    if (reason !== chosenCrash) for (const { site } of timers) this.#rules.evidence.timer(site, 'cancelled')
    const closed = world.network.filter((flight) => isLostWith(world, name, flight))
    if (closed.length > 0) world.network = world.network.filter((flight) => !closed.includes(flight))
    slot.local = undefined
    slot.snapshot = this.#rules.locals.snapshotWhileDown(name, stored)
    slot.timers = slot.serving = slot.monitors = []
    for (const message of [...serving, ...closed.map((flight) => flight.message)]) {
      if (message.type === 'call' && message.to === name) this.#send(failureOf(message, 'ActorDown'))
      else if (isReply(message) && message.to !== name) this.#send(failureOf({ ...message, from: message.to, to: name }, 'ActorDown'))
    }
    this.#announce(name, 'down')
    this.events.push({ type: 'ended', actor: name, reason })
  }

  #announce(name: string, state: 'up' | 'down'): void {
    for (const watcher of this.#world.slots)
      for (const monitor of watcher.monitors) if (monitor.name === name) this.#notify(watcher.name, monitor, state)
  }

  #notify(to: string, { name: from, id }: Slot['monitors'][number], method: 'up' | 'down'): void {
    this.#send(new Message({ type: 'monitor', from, to, method, id, incarnation: 0 }))
  }
}
