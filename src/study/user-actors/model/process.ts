/**
 * One running incarnation of a user's actor or scenario. It has no link to any other: it takes one input at a time and lists its effects.
 * The same inputs therefore give the same effects, which local.ts relies on.
 */

import type { Clock, Timer } from '../../../base/clock.js'
import { CodedError, fromWire, messageOf, toWire, type WireError } from '../../../base/errors.js'
import { limits } from '../../../base/limits.js'
import { createLogger, type LogRecord } from '../../../base/log.js'
import type { Topic } from '../../../base/obligations.js'
import { programmingErrorOf } from '../../../base/programming-error.js'
import { createRandom, type Random } from '../../../base/random.js'
import type { Enter } from '../../../cluster/sim/own-actor.js'
import { epochMs } from '../../../cluster/sim/timeline.js'
import type { Instance, Received } from '../../../kernel/behaviour.js'
import type { MonitorEvent } from '../../../kernel/context.js'
import type { FaultSpec } from '../../../kernel/faults.js'
import type { ExitReason } from '../../../kernel/host.js'
import type { Protocol } from '../../../kernel/protocol.js'
import { startWorker, type WorkerContext } from '../behaviour.js'
import { hidesDelays, role, scenarioName } from '../definition.js'
import { faultNumberOf } from '../faults.js'
import { NotLinearizable } from '../operations.js'
import { type Snapshot, snapshotOf } from '../properties.js'
import { createProgress, playScenario } from '../scenario.js'
import type { SystemDefinition, WorkerDefinition } from '../types.js'
import { cached } from './cached.js'
import { isOption, Message, optionOf } from './message.js'
import { actorsNamedBy } from './named-actors.js'
import { ownSites } from './own-timers.js'
import type { Verdict } from './protocol.js'

export type Input =
  | { readonly type: 'start'; readonly incarnation: number; readonly stored: string | undefined }
  | { readonly type: 'message'; readonly message: Message }
  | { readonly type: 'timer'; readonly id: number }

export type Effect =
  | { readonly type: 'send'; readonly message: Message }
  | { readonly type: 'store'; readonly stored: string }
  // `site` stands for the code that set the timer.
  | { readonly type: 'timer'; readonly id: number; readonly ms: number; readonly site: string }
  | { readonly type: 'cancel'; readonly id: number }
  | { readonly type: 'monitor'; readonly name: string; readonly id: number }
  | { readonly type: 'exit'; readonly reason: ExitReason }
  | { readonly type: 'log'; readonly record: Omit<LogRecord, 'at'> }
  | { readonly type: 'warning' | 'unchecked' | 'refused'; readonly text: string }
  | ScenarioEffect

export type ScenarioEffect =
  | { readonly type: 'asked'; readonly text: string }
  | { readonly type: 'recorded'; readonly instant: number }
  | { readonly type: 'offer'; readonly options: readonly Message[]; readonly withinMs: number }
  | { readonly type: 'kill' | 'restart'; readonly name: string }
  | { readonly type: 'fault'; readonly name: string; readonly spec: FaultSpec; readonly description: string }
  | { readonly type: 'heal'; readonly name: string; readonly id: string }
  | { readonly type: 'returned'; readonly value: unknown; readonly hasHistory: boolean }
  | { readonly type: 'failed'; readonly verdict: Verdict }

export interface ProcessHost {
  readonly definition: SystemDefinition
  readonly workers: ReadonlyMap<string, WorkerDefinition>
  readonly seed: string
  readonly skip: readonly number[] | undefined
  readonly enter: Enter
}

/** A process is never told to stop. It just gets no more input. */
const { signal } = new AbortController()

/** More effects in one step mean a loop that never waits. */
const effectsMax = 10_000
/** The effects that such a loop could repeat until the memory is full. */
const limitedEffects: readonly Effect['type'][] = ['send', 'store', 'timer', 'log']

export class Process {
  /** Whether the last input read the clock. If not, its effects are the same at any time. */
  readsTime = false
  /** See StepWatch. */
  readonly unsettled = new Set<number>()
  readonly #host: ProcessHost
  readonly #name: string
  #incarnation = 0
  #stored: string | undefined
  #effects: Effect[] = []
  #now = 0
  #exited = false
  #instance: Instance<Protocol> | undefined
  #exposed: (() => object) | undefined
  /** Requests that arrived before the actor's function returned. */
  readonly #early: Message[] = []
  readonly #timers = new Map<number, { readonly run: () => void; readonly ms: number; readonly site: string }>()
  readonly #calls = new Map<number, (message: Message) => void>()
  readonly #monitors: (((event: MonitorEvent) => void) | undefined)[] = []
  #callCount = 0
  #draws = 0
  /** The number of handlers that are waiting at an `await`. */
  #suspended = 0

  constructor(host: ProcessHost, name: string) {
    this.#host = host
    this.#name = name
  }

  /** Starts handling an input. The caller lets promise callbacks run, and then calls finish(). */
  feed(input: Input, now: number): void {
    this.#now = now
    this.readsTime = false
    this.#effects = []
    try {
      if (input.type === 'start') this.#start(input.incarnation, input.stored)
      else if (input.type === 'message') this.#receive(input.message)
      else {
        const timer = this.#timers.get(input.id)
        this.#timers.delete(input.id)
        timer?.run()
      }
    } catch (error) {
      this.crash(error)
    }
  }

  finish(previous: Snapshot | undefined): { readonly effects: readonly Effect[]; readonly snapshot: Snapshot } {
    try {
      return { effects: this.#effects, snapshot: snapshotOf(this.#stored, this.#exited ? undefined : this.#exposed, previous) }
    } catch (error) {
      this.crash(new TypeError(`expose(): ${messageOf(error)}`, { cause: error }))
      return { effects: this.#effects, snapshot: snapshotOf(this.#stored) }
    }
  }

  /** What the process remembers besides its state, or undefined if a suspended handler holds more. */
  signature(): string | undefined {
    if (!this.#instance || this.#suspended > 0 || this.#calls.size > 0 || this.#exited) return undefined
    const timers = [...this.#timers].map(([id, { ms, site }]) => `${id}:${ms}:${site}`).sort()
    return `${this.#incarnation} ${this.#callCount} ${this.#draws} ${timers} ${this.#monitors.map(Boolean)}`
  }

  crash(error: unknown): void {
    const message = messageOf(error)
    const programmingError = programmingErrorOf(error)
    const broken =
      error instanceof NotLinearizable ? { property: 'linearizable', operations: error.operations } : { property: scenarioName }
    const actors = actorsNamedBy(error)
    if (this.#name === scenarioName)
      this.emit({ type: 'failed', verdict: { outcome: 'failed', ...broken, message, ...(actors && { actors }) } })
    else this.emit({ type: 'exit', reason: { type: 'crashed', message, ...(programmingError && { programmingError }) } })
  }

  /** Ends the run as inconclusive, because the code did what the model cannot control. */
  refuse(action: string): void {
    this.emit({ type: 'refused', text: `${this.#name === scenarioName ? 'The scenario' : `Actor "${this.#name}"`} ${action}` })
  }

  emit(effect: Effect): void {
    if (this.#exited) return
    if (this.#effects.length >= effectsMax && limitedEffects.includes(effect.type))
      throw new RangeError(
        `More than ${effectsMax} messages, writes, timers and log lines in one step. Does a handler have an endless loop?`,
      )
    this.#effects.push(effect)
    this.#exited = effect.type === 'exit' || effect.type === 'failed'
  }

  #start(incarnation: number, stored: string | undefined): void {
    this.#incarnation = incarnation
    this.#stored = stored
    if (this.#name === scenarioName) return this.#startScenario()
    const file = {
      read: () => this.#stored,
      write: (json: string) => {
        if (this.#exited || json === this.#stored) return
        this.#stored = json
        this.emit({ type: 'store', stored: json })
      },
    }
    const onExpose = (read: () => object): void => void (this.#exposed = () => this.#host.enter(read))
    startWorker(this.#context(), this.#host.workers, { file, enter: this.#host.enter, onExpose }, this.#host.definition.hiddenMethods)
      .then((instance) => {
        this.#instance = instance
        for (const message of this.#early.splice(0)) this.#receive(message)
      })
      .catch((error) => this.crash(error))
  }

  #startScenario(): void {
    const { definition, seed, skip, enter } = this.#host
    const progress = createProgress()
    let hasHistory = true
    const host = {
      seed,
      skip,
      supervisor: {
        kill: async (name: string) => this.emit({ type: 'kill', name }),
        restart: async (name: string) => this.emit({ type: 'restart', name }),
      },
      faults: {
        fault: async (name: string, spec: FaultSpec) =>
          this.emit({
            type: 'fault',
            name,
            spec,
            description: progress.faults.injected.get(faultNumberOf(spec.id))?.description ?? spec.type,
          }),
        heal: async (name: string, id: string) => {
          this.emit({ type: 'heal', name, id })
          return 0
        },
        onFaultHit: () => ({ cancel() {} }),
      },
      choose: (options: readonly string[], withinMs: number) => this.#choose(options, withinMs),
      recordFault() {},
      onFault: (text: string, method: string) => {
        if (method !== 'delay' || !hidesDelays(definition)) this.emit({ type: 'asked', text })
      },
      onInstant: (instant: number) => this.emit({ type: 'recorded', instant }),
      warn: (text: string) => this.emit({ type: 'warning', text }),
      // Faults can fail every operation of one run, so only the whole search needs a history.
      onUnchecked: (text: string, topic?: Topic) =>
        topic?.kind === 'history' ? void (hasHistory = false) : this.emit({ type: 'unchecked', text }),
    }
    enter(() => playScenario(definition, this.#context(), host, progress)).then(
      (value) => this.emit({ type: 'returned', value, hasHistory }),
      (error) => this.crash(error),
    )
  }

  #receive(message: Message): void {
    const { type, from, method, id, incarnation } = message
    if (this.#exited) return
    if (type === 'result' || type === 'failure' || isOption(message)) return this.#calls.get(id)?.(message)
    if (type === 'monitor') return this.#monitors[id]?.({ type: method as 'up' | 'down', address: { role, name: from, incarnation } })
    if (!this.#instance) {
      this.#early.push(message)
      return
    }
    const received = { from: { role, name: from, incarnation } } as Received
    if (type === 'cast') return this.#instance.casts?.[method]?.(message.payload, received)
    const reply = (as: 'result' | 'failure', value: unknown): void =>
      this.emit({ type: 'send', message: new Message({ type: as, from: this.#name, to: from, method, id, incarnation }, value) })
    const failed = (error: unknown): void => {
      const { stack: _, ...wire } = toWire(error)
      reply('failure', wire)
      if (!(error instanceof CodedError)) this.crash(error)
    }
    try {
      const result = this.#instance.calls?.[method]?.(message.payload, received)
      if (result instanceof Promise) this.#track(result.then((value) => reply('result', value), failed))
      else reply('result', result)
    } catch (error) {
      failed(error)
    }
  }

  #track(work: Promise<unknown>, label?: string): void {
    this.#suspended++
    work.then(
      () => this.#suspended--,
      (cause) => this.crash(label === undefined ? cause : new Error(`${label}: ${messageOf(cause)}`, { cause })),
    )
  }

  #context(): WorkerContext {
    const name = this.#name
    const incarnation = this.#incarnation
    const clocks = new Map<string, Clock>()
    const log = ({ at: _, ...record }: LogRecord): void => this.emit({ type: 'log', record })
    return {
      self: { role, name, incarnation },
      clock: this.#clock(ownSites.scenario),
      clocks: { sleep: this.#clock(`of sleep() in ${name}`), failedCall: this.#clock(ownSites.failedCall) },
      clockFor: (run) => {
        const source = sourceOf(run)
        return cached(clocks, source, () => this.#clock(cached(sites, source, () => `\`${source}\``)))
      },
      random: counting(createRandom(`${this.#host.seed}/${name}/${incarnation}`), () => this.#draws++),
      log: createLogger(name, () => 0, log),
      signal,
      actor: (to) => ({
        cast: (method, value) =>
          this.emit({ type: 'send', message: new Message({ type: 'cast', from: name, to, method, id: 0, incarnation: 0 }, value) }),
        call: (method, value, options) => this.#call(to, method, value, options?.timeoutMs) as never,
      }),
      spawn: (label, run) => this.#track(run(), label),
      monitor: (other, listener) => {
        const id = this.#monitors.push(listener) - 1
        this.emit({ type: 'monitor', name: other, id })
        return { cancel: () => void (this.#monitors[id] = undefined) }
      },
      finish: () => this.emit({ type: 'exit', reason: { type: 'shutdown', message: 'it stopped' } }),
    }
  }

  #call(to: string, method: string, value: unknown, timeoutMs: number = limits.callTimeoutMsDefault): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const id = ++this.#callCount
      this.emit({
        type: 'send',
        message: new Message({ type: 'call', from: this.#name, to, method, id, incarnation: this.#incarnation }, value),
      })
      const deadline = this.#after(`of call "${method}"`, timeoutMs, () => {
        this.#calls.delete(id)
        reject(new CodedError('DeadlineExceeded', `Call ${method} to "${to}": no response within ${Math.round(timeoutMs)} ms`))
      })
      this.#calls.set(id, (reply) => {
        this.#calls.delete(id)
        deadline.cancel()
        if (reply.type === 'result') resolve(reply.payload)
        else reject(fromWire(reply.payload as WireError))
      })
    })
  }

  #choose(options: readonly string[], withinMs: number): Promise<string> {
    const id = ++this.#callCount
    this.emit({ type: 'offer', options: options.map((option) => optionOf(id, option)), withinMs })
    return new Promise((resolve) =>
      this.#calls.set(id, ({ payload }) => {
        this.#calls.delete(id)
        resolve(payload as string)
      }),
    )
  }

  #clock(site: string): Clock {
    const monotonic = (): number => {
      this.readsTime = true
      return this.#now
    }
    return {
      monotonic,
      now: () => epochMs + Math.floor(monotonic()),
      after: (ms, run) => this.#after(site, ms, run),
      every: (ms, run) => {
        const tick = (): void => {
          timer = this.#after(site, ms, tick)
          run()
        }
        let timer = this.#after(site, ms, tick)
        return { cancel: () => timer.cancel() }
      },
    }
  }

  /** Timers take the lowest free id, so that equal states have equal ids. */
  #after(site: string, ms: number, run: () => void): Timer {
    let id = 1
    while (this.#timers.has(id)) id++
    const timer = { run, ms, site }
    this.#timers.set(id, timer)
    this.emit({ type: 'timer', id, ms, site })
    return {
      cancel: () => {
        if (this.#timers.get(id) !== timer) return
        this.#timers.delete(id)
        this.emit({ type: 'cancel', id })
      },
    }
  }
}

/** All bound methods have the same source, so their names tell them apart. */
const sourceOf = (run: () => unknown): string => (run.name.startsWith('bound ') ? run.name : String(run))

/** One string for each site, which is quick to compare and to look up. */
const sites = new Map<string, string>()

/** Calls `onDraw` for each use, because the generator's position is part of the actor's state. */
function counting(random: Random, onDraw: () => void): Random {
  const wrap =
    (draw: (...args: never[]) => unknown) =>
    (...args: never[]): unknown => {
      onDraw()
      return draw(...args)
    }
  return Object.fromEntries(Object.entries(random).map(([name, draw]) => [name, wrap(draw)])) as unknown as Random
}
