/** When a CronJob's next Job is due (pkg/controller/cronjob/utils.go). All times are milliseconds since the epoch. */

import type { Schedule } from '../../api/meta/cron.js'
import type { CronJob } from '../../api/types/batch-v1.js'
import { parseTime } from '../../client/time.js'

/** More missed starts than that and somebody's clock is wrong, or a controller was away for long. */
const missedMax = 100
/** Clocks differ a little: better late than before the minute. */
const paddingMs = 100

export interface Due {
  /** The last start that is due and was not made; undefined: none. */
  readonly at?: number
  readonly isManyMissed: boolean
  /** What the next start is counted from. */
  readonly since: number
}

/** Throws Error for a schedule whose starts have no distance, as the 31st of February. */
export function dueStart(cronJob: CronJob, schedule: Schedule, now: number, withDeadline = true): Due {
  const { spec, status, metadata } = cronJob
  let earliest = parseTime(status?.lastScheduleTime) ?? parseTime(metadata.creationTimestamp) ?? now
  if (withDeadline && spec?.startingDeadlineSeconds !== undefined)
    earliest = Math.max(earliest, now - Number(spec.startingDeadlineSeconds) * 1000)
  const first = schedule.next(earliest)
  const second = first === undefined ? undefined : schedule.next(first)
  if (first === undefined || second === undefined) throw new Error('time difference between two schedules is less than 1 second')
  if (now < first) return { isManyMissed: false, since: earliest }
  if (now < second) return { at: first, isManyMissed: false, since: first }
  const distance = second - first
  const missed = Math.floor((now - first) / distance) + 1
  let at: number | undefined
  // One step back, because distances may vary; from there on the schedule itself tells.
  for (let time = schedule.next(first + (missed - 2) * distance); time !== undefined && time <= now; time = schedule.next(time)) at = time
  return { ...(at === undefined ? {} : { at }), isManyMissed: missed > missedMax, since: at ?? now }
}

/** Milliseconds until the start after the one that is due, or was last made; undefined: there is none. */
export function nextStartMs(cronJob: CronJob, schedule: Schedule, now: number): number | undefined {
  let since = now
  try {
    since = dueStart(cronJob, schedule, now, false).since
  } catch {
    // It makes no sense, but may be mended: look again at its next start from now.
  }
  const next = schedule.next(since)
  return next === undefined ? undefined : Math.max(0, next - now) + paddingMs
}
