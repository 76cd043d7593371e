/** Describes what each step of a run did, and weighs how useful the step is for understanding the failure. */
import { hidesDelays, scenarioName } from '../../definition.js'
import type { SystemDefinition } from '../../types.js'
import { type Choice, faultsIn } from '../choices.js'
import { isHiddenChoice } from '../hidden.js'
import { type Position, pathTo } from '../model.js'
import type { ChoiceView } from '../protocol.js'
import type { ModelEvent } from '../transition.js'
import { stepViews } from '../view.js'
import type { World } from '../world.js'
import { changesBetween, overlaps, type ValueChange } from './changes.js'
import { countsOf, Focus, routineChanges } from './focus.js'
import type { Read } from './reads.js'

export interface Step {
  /** The step's position in the run, starting at 1. */
  readonly number: number
  readonly choice: Choice
  readonly text: string
  /** The message's method, or else the type of the choice. */
  readonly kind: string
  /** Whether a fault began or ended. */
  readonly isFault: boolean
  /** Whether the step belongs to the system's `hiddenMethods`, and neither changed a value nor began or ended a fault. */
  readonly isHidden: boolean
  /** The changes to show. Changes of the values that the property read come first. */
  readonly changes: readonly ValueChange[]
  /** The changes that count for the step's weight. They include hidden values, but not ticks such as heartbeat counters. */
  readonly news: readonly ValueChange[]
  readonly events: readonly ModelEvent[]
  /** The positions in the linearizability history of the calls and returns that this step recorded. */
  readonly instants: readonly number[]
  readonly before: World
  readonly after: World
}

/** Whether a hidden message made its receiver stop, as a lab's grader does at the end of a run. That is not a fault. */
const isHiddenStop = (definition: SystemDefinition, choice: Choice, events: readonly ModelEvent[]): boolean =>
  isHiddenChoice(definition, choice) &&
  events.some((event) => event.type === 'ended' && event.actor === choice.actor && event.reason.type === 'shutdown')

/** Describes the faults that the step's choice does not name: faults that the scenario began or ended, and actors that went down. */
function sideEffects(definition: SystemDefinition, choice: Choice, events: readonly ModelEvent[], before: World, after: World): string[] {
  const isChosen = (actor: string): boolean =>
    actor === choice.actor && (choice.type === 'crash' || choice.cut !== undefined || isHiddenStop(definition, choice, events))
  const lifted = before.rules
    .filter(({ spec }) => spec.type !== 'delay' || !hidesDelays(definition))
    .filter((rule) => !after.rules.some(({ description }) => description === rule.description))
  return [
    ...after.asked.slice(before.asked.length),
    ...new Set(lifted.map(({ description }) => `end of ${description}`)),
    ...events.flatMap((event) => (event.type === 'ended' && !isChosen(event.actor) ? [`${event.actor} goes down`] : [])),
  ]
}

/** stepViews(), except that a step in which the scenario begins or ends a fault is not hidden, and names the fault. */
export function stepViewsWithFaults(definition: SystemDefinition, end: Position): ChoiceView[] {
  const path = pathTo(end)
  return stepViews(definition, end).map((view, index) => {
    const { choice, events, world } = path[index + 1] as Position & { readonly choice: Choice }
    const { isHidden, ...shown } = view
    const effects = isHidden ? sideEffects(definition, choice, events, (path[index] as Position).world, world) : []
    return effects.length > 0 ? { ...shown, text: [view.text, ...effects].join('; ') } : view
  })
}

const kindOf = ({ type, flight }: Choice): string => (flight ? `${type === 'drop' ? 'dropped ' : ''}${flight.message.method}` : type)

export function stepsOf(
  definition: SystemDefinition,
  end: Position,
  reads: readonly Read[],
): { readonly steps: Step[]; readonly focus: Focus } {
  const path = pathTo(end)
  const changed = path.slice(1).map(({ world }, index) => changesBetween((path[index] as Position).world, world))
  const actors = end.world.slots.map(({ name }) => name)
  const focus = new Focus(definition, reads, changed.flat(), actors)
  const steps = stepViews(definition, end).map(({ text, isHidden }, index): Step => {
    const changes = focus.sorted(changed[index] ?? [])
    const { world: before } = path[index] as Position
    const { world: after, events, choice, step } = path[index + 1] as Position & { readonly choice: Choice }
    const effects = sideEffects(definition, choice, events, before, after)
    return {
      number: index + 1,
      text: [text, ...effects].join('; '),
      kind: isHidden ? scenarioName : kindOf(choice),
      isFault: faultsIn(choice) > 0 || effects.length > 0 || choice.type === 'heal' || choice.type === 'restart',
      isHidden: isHidden === true && effects.length === 0 && (changes.length === 0 || isHiddenStop(definition, choice, events)),
      news: changes.filter((change) => !focus.isTick(change)),
      instants: step?.effects.flatMap((effect) => (effect.type === 'recorded' ? [effect.instant] : [])) ?? [],
      changes: focus.shown(changes),
      ...{ choice, events, before, after },
    }
  })
  return { steps, focus }
}

const weights = { fault: 100, lastWrite: 50, readChange: 10, lateMessage: 8, scenario: 3, change: 2, message: 0.2 }
/** The share of a step's weight that goes to the step that sent its message. */
const causeShare = 0.1
/** A message that is delivered at least this often is routine, like a heartbeat. */
const routineMessages = 4

/** Returns a weight for each step. The rarer its changes or its message are, the more a step weighs. Routine steps weigh 0. */
export function weigh(steps: readonly Step[], focus: Focus): number[] {
  const choices = countsOf(steps.map(({ choice }) => choice.id))
  const lastWrites = new Set(focus.reads.map((read) => steps.findLast(({ news }) => news.some(({ path }) => overlaps(read.path, path)))))
  const byRarity = (weight: number, count = 1, countMax = Number.POSITIVE_INFINITY): number => (count < countMax ? weight / count : 0)
  const ofChange = (change: ValueChange): number =>
    byRarity(focus.isRead(change) ? weights.readChange : weights.change, focus.countOf(change), routineChanges)
  function ofChoice({ id, flight }: Choice): number {
    if (!flight) return 0
    if (flight.late || flight.isCopy) return weights.lateMessage
    if (flight.message.from === scenarioName || flight.message.to === scenarioName) return byRarity(weights.scenario, choices.get(id))
    return byRarity(weights.message, choices.get(id), routineMessages)
  }
  // Many drops act as a partition. They would crowd out the steps that changed something.
  const drops = steps.filter(({ choice }) => choice.type === 'drop').length
  const ofFault = ({ type }: Choice): number => (type === 'drop' && drops >= routineMessages ? weights.change / drops : weights.fault)
  const ofStep = (step: Step): number => {
    if (step.isFault) return ofFault(step.choice)
    return lastWrites.has(step) ? weights.lastWrite : Math.max(ofChoice(step.choice), ...step.news.map(ofChange))
  }
  const ofMessages = new Map<number, number>()
  const weighed = steps.toReversed().map((step) => {
    const caused = step.events.map((event) => (event.type === 'sent' ? causeShare * (ofMessages.get(event.serial) ?? 0) : 0))
    const weight = Math.max(ofStep(step), ...caused)
    if (step.choice.flight) ofMessages.set(step.choice.flight.serial, Math.min(weight, weights.readChange))
    return weight
  })
  return weighed.reverse()
}
