/**
 * Draws the rare paths of a run. Those in the simulated ports (../../rare-paths/) are numbered like the scenario's own faults. Those that an
 * API fault can describe become steps of the plan. Both kinds last as long as the plan.
 */
import type { Random } from '../../../../base/random.js'
import type { DrawnStep } from '../../../../faults/plan/episodes.js'
import type { Plan } from '../../../../faults/plan/plan.js'
import type { DrawnFault } from '../../../../faults/plan/random-faults.js'
import { type RarePath, rarePathKinds, rarePathNames } from '../../rare-paths/switches.js'
import type { ScenarioContext } from '../../scenario-context.js'
import type { ScenarioOptions } from '../scenario.js'

/** The parts of a Run that this file needs. */
interface RunWithPaths {
  readonly sim: ScenarioContext
  readonly options: ScenarioOptions
  readonly shape: { readonly rarePaths: readonly RarePath[] }
}

/** A run picks one of these as the probability that each path is on. Some runs have none, because the paths can hide other bugs. */
const pathShares = [0, 0.15, 0.3]

/** `roles` are the roles of the run's actors. */
export function drawRarePaths(random: Random, roles: readonly string[]): RarePath[] {
  const share = random.pick(pathShares)
  return rarePathNames.flatMap((name) => {
    const { role, probabilities, delaysMs = [0] } = rarePathKinds[name]
    const path = { name, probability: random.pick(probabilities), delayMs: random.pick(delaysMs) }
    return random.chance(share) && (!role || roles.includes(role)) ? [path] : []
  })
}

/**
 * Numbers the paths, and returns the function that switches them on when the faults begin. As with the scenario's own faults, a plan without
 * steps disables all of them.
 */
export function prepareRarePaths({ sim, shape, options }: RunWithPaths, plan: Plan): () => void {
  if (plan.steps.length === 0) return () => {}
  const { reporter, skip = [] } = options
  const wanted = shape.rarePaths.filter((path) => !skip.includes(reporter.faultRequested(describe(path))))
  return () => sim.rarePaths.switchOn(wanted, plan.durationMs)
}

function describe({ name, probability, delayMs }: RarePath): string {
  return `${name} (${rarePathKinds[name].about}; probability ${probability}${delayMs > 0 ? `; up to ${delayMs} ms` : ''})`
}

/** `clients` are the names or roles of the busy clients of the API. Each step applies to one of them, and to some of its verbs. */
export function drawRareSteps(random: Random, clients: readonly string[]): DrawnStep[] {
  if (clients.length === 0) return []
  const requests = (...verbs: string[]): object => ({
    actor: [random.pick(clients)],
    verb: random.shuffle(verbs).slice(0, random.between(1, verbs.length)),
  })
  const watches = requests('watch')
  const paths: readonly (readonly DrawnFault[])[] = [
    // A pause between two requests of one reconcile.
    [
      {
        type: 'api-latency',
        requests: requests('get', 'create', 'update', 'patch', 'delete'),
        delayMs: 1,
        jitterMs: 1_000,
        probability: 0.3,
      },
    ],
    [{ type: 'api-error', requests: requests('update', 'patch'), code: 409, probability: 0.4 }],
    [{ type: 'api-error', requests: requests('get', 'create', 'update', 'patch', 'delete'), code: 500, probability: 0.3 }],
    // A watch that breaks and cannot be resumed, so that its informer must list again.
    [
      { type: 'api-watch-cut', requests: watches, afterEvents: random.between(1, 5) },
      { type: 'api-error', requests: watches, code: 410, probability: 0.5 },
    ],
  ]
  const share = random.pick(pathShares)
  return paths.flatMap((faults) => (random.chance(1.5 * share) ? faults : [])).map((fault) => ({ at: 0, fault, optional: true }))
}
