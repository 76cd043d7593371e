/** Draws the plan of a run from its shape. */
import { createRandom } from '../../../base/random.js'
import { contestedControllers } from '../../../chaos/contention/contention.js'
import { type DrawnStep, drawEpisodes } from '../../../chaos/plan/episodes.js'
import { parsePlan } from '../../../chaos/plan/parse-plan.js'
import type { Plan } from '../../../chaos/plan/plan.js'
import { canAim } from '../../../chaos/plan/random-faults.js'
import type { ScenarioContext } from '../../scenario-context.js'
import type { Shape } from './shape.js'

const busy = [
  'scheduler',
  'kubelet',
  ...contestedControllers,
  'deployment-controller',
  'garbage-collector-controller',
  'endpointslice-controller',
]

const watchedResources = ['pods', 'replicasets', 'persistentvolumes', 'persistentvolumeclaims', 'jobs']

export function drawPlan({ faultTarget }: ScenarioContext, seed: string, shape: Shape): Plan {
  const { faultsMs: durationMs, electionMs, lagMs, staleMs } = shape
  const random = createRandom(`everything/plan/${seed}`)
  const actors = faultTarget.actors()
  // A plan gives up if it cannot list the pods of a pod-kill, so own-faults.ts injects that one.
  const usable = shape.types.filter((type) => type !== 'pod-kill' && actors.some((actor) => canAim(type, actor, actors)))
  const drawn = Array.from({ length: random.between(3, 12) }, () => random.pick(usable))
  const types = shape.types.includes('disk-lost-fsync') ? ([...drawn, 'disk-lost-fsync', 'kill', 'kill', 'kill'] as const) : drawn
  const episodes = drawEpisodes({ random, actors, types, stage: 'sim', durationMs, electionMs, busy })
  const lag = { type: 'delay', from: 'store-replica', to: 'apiserver-2', delayMs: lagMs } as const
  // A controller's caches then disagree with each other, and with its own writes.
  const resource = random.shuffle(watchedResources).slice(0, 3)
  const stale = { type: 'view-lagging', requests: { actor: ['controller'], resource }, lagMs: staleMs } as const
  const throughout = [...(lagMs > 0 ? [lag] : []), ...(staleMs > 0 ? [stale] : [])]
  const steps = [
    ...throughout.map((fault): DrawnStep => ({ at: 0, fault, optional: true })),
    ...episodes.flatMap((episode) => episode.steps),
  ]
  return parsePlan({ name: `everything-${seed}`, stage: 'sim', seed, duration: durationMs, steps })
}
