/** Formats a time as RFC 3339 in the given time zone, such as '2026-07-01T12:00:00+02:00'. */
import { isUtcAlias } from '../../api/meta/cron.js'
import { formatTime } from '../../api/meta/time.js'

export function zonedTime(ms: number, timeZone?: string): string {
  if (!timeZone || isUtcAlias(timeZone)) return formatTime(ms)
  const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' })
  const offset =
    format
      .formatToParts(ms)
      .find(({ type }) => type === 'timeZoneName')
      ?.value.replace('GMT', '') ?? ''
  const [, sign = '+', hours = '00', minutes = '00'] = /^([+-])(\d\d):(\d\d)/.exec(offset) ?? []
  const offsetMs = (Number(hours) * 60 + Number(minutes)) * (sign === '-' ? -60_000 : 60_000)
  return offsetMs === 0 ? formatTime(ms) : `${formatTime(ms + offsetMs).slice(0, -1)}${sign}${hours}:${minutes}`
}
