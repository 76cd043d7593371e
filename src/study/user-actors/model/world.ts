/** A global state of the model: the actors' local states, the messages in flight, the timers and the faults. It is never changed. */

import type { Crash } from '../../../cluster/sim/crash-watch.js'
import type { FaultSpec } from '../../../kernel/faults.js'
import type { Convergence } from '../convergence.js'
import type { Snapshot } from '../properties.js'
import type { Local } from './local.js'
import type { Message } from './message.js'
import type { Budget, Verdict } from './protocol.js'

/** The earliest and the latest virtual time at which something can happen. */
interface Window {
  readonly due: number
  readonly by: number
}

export interface Flight extends Window {
  readonly message: Message
  /** Numbers the sends of a run. A duplicate has that of its original. */
  readonly serial: number
  /** It was delayed once, and cannot be delayed again. */
  readonly late: boolean
  /** It is outside the order of its link. */
  readonly loose: boolean
  readonly isCopy: boolean
}

export interface Slot {
  readonly name: string
  /** Absent while the actor is down. */
  readonly local: Local | undefined
  readonly incarnation: number
  readonly stored: string | undefined
  readonly snapshot: Snapshot
  /** Earliest first. */
  readonly timers: readonly { readonly id: number; readonly due: number; readonly ms: number; readonly site: string }[]
  /** The calls that it has received and not answered. */
  readonly serving: readonly Message[]
  readonly monitors: readonly { readonly name: string; readonly id: number }[]
  /** Set while it waits to be restarted. `after` is a sibling that starts first. */
  readonly restart: (Window & { readonly after: string | undefined }) | undefined
}

/** A fault that the scenario injected into the actor `name`. */
interface Rule {
  readonly name: string
  readonly spec: FaultSpec
  readonly description: string
  /** The number of random decisions that it has made. */
  readonly draws: number
}

export interface World {
  readonly now: number
  /** The actors in the order of the tree, and then the scenario. */
  readonly slots: readonly Slot[]
  /** In the order of sending. */
  readonly network: readonly Flight[]
  readonly sent: number
  readonly budget: Budget
  readonly partition: { readonly side: readonly string[]; readonly by: number } | undefined
  readonly rules: readonly Rule[]
  /** The recent restarts of each supervisor. */
  readonly restarts: readonly { readonly supervisor: string; readonly at: number }[]
  /** Set when the scenario has returned. */
  readonly returned: { readonly faultsEndAt: number; readonly value: unknown } | undefined
  /** The sites of the timers that each actor has fired. A timer that is set there again may repeat for ever. */
  readonly fired: readonly { readonly name: string; readonly site: string }[]
  /** Set once the faults have ended, if the system has `eventually` properties. */
  readonly convergence: Convergence | undefined
  /** What the code did that the model cannot control. */
  readonly refused: string | undefined
  /** When the faults ended. */
  readonly calmAt: number | undefined
  readonly failure: Verdict | undefined
  readonly crashes: readonly Crash[]
  readonly warnings: readonly string[]
  readonly unchecked: readonly string[]
  /** The faults that the scenario asked for. */
  readonly asked: readonly string[]
}

export type Draft<T> = { -readonly [K in keyof T]: T[K] }

// These copies are made in every step. A literal gives all copies one shape, which a spread does not.
export const copySlot = ({ name, local, incarnation, stored, snapshot, timers, serving, monitors, restart }: Slot): Draft<Slot> => ({
  name,
  local,
  incarnation,
  stored,
  snapshot,
  timers,
  serving,
  monitors,
  restart,
})

export const copyFlight = ({ message: own, serial, due, by, late, loose, isCopy }: Flight, message = own): Draft<Flight> => ({
  message,
  serial,
  due,
  by,
  late,
  loose,
  isCopy,
})

export const copyWorld = (world: World): Draft<World> & { slots: Slot[]; network: Flight[] } => ({
  now: world.now,
  slots: world.slots.slice(),
  network: world.network.slice(),
  sent: world.sent,
  budget: world.budget,
  partition: world.partition,
  rules: world.rules,
  restarts: world.restarts,
  returned: world.returned,
  fired: world.fired,
  convergence: world.convergence,
  refused: world.refused,
  calmAt: world.calmAt,
  failure: world.failure,
  crashes: world.crashes,
  warnings: world.warnings,
  unchecked: world.unchecked,
  asked: world.asked,
})

export function timersOf({ slots }: World): Slot['timers'] {
  const all = []
  for (const { timers } of slots) for (const timer of timers) all.push(timer)
  return all
}

export const hasFired = ({ fired }: World, name: string, site: string): boolean =>
  fired.some((one) => one.name === name && one.site === site)
