/** Inspects a paused simulation: an actor's state, or an API object. */
import { CodedError, messageOf } from '../../base/errors.js'
import { discover } from '../../client/discovery.js'
import type { ActorHealth } from '../../kernel/actor.js'
import type { Wait } from '../../kernel/wait-graph.js'
import type { SimHost } from '../host.js'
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

/** Reads an object, which advances the run. `kind` is a kind or a plural resource name, and is case-insensitive. */
export async function readObject(
  simulation: DrivenSimulation,
  { kind, name, namespace = 'default' }: { readonly kind: string; readonly name: string; readonly namespace?: string | undefined },
): Promise<unknown> {
  const sim = simulation.scenarioContext()
  if (!sim) throw new CodedError('NoSuchObject', `Cannot read ${kind} "${name}": the cluster has not started yet`)
  if (!sim.context.running().some(({ role }) => role === 'apiserver'))
    throw new CodedError('NoSuchObject', `Cannot read ${kind} "${name}": no API server is running`)
  const reading = async () => {
    const { resources } = await discover(sim.client)
    const wanted = kind.toLowerCase()
    const resource = resources.find((one) => one.kind.toLowerCase() === wanted || one.resource === wanted)
    if (!resource) throw new CodedError('NoSuchObject', `Cannot read ${kind} "${name}": the server has no such kind`)
    return sim.client.get(resource, name, resource.namespaced ? { namespace } : {})
  }
  let response: { readonly object?: unknown; readonly error?: unknown } | undefined
  reading().then(
    (object) => (response = { object }),
    (error) => (response = { error }),
  )
  await simulation.timeline.run(() => response !== undefined, { virtualMs: responseMs })
  if (!response)
    throw new CodedError('NoSuchObject', `Cannot read ${kind} "${name}": the API server did not respond within ${responseMs} ms`)
  const { object, error } = response
  if (error instanceof CodedError) throw error
  if (error) throw new CodedError('NoSuchObject', `Cannot read ${kind} "${name}": ${messageOf(error)}`, { cause: error })
  return object
}
