/** How many tries a search makes at once. */
import { freemem } from 'node:os'
import { CodedError } from '../base/errors.js'
import type { SideJobs } from '../chaos/search/job-pool.js'
import { JobCost, Load } from '../checks/search/load.js'
import { readMachine } from '../hunt/drivers/machine.js'
import { createSystemClock } from '../nodejs/system-clock.js'

/** The probes and histories of all tries share one thread. */
const jobsMaxDefault = 8
const jobBytesMin = 512 * 2 ** 20
/** Of the cores' time. The rest is for bursts, such as the start of a cluster. */
const busyShareMax = 0.9

/**
 * Call it before the first cluster starts, so that the memory of a job can be measured. The function that it returns throws code
 * 'InvalidOption' if there is an obstacle to the jobs that the user asked for.
 */
export function sideJobs(
  jobs: number | undefined,
  onNotice: (message: string) => void,
  open: SideJobs['open'],
): (obstacle: string | undefined) => SideJobs | undefined {
  const [machine, clock, freeBefore] = [readMachine(), createSystemClock(), freemem()]
  const load = new Load(machine, clock)
  const cost = new JobCost(readMachine(), clock)
  const onLimit = (jobsMax: number, reason: string): void =>
    onNotice(`Making ${jobsMax === 1 ? 'one try' : `at most ${jobsMax} tries`} at a time, because ${reason}`)
  function hasRoom(opened: number): boolean {
    const jobBytes = Math.max(jobBytesMin, (freeBefore - freemem()) / opened)
    // The next job will cost as much as each of the others. The memory of one more stays free.
    const fitsOnAverage = (opened + 1) * cost.sample(opened) <= busyShareMax
    const fitsNow = load.takeRoom(1 - (busyShareMax * opened) / (opened + 1))
    return (opened + 2) * jobBytes <= machine.freeBytes && fitsOnAverage && fitsNow
  }
  return (obstacle) => {
    if (jobs === 1) return undefined
    if (obstacle && jobs) throw new CodedError('InvalidOption', `Cannot use --jobs ${jobs}: ${obstacle}`)
    if (obstacle) return void onLimit(1, obstacle)
    return { jobsMax: jobs ?? jobsMaxDefault, isFixed: jobs !== undefined, clock, hasRoom, open, onLimit }
  }
}
