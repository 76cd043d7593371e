/**
 * The local states of the actors. JavaScript cannot copy a running actor, but an actor is determined by its inputs. So a local state is a
 * list of inputs, and the step from it is computed once and remembered. A step from a state that no process is in replays that one actor.
 */

import { CodedError } from '../../base/errors.js'
import type { RejectionScope } from '../../sim/own-actor.js'
import type { Turn } from '../../sim/timeline.js'
import { ambientUse } from '../behaviour.js'
import { scenarioName, workersOf } from '../definition.js'
import type { Snapshot } from '../properties.js'
import type { SystemDefinition } from '../types.js'
import { type Effect, type Input, Process, type ProcessHost } from './process.js'

export interface Local {
  readonly id: number
  readonly name: string
  readonly snapshot: Snapshot | undefined
  /** The first step that led here. Absent before the actor starts. */
  readonly origin: LocalStep | undefined
  /** By input, and for a step that read the clock also by time. */
  readonly steps: Map<string, LocalStep>
}

export interface LocalStep {
  readonly from: Local
  readonly input: Input
  readonly now: number
  readonly effects: readonly Effect[]
  to: Local
}

export interface LocalOptions {
  readonly seed: string
  readonly turn: Turn
  /** Attributes unhandled rejections and real timers, clocks and randomness to the actor that caused them. */
  readonly rejectionScope?: RejectionScope | undefined
  /** See SystemHost.skip. */
  readonly skip?: readonly number[] | undefined
  /** Whether an actor's local states with equal stored and exposed values are one state. */
  readonly merge?: boolean
}

/** How many running processes are kept, to continue without a replay. */
const processesMax = 2_000
/** How many known steps a process repeats after it reached a known state by another way. */
const probeSteps = 3

export class Locals {
  readonly #host: ProcessHost
  readonly #options: LocalOptions
  readonly #closed = new AbortController()
  readonly #roots = new Map<string, Local>()
  readonly #merged = new Map<string, Local>()
  readonly #processes = new Map<Local, Process>()
  #running: Process | undefined
  #count = 0

  constructor(definition: SystemDefinition, options: LocalOptions) {
    const onTimer = (): void => this.#running?.refuse('started a real timer, which a simulation does not wait for')
    const onAmbient = (call: string): void => this.#running?.refuse(ambientUse(call))
    const enter =
      options.rejectionScope?.(this.#closed.signal, (error) => this.#running?.crash(error), onTimer, onAmbient) ?? ((run) => run())
    this.#host = { definition, workers: workersOf(definition), seed: options.seed, skip: options.skip, enter }
    this.#options = options
  }

  close(): void {
    this.#closed.abort()
  }

  /** The state of an actor that is not running. */
  root(name: string): Local {
    const root = this.#roots.get(name) ?? { id: this.#count++, name, snapshot: undefined, origin: undefined, steps: new Map() }
    this.#roots.set(name, root)
    return root
  }

  /** Throws 'NotDeterministic' if the actor does not repeat its earlier steps. */
  step(from: Local, input: Input, now: number): LocalStep | Promise<LocalStep> {
    const key =
      input.type === 'message' ? input.message.key : input.type === 'timer' ? `${input.id}` : `${input.incarnation} ${input.stored}`
    return from.steps.get(key) ?? from.steps.get(`@${now} ${key}`) ?? this.#compute(from, input, now, key)
  }

  async #compute(from: Local, input: Input, now: number, key: string): Promise<LocalStep> {
    const process = this.#processes.get(from) ?? (await this.replay(from))
    this.#processes.delete(from)
    const { effects, snapshot } = await this.#run(process, input, now, from.snapshot)
    const step: LocalStep = { from, input, now, effects, to: from }
    from.steps.set(process.readsTime ? `@${now} ${key}` : key, step)
    const rest = this.#options.merge && from.name !== scenarioName && !snapshot.isPartial ? process.signature() : undefined
    const signature = rest && `${from.name} ${rest} ${snapshot.text}`
    const known = signature && this.#merged.get(signature)
    step.to = known || { id: this.#count++, name: from.name, snapshot, origin: step, steps: new Map() }
    if (known) await this.#probe(process, known)
    else {
      if (signature) this.#merged.set(signature, step.to)
      this.#keep(step.to, process)
    }
    return step
  }

  #keep(local: Local, process: Process): void {
    this.#processes.set(local, process)
    if (this.#processes.size > processesMax) this.#processes.delete(this.#processes.keys().next().value as Local)
  }

  /** Runs an actor alone, up to this state. Throws 'NotDeterministic'. */
  async replay(local: Local): Promise<Process> {
    const steps: LocalStep[] = []
    for (let step = local.origin; step; step = step.from.origin) steps.push(step)
    const process = new Process(this.#host, local.name)
    for (const step of steps.reverse())
      if (!(await this.#repeats(process, step)))
        throw new CodedError(
          'NotDeterministic',
          `"${local.name}" acted differently on the same messages. Actors must not share state in module or closure variables, or use real time, randomness or I/O.`,
        )
    return process
  }

  /** Tests the promise of `completeState` on a process that should be equal to another. It finds many omissions, not all. */
  async #probe(process: Process, known: Local): Promise<void> {
    let local = known
    for (let i = 0; i < probeSteps && local.steps.size > 0; i++) {
      const steps = [...local.steps.values()]
      const step = steps[this.#count++ % steps.length] as LocalStep
      if (!(await this.#repeats(process, step)))
        throw new CodedError(
          'NotDeterministic',
          `"${known.name}" acted differently in two equal states. The system sets completeState, so store or expose every variable.`,
        )
      local = step.to
    }
    this.#keep(local, process)
  }

  async #repeats(process: Process, { from, input, now, effects, to }: LocalStep): Promise<boolean> {
    const again = await this.#run(process, input, now, to.snapshot ?? from.snapshot)
    return again.snapshot.text === to.snapshot?.text && textOf(again.effects) === textOf(effects)
  }

  async #run(process: Process, input: Input, now: number, previous: Snapshot | undefined): Promise<ReturnType<Process['finish']>> {
    this.#running = process
    process.feed(input, now)
    await new Promise<void>(this.#options.turn)
    const result = process.finish(previous)
    this.#running = undefined
    return result
  }
}

function textOf(effects: readonly Effect[]): string {
  const one = (effect: Effect): string =>
    effect.type === 'send' ? effect.message.key : effect.type === 'timer' ? `${effect.id}:${effect.ms}` : effect.type
  return effects.flatMap((effect) => (effect.type === 'log' ? [] : [one(effect)])).join('\n')
}
