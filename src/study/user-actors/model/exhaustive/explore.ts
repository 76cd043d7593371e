/**
 * Exhaustive search: visits the reachable states breadth first, so the first failure has the fewest steps. Three reductions save work, and
 * the properties still see every reachable combination of the actors' values:
 * - Sleep sets skip a delivery that another branch has already taken, while it commutes with the steps since. That delivery is "asleep".
 * - Postponed faults skip states, by dropping or duplicating a message only when that can make a difference.
 * - Symmetry skips states that differ only by a permutation of interchangeable actors. Such a renamed state is an "image".
 */

import { checkSignal } from '../../definition.js'
import { type Awaitable, andThen, inSequence } from '../awaitable.js'
import { type Choice, choicesOf } from '../choices.js'
import { idsTo, type Model, type Position, plainlyGoesOn } from '../model.js'
import type { Covered, Verdict } from '../protocol.js'
import { RunOn } from '../run-on.js'
import type { Transition } from '../transition.js'
import type { World } from '../world.js'
import { Endings, isHolding } from './endings.js'
import { FaultTiming } from './fault-timing.js'
import { Fingerprinter } from './fingerprint.js'
import { Invariants } from './invariants.js'
import { imageOf, type Part, Parts } from './parts.js'
import { similarActors } from './permutations.js'
import { type Delivery, forOthers, SleepSets } from './sleep-sets.js'
import { Symmetry } from './symmetry.js'
import { none, Visited } from './visited.js'

const allReductions = { sleepSets: true, postponedFaults: true, symmetry: true }
type Reductions = Readonly<Partial<typeof allReductions>>

export interface ExploreOptions {
  /** The most steps of a run. Default: no limit. */
  readonly depth?: number | undefined
  /** The most states to visit. */
  readonly states?: number | undefined
  /** The reductions to use, for tests and benchmarks. Default: all. */
  readonly reductions?: Reductions
  readonly onProgress?: ((covered: Covered) => void) | undefined
}

export interface Explored extends Covered {
  /** The schedule of the first failing run. */
  readonly failed?: readonly string[]
  /** The verdict of the first run that was inconclusive. */
  readonly inconclusive?: Verdict
  /** Whether some run was stopped while it still had timers, or was only sampled from there on. */
  readonly leftTimers: boolean
  /** The groups of actors that symmetry reduction exchanged. */
  readonly interchangeable: readonly (readonly string[])[]
}

const statesDefault = 200_000
/** Endings finishes runs outside the breadth-first search. This many of its steps count as one state towards the limit. */
const endingStepsPerState = 5
const progressStates = 2_000

/**
 * The ids of the choices that led to a state, as a linked list from the last choice back. An entry that is a number names a permutation,
 * which renames the actors in all earlier choices.
 */
type Path = { readonly last: string | number; readonly before: Path } | undefined

/** A state to continue from. It has no link to earlier states, because that would keep every visited state in memory. */
interface Source {
  readonly world: World
  readonly path: Path
  /** Whether the state also represents all its images. */
  readonly isSymmetric: boolean
  /** Deliveries that another branch has taken, and that commute with every step since. */
  readonly asleep: readonly Delivery[]
}

/** A state that is being expanded. Each delivery that is taken from it is added to `asleep`, for the choices that follow. */
interface Branch extends Source {
  readonly asleep: Delivery[]
  /** The permutation that made this image of a state, or 0. The path and the choices' ids still use the names of the original state. */
  readonly renaming: number
}

/** A state to expand. */
interface Node extends Source {
  /** The state's number in Visited, and the permutation that maps the state to the image that Visited recorded. */
  readonly state: number
  readonly permutation: number
  /**
   * On a repeated visit, the deliveries that were asleep in all earlier visits and must be taken now. They are renamed by `permutation`.
   */
  readonly woken: readonly Part[] | undefined
  /** A postponed fault that is still to be applied. Only a step on its link follows, and the state in between is not recorded. */
  readonly fault: Choice | undefined
}

function pathAfter({ path, renaming }: Branch, { id }: Choice): Path {
  const next = { last: id, before: path }
  return renaming === 0 ? next : { last: renaming, before: next }
}

export async function explore(model: Model, options: ExploreOptions): Promise<Explored> {
  return new Search(model, options, (await model.start()).world).run()
}

class Search {
  readonly #model: Model
  readonly #options: ExploreOptions
  readonly #reductions: Reductions
  readonly #first: World
  readonly #parts: Parts
  readonly #symmetry: Symmetry
  readonly #sleepSets: SleepSets
  readonly #hashes: Fingerprinter
  readonly #invariants: Invariants
  readonly #visited = new Visited()
  readonly #covered = { states: 0, transitions: 0, skipped: 0, runs: 0, depth: 0 }
  readonly #runOn = new RunOn()
  readonly #endings: Endings
  /** The positions at rest that still have timers. */
  readonly #ends: { readonly position: Position; readonly path: Path }[] = []
  #interchangeable: Explored['interchangeable']
  /** Whether an actor did something that the model cannot control, such as starting a real timer. That ends the search. */
  #isRefused = false
  /** Whether the current node has a transition to a known state that is no deeper than itself. Every cycle has such a transition. */
  #hasLedBack = false
  #next: Node[] = []
  #failed: string[] | undefined
  #inconclusive: Verdict | undefined

  constructor(model: Model, options: ExploreOptions, first: World) {
    this.#model = model
    this.#options = options
    this.#reductions = options.reductions ?? allReductions
    this.#first = first
    this.#parts = new Parts(model.locals)
    this.#interchangeable = this.#reductions.symmetry ? similarActors(model, first) : none
    this.#symmetry = new Symmetry(model, this.#parts, this.#interchangeable)
    this.#sleepSets = new SleepSets(this.#parts)
    this.#hashes = new Fingerprinter(this.#parts, this.#symmetry.all.length)
    this.#invariants = new Invariants(model.evidence.properties, this.#parts)
    this.#endings = new Endings(model)
  }

  async run(): Promise<Explored> {
    const { depth = Number.POSITIVE_INFINITY, onProgress } = this.#options
    const covered = this.#covered
    if (!(await this.#symmetry.holdsAtStart(this.#first))) this.#interchangeable = none
    this.#visit(this.#first, undefined, this.#interchangeable.length > 0, none)
    for (let reported = 0; this.#next.length > 0 && !this.#failed; covered.depth++) {
      if (covered.depth >= depth) return this.#result('depth')
      const level = this.#next.reverse()
      this.#next = []
      for (let node = level.pop(); node && !this.#failed; node = level.pop()) {
        if (this.#isAtLimit()) return this.#result('states')
        const pending = node.fault ? this.#expandAfter(node, node.fault) : this.#expand(node, node.world)
        if (pending instanceof Promise) await pending
        if (this.#ends.length > 0) await this.#runEndsOn()
        if (this.#isRefused) return this.#result()
        if (covered.states - reported < progressStates) continue
        reported = covered.states
        onProgress?.({ ...covered })
        // Yield to the event loop. Cached steps never do, so an abort might otherwise never be noticed.
        await new Promise<void>(this.#model.options.turn)
        checkSignal(this.#model.options.signal)
      }
    }
    return this.#result()
  }

  /** Besides states, this limits the actors' local states, which take the most memory. A symmetric state can add one for each image. */
  #isAtLimit(): boolean {
    const { states = statesDefault } = this.#options
    const work = Math.max(this.#endings.steps / endingStepsPerState, this.#parts.localStates)
    return this.#covered.states >= states || work >= Math.max(states, statesDefault)
  }

  async #runEndsOn(): Promise<void> {
    for (const { position, path } of this.#ends.splice(0)) {
      const end = position.verdict
        ? position
        : await (isHolding(position) ? this.#endings.finish(position) : this.#endings.lookAhead(position))
      const last = await this.#runOn.from(this.#model, end, this.#covered.transitions)
      if (last.verdict?.outcome === 'failed') this.#failed ??= [...this.#idsOf(path), ...idsTo(last)]
      if (last.verdict?.outcome === 'inconclusive') this.#inconclusive ??= last.verdict
    }
  }

  #result(limit?: Covered['limit']): Explored {
    const endless: Verdict = { outcome: 'inconclusive', property: '', message: 'Messages can circle for ever without time passing' }
    const failed = this.#failed
    const inconclusive = this.#inconclusive ?? (this.#visited.hasDefaultCycle() ? endless : undefined)
    return {
      ...this.#covered,
      leftTimers: this.#runOn.leftTimers || this.#endings.hasSampled,
      interchangeable: this.#interchangeable,
      ...(limit && { limit }),
      ...(failed && { failed }),
      ...(inconclusive && { inconclusive }),
    }
  }

  /** Takes every open choice of a state. Deliveries come first, so that they can be asleep after the other choices. */
  #expand(node: Node, world: World): Awaitable<void> {
    const { merge } = this.#model.options
    const { path, isSymmetric } = node
    const all = choicesOf(world, this.#model.limits)
    const timing = this.#reductions.postponedFaults ? new FaultTiming(world, all) : undefined
    const queue: Choice[] = []
    const others: Choice[] = []
    const postponed: Choice[] = []
    for (const choice of all)
      if (this.#isOpen(node, choice))
        (choice.type === 'deliver' ? queue : timing && timing.of(choice) !== 'now' ? postponed : others).push(choice)
    for (const choice of others) queue.push(choice)
    const branch = { world, path, isSymmetric, asleep: node.asleep.slice(), renaming: 0 }
    // With `merge`, equal states are merged, so the states can form a cycle. The default choice is then never asleep, so that the cycle is
    // detected. A fault is not postponed at a node that leads back, because a cycle would postpone it for ever.
    const byDefault = merge && !node.woken && !node.fault ? all[0] : undefined
    const canSleep = !(merge && postponed.length > 0)
    this.#hasLedBack = false
    const done = inSequence(queue, (choice) =>
      choice.cut ? this.#follow(branch, choice) : this.#take(node, branch, choice, queue, choice === byDefault, canSleep),
    )
    return andThen(done, () =>
      inSequence(postponed, (fault) =>
        merge && this.#hasLedBack ? this.#follow(branch, fault) : this.#postpone(branch, fault, timing?.of(fault) === 'with-link'),
      ),
    )
  }

  #isOpen({ world, woken, permutation, fault }: Node, choice: Choice): boolean {
    if (!woken) return !fault || choice.flight?.message.link === fault.flight?.message.link
    const delivery = this.#sleepSets.deliveryOf(choice, world)
    return delivery !== undefined && woken.includes(imageOf(delivery, permutation))
  }

  #postpone(from: Branch, fault: Choice, isWithLink: boolean): void {
    const { world, isSymmetric } = from
    const { acted } = this.#model.evidence
    // Count the drop as covered now, because the search may reach its depth limit before it takes the postponed drop.
    if (fault.type === 'drop' && !acted.has('drops') && world.slots.some(({ name, local }) => local && name === fault.actor))
      acted.add('drops')
    if (!isWithLink) {
      this.#covered.skipped++
      return
    }
    const asleep = forOthers(from.asleep, fault.actor)
    this.#next.push({ world, path: pathAfter(from, fault), isSymmetric, state: -1, permutation: 0, asleep, woken: undefined, fault })
  }

  #expandAfter(node: Node, fault: Choice): Awaitable<void> {
    this.#covered.transitions++
    return andThen(this.#model.transition(node.world, fault), ({ world }) => this.#expand(node, world))
  }

  /** Takes a choice unless it is asleep, and queues the crashes that can interrupt its step. */
  #take(node: Node, from: Branch, choice: Choice, queue: Choice[], isDefault: boolean, canSleep: boolean): Awaitable<void> {
    const delivery = this.#reductions.sleepSets ? this.#sleepSets.deliveryOf(choice, from.world) : undefined
    const isAsleep = canSleep && !isDefault && delivery !== undefined && node.asleep.includes(delivery)
    if (isAsleep) this.#covered.skipped++
    // A crash in the middle of a step is another transition, which is never asleep.
    if (isAsleep && from.world.budget.crashes === 0) return
    return andThen(this.#model.transition(from.world, choice), (transition) => {
      if (isAsleep) {
        queue.push(...this.#cutsOf(choice, transition))
        return undefined
      }
      return andThen(this.#arrive(from, choice, transition), (state) => {
        if (state === undefined) return
        if (delivery) this.#sleepSets.add(from.asleep, delivery, transition)
        if (isDefault) this.#visited.defaults.set(node.state, state)
        if (!node.woken) for (const cut of this.#cutsOf(choice, transition)) queue.push(cut)
      })
    })
  }

  #cutsOf(choice: Choice, { world, step }: Transition): Choice[] {
    return this.#model.interruptions({ choice, world, step })
  }

  #follow(from: Branch, choice: Choice): Awaitable<unknown> {
    return andThen(this.#model.transition(from.world, choice), (transition) => this.#arrive(from, choice, transition))
  }

  /**
   * Visits the state that a transition reaches, and returns its number. If the transition breaks the symmetry, this takes the choice in
   * each image of the source state instead, and returns undefined.
   */
  #arrive(from: Branch, choice: Choice, transition: Transition): Awaitable<number | undefined> {
    const survives = !from.isSymmetric || this.#symmetry.survives(transition, choice)
    if (survives instanceof Promise) return survives.then(() => this.#arrive(from, choice, transition))
    const asleep = this.#sleepSets.after(from.asleep, from.world, choice, transition)
    const state = survives ? this.#visit(transition.world, pathAfter(from, choice), from.isSymmetric, asleep) : undefined
    return state ?? andThen(this.#followInImages(from, choice), () => undefined)
  }

  /** Takes a choice and its interruptions in each image of a state. */
  #followInImages(from: Branch, original: Choice): Awaitable<void> {
    return inSequence(this.#symmetry.all, (renaming) => {
      const { world, choice } = this.#symmetry.imageOf(from.world, original, renaming)
      const image = { world, path: from.path, isSymmetric: false, asleep: from.asleep.map((one) => imageOf(one, renaming)), renaming }
      return andThen(this.#model.transition(world, choice), (transition) =>
        andThen(this.#arrive(image, choice, transition), () =>
          inSequence(this.#cutsOf(choice, transition), (cut) => this.#follow(image, cut)),
        ),
      )
    })
  }

  /**
   * Records a state and queues it for expansion if necessary. Returns its number, or undefined if it is marked as symmetric but contains a
   * part whose images are unknown.
   */
  #visit(reached: World, path: Path, isSymmetric: boolean, sleeping: Node['asleep']): number | undefined {
    const visited = this.#visited
    const hashes = this.#hashes
    const depth = path ? this.#covered.depth + 1 : 0
    const position = plainlyGoesOn(reached, depth) ? undefined : this.#model.positionAt(reached, depth)
    const world = position?.world ?? reached
    const permutation = hashes.hash(world, isSymmetric)
    if (permutation === undefined) return undefined
    if (path) this.#covered.transitions++
    const state = visited.numbers.numberOf(hashes.highs[permutation] as number, hashes.lows[permutation] as number)
    const woken = visited.record(
      state,
      depth,
      permutation === 0 || sleeping === none ? sleeping : sleeping.map((one) => imageOf(one, permutation)),
    )
    if (woken) this.#hasLedBack ||= (visited.depths[state] as number) < depth
    else this.#checkNew(world, path, isSymmetric)
    if ((position && this.#endsAt(position, path, !woken)) || woken?.length === 0) return state
    const asleep = woken ? sleeping.filter((one) => visited.asleepIn(state).includes(imageOf(one, permutation))) : sleeping
    this.#next.push({ world, path, isSymmetric, state, permutation, asleep, woken, fault: undefined })
    return state
  }

  #checkNew(world: World, path: Path, isSymmetric: boolean): void {
    this.#covered.states++
    const broken = world.refused ? undefined : this.#invariants.brokenImage(world, isSymmetric ? this.#symmetry.all.length : 1)
    if (broken === undefined) return
    this.#failed ??= this.#idsOf({ last: broken, before: path })
    this.#covered.runs++
  }

  /** Records a position's verdict, and returns whether the search goes no further there. */
  #endsAt(position: Position, path: Path, isNew: boolean): boolean {
    const { verdict, world, beyond, isAtRest } = position
    if (verdict?.outcome === 'failed') this.#failed ??= this.#idsOf(path)
    if (verdict?.outcome === 'inconclusive') this.#inconclusive ??= verdict
    if (world.refused) [this.#isRefused, this.#inconclusive] = [true, verdict]
    const isEnd = verdict !== undefined || isHolding(position)
    if (isNew && isEnd) this.#covered.runs++
    if (isNew && (beyond || (isAtRest && !verdict))) this.#ends.push({ position, path })
    return isEnd
  }

  #idsOf(path: Path): string[] {
    const ids: string[] = []
    let permutation = 0
    // Only a symmetric state is permuted, and no symmetric state follows. So a path has at most one permutation besides the identity.
    for (let one = path; one; one = one.before)
      if (typeof one.last === 'number') permutation ||= one.last
      else ids.push(this.#symmetry.imageOfId(one.last, permutation))
    return ids.reverse()
  }
}
