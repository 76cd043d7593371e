/**
 * Decides the `eventually` properties of one run, for the simulator and the model checker. They must come to hold, and still hold at the end.
 * A system with a repeating timer has no end, so it is observed for a number of rounds of its slowest timer.
 */

/** The shortest time that the properties get to come to hold, and for which they must then keep holding. */
export const settleMs = 10_000
/** Pauses that double would otherwise move the limit for ever. */
const spanMsMax = 365 * 86_400_000

const rounds = {
  /** The properties fail after this many without a change of state, */
  stuck: 10,
  /** or after this many in all. */
  changing: 50,
  /** They pass after holding for this many, */
  held: 20,
  /** or for this many if fast timers make a round expensive. */
  heldInLongRun: 2,
}
const longRunSteps = 1_000
const oscillationLapses = 3

export interface Broken {
  readonly property: string
  readonly message: string
}

/** A property that does not hold now. */
export interface Unmet {
  readonly property: string
  /** The message of the error that it threw. */
  readonly error?: string
}

export interface PendingTimer {
  readonly due: number
  readonly ms: number
}

/** What has been observed since the faults ended. */
export interface Convergence {
  readonly startedAt: number
  /** When an actor's stored or exposed values last changed. */
  readonly changedAt: number
  /** The longest timer that has fired. */
  readonly longestMs: number
  /** The second longest, so that a timeout that fires once is not taken for a period. */
  readonly roundMs: number
  /** Absent while a property does not hold. */
  readonly heldSince: number | undefined
  /** How often the properties stopped holding, and the longest time that they had held before. */
  readonly lapses: number
  readonly lapsedAfterMs: number
}

/** A moment at which no message is in flight. */
export interface Rest {
  readonly unmet: Unmet | undefined
  readonly timers: readonly PendingTimer[]
  readonly steps: number
}

export const startConvergence = (now: number): Convergence => ({
  startedAt: now,
  changedAt: now,
  longestMs: 0,
  roundMs: 0,
  heldSince: undefined,
  lapses: 0,
  lapsedAfterMs: 0,
})

export const afterTimer = (seen: Convergence, ms: number): Convergence =>
  ms <= seen.roundMs ? seen : { ...seen, longestMs: Math.max(ms, seen.longestMs), roundMs: Math.min(ms, seen.longestMs) }

export function afterRest(seen: Convergence, { unmet }: Rest, now: number): Convergence {
  const { heldSince, lapses, lapsedAfterMs } = seen
  if (heldSince === undefined) return unmet ? seen : { ...seen, heldSince: now }
  return unmet ? { ...seen, heldSince: undefined, lapses: lapses + 1, lapsedAfterMs: Math.max(lapsedAfterMs, now - heldSince) } : seen
}

const spanMs = ({ longestMs, roundMs }: Convergence, count: number): number =>
  Math.min(spanMsMax, longestMs + Math.max(settleMs, count * roundMs))

/** Whether every timer that was set up to `at` has fired or been cancelled. The margin is for rounding. */
const isPast = (timers: readonly PendingTimer[], at: number): boolean => timers.every(({ due, ms }) => due - ms > at + 0.001)

/** Whether the properties have outlasted one turn of every timer, and clearly outlasted each earlier time that they held. */
export const hasHeldOneRound = ({ heldSince, lapsedAfterMs }: Convergence, timers: readonly PendingTimer[]): boolean =>
  heldSince !== undefined && isPast(timers, heldSince + 2 * lapsedAfterMs)

/** Undefined if the run must go on. `isLast` says that it cannot, so that less evidence has to do. */
export function decideConvergence(seen: Convergence, { unmet, timers, steps }: Rest, isLast: boolean): 'held' | Broken | undefined {
  const { startedAt, changedAt, heldSince = startedAt, lapses } = seen
  const isLong = steps >= longRunSteps
  const hasLasted = (since: number, count: number): boolean => isPast(timers, since + spanMs(seen, count))
  if (!unmet) {
    const isEnough = (isLast && lapses < oscillationLapses) || hasLasted(heldSince, isLong ? rounds.heldInLongRun : rounds.held)
    return isEnough && hasHeldOneRound(seen, timers) ? 'held' : undefined
  }
  const limit = isLast || (isLong && lapses >= oscillationLapses) || hasLasted(changedAt, rounds.stuck) ? rounds.stuck : rounds.changing
  if (!hasLasted(startedAt, limit)) return undefined
  const { property, error } = unmet
  const when = lapses > 0 ? 'at the end of the run' : `within ${Math.floor(spanMs(seen, limit) / 1000)} s after the faults end`
  const advice = lapses > 0 ? '. It held earlier, but `eventually` must keep holding. For a temporary state, use `sometimes`' : ''
  return { property, message: `"${property}" does not hold ${when}${error === undefined ? '' : `: ${error}`}${advice}` }
}

/** Why a run that reached its limit of steps is inconclusive. */
export function undecided({ startedAt, longestMs }: Convergence, { unmet, timers, steps }: Rest, now: number): string {
  const slowestMs = Math.round(Math.max(longestMs, ...timers.map(({ ms }) => ms)))
  const state = unmet ? `"${unmet.property}" did not hold yet` : '`eventually` had not held for long enough'
  return `${state} after ${steps} steps, ${Math.round((now - startedAt) / 1000)} s after the faults ended. The slowest timer takes ${slowestMs} ms. Shorten it, or slow down the fastest`
}
