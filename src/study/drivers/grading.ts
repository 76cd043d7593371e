/** Grades one file. Each test gets a process of its own, and several run at once. */
import { availableParallelism } from 'node:os'
import { CodedError } from '../../base/errors.js'
import { type Checked, type Grade, gradeOf, type Traced } from '../labs/grade.js'
import type { LabSummary } from '../labs/lab-file.js'
import { inThread, type Job, type JobRunner, type SearchProgress } from './grader.js'

export type GradeRequest = Omit<Job, 'type' | 'test' | 'budgetMs'>

/** A request, with the runner that confines its solution. */
export interface Grading extends GradeRequest {
  readonly runner: JobRunner
}

export interface GradeListener {
  onProgress(test: string, progress: SearchProgress): void
  onResult(test: string, result: Checked): void
}

/** The most tests that run at once. Each of their processes may use 1 GiB. */
const processesMax = 4

async function describe(job: Job, runner: JobRunner): Promise<LabSummary> {
  const { lab, checked } = await runner(job)
  if (!lab) throw new CodedError('FileUnusable', `Cannot load ${job.file}: ${checked?.summary}`)
  return lab
}

/** Loads a lab, given the name of a built-in lab or a lab file. Throws 'InvalidOption', 'FileUnusable' or 'InvalidScenario'. */
export const readLab = (lab: string): Promise<LabSummary> => describe({ type: 'lab', file: lab }, inThread)

/** Loads the lab that a solution file is for. Throws as readLab() does. */
export const labOfSolution = ({ file, lab, runner }: Grading): Promise<LabSummary> => describe({ type: 'solution', file, lab }, runner)

/** Runs one test of the lab on the solution. Throws 'InvalidOption' for an unknown test. */
export async function gradeTest(request: Grading, lab: LabSummary, name: string, listener?: GradeListener): Promise<Traced<Checked>> {
  const names = lab.tests.map((test) => test.name)
  if (!names.includes(name))
    throw new CodedError('InvalidOption', `Unknown test "${name}"; available: ${names.map((one) => `"${one}"`).join(', ')}`)
  const { runner, ...settings } = request
  const job: Job = { ...settings, type: 'test', lab: request.lab ?? lab.name, test: names.indexOf(name) }
  const result = (await runner(job, (progress) => listener?.onProgress(name, progress))).checked as Traced<Checked>
  listener?.onResult(name, result)
  return result
}

export async function gradeFile(request: Grading, lab: LabSummary, listener?: GradeListener): Promise<Traced<Grade>> {
  const results: Traced<Checked>[] = []
  const waiting = lab.tests.entries()
  const work = async (): Promise<void> => {
    for (const [index, { name }] of waiting) results[index] = await gradeTest(request, lab, name, listener)
  }
  await Promise.all(Array.from({ length: Math.min(processesMax, availableParallelism()) }, work))
  return gradeOf(lab, results)
}
