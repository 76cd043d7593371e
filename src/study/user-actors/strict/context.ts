/**
 * The context that a student's actor gets. JavaScript ignores an extra argument and gives `undefined` for a wrong name, so a guessed call
 * would do nothing, and fail a test much later. Here it is an error that names the right call. docs/study/labs/api.md is the contract.
 */
import type { Timer } from '../../../base/clock.js'
import type { Random } from '../../../base/random.js'
import type { ActorContext, StableStorage } from '../types.js'
import { contextShape, functionShape, handleShape, randomShape, storageShape, timerShape } from './guesses.js'
import { knownMembers, type Refuse, type Shape, strict } from './members.js'

type Call = (...args: unknown[]) => unknown

const isFunction = (value: unknown): value is Call => typeof value === 'function'
const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null
const isNumber = (value: unknown): value is number => Number.isFinite(value)
const isKey = (value: unknown): boolean => typeof value === 'string' || isNumber(value)

/** Makes the actors among a module's exports strict. A function that is not called with a context is unaffected. */
export function strictExports(exports: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const apply = (actor: Call, self: unknown, args: unknown[]): unknown => {
    const [context, config, ...rest] = args
    if (!isContext(context)) return Reflect.apply(actor, self, args)
    const refuse = refusalIn(context)
    // `self` can be the lab's own definition of the worker.
    return Reflect.apply(actor, undefined, [strictContext(context, refuse), strictConfig(config, refuse), ...rest])
  }
  return Object.fromEntries(Object.entries(exports).map(([name, value]) => [name, isFunction(value) ? new Proxy(value, { apply }) : value]))
}

const isContext = (value: unknown): value is ActorContext =>
  isObject(value) && ['actor', 'after', 'every', 'sleep'].every((name) => isFunction(value[name]))

/**
 * Creates the function that throws for a misuse. It also throws from a timer, so that the test fails even if the student's code catches the
 * error.
 */
const refusalIn =
  (context: ActorContext): Refuse =>
  (problem) => {
    const error = new TypeError(problem)
    context.after(0, () => {
      throw error
    })
    throw error
  }

/** Wraps the context's members in checks. A teacher's lab may have removed some members, or added its own. */
function strictContext(context: ActorContext, refuse: Refuse): ActorContext {
  const { storage, random, log } = context
  const members = {
    ...context,
    actor: strict(handles(context, refuse), functionShape('actor', 'actor(name).cast(method, message)'), refuse),
    after: strict(timers('after', context, refuse), functionShape('after', 'after(ms, run)'), refuse),
    every: strict(timers('every', context, refuse), functionShape('every', 'every(ms, run)'), refuse),
    sleep: sleeps(context, refuse),
    stop: checked(
      context.stop,
      refuse,
      (timer) => isObject(timer) && 'cancel' in timer && 'stop() ends the actor. For a timer, use timer.cancel()',
    ),
    ...(storage && { storage: strictStorage(storage, refuse) }),
    ...(random && { random: strictRandom(random, refuse) }),
    ...(log && { log: uncallable(log, { title: 'log' }, 'log.info(message)', refuse) }),
  }
  return strict(Object.setPrototypeOf(members, Object.getPrototypeOf(context)), contextShape, refuse)
}

/** Makes each object of functions in the config strict, such as the controller lab's `api`. Plain settings are left as they are. */
function strictConfig(config: unknown, refuse: Refuse): unknown {
  const isInterface = (value: unknown): value is object =>
    isObject(value) && Object.keys(value).length > 0 && Object.values(value).every(isFunction)
  if (!isObject(config) || Object.getPrototypeOf(config) !== Object.prototype || !Object.values(config).some(isInterface)) return config
  return Object.fromEntries(
    Object.entries(config).map(([title, value]) => [title, isInterface(value) ? strict(value, { title }, refuse) : value]),
  )
}

/** Wraps `call` in a check of its arguments. `problemWith` returns what is wrong with them, or false. */
const checked =
  (call: (...args: never[]) => unknown, refuse: Refuse, problemWith: (...args: unknown[]) => string | false): Call =>
  (...args) => {
    const problem = problemWith(...args)
    return problem ? refuse(problem) : call(...(args as never[]))
  }

/** Makes calling the object itself, as in log('x'), an error that names `usage`. */
function uncallable<T extends object>(members: T, shape: Shape, usage: string, refuse: Refuse): T {
  const call = (): never => refuse(`${shape.title} is not a function. Use ${usage}`)
  return strict(Object.assign(call, members), shape, refuse)
}

function handles({ actor }: ActorContext, refuse: Refuse): Call {
  const problemWith = (method: unknown, _: unknown, extra: unknown): string | false => {
    if (typeof method !== 'string') return "cast() takes the handler's name first. Use actor(name).cast(method, message)"
    return extra !== undefined && 'cast() sends one message. Put several values in an object: actor(name).cast(method, { a, b })'
  }
  return (name) => {
    const ref = actor(name as string)
    return strict({ ...ref, ...(ref.cast && { cast: checked(ref.cast.bind(ref), refuse, problemWith) }) }, handleShape, refuse)
  }
}

/** What clearTimeout(), clearInterval() and clearImmediate() read in Node. A browser converts their argument to a number. */
const clearingFields = ['_onTimeout', '_onImmediate', '_destroyed']

function timers(kind: 'after' | 'every', context: ActorContext, refuse: Refuse): Call {
  const cleared = (): never =>
    refuse(
      `clearTimeout(), clearInterval() and clearImmediate() cannot cancel a timer of ${kind}(), which is no number. Use timer.cancel()`,
    )
  const member = knownMembers(timerShape, refuse)
  const get = (timer: Timer, name: string | symbol): unknown => {
    if (name === Symbol.toPrimitive) return (hint: string) => (hint === 'number' ? cleared() : '[timer]')
    return clearingFields.includes(name as string) ? cleared() : member(timer, name)
  }
  const start = (ms: number, run: Call): Timer => new Proxy(context[kind](ms, run), { get })
  return checked(start, refuse, (ms, run, extra) => {
    if (isFunction(ms)) return `${kind}() takes the time first. Use ${kind}(ms, run)`
    if (!isFunction(run))
      return `${kind}(ms, run) needs a function as run, such as () => work(). To wait in an async function, use await sleep(ms)`
    return extra !== undefined && `${kind}() passes no arguments to its function. Use ${kind}(ms, () => run(value))`
  })
}

function sleeps({ sleep }: ActorContext, refuse: Refuse): Call {
  const cancel = (): never => refuse('sleep() cannot be cancelled. Use timer = after(ms, run), and timer.cancel()')
  const members = Object.fromEntries([Symbol.toPrimitive, 'cancel', ...clearingFields].map((name) => [name, { get: cancel }]))
  const start = (ms: number): Promise<void> => Object.defineProperties(sleep(ms), members)
  return checked(start, refuse, (...args) => args.some(isFunction) && 'sleep() takes no function. Use after(ms, run), or await sleep(ms)')
}

function strictStorage(storage: StableStorage, refuse: Refuse): StableStorage {
  const members = {
    ...storage,
    get: checked(storage.get.bind(storage), refuse, (key, fallback, list) => {
      if (!isKey(key)) return 'A key is a string. Use storage.get(key)'
      // keys.map(storage.get) passes an index and the list.
      return fallback !== undefined && !Array.isArray(list) && 'storage.get() takes no default. Use storage.get(key) ?? value'
    }),
    set: checked(storage.set.bind(storage), refuse, (key, _, extra) => {
      if (!isKey(key)) return 'storage.set() takes a string as its key first. Use storage.set(key, value)'
      return extra !== undefined && 'storage.set() stores one value. Put several in an object: storage.set(key, { a, b })'
    }),
  }
  const set = (_: object, name: string | symbol, value: unknown): boolean =>
    isFunction(value)
      ? Reflect.set(members, name, value)
      : refuse(`An assignment stores nothing. Use storage.set('${String(name)}', value)`)
  return new Proxy(members, { get: knownMembers(storageShape, refuse), set }) as StableStorage
}

function strictRandom(random: Random, refuse: Refuse): Random {
  const range = 'For a range, use random.between(low, high)'
  const members = {
    ...random,
    float: checked(random.float, refuse, (low) => low !== undefined && `random.float() takes no arguments. ${range}`),
    uint32: checked(random.uint32, refuse, (low) => low !== undefined && `random.uint32() takes no arguments. ${range}`),
    below: checked(random.below, refuse, (bound, high, list) => {
      const hasTwo = high !== undefined && !Array.isArray(list)
      return (!isNumber(bound) || hasTwo) && `random.below(bound) takes one number. ${range}`
    }),
    // between(0, list.length - 1) is allowed for an empty list.
    between: checked(
      random.between,
      refuse,
      (low, high) =>
        !(isNumber(low) && isNumber(high) && low <= high + 1) && 'random.between(low, high) takes two numbers, the lower first',
    ),
    chance: checked(
      random.chance,
      refuse,
      // A computed probability may exceed 1 a little. Much more is a percentage.
      (probability) => !(isNumber(probability) && probability < 2) && 'random.chance(probability) takes a number from 0 to 1',
    ),
    pick: checked(
      random.pick,
      refuse,
      (items) =>
        (items as ArrayLike<unknown> | undefined)?.length === undefined && 'random.pick(items) takes an array. For a Set, use [...items]',
    ),
    fork: (label: string) => strictRandom(random.fork(label), refuse),
  }
  return uncallable(members as Random, randomShape, 'random.float() or random.between(low, high)', refuse)
}
