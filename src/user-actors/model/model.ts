/** A user's system as a transition system: the first state, the choices in each state, and the verdict of a state that ends a run. */

import { afterRest, decideConvergence, type Rest, undecided } from '../convergence.js'
import { scenarioName, supervisorSpec, workersOf } from '../definition.js'
import { snapshotOf } from '../properties.js'
import type { States, SystemDefinition } from '../types.js'
import { type Choice, choicesOf, interrupted, type Limits, sidesOf } from './choices.js'
import { Evidence, longestMsDefault } from './evidence.js'
import { type LocalOptions, Locals } from './local.js'
import type { Effect } from './process.js'
import { type Budget, faultKinds, type Verdict } from './protocol.js'
import { type ModelEvent, type Rules, Transition } from './transition.js'
import { type Slot, timersOf, type World } from './world.js'

/** A state, and the way that led to it. */
export interface Position {
  readonly world: World
  readonly previous: Position | undefined
  /** Absent in the first state. */
  readonly choice: Choice | undefined
  readonly steps: number
  readonly events: readonly ModelEvent[]
  /** See Transition. */
  readonly visible: readonly Effect[]
  readonly isLocal: boolean
  /** Whether the faults have ended, and nothing more happens until time passes. */
  readonly isAtRest: boolean
  /** Empty if there is a verdict. */
  readonly choices: readonly Choice[]
  readonly verdict: Verdict | undefined
  /** The next timer of a run that has passed. See run-on.ts. */
  readonly beyond: Choice | undefined
}

export interface ModelOptions extends LocalOptions {
  readonly signal?: AbortSignal | undefined
  /** Collects the measurements of several models. */
  readonly evidence?: Evidence | undefined
}

export const stepsMax = 10_000
/** `eventually` is decided at the first rest after this many steps, so that the run ends before `stepsMax`. */
const lastRestSteps = 9_500
/** How long properties that hold wait for timers that `faults.optional` excuses. */
const optionalTimerSteps = 2_000

export class Model {
  readonly definition: SystemDefinition
  readonly options: ModelOptions
  readonly budget: Budget
  readonly evidence: Evidence
  readonly #rules: Rules
  readonly #limits: Limits
  readonly #names: readonly string[]

  constructor(definition: SystemDefinition, options: ModelOptions) {
    const names = [...workersOf(definition).keys()]
    const { faults = {} } = definition
    const { longestMs = longestMsDefault, crashable = names } = faults
    const tree = supervisorSpec('root', definition.root, { entry: '', config: undefined })
    this.definition = definition
    this.options = options
    this.budget = Object.fromEntries(faultKinds.map((kind) => [kind, faults[kind] ?? 0])) as Budget
    this.evidence = options.evidence ?? new Evidence(definition)
    this.#names = names
    this.#limits = { longestMs, crashable, sides: this.budget.partitions > 0 ? sidesOf(names) : [] }
    this.#rules = { definition, tree, locals: new Locals(definition, options), evidence: this.evidence, seed: options.seed, longestMs }
  }

  close(): void {
    this.#rules.locals.close()
  }

  /** Starts the actors in order, and then the scenario. */
  async start(budget: Budget = this.budget): Promise<Position> {
    const names = [...this.#names, scenarioName]
    const transition = new Transition(this.#rules, firstWorld(names, budget, this.#rules.locals))
    for (const name of names) await transition.start(name)
    return this.#positionOf(transition, undefined, undefined)
  }

  async take(from: Position, choice: Choice): Promise<Position> {
    const transition = new Transition(this.#rules, from.world)
    await transition.apply(choice)
    return this.#positionOf(transition, from, choice)
  }

  /** The choices that would have ended the last step with a crash between two of its stores and sends. */
  interruptions({ choice, world, visible }: Position): Choice[] {
    if (!choice || choice.cut || world.budget.crashes === 0 || !this.#limits.crashable.includes(choice.actor ?? '')) return []
    return visible.slice(1).map((_, index) => interrupted(choice, index + 1))
  }

  #positionOf({ world, events, visible, isLocal }: Transition, previous: Position | undefined, choice: Choice | undefined): Position {
    const steps = previous ? previous.steps + 1 : 0
    const choices = choicesOf(world, this.#limits)
    for (const { cost } of choices) if (cost && cost !== 'partitions') this.evidence.possible.add(cost)
    const [next] = choices
    const isAtRest = world.calmAt !== undefined && (!next || (next.type === 'timer' && next.at > world.now && isQuiet(world)))
    const broken = world.refused ? inconclusive(world.refused) : (world.failure ?? this.#violation(world, previous?.world))
    const rested = isAtRest && !broken ? this.#rest(world, steps) : { world, verdict: broken }
    const verdict = rested.verdict ?? stalled(world, next, steps)
    const beyond = verdict?.outcome === 'passed' ? next : undefined
    return {
      world: rested.world,
      previous,
      choice,
      steps,
      events,
      visible,
      isLocal,
      isAtRest,
      choices: verdict ? [] : choices,
      verdict,
      beyond,
    }
  }

  #violation(world: World, before: World | undefined): Verdict | undefined {
    if (this.evidence.properties.isEmpty || before?.slots.every(({ snapshot }, i) => snapshot === world.slots[i]?.snapshot))
      return undefined
    const broken = this.evidence.properties.broken(statesOf(world))
    return broken && { outcome: 'failed', ...broken }
  }

  #rest(world: World, steps: number): Pick<Position, 'world' | 'verdict'> {
    const unchecked = world.unchecked.length > 0 ? inconclusive(world.unchecked.join('; ')) : undefined
    if (!world.convergence) return { world, verdict: unchecked ?? passed }
    const rest: Rest = { unmet: this.evidence.properties.unmetEventually(statesOf(world)), timers: timersOf(world), steps }
    const convergence = afterRest(world.convergence, rest, world.now)
    const isLast = steps >= lastRestSteps
    const isExcused =
      !rest.unmet && convergence.lapses === 0 && steps >= optionalTimerSteps && this.definition.faults?.optional?.includes('timers')
    const decision = isExcused ? 'held' : decideConvergence(convergence, rest, isLast)
    const observed = { ...world, convergence }
    if (decision) return { world: observed, verdict: unchecked ?? (decision === 'held' ? passed : { outcome: 'failed', ...decision }) }
    return { world: observed, verdict: isLast ? inconclusive(undecided(convergence, rest, world.now)) : undefined }
  }
}

/** The verdict of a run that cannot go on. */
function stalled({ calmAt, now, unchecked }: World, next: Choice | undefined, steps: number): Verdict | undefined {
  if (calmAt === undefined && (!next || next.cost))
    return unchecked.length > 0
      ? inconclusive(unchecked.join('; '))
      : { outcome: 'failed', property: scenarioName, message: 'The scenario is still waiting, and no message or timer is left' }
  if (steps < stepsMax) return undefined
  return inconclusive(`The run did not end within ${stepsMax} steps, at ${now} ms. A loop of messages needs a sleep to let time pass.`)
}

/** Runs `use` with a model of the system, and closes the model. */
export async function withModel<T>(definition: SystemDefinition, options: ModelOptions, use: (model: Model) => Promise<T>): Promise<T> {
  const model = new Model(definition, options)
  try {
    return await use(model)
  } finally {
    model.close()
  }
}

const passed: Verdict = { outcome: 'passed', property: '', message: '' }
const inconclusive = (message: string): Verdict => ({ outcome: 'inconclusive', property: '', message })

const isQuiet = ({ network, slots }: World): boolean => network.length === 0 && slots.every(({ restart }) => !restart)

const statesOf = ({ slots }: World): States => Object.fromEntries(slots.slice(0, -1).map(({ name, snapshot }) => [name, snapshot.values]))

function firstWorld(names: readonly string[], budget: Budget, locals: Locals): World {
  const empty = {
    incarnation: 0,
    stored: undefined,
    timers: [],
    serving: [],
    monitors: [],
    restart: undefined,
  }
  return {
    now: 0,
    slots: names.map((name): Slot => ({ ...empty, name, snapshot: snapshotOf(undefined), local: locals.root(name) })),
    network: [],
    sent: 0,
    budget,
    partition: undefined,
    rules: [],
    restarts: [],
    returned: undefined,
    fired: [],
    convergence: undefined,
    refused: undefined,
    calmAt: undefined,
    failure: undefined,
    crashes: [],
    warnings: [],
    unchecked: [],
    asked: [],
  }
}

/** The positions from the first to this one. */
export function pathTo(position: Position): Position[] {
  const path: Position[] = []
  for (let one: Position | undefined = position; one; one = one.previous) path.push(one)
  return path.reverse()
}

export const choicesTo = (position: Position): Choice[] => pathTo(position).flatMap(({ choice }) => choice ?? [])

export const idsTo = (position: Position): string[] => choicesTo(position).map(({ id }) => id)
