/** Combines points into runs with several faults. The same points and seed give the same runs. */

import { createRandom, type Random } from '../../../base/random.js'
import type { Candidate } from '../faults/fault.js'
import type { HuntPlan } from '../types.js'
import { titleOf } from './plans.js'

export const separator = '; '
const restarts = ['crash-before', 'crash-after', 'restart']
/** Two of these would undo each other's view of the cluster. */
const views = ['stale-view', 'missed-event']

export function planOfAll([first, ...more]: readonly [Candidate, ...Candidate[]]): HuntPlan {
  const description = [first, ...more].map((one) => one.description).join(separator)
  return { kind: 'HuntPlan', description, point: first.point, ...(more.length > 0 && { morePoints: more.map(({ point }) => point) }) }
}

/** There are fewer plans than `count` if the points have few combinations. */
export function randomPlans(candidates: readonly Candidate[], count: number, seed: number): HuntPlan[] {
  const plans = new Map<string, HuntPlan>()
  for (let i = 0; i < 10 * count && plans.size < count && candidates.length > 0; i++) {
    const plan = planOfAll(combination(candidates, createRandom(`${seed}/${i}`)))
    plans.set(titleOf(plan).id, plan)
  }
  return [...plans.values()]
}

function combination(candidates: readonly Candidate[], random: Random): [Candidate, ...Candidate[]] {
  // Each fault is equally likely, however many points it has.
  const pick = (some: readonly Candidate[]): Candidate => {
    const fault = random.pick([...new Set(some.map(({ point }) => point.fault))])
    return random.pick(some.filter(({ point }) => point.fault === fault))
  }
  const first = pick(candidates)
  const chosen: [Candidate, ...Candidate[]] = [first]
  for (let more = random.between(1, 3); more > 0; more--) {
    const free = [...candidates, ...chosen.flatMap((one) => errorsAfter(one, candidates))].filter((one) => fits(one, chosen))
    // Faults interact mostly within one change.
    const near = free.filter(({ point }) => point.change === first.point.change)
    if (free.length > 0) chosen.push(pick(near.length > 0 && random.chance(0.7) ? near : free))
  }
  return chosen.sort((a, b) => a.point.change - b.point.change || a.description.localeCompare(b.description, 'en'))
}

function fits({ point, description }: Candidate, chosen: readonly Candidate[]): boolean {
  const clashes = (other: Candidate): boolean =>
    other.description === description || (views.includes(point.fault) && views.includes(other.point.fault))
  return !chosen.some(clashes)
}

/** A restarted operator repeats the requests of its start, which no fault-free run makes at that time. */
function errorsAfter({ point: { fault, change } }: Candidate, candidates: readonly Candidate[]): Candidate[] {
  if (!restarts.includes(fault) || change === 0) return []
  return candidates.flatMap(({ point, describeDuring }) =>
    describeDuring && point.change === 0 ? [{ point: { ...point, change }, description: describeDuring(change) }] : [],
  )
}
