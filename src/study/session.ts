/** Executes the commands of protocol.ts on a stepper, one at a time. */
import { CodedError } from '../base/errors.js'
import { scenarios } from '../cluster/sim/scenarios/catalog.js'
import { steppableRun } from '../cluster/sim/stepper/run-spec.js'
import { createStepper, type Stepper } from '../cluster/sim/stepper/stepper.js'
import type { Turn } from '../cluster/sim/timeline.js'
import { replayLine } from '../finders/replay-line.js'
import type { TraceRecord } from '../kernel/trace/event.js'
import { isIncident, isVisible, type Visibility } from '../kernel/trace/focus.js'
import { packTrace } from '../kernel/trace/pack.js'
import { lessonOf } from './catalog.js'
import { type Lesson, repairOf } from './lesson-file.js'
import type { Catalog, Position, RunChoice, StudyCommand } from './protocol.js'
import { type LoadedLesson, stepLesson } from './run-lesson.js'

const recordsMax = 200_000
const branchesMax = 32

export const catalogOf = (lessons: readonly Lesson[]): Catalog => ({
  lessons: lessons.map((lesson) => ({
    name: lesson.name,
    title: lesson.title,
    bug: lessonOf(lesson.name).bug.about,
    repair: repairOf(lesson),
  })),
  scenarios: scenarios.map(({ name, description }) => ({ name, description })),
})

type LoadLesson = (name: string, fixed: boolean) => Promise<LoadedLesson>

const badRequest = (message: string) => new CodedError('BadRequest', message)

async function open({ lesson, fixed = false, scenario, seed }: RunChoice, turn: Turn, load: LoadLesson): Promise<Stepper> {
  if (seed !== undefined && !(typeof seed === 'string' && /^[\w./-]{1,64}$/.test(seed)))
    throw badRequest('A seed must be 1 to 64 letters, digits or characters of "_./-"')
  if (lesson === undefined ? fixed : scenario !== undefined) throw badRequest('Choose either a lesson, which can be fixed, or a scenario')
  if (lesson !== undefined) return stepLesson(await load(lesson, fixed), { seed }, turn)
  const run = steppableRun(
    { seed: seed ?? '1', scenario },
    { turn, replay: (spec) => replayLine({ ...spec, schedule: spec.schedule || undefined }) },
  )
  return createStepper(run)
}

function visibleTo(visibility: Visibility): (record: TraceRecord) => boolean {
  const { actors = [], hiddenTypes = [] } = visibility
  if (!Array.isArray(actors) || !Array.isArray(hiddenTypes)) throw badRequest('"actors" and "hiddenTypes" must be lists')
  return (record) => isVisible(record, visibility)
}

function forward(stepper: Stepper, matches: (record: TraceRecord) => boolean): Promise<void> {
  if (stepper.trace().records.length > recordsMax)
    throw new CodedError('TraceTooLong', `The view is limited to ${recordsMax} events. Use troupe step for the rest of this run.`)
  return stepper.forwardTo((record, index) => index >= recordsMax || matches(record))
}

/** Delivery only puts a message in a mailbox. The reader who chose it expects the receiver to handle it too. */
async function choose(stepper: Stepper, number: number): Promise<void> {
  if (!Number.isInteger(number) || number < 0) throw badRequest('"number" must be the index of a pending event')
  const [chosen] = (await stepper.choose(number)).happened
  const turn = chosen?.type === 'message' && stepper.list().find(({ type, actor }) => type === 'turn' && actor === chosen.actor)
  if (turn) await stepper.choose(turn.number)
}

async function move(stepper: Stepper, command: StudyCommand): Promise<unknown> {
  switch (command.type) {
    case 'open':
      // A lesson's faults only lead up to its bug.
      return forward(stepper, command.lesson === undefined ? isIncident : ({ kind }) => kind === 'violation')
    case 'incident':
      return forward(stepper, isIncident)
    case 'end':
      return forward(stepper, () => false)
    case 'step':
      return forward(stepper, visibleTo(command))
    case 'back':
      return stepper.backTo('last', visibleTo(command))
    case 'restart': {
      const visible = visibleTo(command)
      return stepper.backTo('first', (record) => record.kind === 'sent' && visible(record))
    }
    case 'choose':
      return choose(stepper, command.number)
    case 'fork':
      if (stepper.branches().length >= branchesMax) throw badRequest(`A run can have at most ${branchesMax} branches`)
      return stepper.fork(`fork-${stepper.branches().length}`)
    case 'switch':
      return stepper.switchTo(command.branch)
    default:
      throw badRequest(`Unknown command ${JSON.stringify((command as { type: unknown }).type)}`)
  }
}

export function createStudySession(turn: Turn, load: LoadLesson): (command: StudyCommand) => Promise<Position> {
  let stepper: Stepper | undefined
  let run = 0
  let sentRecords = 0
  return async (command) => {
    if (command.type === 'open') {
      const opened = await open(command, turn, load)
      await stepper?.close()
      stepper = opened
      run++
    }
    if (!stepper) throw badRequest('No run is open')
    await move(stepper, command)
    const { header, records } = stepper.trace()
    const kept = command.type === 'open' || command.type === 'switch' ? 0 : Math.min(sentRecords, records.length)
    sentRecords = records.length
    const { events, at, replay, over, branch } = stepper.where()
    const added = JSON.stringify(packTrace({ header, records: records.slice(kept) }))
    return {
      run,
      events,
      at,
      replay,
      over,
      branch,
      branches: stepper.branches().map(({ name }) => name),
      next: stepper.list(),
      kept,
      added,
    }
  }
}
