/** Sorts the runs of a sweep by what a user should know about them. */
import type { Crash } from './crash-watch.js'

interface Run {
  readonly ok: boolean
  readonly crashes?: readonly Crash[] | undefined
  readonly unchecked?: readonly string[] | undefined
}

/** Reports whether a run passed but had an undeclared crash. */
export const hasCrashed = ({ ok, crashes = [] }: Run): boolean => ok && crashes.some(({ expected }) => !expected)

export const isInconclusive = ({ ok, unchecked = [] }: Run): boolean => ok && unchecked.length > 0

export const isNotable = (run: Run): boolean => !run.ok || hasCrashed(run) || isInconclusive(run)

export function groupRuns<T extends Run>(runs: readonly T[]): { failed: T[]; crashed?: T[]; inconclusive?: T[] } {
  const [crashed, inconclusive] = [runs.filter(hasCrashed), runs.filter(isInconclusive)]
  return { failed: runs.filter(({ ok }) => !ok), ...(crashed.length > 0 && { crashed }), ...(inconclusive.length > 0 && { inconclusive }) }
}
