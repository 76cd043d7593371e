/** A run of the model as a session of the stepper. Every step is a decision, and its candidates include the faults. */

import { CodedError } from '../../../base/errors.js'
import type { Deviation } from '../../../cluster/sim/schedule/strategy.js'
import type { EventSummary } from '../../../cluster/sim/stepper/event-summary.js'
import type { ActorState, Query } from '../../../cluster/sim/stepper/inspect.js'
import type { Session, Steppable } from '../../../cluster/sim/stepper/session.js'
import type { TraceRecord } from '../../../kernel/trace/event.js'
import { createTraceRecorder } from '../../../kernel/trace/recorder.js'
import { encodeValue, stateCharsMax } from '../../../kernel/trace/value.js'
import { presentationOf, role } from '../definition.js'
import type { SystemDefinition } from '../types.js'
import type { Choice } from './choices.js'
import { idsTo, Model, type ModelOptions, type Position, pathTo, withModel } from './model.js'
import { createPathRecorder } from './record.js'
import { continued } from './run-on.js'
import { follow, parseSchedule } from './runs.js'
import { runOf, verdictOf } from './single-run.js'
import { visibleOf } from './transition.js'
import { choiceView } from './view.js'

export function steppableModel(definition: SystemDefinition, options: ModelOptions, replay: (schedule: string) => string): Steppable {
  return {
    seed: options.seed,
    presentation: presentationOf(definition),
    replay,
    parse: (schedule) =>
      withModel(definition, options, async (model) => {
        const [, ...path] = pathTo(await follow(model, await model.start(), parseSchedule(schedule), false))
        const script: Deviation[] = []
        for (const [step, { previous, choice }] of path.entries()) {
          const index = (await offersOf(model, previous as Position)).findIndex((offer) => offer.choice.id === choice?.id)
          if (index !== 0) script.push([step, Math.max(0, index)])
        }
        return script
      }),
    async begin(script) {
      const model = new Model(definition, options)
      const session = new ModelSession(model, new Map(script))
      await session.moveTo(await model.start())
      return session
    },
  }
}

interface Offer {
  readonly choice: Choice
  readonly text: string
}

/** The choices, followed by the crashes in the middle of each. */
async function offersOf(model: Model, position: Position): Promise<Offer[]> {
  const { choices, world } = position
  const offers = choices.map((choice) => ({ choice, text: choiceView(choice, world).text }))
  for (const whole of world.budget.crashes > 0 ? choices : []) {
    const next = await model.take(position, whole)
    for (const choice of model.interruptions(next)) offers.push({ choice, text: choiceView(choice, world, visibleOf(next.step)).text })
  }
  return offers
}

class ModelSession implements Session {
  readonly records: TraceRecord[] = []
  readonly recordedAt: number[] = []
  readonly #model: Model
  readonly #script: ReadonlyMap<number, number>
  readonly #record: (position: Position) => void
  #position!: Position
  #offers: readonly Offer[] = []
  /** The length of the last replay. */
  #replayedSteps = 0

  constructor(model: Model, script: ReadonlyMap<number, number>) {
    this.#model = model
    this.#record = createPathRecorder(
      model.definition,
      createTraceRecorder((record) => {
        this.records.push(record)
        this.recordedAt.push(this.events)
      }),
    )
    this.#script = script
  }

  get events(): number {
    return this.#position.steps
  }

  get decision(): number {
    return this.#position.steps
  }

  get at(): number {
    return this.#position.world.now
  }

  async moveTo(position: Position): Promise<void> {
    this.#position = await this.#judged(position)
    this.#record(position)
    this.#offers = await offersOf(this.#model, this.#position)
  }

  /**
   * Gives a run that has passed so far the outcome of its replay. If a late timer decides that outcome, the run goes on up to there. The
   * replay has its own model, because listing the offers adds evidence of steps that were never taken.
   */
  async #judged(position: Position): Promise<Position> {
    const { verdict, beyond, steps } = position
    if (verdict?.outcome !== 'passed') return position
    // A schedule can go on after the run has passed. Its script then has an entry for that step.
    if (beyond && (this.#script.has(steps) || steps < this.#replayedSteps)) return continued(position)
    const { definition, options } = this.#model
    const order = { seed: options.seed, schedule: idsTo(position).join(',') }
    return withModel(definition, options, async (model) => {
      const { position: end, leftTimers } = await runOf(model, order)
      this.#replayedSteps = end.steps
      if (beyond && end.steps > steps) return continued(position)
      return { ...position, verdict: verdictOf(model, end, leftTimers) }
    })
  }

  list(): EventSummary[] {
    return this.#offers.map(({ choice: { type, actor = '', at, cost, cut }, text }, number) => {
      const kind = cost || cut ? 'other' : type === 'deliver' ? 'message' : type === 'timer' ? 'timer' : 'other'
      return { number, type: kind, actor, at, text }
    })
  }

  over(): ReturnType<Session['over']> {
    const { verdict } = this.#position
    return verdict && { outcome: verdict.outcome, message: verdict.message }
  }

  schedule(): string {
    return idsTo(this.#position).join(',')
  }

  async step(choice?: number): Promise<boolean> {
    return (await this.#take(choice)) !== undefined
  }

  async run(stop: (label: string) => boolean): Promise<boolean> {
    for (let text = await this.#take(); text !== undefined; text = await this.#take()) if (stop(text)) return true
    return false
  }

  async #take(index = this.#script.get(this.events) ?? 0): Promise<string | undefined> {
    const offer = this.#offers[index] ?? this.#offers[0]
    if (offer) await this.moveTo(await this.#model.take(this.#position, offer.choice))
    return offer?.text
  }

  actors(): string[] {
    return this.#position.world.slots.flatMap(({ name, local }) => (local ? [name] : []))
  }

  async state(name: string): Promise<ActorState> {
    const { slots, network } = this.#position.world
    const slot = slots.find((one) => one.name === name)
    if (!slot) throw new CodedError('NoSuchActor', `Unknown actor "${name}"; the actors are: ${slots.map((one) => one.name).join(', ')}`)
    const waitingFor: Record<string, number> = {}
    for (const { type, from, to } of [...network.map(({ message }) => message), ...slots.flatMap(({ serving }) => serving)])
      if (type === 'call' && from === name) waitingFor[to] = (waitingFor[to] ?? 0) + 1
    return {
      name,
      role,
      incarnation: slot.incarnation,
      mailbox: network.filter(({ message }) => message.to === name).length,
      handled: this.records.filter(({ actor, kind }) => actor === name && kind === 'received').length,
      waitingFor,
      longWaits: [],
      deadLetters: {},
      next: this.list().filter(({ actor }) => actor === name),
      shows: JSON.parse(encodeValue(slot.snapshot.values, stateCharsMax)),
    }
  }

  async query<T>({ what }: Query<T>): Promise<T> {
    throw new CodedError('NoSuchObject', `Cannot ${what}: this system has no API server. Use "state ACTOR".`)
  }

  async close(): Promise<void> {
    this.#model.close()
  }
}
