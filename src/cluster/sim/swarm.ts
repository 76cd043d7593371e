/**
 * Swarm testing (Groce et al., ISSTA 2012). Each seed first selects a configuration: the fault types, the number of faults and nodes, the
 * network latency and the scheduling strategy. Faults can mask each other, so runs with few of them find bugs that runs with all of them
 * miss.
 */
import { createRandom } from '../../base/random.js'
import { parsePlan } from '../../faults/plan/parse-plan.js'
import type { Plan } from '../../faults/plan/plan.js'
import { type RandomPlanOptions, randomPlan, safeKinds } from '../../faults/plan/random-plan.js'
import type { WireSettings } from './link.js'

export interface Swarm {
  /** The scheduling strategy. */
  readonly strategy: string
  readonly nodes: number
  readonly wire: WireSettings
  readonly draw: (options: RandomPlanOptions) => Plan
  /** A one-line description of the configuration. */
  readonly description: string
}

/** Returns the configuration for a seed. */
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
  const description = `${strategy}, ${nodes} nodes, ${on.size} of ${safeKinds.length} fault types, at most ${stepsMax} steps`
  return { strategy, nodes, wire, draw, description }
}
