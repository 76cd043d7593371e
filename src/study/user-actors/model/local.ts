/**
 * The local states of the actors. JavaScript cannot copy a running actor, but an actor is determined by its inputs. So a local state is a
 * list of inputs, and the step from it is computed once and remembered. A step from a state that no process is in replays that one actor.
 */

import { CodedError } from '../../../base/errors.js'
import type { Enter, RejectionScope } from '../../../cluster/sim/own-actor.js'
import type { Turn } from '../../../cluster/sim/timeline.js'
import { ambientUse } from '../behaviour.js'
import { scenarioName, workersOf } from '../definition.js'
import { type Snapshot, snapshotOf } from '../properties.js'
import type { SystemDefinition } from '../types.js'
import type { Awaitable } from './awaitable.js'
import { cached } from './cached.js'
import { type Effect, type Input, Process, type ProcessHost } from './process.js'

export interface Local {
  readonly id: number
  readonly name: string
  readonly snapshot: Snapshot | undefined
  /** The first step that led here. Absent before the actor starts. */
  readonly origin: LocalStep | undefined
  /** The first step from here. In a random run it is usually the only one, so it needs no key. */
  first: LocalStep | undefined
  /** By input, and for a step that read the clock also by time. See stepsOf(). */
  steps: Map<string, LocalStep> | undefined
  /** A process that is in this state. */
  kept: Kept | undefined
}

/** Emptied when too many processes are kept. */
interface Kept {
  process: Process | undefined
}

export interface LocalStep {
  readonly from: Local
  readonly input: Input
  readonly now: number
  readonly effects: readonly Effect[]
  readonly readsTime: boolean
  to: Local
}

export interface StepWatch {
  /** Called before each step, with the set in which the watch keeps that process's unsettled promises. */
  begin(unsettled: Set<number>): void
  /** True only if the step cannot have queued a callback. */
  isIdle(): boolean
}

/** Without a watch, each step waits for a turn. */
export type ModelScope = (...args: Parameters<RejectionScope>) => Enter & { readonly watch?: StepWatch }

export interface LocalOptions {
  readonly seed: string
  readonly turn: Turn
  /** Attributes unhandled rejections and real timers, clocks and randomness to the actor that caused them. */
  readonly rejectionScope?: ModelScope | undefined
  /** See SystemHost.skip. */
  readonly skip?: readonly number[] | undefined
  /** Whether an actor's local states with equal stored and exposed values are one state. */
  readonly merge?: boolean
}

const realTimerUse =
  "started a real timer, which a simulation does not wait for. Instead of setTimeout() and setInterval(), use the context's after(ms, run), every(ms, run) or sleep(ms)"

/** How many running processes are kept, to continue without a replay. */
const processesMax = 2_000
/** How many known steps a process repeats after it reached a known state by another way. */
const probeSteps = 3
/** One of this many steps takes a turn that it does not need, for aborts and the grader's watchdog. */
const stepsPerTurn = 64

export class Locals {
  readonly #host: ProcessHost
  readonly #options: LocalOptions
  readonly #closed = new AbortController()
  readonly #roots = new Map<string, Local>()
  readonly #merged = new Map<string, Local>()
  readonly #whileDown = new Map<string, Map<string | undefined, Snapshot>>()
  /** Oldest first. */
  readonly #kept: Kept[] = []
  readonly #watch: StepWatch | undefined
  #stepsRun = 0
  #running: Process | undefined
  #count = 0
  #probes = 0

  constructor(definition: SystemDefinition, options: LocalOptions) {
    const onTimer = (): void => this.#running?.refuse(realTimerUse)
    const onAmbient = (call: string): void => this.#running?.refuse(ambientUse(call))
    const enter: ReturnType<ModelScope> =
      options.rejectionScope?.(this.#closed.signal, (error) => this.#running?.crash(error), onTimer, onAmbient) ?? ((run) => run())
    this.#host = { definition, workers: workersOf(definition), seed: options.seed, skip: options.skip, enter }
    this.#options = options
    this.#watch = enter.watch
  }

  close(): void {
    // The default reason is an error, whose stack trace takes as long as several steps.
    this.#closed.abort('closed')
  }

  /** The state of an actor that is not running. */
  root(name: string): Local {
    return cached(this.#roots, name, () => this.#create(name, undefined, undefined))
  }

  snapshotWhileDown(name: string, stored: string | undefined): Snapshot {
    return cached(
      cached(this.#whileDown, name, () => new Map()),
      stored,
      () => snapshotOf(stored),
    )
  }

  #create(name: string, snapshot: Snapshot | undefined, origin: LocalStep | undefined): Local {
    return { id: this.#count++, name, snapshot, origin, first: undefined, steps: undefined, kept: undefined }
  }

  /** Throws 'NotDeterministic' if the actor does not repeat its earlier steps. */
  step(from: Local, input: Input, now: number): Awaitable<LocalStep> {
    const known = from.first && (stepsOf(from).get(keyOf(input)) ?? stepsOf(from).get(keyOf(input, now)))
    if (known) return known
    if (from.kept?.process) return this.#compute(from.kept, from, input, now)
    return this.replay(from).then((process) => this.#compute(this.#keep(process), from, input, now))
  }

  #compute(kept: Kept, from: Local, input: Input, now: number): Awaitable<LocalStep> {
    const process = kept.process as Process
    from.kept = undefined
    return this.#run(process, input, now, from.snapshot, ({ effects, snapshot }) => {
      const step: LocalStep = { from, input, now, effects, readsTime: process.readsTime, to: from }
      from.first ??= step
      from.steps?.set(keyOfStep(step), step)
      const rest = this.#options.merge && from.name !== scenarioName && !snapshot.isPartial ? process.signature() : undefined
      const signature = rest && `${from.name} ${rest} ${snapshot.text}`
      const known = signature && this.#merged.get(signature)
      step.to = known || this.#create(from.name, snapshot, step)
      if (known) return this.#probe(kept, known).then(() => step)
      if (signature) this.#merged.set(signature, step.to)
      step.to.kept = kept
      return step
    })
  }

  #keep(process: Process): Kept {
    const kept = { process }
    if (this.#kept.push(kept) > processesMax) (this.#kept.shift() as Kept).process = undefined
    return kept
  }

  /** Runs an actor alone, up to this state. Throws 'NotDeterministic'. */
  async replay(local: Local): Promise<Process> {
    const steps: LocalStep[] = []
    for (let step = local.origin; step; step = step.from.origin) steps.push(step)
    const process = new Process(this.#host, local.name)
    for (const step of steps.reverse()) {
      const repeats = this.#repeats(process, step)
      if (repeats !== true && !(await repeats))
        throw new CodedError(
          'NotDeterministic',
          `"${local.name}" acted differently on the same messages. Actors must not share state in module or closure variables, or use real time, randomness or I/O.`,
        )
    }
    return process
  }

  /** Tests the promise of `completeState` on a process that should be equal to another. It finds many omissions, not all. */
  async #probe(kept: Kept, known: Local): Promise<void> {
    const process = kept.process as Process
    let local = known
    for (let i = 0; i < probeSteps && local.first; i++) {
      const steps = [...stepsOf(local).values()]
      const step = steps[(this.#count + this.#probes++) % steps.length] as LocalStep
      if (!(await this.#repeats(process, step)))
        throw new CodedError(
          'NotDeterministic',
          `"${known.name}" acted differently in two equal states. The system sets completeState, so store or expose every variable.`,
        )
      local = step.to
    }
    local.kept = kept
  }

  #repeats(process: Process, { from, input, now, effects, to }: LocalStep): Awaitable<boolean> {
    return this.#run(
      process,
      input,
      now,
      to.snapshot ?? from.snapshot,
      (again) => again.snapshot.equals(to.snapshot) && areSame(again.effects, effects),
    )
  }

  /** Passes the result of a step to `use`, once the callbacks that it queued have run. */
  #run<T>(
    process: Process,
    input: Input,
    now: number,
    previous: Snapshot | undefined,
    use: (result: ReturnType<Process['finish']>) => Awaitable<T>,
  ): Awaitable<T> {
    this.#watch?.begin(process.unsettled)
    this.#running = process
    process.feed(input, now)
    const finish = (): Awaitable<T> => {
      const result = process.finish(previous)
      this.#running = undefined
      return use(result)
    }
    const isDone = this.#watch?.isIdle() && ++this.#stepsRun % stepsPerTurn !== 0
    return isDone ? finish() : new Promise<void>(this.#options.turn).then(finish)
  }
}

function keyOf(input: Input, now?: number): string {
  const key = input.type === 'message' ? input.message.key : input.type === 'timer' ? `${input.id}` : `${input.incarnation} ${input.stored}`
  return now === undefined ? key : `@${now} ${key}`
}

const keyOfStep = ({ input, now, readsTime }: LocalStep): string => keyOf(input, readsTime ? now : undefined)

const stepsOf = (local: Local): Map<string, LocalStep> => (local.steps ??= new Map(local.first && [[keyOfStep(local.first), local.first]]))

/** Leaves out the effects that only a reader sees. */
export const withoutNotes = (effects: readonly Effect[]): Effect[] => effects.filter(({ type }) => type !== 'log' && type !== 'recorded')

function areSame(first: readonly Effect[], second: readonly Effect[]): boolean {
  const ones = withoutNotes(first)
  const others = withoutNotes(second)
  return ones.length === others.length && ones.every((one, i) => isSame(one, others[i] as Effect))
}

function isSame(one: Effect, other: Effect): boolean {
  if (one.type === 'send' && other.type === 'send') return one.message.equals(other.message)
  return one.type === 'timer' && other.type === 'timer' ? one.id === other.id && one.ms === other.ms : one.type === other.type
}
