/**
 * Exhaustive search: visits the reachable states breadth first, so the first failure has the fewest steps. A state is expanded once.
 * Deliveries to different actors commute, and sleep sets (Godefroid, 1996) take them in only one order. That skips transitions but no
 * state, so the invariants are still checked in each.
 */

import { checkSignal } from '../definition.js'
import type { Choice } from './choices.js'
import { Endings, isHolding } from './endings.js'
import { idsTo, type Model, type Position } from './model.js'
import type { Covered, Verdict } from './protocol.js'
import { RunOn } from './run-on.js'
import { keyOf } from './world.js'

export interface ExploreOptions {
  /** The most steps of a run. Default: no limit. */
  readonly depth?: number | undefined
  /** The most states to visit. */
  readonly states?: number | undefined
  /** Turns the sleep sets off, to test them. */
  readonly unreduced?: boolean
  readonly onProgress?: ((covered: Covered) => void) | undefined
}

export interface Explored extends Covered {
  /** The schedule of the first failing run. */
  readonly failed?: readonly string[]
  /** The verdict of the first run that was inconclusive. */
  readonly inconclusive?: Verdict
  /** See RunOn. */
  readonly leftTimers: boolean
}

const statesDefault = 200_000
/** This many steps of Endings count as one state towards the limit. */
const endingStepsPerState = 5
const progressStates = 2_000

/** A position without its past, which would keep every visited state in memory. */
interface Node {
  readonly position: Position
  readonly key: string
  readonly choicePath: ChoicePath | undefined
  /** Deliveries that another branch has taken, and that commute with every step since. */
  readonly asleep: readonly Choice[]
  /** On a second visit, the ids of the choices that were asleep in the first. */
  readonly only?: readonly string[]
}

/** The choices that led to a state, as a linked list from the last one back. */
interface ChoicePath {
  readonly id: string
  readonly before: ChoicePath | undefined
}

export async function explore(model: Model, options: ExploreOptions): Promise<Explored> {
  const search = new Search(model, options)
  return search.run()
}

class Search {
  readonly #model: Model
  readonly #options: ExploreOptions
  /** For each state, the ids of the choices that have been asleep in every visit. */
  readonly #visited = new Map<string, readonly string[]>()
  /** The state that each state's default choice leads to. Only merged states can form a cycle. */
  readonly #defaults = new Map<string, string>()
  readonly #texts = new Map<string, number>()
  readonly #covered = { states: 0, transitions: 0, skipped: 0, runs: 0, depth: 0 }
  readonly #runOn = new RunOn()
  readonly #endings: Endings
  /** The positions at rest that still have timers. */
  readonly #ends: Pick<Node, 'position' | 'choicePath'>[] = []
  #isRefused = false
  #next: Node[] = []
  #failed: string[] | undefined
  #inconclusive: Verdict | undefined

  constructor(model: Model, options: ExploreOptions) {
    this.#model = model
    this.#options = options
    this.#endings = new Endings(model)
  }

  async run(): Promise<Explored> {
    const { depth = Number.POSITIVE_INFINITY, states = statesDefault, onProgress } = this.#options
    const covered = this.#covered
    this.#visit(await this.#model.start(), undefined, [])
    for (let reported = 0; this.#next.length > 0 && !this.#failed; covered.depth++) {
      if (covered.depth >= depth) return this.#result('depth')
      const level = this.#next.reverse()
      this.#next = []
      for (let node = level.pop(); node && !this.#failed; node = level.pop()) {
        if (covered.states >= states || this.#endings.steps >= Math.max(states, statesDefault) * endingStepsPerState)
          return this.#result('states')
        await this.#expand(node)
        if (this.#ends.length > 0) await this.#runEndsOn()
        if (this.#isRefused) return this.#result()
        if (covered.states - reported < progressStates) continue
        reported = covered.states
        onProgress?.({ ...covered })
        // Known steps need no turn, so without this one an abort might never arrive.
        await new Promise<void>(this.#model.options.turn)
        checkSignal(this.#model.options.signal)
      }
    }
    return this.#result()
  }

  async #runEndsOn(): Promise<void> {
    for (const { position, choicePath } of this.#ends.splice(0)) {
      const end = position.verdict
        ? position
        : await (isHolding(position) ? this.#endings.finish(position) : this.#endings.lookAhead(position))
      const last = await this.#runOn.from(this.#model, end, this.#covered.transitions)
      if (last.verdict?.outcome === 'failed') this.#failed ??= [...idsOf(choicePath), ...idsTo(last).slice(1)]
      if (last.verdict?.outcome === 'inconclusive') this.#inconclusive ??= last.verdict
    }
  }

  #result(limit?: Covered['limit']): Explored {
    const endless: Verdict = { outcome: 'inconclusive', property: '', message: 'Messages can circle for ever without time passing' }
    const [failed, inconclusive] = [this.#failed, this.#inconclusive ?? (hasCycle(this.#defaults) ? endless : undefined)]
    return {
      ...this.#covered,
      leftTimers: this.#runOn.leftTimers || this.#endings.hasSampled,
      ...(limit && { limit }),
      ...(failed && { failed }),
      ...(inconclusive && { inconclusive }),
    }
  }

  async #expand({ position, key, choicePath, asleep, only }: Node): Promise<void> {
    const model = this.#model
    const taken = [...asleep]
    if (model.options.merge && !only)
      this.#defaults.set(key, keyOf((await model.take(position, position.choices[0] as Choice)).world, this.#intern))
    for (const choice of position.choices) {
      if (choice.redundant || (only && !only.includes(choice.id))) continue
      const isAsleep = asleep.some(({ id }) => id === choice.id)
      if (isAsleep) this.#covered.skipped++
      // A crash in the middle of a step is another transition, which is never asleep.
      if (isAsleep && position.world.budget.crashes === 0) continue
      const next = await model.take(position, choice)
      if (!isAsleep) {
        this.#visit(next, choicePath, next.isLocal ? taken.filter(({ actor }) => actor !== choice.actor) : [])
        if (next.isLocal && !this.#options.unreduced) taken.push(choice)
      }
      for (const cut of only ? [] : model.interruptions(next)) this.#visit(await model.take(position, cut), choicePath, [])
    }
  }

  #visit(reached: Position, before: ChoicePath | undefined, asleep: readonly Choice[]): void {
    const { choice, verdict, world } = reached
    const choicePath = choice && { id: choice.id, before }
    if (choice) this.#covered.transitions++
    if (verdict?.outcome === 'failed') this.#failed ??= idsOf(choicePath)
    if (verdict?.outcome === 'inconclusive') this.#inconclusive ??= verdict
    if (world.refused) [this.#isRefused, this.#inconclusive] = [true, verdict]
    const key = keyOf(world, this.#intern)
    const ids: readonly string[] = asleep.length === 0 ? none : asleep.map(({ id }) => id)
    const known = this.#visited.get(key)
    const only = known?.filter((id) => !ids.includes(id))
    if (only?.length === 0) return
    const still = known ? known.filter((id) => ids.includes(id)) : ids
    this.#visited.set(key, still)
    if (!known) this.#covered.states++
    const isEnd = verdict !== undefined || isHolding(reached)
    if (!known && isEnd) this.#covered.runs++
    const position = { ...reached, previous: undefined, events: none, visible: none }
    if (!known && (position.beyond || (position.isAtRest && !verdict))) this.#ends.push({ position, choicePath })
    if (!isEnd) this.#next.push({ position, key, choicePath, asleep: asleep.filter(({ id }) => still.includes(id)), ...(only && { only }) })
  }

  readonly #intern = (text: string): number => {
    const number = this.#texts.get(text) ?? this.#texts.size
    this.#texts.set(text, number)
    return number
  }
}

const none: readonly never[] = []

function hasCycle(next: ReadonlyMap<string, string>): boolean {
  const walks = new Map<string, string>()
  for (const start of next.keys()) {
    let key: string | undefined = start
    for (; key !== undefined && !walks.has(key); key = next.get(key)) walks.set(key, start)
    if (key !== undefined && walks.get(key) === start) return true
  }
  return false
}

function idsOf(last: ChoicePath | undefined): string[] {
  const ids: string[] = []
  for (let choicePath = last; choicePath; choicePath = choicePath.before) ids.push(choicePath.id)
  return ids.reverse()
}
