/** The entry of the thread that runs a student's code. */
import { parentPort, workerData } from 'node:worker_threads'
import { codeOf, toWire } from '../../base/errors.js'
import { nextTurn, rejectionScope } from '../../kernel/thread/platform.js'
import { importUserModule } from '../../kernel/thread/user-module.js'
import { loadSystem } from '../../user-actors/drivers/load.js'
import { checkSystem, labOf, runTest } from '../labs/grade.js'
import type { LabTest, Solution } from '../labs/lab.js'
import type { Job, JobResult, ThreadData } from './grader.js'
import { readLesson } from './lesson-files.js'

const { job, turns } = workerData as ThreadData
const turn = (run: () => void): void => {
  Atomics.add(turns, 0, 1)
  nextTurn(run)
}

async function perform({ type, file, test = 0 }: Job): Promise<JobResult> {
  const options = { turn, rejectionScope }
  if (type === 'check') {
    const [system, { schedule }] = [await loadSystem(file), readLesson(file)]
    return { checked: await checkSystem(system, { ...options, schedules: schedule ? [schedule] : [] }) }
  }
  const exports = await importUserModule(file)
  const lab = labOf(file, exports)
  return type === 'name' ? { lab: lab.name } : { checked: await runTest(lab.tests[test] as LabTest, exports as Solution, options) }
}

parentPort?.postMessage(
  await perform(job).catch((error: unknown) => {
    if (codeOf(error) === undefined) throw error
    return { error: toWire(error) }
  }),
)
