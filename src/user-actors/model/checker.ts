/** Adapts the model checker to `troupe sim`, `troupe step` and `troupe trace`. */

import { CodedError } from '../../base/errors.js'
import type { Obligation } from '../../base/obligations.js'
import { createRandom } from '../../base/random.js'
import type { Crash } from '../../sim/crash-watch.js'
import type { RejectionScope } from '../../sim/own-actor.js'
import type { CheckedScenario, RunResult, RunSpec } from '../../sim/run.js'
import type { RunEnvironment } from '../../sim/run-scenario.js'
import { assessRun, type RunAssessment } from '../../sim/tally.js'
import type { SystemDefinition } from '../types.js'
import { exhaustModel } from './check.js'
import { checkIsolation } from './isolation.js'
import { idsTo, type Model, type ModelOptions, type Position, pathTo, withModel } from './model.js'
import { faultKinds } from './protocol.js'
import { runAtRandom } from './random.js'
import { createPathRecorder, hashOf, logOf } from './record.js'
import { RunOn, timersLeft } from './run-on.js'
import { complete, follow, parseSchedule } from './runs.js'
import { steppableModel } from './session.js'
import { shrinkRun } from './shrink.js'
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
        if (environment.trace) pathTo(position).forEach(createPathRecorder(environment.trace))
        if (environment.onLog) logOf(position).forEach((record) => void environment.onLog?.(record))
        if (position.verdict?.outcome !== 'failed') onValue?.(position.world.returned?.value)
        return { ...resultOf(position, spec, name), ...assess(model, position, spec, leftTimers) }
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

/** Late timers and isolation cost several times as much as a run, so a sweep checks them in its first seed and a share of the others. */
const thoroughShare = 0.04
const shortRunSteps = 20

/** A schedule continues in the default order. Without one, the seed decides. */
async function runOf(model: Model, { seed, schedule }: RunSpec): Promise<{ readonly position: Position; readonly leftTimers: boolean }> {
  const start = await model.start()
  const isRandom = schedule === undefined
  const end = await (isRandom
    ? runAtRandom(model, start, seed)
    : complete(model, await follow(model, start, parseSchedule(schedule), false)))
  const isThorough = seed === '1' || end.steps <= shortRunSteps || createRandom(`thorough/${seed}`).chance(thoroughShare)
  const runOn = isThorough || !isRandom ? new RunOn() : new RunOn(0)
  const position = await runOn.from(model, end, 0)
  if (isRandom && isThorough) await checkIsolation(model, position)
  return { position, leftTimers: runOn.leftTimers }
}

function assess(
  { evidence, budget }: Model,
  { verdict, steps, world }: Position,
  { schedule }: RunSpec,
  leftTimers: boolean,
): RunAssessment {
  const { outcome, message = '' } = verdict ?? {}
  const kind = world.refused ? 'escape' : 'run'
  const ended: Obligation = { kind, measured: outcome === 'inconclusive' ? 0 : 1, met: `${steps} steps`, unmet: message }
  const goals = [...evidence.obligations(), ...(leftTimers ? [timersLeft] : [])]
  const met = goals.filter(({ measured }) => measured > 0)
  if (outcome !== 'passed') return { ...assessRun({ ok: outcome !== 'failed', message }, [ended, ...met]), goals: met }
  // One run need not draw a fault, if there was one to draw.
  const isExcused = schedule !== undefined || faultKinds.some((kind) => budget[kind] > 0 && evidence.possible.has(kind))
  const own = [ended, ...evidence.obligations(isExcused ? faultKinds : []), ...(leftTimers ? [timersLeft] : [])]
  return { ...assessRun({ ok: true, message }, own), goals }
}

function resultOf(position: Position, { seed, schedule }: RunSpec, scenario: string): Omit<RunResult, keyof RunAssessment> {
  const { world, steps, verdict } = position
  const ok = verdict?.outcome !== 'failed'
  const message = verdict?.message ?? ''
  return {
    seed,
    ok,
    message: ok ? '' : message,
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
    ...(!ok && schedule !== undefined && { steps: stepViews(position).map(({ text }) => text) }),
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
