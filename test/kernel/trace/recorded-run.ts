/** Records a simulated run, as input for tests of trace readers. */
import { setMaxListeners } from 'node:events'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import type { ScenarioContext } from '../../../src/cluster/sim/scenario-context.js'
import { crashes } from '../../../src/cluster/sim/scenarios/crashes.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import type { TraceFile } from '../../../src/kernel/trace/event.js'
import { keepTrace } from '../../../src/kernel/trace/recorder.js'

/** The start time of every simulation. */
const epochMs = 1_767_225_600_000

/** Records a run with this seed. The default scenario is that of `troupe sim`. */
export async function recordRun(
  seed: string,
  scenario: (sim: ScenarioContext) => Promise<void> = (sim) => crashes.run(sim, { seed }),
): Promise<TraceFile & { hash: string }> {
  setMaxListeners(0)
  const trace = keepTrace()
  const { hash } = await simulate({ seed, turn: nextTurn, trace }, scenario)
  return { header: { troupeTrace: 1, source: 'simulation', epochMs, seed }, records: trace.records, hash }
}
