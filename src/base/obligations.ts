/**
 * Decides the outcome of a chaos run, a hunt, a simulation or a model check. Each fault, probe, client, invariant and search bound is an
 * obligation that only a measurement meets. A run passes if nothing failed and every required obligation is met.
 */

import { troupeVersion } from './version.js'

export type Outcome = 'passed' | 'failed' | 'inconclusive'

/** What an obligation or a failure is about. Logic reads this, and never the message. */
export interface Topic {
  /**
   * - step, probe, client: that part of a chaos plan.
   * - injection: a step whose fault could not be injected.
   * - invariant, convergence: an invariant, during the run or at its end.
   * - actor, store: Troupe's own actors, and the writes to its store.
   * - history: whether any operation was recorded to check.
   * - escape: code that used real time, randomness or I/O in a simulation.
   * - run: the run as a whole.
   */
  readonly kind: 'step' | 'probe' | 'client' | 'injection' | 'invariant' | 'convergence' | 'actor' | 'store' | 'history' | 'escape' | 'run'
  /** The name of the step, probe, client, invariant or actor. */
  readonly subject?: string
}

export interface Problem extends Topic {
  /** A short name for what went wrong, without times or counts. Two runs that fail in the same way have the same symptom. */
  readonly symptom: string
  /** A description for people. Its wording can change. */
  readonly message: string
}

/** One line of a result, with what it is about. */
export interface Statement extends Topic {
  /** Whether it reports a failure, something measured, or something not measured. */
  readonly status: 'failed' | 'checked' | 'not-checked'
  /** The line's text. Its wording can change. */
  readonly message: string
  /** In a failure: a short name that is the same in every run that fails in this way. */
  readonly symptom?: string
}

/** Without a `kind`, it is about the run as a whole. */
export interface Obligation extends Partial<Topic> {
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
  /** @internal In a search, no other run makes up for it. */
  readonly inEveryRun?: boolean
}

/** What one of Troupe's filters left out or excused. docs/reference/filters.md lists them. */
export interface HiddenCount {
  /** The filter's name. */
  readonly filter: string
  /** What it hides. The wording can change. */
  readonly description: string
  /** The number of different requests, points, objects or fields that it hid. */
  readonly count: number
  /** The first five of them, or up to 500 for the masks of a hunt. */
  readonly examples: readonly string[]
}

/** The fields that all results share. */
export interface Assessment {
  /** The verdict. A run that found no failure but lacks the evidence for a pass is 'inconclusive'. */
  readonly outcome: Outcome
  /** What the run measured. */
  readonly checked: readonly string[]
  /** What the run did not measure, starting with whatever prevents a pass. */
  readonly notChecked: readonly string[]
  /** What filters left out or excused, in a hunt, a directed search or a check of manifests. */
  readonly hidden?: readonly HiddenCount[]
  /** The version of Troupe that produced it. Version 0.1.0 left it out. */
  readonly troupeVersion?: string
}

export interface Decision extends Assessment {
  /** The failures, or else the required obligations that are unmet. Empty in a pass. */
  readonly reasons: readonly string[]
}

/** Something that could not be injected or observed. It prevents a pass. */
export const unmeasured = (unmet: string, topic?: Topic): Obligation => ({ ...topic, measured: 0, unmet })

/** The same, for what may be the very bug that a search is for, such as a deadlock. It also prevents the pass of the search. */
export const suspected = (unmet: string): Obligation => ({ ...unmeasured(unmet), inEveryRun: true })

/** Reports what could not be injected or observed while a run goes on. */
export type OnUnchecked = (reason: string, topic?: Topic) => void

/** Something that the run was not asked to check. It is listed, and does not prevent a pass. */
export const outOfScope = (unmet: string): Obligation => ({ measured: 0, unmet, optional: true })

/** A problem whose message is its symptom, followed by the detail. */
export function problemWith(topic: Topic, symptom: string, detail?: string): Problem {
  return { ...topic, symptom, message: detail === undefined ? symptom : `${symptom}: ${detail}` }
}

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

/** The failures and the lines of the obligations as records. */
export function statementsOf(failures: readonly Problem[], obligations: readonly Obligation[]): Statement[] {
  const measurements = obligations.flatMap((one): Statement[] => {
    const { kind = 'run', subject, met, unmet } = one
    const topic = { kind, ...(subject !== undefined && { subject }) }
    if (!isMet(one)) return [{ ...topic, status: 'not-checked', message: unmet }]
    return met === undefined ? [] : [{ ...topic, status: 'checked', message: met }]
  })
  return [...failures.map((one): Statement => ({ ...one, status: 'failed' })), ...measurements]
}
