/** Steps that repeat on a cron schedule. */
import { parseSchedule } from '../../kubernetes/api/meta/cron.js'
import { scheduleError } from '../../kubernetes/api/validation/batch/cron-schedule.js'
import { parseDuration } from '../verdicts/duration.js'
import { show } from '../verdicts/report/parts.js'
import { type PlanReader, refusePlan } from './plan-reader.js'

export interface StepSchedule {
  /** Five fields in UTC, or six with the seconds first. `@hourly` and `@every 30s` work too. */
  readonly cron: string
  /** The schedule and its faults end at this time of the plan. */
  readonly untilMs?: number
  /** The step's delay within each round. */
  readonly offsetMs?: number
  /** A round that is due within this time of the previous one's start waits. */
  readonly exclusiveMs?: number
  /** A round that would start more than this late is skipped. */
  readonly startingDeadlineMs?: number
}

export function parseCron(reader: PlanReader, name: string): string {
  const text = reader.text(name)
  const error = scheduleError(text, { allowsSeconds: true })
  return error === undefined ? text : refusePlan(reader.at(name), `is ${show(text)}, which is not a valid schedule: ${error}`)
}

export function parseStepSchedule(reader: PlanReader): StepSchedule {
  const time = (name: string) => reader.duration(name, { min: 0 })
  return {
    cron: parseCron(reader, 'cron'),
    ...reader.optional({ untilMs: time, offsetMs: time, exclusiveMs: time, startingDeadlineMs: time }),
  }
}

export const intervalOf = (cron: string): number | undefined =>
  cron.startsWith('@every ') ? parseDuration(cron.slice('@every '.length).trim()) : undefined

/** The wall times between `from` and `to` at which a round starts. */
export function* roundStarts(schedule: StepSchedule, from: number, to: number): Generator<number> {
  const { exclusiveMs = 0, startingDeadlineMs = Number.POSITIVE_INFINITY } = schedule
  const cron = parseSchedule(schedule.cron)
  let free = from
  for (let due = cron.next(from); due !== undefined && Math.max(due, free) < to; due = cron.next(due)) {
    if (free - due > startingDeadlineMs) continue
    due = Math.max(due, free)
    free = due + exclusiveMs
    yield due
  }
}
