/** A user's system as a transition system: the first state, the choices in each state, and the verdict of a state that ends a run. */

import { afterRest, decideConvergence, type Rest, undecided } from '../convergence.js'
import { scenarioName, supervisorSpec, workersOf } from '../definition.js'
import { snapshotOf } from '../properties.js'
import type { States, SystemDefinition } from '../types.js'
import type { Awaitable } from './awaitable.js'
import { type Choice, choicesOf, interrupted, type Limits, limitsOf } from './choices.js'
import { Evidence } from './evidence.js'
import { type LocalOptions, type LocalStep, Locals } from './local.js'
import { type Budget, faultKinds, type Verdict } from './protocol.js'
import { Supervision } from './supervision.js'
import { type ModelEvent, type Rules, Transition, visibleOf } from './transition.js'
import { copyWorld, type Draft, type Slot, timersOf, type World } from './world.js'

/** A state, and the way that led to it. */
export interface Position {
  readonly world: World
  readonly previous: Position | undefined
  /** Absent in the first state. */
  readonly choice: Choice | undefined
  readonly steps: number
  readonly events: readonly ModelEvent[]
  /** See Transition. */
  readonly step: LocalStep | undefined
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
  /** Once this is true, a random search starts no further run, and a failure is not shrunk further. */
  readonly isOutOfTime?: (() => boolean) | undefined
  /** Shrinking a failure stops after about this many steps. The search for its point of no return gets at most half as many. */
  readonly shrinkWorkMax?: number | undefined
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
  readonly limits: Limits
  readonly locals: Locals
  readonly #rules: Rules
  readonly #names: readonly string[]

  constructor(definition: SystemDefinition, options: ModelOptions) {
    const names = [...workersOf(definition).keys()]
    const { faults = {} } = definition
    const tree = supervisorSpec('root', definition.root, { entry: '', config: undefined })
    this.definition = definition
    this.options = options
    this.budget = Object.fromEntries(faultKinds.map((kind) => [kind, faults[kind] ?? 0])) as Budget
    this.evidence = options.evidence ?? new Evidence(definition)
    this.#names = names
    this.limits = limitsOf(names, faults)
    this.locals = new Locals(definition, options)
    const indexes = new Map([...names, scenarioName].map((name, index) => [name, index]))
    this.#rules = {
      definition,
      supervision: new Supervision(tree),
      indexes,
      locals: this.locals,
      evidence: this.evidence,
      seed: options.seed,
      longestMs: this.limits.longestMs,
    }
  }

  close(): void {
    this.locals.close()
  }

  /** Starts the actors in order, and then the scenario. */
  async start(budget: Budget = this.budget): Promise<Position> {
    const names = [...this.#names, scenarioName]
    const transition = new Transition(this.#rules, firstWorld(names, budget, this.locals))
    for (const name of names) await transition.start(name)
    return this.#after(transition)
  }

  take(from: Position, choice: Choice): Awaitable<Position> {
    const transition = this.transition(from.world, choice)
    return transition instanceof Promise
      ? transition.then((done) => this.#after(done, from, choice))
      : this.#after(transition, from, choice)
  }

  /** The first half of take(), which neither lists choices nor checks properties. */
  transition(world: World, choice: Choice): Awaitable<Transition> {
    return new Transition(this.#rules, world).apply(choice)
  }

  /** The choices that would have ended the last step with a crash between two of its stores and sends. */
  interruptions({ choice, world, step }: Pick<Position, 'choice' | 'world' | 'step'>): Choice[] {
    if (!choice || choice.cut || world.budget.crashes === 0 || !this.limits.crashable.includes(choice.actor ?? '')) return []
    return visibleOf(step)
      .slice(1)
      .map((_, index) => interrupted(choice, index + 1))
  }

  /** A position without a past. It does not check the invariants. */
  positionAt(world: World, steps: number): Position {
    return this.#positionOf({ world, events: [], step: undefined }, steps, abortOf(world))
  }

  #after(transition: Transition, previous?: Position, choice?: Choice): Position {
    const broken = abortOf(transition.world) ?? this.#violation(transition.world, previous?.world)
    return this.#positionOf(transition, previous ? previous.steps + 1 : 0, broken, previous, choice)
  }

  #positionOf(
    { world, events, step }: Pick<Transition, 'world' | 'events' | 'step'>,
    steps: number,
    broken: Verdict | undefined,
    previous?: Position,
    choice?: Choice,
  ): Position {
    const choices = choicesOf(world, this.limits)
    for (const { cost } of choices) if (cost && cost !== 'partitions') this.evidence.possible.add(cost)
    const next = choices[0]
    const isAtRest = world.calmAt !== undefined && (!next || (next.type === 'timer' && next.at > world.now && isQuiet(world)))
    const rested = isAtRest && !broken ? this.#rest(world, steps) : { world, verdict: broken }
    const verdict = rested.verdict ?? stalled(world, next, steps)
    const beyond = verdict?.outcome === 'passed' ? next : undefined
    return {
      world: rested.world,
      previous,
      choice,
      steps,
      events,
      step,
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
    const observed = convergence === world.convergence ? world : Object.assign(copyWorld(world), { convergence })
    if (decision) return { world: observed, verdict: unchecked ?? (decision === 'held' ? passed : { outcome: 'failed', ...decision }) }
    return { world: observed, verdict: isLast ? inconclusive(undecided(convergence, rest, world.now)) : undefined }
  }
}

/** A quick test that a state is not at rest and has no verdict, unless from an invariant. Here, a message can arrive or a partition heal. */
export function plainlyGoesOn(world: World, steps: number): boolean {
  const { calmAt, rules, network, now } = world
  return (
    calmAt === undefined && steps < stepsMax && !abortOf(world) && rules.length === 0 && network[0] !== undefined && network[0].due <= now
  )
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

/** The verdict that a step has caused by itself. */
export const abortOf = ({ refused, failure }: World): Verdict | undefined => (refused ? inconclusive(refused) : failure)

const isQuiet = ({ network, slots }: World): boolean => network.length === 0 && slots.every(({ restart }) => !restart)

export function statesOf({ slots }: World): States {
  const states: Draft<States> = {}
  for (const { name, snapshot } of slots) if (name !== scenarioName) states[name] = snapshot.values
  return states
}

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

export const choicesTo = (position: Position): Choice[] =>
  pathTo(position)
    .map(({ choice }) => choice)
    .filter((choice) => choice !== undefined)

export const idsTo = (position: Position): string[] => choicesTo(position).map(({ id }) => id)
