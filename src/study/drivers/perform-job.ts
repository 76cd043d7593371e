/** Loads a student's code and checks it. This runs inside the thread or process that was started for the job. */
import { CodedError } from '../../base/errors.js'
import { nextTurn } from '../../base/platform/event-loop.js'
import { importUserModule } from '../../base/platform/user-module.js'
import { labs } from '../labs/catalog.js'
import { labOf, reportOf, runTest, systemOf } from '../labs/grade.js'
import type { Lab, LabTest } from '../labs/lab.js'
import { exportedLab, summaryOf } from '../labs/lab-file.js'
import { loadSystem } from '../user-actors/drivers/load.js'
import { modelScope } from '../user-actors/drivers/model-scope.js'
import { checkModel, exhaustModel, replayModel } from '../user-actors/model/check.js'
import type { Job, JobResult } from './grader.js'
import { isPath, readLesson } from './lesson-files.js'

/** Callbacks that report the job's progress to the watchdog. */
export interface Counters {
  turn(): void
  runs(count: number): void
  failure(): void
}

async function loadLab(nameOrFile: string): Promise<Lab> {
  if (isPath(nameOrFile)) return exportedLab(nameOrFile, await importUserModule(nameOrFile, { role: 'the lab' }))
  const lab = labs.find(({ name }) => name === nameOrFile)
  if (lab) return lab
  throw new CodedError('InvalidOption', `Unknown lab "${nameOrFile}". Give a file, or one of: ${labs.map(({ name }) => name).join(', ')}`)
}

type ErrorListener = (error: unknown) => void

/** Returns a copy of the test that also passes each error of its scenario to `listener`. */
function withListener(test: LabTest, listener: ErrorListener): LabTest {
  const system: LabTest['system'] = (solution) => {
    const definition = test.system(solution)
    const scenario: typeof definition.scenario = async (running) => {
      try {
        return await definition.scenario(running)
      } catch (error) {
        listener(error)
        throw error
      }
    }
    return { ...definition, scenario }
  }
  return { ...test, system }
}

interface JobListeners {
  /** Called once the lab has loaded, and before any code of the solution runs. */
  readonly beforeSolution?: () => void
  readonly onScenarioError?: ErrorListener | undefined
}

/** Throws a CodedError if the job cannot be done. */
export async function performJob(job: Job, count: Counters, { beforeSolution, onScenarioError }: JobListeners = {}): Promise<JobResult> {
  const { type, file, lab: labName, test: index = 0, allSteps, seed, schedule } = job
  const deadline = performance.now() + (job.budgetMs ?? Number.POSITIVE_INFINITY)
  const turn = (run: () => void): void => {
    count.turn()
    nextTurn(run)
  }
  const options = {
    ...{ turn, rejectionScope: modelScope, allSteps },
    isOutOfTime: () => performance.now() >= deadline,
    onProgress: count.runs,
    onFailure: count.failure,
  }
  if (type === 'check') {
    const system = await loadSystem(file)
    if (schedule !== undefined) return { checked: reportOf(await replayModel(system, { ...options, seed, schedule })) }
    const { strategy, depth, states, shrink } = job
    const known = readLesson(file).schedule
    const result =
      strategy === 'exhaustive'
        ? await exhaustModel(system, { ...options, onProgress: undefined, seed: seed ?? '1', depth, states })
        : await checkModel(system, { ...options, schedules: known ? [known] : [], shrinkStepsMax: shrink === false ? 0 : undefined })
    return { checked: { ...reportOf(result), checked: result.checked } }
  }
  if (type === 'lab') return { lab: summaryOf(await loadLab(file)) }
  const expected = labName === undefined ? undefined : await loadLab(labName)
  beforeSolution?.()
  const load = () => importUserModule(file, { fresh: true, role: 'the solution' })
  const lab = labOf(file, await load(), expected)
  if (type === 'solution') return { lab: summaryOf(lab) }
  const given = lab.tests[index] as LabTest
  const test = onScenarioError ? withListener(given, onScenarioError) : given
  if (schedule === undefined) return { checked: reportOf(await runTest(test, load, options)) }
  return { checked: reportOf(await replayModel(await systemOf(test, load), { ...options, seed, schedule })) }
}
