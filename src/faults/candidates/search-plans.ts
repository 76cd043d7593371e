/** Turns the disruptions that a cluster offers into plans, in the order in which a search tries them. */

import { CodedError } from '../../base/errors.js'
import { alternate, grouped } from '../../base/lists.js'
import { createRandom, type Random } from '../../base/random.js'
import type { FaultType } from '../catalog.js'
import { simulatesPods } from '../coverage.js'
import type { FaultTarget } from '../fault-target.js'
import { inClusterUses } from '../in-cluster.js'
import { parseFault } from '../plan/parse-fault.js'
import { parsePlan } from '../plan/parse-plan.js'
import type { Plan } from '../plan/plan.js'
import { parseNamespace } from '../plan/references.js'
import { refusalOf } from '../plan/workloads.js'
import { some } from '../verdicts/report/parts.js'
import { actorPlans } from './actor-plans.js'
import type { Candidate, SearchPlans } from './candidate.js'
import { type Disruption, disruptionsOf, inSequence, type Timed, typeOf } from './disruptions.js'
import { actorTypes, faultTypesOf, hasFault, namedFaults } from './fault-groups.js'
import { type Survey, survey } from './survey.js'

export interface SearchScope {
  /** Default: those of the plan's probes and clients, or else `default`. */
  readonly namespaces?: readonly string[]
  /**
   * Fault types, and the groups `default`, `operations`, `file-damage` and `actors`. With `no-` before it, a name is left out.
   * Default: `default`, or `actors` without a workload.
   */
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
  const ofActors = types.filter((type) => actorTypes.includes(type))
  const ofApplication = types.filter((type) => !actorTypes.includes(type))
  const parts = [
    ...(ofApplication.length > 0 ? [await applicationPlans(cluster, base, scope, ofApplication)] : []),
    ...(ofActors.length > 0 ? [actorPlans(cluster.actors(), base, ofActors)] : []),
  ]
  const mixed = (required: boolean): Candidate[] =>
    alternate(parts.map(({ candidates }) => candidates.filter((one) => one.required === required)))
  const first = mixed(true)
  const others = mixed(false)
  for (const name of namedFaults(scope.faults)) {
    const [simplest] = others.filter(({ plan }) => hasFault(plan, name)).sort((a, b) => a.plan.steps.length - b.plan.steps.length)
    if (!simplest || first.some(({ plan }) => hasFault(plan, name))) continue
    others.splice(others.indexOf(simplest), 1)
    first.push({ ...simplest, required: true })
  }
  return {
    candidates: [...first, ...others],
    skipped: parts.flatMap(({ skipped }) => skipped),
    isSimulated: simulatesPods(cluster),
    missing: parts.flatMap(({ missing }) => missing),
  }
}

const concernOf = ({ clients }: Plan): Disruption['threatens'] => (clients ? 'data' : 'availability')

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
  const all = await withObstacles(
    cluster,
    disruptionsOf(found, random).filter((one) => types.includes(typeOf(one))),
  )
  const usable = all.filter(({ obstacle }) => !obstacle)
  const absent = types.filter((type) => !all.some((one) => typeOf(one) === type))
  const gaps: Gap[] = [
    ...all.flatMap((one) => (one.obstacle ? { fault: typeOf(one), reason: one.obstacle, threatens: one.threatens } : [])),
    ...gapsOf(cluster, found).filter(({ fault }) => types.includes(fault)),
  ]
  for (const fault of absent)
    if (!gaps.some((gap) => gap.fault === fault)) gaps.push({ fault, reason: 'it applies to none of the workloads and nodes' })
  for (const [reason, same] of grouped(gaps, (gap) => gap.reason))
    skipped.push(`${[...new Set(same.map(({ fault }) => fault))].join(', ')}: ${reason}`)
  if (usable.length === 0) {
    const cause = found.subjects.length === 0 ? 'it has no running workload' : `no fault can be injected: ${skipped.join('; ')}`
    throw new CodedError('InvalidPlan', `Cannot search the namespace ${namespaces.map((name) => `"${name}"`).join(', ')}: ${cause}`)
  }
  const isNeeded = ({ fault, threatens }: Gap): boolean =>
    threatens === concernOf(base) || (scope.faults?.includes(fault) === true && !usable.some((one) => typeOf(one) === fault))
  return {
    candidates: inOrder(base, usable, random),
    skipped,
    missing: gaps.filter(isNeeded).map(({ fault, reason }) => ({ fault, reason })),
  }
}

function inOrder(base: Plan, usable: readonly Disruption[], random: Random): Candidate[] {
  const concern = concernOf(base)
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

async function withObstacles(cluster: FaultTarget, all: readonly Disruption[]): Promise<Disruption[]> {
  const checked: Disruption[] = []
  for (const one of all) {
    const obstacle = one.obstacle ?? (await refusalOf(cluster, parseFault(one.actions[0].fault)))
    checked.push(obstacle ? { ...one, obstacle } : one)
  }
  return checked
}

/** A fault that cannot run, or cannot reach a part of the application. */
type Gap = Pick<Disruption, 'threatens'> & { readonly fault: FaultType; readonly reason: string }

function gapsOf(cluster: FaultTarget, { down, poweredClaims, powerLossNodes, sparesAllNodes }: Survey): Gap[] {
  const gaps = down.flatMap((name): Gap[] => {
    const reason = `it needs a running pod of ${name}`
    return [
      { fault: 'container-kill', reason, threatens: 'data' },
      { fault: 'pod-kill', reason, threatens: 'availability' },
    ]
  })
  const claims = some([...new Set(poweredClaims)]) || 'a claim'
  const need = cluster.nodes?.powerLossObstacle ?? `needs ${claims} in a StorageClass with powerLoss: "true", on a node that may be stopped`
  if (poweredClaims.length > 0) gaps.push({ fault: 'power-loss', reason: `it ${need}`, threatens: 'data' })
  else if (powerLossNodes.length === 0) gaps.push({ fault: 'power-loss', reason: `it ${need}` })
  if (sparesAllNodes)
    gaps.push({
      fault: 'drain',
      reason: 'it needs a local node of the application without clients, probes and other namespaces',
      threatens: 'availability',
    })
  return gaps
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
