/** The results of the student's checks, in the browser's storage. Each is found only by the code and the grader that produced it. */
import { digestOf } from '../../../base/digest.js'
import { troupeVersion } from '../../../base/version.js'
import type { TestResult } from '../../labs/grade.js'
import { scoreOf } from '../../labs/score.js'
import type { LabOutline, SiteLesson } from '../protocol.js'
import { readDraft } from './drafts.js'
import { readItem, writeItem } from './storage.js'

/** The result of a lesson's check, or of one test of a lab. A saved one has no `counterexample`. */
export interface Result extends TestResult {
  /** How to play the failing run again. `step` is where it fails. */
  readonly replay?: { readonly seed: string; readonly schedule: string; readonly step: number | undefined }
}

interface Saved {
  /** Newest first. */
  readonly checks: readonly { readonly digest: string; readonly results: readonly Result[] }[]
  /** The digest of the last code that passed. */
  readonly passed?: string | undefined
}

export interface Progress {
  /** Whether the code that the lesson opens with has passed, or only earlier code. */
  readonly passed: 'now' | 'earlier' | undefined
  /** For a lab whose current code has been graded. */
  readonly score: string | undefined
}

/** Results share a few megabytes with the drafts, so little is kept. */
const limits = { checks: 3, scheduleCharacters: 10_000 }

const digestFor = ({ lab }: SiteLesson, code: string): string => digestOf([troupeVersion, lab, code])
const arePassed = (results: readonly Result[]): boolean => results.every(({ outcome }) => outcome === 'passed')

function readSaved({ name }: SiteLesson): Saved {
  try {
    const saved: Saved = JSON.parse(readItem('results', name) ?? '')
    return Array.isArray(saved.checks) ? saved : { checks: [] }
  } catch {
    return { checks: [] }
  }
}

/** One result for a lesson, and one for each test of a lab. Empty if this code has no saved check. */
export function readResults(lesson: SiteLesson, code: string): readonly Result[] {
  const wanted = digestFor(lesson, code)
  return readSaved(lesson).checks.find(({ digest }) => digest === wanted)?.results ?? []
}

export function saveResults(lesson: SiteLesson, code: string, results: readonly TestResult[]): void {
  const digest = digestFor(lesson, code)
  const saved = readSaved(lesson)
  const others = saved.checks.filter((one) => one.digest !== digest)
  const checks = [{ digest, results: results.map(compact) }, ...others].slice(0, limits.checks)
  // A student can find a failure in code that the search had passed.
  const passedBefore = saved.passed === digest ? undefined : saved.passed
  const passed = arePassed(results) ? digest : passedBefore
  writeItem('results', lesson.name, JSON.stringify({ checks, passed } satisfies Saved))
}

function compact({ outcome, summary, messages, counterexample }: TestResult): Result {
  const result = { outcome, summary, ...(messages && { messages }) }
  if (!counterexample) return result
  const { seed, schedule, explanation } = counterexample
  if (schedule.length > limits.scheduleCharacters) return { ...result, summary: `${summary} The run was too long to save.` }
  return { ...result, replay: { seed, schedule, step: explanation?.step } }
}

export function progressOf(lesson: SiteLesson): Progress {
  const code = readDraft(lesson.name) ?? lesson.code
  const results = readResults(lesson, code)
  const { passed } = readSaved(lesson)
  const isChecked = results.length > 0
  const passesNow = passed === digestFor(lesson, code) || (isChecked && arePassed(results))
  return {
    passed: passesNow ? 'now' : passed === undefined ? undefined : 'earlier',
    score: lesson.lab && isChecked ? scoreText(lesson.lab, results) : undefined,
  }
}

/** Such as '55 of 100 points'. */
export function scoreText({ tests }: LabOutline, results: readonly Result[]): string {
  const sum = (numbers: readonly number[]): number => numbers.reduce((total, one) => total + one, 0)
  const earned = results.map((result, i) => scoreOf(tests[i]?.points ?? 0, result))
  return `${sum(earned)} of ${sum(tests.map(({ points }) => points))} points`
}
