/** Runs one of the package's lessons, with or without its bug: to its verdict, or under the stepper. */

import { posixShell, type Shell } from '../base/shell.js'
import type { SimulationResult } from '../cluster/sim/simulation.js'
import { createStepper, type Stepper } from '../cluster/sim/stepper/stepper.js'
import type { Turn } from '../cluster/sim/timeline.js'
import type { TraceFile } from '../kernel/trace/event.js'
import { formatMermaid } from '../kernel/trace/mermaid.js'
import { readRun } from '../kernel/trace/run.js'
import type { Lesson } from './lesson-file.js'
import { playModel } from './user-actors/model/play.js'
import { steppableModel } from './user-actors/model/session.js'
import type { SystemDefinition } from './user-actors/types.js'

export interface LoadedLesson {
  readonly lesson: Lesson
  readonly fixed: boolean
  readonly system: SystemDefinition
}

export interface LessonOptions {
  /** Default '1'. */
  readonly seed?: string | undefined
  /** As printed by the stepper's `where`. Default: the steps that lead to the bug. */
  readonly schedule?: string | undefined
}

/** Throws 'InvalidOption' for a schedule that does not fit. */
export async function runLesson(
  { lesson, system }: LoadedLesson,
  { seed = '1', schedule }: LessonOptions,
  turn: Turn,
): Promise<{ readonly result: SimulationResult; readonly schedule: string; readonly file: TraceFile }> {
  // The fixed code sends other messages, so it follows the bug's steps only as far as it can.
  const run = await playModel(system, {
    seed,
    turn,
    schedule: schedule ?? lesson.schedule,
    lenient: schedule === undefined,
    complete: true,
  })
  const { outcome = 'inconclusive', message = '' } = run.verdict ?? {}
  const result = { seed, outcome, message, hash: run.hash, events: run.steps.length, virtualMs: run.at }
  return { result, schedule: run.schedule, file: run.trace }
}

/** The most arrows and notes in a lesson's diagram. */
const diagramLinesMax = 60

export const diagramOf = ({ header, records }: TraceFile): string => formatMermaid(readRun(header, records), { linesMax: diagramLinesMax })

/** Opens a stepper before the first step. */
export async function stepLesson(loaded: LoadedLesson, options: LessonOptions, turn: Turn, shell: Shell = posixShell): Promise<Stepper> {
  const { seed = '1' } = options
  const replay = (schedule: string): string =>
    [
      `troupe study run ${loaded.lesson.name}`,
      ...(loaded.fixed ? ['--fixed'] : []),
      ...(seed === '1' ? [] : [`--seed ${shell.word(seed)}`]),
      `--schedule ${shell.quote(schedule)}`,
    ].join(' ')
  const { schedule } = await runLesson(loaded, options, turn)
  return createStepper(steppableModel(loaded.system, { seed, turn }, replay), { schedule })
}
