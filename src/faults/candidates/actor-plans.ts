/**
 * Generates the plans for a search of Troupe's own actors. Each plan has several episodes, which are one or two related faults
 * (plan/episodes.ts), and runs the competing clients (contention/contention.ts) to check the API meanwhile.
 */
import { CodedError } from '../../base/errors.js'
import { createRandom, type Random } from '../../base/random.js'
import type { FaultType } from '../catalog.js'
import { contestedControllers } from '../contention/contention.js'
import { type DrawnStep, drawEpisodes, type Episode } from '../plan/episodes.js'
import { parsePlan } from '../plan/parse-plan.js'
import type { Plan } from '../plan/plan.js'
import { canAim, namesWithRole } from '../plan/random-faults.js'
import { swarm } from '../plan/random-plan.js'
import type { TargetActor } from '../vocabulary.js'
import type { Candidate, SearchPlans } from './candidate.js'

/** The delay before the first fault, which lets the competing clients start their first rounds. */
const leadMs = 500
/** The time in which a plan's episodes start. */
const episodesMs = 5_000
/** The election timeout of the default Raft profile. */
const electionMs = 500
/** The gap between faults in the fixed first plan, and after any plan's last fault. It is enough for a restart and an election. */
const gapMs = 1_500
/** The default observation period. It can be short, because Troupe's actors report when they have recovered. */
const observeMsDefault = 3_000
const faultsPerPlan = 7
const optionalPlans = 40

const lossNeedsKill = 'the loss of data under disk-lost-fsync: it happens when the replica ends, so add kill to --faults'

const controlPlaneRoles = ['store-replica', 'store-proxy', 'apiserver', 'scheduler', 'controller', 'activator', 'elector']

/** The same seed and the same actors give the same plans. Throws code 'InvalidPlan'. */
export function actorPlans(all: readonly TargetActor[], base: Plan, types: readonly FaultType[]): SearchPlans {
  const random = createRandom(`search/actors/${base.seed}`)
  const sparesNodes = base.clients !== undefined || base.probes.some(({ phases }) => phases.includes('during'))
  const actors = all.filter(({ running, role }) => running && (!sparesNodes || controlPlaneRoles.includes(role)))
  const usable = types.filter((type) => actors.some((actor) => canAim(type, actor, actors)))
  const unusable = types.filter((type) => !usable.includes(type)).map((type) => `${type}: it needs more replicas of Troupe's own store`)
  if (usable.length === 0) throw new CodedError('InvalidPlan', `Cannot search the actors: ${unusable.join('; ')}`)
  const combined = (chosen: readonly FaultType[]): Episode[] =>
    drawEpisodes({
      random,
      actors,
      types: chosen,
      stage: 'threads',
      durationMs: episodesMs,
      electionMs,
      busy: contestedControllers,
    })
  const optional = Array.from({ length: optionalPlans }, () => {
    const subset = swarm(random, usable)
    return combined(Array.from({ length: faultsPerPlan }, () => random.pick(subset)))
  })
  const candidates = [
    ...[failovers(actors, usable), ...coveringSets(usable, random).map(combined)].map((episodes) => candidateOf(base, episodes, true)),
    ...optional.map((episodes) => candidateOf(base, episodes, false)),
  ]
  return {
    // Plans with a duplicate title are dropped, because the search identifies a plan by its title.
    candidates: candidates.filter((one) => one.plan.steps.length > 0 && one === candidates.find(({ title }) => title === one.title)),
    missing: [],
    skipped: [
      ...unusable,
      ...(usable.includes('disk-lost-fsync') && !usable.includes('kill') ? [lossNeedsKill] : []),
      ...all.filter(({ running }) => !running).map(({ name }) => `faults of ${name}: it is not running`),
      ...(sparesNodes ? ["faults of the nodes' actors, DNS and add-ons: they carry the traffic of clients and probes"] : []),
    ],
  }
}

/** Splits the types over as few plans as possible. `disk-lost-fsync` gets its own plan, because it rules out faults of other replicas. */
function coveringSets(types: readonly FaultType[], random: Random): FaultType[][] {
  const others = random.shuffle(types.filter((type) => type !== 'disk-lost-fsync'))
  const count = Math.ceil(others.length / faultsPerPlan)
  const sets = Array.from({ length: count }, (_, set) => others.filter((_, i) => i % count === set))
  const ofLiar = (['disk-lost-fsync', 'kill', 'kill', 'kill', 'disk-slow'] as const).filter((type) => types.includes(type))
  return types.includes('disk-lost-fsync') ? [...sets, ofLiar] : sets
}

/** A fixed first plan. While writes are in flight, it kills and pauses the store's leader, and kills the whole store and an API server. */
function failovers(actors: readonly TargetActor[], types: readonly FaultType[]): Episode[] {
  const store = namesWithRole(actors, 'store-replica', 'store-proxy')
  const servers = namesWithRole(actors, 'apiserver')
  const leader = { actors: store, pick: 'leader' }
  const episode = (title: string, ...steps: readonly Omit<DrawnStep, 'optional'>[]): Episode => ({
    title,
    steps: steps.map((step) => ({ ...step, optional: true })),
  })
  const ofLeader = [
    episode("kill the store's leader", { at: 0, fault: { type: 'kill', ...leader } }),
    // The pause is longer than the 2.5 s after which a client gives up on a replica that does not respond.
    episode("pause the store's leader", { at: gapMs, for: 3_000, fault: { type: 'pause', ...leader } }),
  ]
  return [
    ...(store.length > 1 ? ofLeader : []),
    episode('kill the whole store', { at: 4 * gapMs, fault: { type: 'kill', actors: store } }),
    episode("hold the store's responses", { at: 3.5 * gapMs, for: gapMs / 2, fault: { type: 'clog', from: store, to: servers } }),
    episode('kill an API server', { at: 5 * gapMs, fault: { type: 'kill', actors: servers, pick: 'one' } }),
  ].filter(({ steps }) => store.length > 0 && servers.length > 0 && steps.every(({ fault }) => types.includes(fault.type)))
}

function candidateOf(base: Plan, episodes: readonly Episode[], required: boolean): Candidate {
  const steps = episodes.flatMap((episode) => episode.steps).map((step) => (step.when ? step : { ...step, at: step.at + leadMs }))
  const durationMs = Math.max(base.durationMs, leadMs + episodesMs + gapMs, ...steps.map(({ at }) => at + gapMs))
  const defaults = { contention: true, ...(base.clients && { observeMs: observeMsDefault }) }
  return { title: episodes.map(({ title }) => title).join('; '), plan: parsePlan({ ...defaults, ...base, durationMs, steps }), required }
}
