/**
 * Generates random plans from a seed, and shrinks failing plans. As in swarm testing (Groce et al., ISSTA 2012), each seed first enables a
 * subset of the fault types, because runs with every type miss bugs that runs with few types find.
 */
import { createRandom, type Random } from '../../base/random.js'
import { shrink } from '../../base/shrink.js'
import { type FaultType, faultCatalog } from '../catalog.js'
import type { ExecutionMode, TargetActor } from '../vocabulary.js'
import { parsePlan } from './parse-plan.js'
import type { Plan, Step } from './plan.js'
import { castKinds, type DrawnFault, randomFault } from './random-faults.js'

export interface RandomPlanOptions {
  readonly seed: string
  readonly stage: ExecutionMode
  readonly actors: readonly TargetActor[]
  /** Default 20 s. */
  readonly durationMs?: number
  /** The maximum number of steps. Default: 8. */
  readonly stepsMax?: number
  /** The fault types to choose from. Default: all safe types. */
  readonly kinds?: readonly FaultType[]
  /** Uses all of `kinds` instead of a random subset. */
  readonly everyKind?: boolean
  /** The most actor exits that the plan may cause, because a supervisor gives up after too many. Later steps are dropped. */
  readonly endsMax?: number
}

/** A watch gets a bookmark this often. */
const bookmarkEveryMs = 60_000
/** The shortest duration of a lasting fault. */
const forMsMin = 100

/** The fault types that randomPlan() uses. Any mix of them is safe, and none stops a node or ends a pod. */
export const safeKinds: readonly FaultType[] = [
  ...(['kill', 'hang', 'pause', 'slow', 'restart-storm', 'delay', 'reorder', 'drop', 'duplicate', 'clog', 'partition'] as const),
  ...(['api-error', 'api-latency', 'api-response-lost', 'api-watch-cut', 'api-bookmark-withheld', 'view-lagging'] as const),
  ...(['disk-torn-write', 'disk-slow', 'clock-skew', 'clock-drift'] as const),
]

/** Generates a safe plan. The same options always give the same plan. */
export function randomPlan(options: RandomPlanOptions): Plan {
  const { seed, stage, actors, durationMs = 20_000, stepsMax = 8, endsMax = Number.POSITIVE_INFINITY } = options
  const random = createRandom(`plan/${seed}`)
  const replicas = actors.filter(({ role }) => role === 'store-replica').map(({ name }) => name)
  const wanted = safeKinds.filter((kind) => (options.kinds ?? safeKinds).includes(kind) && faultCatalog[kind].stages.includes(stage))
  const effective = wanted.filter((kind) => replicas.length > 1 || !castKinds.includes(kind))
  const allowed = effective.length > 0 ? effective : wanted
  const drawn = options.everyKind ? allowed : swarm(random, allowed)
  const hasTime = (kind: FaultType): boolean => kind !== 'api-bookmark-withheld' || durationMs >= bookmarkEveryMs
  const kinds = [drawn.filter(hasTime), allowed.filter(hasTime)].find(({ length }) => length > 0) ?? drawn
  const steps = randomSteps(random, { durationMs, stepsMax }, kinds, (type) => randomFault(type, { random, actors, stage }))
  let ends = 0
  const tolerated = steps.filter(({ fault }) => (ends += exitsOf(fault)) <= endsMax)
  return parsePlan({ name: `random-${seed}`, stage, seed, duration: durationMs, steps: tolerated })
}

/** A random subset that is never empty. */
export function swarm<Kind>(random: Random, kinds: readonly Kind[]): Kind[] {
  const on = kinds.filter(() => random.chance(0.4))
  return on.length > 0 ? on : [random.pick(kinds)]
}

/** Steps for parsePlan(), in the order of their times. They are optional, because the user chose none of them. */
function randomSteps(
  random: Random,
  { durationMs, stepsMax }: { readonly durationMs: number; readonly stepsMax: number },
  kinds: readonly FaultType[],
  faultOf: (kind: FaultType) => DrawnFault,
): { name: string; at: number; fault: DrawnFault; optional: true; for?: number }[] {
  const steps = Array.from({ length: random.between(1, stepsMax) }, (_, i) => {
    const kind = random.pick(kinds)
    const at = random.below(Math.floor(durationMs * 0.8))
    const fault = faultOf(kind)
    const { lasts } = faultCatalog[fault.type]
    return {
      name: `${i + 1}-${kind}`,
      at,
      fault,
      optional: true as const,
      ...(lasts ? { for: random.between(forMsMin, Math.max(forMsMin + 1, durationMs - at)) } : {}),
    }
  })
  return steps.sort((a, b) => a.at - b.at)
}

/** Returns the number of actor exits that a generated fault causes. */
function exitsOf(fault: { readonly type: FaultType; readonly kills?: number }): number {
  if (fault.type === 'restart-storm') return fault.kills ?? 0
  return fault.type === 'kill' || fault.type === 'hang' ? 1 : 0
}

/**
 * Shrinks a failing plan by removing steps (ddmin) and then halving those durations that exceed `shortMs`. `fails` runs a plan, and is called at most `triesMax`
 * times.
 */
export async function shrinkPlan(plan: Plan, fails: (plan: Plan) => Promise<boolean>, triesMax = 100, shortMs = 50): Promise<Plan> {
  let tries = 0
  let best = plan
  const attempt = async (steps: readonly Step[]): Promise<boolean> => {
    if (tries >= triesMax) return false
    tries++
    const candidate = { ...best, steps }
    if (!(await fails(candidate))) return false
    best = candidate
    return true
  }
  await shrink(plan.steps, async (steps) => steps.length > 0 && attempt(steps), { trialsMax: Number.POSITIVE_INFINITY })
  for (let i = 0; i < best.steps.length; i++) {
    let step = best.steps[i]
    while (step?.forMs !== undefined && step.forMs > shortMs) {
      const shorter: Step = { ...step, forMs: Math.floor(step.forMs / 2) }
      if (!(await attempt(best.steps.map((one, at) => (at === i ? shorter : one))))) break
      step = shorter
    }
  }
  return best
}
