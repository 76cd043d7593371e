/** Checks a student's module: a lesson against its own properties, or a lab against the lab's tests. */
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import type { TraceFile } from '../../kernel/trace/event.js'
import { defineSystem } from '../user-actors/definition.js'
import type { CheckOptions } from '../user-actors/model/check.js'
import type { Explanation, Verdict } from '../user-actors/model/protocol.js'
import { strictExports } from '../user-actors/strict/context.js'
import type { SystemDefinition } from '../user-actors/types.js'
import { labs } from './catalog.js'
import type { Lab, LabTest, Solution } from './lab.js'
import type { LabSummary } from './lab-file.js'
import { scoreOf, shownTest } from './score.js'
import { type MessageCounts, search, type TestResult } from './search.js'

export interface Counterexample {
  readonly message: string
  readonly seed: string
  readonly schedule: string
  readonly steps: readonly string[]
  readonly explanation?: Explanation | undefined
}

export interface Checked {
  readonly outcome: Verdict['outcome']
  readonly summary: string
  readonly counterexample?: Counterexample
  readonly messages?: MessageCounts | undefined
  readonly skipped?: readonly string[]
  /** What a search of a system has measured. */
  readonly checked?: readonly string[]
}

export interface Grade {
  readonly lab: string
  readonly score: number
  readonly maxScore: number
  readonly tests: readonly (Checked & { readonly name: string; readonly score: number; readonly maxScore: number })[]
}

/** The trace of the counterexample, or of a grade's shortest. */
export type Traced<T> = T & { readonly trace?: TraceFile | undefined }

export type { TestResult }

export function reportOf({ outcome, summary, counterexample, messages, skipped }: TestResult): Traced<Checked> {
  if (!counterexample) return { outcome, summary, messages, ...(skipped && { skipped }) }
  const { verdict, seed, schedule, steps, explanation, trace } = counterexample
  return {
    outcome,
    summary,
    messages,
    trace,
    counterexample: { message: verdict?.message ?? '', seed, schedule, steps: steps.map(({ text }) => text), explanation },
  }
}

/** The lab that a module is for, which must be `expected` if that is given. Throws 'InvalidScenario'. */
export function labOf(file: string, exports: Readonly<Record<string, unknown>>, expected?: Lab): Lab {
  const invalid = (why: string) => new CodedError('InvalidScenario', `Cannot grade ${file}: ${why}`)
  if (expected && exports['lab'] !== expected.name) throw invalid(`it must have the line: export const lab = '${expected.name}'`)
  const lab = expected ?? labs.find(({ name }) => name === exports['lab'])
  if (!lab)
    throw invalid(
      `it must export \`lab\`, one of ${labs.map(({ name }) => `"${name}"`).join(', ')}. Start from troupe study copy NAME. For a teacher's lab, add --lab FILE.`,
    )
  const missing = lab.exports.find((name) => typeof exports[name] !== 'function')
  if (missing) throw invalid(`it must export the function \`${missing}\``)
  return lab
}

/** Evaluates the student's module, each time with new variables. */
export type LoadSolution = () => Promise<Readonly<Record<string, unknown>>>

/** What a correct design may give no occasion for: it can have slow timers, and one message on a link at a time. */
const optional = ['delays', 'reorders', 'timers', 'scenario'] as const

export async function systemOf(test: LabTest, load: LoadSolution): Promise<SystemDefinition> {
  const { faults, ...system } = test.system(strictExports(await load()) as Solution)
  const budget = { ...faults, optional: [...optional, ...(faults?.optional ?? [])] }
  return { ...defineSystem({ title: test.name, hiddenMethods: [], ...system, faults: budget }), reload: () => systemOf(test, load) }
}

/** A longer run retries until its deadline. Shrinking it takes long and removes little. */
const shrinkStepsMax = 400
/** Every test of a lab may fail, and grading should still end within a minute. */
const shrinkWorkMax = 30_000
/** The first such run has already cost the points. A few more may still find a failure, which explains more. */
const inconclusiveMax = 5

/** Code that cannot be replayed, as when actors share a variable, fails the test. */
export async function runTest(test: LabTest, load: LoadSolution, options: CheckOptions): Promise<TestResult> {
  try {
    return await search(await systemOf(test, load), test, { shrinkStepsMax, shrinkWorkMax, inconclusiveMax, ...options })
  } catch (error) {
    if (codeOf(error) !== 'NotDeterministic') throw error
    return { outcome: 'failed', summary: messageOf(error) }
  }
}

/** `results` has one entry for each of the lab's tests. */
export function gradeOf({ name: lab, tests: all }: LabSummary, results: readonly Traced<Checked>[]): Traced<Grade> {
  const tests = all.map(({ name, points }, index) => {
    const { trace: _, ...result } = results[index] as Traced<Checked>
    return { name, score: scoreOf(points, result), maxScore: points, ...result }
  })
  const sum = (field: 'score' | 'maxScore'): number => tests.reduce((total, test) => total + test[field], 0)
  return { lab, score: sum('score'), maxScore: sum('maxScore'), tests, trace: results[shownTest(results)]?.trace }
}
