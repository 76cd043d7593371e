/** Checks a student's module: a lesson against its own properties, or a lab against the lab's tests. */
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import type { TraceFile } from '../../trace/event.js'
import { defineSystem } from '../../user-actors/definition.js'
import { type CheckOptions, checkModel } from '../../user-actors/model/check.js'
import type { Verdict } from '../../user-actors/model/protocol.js'
import type { SystemDefinition } from '../../user-actors/types.js'
import { labs } from './catalog.js'
import type { Lab, LabTest, Solution } from './lab.js'

export interface Counterexample {
  readonly message: string
  readonly seed: string
  readonly schedule: string
  readonly steps: readonly string[]
}

export interface Checked {
  readonly outcome: Verdict['outcome']
  readonly summary: string
  readonly counterexample?: Counterexample
}

export interface Grade {
  readonly lab: string
  readonly score: number
  readonly maxScore: number
  readonly tests: readonly (Checked & { readonly name: string; readonly score: number; readonly maxScore: number })[]
}

/** The trace of the first counterexample. */
export type Traced<T> = T & { readonly trace?: TraceFile | undefined }

export async function checkSystem(system: SystemDefinition, options: CheckOptions): Promise<Traced<Checked>> {
  const { outcome, summary, counterexample } = await checkModel(system, options)
  if (!counterexample) return { outcome, summary }
  const { verdict, seed, schedule, steps, trace } = counterexample
  return {
    outcome,
    summary,
    trace,
    counterexample: { message: verdict?.message ?? '', seed, schedule, steps: steps.map(({ text }) => text) },
  }
}

/** The lab that a module is for. Throws 'InvalidScenario'. */
export function labOf(file: string, exports: Readonly<Record<string, unknown>>): Lab {
  const invalid = (why: string) => new CodedError('InvalidScenario', `Cannot grade ${file}: ${why}`)
  const lab = labs.find(({ name }) => name === exports['lab'])
  if (!lab)
    throw invalid(`it must export \`lab\`, one of ${labs.map(({ name }) => `"${name}"`).join(', ')}. Start from troupe study copy NAME.`)
  const missing = lab.exports.find((name) => typeof exports[name] !== 'function')
  if (missing) throw invalid(`it must export the function \`${missing}\``)
  return lab
}

/** Code that cannot be replayed fails the test. */
export async function runTest(test: LabTest, solution: Solution, options: CheckOptions): Promise<Traced<Checked>> {
  try {
    return await checkSystem(defineSystem({ title: test.name, ...test.system(solution) }), { ...options, seeds: test.seeds })
  } catch (error) {
    if (codeOf(error) !== 'NotDeterministic') throw error
    return { outcome: 'failed', summary: messageOf(error) }
  }
}

/** `results` has one entry for each of the lab's tests. Only a pass earns points. */
export function gradeOf({ name: lab, tests: all }: Lab, results: readonly Traced<Checked>[]): Traced<Grade> {
  const tests = all.map(({ name, points }, index) => {
    const { trace: _, ...result } = results[index] as Traced<Checked>
    return { name, score: result.outcome === 'passed' ? points : 0, maxScore: points, ...result }
  })
  const sum = (field: 'score' | 'maxScore'): number => tests.reduce((total, test) => total + test[field], 0)
  return { lab, score: sum('score'), maxScore: sum('maxScore'), tests, trace: results.find(({ trace }) => trace)?.trace }
}
