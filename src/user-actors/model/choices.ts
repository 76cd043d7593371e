/**
 * Lists what can happen next. Messages take no time, so time passes only to reach the next timer, and only if nothing must happen before
 * it. A delay lifts that rule for the messages in flight.
 */
import { scenarioName } from '../definition.js'
import type { Message } from './message.js'
import type { ChoiceView, FaultKind } from './protocol.js'
import { type Flight, hasFired, type Slot, type World } from './world.js'

export interface Choice {
  readonly id: string
  /** 'end' ends the faults, some time after the scenario has returned. 'extend' postpones that until the next timer has fired. */
  readonly type: ChoiceView['type'] | 'end' | 'extend'
  /** The virtual time at which it happens. */
  readonly at: number
  readonly cost?: FaultKind | undefined
  readonly actor?: string
  readonly flight?: Flight
  /** One side of a partition. */
  readonly side?: readonly string[]
  /** The actor crashes after this many of the step's stores and sends. */
  readonly cut?: number
  /** Another choice has the same effect later, so a search can leave this one out. */
  readonly redundant?: boolean
}

export interface Limits {
  readonly longestMs: number
  readonly crashable: readonly string[]
  /** The ways to split the actors in two. */
  readonly sides: readonly (readonly string[])[]
}

/** Beyond this many actors, a partition cuts off only one of them. */
const splitActorsMax = 6

export function sidesOf(names: readonly string[]): string[][] {
  if (names.length > splitActorsMax) return names.map((name) => [name])
  return Array.from({ length: 2 ** Math.max(0, names.length - 1) - 1 }, (_, i) => {
    const side = names.filter((_, bit) => (i + 1) & (1 << bit))
    return side.length * 2 > names.length ? names.filter((name) => !side.includes(name)) : side
  }).sort((a, b) => a.length - b.length)
}

export const isPaused = ({ rules }: World, name: string): boolean => rules.some((rule) => rule.name === name && rule.spec.type === 'pause')

/** Monitors and the scenario do not use the network. */
export const isBetweenActors = ({ type, from, to }: Message): boolean => type !== 'monitor' && from !== scenarioName && to !== scenarioName

/** Whether a partition, chosen or injected by the scenario, lies between the sender and the receiver. */
export function isCut({ partition, rules }: Pick<World, 'partition' | 'rules'>, message: Message): boolean {
  const { from, to } = message
  if (!isBetweenActors(message)) return false
  if (partition && partition.side.includes(from) !== partition.side.includes(to)) return true
  return rules.some(({ name, spec }) => name === from && spec.layer === 'message' && spec.type === 'cut' && spec.peers.includes(to))
}

/** A cast that was sent before a partition began still arrives. */
const isHeld = (world: World, { message }: Flight): boolean =>
  isPaused(world, message.to) || (message.type !== 'cast' && isCut(world, message))

/** A message in flight, and its place on its link. */
interface Queued {
  readonly flight: Flight
  readonly label: string
  readonly place: 'first' | 'behind-casts' | 'behind'
}

function queuesOf(world: World): Queued[] {
  const ahead = new Map<string, Queued['place']>()
  const counts = new Map<string, number>()
  return world.network.map((flight) => {
    const { link, type, from } = flight.message
    const label = flight.loose ? `${flight.message.label}.late` : flight.message.label
    const count = (counts.get(label) ?? 0) + 1
    counts.set(label, count)
    const place = flight.loose ? 'first' : (ahead.get(link) ?? 'first')
    if (!flight.loose) ahead.set(link, type === 'cast' && from !== scenarioName && place !== 'behind' ? 'behind-casts' : 'behind')
    return { flight, label: count > 1 ? `${label}#${count}` : label, place: isHeld(world, flight) ? 'behind' : place }
  })
}

/** The first choice is the default. It costs nothing, unless nothing else can happen. */
export function choicesOf(world: World, limits: Limits): Choice[] {
  const { now, budget } = world
  const queued = queuesOf(world)
  const timed = timedChoices(world, queued)
  const due = timed.filter(({ at }) => at === now)
  const overtaking = budget.reorders > 0 ? queued.filter(({ flight, place }) => place === 'behind-casts' && flight.due <= now) : []
  return [
    ...due,
    ...laterChoices(world, timed, queued, limits),
    ...overtaking.map(
      ({ flight, label }): Choice => ({ id: label, type: 'deliver', at: now, cost: 'reorders', actor: flight.message.to, flight }),
    ),
    ...faultChoices(world, queued, limits),
  ]
}

/** Everything that will happen without a further fault, each at its earliest time. */
function timedChoices(world: World, queued: readonly Queued[]): Choice[] {
  const { now, slots, partition, returned, calmAt } = world
  const choices: Choice[] = []
  const add = (id: string, type: Choice['type'], due: number, rest?: Partial<Choice>): void =>
    void choices.push({ id, type, at: Math.max(now, due), ...rest })
  for (const slot of slots)
    if (slot.restart && isNextToStart(world, slot)) add(`restart:${slot.name}`, 'restart', slot.restart.due, { actor: slot.name })
  if (partition) add('heal', 'heal', now)
  for (const { flight, label, place } of queued)
    if (place === 'first') add(label, 'deliver', flight.due, { actor: flight.message.to, flight })
  for (const { name, timers } of slots)
    if (timers[0] && !isPaused(world, name)) add(`timer:${name}`, 'timer', timers[0].due, { actor: name })
  if (!returned || calmAt !== undefined) return choices
  add('end', 'end', returned.faultsEndAt)
  if (hasOnlyLateTimers(world, returned.faultsEndAt)) add('extend', 'extend', returned.faultsEndAt)
  return choices
}

/** Whether there are timers, and all are due after `at` and come from a site that has not fired. A run has finitely many of those. */
function hasOnlyLateTimers(world: World, at: number): boolean {
  const { slots } = world
  return (
    slots.some(({ timers }) => timers.length > 0) &&
    slots.every(({ name, timers }) => timers.every(({ due, site }) => due > at && !hasFired(world, name, site)))
  )
}

const isNextToStart = ({ slots }: World, { restart }: Slot): boolean =>
  !slots.some((other) => other.name === restart?.after && other.restart)

/** The choices that let time pass. */
function laterChoices(world: World, timed: readonly Choice[], queued: readonly Queued[], { longestMs }: Limits): Choice[] {
  const { now, slots, partition, budget } = world
  const at = timed.reduce((least, one) => (one.at > now && one.at < least ? one.at : least), Number.POSITIVE_INFINITY)
  const mustComeFirst =
    timed.some(({ type, at: own }) => own === now && (type === 'timer' || type === 'end')) ||
    (partition !== undefined && partition.by < at) ||
    slots.some(({ restart }) => restart && restart.by < at)
  if (mustComeFirst) return []
  const later = timed.filter((choice) => choice.at === at)
  const overdue = queued.filter(({ flight, place }) => place === 'first' && flight.by < at)
  if (overdue.length === 0) return later
  if (budget.delays === 0 || at - now > longestMs || overdue.some(({ flight }) => flight.late)) return []
  return later.filter(({ type }) => type !== 'end' && type !== 'extend').map((choice) => ({ ...choice, cost: 'delays' }))
}

function faultChoices({ now: at, budget, slots, partition }: World, queued: readonly Queued[], { crashable, sides }: Limits): Choice[] {
  const choices: Choice[] = []
  for (const { flight, label, place } of budget.drops + budget.duplicates > 0 ? queued : []) {
    const { type, to: actor } = flight.message
    if (!isBetweenActors(flight.message)) continue
    if (budget.drops > 0)
      choices.push({ id: `drop:${label}`, type: 'drop', at, cost: 'drops', actor, flight, redundant: place !== 'first' && type === 'cast' })
    if (budget.duplicates > 0 && type === 'cast' && place === 'first')
      choices.push({ id: `dup:${label}`, type: 'duplicate', at, cost: 'duplicates', actor, flight })
  }
  for (const { name, local } of budget.crashes > 0 ? slots : [])
    if (local && crashable.includes(name)) choices.push({ id: `crash:${name}`, type: 'crash', at, cost: 'crashes', actor: name })
  for (const side of budget.partitions > 0 && !partition ? sides : [])
    choices.push({ id: `partition:${side.join('+')}`, type: 'partition', at, cost: 'partitions', side })
  return choices
}

/** The same choice, with a crash after `cut` of its stores and sends. */
export const interrupted = (choice: Choice, cut: number): Choice => ({ ...choice, id: `${choice.id}!${cut}`, cut })

export const faultsIn = ({ cost, cut }: Choice): number => (cost ? 1 : 0) + (cut ? 1 : 0)
