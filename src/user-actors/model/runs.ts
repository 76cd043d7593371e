/** Runs a model by a schedule, or in the default order. */

import { CodedError } from '../../base/errors.js'
import { checkSignal } from '../definition.js'
import type { Awaitable } from './awaitable.js'
import type { Model, Position } from './model.js'

export const parseSchedule = (schedule: string): string[] => schedule.split(/[\s,]+/).filter((id) => id !== '')

/** Takes the choice with this id. Undefined if it is not on offer. */
async function takeId(model: Model, from: Position, id: string): Promise<Position | undefined> {
  const whole = id.split('!')[0]
  const choice = (from.beyond ? [from.beyond] : from.choices).find((one) => one.id === whole)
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
