/**
 * The named scheduling strategies. Each depends only on the seed.
 *
 * - `random`: time order, with seeded latencies and ties.
 * - `pct:D`: probabilistic concurrency testing (Burckhardt et al., ASPLOS 2010). Actors get random priorities and the highest runs first.
 *   At D - 1 random steps, the chosen actor drops to the lowest priority. It finds a bug that needs D events in a specific order with a
 *   known probability.
 * - `fair-pct:D`: pct for the first half of the steps and time order after that, so that the run can make progress.
 * - `delay:K`: delay-bounded scheduling (Emmi, Qadeer and Rakamaric, POPL 2011). At K random steps, the second candidate runs first.
 * - `portfolio`: one of the above, selected by the seed.
 */
import { CodedError } from '../../../base/errors.js'
import { createRandom, type Random } from '../../../base/random.js'
import type { Schedule, Strategy } from './strategy.js'

/** The approximate number of decisions in a run of a built-in scenario. */
const usualSteps = 20_000
const windowMs = 5

/**
 * The values of `--strategy`, where D and K are numbers. The last three do more than order events: `swarm` also varies the configuration
 * (swarm.ts), `directed` makes one run per injection point (directed/), and `exhaustive` makes one run per interleaving (exhaustive.ts).
 */
const strategyNames = ['random', 'pct:D', 'fair-pct:D', 'delay:K', 'portfolio', 'swarm', 'directed', 'exhaustive'] as const

/** Consecutive seeds cycle through these strategies. */
const portfolio = ['random', 'pct:2', 'delay:10', 'fair-pct:3', 'random', 'pct:5', 'delay:100', 'fair-pct:5'] as const

/**
 * Returns the schedule for a strategy name and seed, or undefined for time order. Priority changes and delays are spread over `steps`
 * decisions, so pass a small number for a short scenario. Throws 'InvalidOption' for an unknown name.
 */
export function scheduleOf(name: string, seed: string, steps: number = usualSteps): Schedule | undefined {
  const [kind, text] = name.split(':')
  const random = createRandom(`schedule/${name}/${seed}`)
  const number = text === undefined ? undefined : Number(text)
  const wellFormed = number !== undefined && Number.isInteger(number) && number >= 1
  if (name === 'random') return undefined
  if (name === 'portfolio') return scheduleOf(memberOf(seed), seed, steps)
  if (kind === 'pct' && wellFormed)
    return { windowMs, strategy: createPct(random, { depth: number, changesWithin: steps, until: Number.POSITIVE_INFINITY }) }
  if (kind === 'fair-pct' && wellFormed)
    return { windowMs, strategy: createPct(random, { depth: number, changesWithin: steps / 2, until: steps / 2 }) }
  if (kind === 'delay' && wellFormed) return { windowMs, strategy: createDelays(random, number, steps) }
  throw new CodedError('InvalidOption', `Unknown strategy "${name}"; available strategies: ${strategyNames.join(', ')}`, {
    details: { option: 'strategy' },
  })
}

/** Returns the portfolio's strategy for this seed. */
export function memberOf(seed: string): string {
  const number = /^\d+$/.test(seed) ? Number(seed) : createRandom(`portfolio/${seed}`).uint32()
  return portfolio[number % portfolio.length] as string
}

function createPct(
  random: Random,
  { depth, changesWithin, until }: { readonly depth: number; readonly changesWithin: number; readonly until: number },
): Strategy {
  const priorities = new Map<string, number>()
  const priority = (actor: string): number => {
    const known = priorities.get(actor)
    if (known !== undefined) return known
    // Initial priorities are at least 1, above those of all demoted actors.
    const drawn = 1 + random.float()
    priorities.set(actor, drawn)
    return drawn
  }
  const changes = new Set(Array.from({ length: depth - 1 }, () => random.below(changesWithin)))
  let fallen = 0
  return {
    choose(candidates, step) {
      if (step >= until) return 0
      let best = 0
      for (let i = 1; i < candidates.length; i++)
        if (priority(candidates[i]?.actor ?? '') > priority(candidates[best]?.actor ?? '')) best = i
      if (changes.has(step)) priorities.set(candidates[best]?.actor ?? '', --fallen)
      return best
    },
  }
}

function createDelays(random: Random, bound: number, steps: number): Strategy {
  const at = new Set(Array.from({ length: bound }, () => random.below(steps)))
  return { choose: (_, step) => (at.has(step) ? 1 : 0) }
}
