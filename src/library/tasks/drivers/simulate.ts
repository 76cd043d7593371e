/** Executes one simulated run in a job thread, for sweeps over seeds or injection points, and for checks of manifests. */
import { fileURLToPath } from 'node:url'
import type { RunResult, RunSpec } from '../../../cluster/sim/run.js'
import { type LoadedBundle, loadBundle } from '../../../kernel/thread/bundle.js'
import { asJob } from '../job.js'

let bundle: LoadedBundle<typeof import('../simulator.js')> | undefined

const simulateFromModules = asJob(async (spec: RunSpec): Promise<RunResult> => {
  const { runOnJobThread } = await import('../simulator.js')
  const scenario = spec.scenarioFile === undefined ? undefined : await (await import('./scenario-file.js')).loadScenario(spec.scenarioFile)
  return runOnJobThread(spec, scenario)
})

export const simulate: typeof simulateFromModules = async (spec) => {
  // A user's scenario and the mutants share modules with the simulator, so they cannot use the bundle's copies.
  if (spec.scenarioFile !== undefined || spec.mutants?.length) return simulateFromModules(spec)
  bundle ??= loadBundle(fileURLToPath(new URL('../simulator.cjs', import.meta.url)))
  const outcome = await bundle.exports.simulate(spec)
  bundle.saveCode()
  return outcome
}
