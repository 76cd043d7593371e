/** Wraps a user's actor as an instance of a kernel behaviour. */

import { type Clock, sleep } from '../../base/clock.js'
import { CodedError, codeOf, fromWire, messageOf } from '../../base/errors.js'
import { callback, custom } from '../../base/schema.js'
import type { Enter } from '../../cluster/sim/own-actor.js'
import type { Instance, Received } from '../../kernel/behaviour.js'
import type { ActorRef, CallOptions, Context } from '../../kernel/context.js'
import type { Protocol } from '../../kernel/protocol.js'
import { atLeast, check, checkOptions, scenarioName } from './definition.js'
import { pack, parseStored, unpack } from './packing.js'
import type { ActorContext, Environment, Handler, StableStorage, WorkerDefinition } from './types.js'
import { classesOf } from './values.js'

/** The part of the kernel's Context that users' actors need. The model checker implements only this. */
export interface WorkerContext extends Pick<Context, 'self' | 'clock' | 'random' | 'log' | 'signal' | 'spawn' | 'monitor' | 'finish'> {
  actor(name: string): Pick<ActorRef<Protocol>, 'call' | 'cast'>
  /** The clock for a timer with this callback, so that the model checker can report which timers fired. */
  clockFor?(run: () => unknown): Clock
  /** Likewise for the user's sleep(), and for the pause after a call to an actor that is down. */
  readonly clocks?: { readonly sleep: Clock; readonly failedCall: Clock }
}

/** The port behind one actor's stable storage. */
export interface StorageFile {
  read(): string | undefined
  write(json: string): void
}

export interface WorkerPorts {
  readonly file: StorageFile
  readonly enter?: Enter
  /** Receives the argument of expose(). */
  readonly onExpose?: (read: () => object) => void
}

/** Not a CodedError, so that a misspelled name is not mistaken for an actor that is down. */
export function checkName(name: string, names: readonly string[]): void {
  if (!names.includes(name)) throw new ReferenceError(`Unknown actor "${name}"; the actors are: ${names.join(', ')}`)
}

/** A wrong argument is a programming error. As a CodedError it would go to the actor's caller, which may take it for a refusal. */
function checkUsage(checks: () => void): void {
  try {
    checks()
  } catch (error) {
    throw Object.assign(new TypeError(messageOf(error)), { code: codeOf(error) })
  }
}

/** Building a schema takes longer than setting a timer, so only a wrong value gets one. */
function checkMs(method: string, ms: number, minMs: number): void {
  if (!isAtLeast(ms, minMs)) checkUsage(() => check(`${method}(): ms`, ms, atLeast(minMs)))
}

const isAtLeast = (value: unknown, min: number): boolean => Number.isFinite(value) && (value as number) >= min

function checkCallOptions(options: CallOptions | undefined): void {
  if (options === undefined || (isAtLeast(options?.timeoutMs, 1) && Object.keys(options).length === 1)) return
  checkUsage(() => checkOptions('call()', options, { timeoutMs: atLeast(1) }))
}

const isThenable = (value: unknown): boolean => typeof (value as Promise<unknown> | undefined)?.then === 'function'

/** Crashes the actor if a callback's result is a promise that rejects. Any other result needs no promise, and so no turn in a model. */
function awaitResult(context: WorkerContext, label: string, result: unknown): void {
  if (isThenable(result)) context.spawn(label, () => Promise.resolve(result as Promise<void>))
}

const replacements: Readonly<Record<string, string>> = {
  'Date.now()': 'now()',
  'Date()': 'now()',
  'new Date()': 'now()',
  'performance.now()': 'now()',
  'Math.random()': 'random.float() or random.between(low, high)',
  'crypto.randomUUID()': 'random.uint32()',
  'crypto.getRandomValues()': 'random.bytes(size)',
  'setImmediate()': 'after(0, run) or sleep(0)',
  'fetch()': 'actor(name).cast(method, message)',
  'node:fs': 'storage',
}

/** Why a simulation cannot check code that made this call. */
export const ambientUse = (call: string): string =>
  `used ${call}, which a seed cannot replay. Use the context's ${replacements[call] ?? 'now(), random and timers'}`

/** It also crashes the actor, because a retry loop would catch the error and send nothing. */
function packed(context: WorkerContext, what: string, value: unknown, format: 'msgpack' | 'json' = 'msgpack'): unknown {
  try {
    return pack(value, format)
  } catch (error) {
    const refusal = Object.assign(new TypeError(`Cannot ${what}: ${messageOf(error)}`), { code: 'BadMessage' })
    if (context.self.name !== scenarioName) context.spawn('invalid value', () => Promise.reject(refusal))
    throw refusal
  }
}

export function createEnvironment(context: WorkerContext, names: readonly string[]): Environment {
  const { clock, random, log, signal, clocks = { sleep: clock, failedCall: clock } } = context
  const call = async (name: string, method: string, message: unknown, options?: CallOptions): Promise<unknown> => {
    checkCallOptions(options)
    try {
      return unpack(await context.actor(name).call(method, packed(context, `send "${method}"`, message), options))
    } catch (error) {
      // A dead actor must not get to run its catch blocks.
      if (signal.aborted) return new Promise(() => {})
      // This failure is immediate, so a retry loop would keep time from passing.
      if (codeOf(error) === 'ActorNotRunning') await sleep(clocks.failedCall, 1)
      throw error
    }
  }
  return {
    random,
    log,
    now: () => clock.now(),
    sleep(ms) {
      checkMs('sleep', ms, 0)
      return sleep(clocks.sleep, ms)
    },
    actor(name) {
      checkName(name, names)
      const cast = (method: string, message: unknown) => context.actor(name).cast(method, packed(context, `send "${method}"`, message))
      return { call: (method: string, message: unknown, options?: CallOptions) => call(name, method, message, options), cast } as never
    },
  }
}

const valuesOf = (json: string | undefined): Record<string, unknown> => Object.assign(Object.create(null), parseStored(json))

function createStorage(file: StorageFile, context: WorkerContext): StableStorage {
  let last: { readonly json: string | undefined; readonly values: Record<string, unknown> } | undefined
  /** The stored values, whose objects must not reach the actor. */
  const current = (): Record<string, unknown> => {
    const json = file.read()
    if (!last || last.json !== json) last = { json, values: valuesOf(json) }
    return last.values
  }
  return {
    get(key) {
      const value = current()[key]
      return (typeof value === 'object' ? valuesOf(last?.json)[key] : value) as never
    },
    set(key, value) {
      if (!context.signal.aborted) file.write(JSON.stringify(packed(context, 'store', { ...current(), [key]: value }, 'json')))
    },
  }
}

function createActorContext(
  context: WorkerContext,
  names: readonly string[],
  { file, enter, onExpose }: Required<WorkerPorts>,
): ActorContext {
  const invoke = (label: string, run: () => unknown): void => {
    try {
      awaitResult(context, label, enter(run))
    } catch (error) {
      context.spawn(label, () => Promise.reject(error))
    }
  }
  const timer = (kind: 'after' | 'every', minMs: number) => (ms: number, run: () => unknown) => {
    checkMs(kind, ms, minMs)
    const own = (context.clockFor?.(run) ?? context.clock)[kind](ms, () => invoke('timer', run))
    return { cancel: () => own.cancel() }
  }
  return {
    ...createEnvironment(context, names),
    name: context.self.name,
    incarnation: context.self.incarnation,
    storage: createStorage(file, context),
    after: timer('after', 0),
    every: timer('every', 1),
    monitor(name, listener) {
      checkName(name, names)
      return context.monitor(name, ({ type }) => invoke('monitor', () => listener(type)))
    },
    stop: () => context.finish(),
    expose(read) {
      checkUsage(() => check('expose(): the argument', read, callback))
      onExpose(read)
    },
  }
}

/** The user's module may have its CodedError from another copy of the package. */
function rethrow(error: unknown): never {
  throw (error as Error | undefined)?.name === 'CodedError' && !(error instanceof CodedError) ? fromWire(error as CodedError) : error
}

export async function startWorker(
  context: WorkerContext,
  workers: ReadonlyMap<string, WorkerDefinition>,
  { file, enter = (run) => run(), onExpose }: WorkerPorts,
  hiddenMethods: readonly string[] = [],
): Promise<Instance<Protocol>> {
  const { name } = context.self
  const definition = workers.get(name)
  if (!definition) throw new Error(`The module did not define "${name}" when this thread loaded it`)
  let exposed: (() => object) | undefined
  const expose = (read: () => object): void => {
    checkUsage(() =>
      check(
        'expose()',
        exposed,
        custom('called only once', () => exposed === undefined),
      ),
    )
    exposed = read
    onExpose?.(read)
  }
  const actorContext = createActorContext(context, [...workers.keys()], { file, enter, onExpose: expose })
  const handlers = await enter(() => definition.actor(actorContext, structuredClone(definition.config) as never))
  checkUsage(() => checkHandlers(name, handlers))
  const calls = Object.create(null)
  const casts = Object.create(null)
  for (const [method, handler] of handlersOf(handlers)) {
    // Not async: a handler that throws at once must crash the actor before it takes its next message.
    const handle = (message: never, { from }: Received): unknown => {
      try {
        const result = enter(() => handler.call(handlers, unpack(message) as never, from.name))
        return result instanceof Promise ? result.catch(rethrow) : result
      } catch (error) {
        return rethrow(error)
      }
    }
    calls[method] = (message: never, received: Received) => {
      const result = handle(message, received)
      const reply = (value: unknown) => packed(context, `reply to "${method}"`, value)
      return isThenable(result) ? Promise.resolve(result).then(reply) : reply(result)
    }
    casts[method] = (message: never, received: Received) => awaitResult(context, method, handle(message, received))
  }
  return {
    calls: withMissingHandlers(calls, name, 'call', hiddenMethods),
    casts: withMissingHandlers(casts, name, 'cast', hiddenMethods),
    inspect: () => ({ storage: valuesOf(file.read()), ...(exposed && { exposed: exposed() }) }),
  }
}

/** Every field of a plain object. An instance also has state, so only its functions count, with those that it inherits. No getter of it runs. */
function handlersOf(handlers: object): [string, Handler][] {
  const classes = classesOf(handlers)
  if (classes.length === 0) return Object.entries(handlers)
  const members = new Map([handlers, ...classes].reverse().flatMap((level) => Object.entries(Object.getOwnPropertyDescriptors(level))))
  return [...members].flatMap(([name, { value }]) => (name !== 'constructor' && typeof value === 'function' ? [[name, value]] : []))
}

function checkHandlers(name: string, handlers: object): void {
  check(
    `The return value of actor "${name}"`,
    handlers,
    custom('an object of message handlers', (value) => typeof value === 'object' && value !== null),
  )
  for (const [method, handler] of handlersOf(handlers)) check(`Handler "${method}" of actor "${name}"`, handler, callback)
}

/** A message without a handler is a programming error. Only the scenario's call gets 'NoSuchMethod', because it may be checking for that. */
function withMissingHandlers<T extends Record<string, unknown>>(
  handlers: T,
  name: string,
  type: 'call' | 'cast',
  hidden: readonly string[],
): T {
  const missing =
    (method: string) =>
    (_: unknown, { from }: Received): never => {
      const known = Object.keys(handlers).filter((one) => !hidden.includes(one))
      const problem = `"${name}" has no handler "${method}" for a ${type} from "${from.name}"; its handlers are: ${known.join(', ') || 'none'}`
      throw type === 'call' && from.name === scenarioName ? new CodedError('NoSuchMethod', problem) : new TypeError(problem)
    }
  return Object.setPrototypeOf(handlers, new Proxy(Object.create(null), { get: (_, method) => missing(String(method)) }))
}
