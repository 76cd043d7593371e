/** Adapts the model checker to `troupe sim`, `troupe step` and `troupe trace`. */

import { CodedError } from '../../../base/errors.js'
import type { Crash } from '../../../cluster/sim/crash-watch.js'
import type { RejectionScope } from '../../../cluster/sim/own-actor.js'
import type { CheckedScenario, RunResult, RunSpec } from '../../../cluster/sim/run.js'
import type { RunEnvironment } from '../../../cluster/sim/run-scenario.js'
import type { RunAssessment } from '../../../cluster/sim/tally.js'
import type { SystemDefinition } from '../types.js'
import { exhaustModel } from './check.js'
import { explain } from './explain/explain.js'
import { explanationLines } from './explain/lines.js'
import { idsTo, type ModelOptions, type Position, pathTo, withModel } from './model.js'
import { createPathRecorder, hashOf, logOf } from './record.js'
import { steppableModel } from './session.js'
import { shrinkRun } from './shrink.js'
import { assess, runOf } from './single-run.js'
import { stepViews } from './view.js'

export interface CheckerOptions {
  /** The scenario's name in results. */
  readonly name: string
  readonly rejectionScope?: RejectionScope | undefined
  readonly onValue?: ((value: unknown) => void) | undefined
}

export function checkerOf(definition: SystemDefinition, { name, rejectionScope, onValue }: CheckerOptions): CheckedScenario['checker'] {
  const optionsOf = ({ seed, skip }: RunSpec, { turn, signal }: RunEnvironment): ModelOptions => ({
    seed,
    skip,
    turn,
    signal,
    rejectionScope,
  })
  return {
    checkSpec,
    execute: (spec, environment) =>
      withModel(definition, optionsOf(spec, environment), async (model) => {
        if (spec.strategy === 'exhaustive') refuse('strategy', '"exhaustive" produces several runs')
        const { position, leftTimers } = await runOf(model, spec)
        if (environment.trace) pathTo(position).forEach(createPathRecorder(definition, environment.trace))
        if (environment.onLog) logOf(position).forEach((record) => void environment.onLog?.(record))
        if (position.verdict?.outcome !== 'failed') onValue?.(position.world.returned?.value)
        const result = { ...resultOf(definition, position, spec, name), ...assess(model, position, spec, leftTimers) }
        if (!result.steps) return result
        return { ...result, explanation: explanationLines(await explain(model, position, { findsTurningPoint: true })) }
      }),
    shrink: (spec, environment) =>
      withModel(definition, optionsOf(spec, environment), async (model) => {
        const { position: failed } = await runOf(model, spec)
        if (failed.verdict?.outcome !== 'failed')
          throw new CodedError(
            'NotDeterministic',
            'A run failed, but its replay did not. Check for Date.now(), Math.random(), I/O or state in module variables.',
          )
        const { position, tries } = await shrinkRun(model, failed)
        return { schedule: idsTo(position).join(','), tries }
      }),
    exhaust: (spec, bounds, environment) => exhaustModel(definition, { ...optionsOf(spec, environment), ...bounds }),
    steppable: (spec, turn, replay) => steppableModel(definition, optionsOf(spec, { turn }), replay),
  }
}

function refuse(option: string, why: string): never {
  throw new CodedError('InvalidOption', `Cannot use --${option} with a system that sets \`faults\`: ${why}`, { details: { option } })
}

function checkSpec({ strategy = 'random', mutants = [], coverage }: RunSpec): void {
  if (strategy !== 'random' && strategy !== 'exhaustive') refuse('strategy', 'the model checker has "random" and "exhaustive"')
  if (mutants.length > 0) refuse('mutant', 'it runs none of the components')
  if (coverage) refuse('coverage', 'use --strategy exhaustive, which reports what it covered')
}

function resultOf(
  definition: SystemDefinition,
  position: Position,
  { seed, schedule }: RunSpec,
  scenario: string,
): Omit<RunResult, keyof RunAssessment> {
  const { world, steps, verdict } = position
  const isFailed = verdict?.outcome === 'failed'
  const message = verdict?.message ?? ''
  return {
    seed,
    message: isFailed ? message : '',
    hash: hashOf(position),
    events: steps,
    virtualMs: Math.round(world.now),
    scenario,
    strategy: 'random',
    deviations: idsTo(position).join(','),
    ...(world.crashes.length > 0 && { crashes: tally(world.crashes) }),
    ...(world.warnings.length > 0 && { warnings: world.warnings }),
    ...(world.asked.length > 0 && { injected: world.asked }),
    // The steps of a random run are too many to be worth reading.
    ...(isFailed && schedule !== undefined && { steps: stepViews(definition, position).map(({ text }) => text) }),
  }
}

function tally(crashes: readonly Crash[]): Crash[] {
  const counted = new Map<string, Crash>()
  for (const crash of crashes) {
    const key = `${crash.actor} ${crash.message}`
    counted.set(key, { ...crash, count: (counted.get(key)?.count ?? 0) + 1 })
  }
  return [...counted.values()]
}
