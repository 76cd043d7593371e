/** Generates the random fault plan of a run from the choices that its seed has made (shape.ts). */
import { createRandom, type Random } from '../../../../base/random.js'
import { contestedControllers } from '../../../../faults/contention/contention.js'
import { type DrawnStep, drawEpisodes } from '../../../../faults/plan/episodes.js'
import { parsePlan } from '../../../../faults/plan/parse-plan.js'
import type { Plan } from '../../../../faults/plan/plan.js'
import { canAim } from '../../../../faults/plan/random-faults.js'
import { matchesActor } from '../../../../kernel/faults.js'
import type { ScenarioContext } from '../../scenario-context.js'
import { kindsOf } from './generated/themes.js'
import { drawRareSteps } from './rare-paths.js'
import type { Shape } from './shape.js'

const busyControllers = [...contestedControllers, 'deployment-controller', 'garbage-collector-controller', 'endpointslice-controller']

const watchedResources = ['pods', 'replicasets', 'persistentvolumes', 'persistentvolumeclaims', 'jobs']

/** Kills the controllers as if they shared a process. Each of their new lists takes a random time, so the caches fill in any order. */
function restartOfControllers(random: Random, { faultsMs, slice }: Shape): DrawnStep[] {
  const at = random.between(faultsMs / 4, faultsMs - 1_000)
  const slow = { type: 'api-latency', requests: { actor: ['controller'], verb: ['read'] }, delayMs: 1, jitterMs: 400 } as const
  const actors = slice?.controllers ?? [...new Set([...busyControllers, 'persistentvolume-binder-controller', 'job-controller'])]
  return [
    { at, for: 1_000, fault: slow, optional: true },
    { at, fault: { type: 'kill', actors }, optional: true },
  ]
}

export function drawPlan({ faultTarget }: ScenarioContext, seed: string, shape: Shape): Plan {
  const { faultsMs: durationMs, electionMs, lagMs, staleMs, lostShare } = shape
  const random = createRandom(`everything/plan/${seed}`)
  const actors = faultTarget.actors()
  // pod-kill is left to own-faults.ts, because a plan gives up if it cannot list the pods to kill.
  const usable = shape.types.filter((type) => type !== 'pod-kill' && actors.some((actor) => canAim(type, actor, actors)))
  const drawn = Array.from({ length: random.between(3, 12) }, () => random.pick(usable))
  const types = shape.types.includes('disk-lost-fsync') ? ([...drawn, 'disk-lost-fsync', 'kill', 'kill', 'kill'] as const) : drawn
  const busy = ['scheduler', 'kubelet', ...(shape.slice?.controllers ?? busyControllers)]
  const episodes = drawEpisodes({ random, actors, types, stage: 'sim', durationMs, electionMs, busy })
  const lag = { type: 'delay', from: 'store-replica', to: 'apiserver-2', delayMs: lagMs } as const
  // Only half of the resources lag, so a controller's caches disagree with each other and with its own writes.
  const watched = shape.slice ? [...new Set(kindsOf(shape.slice.themes).map(({ resource }) => resource))] : watchedResources
  const resource = random.shuffle(watched).slice(0, Math.ceil(watched.length / 2))
  const stale = { type: 'view-lagging', requests: { actor: ['controller'], resource }, lagMs: staleMs } as const
  const lost = { type: 'api-response-lost', requests: { actor: ['controller'], verb: ['write'] }, probability: lostShare } as const
  const throughout = [...(lagMs > 0 ? [lag] : []), ...(staleMs > 0 ? [stale] : []), ...(lostShare > 0 ? [lost] : [])]
  const clients = busy.filter((client) => actors.some((actor) => matchesActor([client], actor)))
  const steps = [
    ...drawRareSteps(random.fork('rare paths'), clients),
    ...throughout.map((fault): DrawnStep => ({ at: 0, fault, optional: true })),
    ...(shape.restartsControllers ? restartOfControllers(random, shape) : []),
    ...episodes.flatMap((episode) => episode.steps),
  ]
  return parsePlan({ name: `everything-${seed}`, stage: 'sim', seed, duration: durationMs, steps })
}
