/** defineLab(), and what the labs share. A grader sees only what the student's actors return, so it accepts any correct design. */
import { CodedError } from '../../base/errors.js'
import { callback, list, object, required, string, strings, where } from '../../base/schema.js'
import { checkOptions, positiveInteger, worker } from '../user-actors/definition.js'
import type { Actor, ActorContext, SequentialSpec, System, WorkerDefinition, WorkerOptions } from '../user-actors/types.js'
import type { Lab } from './types.js'
import { violation } from './violation.js'

export type { Lab, LabTest, Solution } from './types.js'

const text = where(string, 'a string that is not empty', (value) => value.trim() !== '')

const testSchema = object({
  name: required(text),
  points: required(positiveInteger),
  seeds: required(positiveInteger),
  runner: callback,
  scope: text,
  systematic: object({ deviations: required(positiveInteger), steps: positiveInteger }),
  system: required(callback),
})

/** Checks a lab, and returns it. Make it the default export of a lab file. Throws 'InvalidOption'. */
export function defineLab(lab: Lab): Lab {
  checkOptions('defineLab()', lab, {
    name: required(where(string, 'a lower-case letter followed by such letters, digits or "-"', (name) => /^[a-z][a-z\d-]*$/.test(name))),
    title: required(text),
    goal: required(text),
    exports: required(where(strings, 'one or more names of functions', (names) => names.length > 0)),
    tests: required(list(testSchema)),
    page: text,
    skeleton: text,
  })
  const invalid = (why: string) => new CodedError('InvalidOption', `defineLab(): ${why}`)
  if (lab.tests.length === 0) throw invalid('a lab needs at least one test')
  for (const [index, { name, runner, systematic }] of lab.tests.entries()) {
    if (lab.tests.findIndex((test) => test.name === name) < index) throw invalid(`two tests are named "${name}"`)
    if (runner && systematic) throw invalid(`the test "${name}" cannot have both runner and systematic`)
  }
  return lab
}

/** A student's actor that can only cast. Calls and monitors are reliable, so they would solve the lab. */
export function castOnly(actor: Actor<never> | undefined, options: WorkerOptions<unknown> = {}): WorkerDefinition {
  const refuse = (what: string) => (): never => {
    throw new TypeError(`This lab does not allow ${what}(). Use cast() and timers.`)
  }
  const restrict = (context: ActorContext): ActorContext => ({
    ...context,
    actor: (name) => ({ cast: context.actor(name).cast, call: refuse('call') }) as never,
    monitor: refuse('monitor'),
  })
  return worker<unknown>((context, config) => (actor as Actor<unknown>)(restrict(context), config), options)
}

/** Calls a handler of the student's, and names it if it fails. */
export async function ask(system: System, name: string, method: string, message: unknown, timeoutMs = 60_000): Promise<unknown> {
  try {
    return await system.actor(name).call(method, message, { timeoutMs })
  } catch (error) {
    const why =
      error instanceof CodedError && error.code === 'DeadlineExceeded'
        ? `it did not return within ${timeoutMs / 1000} virtual seconds`
        : (error as Error).message
    throw violation(`${method} of ${name} failed: ${why}`, [name], { cause: error })
  }
}

/** Cuts a link for one second. */
export async function outage(system: System, one: string, other: string): Promise<void> {
  const heal = await system.partition(one, other)
  await system.sleep(1_000)
  await heal()
}

/** The specification of a text that clients append to. Each operation returns the whole text. */
export const appendOnlyText: SequentialSpec = {
  initial: '',
  apply(text: string, operation: string) {
    const [, letter = ''] = operation.split(' appends ')
    return { state: text + letter, output: text + letter }
  },
}

/** Has a client append each letter in turn, by calling its `request({ append })`. A `?` only reads, with `request({})`. */
export async function requests(system: System, client: string, letters: string): Promise<void> {
  for (const letter of letters) {
    const operation = letter === '?' ? {} : { append: letter }
    await system.record(letter === '?' ? `${client} reads` : `${client} appends ${letter}`, () => ask(system, client, 'request', operation))
  }
}

/** For each letter in turn, the search chooses whether the client appends it or reads, and when within `withinMs`. */
export async function chosenRequests(system: System, client: string, letters: string, withinMs = 500): Promise<void> {
  for (const letter of letters) {
    const append = `${client} appends ${letter}`
    await requests(system, client, (await system.choose([append, `${client} reads`], { withinMs })) === append ? letter : '?')
  }
}
