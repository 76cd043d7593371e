/** Looks into a world that stands still: what an actor shows of itself, and an object of the API, without moving anything. */
import { CodedError, messageOf } from '../../base/errors.js'
import { discover } from '../../client/discovery.js'
import type { ActorHealth } from '../../kernel/actor.js'
import type { Wait } from '../../kernel/wait-graph.js'
import { type Happening, happeningOf } from './happening.js'
import type { Session } from './session.js'

export interface ActorState {
  readonly name: string
  readonly role: string
  readonly incarnation: number
  /** Messages that arrived and are not handled. */
  readonly mailbox: number
  readonly handled: number
  /** Calls without an answer yet, by the actor that is asked. */
  readonly waitingFor: ActorHealth['waitingFor']
  /** Those of a second or more, with their methods. */
  readonly longWaits: readonly Pick<Wait, 'callee' | 'method' | 'ageMs'>[]
  readonly deadLetters: ActorHealth['deadLetters']
  /** What may happen to it next. */
  readonly next: readonly Happening[]
  /** What its behaviour shows: of a replica its role, term, leader and indexes. */
  readonly shows: unknown
}

/** Throws 'NoSuchActor' when none of this name lives now. */
export async function stateOf(session: Session, name: string): Promise<ActorState> {
  const { host } = session.world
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
    next: session
      .upcoming()
      .candidates.map(happeningOf)
      .filter((one) => one.actor === name),
    shows: (await actor.inspect()) ?? null,
  }
}

/** Virtual milliseconds that the API server may take. */
const answerMs = 5_000

/** Asks in a copy of the world, which ends with the answer. `kind` is a kind or a resource's plural, whatever its case. */
export async function readObject(
  copy: () => Promise<Session>,
  { kind, name, namespace = 'default' }: { readonly kind: string; readonly name: string; readonly namespace?: string | undefined },
): Promise<unknown> {
  const session = await copy()
  try {
    const hand = session.world.hand()
    if (!hand) throw new CodedError('NoSuchObject', `Cannot read ${kind} "${name}": the cluster has not started yet`)
    if (!hand.context.running().some(({ role }) => role === 'apiserver'))
      throw new CodedError('NoSuchObject', `Cannot read ${kind} "${name}": no API server is running`)
    const reading = async () => {
      const { resources } = await discover(hand.client)
      const wanted = kind.toLowerCase()
      const resource = resources.find((one) => one.kind.toLowerCase() === wanted || one.resource === wanted)
      if (!resource) throw new CodedError('NoSuchObject', `Cannot read ${kind} "${name}": the server has no such kind`)
      return hand.client.get(resource, name, resource.namespaced ? { namespace } : {})
    }
    let answer: { readonly object?: unknown; readonly error?: unknown } | undefined
    reading().then(
      (object) => (answer = { object }),
      (error) => (answer = { error }),
    )
    await session.world.timeline.run(() => answer !== undefined, { virtualMs: answerMs })
    if (!answer) throw new CodedError('NoSuchObject', `Cannot read ${kind} "${name}": the API server did not respond within ${answerMs} ms`)
    const { object, error } = answer
    if (error instanceof CodedError) throw error
    if (error) throw new CodedError('NoSuchObject', `Cannot read ${kind} "${name}": ${messageOf(error)}`, { cause: error })
    return object
  } finally {
    await session.close()
  }
}
