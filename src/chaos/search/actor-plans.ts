/** Turns the faults of Troupe's own components into plans of a few seconds, alone and in pairs, with the competing clients at work. */
import { CodedError } from '../../base/errors.js'
import { alternate } from '../../base/lists.js'
import { createRandom, type Random } from '../../base/random.js'
import type { FaultType } from '../catalog.js'
import { parsePlan } from '../plan/parse-plan.js'
import type { Plan } from '../plan/plan.js'
import type { TargetActor } from '../vocabulary.js'
import { actorDisruptions, isInControlPlane } from './actor-disruptions.js'
import type { Candidate, SearchPlans } from './candidate.js'
import { type Disruption, inSequence, type Timed, typeOf } from './disruptions.js'

/** Lets the first rounds of the competing clients get under way. */
const leadMs = 500
/** Enough for a restart and an election. */
const gapMs = 1_500
/** Troupe's actors can say when they have recovered, so an application's clients need only a short observation. */
const observeMsDefault = 3_000
const pairsMax = 40

/** The same seed and the same actors give the same plans. Throws code 'InvalidPlan'. */
export function actorPlans(all: readonly TargetActor[], base: Plan, types: readonly FaultType[]): SearchPlans {
  const random = createRandom(`search/actors/${base.seed}`)
  const sparesNodes = base.clients !== undefined || base.probes.some(({ phases }) => phases.includes('during'))
  const actors = all.filter((actor) => actor.running && (!sparesNodes || isInControlPlane(actor)))
  const usable = actorDisruptions(actors, random).filter((one) => types.includes(typeOf(one)))
  const unusable = types.filter((type) => !usable.some((one) => typeOf(one) === type)).map((type) => `${type}: it needs several replicas`)
  if (usable.length === 0) throw new CodedError('InvalidPlan', `Cannot search the actors: ${unusable.join('; ')}`)
  const singles = usable.map((one) => ({
    title: one.title,
    plan: planOf(base, inSequence(one, leadMs, gapMs)),
    required: one.threatens !== undefined,
  }))
  const others = random.shuffle(singles.filter(({ required }) => !required))
  return {
    candidates: [...singles.filter(({ required }) => required), ...alternate([pairsOf(base, usable, random), others])],
    skipped: [
      ...unusable,
      ...all.filter(({ running }) => !running).map(({ name }) => `faults of ${name}: it is not running`),
      ...(sparesNodes ? ["faults of the nodes' actors, DNS and add-ons: they carry the traffic of clients and probes"] : []),
    ],
  }
}

/** A second fault strikes at a random moment of the first. */
function pairsOf(base: Plan, usable: readonly Disruption[], random: Random): Candidate[] {
  const firsts = usable.filter(({ role }) => role === 'background')
  const pairs = firsts.flatMap((first) => usable.filter((second) => second !== first).map((second) => ({ first, second })))
  const shuffled = random.shuffle(pairs)
  // Every other pair has a strong fault. Most of the rest act on parts that have little to do with each other.
  const drawn = alternate([shuffled.filter(({ second }) => second.threatens), shuffled.filter(({ second }) => !second.threatens)])
  return drawn.slice(0, pairsMax).map(({ first, second }) => {
    const meanwhile = { ...second.actions[0], atMs: leadMs + random.between(100, (first.actions[0].forMs ?? 0) - 100) }
    const plan = planOf(base, [...inSequence(first, leadMs, gapMs), meanwhile])
    return { title: `${first.title}, and meanwhile ${second.title}`, plan, required: false }
  })
}

function planOf(base: Plan, actions: readonly Timed[]): Plan {
  const durationMs = Math.max(base.durationMs, ...actions.map(({ atMs, forMs }) => atMs + (forMs === undefined ? gapMs : forMs + 100)))
  const defaults = { contention: true, ...(base.clients && { observeMs: observeMsDefault }) }
  return parsePlan({ ...defaults, ...base, durationMs, steps: actions.map((action) => ({ ...action, optional: true })) })
}
