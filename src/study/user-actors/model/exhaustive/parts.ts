/**
 * Interns the parts of a global state: the actors' states and the messages. Equal parts become one Part object, which gets 64 random bits.
 * A state's fingerprint is computed from the bits of its parts, so their contents never need to be hashed again.
 *
 * For example, every state in which the same `ping` from a to b is in flight gets the same Part for that message. Under the permutation
 * that exchanges a and b, its "image" is the Part for the matching `ping` from b to a.
 */
import { createRandom } from '../../../../base/random.js'
import type { Snapshot } from '../../properties.js'
import { isUnchanged } from '../../values.js'
import { cached } from '../cached.js'
import type { Local, Locals } from '../local.js'
import type { Message } from '../message.js'
import type { Slot } from '../world.js'

export interface Part<T = unknown> {
  readonly value: T
  /** `high` and `low` are the two halves of the part's random bits. */
  readonly high: number
  readonly low: number
  /** The part's image under each permutation, indexed by the permutation's number. It is undefined until Symmetry has found them. */
  images: readonly Part<T>[] | undefined
}

/** The state of one actor. `local` is undefined while the actor is down. */
export interface ActorState {
  readonly name: string
  readonly local: Local | undefined
  readonly stored: string | undefined
  /** The values of the actor that the properties see. */
  readonly snapshot: Part<Snapshot>
}

/** Returns a part's image under a permutation. Permutation 0 is the identity, so it works even if `images` is not set. */
export const imageOf = <T>(part: Part<T>, permutation: number): Part<T> =>
  permutation === 0 ? part : (part.images?.[permutation] as Part<T>)

export class Parts {
  readonly #locals: Locals
  readonly #random = createRandom('fingerprints')
  /** The parts of running actors, indexed by the id of their local state. */
  readonly #running: (Part<ActorState> | undefined)[] = []
  readonly #down = new Map<Snapshot, Part<ActorState>>()
  readonly #snapshots = new Map<string, Part<Snapshot>>()
  readonly #messages = new Map<string, Part<Message>>()
  /** A cache by object identity, which saves looking up a message by its key. */
  readonly #knownMessages = new WeakMap<Message, Part<Message>>()

  constructor(locals: Locals) {
    this.#locals = locals
  }

  get localStates(): number {
    return this.#running.length
  }

  slot({ name, local, stored, snapshot }: Slot): Part<ActorState> {
    return local ? this.running(local) : (this.#down.get(snapshot) ?? this.down(name, stored))
  }

  running(local: Local): Part<ActorState> {
    return (this.#running[local.id] ??= this.#actor(local.name, local, local.snapshot as Snapshot))
  }

  /**
   * Returns the part for an actor that is down and has `stored` in its storage. Callers also use `down(name)` as the part for the bare name
   * of an actor, as when a fingerprint records who is cut off by a partition.
   */
  down(name: string, stored?: string): Part<ActorState> {
    const snapshot = this.#locals.snapshotWhileDown(name, stored)
    return cached(this.#down, snapshot, () => this.#actor(name, undefined, snapshot))
  }

  message(message: Message): Part<Message> {
    return this.#knownMessages.get(message) ?? this.#addMessage(message)
  }

  #addMessage(message: Message): Part<Message> {
    const part = cached(this.#messages, message.key, () => this.#create(message))
    this.#knownMessages.set(message, part)
    return part
  }

  #actor(name: string, local: Local | undefined, snapshot: Snapshot): Part<ActorState> {
    const known = cached(this.#snapshots, `${name} ${snapshot.text}`, () => this.#create(snapshot))
    // Share the snapshot's part only if the values are identical. Equal text is not enough, since a property can see the order of keys.
    return this.#create({
      name,
      local,
      stored: snapshot.stored,
      snapshot: isUnchanged(snapshot.exposed, known.value.exposed) ? known : this.#create(snapshot),
    })
  }

  #create<T>(value: T): Part<T> {
    return { value, high: this.#random.uint32() | 0, low: this.#random.uint32() | 0, images: undefined }
  }
}
