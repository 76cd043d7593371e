/** Executes one simulated run in a job thread, for sweeps over seeds or injection points, and for checks of manifests. */
import { fileURLToPath } from 'node:url'
import { type LoadedBundle, loadBundle } from '../kernel/thread/bundle.js'
import type { RunResult, RunSpec } from '../sim/run.js'
import { asJob } from './job.js'

let bundle: LoadedBundle<typeof import('./simulator.js')> | undefined

export const simulate = asJob(async (spec: RunSpec): Promise<RunResult> => {
  const scenario = spec.scenarioFile === undefined ? undefined : await (await import('./scenario-file.js')).loadScenario(spec.scenarioFile)
  // A user's scenario and the mutants share modules with the simulator, so they cannot use the bundle's copies.
  if (scenario || spec.mutants?.length) return (await import('./simulator.js')).runOnJobThread(spec, scenario)
  bundle ??= loadBundle(fileURLToPath(new URL('./simulator.cjs', import.meta.url)))
  const result = await bundle.exports.runOnJobThread(spec)
  bundle.saveCode()
  return result
})
