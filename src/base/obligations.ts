/**
 * Decides the outcome of a chaos run, a hunt, a simulation or a model check. Each fault, probe, client, invariant and search bound is an
 * obligation that only a measurement meets. A run passes if nothing failed and every required obligation is met.
 */

import { troupeVersion } from './version.js'

export type Outcome = 'passed' | 'failed' | 'inconclusive'

export interface Obligation {
  /** The evidence, such as requests matched, milliseconds in force, reads after recovery or timers fired. */
  readonly measured: number
  /** The least measurement that meets it. Zero never does. Default 1. */
  readonly needed?: number
  /** Its line in `checked` if it is met. Omit it if another obligation's line covers it. */
  readonly met?: string
  /** Its line in `notChecked` otherwise. */
  readonly unmet: string
  /** The run may pass without it. */
  readonly optional?: boolean
}

/** The fields that all results share. */
export interface Assessment {
  /** The verdict. A run that found no failure but lacks the evidence for a pass is 'inconclusive'. */
  readonly outcome: Outcome
  /** What the run measured. */
  readonly checked: readonly string[]
  /** What the run did not measure, starting with whatever prevents a pass. */
  readonly notChecked: readonly string[]
  /** The version of Troupe that produced it. Version 0.1.0 left it out. */
  readonly troupeVersion?: string
}

export interface Decision extends Assessment {
  /** The failures, or else the required obligations that are unmet. Empty in a pass. */
  readonly reasons: readonly string[]
}

/** Something that could not be injected or observed. It prevents a pass. */
export const unmeasured = (unmet: string): Obligation => ({ measured: 0, unmet })

/** Something that the run was not asked to check. It is listed, and does not prevent a pass. */
export const outOfScope = (unmet: string): Obligation => ({ measured: 0, unmet, optional: true })

const isMet = ({ measured, needed = 1 }: Obligation): boolean => measured > 0 && measured >= needed

const distinct = (lines: readonly string[]): string[] => [...new Set(lines)]

export function decide(failures: readonly string[], obligations: readonly Obligation[]): Decision {
  const open = obligations.filter((one) => !isMet(one))
  const missing = distinct(open.filter(({ optional }) => !optional).map(({ unmet }) => unmet))
  if (failures.length + missing.length === 0 && !obligations.some(isMet)) missing.push('nothing was measured')
  const checked = distinct(obligations.filter(isMet).flatMap(({ met }) => met ?? []))
  const notChecked = distinct([...missing, ...open.map(({ unmet }) => unmet)])
  if (failures.length > 0) return { outcome: 'failed', reasons: failures, checked, notChecked, troupeVersion }
  return { outcome: missing.length > 0 ? 'inconclusive' : 'passed', reasons: missing, checked, notChecked, troupeVersion }
}
