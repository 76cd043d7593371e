/**
 * CronJob schedules in the standard syntax of robfig/cron v3, which upstream uses: five fields, a descriptor such as @daily, or @every with
 * a duration. Chaos plans may put a field of seconds first. The input must already have passed api/validation/batch/cron-schedule.ts.
 */

import { getOwn } from '../../../base/records.js'
import { parseDuration } from './duration.js'

export interface Schedule {
  /** Returns the next activation after `ms`, in milliseconds since the epoch, or undefined if there is none within five years. */
  next(ms: number): number | undefined
}

interface Field {
  readonly values: ReadonlySet<number>
  /** True for `*` or `?`. This decides how day of month and day of week combine. */
  readonly isAny: boolean
}

const secondMs = 1_000
const minuteMs = 60_000
const dayMinutes = 24 * 60
const yearsMax = 5

const descriptors: Readonly<Record<string, string>> = {
  '@yearly': '0 0 1 1 *',
  '@annually': '0 0 1 1 *',
  '@monthly': '0 0 1 * *',
  '@weekly': '0 0 * * 0',
  '@daily': '0 0 * * *',
  '@midnight': '0 0 * * *',
  '@hourly': '0 * * * *',
}
const months = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec']
const days = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat']

/** Parses a schedule. `timeZone` is an IANA name. A TZ= prefix in the schedule overrides it. */
export function parseSchedule(text: string, timeZone = 'UTC'): Schedule {
  const zoned = /^(?:CRON_)?TZ=(\S*)\s+(.*)$/.exec(text)
  const [zone, expression] = zoned ? [zoned[1] || 'UTC', (zoned[2] ?? '').trim()] : [timeZone, text.trim()]
  if (expression.startsWith('@every ')) return every(parseDuration(expression.slice('@every '.length)) ?? 0)
  const parts = (getOwn(descriptors, expression) ?? expression).split(/\s+/)
  const [second, minute, hour, day, month, weekday] = parts.length === 6 ? parts : ['0', ...parts]
  const fields = {
    minute: fieldOf(minute, 0, 59),
    hour: fieldOf(hour, 0, 23),
    day: fieldOf(day, 1, 31),
    month: fieldOf(month, 1, 12, months),
    weekday: fieldOf(weekday, 0, 6, days),
  }
  const local = localTime(zone)
  const offsets = [...fieldOf(second, 0, 59).values].map((value) => value * secondMs).sort((a, b) => a - b)
  return { next: (ms) => nextActivation(fields, offsets, local, ms) }
}

/** `offsets` are the times within a matching minute, in order. */
function nextActivation(fields: Fields, offsets: readonly number[], local: (ms: number) => Local, after: number): number | undefined {
  // The current minute counts until its last offset has passed.
  const minute = search(fields, local, after - (offsets.at(-1) ?? 0))
  return minute === undefined ? undefined : offsets.map((offset) => minute + offset).find((ms) => ms > after)
}

/** Rounds the interval down to whole seconds, with a minimum of one. */
function every(delayMs: number): Schedule {
  const wholeMs = Math.max(secondMs, Math.floor(delayMs / secondMs) * secondMs)
  return { next: (ms) => Math.floor(ms / secondMs) * secondMs + wholeMs }
}

function fieldOf(text = '*', min: number, max: number, names: readonly string[] = []): Field {
  const numberOf = (one: string) => (names.includes(one.toLowerCase()) ? names.indexOf(one.toLowerCase()) + min : Number(one))
  const values = new Set<number>()
  let isAny = false
  for (const part of text.split(',').filter(Boolean)) {
    const [range = '', step] = part.split('/')
    const [low = '', high] = range.split('-')
    const all = low === '*' || low === '?'
    const from = all ? min : numberOf(low)
    const to = all ? max : high !== undefined ? numberOf(high) : step === undefined ? from : max
    const width = Number(step ?? 1)
    for (let value = from; value <= to; value += width) values.add(value)
    if (all && width === 1) isAny = true
  }
  return { values, isAny }
}

interface Local {
  readonly year: number
  readonly month: number
  readonly day: number
  readonly weekday: number
  readonly hour: number
  readonly minute: number
}

/** Intl knows neither Go's `Local` nor the tz database's `Factory`. */
export const isUtcAlias = (zone: string): boolean => ['UTC', 'Local', 'Factory'].includes(zone)

/** Returns a function that converts a time to the zone's wall clock. */
function localTime(zone: string): (ms: number) => Local {
  if (isUtcAlias(zone)) return utc
  const format = new Intl.DateTimeFormat('en-US', {
    timeZone: zone,
    hourCycle: 'h23',
    year: 'numeric',
    month: 'numeric',
    day: 'numeric',
    hour: 'numeric',
    minute: 'numeric',
  })
  return (ms) => {
    const parts = new Map(format.formatToParts(ms).map(({ type, value }) => [type, Number(value)]))
    const part = (name: Intl.DateTimeFormatPartTypes) => parts.get(name) ?? 0
    return utc(Date.UTC(part('year'), part('month') - 1, part('day'), part('hour'), part('minute')))
  }
}

function utc(ms: number): Local {
  const date = new Date(ms)
  return {
    year: date.getUTCFullYear(),
    month: date.getUTCMonth() + 1,
    day: date.getUTCDate(),
    weekday: date.getUTCDay(),
    hour: date.getUTCHours(),
    minute: date.getUTCMinutes(),
  }
}

type Fields = Readonly<Record<'minute' | 'hour' | 'day' | 'month' | 'weekday', Field>>

/** Advances by a day, an hour or a minute until all fields match. A time skipped by daylight saving never matches. */
function search(fields: Fields, local: (ms: number) => Local, after: number): number | undefined {
  let ms = (Math.floor(after / minuteMs) + 1) * minuteMs
  const lastYear = local(ms).year + yearsMax
  for (;;) {
    const time = local(ms)
    if (time.year > lastYear) return undefined
    if (!matchesDay(fields, time)) ms = nextDay(local, ms, time)
    else if (!fields.hour.values.has(time.hour)) ms += (60 - time.minute) * minuteMs
    else if (!fields.minute.values.has(time.minute)) ms += minuteMs
    else return ms
  }
}

/** If day of month or day of week is `*`, both must match. Otherwise either is enough. */
function matchesDay({ month, day, weekday }: Fields, time: Local): boolean {
  if (!month.values.has(time.month)) return false
  const byDay = day.values.has(time.day)
  const byWeekday = weekday.values.has(time.weekday)
  return day.isAny || weekday.isAny ? byDay && byWeekday : byDay || byWeekday
}

/** Returns the first minute of the next day, allowing for days of 23 or 25 hours. */
function nextDay(local: (ms: number) => Local, ms: number, { day, hour, minute }: Local): number {
  const guess = ms + (dayMinutes - hour * 60 - minute) * minuteMs
  const found = local(guess)
  if (found.day === day) return guess + (dayMinutes - found.hour * 60 - found.minute) * minuteMs
  const earlier = guess - (found.hour * 60 + found.minute) * minuteMs
  return local(earlier).day === found.day ? earlier : guess
}
