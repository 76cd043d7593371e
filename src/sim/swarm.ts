/**
 * Swarm testing (Groce et al., ISSTA 2012): each seed first draws what the run is made of, and only then the run. Which kinds of faults
 * there are at all, how many, on how many nodes, how slow the network is, who comes first: a run with everything on hides what a
 * run with little shows, because faults undo each other.
 */
import { createRandom } from '../base/random.js'
import { parsePlan } from '../chaos/parse-plan.js'
import type { Plan } from '../chaos/plan.js'
import { type RandomPlanOptions, randomPlan, safeKinds } from '../chaos/random-plan.js'
import type { WireSettings } from './link.js'

export interface Swarm {
  /** The strategy of the schedule. */
  readonly strategy: string
  readonly nodes: number
  readonly wire: WireSettings
  readonly draw: (options: RandomPlanOptions) => Plan
  /** The same in words. */
  readonly told: string
}

/** What this seed is made of. */
export function swarmOf(seed: string): Swarm {
  const random = createRandom(`swarm/${seed}`)
  const strategy = random.pick([
    'random',
    'random',
    `pct:${random.between(2, 7)}`,
    `fair-pct:${random.between(2, 7)}`,
    `delay:${random.pick([5, 20, 100, 400])}`,
  ])
  const nodes = random.between(1, 4)
  const wire = random.pick([{}, {}, { slowShare: 0.2 }, { slowShare: 0.05, slowMs: 20 }, { slowShare: 0 }])
  const share = random.pick([0.05, 0.15, 0.3, 0.6, 1])
  const on = new Set<string>(safeKinds.filter(() => random.chance(share)))
  const stepsMax = random.pick([1, 3, 8, 20])
  const draw = (options: RandomPlanOptions): Plan => {
    const kinds = (options.kinds ?? safeKinds).filter((kind) => on.has(kind))
    if (kinds.length > 0) return randomPlan({ ...options, kinds, everyKind: true, stepsMax })
    const { seed: planSeed, durationMs = 20_000 } = options
    return parsePlan({ name: `calm-${planSeed}`, stage: 'sim', seed: planSeed, duration: durationMs, steps: [] })
  }
  const told = `${strategy}, ${nodes} nodes, ${on.size} of ${safeKinds.length} fault types, at most ${stepsMax} steps`
  return { strategy, nodes, wire, draw, told }
}
