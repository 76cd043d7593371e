/** The entry of the thread that runs a student's code. */

import { parentPort, workerData } from 'node:worker_threads'
import { CodedError, codeOf, toWire } from '../../base/errors.js'
import { nextTurn } from '../../nodejs/event-loop.js'
import { importUserModule } from '../../nodejs/user-module.js'
import { loadSystem } from '../../user-actors/drivers/load.js'
import { modelScope } from '../../user-actors/drivers/model-scope.js'
import { checkModel, exhaustModel, replayModel } from '../../user-actors/model/check.js'
import { labs } from '../labs/catalog.js'
import { labOf, reportOf, runTest, systemOf } from '../labs/grade.js'
import type { Lab, LabTest } from '../labs/lab.js'
import { exportedLab, summaryOf } from '../labs/lab-file.js'
import type { Job, JobResult, ThreadData } from './grader.js'
import { isPath, readLesson } from './lesson-files.js'

const { job, turns, runs, failures } = workerData as ThreadData
const deadline = performance.now() + (job.budgetMs ?? Number.POSITIVE_INFINITY)
const turn = (run: () => void): void => {
  Atomics.add(turns, 0, 1)
  nextTurn(run)
}

async function loadLab(nameOrFile: string): Promise<Lab> {
  if (isPath(nameOrFile)) return exportedLab(nameOrFile, await importUserModule(nameOrFile, { role: 'the lab' }))
  const lab = labs.find(({ name }) => name === nameOrFile)
  if (lab) return lab
  throw new CodedError('InvalidOption', `Unknown lab "${nameOrFile}". Give a file, or one of: ${labs.map(({ name }) => name).join(', ')}`)
}

async function perform({ type, file, lab: labName, test: index = 0, allSteps, seed, schedule }: Job): Promise<JobResult> {
  const options = {
    ...{ turn, rejectionScope: modelScope, allSteps },
    isOutOfTime: () => performance.now() >= deadline,
    onProgress: (count: number) => Atomics.store(runs, 0, count),
    onFailure: () => Atomics.add(failures, 0, 1),
  }
  if (type === 'check') {
    const system = await loadSystem(file)
    if (schedule !== undefined) return { checked: reportOf(await replayModel(system, { ...options, seed, schedule })) }
    const { strategy, depth, states, shrink } = job
    if (strategy === 'exhaustive')
      return { checked: reportOf(await exhaustModel(system, { ...options, onProgress: undefined, seed: seed ?? '1', depth, states })) }
    const known = readLesson(file).schedule
    return {
      checked: reportOf(
        await checkModel(system, { ...options, schedules: known ? [known] : [], shrinkStepsMax: shrink === false ? 0 : undefined }),
      ),
    }
  }
  if (type === 'lab') return { lab: summaryOf(await loadLab(file)) }
  const expected = labName === undefined ? undefined : await loadLab(labName)
  const load = () => importUserModule(file, { fresh: true, role: 'the solution' })
  const lab = labOf(file, await load(), expected)
  if (type === 'solution') return { lab: summaryOf(lab) }
  const test = lab.tests[index] as LabTest
  if (schedule === undefined) return { checked: reportOf(await runTest(test, load, options)) }
  return { checked: reportOf(await replayModel(await systemOf(test, load), { ...options, seed, schedule })) }
}

parentPort?.postMessage(
  await perform(job).catch((error: unknown) => {
    if (codeOf(error) === undefined) throw error
    return { error: toWire(error) }
  }),
)
