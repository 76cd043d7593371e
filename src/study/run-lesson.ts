/** Runs a lesson with or without its bug: to its verdict, with a trace for its diagram, or under the stepper. */
import type { LogRecord } from '../base/log.js'
import { createScript, formatDeviations, parseDeviations } from '../sim/schedule/script.js'
import { type SimulateOptions, type SimulationResult, simulate, simulationHeader } from '../sim/simulation.js'
import type { Steppable } from '../sim/stepper/session.js'
import { beginOnTimeline } from '../sim/stepper/timeline-session.js'
import type { Turn } from '../sim/timeline.js'
import type { TraceFile, TracePresentation } from '../trace/event.js'
import { formatMermaid } from '../trace/mermaid.js'
import { keepTrace, type TraceRecorder } from '../trace/recorder.js'
import { readRun } from '../trace/run.js'
import { selectTrace } from '../trace/select.js'
import type { Lesson } from './lesson.js'

export interface LessonOptions {
  /** Default: the lesson's seed. */
  readonly seed?: string | undefined
  /** Runs the lesson without its bug. */
  readonly fixed?: boolean
  /** Deviations from time order, as printed by the stepper's `where`. */
  readonly schedule?: string | undefined
}

interface LessonEnvironment {
  readonly turn: Turn
  readonly trace?: TraceRecorder
  readonly onLog?: (record: LogRecord) => void
  readonly drive?: SimulateOptions['drive']
}

/** The same reordering window as in the simulator's schedules. */
const windowMs = 5

/** Runs a lesson. Fails only with code 'InvalidOption', for a malformed schedule. */
export function runLesson(lesson: Lesson, options: LessonOptions, environment: LessonEnvironment): Promise<SimulationResult> {
  const { seed = lesson.seed, fixed = false, schedule = '' } = options
  const strategy = createScript(parseDeviations(schedule))
  return simulate(
    {
      seed,
      topology: lesson.topology,
      replicas: lesson.replicas ?? 1,
      nodes: 0,
      schedule: { windowMs, strategy },
      mutants: fixed ? [] : lesson.mutants,
      ...environment,
    },
    (sim) => lesson.run(sim, { buggy: !fixed }),
  )
}

/** Runs a lesson and records its trace. */
export async function recordLesson(
  lesson: Lesson,
  options: LessonOptions,
  environment: Pick<LessonEnvironment, 'turn'>,
): Promise<{ readonly result: SimulationResult; readonly file: TraceFile }> {
  const { seed = lesson.seed } = options
  const trace = keepTrace()
  const result = await runLesson(lesson, options, { ...environment, trace })
  return { result, file: { header: simulationHeader(seed, presentationOf(lesson, options.fixed)), records: trace.records } }
}

function presentationOf({ title, question, diagram }: Lesson, fixed = false): TracePresentation {
  const hiddenTypes = (['result', 'credit', 'end'] as const).filter((type) => diagram.types?.includes(type) === false)
  return { title: fixed ? `${title} (fixed)` : title, question, actors: diagram.actors, hiddenTypes }
}

/** The most arrows and notes in a lesson's diagram. */
const diagramLinesMax = 60

/** Returns the Mermaid diagram for a lesson's page, which shows the messages between the lesson's actors. */
export function diagramOf({ diagram }: Lesson, file: TraceFile): string {
  const part = selectTrace(file, diagram)
  return formatMermaid(readRun(part.header, part.records), { linesMax: diagramLinesMax })
}

/** Adapts a lesson to the stepper. */
export function steppableLesson(lesson: Lesson, { seed = lesson.seed, fixed = false }: LessonOptions, turn: Turn): Steppable {
  return {
    seed,
    presentation: presentationOf(lesson, fixed),
    parse: async (schedule) => parseDeviations(schedule),
    begin: (script) =>
      beginOnTimeline((environment) => runLesson(lesson, { seed, fixed, schedule: formatDeviations(script) }, { turn, ...environment })),
    replay: (schedule) => lessonLine(lesson, { seed, fixed, schedule }),
  }
}

/** Returns the command line that runs a lesson with these options. */
export function lessonLine({ name, seed: own }: Lesson, { seed, fixed, schedule }: LessonOptions): string {
  return [
    `troupe study run ${name}`,
    ...(fixed ? ['--fixed'] : []),
    ...(seed === undefined || seed === own ? [] : [`--seed ${seed}`]),
    ...(schedule ? [`--schedule '${schedule}'`] : []),
  ].join(' ')
}
