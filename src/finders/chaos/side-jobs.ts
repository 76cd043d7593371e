/** Decides how many tries a search runs in parallel. Each parallel job has its own cluster, and runs one try at a time. */
import { freemem } from 'node:os'
import { CodedError } from '../../base/errors.js'
import { createSystemClock } from '../../base/platform/system-clock.js'
import { JobCost, Load } from '../../faults/verdicts/search/load.js'
import { readMachine } from '../hunt/drivers/machine.js'
import type { SideJobs } from './tries/job-pool.js'

/** The default limit on jobs. It is low because the probes and histories of all tries share one thread. */
const jobsMaxDefault = 8
const jobBytesMin = 512 * 2 ** 20
/** The share of all cores' time that the jobs may use. The rest is kept for bursts, such as the start of a cluster. */
const busyShareMax = 0.9

/**
 * Call this before the first cluster starts, so that the memory of a job can be measured. The returned function takes the reason, if any,
 * why tries cannot run in parallel, and returns the settings for parallel jobs, or undefined for a single job. It throws code
 * 'InvalidOption' if there is such a reason although the user asked for several jobs.
 */
export function sideJobs(
  jobs: number | undefined,
  onNotice: (message: string) => void,
  open: SideJobs['open'],
): (obstacle: string | undefined) => SideJobs | undefined {
  const machine = readMachine()
  const clock = createSystemClock()
  const freeBefore = freemem()
  const load = new Load(machine, clock)
  const cost = new JobCost(readMachine(), clock)
  const onLimit = (jobsMax: number, reason: string): void =>
    onNotice(`Making ${jobsMax === 1 ? 'one try' : `at most ${jobsMax} tries`} at a time, because ${reason}`)
  function hasRoom(opened: number): boolean {
    const jobBytes = Math.max(jobBytesMin, (freeBefore - freemem()) / opened)
    // Assume that the next job costs as much as the average job so far. Enough memory for one further job must stay free.
    const fitsOnAverage = (opened + 1) * cost.sample(opened) <= busyShareMax
    const fitsNow = load.takeRoom(1 - (busyShareMax * opened) / (opened + 1))
    return (opened + 2) * jobBytes <= machine.freeBytes && fitsOnAverage && fitsNow
  }
  return (obstacle) => {
    if (jobs === 1) return undefined
    if (obstacle && jobs) throw new CodedError('InvalidOption', `Cannot use --jobs ${jobs}: ${obstacle}`)
    if (obstacle) {
      onLimit(1, obstacle)
      return undefined
    }
    return { jobsMax: jobs ?? jobsMaxDefault, isFixed: jobs !== undefined, clock, hasRoom, open, onLimit }
  }
}
