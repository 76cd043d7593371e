/** The obligations of a hunt, from which its verdict follows. */

import { type Decision, decide, type HiddenCount, type Obligation, outOfScope, unmeasured } from '../../../base/obligations.js'
import { hiddenLine } from '../../../faults/verdicts/hidden.js'
import { count } from '../../../faults/verdicts/report/parts.js'
import { linesOfOtherShards } from '../../../faults/verdicts/search/shard.js'
import { effectName } from '../faults/catalog.js'
import { invariantsOf } from '../invariants.js'
import { namedFaults, type Settings } from '../options.js'
import type { Testbed } from '../testbed.js'
import type { Failure, Finding, PointKind, PointResult } from '../types.js'
import { failsHunt } from './findings.js'
import { isSettled } from './ledger.js'

export interface HuntFacts {
  readonly points: readonly PointResult[]
  readonly findings: readonly Finding[]
  /** See Ledger.idle. */
  readonly idle: readonly PointResult[]
  /** See Job.derived. */
  readonly derived: readonly PointKind[]
  readonly inOtherShards: number
  readonly isOutOfTime: boolean
  /** False while points are running, and after an interrupt. */
  readonly isFinished: boolean
  /** See HuntResult. */
  readonly failuresWithoutFaults?: readonly Failure[]
  /** What failed in any run without faults. */
  readonly broken: readonly string[]
  /** The kinds of the objects that the workload changed. */
  readonly kinds: readonly string[]
  readonly hidden?: readonly HiddenCount[]
}

/** `reasons` are the required obligations that are unmet, also in a hunt that failed. */
export function assessHunt(testbed: Testbed, facts: HuntFacts): Decision {
  const failed = facts.points.filter(({ outcome }) => outcome === 'failed')
  const failures = failed.filter(({ finding = 0 }) => failsHunt(facts.findings[finding - 1] ?? {})).map(({ description }) => description)
  const obligations = facts.failuresWithoutFaults?.length
    ? facts.failuresWithoutFaults.map(ofFailureWithoutFaults)
    : [
        ...(testbed.settings.allowPartial && facts.isFinished ? ofPartialHunt(facts) : ofPoints(facts)),
        ...(failed.length > failures.length
          ? [outOfScope(`what follows an accepted finding, or one below --fail-on, in its runs (${failed.length - failures.length})`)]
          : []),
        ...facts.broken.map((reason) => unmeasured(reason)),
        ...ofChecks(testbed, facts),
        ...limitsOf(testbed, facts).map(outOfScope),
        ...ofChosenKinds(testbed.settings, facts),
        ...ofEffects(testbed.settings, facts),
        ...hiddenLine(facts.hidden ?? []),
      ]
  return { ...decide(failures, obligations), reasons: decide([], obligations).reasons }
}

const ofFailureWithoutFaults = ({ check, message }: Failure): Obligation =>
  unmeasured(`The operator fails even without faults, so hunt stopped: ${message}. Fix that, or pass --ignore ${check} if it is intended.`)

/** There must be a point, if only in another shard, and each must be tested. */
function ofPoints({ points, inOtherShards, isOutOfTime }: HuntFacts, excused: readonly PointResult[] = []): Obligation[] {
  const none = (outcome: PointResult['outcome'], describe: (share: string) => string): Obligation[] => {
    const open = points.filter((point) => point.outcome === outcome && !point.isTolerated && !excused.includes(point)).length
    return open > 0 ? [unmeasured(describe(`${open} of ${points.length} points`))] : []
  }
  return [
    { measured: points.length + inOtherShards, unmet: 'None of the chosen faults applies to this operator.' },
    ...none(
      'skipped',
      (share) => `${isOutOfTime ? 'The time budget ran out' : 'The hunt stopped'} with ${share} untested. Continue with --resume.`,
    ),
    ...none('not-reached', (share) => `The fault never acted, or the run could not be made or checked, at ${share}.`),
    ...none('unconfirmed', (share) => `A failure was not confirmed at ${share}. --resume tests them first.`),
  ]
}

/** A point may stay untested if it showed nothing wrong. */
function ofPartialHunt(facts: HuntFacts): Obligation[] {
  const { points } = facts
  const untested = points.filter(({ outcome, symptoms = [] }) => ['skipped', 'not-reached'].includes(outcome) && symptoms.length === 0)
  if (untested.length === 0) return ofPoints(facts)
  const tested = points.filter(isSettled).length
  const byFault = [...new Set(untested.map(({ fault }) => fault))].map(
    (fault) => `${fault} ${[untested, points].map((some) => some.filter((point) => point.fault === fault).length).join(' of ')}`,
  )
  return [
    {
      measured: tested,
      met: `${tested} of ${points.length} points (${Math.floor((100 * tested) / points.length)}%)`,
      unmet: 'No point was tested, so --allow-partial does not apply. Raise --budget.',
    },
    outOfScope(`${untested.length} of ${points.length} points, as --allow-partial permits (${byFault.join(', ')})`),
    ...ofPoints(facts, untested),
  ]
}

function ofChecks({ settings, workload }: Testbed, { points, kinds }: HuntFacts): Obligation[] {
  const when = 'steps' in workload ? 'before each change and at the end' : 'before and after the workload command'
  const changed = kinds.length > 0 ? ` (the workload changed ${kinds.join(', ')})` : ''
  const tested = points.filter(isSettled)
  const explored = tested.filter(({ fault }) => fault === 'explore').length
  const underFaults = {
    ...outOfScope('the operator under any fault'),
    measured: tested.length - explored,
    met: `API objects${settings.check ? ' and the check command' : ''}, compared with runs without faults ${when}${changed}; ${invariantsOf(settings).length} invariants; crash loops`,
  }
  const underChanges = {
    ...outOfScope('generated changes to the sample'),
    measured: explored,
    met: `explore, in API objects only: the change has an effect, can be undone and causes no crash (points: ${explored})`,
  }
  return settings.explore || explored > 0 ? [underFaults, underChanges] : [underFaults]
}

/** What the user asked for by name must have a point. */
function ofChosenKinds(settings: Settings, { derived, idle }: HuntFacts): Obligation[] {
  if (settings.plan !== undefined) return []
  const pointsOf = (kind: PointKind): number =>
    derived.filter((one) => one === kind).length - idle.filter(({ fault }) => fault === kind).length
  const named = namedFaults(settings)
  const applies = (fault: PointKind): boolean => fault !== 'stale-read' || settings.service !== undefined
  const unused = settings.faults.filter((fault) => applies(fault) && !named.includes(fault) && pointsOf(fault) <= 0)
  return [
    ...named.map((fault) => ({
      measured: pointsOf(fault),
      unmet: `The fault ${fault} has nothing to act on. Change the workload, or leave it out of --faults.`,
    })),
    ...(settings.explore ? [{ measured: pointsOf('explore'), unmet: '--explore found no field to change.' }] : []),
    ...(unused.length > 0 ? [outOfScope(`faults with nothing to act on: ${unused.join(', ')}`)] : []),
  ]
}

/** The totals of what Tester measured at each point. */
function ofEffects(settings: Settings, { points, derived }: HuntFacts): Obligation[] {
  const effects = points.flatMap((point) => point.effects ?? [])
  const drawable = settings.random ? settings.faults.filter((fault) => derived.includes(fault)) : []
  return [...new Set([...effects.map(({ fault }) => fault), ...drawable])].map((fault) => {
    const measured = effects.reduce((sum, one) => sum + (one.fault === fault ? one.measured : 0), 0)
    return { ...outOfScope(`${fault}, which acted in no run that passed`), measured, met: `${fault} (${effectName(fault)}: ${measured})` }
  })
}

function limitsOf({ settings, cluster }: Testbed, { points, idle, inOtherShards }: HuntFacts): string[] {
  const inherited = points.filter(({ outcome, fault, effects }) => outcome === 'passed' && fault !== 'explore' && !effects).length
  const short = points.filter(({ isShort }) => isShort).length
  const tolerated = points.filter(({ isTolerated }) => isTolerated).length
  return [
    ...(tolerated > 0 ? [`the unconfirmed failures that are accepted or below --fail-on (${tolerated})`] : []),
    ...(short > 0
      ? [`bugs that need the whole workload: ${count(short, 'short run')} made only its changes near the fault (--whole-runs makes all)`]
      : []),
    ...idle.map(({ description, symptoms = [] }) => `${description}: ${symptoms.join(', ')}`),
    ...(inherited > 0 ? [`the fault's effect at the points that an earlier release passed (${inherited})`] : []),
    ...linesOfOtherShards(inOtherShards, 'point'),
    ...outsideLimitsOf(settings),
    ...(settings.allowDrift.length > 0 ? [`the allowed drift (${settings.allowDrift.join(', ')})`] : []),
    ...(cluster.runtime.name === 'sim' ? ['the programs in pods, which are simulated'] : []),
    ...(settings.ignore.length > 0 ? [`what is ignored (${settings.ignore.join(', ')})`] : []),
  ]
}

function outsideLimitsOf({ service, check, reset }: Settings): string[] {
  const unseen = service ? 'the state of the service, such as leaked resources (--check prints it)' : 'anything outside the API'
  return [
    check ? 'what is outside the API and not printed by the check command' : unseen,
    ...(check ? ['the order of its lines of text, and of most lists of resources with ids or names'] : []),
    ...(!service && (check ?? reset) ? ["the operator's calls to other servers, which got no faults (see --service)"] : []),
  ]
}
