/** Plays a lesson, with its bug or without, to its verdict; records it for its diagram; or hands it to a stepper. */
import type { LogRecord } from '../base/log.js'
import { createScript, parseDeviations } from '../sim/schedule/script.js'
import type { Steppable } from '../sim/stepper/session.js'
import type { Turn } from '../sim/timeline.js'
import { type SimulateOptions, type SimulationResult, simulate, simulationHeader } from '../sim/world.js'
import type { TraceFile, TracePresentation } from '../trace/event.js'
import { formatMermaid } from '../trace/mermaid.js'
import { keepTrace, type TraceRecorder } from '../trace/recorder.js'
import { readRun } from '../trace/run.js'
import { selectTrace } from '../trace/select.js'
import type { Lesson } from './lesson.js'

export interface LessonOptions {
  /** Default: the lesson's own. */
  readonly seed?: string | undefined
  /** Without the bug. */
  readonly fixed?: boolean
  /** Decisions that do not keep the order, as a stepper's "where" has them. */
  readonly schedule?: string | undefined
}

interface Around {
  readonly turn: Turn
  readonly trace?: TraceRecorder
  readonly onLog?: (record: LogRecord) => void
  readonly drive?: SimulateOptions['drive']
}

/** Window of the simulator's schedules, so that a lesson's decisions are of the same kind. */
const windowMs = 5

/** Rejects only with code 'InvalidOption', for a schedule that is none. */
export function playLesson(lesson: Lesson, options: LessonOptions, around: Around): Promise<SimulationResult> {
  const { seed = lesson.seed, fixed = false, schedule = '' } = options
  const strategy = createScript(parseDeviations(schedule))
  return simulate(
    {
      seed,
      cast: lesson.cast,
      replicas: lesson.replicas ?? 1,
      nodes: 0,
      schedule: { windowMs, strategy },
      mutants: fixed ? [] : lesson.mutants,
      ...around,
    },
    (hand) => lesson.play(hand, { buggy: !fixed }),
  )
}

/** Plays it, and keeps every message. */
export async function recordLesson(
  lesson: Lesson,
  options: LessonOptions,
  around: Pick<Around, 'turn'>,
): Promise<{ readonly result: SimulationResult; readonly file: TraceFile }> {
  const { seed = lesson.seed } = options
  const trace = keepTrace()
  const result = await playLesson(lesson, options, { ...around, trace })
  return { result, file: { header: simulationHeader(seed, presentationOf(lesson, options.fixed)), records: trace.records } }
}

function presentationOf({ title, question, diagram }: Lesson, fixed = false): TracePresentation {
  const hiddenTypes = (['result', 'credit', 'end'] as const).filter((type) => diagram.types?.includes(type) === false)
  return { title: fixed ? `${title} (fixed)` : title, question, actors: diagram.actors, hiddenTypes }
}

/** Arrows and notes of a page's diagram, at most. */
const diagramLinesMax = 60

/** The diagram of a lesson's page: what its own actors say to each other, for Mermaid. */
export function diagramOf({ diagram }: Lesson, file: TraceFile): string {
  const part = selectTrace(file, diagram)
  return formatMermaid(readRun(part.header, part.records), { linesMax: diagramLinesMax })
}

/** The lesson as something to step. */
export function steppableLesson(lesson: Lesson, { seed = lesson.seed, fixed = false }: LessonOptions, turn: Turn): Steppable {
  return {
    seed,
    presentation: presentationOf(lesson, fixed),
    play: (schedule, around) => playLesson(lesson, { seed, fixed, schedule }, { turn, ...around }),
    replay: (schedule) => lessonLine(lesson, { seed, fixed, schedule }),
  }
}

/** The command that plays a lesson in this way. */
export function lessonLine({ name, seed: own }: Lesson, { seed, fixed, schedule }: LessonOptions): string {
  return [
    `troupe study run ${name}`,
    ...(fixed ? ['--fixed'] : []),
    ...(seed === undefined || seed === own ? [] : [`--seed ${seed}`]),
    ...(schedule ? [`--schedule '${schedule}'`] : []),
  ].join(' ')
}
