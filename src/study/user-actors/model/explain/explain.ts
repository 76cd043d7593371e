/** Explains a failed run: its most important steps with what they changed, any cycle, and the values that broke the property. */
import type { States } from '../../types.js'
import { hiddenChanges } from '../hidden.js'
import { type Model, type Position, pathTo, statesOf } from '../model.js'
import type { Explanation } from '../protocol.js'
import { compactSchedule } from '../runs.js'
import { changeText, keysText, listText, valueText } from './changes.js'
import { type Cycle, cycleOf, signatureOf } from './cycle.js'
import type { Focus } from './focus.js'
import { entryOf, fold, netChanges } from './fold.js'
import { actorsBlamedBy, actorsIn, firstInvolved } from './involved.js'
import { stepsOfMisfits } from './operations.js'
import { type Read, readsOf } from './reads.js'
import { type Step, stepsOf, weigh } from './steps.js'
import { findTurningPoint } from './turning-point.js'

export interface ExplainOptions {
  /** Shows every step, instead of folding routine steps into summaries. */
  readonly allSteps?: boolean | undefined
  /** Looks for the step after which the run had to fail. This takes further runs. */
  readonly findsTurningPoint?: boolean | undefined
}

/** A run of up to this many steps is shown whole, unless it has a cycle. */
const wholeStepsMax = 24
const actorsMax = 10
const driftCharsMax = 60
/** Minimum weights for steps that must be shown, on the same scale as the results of weigh(). */
const weights = { landmark: 1_000, newInCycle: 20, inShortCycle: 4 }
const shortCycleStepsMax = 12

export async function explain(model: Model, failed: Position, { allSteps, findsTurningPoint }: ExplainOptions): Promise<Explanation> {
  const { invariants, sometimes, eventually } = model.definition
  const name = failed.world.failure ? '' : (failed.verdict?.property ?? '')
  const liveness = failed.isAtRest ? eventually?.[name] : undefined
  const property = liveness ?? invariants?.[name] ?? sometimes?.[name]
  const states = statesOf(failed.world)
  const reads = property ? readsOf(property, states) : []
  const { steps, focus } = stepsOf(model.definition, failed, reads)
  const cycle = liveness && !allSteps ? cycleOf(steps) : undefined
  const turningPoint = findsTurningPoint ? await findTurningPoint(model, failed) : undefined
  // Remarks are printed after these steps, so they are shown even if they are hidden steps.
  const anchors = [turningPoint?.step, cycle?.steps.at(-1)?.number, (cycle?.steps[0]?.number ?? 0) - 1]
  const shown = steps.slice(0, cycle?.steps.at(-1)?.number).filter(({ isHidden, number }) => !isHidden || anchors.includes(number))
  const isWhole = allSteps || (!cycle && shown.length <= wholeStepsMax)
  const misfitSteps = stepsOfMisfits(steps, failed.verdict?.operations ?? [])
  const misfits = misfitSteps.map(({ number }) => number)
  // Linearizability is checked at the end of the run, but the steps after the wrong result do not help to explain it.
  const relevant = misfits.length > 0 ? steps.slice(0, Math.max(...misfits)) : steps
  const landmarks = [turningPoint?.step, cycle?.steps[0]?.number, relevant.length, ...misfits]
  const start = describeStart(model, failed)
  const actors = firstInvolved(states, [
    failed.verdict?.actors,
    property && actorsBlamedBy(property, states),
    reads.map(({ path }) => path[0]),
    actorsIn(misfitSteps),
    actorsIn(shown.slice(-1)),
  ])
  const shownReads = focus.shown(reads)
  // A property that read only hidden values is explained by the other values of the actors involved.
  const others = focus.shown(everyValue(states)).filter(({ path }) => reads.length === 0 || actors.includes(path[0]))
  return {
    actors,
    step: relevant.length,
    ...(start && { start }),
    steps: isWhole ? shown.map(entryOf) : fold(shown, weightsOf(relevant, focus, landmarks, cycle), focus),
    ...(turningPoint && { turningPoint }),
    ...(cycle && { cycle: describeCycle(cycle, steps, focus) }),
    valuesTitle: shownReads.length > 0 ? `The values that "${name}" read at the end` : 'The values at the end',
    values: valueLines(shownReads.length > 0 ? shownReads : others),
    schedule: compactSchedule(failed),
  }
}

function describeStart({ definition }: Model, failed: Position): string {
  const first = pathTo(failed)[0] as Position
  const changes = hiddenChanges(definition, first).map(({ actor, text }) => `${actor} ${text}`)
  const { asked } = first.world
  return [
    ...(asked.length > 0 ? [`Faults at the start: ${listText(asked)}`] : []),
    ...(changes.length > 0 ? [`At the start, ${listText(changes)}`] : []),
  ].join('. ')
}

function weightsOf(
  steps: readonly Step[],
  focus: Focus,
  landmarks: readonly (number | undefined)[],
  cycle?: Cycle,
): (step: Step) => number {
  const own = weigh(steps, focus)
  const turn = cycle?.steps ?? []
  const firstOfKind = new Set(new Map(turn.toReversed().map((step) => [signatureOf(step), step])).values())
  return (step) =>
    Math.max(
      own[step.number - 1] ?? 0,
      landmarks.includes(step.number) ? weights.landmark : 0,
      firstOfKind.has(step) ? weights.newInCycle : 0,
      turn.length <= shortCycleStepsMax && turn.includes(step) ? weights.inShortCycle : 0,
    )
}

function describeCycle({ steps: turn, turns }: Cycle, steps: readonly Step[], focus: Focus): NonNullable<Explanation['cycle']> {
  const first = (turn[0] as Step).number
  const last = first + turn.length - 1
  // Whole turns are compared, so that a value that only oscillates does not seem to drift.
  const drifted = netChanges(steps.slice(last, turns && last + (turns - 1) * turn.length), focus)
  const drift = listText(
    drifted.map((change) => changeText(change)),
    driftCharsMax,
  )
  const repeat = turns ? `Back to step ${first}: the cycle runs ${turns} times` : 'Steps of these kinds repeat in varying order'
  return { first, last, text: `${repeat}, until the check gives up at step ${steps.length}${drift && `  ⇒ ${drift}`}` }
}

const everyValue = (states: States): Read[] =>
  Object.entries(states).flatMap(([actor, state]) => Object.entries(state).map(([key, value]): Read => ({ path: [actor, key], value })))

/**
 * Formats the values, with one line for each actor. A property stops reading at the value that breaks it, so the values that were read last
 * take priority if not all fit.
 */
function valueLines(reads: readonly Read[]): string[] {
  const actors = [...new Set(reads.map(({ path }) => path[0]).reverse())]
  const lines = actors.slice(0, actorsMax).map((actor) => {
    const texts = reads
      .filter(({ path }) => path[0] === actor)
      .map(({ path: [, ...keys], value }) => `${keys.length > 0 ? `${keysText(keys)} = ` : ''}${valueText(value)}`)
    return `${actor}: ${listText(listText(texts) === texts.join(', ') ? texts : texts.reverse())}`
  })
  return [...lines.sort(), ...(actors.length > actorsMax ? [`and those of ${actors.length - actorsMax} more actors`] : [])]
}
