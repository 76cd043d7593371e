/** Runs a model by a schedule, or in the default order. */

import { CodedError } from '../../../base/errors.js'
import { checkSignal } from '../definition.js'
import type { Awaitable } from './awaitable.js'
import type { Choice } from './choices.js'
import { type Model, type Position, pathTo } from './model.js'

/** In a schedule, this stands for the routine choice, and `+12` for twelve of them. */
export const routineId = '+'

export const parseSchedule = (schedule: string): string[] =>
  schedule.split(/[\s,]+/).flatMap((id) => (/^\+\d{1,5}$/.test(id) ? Array<string>(Number(id)).fill(routineId) : id || []))

/** The default choice, except that partitions, downtimes and delays last as long as they can. */
const routineChoice = ({ beyond, choices }: Position): Choice | undefined =>
  beyond ?? choices.find(({ type, cost, flight }) => !cost && type !== 'heal' && type !== 'restart' && !flight?.late) ?? choices[0]

/** A run's ids, with `routineId` where that does the same. The end is left out as far as it has the default order. */
export function routineIdsTo(end: Position): string[] {
  const steps = pathTo(end).flatMap(({ previous, choice }) => (previous && choice ? [{ previous, id: choice.id }] : []))
  return steps
    .slice(0, 1 + steps.findLastIndex(({ previous, id }) => id !== previous.choices[0]?.id))
    .map(({ previous, id }) => (id === routineChoice(previous)?.id ? routineId : id))
}

/** It is never empty, because some shells drop an empty argument. */
export function compactSchedule(end: Position): string {
  const parts: (string | number)[] = []
  for (const id of routineIdsTo(end)) parts.push(id !== routineId ? id : typeof parts.at(-1) === 'number' ? Number(parts.pop()) + 1 : 1)
  return parts.map((part) => (typeof part === 'number' ? `+${part}` : part)).join(',') || '+0'
}

/** Takes the choice with this id. Undefined if it is not on offer. */
async function takeId(model: Model, from: Position, id: string): Promise<Position | undefined> {
  const whole = id.split('!')[0]
  const choice = id === routineId ? routineChoice(from) : (from.beyond ? [from.beyond] : from.choices).find((one) => one.id === whole)
  const next = choice && (await model.take(from, choice))
  if (!next || whole === id) return next
  const cut = model.interruptions(next).find((one) => one.id === id)
  return cut && model.take(from, cut)
}

/** Follows a schedule. A step that is not on offer is skipped if `lenient`, and otherwise throws 'InvalidOption'. */
export async function follow(model: Model, from: Position, ids: readonly string[], lenient: boolean): Promise<Position> {
  let position = from
  for (const [index, id] of ids.entries()) {
    const next =
      (await takeId(model, position, id)) ??
      (lenient ? ((await takeId(model, position, id.replace(/(\.late|[!#]).*/, ''))) ?? position) : undefined)
    if (!next) {
      const offered = position.verdict ? 'the run is over' : `the choices are ${position.choices.map((one) => one.id).join(', ')}`
      throw new CodedError('InvalidOption', `Cannot replay step ${index + 1} of the schedule, "${id}": ${offered}`, {
        details: { option: 'schedule' },
      })
    }
    position = next
  }
  return position
}

/** Runs to the verdict without further faults, oldest message first. */
export const complete = (model: Model, from: Position): Promise<Position> =>
  advance(model, from, (position) => position.choices[0] && model.take(position, position.choices[0]))

/** Moves on until `next` returns no position. */
export async function advance(
  model: Model,
  from: Position,
  next: (position: Position) => Awaitable<Position> | undefined,
): Promise<Position> {
  let position = from
  for (let reached = next(position); reached; reached = next(position)) {
    position = reached instanceof Promise ? await reached : reached
    checkSignal(model.options.signal)
  }
  return position
}
