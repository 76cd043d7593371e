/**
 * Computes a CronJob's most recent and next scheduled times (pkg/controller/cronjob/utils.go). Times are in milliseconds since the epoch.
 */

import { rethrowInvariant } from '../../../base/assert.js'
import type { Schedule } from '../../api/meta/cron.js'
import { parseTime } from '../../api/meta/time.js'
import type { CronJob } from '../../api/types/batch-v1.js'

/** More missed starts than this indicate clock skew or a long controller outage. */
const missedMax = 100
/** Added to the delay so that slight clock skew does not wake the controller before the scheduled time. */
const paddingMs = 100

export interface MostRecentSchedule {
  /** The most recent scheduled time that has not been started, if any. */
  readonly at?: number
  readonly isManyMissed: boolean
  /** The time from which the next start is computed. */
  readonly since: number
}

/** Throws for a schedule that never fires, such as February 31. */
export function mostRecentSchedule(cronJob: CronJob, schedule: Schedule, now: number, withDeadline = true): MostRecentSchedule {
  const { spec, status, metadata } = cronJob
  let earliest = parseTime(status?.lastScheduleTime) ?? parseTime(metadata.creationTimestamp) ?? now
  if (withDeadline && spec?.startingDeadlineSeconds !== undefined)
    earliest = Math.max(earliest, now - Number(spec.startingDeadlineSeconds) * 1000)
  const first = schedule.next(earliest)
  const second = first === undefined ? undefined : schedule.next(first)
  if (first === undefined || second === undefined) throw new Error('time difference between two schedules is less than 1 second')
  if (now < first) return { isManyMissed: false, since: earliest }
  if (now < second) return { at: first, isManyMissed: false, since: first }
  const interval = second - first
  const missed = Math.floor((now - first) / interval) + 1
  let at: number | undefined
  // Intervals can vary, so start one interval early and follow the schedule from there.
  for (let time = schedule.next(first + (missed - 2) * interval); time !== undefined && time <= now; time = schedule.next(time)) at = time
  return { ...(at === undefined ? {} : { at }), isManyMissed: missed > missedMax, since: at ?? now }
}

/** Returns the milliseconds until the start that follows the most recent scheduled time, or undefined if there is none. */
export function nextStartMs(cronJob: CronJob, schedule: Schedule, now: number): number | undefined {
  let since = now
  try {
    since = mostRecentSchedule(cronJob, schedule, now, false).since
  } catch (error) {
    rethrowInvariant(error)
    // The schedule is invalid but may be fixed later. Compute the next start from now.
  }
  const next = schedule.next(since)
  return next === undefined ? undefined : Math.max(0, next - now) + paddingMs
}
