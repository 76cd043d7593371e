/** Reads a hunt's result in the form in which any release stored it. The rest of hunt sees only today's form. */
import { digestOf } from '../../base/digest.js'
import type { Outcome } from '../../base/obligations.js'
import { isRecord } from '../../base/records.js'
import { isListOf, isShardRecord, isTextList } from '../../faults/verdicts/search/merge.js'
import { releasedId, symptomOfKey } from './search/finding-id.js'
import type { AnyPlan } from './search/plans.js'
import { keyOf, symptomsOf } from './symptoms.js'
import { type Finding, type HuntResult, harms, type PointResult } from './types.js'

type Lacking<Whole, Field extends keyof Whole> = Omit<Whole, Field> & Partial<Pick<Whole, Field>>
type StoredFinding = Lacking<Finding, 'id' | 'harm' | 'symptoms'>

/** Up to 0.5.0, a result had a `verdict`. The earliest releases had no `outcome` beside it, and lacked the fields that are named here. */
type StoredResult = Lacking<Omit<HuntResult, 'outcome' | 'findings' | 'points'>, 'checked' | 'notChecked' | 'jobs'> & {
  readonly findings: readonly StoredFinding[]
  readonly points: readonly Lacking<PointResult, 'id'>[]
} & ({ readonly outcome: Outcome; readonly verdict?: undefined } | { readonly outcome?: Outcome; readonly verdict: Outcome })

/** The note of a result in which a finding had no harm. */
export const unknownHarms = `An earlier release saved findings without their harm, so each of them counts as the worst harm, ${harms[0]}.`

/** Returns the result in today's form, which it leaves as it is. Every public function that takes a result calls it first. */
export function migrateResult(stored: StoredResult): HuntResult {
  const { verdict: _, checked = [], notChecked, notes, findings, points, jobs = 1, ...rest } = stored
  // Without `notChecked`, `checked` held sentences on both what was checked and what was not.
  const scope = notChecked ? { checked, notChecked, notes } : { checked: [], notChecked: [], notes: [...checked, ...notes] }
  const lacksHarms = findings.some(({ harm }) => harm === undefined)
  return {
    ...rest,
    ...scope,
    ...(lacksHarms && { notes: [...scope.notes, unknownHarms] }),
    outcome: stored.verdict === undefined ? stored.outcome : stored.verdict,
    findings: findings.map(migrateFinding),
    points: points.map((point) => ({ ...point, id: point.id ?? digestOf([point.fault, point.description]) })),
    jobs,
  }
}

/** A finding without an id gets the one of 0.2.0, the first release that had them. */
function migrateFinding(stored: StoredFinding): Finding {
  const { differences, failures, plan, harm = harms[0] } = stored
  const symptoms = stored.symptoms ?? [...symptomsOf(differences).map(keyOf), ...failures.map(({ check }) => check)]
  const id = stored.id ?? releasedId(plan as AnyPlan, symptoms.map(symptomOfKey))
  return { ...stored, id, harm, symptoms }
}

/** Returns the result in today's form, or undefined if the value is not the result of a hunt. */
export const readHuntResult = (value: unknown): HuntResult | undefined => (isStoredResult(value) ? migrateResult(value) : undefined)

function isStoredResult(value: unknown): value is StoredResult {
  const { outcome, verdict = outcome, command, notes, varying, checked = [], notChecked = [], ...rest } = Object(value)
  const { points, findings, hidden = [], accepted = [], shard, digests } = rest
  return (
    ['passed', 'failed', 'inconclusive'].includes(verdict) &&
    [command, notes, varying, checked, notChecked].every(isTextList) &&
    [hidden, accepted].every(isRecordList) &&
    isListOf(points, isStoredPoint) &&
    isListOf(findings, isStoredFinding) &&
    (shard === undefined || (isStoredShard(shard) && isRecord(digests)))
  )
}

const isRecordList = (value: unknown): boolean => isListOf(value, isRecord)

function isStoredPoint(value: unknown): boolean {
  const { id, outcome, evidence, plan = {}, symptoms = [] } = Object(value)
  return isTextList([id, outcome]) && isTextList(symptoms) && isRecord(plan) && (evidence === undefined || isStoredEvidence(evidence))
}

function isStoredFinding(value: unknown): boolean {
  const { plan, symptoms = [] } = Object(value)
  return isRecord(plan) && isTextList(symptoms) && isStoredEvidence(value)
}

function isStoredEvidence(value: unknown): boolean {
  const { differences, failures, timeline, output, steps = [] } = Object(value)
  const isDifference = (one: unknown): boolean => isRecord(one) && typeof one['object'] === 'string' && isRecordList(one['fields'])
  return isListOf(differences, isDifference) && [failures, timeline].every(isRecordList) && [output, steps].every(isTextList)
}

function isStoredShard(value: unknown): boolean {
  const { rules, otherPoints, idlePoints, needs, accepted, failures } = Object(value)
  const isFailure = (one: unknown): boolean => isRecord(one) && isRecord(one['plan']) && isRecordList(one['symptoms'])
  return (
    isShardRecord(value) &&
    isRecord(rules) &&
    [otherPoints, idlePoints, needs, accepted].every(isRecordList) &&
    isListOf(failures, isFailure)
  )
}
