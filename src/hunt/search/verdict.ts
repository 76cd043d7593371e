/** Decides a hunt's verdict, and says what it rests on. */
import { formatDuration } from '../../chaos/plan/duration.js'
import type { Settings } from '../options.js'
import { invariantsOf } from '../run.js'
import type { Testbed } from '../testbed.js'
import type { Finding, HuntResult, PointResult } from '../types.js'

/** A hunt passes only if every point did. `unchecked` describes what fails even without faults. */
export function decide(
  points: readonly PointResult[],
  unchecked: readonly string[],
  { isShardEmpty = false, isOutOfTime = true } = {},
): { readonly verdict: HuntResult['verdict']; readonly reasons: readonly string[] } {
  const some = (outcome: PointResult['outcome'], describe: (share: string) => string): string[] => {
    const count = points.filter((point) => point.outcome === outcome).length
    return count > 0 ? [describe(`${count} of ${points.length} points`)] : []
  }
  const reasons = [
    ...(points.length === 0 && !isShardEmpty ? ['None of the chosen faults applies to this operator.'] : []),
    ...some(
      'skipped',
      (share) => `${isOutOfTime ? 'The time budget ran out' : 'The hunt stopped'} with ${share} untested. Continue with --resume.`,
    ),
    ...some('not-reached', (share) => `The fault never acted, or the run could not be made or checked, at ${share}.`),
    ...some('unconfirmed', (share) => `A failure was not confirmed at ${share}. If the operator only recovers slowly, raise --recovery.`),
    ...unchecked,
  ]
  if (points.some(({ outcome }) => outcome === 'failed')) return { verdict: 'failed', reasons }
  return { verdict: reasons.length > 0 ? 'inconclusive' : 'passed', reasons }
}

/** A state that is only late looks like a bug. */
export function timerAdvice(findings: readonly Finding[], { recoveryMs }: Settings): string[] {
  const mayHeal = findings.some(({ differences }) => differences.some(({ type }) => ['missing', 'extra', 'changed'].includes(type)))
  return mayHeal
    ? [`If the operator retries or repairs on a timer that is longer than ${formatDuration(recoveryMs)}, raise --recovery above it.`]
    : []
}

/** `kinds` are those of the objects that the workload changed. */
export function describeChecks({ settings, workload, cluster }: Testbed, kinds: readonly string[], varying: number): string[] {
  const when = 'steps' in workload ? 'before each change and at the end' : 'before and after the workload command'
  const changed = kinds.length > 0 ? ` (the workload changed ${kinds.join(', ')})` : ''
  const omitted = [
    settings.check ? 'what is outside the API and not printed by the check command' : 'anything outside the API',
    ...(settings.allowDrift.length > 0 ? [`the allowed drift (${settings.allowDrift.join(', ')})`] : []),
    ...(cluster.runtime.name === 'sim' ? ['the programs in pods, which are simulated'] : []),
    ...(varying > 0 ? [`${varying} ${varying === 1 ? 'value that varies' : 'values that vary'} without faults`] : []),
    ...(settings.ignore.length > 0 ? [`what is ignored (${settings.ignore.join(', ')})`] : []),
  ]
  return [
    `Checked: API objects${settings.check ? ' and the check command' : ''} against runs without faults, ${when}${changed}; ${invariantsOf(settings).length} invariants; crash loops.`,
    ...(settings.explore
      ? ['Checked at explore points, in API objects only: the change has an effect, can be undone and causes no crash.']
      : []),
    `Not checked: ${omitted.join('; ')}.`,
  ]
}
