/** Confirming symptoms can take minutes. One point does it, and other points with the same symptoms wait for its result without a job. */
import type { Symptom } from '../symptoms.js'
import { findingId } from './finding-id.js'
import type { AnyPlan } from './plans.js'

export interface Waiting {
  readonly plan: AnyPlan
  readonly symptoms: readonly Symptom[]
}

interface Claim {
  readonly owner: AnyPlan
  readonly waiting: Waiting[]
}

export class Suspects {
  readonly #claims = new Map<string, Claim>()
  readonly #haveWaited = new Set<AnyPlan>()

  /** False if another point is confirming these symptoms. A point waits only once. */
  claim(plan: AnyPlan, symptoms: readonly Symptom[]): boolean {
    const id = findingId(plan, symptoms)
    const claim = this.#claims.get(id) ?? { owner: plan, waiting: [] }
    this.#claims.set(id, claim)
    return claim.owner === plan || this.#haveWaited.has(plan)
  }

  /** False if there is nothing to wait for, because the other point has ended. */
  wait(waiting: Waiting): boolean {
    this.#haveWaited.add(waiting.plan)
    return this.#claims.get(findingId(waiting.plan, waiting.symptoms))?.waiting.push(waiting) !== undefined
  }

  /** Ends the claims of a point, and returns the points that waited for it. */
  release(plan: AnyPlan): Waiting[] {
    const own = [...this.#claims].filter(([, { owner }]) => owner === plan)
    for (const [key] of own) this.#claims.delete(key)
    return own.flatMap(([, { waiting }]) => waiting)
  }
}
