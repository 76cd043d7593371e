/** Replays a schedule on a fresh model, and describes the position that it reaches. */

import { CodedError } from '../../../base/errors.js'
import { troupeVersion } from '../../../base/version.js'
import { epochMs } from '../../../cluster/sim/timeline.js'
import { keepTrace } from '../../../kernel/trace/recorder.js'
import { presentationOf } from '../definition.js'
import type { SystemDefinition } from '../types.js'
import { type ExplainOptions, explain } from './explain/explain.js'
import { stepViewsWithFaults } from './explain/steps.js'
import { checkIsolation } from './isolation.js'
import { idsTo, type Model, type ModelOptions, type Position, pathTo, withModel } from './model.js'
import type { ModelRun } from './protocol.js'
import { createPathRecorder, hashOf } from './record.js'
import { continued, RunOn } from './run-on.js'
import { complete, follow, parseSchedule } from './runs.js'
import { verdictOf } from './single-run.js'
import { visibleOf } from './transition.js'
import { actorViews, choiceView, flightViews, networkView, readerView } from './view.js'

export interface PlayOptions extends Omit<ModelOptions, 'seed' | 'merge'>, ExplainOptions {
  /** Seeds the actors' random numbers. Default '1'. */
  readonly seed?: string | undefined
  readonly schedule?: string | undefined
  /** Continues in the default order until there is a verdict. */
  readonly complete?: boolean | undefined
  /** Skips the steps that the system does not offer, instead of throwing 'InvalidOption'. */
  readonly lenient?: boolean | undefined
}

export function playModel(definition: SystemDefinition, options: PlayOptions): Promise<ModelRun> {
  const { seed = '1', schedule = '', lenient = false } = options
  return withModel(definition, { ...options, seed }, async (model) => {
    const reached = await follow(model, await model.start(), parseSchedule(schedule), lenient)
    const position = options.complete ? await complete(model, reached) : reached
    if (position.verdict) await checkIsolation(model, position)
    const runOn = new RunOn()
    const end = await runOn.from(model, position, 0)
    if (end !== position && !options.complete) return runView(model, continued(position))
    const run = runView(model, { ...end, verdict: verdictOf(model, end, runOn.leftTimers) })
    return end.verdict?.outcome === 'failed' ? { ...run, explanation: await explain(model, end, options) } : run
  })
}

/** Replays a failing run without any remembered step. Throws 'NotDeterministic' if it does not fail again. */
export async function confirm(definition: SystemDefinition, options: PlayOptions, ids: readonly string[]): Promise<ModelRun> {
  const schedule = ids.join(',')
  const run = await playModel(definition, { ...options, schedule, lenient: true })
  if (run.verdict?.outcome === 'failed' && run.schedule === schedule) return run
  const promise = definition.completeState ? ', or a variable that is neither stored nor exposed despite completeState' : ''
  throw new CodedError(
    'NotDeterministic',
    `A run failed, but its replay did not. Check for Date.now(), Math.random(), I/O or state in module variables${promise}.`,
  )
}

function runView(model: Model, position: Position): ModelRun {
  const { world, previous, verdict } = position
  const { seed } = model.options
  const trace = keepTrace()
  pathTo(position).forEach(createPathRecorder(model.definition, trace))
  return {
    seed,
    schedule: idsTo(position).join(','),
    hash: hashOf(position),
    steps: stepViewsWithFaults(model.definition, position),
    at: world.now,
    actors: actorViews(model.definition, position),
    inFlight: flightViews(model.definition, world),
    ...networkView(position),
    budget: world.budget,
    choices: position.choices.map((choice) => readerView(model.definition, choice, world)),
    interruptions: previous
      ? model.interruptions(position).map((choice) => choiceView(choice, previous.world, visibleOf(position.step)))
      : [],
    ...(verdict && { verdict }),
    ...(world.returned?.value !== undefined && { value: world.returned.value }),
    trace: {
      header: { troupeTrace: 1, troupeVersion, source: 'simulation', epochMs, seed, ...presentationOf(model.definition) },
      records: trace.records,
    },
  }
}
