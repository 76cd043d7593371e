/** Builds and validates the definition of a system. Definitions are plain objects, so any copy of the package can run them. */

import { CodedError, messageOf } from '../../base/errors.js'
import {
  anyObject,
  anything,
  boolean,
  callback,
  custom,
  type FieldSchemas,
  formatPath,
  integer,
  number,
  object,
  oneOf,
  type Problem,
  parse,
  required,
  type Schema,
  string,
  strings,
  where,
  wholeNumber,
} from '../../base/schema.js'
import { describeUnknownOption } from '../../base/unknown-option.js'
import { expectedCrashesSchema } from '../../cluster/sim/crash-watch.js'
import type { SupervisorSpec } from '../../kernel/supervision/child-spec.js'
import { type TracePresentation, userRole } from '../../kernel/trace/event.js'
import { faultKinds } from './model/protocol.js'
import { cloneData } from './packing.js'
import type {
  Actor,
  AnyState,
  HandlerSource,
  SupervisorDefinition,
  SupervisorOptions,
  SystemDefinition,
  SystemOptions,
  WorkerDefinition,
  WorkerOptions,
  WorkersOf,
} from './types.js'

export const atLeast = (min: number): Schema<number> =>
  where(number, `a number of at least ${min}`, (value) => Number.isFinite(value) && value >= min)
export const positiveInteger = integer(1, Number.POSITIVE_INFINITY, 'a positive integer')

const typeOf = (value: unknown): unknown => (value as { type?: unknown } | undefined)?.type
const childName = where(string, 'a letter followed by up to 62 letters, digits, "-" or "_"', (name) => /^[a-z][\w-]{0,62}$/i.test(name))
const childDefinition = custom('made by worker() or supervisor()', (child) => typeOf(child) === 'worker' || typeOf(child) === 'supervisor')

function invalid(what: string, { value, message }: Problem): CodedError {
  const got = typeof value === 'function' ? 'a function' : typeof value === 'number' ? value : JSON.stringify(value)
  return new CodedError('InvalidOption', `${what} ${message}, got ${got}`)
}

/** Throws 'InvalidOption'. */
export function check(what: string, value: unknown, schema: Schema<unknown>): void {
  parse(schema, value, (problem) => invalid(what, problem))
}

/** Checks the options that are set, and rejects unknown ones. */
export function checkOptions(caller: string, options: object, schemas: FieldSchemas): void {
  parse(object(schemas), options, (problem) =>
    problem.type === 'unknown-field'
      ? new CodedError('InvalidOption', `${caller}: ${describeUnknownOption(problem.path, problem.known)}`)
      : invalid(`${caller}: ${formatPath(problem.path) || 'the options'}`, problem),
  )
}

export function checkSignal(signal: AbortSignal | undefined): void {
  if (signal?.aborted) throw new CodedError('Aborted', 'The run was aborted', { cause: signal.reason })
}

/** An actor as the child of a supervisor. */
export function worker<Config = undefined, H extends HandlerSource = HandlerSource, State extends object = AnyState>(
  actor: Actor<Config, H, State>,
  options: WorkerOptions<Config> = {},
): WorkerDefinition<H, State> {
  check('worker(): the actor', actor, callback)
  checkOptions('worker()', options, { config: anything, restart: oneOf('permanent', 'transient', 'temporary') })
  try {
    return { ...cloneData(options), type: 'worker', actor: actor as unknown as Actor<never> }
  } catch (error) {
    throw new CodedError('InvalidOption', `worker(): config must be plain data: ${messageOf(error)}`)
  }
}

/** Starts its children in order, and restarts them when they exit. The keys are their names, which are unique in the system. */
export function supervisor<Children extends SupervisorDefinition['children']>(
  children: Children,
  options: SupervisorOptions = {},
): SupervisorDefinition<WorkersOf<Children>> {
  check('supervisor(): the children', children, anyObject)
  for (const [name, child] of Object.entries(children)) {
    check('supervisor(): a name', name, childName)
    check(`supervisor(): "${name}"`, child, childDefinition)
  }
  const strategy = oneOf('one-for-one', 'rest-for-one', 'one-for-all')
  checkOptions('supervisor()', options, { strategy, maxRestarts: atLeast(0), periodMs: atLeast(1), restartDelayMs: atLeast(0) })
  return { ...options, type: 'supervisor', children }
}

/** The name of the actor that sends the scenario's messages. */
export const scenarioName = 'scenario'
const reservedNames = [scenarioName, 'cluster', 'root', 'troupe']

const properties = where(anyObject, 'an object of functions', (all) => Object.values(all).every((one) => typeof one === 'function'))

/** A supervision tree and the scenario to run against it. Make it a module's default export. */
export function defineSystem<Workers, Value>(given: SystemOptions<Workers, Value>): SystemDefinition<Value> {
  const options = given as SystemOptions<unknown, Value>
  checkOptions('defineSystem()', options, {
    title: string,
    question: string,
    root: anything,
    scenario: anything,
    expectedCrashes: anything,
    invariants: properties,
    eventually: properties,
    sometimes: properties,
    linearizable: object({ initial: anything, apply: required(callback) }),
    faults: object({
      ...Object.fromEntries(faultKinds.map((kind) => [kind, wholeNumber()])),
      crashable: strings,
      optional: strings,
      longestMs: atLeast(1),
    }),
    completeState: boolean,
    hiddenMethods: strings,
    hiddenValues: where(anyObject, 'an object whose values are true or functions', (all) =>
      Object.values(all).every((one) => one === true || typeof one === 'function'),
    ),
  })
  check(
    'defineSystem(): root',
    options.root,
    custom('made by supervisor()', (root) => typeOf(root) === 'supervisor'),
  )
  check('defineSystem(): scenario', options.scenario, callback)
  const taken = new Set(reservedNames)
  for (const [name] of descendantsOf(options.root)) {
    if (taken.has(name))
      throw new CodedError(
        'InvalidOption',
        `defineSystem(): the name "${name}" is ${reservedNames.includes(name) ? 'reserved' : 'used twice'}`,
      )
    taken.add(name)
  }
  const names = [...workersOf(options).keys()]
  for (const name of options.faults?.crashable ?? []) check('defineSystem(): an entry of faults.crashable', name, oneOf(...names))
  for (const name of options.faults?.optional ?? [])
    check('defineSystem(): an entry of faults.optional', name, oneOf(...faultKinds, 'scenario', 'timers'))
  checkOptions('defineSystem()', { expectedCrashes: options.expectedCrashes }, { expectedCrashes: expectedCrashesSchema(names) })
  return { ...options, type: 'actor-system' }
}

export const isSystem = (value: unknown): value is SystemDefinition => typeOf(value) === 'actor-system'

/** A module's default export, if it is a system. TypeScript compiles `export default` for CommonJS to a property. */
export function exportedSystem({ default: exported }: Readonly<Record<string, unknown>>): SystemDefinition | undefined {
  return [exported, (exported as { default?: unknown } | undefined)?.default].find(isSystem)
}

/** exportedSystem(), with the means to load the module again. */
export function reloadableSystem(
  exports: Readonly<Record<string, unknown>>,
  importAgain: () => Promise<Readonly<Record<string, unknown>>>,
): SystemDefinition | undefined {
  const system = exportedSystem(exports)
  if (system && !reloadable.has(system)) reloadable.set(system, { ...system, reload: () => importAgain().then(exportedSystem) })
  return system && reloadable.get(system)
}

const reloadable = new WeakMap<SystemDefinition, SystemDefinition>()

function descendantsOf({ children }: SupervisorDefinition): [string, WorkerDefinition | SupervisorDefinition][] {
  return Object.entries(children).flatMap((entry) => [entry, ...(entry[1].type === 'supervisor' ? descendantsOf(entry[1]) : [])])
}

export function workersOf({ root }: SystemOptions): ReadonlyMap<string, WorkerDefinition> {
  return new Map(descendantsOf(root).flatMap(([name, child]) => (child.type === 'worker' ? [[name, child]] : [])))
}

export const hasEventually = ({ eventually = {} }: SystemOptions): boolean => Object.keys(eventually).length > 0

/** Whether the scenario's delay() only sets the network's latency. */
export const hidesDelays = ({ hiddenMethods = [] }: SystemDefinition): boolean => hiddenMethods.includes('system.delay')

export const longestRestartDelayMs = ({ restartDelayMs = 0, children }: SupervisorDefinition): number =>
  Math.max(restartDelayMs, ...Object.values(children).map((child) => (child.type === 'supervisor' ? longestRestartDelayMs(child) : 0)))

export function presentationOf({ title, question }: SystemDefinition): TracePresentation {
  return { ...(title === undefined ? {} : { title }), ...(question === undefined ? {} : { question }) }
}

/** Faults select peers by name or role, so the role is no valid name. */
export const role = userRole

/** How the host starts each worker. */
export interface Launch {
  readonly entry: string
  readonly config: unknown
}

export function supervisorSpec(name: string, definition: SupervisorDefinition, launch: Launch): SupervisorSpec {
  const { strategy = 'one-for-one', maxRestarts = 10, periodMs = 5_000, restartDelayMs = 0 } = definition
  return {
    type: 'supervisor',
    name,
    strategy,
    intensity: maxRestarts,
    periodMs,
    backoff: { minMs: restartDelayMs, maxMs: restartDelayMs, jitter: 0, resetAfterMs: periodMs },
    order: 'sequential',
    children: Object.entries(definition.children).map(([childName, child]) =>
      child.type === 'supervisor'
        ? supervisorSpec(childName, child, launch)
        : {
            type: 'worker',
            start: { role, name: childName, ...launch },
            restart: child.restart ?? 'permanent',
            shutdownMs: 5_000,
            startMs: 30_000,
          },
    ),
  }
}
