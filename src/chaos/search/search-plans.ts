/** Turns the disruptions that a cluster offers into plans, in the order in which a search tries them. */
import { CodedError } from '../../base/errors.js'
import { alternate, grouped } from '../../base/lists.js'
import { createRandom, type Random } from '../../base/random.js'
import type { FaultType } from '../catalog.js'
import type { FaultTarget } from '../fault-target.js'
import { inClusterUses } from '../in-cluster.js'
import { parseFault } from '../plan/parse-fault.js'
import { parsePlan } from '../plan/parse-plan.js'
import type { Plan } from '../plan/plan.js'
import { parseNamespace } from '../plan/references.js'
import { refusalOf } from '../plan/workloads.js'
import { actorPlans } from './actor-plans.js'
import type { Candidate, SearchPlans } from './candidate.js'
import { type Disruption, disruptionsOf, inSequence, type Timed, typeOf } from './disruptions.js'
import { actorTypes, faultTypesOf } from './fault-groups.js'
import { type Survey, survey } from './survey.js'

export interface SearchScope {
  /** Default: those of the plan's probes and clients, or else `default`. */
  readonly namespaces?: readonly string[]
  /** Fault types, and the groups `default`, `operations`, `file-damage` and `actors`. Default: `default`, or `actors` without a workload. */
  readonly faults?: readonly string[]
}

const leadMs = 3_000
/** Leaves time for writes, but is well below the 30 s after which Linux usually saves them. */
const powerLossLeadMs = 10_000
const gapMs = 3_000
/** Keeps the probes running while a one-time fault takes effect. */
const aftermathMs = 10_000
const pairsMax = 40

/** The same seed and the same workloads give the same plans. Throws code 'InvalidPlan'. */
export async function searchPlans(cluster: FaultTarget, base: Plan, scope: SearchScope): Promise<SearchPlans> {
  const types = faultTypesOf(scope.faults)
  const [ofActors, ofApplication] = [types.filter((type) => actorTypes.includes(type)), types.filter((type) => !actorTypes.includes(type))]
  const parts = [
    ...(ofApplication.length > 0 ? [await applicationPlans(cluster, base, scope, ofApplication)] : []),
    ...(ofActors.length > 0 ? [actorPlans(cluster.actors(), base, ofActors)] : []),
  ]
  const mixed = (required: boolean): Candidate[] =>
    alternate(parts.map(({ candidates }) => candidates.filter((one) => one.required === required)))
  return { candidates: [...mixed(true), ...mixed(false)], skipped: parts.flatMap(({ skipped }) => skipped) }
}

async function applicationPlans(cluster: FaultTarget, base: Plan, scope: SearchScope, types: readonly FaultType[]): Promise<SearchPlans> {
  const named = scope.namespaces?.length ? scope.namespaces : inClusterUses(base).map(({ namespace }) => namespace)
  const namespaces = [...new Set(named.length > 0 ? named : ['default'])].map((name) => parseNamespace(name))
  const skipped: string[] = []
  const found = await survey(cluster, base, namespaces, skipped)
  // Whoever names a namespace or a fault expects a workload, and one that is there but broken must not be passed over.
  if (found.subjects.length + skipped.length + named.length === 0 && !scope.faults?.length) {
    const plans = actorPlans(cluster.actors(), base, actorTypes)
    return { ...plans, skipped: ['faults of pods and nodes: the namespace "default" has no workload', ...plans.skipped] }
  }
  const random = createRandom(`search/${base.seed}`)
  const usable = await usableOf(cluster, found, disruptionsOf(found, random), types, skipped)
  if (usable.length === 0) {
    const cause = found.subjects.length === 0 ? 'it has no running workload' : `no fault can be injected: ${skipped.join('; ')}`
    throw new CodedError('InvalidPlan', `Cannot search the namespace ${namespaces.map((name) => `"${name}"`).join(', ')}: ${cause}`)
  }
  return { candidates: inOrder(base, usable, random), skipped }
}

function inOrder(base: Plan, usable: readonly Disruption[], random: Random): Candidate[] {
  const concern = base.clients ? 'data' : 'availability'
  const byType = (test: (one: Disruption) => unknown): Disruption[] => alternate([...grouped(usable.filter(test), typeOf).values()])
  const candidateOf = (title: string, together: readonly Disruption[], required: boolean): Candidate => {
    const actions = together.flatMap((one) => inSequence(one, leadOf(one), gapMs))
    return { title, plan: planOf(base, actions), required }
  }
  const strong = byType(({ threatens }) => threatens === concern)
  const first = [...grouped(strong, ({ title, jointTitle }) => jointTitle ?? title)].map(([jointTitle, group]) =>
    candidateOf(group.length > 1 ? jointTitle : (group[0] as Disruption).title, group, true),
  )
  const singles = [...byType(({ threatens }) => threatens), ...byType(({ threatens }) => !threatens)]
    .filter((one) => !first.some(({ title }) => title === one.title))
    .map((one) => candidateOf(one.title, [one], false))
  return [...first, ...alternate([singles, pairsOf(base, usable, random)])]
}

async function usableOf(
  cluster: FaultTarget,
  { subjects }: Survey,
  all: readonly Disruption[],
  types: readonly FaultType[],
  skipped: string[],
): Promise<Disruption[]> {
  const usable: Disruption[] = []
  for (const { name, runsTest } of subjects) if (runsTest) skipped.push(`all but network faults of ${name}: it runs a client or a probe`)
  for (const one of all.filter((disruption) => types.includes(typeOf(disruption)))) {
    const refusal = await refusalOf(cluster, parseFault(one.actions[0].fault))
    if (!refusal) usable.push(one)
    else if (!skipped.includes(refusal)) skipped.push(refusal)
  }
  const missing = types.filter((type) => !all.some((one) => typeOf(one) === type))
  const noPowerLoss =
    cluster.nodes?.powerLossObstacle ?? 'needs a claim of a StorageClass with powerLoss: "true", on a node that may be stopped'
  for (const type of missing)
    skipped.push(`${type}: it ${type === 'power-loss' ? noPowerLoss : 'applies to none of the workloads and nodes'}`)
  return usable
}

const leadOf = (one: Disruption): number => (typeOf(one) === 'power-loss' ? powerLossLeadMs : leadMs)

function pairsOf(base: Plan, usable: readonly Disruption[], random: Random): Candidate[] {
  const [backgrounds = [], events = []] = ['background', 'event'].map((wanted) => usable.filter(({ role }) => role === wanted))
  const pairs = random.shuffle(backgrounds.flatMap((background) => events.map((event) => ({ background, event }))))
  return pairs.slice(0, pairsMax).map(({ background, event }) => {
    // Late enough that the background has had most of its effect, even if the event ends it.
    const delayMs = Math.round(0.7 * (background.actions[0].forMs ?? 0))
    const fromMs = Math.max(leadMs, leadOf(event) - delayMs)
    const plan = planOf(base, [...inSequence(background, fromMs, gapMs), ...inSequence(event, fromMs + delayMs, gapMs)])
    return { title: `${background.title}, and meanwhile ${event.title}`, plan, required: false }
  })
}

function planOf(base: Plan, actions: readonly Timed[]): Plan {
  const durationMs = Math.max(base.durationMs, ...actions.map(({ atMs, forMs = aftermathMs }) => atMs + forMs + 1_000))
  const syncVolumes = actions.some(({ fault }) => fault.type === 'power-loss') ? (base.syncVolumes ?? true) : undefined
  return parsePlan({ ...base, durationMs, syncVolumes, steps: actions.map((action) => ({ ...action, optional: true })) })
}
