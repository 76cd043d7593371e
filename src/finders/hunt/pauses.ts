/** An operator that sleeps, or waits for a connection, looks idle. This measures such pauses, and waits until a paused pass has ended. */
import { sleep } from '../../base/clock.js'
import { formatDuration } from '../../faults/verdicts/duration.js'
import { editedPaths } from './faults/changes.js'
import type { FieldReader } from './fields.js'
import { eventsOf, type Recording, type Write } from './recording.js'
import type { Testbed } from './testbed.js'

const pollMs = 200
const margin = 1.5
const roundsMax = 10

/** A status or a heartbeat may be written at any time, so it shows no unfinished work. */
const isWork = ({ event }: Write, read: FieldReader): boolean =>
  event.type !== 'MODIFIED' || editedPaths(event, read).some((path) => !path.startsWith('metadata.annotations.'))

/** The longest time that the operator took in this change to make its next write. */
export function longestPauseMs(run: Recording, change: number, read: FieldReader): number {
  const writes = run.writes.filter((write) => write.change === change && isWork(write, read)).map(({ event }) => event)
  const times = [...eventsOf(run, change).slice(0, 1), ...writes].map(({ timeMs }) => timeMs)
  return Math.max(0, ...times.map((ms, i) => ms - (times[i - 1] ?? ms)))
}

export interface PausedWork {
  /** From the runs without faults. */
  readonly pauseMs: number
  /** How long the operator has been idle when untilIdle() resolves. */
  readonly idleMs: number
  untilIdle(): Promise<unknown>
  isEnough?(): boolean
}

/**
 * Call it when the operator looks idle. It waits until the pause has passed without a write, and the queued passes have ended. If it gives
 * up, it returns the reason.
 */
export async function outlastPauses(testbed: Testbed, run: Recording, work: PausedWork, signal: AbortSignal): Promise<string | undefined> {
  const { clock, observer, operator, queues, read, settings } = testbed
  // Some operators make the same write in every pass.
  const shapeOf = ({ event }: Write): string => `${event.type} ${event.key} ${editedPaths(event, read)}`
  const start = run.writes.length
  for (let round = 0; round < roundsMax; round++) {
    if (work.isEnough?.()) return undefined
    const offset = run.writes.length
    const lastChange = observer.lastChange
    const deadline = clock.monotonic() + margin * work.pauseMs - work.idleMs
    const repeated = new Set(run.writes.slice(start, offset).map(shapeOf))
    const hasWorked = (): boolean => run.writes.slice(offset).some((write) => isWork(write, read) && !repeated.has(shapeOf(write)))
    const limit = Math.max(deadline, clock.monotonic()) + settings.timeoutMs
    const isPending = await queues?.mark()
    while (!hasWorked() && !work.isEnough?.() && (clock.monotonic() < deadline || (await isPending?.()))) {
      if (clock.monotonic() > limit)
        return `the operator's work queue metrics showed a pass that did not end within ${formatDuration(settings.timeoutMs)} (--timeout)`
      await sleep(clock, pollMs, signal)
    }
    if (lastChange !== observer.lastChange || operator.isBusy()) await work.untilIdle()
    if (!hasWorked()) return undefined
  }
  return `the operator still changed objects after ${roundsMax} pauses in a row (add a wait step, or --ignore those objects)`
}
