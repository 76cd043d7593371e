/** Executes one simulated run in a job thread, for sweeps over seeds or injection points. */
import { setMaxListeners } from 'node:events'
import { nextTurn } from '../kernel/thread/platform.js'
import type { RunResult, RunSpec } from '../sim/run.js'
import { asJob } from './job.js'

export const simulate = asJob(async (spec: RunSpec): Promise<RunResult> => {
  const { executeRun } = await import('../sim/run.js')
  const scenario = spec.scenarioFile === undefined ? undefined : await (await import('./scenario-file.js')).loadScenario(spec.scenarioFile)
  // An actor's stop signal has many listeners. This thread belongs to the pool, so lifting the limit affects no user code.
  setMaxListeners(0)
  return executeRun(spec, { turn: nextTurn, scenario })
})
