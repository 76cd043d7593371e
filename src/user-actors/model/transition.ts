/** Applies one choice to a world, and returns the next. */
import { unreachable } from '../../base/assert.js'
import type { LogRecord } from '../../base/log.js'
import { createRandom } from '../../base/random.js'
import type { ExitReason } from '../../kernel/host.js'
import type { SupervisorSpec } from '../../kernel/supervision/child-spec.js'
import { createCrashWatch } from '../../sim/crash-watch.js'
import { snapshotOf } from '../properties.js'
import type { SystemDefinition } from '../types.js'
import { type Choice, isCut } from './choices.js'
import type { Locals } from './local.js'
import { createMessage, failureOf, type Message } from './message.js'
import type { Effect, Input } from './process.js'
import { type Budget, faultKinds } from './protocol.js'
import { recover } from './supervision.js'
import type { Flight, Slot, World } from './world.js'

/** What a transition did, for its trace. */
export type ModelEvent =
  | { readonly type: 'sent' | 'received'; readonly message: Message; readonly serial: number }
  | { readonly type: 'started'; readonly actor: string; readonly incarnation: number }
  | { readonly type: 'ended'; readonly actor: string; readonly reason: ExitReason }
  | { readonly type: 'note' | 'fault'; readonly actor: string; readonly detail: string }
  | { readonly type: 'log'; readonly record: Omit<LogRecord, 'at'> }

export interface Rules {
  readonly definition: SystemDefinition
  readonly tree: SupervisorSpec
  readonly locals: Locals
  readonly seed: string
  readonly longestMs: number
}

const noBudget = Object.fromEntries(faultKinds.map((kind) => [kind, 0])) as Budget

/** The effects that leave other actors, and the order of their steps, alone. */
const localEffects: ReadonlySet<Effect['type']> = new Set(['send', 'store', 'timer', 'cancel', 'log'])
const isVisible = ({ type }: Effect): boolean => type === 'send' || type === 'store'

export class Transition {
  readonly events: ModelEvent[] = []
  /** The stores and sends of the step, in order. A crash can come between any two. */
  visible: readonly Effect[] = []
  /** Whether it commutes with every such transition of another actor. */
  isLocal = false
  readonly #rules: Rules
  readonly #world: { -readonly [K in keyof World]: World[K] } & { slots: Slot[]; network: Flight[] }

  constructor(rules: Rules, before: World) {
    this.#rules = rules
    this.#world = { ...before, slots: [...before.slots], network: [...before.network] }
  }

  get world(): World {
    return this.#world
  }

  async apply(choice: Choice): Promise<void> {
    const world = this.#world
    const { type, at, cost, cut, actor = '', side = [] } = choice
    const flight = choice.flight as Flight
    const index = world.network.indexOf(flight)
    const isInstant = at === world.now && !cost && !cut
    if (cost) world.budget = { ...world.budget, [cost]: world.budget[cost] - 1 }
    if (cut) world.budget = { ...world.budget, crashes: world.budget.crashes - 1 }
    if (cost === 'delays') this.#delay(actor, at)
    world.now = at
    switch (type) {
      case 'deliver':
        await this.#deliver(index, choice)
        // A loose message's id depends on an order that equal states need not share.
        this.isLocal &&= isInstant && !flight.loose
        return
      case 'drop':
        world.network.splice(index, 1)
        return this.#fault(flight.message.from, `${flight.message.method} to ${actor} is dropped`)
      case 'duplicate':
        world.network.push({ ...flight, by: Math.max(at, flight.due) + this.#rules.longestMs, late: true, loose: true })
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
        return void Object.assign(world, { calmAt: at, budget: noBudget, rules: [] })
      default:
        return unreachable(type)
    }
  }

  async start(name: string, cut?: number): Promise<void> {
    const { incarnation: last, stored } = this.#slot(name)
    const incarnation = last + 1
    this.#update(name, { incarnation, restart: undefined, local: this.#rules.locals.root(name) })
    this.events.push({ type: 'started', actor: name, incarnation })
    this.#announce(name, 'up')
    await this.#run(name, { type: 'start', incarnation, stored }, cut)
    this.isLocal = false
  }

  #slot(name: string): Slot {
    return this.#world.slots.find((slot) => slot.name === name) as Slot
  }

  #update(name: string, changes: Partial<Slot>): void {
    const { slots } = this.#world
    const index = slots.findIndex((slot) => slot.name === name)
    slots[index] = { ...(slots[index] as Slot), ...changes }
  }

  #fault(actor: string, detail: string): void {
    this.events.push({ type: 'fault', actor, detail })
  }

  #delay(actor: string, at: number): void {
    const world = this.#world
    const by = world.now + this.#rules.longestMs
    world.network = world.network.map((flight) => (flight.by < at && !flight.late ? { ...flight, by, late: true } : flight))
    this.#fault(actor, 'the messages in flight are delayed')
  }

  async #deliver(index: number, { cost, cut }: Choice): Promise<void> {
    const { network } = this.#world
    const { message, serial } = network.splice(index, 1)[0] as Flight
    if (cost === 'reorders') {
      for (const [i, flight] of network.slice(0, index).entries())
        if (flight.message.link === message.link) network[i] = { ...flight, loose: true }
      this.#fault(message.from, `${message.method} to ${message.to} overtakes an earlier message`)
    }
    const { local, serving } = this.#slot(message.to)
    if (!local) return void this.events.push({ type: 'note', actor: message.to, detail: `${message.method} from ${message.from} is lost` })
    if (message.type === 'call') this.#update(message.to, { serving: [...serving, message] })
    this.events.push({ type: 'received', message, serial })
    await this.#run(message.to, { type: 'message', message }, cut)
  }

  async #fire(name: string, cut: number | undefined): Promise<void> {
    const [timer, ...timers] = this.#slot(name).timers
    this.#update(name, { timers })
    this.events.push({ type: 'note', actor: name, detail: 'timer fires' })
    await this.#run(name, { type: 'timer', id: timer?.id ?? 0 }, cut)
    this.isLocal = false
  }

  async #run(name: string, input: Input, cut: number | undefined): Promise<void> {
    const { local, snapshot } = this.#slot(name)
    const { effects, to } = await this.#rules.locals.step(local as NonNullable<Slot['local']>, input, this.#world.now)
    this.#update(name, { local: to, snapshot: to.snapshot ?? snapshot })
    this.visible = effects.filter(isVisible)
    this.isLocal = effects.every(({ type }) => localEffects.has(type))
    for (const effect of cut ? this.visible.slice(0, cut) : effects) this.#perform(name, effect)
    if (cut) this.#crash(name)
  }

  #perform(name: string, effect: Effect): void {
    const world = this.#world
    const { timers, monitors } = this.#slot(name)
    switch (effect.type) {
      case 'send':
        return this.#send(effect.message)
      case 'store':
        return this.#update(name, { stored: effect.stored })
      case 'timer':
        return this.#update(name, { timers: [...timers, { id: effect.id, due: world.now + effect.ms }].sort((a, b) => a.due - b.due) })
      case 'cancel':
        return this.#update(name, { timers: timers.filter(({ id }) => id !== effect.id) })
      case 'monitor':
        this.#update(name, { monitors: [...monitors, effect] })
        return this.#slot(effect.name).local && this.#notify(name, effect, 'up')
      case 'exit':
        return this.#exit(name, effect.reason, 0)
      case 'log':
        return void this.events.push(effect)
      case 'warning':
        return void (world.warnings = [...new Set([...world.warnings, effect.text])])
      case 'unchecked':
        return void (world.unchecked = [...new Set([...world.unchecked, effect.text])])
      case 'asked':
        return void (world.asked = [...world.asked, effect.text])
      case 'kill':
        this.#fault(effect.name, 'killed by the scenario')
        return this.#slot(effect.name).local && this.#exit(effect.name, { type: 'killed', message: 'killed by the scenario' }, 0)
      case 'restart':
        this.#stop(effect.name, { type: 'shutdown', message: 'restarted by the scenario' })
        return this.#update(effect.name, { restart: { due: world.now, by: world.now, after: undefined } })
      case 'fault':
        world.rules = [...world.rules, { name: effect.name, spec: effect.spec, draws: 0 }]
        return this.#fault(effect.name, `${effect.spec.type} ${effect.spec.id}`)
      case 'heal':
        return void (world.rules = world.rules.filter((rule) => rule.name !== effect.name || rule.spec.id !== effect.id))
      case 'returned':
        return void (world.returned = { at: world.now, value: effect.value })
      case 'failed':
        return void (world.failure ??= effect.verdict)
      default:
        return unreachable(effect)
    }
  }

  #send(message: Message): void {
    const world = this.#world
    const { type, from, to, id, incarnation } = message
    const receiver = this.#slot(to)
    const isReply = type === 'result' || type === 'failure'
    if (isReply) {
      const serving = this.#slot(from).serving.filter((call) => call.from !== to || call.id !== id || call.incarnation !== incarnation)
      this.#update(from, { serving })
    }
    const serial = ++world.sent
    this.events.push({ type: 'sent', message, serial })
    if (isReply && !(receiver.local && receiver.incarnation === incarnation)) return
    if (type === 'call' && !receiver.local) return this.#send(failureOf(message, 'ActorNotRunning'))
    if (type === 'cast' && isCut(world, message)) return
    const { copies, delayMs } = this.#injected(message)
    const due = world.now + delayMs
    for (let i = 0; i < copies; i++) world.network.push({ message, serial, due, by: due, late: false, loose: false })
  }

  /** What the scenario's own faults do to a message. */
  #injected({ type, from, to }: Message): { copies: number; delayMs: number } {
    const result = { copies: 1, delayMs: 0 }
    if (this.#world.rules.length === 0 || type === 'monitor') return result
    this.#world.rules = this.#world.rules.map((rule) => {
      const { name, spec, draws } = rule
      if (name !== from || spec.layer !== 'message' || !spec.peers.includes(to)) return rule
      if (spec.type === 'delay') result.delayMs += spec.delayMs
      if (type !== 'cast' || (spec.type !== 'drop' && spec.type !== 'duplicate')) return rule
      if (createRandom(`${this.#rules.seed}/${name}/${spec.id}/${draws}`).chance(spec.probability))
        result.copies *= spec.type === 'drop' ? 0 : 2
      return { ...rule, draws: draws + 1 }
    })
    return result
  }

  #crash(name: string): void {
    this.#fault(name, 'crash')
    this.#exit(name, { type: 'killed', message: 'the model checker crashed it' }, this.#rules.longestMs)
  }

  /** An actor ends without its supervisor having asked. It can stay down for `downMs` longer than the supervisor's delay. */
  #exit(name: string, reason: ExitReason, downMs: number): void {
    const world = this.#world
    const watch = createCrashWatch(this.#rules.definition.expectedCrashes)
    const message = watch.exited(name, reason)
    world.crashes = [...world.crashes, ...watch.crashes()]
    if (message !== undefined) world.failure ??= { outcome: 'failed', property: 'crash', message }
    this.#stop(name, reason)
    const { actors, delayMs, restarts, gaveUp } = recover(this.#rules.tree, name, reason, world)
    world.restarts = restarts
    for (const one of gaveUp) this.#perform(name, { type: 'warning', text: `Supervisor "${one}" gave up after too many restarts` })
    if (gaveUp.includes('root'))
      world.failure ??= { outcome: 'failed', property: 'crash', message: `The root supervisor gave up on "${name}"` }
    const due = world.now + delayMs
    for (const [i, one] of actors.entries()) {
      this.#stop(one, { type: 'shutdown', message: `restarted with "${name}"` })
      this.#update(one, { restart: { due, by: due + downMs, after: actors[i - 1] } })
    }
  }

  /** Casts in flight stay there, so a late one reaches the next incarnation. Calls fail, as they do when a link closes. */
  #stop(name: string, reason: ExitReason): void {
    const world = this.#world
    const { local, stored, serving } = this.#slot(name)
    if (!local) return
    const closed = world.network.filter(({ message }) => message.to === name && message.type !== 'cast')
    world.network = world.network.filter((flight) => !closed.includes(flight))
    this.#update(name, { local: undefined, snapshot: snapshotOf(stored), timers: [], serving: [], monitors: [] })
    for (const call of [...serving, ...closed.map(({ message }) => message)])
      if (call.type === 'call') this.#send(failureOf(call, 'ActorDown'))
    this.#announce(name, 'down')
    this.events.push({ type: 'ended', actor: name, reason })
  }

  #announce(name: string, state: 'up' | 'down'): void {
    for (const watcher of this.#world.slots)
      for (const monitor of watcher.monitors) if (monitor.name === name) this.#notify(watcher.name, monitor, state)
  }

  #notify(to: string, { name: from, id }: Slot['monitors'][number], method: 'up' | 'down'): void {
    this.#send(createMessage({ type: 'monitor', from, to, method, id, incarnation: 0 }))
  }
}
