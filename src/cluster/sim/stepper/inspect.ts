/** Inspects a paused simulation: an actor's state, or an API object. */
import { CodedError, messageOf } from '../../../base/errors.js'
import type { ActorHealth } from '../../../kernel/running-actor.js'
import type { Wait } from '../../../kernel/wait-graph.js'
import { discover } from '../../../kubernetes/client/discovery.js'
import type { SimHost } from '../host.js'
import type { ScenarioContext } from '../scenario-context.js'
import type { DrivenSimulation } from '../simulation.js'
import type { EventSummary } from './event-summary.js'

export interface ActorState {
  readonly name: string
  readonly role: string
  readonly incarnation: number
  /** The number of messages waiting to be handled. */
  readonly mailbox: number
  readonly handled: number
  /** The number of pending calls, by callee. */
  readonly waitingFor: ActorHealth['waitingFor']
  /** The calls that have been pending for a second or more. */
  readonly longWaits: readonly Pick<Wait, 'callee' | 'method' | 'ageMs'>[]
  readonly deadLetters: ActorHealth['deadLetters']
  /** The actor's events that can run next. */
  readonly next: readonly EventSummary[]
  /** The result of the behaviour's inspect(), such as a replica's role, term, leader and indexes. */
  readonly shows: unknown
}

/** Throws 'NoSuchActor' if the actor is not running. */
export async function stateOf(host: SimHost, name: string, pending: readonly EventSummary[]): Promise<ActorState> {
  const actor = host.living().find(({ address }) => address.name === name)
  if (!actor) {
    const names = host.living().map(({ address }) => address.name)
    throw new CodedError('NoSuchActor', `Actor "${name}" is not running; running actors: ${names.join(', ') || 'none'}`)
  }
  const { role, incarnation } = actor.address
  const { mailbox, handled, waitingFor, deadLetters } = await actor.health()
  const longWaits = host.waits().filter(({ caller }) => caller === name)
  return {
    name,
    role,
    incarnation,
    mailbox,
    handled,
    waitingFor,
    longWaits: longWaits.map(({ callee, method, ageMs }) => ({ callee, method, ageMs })),
    deadLetters,
    next: pending.filter((one) => one.actor === name),
    shows: (await actor.inspect()) ?? null,
  }
}

/** The API server's time limit, in virtual milliseconds. */
const responseMs = 5_000

/** A request to the API server. */
export interface Query<T> {
  /** Completes "Cannot ...". */
  readonly what: string
  ask(sim: ScenarioContext): Promise<T>
}

/** `kind` is a kind or a plural resource name, and is case-insensitive. */
export const objectQuery = (kind: string, name: string, namespace = 'default'): Query<unknown> => ({
  what: `read ${kind} "${name}"`,
  async ask({ client }) {
    const wanted = kind.toLowerCase()
    const resource = (await discover(client)).resources.find((one) => one.kind.toLowerCase() === wanted || one.resource === wanted)
    if (!resource) throw new Error('the server has no such kind')
    return client.get(resource, name, resource.namespaced ? { namespace } : {})
  },
})

/** Runs the simulation until the query is answered. Throws 'NoSuchObject'. */
export async function runQuery<T>(simulation: DrivenSimulation, { what, ask }: Query<T>): Promise<T> {
  const failure = (why: string, cause?: unknown) => new CodedError('NoSuchObject', `Cannot ${what}: ${why}`, { cause })
  const sim = simulation.scenarioContext()
  if (!sim) throw failure('the cluster has not started yet')
  if (!sim.context.running().some(({ role }) => role === 'apiserver')) throw failure('no API server is running')
  let response: { readonly value?: T; readonly error?: unknown } | undefined
  ask(sim).then(
    (value) => (response = { value }),
    (error) => (response = { error }),
  )
  await simulation.timeline.run(() => response !== undefined, { virtualMs: responseMs })
  if (!response) throw failure(`the API server did not respond within ${responseMs} ms`)
  const { value, error } = response
  if (error) throw error instanceof CodedError ? error : failure(messageOf(error), error)
  return value as T
}
