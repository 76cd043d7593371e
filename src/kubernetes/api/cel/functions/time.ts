/** Parses and formats timestamps and durations, and extracts their components in UTC or a given time zone. */
import { parseNanoseconds } from '../../meta/duration.js'
import { durationType, intType, stringType, timestampType } from '../types.js'
import { CelError, Duration, type Timestamp, type Value } from '../values.js'
import { checkedTimestamp } from './arithmetic.js'
import { type Library, member, type Overload } from './declare.js'

const second = 1_000_000_000n

/** Returns undefined for invalid input. */
export function parseDuration(text: string): Duration | undefined {
  const nanoseconds = parseNanoseconds(text)
  return nanoseconds === undefined ? undefined : new Duration(nanoseconds)
}

const rfc3339 = /^(\d{4})-(\d\d)-(\d\d)T(\d\d):(\d\d):(\d\d)(?:[.,](\d+))?(?:Z|([+-])(\d\d):(\d\d))$/

/** Parses an RFC 3339 time. Returns undefined for invalid input, and an error outside the years 1 to 9999. */
export function parseTimestamp(text: string): Timestamp | CelError | undefined {
  const found = rfc3339.exec(text)
  if (!found) return undefined
  const [year, month, day, hour, minute, seconds] = found.slice(1, 7).map(Number) as [number, number, number, number, number, number]
  const [fraction = '', sign, aheadHours, aheadRest] = found.slice(7)
  const date = new Date(0)
  date.setUTCFullYear(year, month - 1, day)
  if (date.getUTCMonth() !== month - 1 || date.getUTCDate() !== day || hour > 23 || minute > 59 || seconds > 59) return undefined
  const ahead = (Number(aheadHours ?? 0) * 60 + Number(aheadRest ?? 0)) * (sign === '-' ? -1 : 1)
  const whole = date.getTime() / 1000 + hour * 3600 + (minute - ahead) * 60 + seconds
  return checkedTimestamp(BigInt(whole) * second + BigInt(fraction.slice(0, 9).padEnd(9, '0')), ahead)
}

export function formatTimestamp({ nanoseconds, aheadMinutes }: Timestamp): string {
  const rest = ((nanoseconds % second) + second) % second
  const local = Number((nanoseconds - rest) / 1_000_000n) + aheadMinutes * 60_000
  const fraction = rest === 0n ? '' : `.${String(rest).padStart(9, '0').replace(/0+$/, '')}`
  const size = Math.abs(aheadMinutes)
  const two = (value: number): string => String(Math.floor(value)).padStart(2, '0')
  const zone = aheadMinutes === 0 ? 'Z' : `${aheadMinutes < 0 ? '-' : '+'}${two(size / 60)}:${two(size % 60)}`
  return new Date(local).toISOString().slice(0, 19) + fraction + zone
}

/** Formats as seconds without trailing zeros, such as `90s` or `0.5s`. */
export function formatDuration({ nanoseconds }: Duration): string {
  const size = nanoseconds < 0n ? -nanoseconds : nanoseconds
  const fraction = String(size % second)
    .padStart(9, '0')
    .replace(/0+$/, '')
  return `${nanoseconds < 0n ? '-' : ''}${size / second}${fraction && `.${fraction}`}s`
}

/** Returns a Date whose UTC fields show the local time in `zone`, or an error for an unknown zone. */
function inZone({ nanoseconds }: Timestamp, zone: string): Date | CelError {
  const ms = Number((nanoseconds - (((nanoseconds % 1_000_000n) + 1_000_000n) % 1_000_000n)) / 1_000_000n)
  const offset = /^([+-]?\d+):(\d+)$/.exec(zone)
  if (offset) {
    const hours = Number(offset[1])
    return new Date(ms + (hours * 60 + (zone.startsWith('-') ? -1 : 1) * Number(offset[2])) * 60_000)
  }
  if (zone === 'UTC' || zone === '') return new Date(ms)
  try {
    const format = new Intl.DateTimeFormat('en-US', {
      timeZone: zone,
      hourCycle: 'h23',
      era: 'short',
      year: 'numeric',
      month: 'numeric',
      day: 'numeric',
      hour: 'numeric',
      minute: 'numeric',
      second: 'numeric',
    })
    const parts = new Map(format.formatToParts(ms).map(({ type, value }) => [type as string, value]))
    const at = (name: string): number => Number(parts.get(name))
    const local = new Date(0)
    local.setUTCFullYear(at('year'), at('month') - 1, at('day'))
    local.setUTCHours(at('hour'), at('minute'), at('second'), ((ms % 1000) + 1000) % 1000)
    return local
  } catch {
    return new CelError(`unknown time zone ${zone}`)
  }
}

const dayMs = 86_400_000
const dayOfYear = (date: Date): number => Math.floor((date.getTime() - new Date(date).setUTCMonth(0, 1)) / dayMs)

const part = (name: string, read: (date: Date) => number): readonly Overload[] => {
  const call = (time: Timestamp, zone = ''): Value => {
    const date = inZone(time, zone)
    return date instanceof CelError ? date : BigInt(read(date))
  }
  const withZone = name === 'seconds' ? 'timestamp_to_seconds_tz' : `timestamp_to_${name}_with_tz`
  return [member(`timestamp_to_${name}`, [timestampType], intType, call), member(withZone, [timestampType, stringType], intType, call)]
}
const whole = (name: string, unit: bigint): Overload =>
  member(`duration_to_${name}`, [durationType], intType, ({ nanoseconds }: Duration) => nanoseconds / unit)

export const timeParts: Library = {
  getFullYear: part('year', (date) => date.getUTCFullYear()),
  getMonth: part('month', (date) => date.getUTCMonth()),
  getDayOfYear: part('day_of_year', dayOfYear),
  getDayOfMonth: part('day_of_month', (date) => date.getUTCDate() - 1),
  getDate: part('day_of_month_1_based', (date) => date.getUTCDate()),
  getDayOfWeek: part('day_of_week', (date) => date.getUTCDay()),
  getHours: [...part('hours', (date) => date.getUTCHours()), whole('hours', 3600n * second)],
  getMinutes: [...part('minutes', (date) => date.getUTCMinutes()), whole('minutes', 60n * second)],
  getSeconds: [...part('seconds', (date) => date.getUTCSeconds()), whole('seconds', second)],
  getMilliseconds: [...part('milliseconds', (date) => date.getUTCMilliseconds()), whole('milliseconds', 1_000_000n)],
}
