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

interface Draw {
  readonly random: Random
  readonly replicas: readonly string[]
  readonly others: readonly string[]
  readonly roles: ReadonlySet<string>
}

/** The fault types that are safe with any of the parameters generated here. */
type SafeKind = Extract<
  FaultType,
  | 'kill'
  | 'hang'
  | 'pause'
  | 'slow'
  | 'restart-storm'
  | 'delay'
  | 'reorder'
  | 'drop'
  | 'duplicate'
  | 'clog'
  | 'partition'
  | 'api-error'
  | 'api-latency'
  | 'api-response-lost'
  | 'api-watch-cut'
  | 'api-bookmark-withheld'
  | 'view-lagging'
  | 'disk-torn-write'
  | 'disk-slow'
  | 'clock-skew'
  | 'clock-drift'
>

const randomActor = ({ random, replicas, others }: Draw): string =>
  random.pick(others.length === 0 || (random.chance(0.4) && replicas.length > 0) ? replicas : others)
const randomPartition = ({ random, replicas }: Draw): { a: string[]; b: string[] } => {
  const [alone = '', ...rest] = random.shuffle(replicas)
  return { a: [alone], b: rest.length > 0 ? rest.sort() : ['apiserver'] }
}
/** A link between replicas or, if there is only one, a link of the API server. */
const randomLink = ({ random, replicas, roles }: Draw): { from: string[]; to: string[] } => {
  if (replicas.length > 1 || !roles.has('apiserver')) return { from: [random.pick(replicas)], to: ['store-replica'] }
  const peer = [random.pick(['store-replica', 'controller', 'scheduler', 'kubelet'].filter((role) => roles.has(role)))]
  return random.chance(0.5) ? { from: ['apiserver'], to: peer } : { from: peer, to: ['apiserver'] }
}
/** These act only on casts, which the replicas send to each other. */
const castKinds: readonly SafeKind[] = ['drop', 'duplicate', 'reorder']
/** A watch gets a bookmark this often. */
const bookmarkEveryMs = 60_000
const randomRequests = ({ random, roles }: Draw): object => {
  const clients = ['controller', 'kubelet'].filter((role) => roles.has(role)).map((role) => ({ actor: [role] }))
  return random.pick([{}, { verb: ['write'] }, { verb: ['read'] }, ...clients, { resource: ['pods'] }])
}
/** A fault of watches finds nothing among the writes. */
const randomWatches = (draw: Draw): object => {
  const requests = randomRequests(draw)
  return 'verb' in requests ? { verb: ['read'] } : requests
}
const randomProbability = (random: Random): number => random.pick([0.05, 0.2, 0.5])

const generators: Readonly<Record<SafeKind, (draw: Draw) => object>> = {
  kill: (draw) => ({ actors: randomActor(draw) }),
  hang: (draw) => ({ actors: randomActor(draw) }),
  pause: (draw) => ({ actors: randomActor(draw) }),
  slow: (draw) => ({ actors: randomActor(draw), perMessageMs: draw.random.between(1, 20) }),
  'restart-storm': (draw) => ({ actors: randomActor(draw), kills: draw.random.between(2, 4), everyMs: 300 }),
  delay: (draw) => ({ ...randomLink(draw), delayMs: draw.random.between(1, 200), jitterMs: draw.random.between(0, 50), probability: 1 }),
  reorder: (draw) => ({ ...randomLink(draw), windowMs: draw.random.between(5, 100), probability: randomProbability(draw.random) }),
  drop: (draw) => ({ ...randomLink(draw), probability: randomProbability(draw.random) }),
  duplicate: (draw) => ({ ...randomLink(draw), probability: randomProbability(draw.random) }),
  clog: (draw) => randomLink(draw),
  partition: (draw) => ({ ...randomPartition(draw), direction: draw.random.pick(['both', 'a-to-b', 'b-to-a']) }),
  'api-error': (draw) => ({
    requests: randomRequests(draw),
    code: draw.random.pick([409, 410, 429, 500, 503, 504]),
    probability: randomProbability(draw.random),
  }),
  'api-latency': (draw) => ({
    requests: randomRequests(draw),
    delayMs: draw.random.between(1, 500),
    jitterMs: draw.random.between(0, 500),
  }),
  'api-response-lost': (draw) => ({ requests: randomRequests(draw), probability: randomProbability(draw.random) }),
  'api-watch-cut': (draw) => ({ requests: randomWatches(draw), afterMs: draw.random.between(50, 2_000) }),
  'api-bookmark-withheld': (draw) => ({ requests: randomWatches(draw) }),
  'view-lagging': (draw) => ({ requests: randomWatches(draw), lagMs: draw.random.between(50, 2_000) }),
  'disk-torn-write': (draw) => ({ actors: draw.random.pick(draw.replicas), probability: 0.05 }),
  'disk-slow': (draw) => ({ actors: draw.random.pick(draw.replicas), delayMs: draw.random.between(1, 100) }),
  'clock-skew': (draw) => ({ actors: randomActor(draw), offsetMs: draw.random.between(-3_600_000, 3_600_000) }),
  'clock-drift': (draw) => ({ actors: randomActor(draw), rate: draw.random.pick([0.9, 0.99, 1.01, 1.1]) }),
}

export const safeKinds = Object.keys(generators) as readonly SafeKind[]

/** Generates a safe plan. The same options always give the same plan. */
export function randomPlan(options: RandomPlanOptions): Plan {
  const { seed, stage, actors, durationMs = 20_000, stepsMax = 8, endsMax = Number.POSITIVE_INFINITY } = options
  const random = createRandom(`plan/${seed}`)
  const replicas = actors.filter(({ role }) => role === 'store-replica').map(({ name }) => name)
  const wanted = safeKinds.filter((kind) => (options.kinds ?? safeKinds).includes(kind) && faultCatalog[kind].stages.includes(stage))
  const effective = wanted.filter((kind) => replicas.length > 1 || !castKinds.includes(kind))
  const allowed = effective.length > 0 ? effective : wanted
  const drawn = options.everyKind ? allowed : swarm(random, allowed)
  const hasTime = (kind: SafeKind): boolean => kind !== 'api-bookmark-withheld' || durationMs >= bookmarkEveryMs
  const kinds = [drawn.filter(hasTime), allowed.filter(hasTime)].find(({ length }) => length > 0) ?? drawn
  const draw: Draw = {
    random,
    replicas,
    others: actors.filter(({ role }) => role !== 'store-replica').map(({ name }) => name),
    roles: new Set(actors.map(({ role }) => role)),
  }
  const steps = randomSteps(random, { durationMs, stepsMax, forMsMin: 100 }, kinds, (type) => ({ type, ...generators[type](draw) }))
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
export function randomSteps<Kind extends string, Drawn extends { readonly type: string }>(
  random: Random,
  { durationMs, stepsMax, forMsMin }: { readonly durationMs: number; readonly stepsMax: number; readonly forMsMin: number },
  kinds: readonly Kind[],
  faultOf: (kind: Kind) => Drawn,
): { name: string; at: number; fault: Drawn; optional: true; for?: number }[] {
  const steps = Array.from({ length: random.between(1, stepsMax) }, (_, i) => {
    const kind = random.pick(kinds)
    const at = random.below(Math.floor(durationMs * 0.8))
    const fault = faultOf(kind)
    const { lasts } = faultCatalog[fault.type as FaultType]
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
function exitsOf(fault: { readonly type: SafeKind; readonly kills?: number }): number {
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
