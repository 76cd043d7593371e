/**
 * Lists what can happen next. Messages take no time, so time passes only to reach the next timer, and only if nothing must happen before
 * it. A delay lifts that rule for the messages in flight.
 */

import { scenarioName } from '../definition.js'
import type { FaultBudget } from '../types.js'
import { longestMsDefault } from './evidence.js'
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
  readonly actor?: string | undefined
  readonly flight?: Flight | undefined
  /** One side of a partition. */
  readonly side: readonly string[] | undefined
  /** The actor crashes after this many of the step's stores and sends. */
  readonly cut: number | undefined
}

export interface Limits {
  readonly longestMs: number
  readonly crashable: readonly string[]
  /** The ways to split the actors in two. */
  readonly partitions: readonly { readonly id: string; readonly side: readonly string[] }[]
  /** The id of each slot's timer choice. */
  readonly timerIds: readonly string[]
}

export const limitsOf = (
  names: readonly string[],
  { longestMs = longestMsDefault, crashable = names, partitions }: FaultBudget,
): Limits => ({
  longestMs,
  crashable,
  partitions: partitions ? sidesOf(names).map((side) => ({ id: `partition:${side.join('+')}`, side })) : [],
  timerIds: [...names, scenarioName].map((name) => `timer:${name}`),
})

/** Beyond this many actors, a partition cuts off only one of them. */
const splitActorsMax = 6

function sidesOf(names: readonly string[]): string[][] {
  if (names.length > splitActorsMax) return names.map((name) => [name])
  return Array.from({ length: 2 ** Math.max(0, names.length - 1) - 1 }, (_, i) => {
    const side = names.filter((_, bit) => (i + 1) & (1 << bit))
    return side.length * 2 > names.length ? names.filter((name) => !side.includes(name)) : side
  }).sort((a, b) => a.length - b.length)
}

export function isPaused({ rules }: World, name: string): boolean {
  for (const rule of rules) if (rule.name === name && rule.spec.type === 'pause') return true
  return false
}

/** Monitors and the scenario do not use the network. */
type Route = Pick<Message, 'type' | 'from' | 'to'>

export const isBetweenActors = ({ type, from, to }: Route): boolean => type !== 'monitor' && from !== scenarioName && to !== scenarioName

/** Whether a partition, chosen or injected by the scenario, lies between the sender and the receiver. */
export function isCut({ partition, rules }: Pick<World, 'partition' | 'rules'>, message: Route): boolean {
  const { from, to } = message
  if ((!partition && rules.length === 0) || !isBetweenActors(message)) return false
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
  /** Numbers the messages that would have the same label, from 1. */
  readonly count: number
  readonly canBeOvertaken: boolean
  readonly place: 'first' | 'behind-casts' | 'behind'
}

/** All choices have their fields in this order. One shape is faster to read. */
const choiceOf = (id: string, type: Choice['type'], at: number, actor?: string, flight?: Flight, cost?: FaultKind): Choice => ({
  id,
  type,
  at,
  actor,
  flight,
  cost,
  side: undefined,
  cut: undefined,
})

function queuesOf(world: World): Queued[] {
  const queued: Queued[] = []
  for (const flight of world.network) {
    const { message, loose } = flight
    let ahead: Queued | undefined
    let count = 1
    for (let i = queued.length - 1; i >= 0 && count === 1; i--) {
      const other = queued[i] as Queued
      if (other.flight.loose !== loose || other.flight.message.link !== message.link) continue
      ahead ??= other
      if (other.flight.message.label === message.label) count = other.count + 1
    }
    const place = loose || !ahead ? 'first' : ahead.canBeOvertaken ? 'behind-casts' : 'behind'
    const canBeOvertaken = message.type === 'cast' && message.from !== scenarioName && place !== 'behind'
    const label = loose ? `${message.label}.late` : message.label
    queued.push({
      flight,
      count,
      canBeOvertaken,
      label: count > 1 ? `${label}#${count}` : label,
      place: isHeld(world, flight) ? 'behind' : place,
    })
  }
  return queued
}

/** The first choice is the default. It costs nothing, unless nothing else can happen. */
export function choicesOf(world: World, limits: Limits): Choice[] {
  const queued = queuesOf(world)
  const agenda = agendaOf(world, queued, limits)
  const later = agenda.isUrgent ? [] : laterChoices(world, agenda, queued, limits)
  const choices = agenda.due.length === 0 ? later : later.length === 0 ? agenda.due : [...agenda.due, ...later]
  if (world.calmAt === undefined) addFaults(choices, world, queued, limits)
  return choices
}

/** What can happen now, and what can happen at the next time after that. */
class Agenda {
  readonly due: Choice[] = []
  later: Choice[] = []
  laterAt = Number.POSITIVE_INFINITY
  /** Set once something must happen before any time passes. */
  isUrgent = false
  readonly #now: number
  readonly #canDelay: boolean

  constructor({ now, budget }: World) {
    this.#now = now
    this.#canDelay = budget.delays > 0
  }

  add(id: string, type: Choice['type'], at: number, actor?: string, flight?: Flight): void {
    if (at <= this.#now) {
      this.due.push(choiceOf(id, type, this.#now, actor, flight))
      this.isUrgent ||= flight ? flight.by <= this.#now && !this.#canDelay : type === 'timer' || type === 'end'
      return
    }
    if (this.isUrgent) return
    if (at === this.laterAt) this.later.push(choiceOf(id, type, at, actor, flight))
    else if (at < this.laterAt) {
      this.later = [choiceOf(id, type, at, actor, flight)]
      this.laterAt = at
    }
  }
}

/** Everything that will happen without a further fault, each at its earliest time. */
function agendaOf(world: World, queued: readonly Queued[], { timerIds }: Limits): Agenda {
  const { now, slots, partition, returned, calmAt } = world
  const agenda = new Agenda(world)
  for (const slot of slots)
    if (slot.restart && isNextToStart(world, slot)) agenda.add(`restart:${slot.name}`, 'restart', slot.restart.due, slot.name)
  if (partition) agenda.add('heal', 'heal', now)
  for (const { flight, label, place } of queued) if (place === 'first') agenda.add(label, 'deliver', flight.due, flight.message.to, flight)
  for (let i = 0; i < slots.length; i++) {
    const { name, timers } = slots[i] as Slot
    const timer = timers.at(0)
    if (timer && !isPaused(world, name)) agenda.add(timerIds[i] as string, 'timer', timer.due, name)
  }
  if (!returned || calmAt !== undefined) return agenda
  agenda.add('end', 'end', returned.faultsEndAt)
  if (hasOnlyLateTimers(world, returned.faultsEndAt)) agenda.add('extend', 'extend', returned.faultsEndAt)
  return agenda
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
function laterChoices(world: World, { later, laterAt: at }: Agenda, queued: readonly Queued[], { longestMs }: Limits): Choice[] {
  const { now, slots, partition, budget } = world
  const mustComeFirst = (partition !== undefined && partition.by < at) || slots.some(({ restart }) => restart && restart.by < at)
  if (mustComeFirst) return []
  const isOverdue = ({ flight, place }: Queued): boolean => place === 'first' && flight.by < at
  if (!queued.some(isOverdue)) return later
  if (budget.delays === 0 || at - now > longestMs || queued.some((one) => isOverdue(one) && one.flight.late)) return []
  return later
    .filter(({ type }) => type !== 'end' && type !== 'extend')
    .map(({ id, type, actor, flight }) => choiceOf(id, type, at, actor, flight, 'delays'))
}

function addFaults(choices: Choice[], { now: at, budget, slots, partition }: World, queued: readonly Queued[], limits: Limits): void {
  for (const { flight, label, place } of queued)
    if (budget.reorders > 0 && place === 'behind-casts' && flight.due <= at)
      choices.push(choiceOf(label, 'deliver', at, flight.message.to, flight, 'reorders'))
  for (const { flight, label, place } of queued) {
    const { type, to } = flight.message
    if (!isBetweenActors(flight.message)) continue
    if (budget.drops > 0) choices.push(choiceOf(`drop:${label}`, 'drop', at, to, flight, 'drops'))
    if (budget.duplicates > 0 && type === 'cast' && place === 'first')
      choices.push(choiceOf(`dup:${label}`, 'duplicate', at, to, flight, 'duplicates'))
  }
  if (budget.crashes > 0)
    for (const { name, local } of slots)
      if (local && limits.crashable.includes(name)) choices.push(choiceOf(`crash:${name}`, 'crash', at, name, undefined, 'crashes'))
  if (budget.partitions > 0 && !partition)
    for (const { id, side } of limits.partitions)
      choices.push({ id, type: 'partition', at, actor: undefined, flight: undefined, cost: 'partitions', side, cut: undefined })
}

/** The same choice, with a crash after `cut` of its stores and sends. */
export const interrupted = ({ id, type, at, actor, flight, cost, side }: Choice, cut: number): Choice => ({
  id: `${id}!${cut}`,
  type,
  at,
  actor,
  flight,
  cost,
  side,
  cut,
})

export const faultsIn = ({ cost, cut }: Choice): number => (cost ? 1 : 0) + (cut ? 1 : 0)
