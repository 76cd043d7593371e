/** Turns the disruptions that a cluster offers into plans, in the order in which a search tries them. */
import { CodedError } from '../../base/errors.js'
import { createRandom, type Random } from '../../base/random.js'
import type { FaultType } from '../catalog.js'
import { grouped } from '../clients/lists.js'
import type { FaultTarget } from '../fault-target.js'
import { inClusterUses } from '../in-cluster.js'
import { parseFault } from '../plan/parse-fault.js'
import { parsePlan } from '../plan/parse-plan.js'
import type { Plan } from '../plan/plan.js'
import { parseNamespace } from '../plan/references.js'
import { refusalOf } from '../plan/workloads.js'
import { type Action, type Disruption, disruptionsOf } from './disruptions.js'
import { faultTypesOf } from './fault-groups.js'
import { type Survey, survey } from './survey.js'

export interface SearchScope {
  /** Default: those of the plan's probes and clients, or else `default`. */
  readonly namespaces?: readonly string[]
  /** Fault types, and the groups `default`, `operations` and `file-damage`. Default: the group `default`. */
  readonly faults?: readonly string[]
}

export interface Candidate {
  /** A short description of the plan's faults. */
  readonly title: string
  /** The plan, ready to run. */
  readonly plan: Plan
  /** A search does not pass before it has tried this plan. */
  readonly required: boolean
}

export interface SearchPlans {
  /** The plans, in the order in which to try them. */
  readonly candidates: readonly Candidate[]
  /** The pods and faults that were left out, and why. */
  readonly skipped: readonly string[]
}

type Timed = Action & { readonly atMs: number }

const leadMs = 3_000
/** Leaves time for writes, but is well below the 30 s after which Linux usually saves them. */
const powerLossLeadMs = 10_000
const gapMs = 3_000
/** Keeps the probes running while a one-time fault takes effect. */
const aftermathMs = 10_000
const pairsMax = 40

const typeOf = ({ actions }: Disruption): FaultType => actions[0].fault.type

/** The same seed and the same workloads give the same plans. Throws code 'InvalidPlan'. */
export async function searchPlans(cluster: FaultTarget, base: Plan, scope: SearchScope): Promise<SearchPlans> {
  const types = faultTypesOf(scope.faults)
  const named = scope.namespaces?.length ? scope.namespaces : inClusterUses(base).map(({ namespace }) => namespace)
  const namespaces = [...new Set(named.length > 0 ? named : ['default'])].map((name) => parseNamespace(name))
  const skipped: string[] = []
  const found = await survey(cluster, base, namespaces, skipped)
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
    const actions = together.flatMap((one) => inSequence(one, leadOf(one)))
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

/** The first item of each list, then the second of each, and so on. */
function alternate<T>(lists: readonly (readonly T[])[]): T[] {
  const length = Math.max(0, ...lists.map((list) => list.length))
  return Array.from({ length }, (_, i) => lists.flatMap((list) => list.slice(i, i + 1))).flat()
}

const leadOf = (one: Disruption): number => (typeOf(one) === 'power-loss' ? powerLossLeadMs : leadMs)

function inSequence({ actions }: Disruption, fromMs: number): Timed[] {
  const timed: Timed[] = []
  for (const action of actions) {
    const last = timed.at(-1)
    timed.push({ ...action, atMs: last ? last.atMs + (last.forMs ?? 0) + gapMs : fromMs })
  }
  return timed
}

function pairsOf(base: Plan, usable: readonly Disruption[], random: Random): Candidate[] {
  const [backgrounds = [], events = []] = ['background', 'event'].map((wanted) => usable.filter(({ role }) => role === wanted))
  const pairs = random.shuffle(backgrounds.flatMap((background) => events.map((event) => ({ background, event }))))
  return pairs.slice(0, pairsMax).map(({ background, event }) => {
    // Late enough that the background has had most of its effect, even if the event ends it.
    const delayMs = Math.round(0.7 * (background.actions[0].forMs ?? 0))
    const fromMs = Math.max(leadMs, leadOf(event) - delayMs)
    const plan = planOf(base, [...inSequence(background, fromMs), ...inSequence(event, fromMs + delayMs)])
    return { title: `${background.title}, and meanwhile ${event.title}`, plan, required: false }
  })
}

function planOf(base: Plan, actions: readonly Timed[]): Plan {
  const durationMs = Math.max(base.durationMs, ...actions.map(({ atMs, forMs = aftermathMs }) => atMs + forMs + 1_000))
  const syncVolumes = actions.some(({ fault }) => fault.type === 'power-loss') ? (base.syncVolumes ?? true) : undefined
  return parsePlan({ ...base, durationMs, syncVolumes, steps: actions.map((action) => ({ ...action, optional: true })) })
}
