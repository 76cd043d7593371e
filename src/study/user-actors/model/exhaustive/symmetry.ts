/**
 * Symmetry reduction (Ip and Dill, 1996) that verifies the symmetry, so the user need not declare it. A permutation exchanges similar
 * actors, and the "image" of a state, message or step is what the permutation turns it into. A symmetric state represents itself and all
 * its images.
 *
 * The actors' code may still depend on their names, so each new step is also run on every image of its actor. If all these steps have
 * matching effects, their resulting states and messages are recorded as each other's images, whatever values they hold. If not, the search
 * takes the step in each image of the state, and continues from there without symmetry. So every image is really reachable.
 */
import { type Awaitable, andThen, inSequence } from '../awaitable.js'
import type { Choice, Limits } from '../choices.js'
import { type Local, type LocalStep, withoutNotes } from '../local.js'
import type { Message } from '../message.js'
import { abortOf, type Model } from '../model.js'
import type { Effect, Input } from '../process.js'
import { type Transition, visibleOf } from '../transition.js'
import { copyFlight, copyWorld, type Slot, type World } from '../world.js'
import { Fingerprinter } from './fingerprint.js'
import { imageOf, type Part, type Parts } from './parts.js'
import { type Permutation, permutationsOf, productsOf } from './permutations.js'

/**
 * How a step's effects match those of its images:
 * - 'in-order': they match one by one, in the same order.
 * - 'by-receiver': they match only in another order, as in a broadcast. A crash in the middle of such a step is not symmetric.
 * - 'none': they do not match.
 */
type Match = 'in-order' | 'by-receiver' | 'none'

export class Symmetry {
  /** The numbers of the permutations. */
  readonly all: readonly number[]
  readonly #model: Model
  readonly #parts: Parts
  readonly #permutations: readonly Permutation[]
  readonly #products: readonly (readonly number[])[]
  readonly #matches = new Map<LocalStep, Match>()

  constructor(model: Model, parts: Parts, groups: readonly (readonly string[])[]) {
    this.#model = model
    this.#parts = parts
    this.#permutations = permutationsOf(groups)
    this.#products = productsOf(this.#permutations, groups.flat())
    this.all = [...this.#permutations.keys()]
  }

  /** Whether the first state equals all its images. Call it before anything else. */
  async holdsAtStart(first: World): Promise<boolean> {
    if (this.all.length === 1 || !canBeSymmetric(first)) return false
    for (const { name } of first.slots) this.#relate(this.#permutations.map((rename) => this.#parts.down(rename(name))))
    for (const { local } of first.slots) if (!local?.origin || (await this.#match(local.origin)) === 'none') return false
    const hashes = new Fingerprinter(this.#parts, this.all.length)
    return hashes.hash(first, true) !== undefined && new Set(hashes.highs).size === 1 && new Set(hashes.lows).size === 1
  }

  /** Whether symmetry survives a transition from a symmetric state, because all images of that state have a matching transition. */
  survives({ step, world }: Transition, { cut }: Choice): Awaitable<boolean> {
    if (!canBeSymmetric(world)) return false
    return !step || andThen(this.#matches.get(step) ?? this.#match(step), (match) => (cut ? match === 'in-order' : match !== 'none'))
  }

  /** Applies a permutation to a state and one of its choices. The choice keeps its id, which imageOfId() renames only for a failing run. */
  imageOf(world: World, choice: Choice, permutation: number): { readonly world: World; readonly choice: Choice } {
    if (permutation === 0) return { world, choice }
    const rename = this.#permutations[permutation] as Permutation
    const { slots, network, fired, partition } = world
    const image = copyWorld(world)
    for (const slot of slots) {
      const moved = this.#slot(slot, permutation)
      image.slots[slots.findIndex(({ name }) => name === moved.name)] = moved
    }
    image.network = network.map((flight) => copyFlight(flight, this.#message(flight.message, permutation)))
    image.fired = fired.map(({ name, site }) => ({ name: rename(name), site }))
    image.partition = partition && { side: this.#partitionOf(partition.side.map(rename)).side, by: partition.by }
    const { id, type, at, actor, flight, cost, side, cut } = choice
    return {
      world: image,
      choice: {
        id,
        type,
        at,
        actor: actor && rename(actor),
        flight: flight && image.network[network.indexOf(flight)],
        cost,
        side: side && this.#partitionOf(side.map(rename)).side,
        cut,
      },
    }
  }

  imageOfId(id: string, permutation: number): string {
    const rename = this.#permutations[permutation] as Permutation
    const side = this.#model.limits.partitions.find((one) => one.id === id)?.side
    if (side) return this.#partitionOf(side.map(rename)).id
    return id.replace(id.includes('>') ? /[\w-]+(?=>)|(?<=>)[\w-]+/g : /(?<=:)[\w-]+/, rename)
  }

  /** Finds the partition that cuts off `names`. A split into equal halves is listed only once, so it may be listed by the other half. */
  #partitionOf(names: readonly string[]): Limits['partitions'][number] {
    const ofSize = this.#model.limits.partitions.filter(({ side }) => side.length === names.length)
    const find = (isListed: boolean) => ofSize.find(({ side }) => names.every((name) => side.includes(name) === isListed))
    return (find(true) ?? find(false)) as Limits['partitions'][number]
  }

  #slot(slot: Slot, permutation: number): Slot {
    const { name, local, stored, snapshot } = imageOf(this.#parts.slot(slot), permutation).value
    const serving = slot.serving.map((call) => this.#message(call, permutation))
    const { incarnation, timers, monitors, restart } = slot
    return { name, local, incarnation, stored, snapshot: snapshot.value, timers, serving, monitors, restart }
  }

  #stored(name: string, stored: string | undefined, permutation: number): string | undefined {
    return imageOf(this.#parts.down(name, stored), permutation).value.stored
  }

  #message(message: Message, permutation: number): Message {
    return imageOf(this.#parts.message(message), permutation).value
  }

  #step({ from, input, now }: LocalStep, permutation: number): Awaitable<LocalStep> {
    const { locals } = this.#model
    if (input.type === 'start') {
      const root = locals.root((this.#permutations[permutation] as Permutation)(from.name))
      return locals.step(root, { ...input, stored: this.#stored(from.name, input.stored, permutation) }, now)
    }
    const image: Input = input.type === 'message' ? { type: 'message', message: this.#message(input.message, permutation) } : input
    return locals.step(imageOf(this.#parts.running(from), permutation).value.local as Local, image, now)
  }

  #match(step: LocalStep): Awaitable<Match> {
    const images: LocalStep[] = []
    const ran = inSequence(this.all, (permutation) => andThen(this.#step(step, permutation), (image) => images.push(image)))
    return andThen(ran, () => {
      const match = !this.#relateSteps(step, images) ? 'none' : this.#areInOrder(step, images) ? 'in-order' : 'by-receiver'
      for (const image of images) this.#matches.set(image, match)
      return match
    })
  }

  /**
   * Pairs each effect of a step with the next effect for the corresponding receiver in each image, and records the pairs as images. Returns
   * false if the effects do not match.
   */
  #relateSteps(step: LocalStep, images: readonly LocalStep[]): boolean {
    const parts = this.#parts
    const left = images.map(({ effects }) => withoutNotes(effects))
    for (const effect of withoutNotes(step.effects)) {
      const orbit: Part[] = []
      for (const [i, effects] of left.entries()) {
        const index = effects.findIndex((other) => this.#hasMatchingReceiver(effect, other, i))
        const [image] = index < 0 ? [] : effects.splice(index, 1)
        if (!image || !isAlike(effect, image)) return false
        if (image.type === 'send') orbit.push(parts.message(image.message))
        if (image.type === 'store') orbit.push(parts.down((images[i] as LocalStep).from.name, image.stored))
      }
      if (!this.#relate(orbit)) return false
    }
    const isWhole = images.every(({ readsTime }, i) => readsTime === step.readsTime && left[i]?.length === 0)
    return isWhole && this.#relate(images.map(({ to }) => parts.running(to)))
  }

  #areInOrder(step: LocalStep, images: readonly LocalStep[]): boolean {
    const own = visibleOf(step)
    return images.every((image, i) => visibleOf(image).every((effect, place) => this.#hasMatchingReceiver(own[place] as Effect, effect, i)))
  }

  #hasMatchingReceiver(effect: Effect, image: Effect, permutation: number): boolean {
    if (effect.type !== 'send') return image.type !== 'send'
    return image.type === 'send' && image.message.to === this.#permutations[permutation]?.(effect.message.to)
  }

  /**
   * `orbit[i]` is the image of `orbit[0]` under permutation i. This derives and records the images of every part in the orbit. It returns
   * false, and records nothing, if they contradict each other or the images that are already known.
   */
  #relate(orbit: readonly Part[]): boolean {
    const found = new Map<Part, readonly Part[]>()
    for (const [i, part] of orbit.entries()) {
      const images = (this.#products[i] as number[]).map((product) => orbit[product] as Part)
      if ((part.images ?? found.get(part))?.some((known, j) => known !== images[j])) return false
      found.set(part, images)
    }
    for (const [part, images] of found) part.images = images
    return true
  }
}

/**
 * Whether nothing in a state depends on the order or the names of the actors. Restarts of several actors follow the order of the
 * supervision tree, and so do timers after the faults have ended. An `eventually` property may name any actor.
 */
const canBeSymmetric = (world: World): boolean =>
  !world.convergence &&
  !abortOf(world) &&
  world.slots.every(({ restart, timers }) => !restart?.after && (world.calmAt === undefined || timers.length === 0))

/** Whether the model handles two effects in the same way. An effect of a type that is not listed here ends the symmetry. */
function isAlike(one: Effect, other: Effect): boolean {
  switch (one.type) {
    case 'send':
      return other.type === 'send' && hasAlikeHeader(one.message, other.message)
    case 'timer':
      return other.type === 'timer' && one.id === other.id && one.ms === other.ms && one.site === other.site
    case 'cancel':
      return other.type === 'cancel' && one.id === other.id
    case 'returned':
      return other.type === 'returned' && one.hasHistory === other.hasHistory
    default:
      return one.type === 'store' && other.type === 'store'
  }
}

/** Failure messages never match, because the model also creates failures itself, and those have no images. */
const hasAlikeHeader = (one: Message, other: Message): boolean =>
  one.type !== 'failure' &&
  one.type === other.type &&
  one.method === other.method &&
  one.id === other.id &&
  one.incarnation === other.incarnation
