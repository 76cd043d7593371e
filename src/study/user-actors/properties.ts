/** Reads an actor's state, evaluates a system's properties over the states of all actors, and measures what they saw. */
import { messageOf } from '../../base/errors.js'
import type { Obligation } from '../../base/obligations.js'
import type { Broken, Unmet } from './convergence.js'
import { FieldWatch } from './field-watch.js'
import { parseStored } from './packing.js'
import type { Properties, States, SystemDefinition } from './types.js'
import { canonical, define, isUnchanged, plainlyDiffers, StateCopier, typeOf } from './values.js'

/** An actor's state at one moment. It shares nothing with the actor. */
export class Snapshot {
  readonly values: States[string]
  /** Set if it lacks some object's private fields. */
  readonly isPartial: boolean
  readonly stored: string | undefined
  /** A second copy, to detect changes. A property may change `values`, as sort() does. */
  readonly exposed: unknown
  #text: string | undefined

  constructor(stored: string | undefined, exposed: object) {
    const copier = new StateCopier()
    this.values = copier.copy(exposed) as States[string]
    this.exposed = copier.copy(exposed)
    this.isPartial = copier.isPartial
    this.stored = stored
    if (stored === undefined) return
    for (const [key, value] of Object.entries(parseStored(stored))) if (!Object.hasOwn(this.values, key)) define(this.values, key, value)
  }

  /** Equal for equal values. */
  get text(): string {
    return (this.#text ??= `${this.stored ?? '{}'}${canonical(this.exposed)}`)
  }

  /** Whether the texts are equal, which seldom needs them. */
  equals(other: Snapshot | undefined): boolean {
    if (this === other) return true
    return (
      other !== undefined &&
      (this.stored ?? '{}') === (other.stored ?? '{}') &&
      !plainlyDiffers(this.exposed, other.exposed) &&
      this.text === other.text
    )
  }
}

/** Combines the stored values with what the actor exposes. Throws a TypeError if that is not an object of data. */
export function snapshotOf(stored: string | undefined, read?: () => object, previous?: Snapshot): Snapshot {
  const exposed = read ? read() : {}
  if (typeOf(exposed) !== 'Object') throw new TypeError('The argument of expose() must return an object, as in expose(() => ({ count }))')
  if (previous && stored === previous.stored && isUnchanged(exposed, previous.exposed)) return previous
  const snapshot = new Snapshot(stored, exposed)
  return previous?.equals(snapshot) ? previous : snapshot
}

interface Watched {
  readonly kind: (typeof kinds)[number]
  readonly name: string
  readonly holds: Properties[string]
  evaluated: number
  held: number
  readsState: boolean
}

const kinds = ['invariants', 'sometimes', 'eventually'] as const

const headlines = {
  invariants: (name: string) => `Invariant "${name}" does not hold`,
  sometimes: (name: string) => `Cannot evaluate "${name}"`,
}

/** Tracing a property's reads is slow, so after this many evaluations only a sample is traced. */
const tracedAlways = 2_000
const tracedOneIn = 17

/** One watch can serve all the runs of a search. */
export class PropertyWatch {
  readonly #properties: readonly Watched[]
  readonly #fields: FieldWatch

  constructor(definition: SystemDefinition) {
    this.#properties = kinds.flatMap((kind) =>
      Object.entries(definition[kind] ?? {}).map(([name, holds]) => ({ kind, name, holds, evaluated: 0, held: 0, readsState: false })),
    )
    this.#fields = new FieldWatch(
      definition,
      this.#properties.map(({ holds }) => holds),
    )
  }

  get isEmpty(): boolean {
    return this.#properties.length === 0
  }

  /** Evaluates `invariants` and `sometimes`. Call it for each new state. */
  broken(states: States): Broken | undefined {
    this.#fields.see(states)
    for (const kind of ['invariants', 'sometimes'] as const) {
      const { property, error } = this.#firstUnmet(kind, states) ?? {}
      if (property !== undefined) return { property, message: `${headlines[kind](property)}${error === undefined ? '' : `: ${error}`}` }
    }
    return undefined
  }

  unmetEventually(states: States): Unmet | undefined {
    return this.#firstUnmet('eventually', states)
  }

  obligations(): Obligation[] {
    return [...this.#properties.map(obligationOf), ...this.#fields.obligations()]
  }

  #firstUnmet(kind: Watched['kind'], states: States): Unmet | undefined {
    for (const one of this.#properties)
      try {
        if (one.kind === kind && !this.#evaluate(one, states) && kind !== 'sometimes') return { property: one.name }
      } catch (error) {
        return { property: one.name, error: messageOf(error) }
      }
    return undefined
  }

  #evaluate(property: Watched, states: States): boolean {
    const { kind, holds } = property
    const result: unknown = holds(states)
    if (typeOf(result as object) === 'Promise') {
      ;(result as Promise<unknown>).catch(() => {})
      throw new TypeError('it returned a promise, but a property must be synchronous')
    }
    // `state.done` may be undefined, and a text may be a complaint. Neither can count as holding.
    if (typeof result !== 'boolean' && (kind !== 'sometimes' || result))
      throw new TypeError(`it returned ${canonical(result)}, but a property must return true or false`)
    const isTraced = ++property.evaluated <= tracedAlways || property.evaluated % tracedOneIn === 0
    if (isTraced && this.#fields.trace(holds, states)) property.readsState = true
    if (result) property.held++
    return result === true
  }
}

function obligationOf({ kind, name, evaluated, held, readsState }: Watched): Obligation {
  if (kind === 'sometimes') return { measured: held, met: `Sometimes "${name}"`, unmet: `Sometimes "${name}" never held` }
  if (kind === 'eventually') return { measured: held, met: `Eventually "${name}"`, unmet: `Eventually "${name}" was never seen to hold` }
  return {
    measured: readsState ? evaluated : 0,
    met: `Invariant "${name}"`,
    unmet: `Invariant "${name}" never read an actor's state. It runs when stored or exposed values change, and cannot watch other variables`,
  }
}
