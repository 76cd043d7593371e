/** The Lab type, and what the labs share. A grader sees only what the student's actors return, so it accepts any correct design. */
import { CodedError } from '../../base/errors.js'
import { worker } from '../../user-actors/definition.js'
import type { CheckOptions } from '../../user-actors/model/check.js'
import type {
  Actor,
  ActorContext,
  SequentialSpec,
  System,
  SystemOptions,
  WorkerDefinition,
  WorkerOptions,
} from '../../user-actors/types.js'

export interface Lab {
  readonly name: string
  readonly title: string
  /** The task, in one sentence. */
  readonly goal: string
  /** The actor functions that the student's module exports. */
  readonly exports: readonly string[]
  readonly tests: readonly LabTest[]
}

export type Solution = Readonly<Record<string, Actor<never>>>

export interface LabTest {
  readonly name: string
  readonly points: number
  /** The number of random runs. */
  readonly seeds: number
  readonly runner?: CheckOptions['runner']
  system(solution: Solution): SystemOptions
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
    throw new Error(`${method} of ${name} failed: ${why}`, { cause: error })
  }
}

/** Cuts a link for as long as the labs' rules allow. */
export async function outage(system: System, one: string, other: string): Promise<void> {
  const heal = await system.partition(one, other)
  await system.sleep(1_000)
  await heal()
}

/** The service of two labs: a text that clients append to. Each operation returns the whole text. */
export const appendOnlyText: SequentialSpec = {
  initial: '',
  apply(text: string, operation: string) {
    const [, letter = ''] = operation.split(' appends ')
    return { state: text + letter, output: text + letter }
  },
}

/** Has a client append each letter in turn. A `?` only reads. */
export async function requests(system: System, client: string, letters: string): Promise<void> {
  for (const letter of letters) {
    const operation = letter === '?' ? {} : { append: letter }
    await system.record(letter === '?' ? `${client} reads` : `${client} appends ${letter}`, () => ask(system, client, 'request', operation))
  }
}
