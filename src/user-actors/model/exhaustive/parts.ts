/** The parts of states that belong to certain actors. Equal parts are one object, with 64 random bits for fingerprints. */
import { createRandom } from '../../../base/random.js'
import type { Snapshot } from '../../properties.js'
import { isUnchanged } from '../../values.js'
import { cached } from '../cached.js'
import type { Local, Locals } from '../local.js'
import type { Message } from '../message.js'
import type { Slot } from '../world.js'

export interface Part<T = unknown> {
  readonly value: T
  readonly high: number
  readonly low: number
  /** What takes its place under each permutation of the actors. Symmetry sets it. */
  images: readonly Part<T>[] | undefined
}

/** An actor in a local state, or one that is down. */
export interface ActorState {
  readonly name: string
  readonly local: Local | undefined
  readonly stored: string | undefined
  /** What the properties see of it. */
  readonly snapshot: Part<Snapshot>
}

/** Permutation 0 is the identity, which needs no symmetry. */
export const imageOf = <T>(part: Part<T>, permutation: number): Part<T> =>
  permutation === 0 ? part : (part.images?.[permutation] as Part<T>)

export class Parts {
  readonly #locals: Locals
  readonly #random = createRandom('fingerprints')
  /** By the id of the local state. */
  readonly #running: (Part<ActorState> | undefined)[] = []
  readonly #down = new Map<Snapshot, Part<ActorState>>()
  readonly #snapshots = new Map<string, Part<Snapshot>>()
  readonly #messages = new Map<string, Part<Message>>()
  /** Saves comparing keys. */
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

  /** Without `stored`, it also stands for the actor's name. */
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
    // A property can see more than the text has, such as the order of keys.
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
