/** The simulator as a job thread uses it. The build also makes this a bundle, simulator.cjs. */

import { setMaxListeners } from 'node:events'
import { nextTurn } from '../../base/platform/event-loop.js'
import { executeRun, type RunResult, type RunSpec } from '../../cluster/sim/run.js'
import type { Scenario } from '../../cluster/sim/scenarios/scenario.js'
import type { RehearsalRun } from '../../finders/manifests/rehearsal-spec.js'
import { rehearse } from '../../finders/manifests/scenario.js'
import { asJob } from './job.js'

export function runOnJobThread(spec: RunSpec | RehearsalRun, scenario?: Scenario): Promise<RunResult> {
  // An actor's stop signal has many listeners. This thread belongs to the pool, so lifting the limit affects no user code.
  setMaxListeners(0)
  if ('rehearsal' in spec) return rehearse(spec, { turn: nextTurn })
  return executeRun(spec, { turn: nextTurn, scenario })
}

/**
 * The bundle has its own CodedError class, so its errors must leave it as data.
 * @public simulate.ts calls it in the bundle, where knip cannot follow it.
 */
export const simulate = asJob(runOnJobThread)
