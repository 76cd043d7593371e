/** A hunt's findings and unconfirmed failures as the problems of a report. */

import { formatDuration } from '../../../faults/verdicts/duration.js'
import type { Block, ReportProblem } from '../../../faults/verdicts/report/model.js'
import { some } from '../../../faults/verdicts/report/parts.js'
import { toYaml } from '../../../kubernetes/api/codec/yaml-text.js'
import { harmTitles } from '../harm.js'
import { classOfFault, classOfId } from '../search/finding-id.js'
import { failsHunt } from '../search/findings.js'
import { noRetry } from '../search/repair-timer.js'
import { isRepairable } from '../symptoms.js'
import type { Finding, HuntPlan, HuntResult, PointResult } from '../types.js'
import { detail, evidenceBlocks, type FailedRun, headlineOf } from './evidence.js'

export interface ProblemContext {
  /** Such as 'finding-1'. It names the plan file, and begins the HTML ids. */
  readonly name: string
  /** The command that replays it. */
  readonly replay: string | undefined
  readonly result: HuntResult
}

const confirmations: Readonly<Record<NonNullable<PointResult['doubt']>, string>> = {
  'cut-short': 'The hunt ended before it could repeat this failure. Replay it, or continue with --resume, which tests it first.',
  'slow-timer':
    'A restart repairs this, and the budget ended the wait for a timer that the operator may have. Replay it, or set --repair-timeout to its longest timer.',
  'not-repeated':
    'A second run did not fail in the same way, so it may need a race. Replay it several times: two equal failures confirm it.',
  overloaded: 'The machine was overloaded, so a time limit may be the cause. Replay it on a quieter machine, or with a longer --timeout.',
  'no-control': 'The run without faults that it had to be compared with failed. Replay it when the workload works reliably.',
  'no-network': "The operator tried to reach a host from a job without a network. Replay it while the operator's ports are free.",
}

/** One line, for the progress and the summary. */
export const findingTitle = (finding: Finding): string =>
  `${headlineOf(finding)} (${finding.accepted ? 'accepted' : finding.harm}): ${finding.description}`

export function problemOfFinding(finding: Finding, context: ProblemContext): ReportProblem {
  const { id, currentId, partIds = [], harm, accepted } = finding
  const headline = headlineOf(finding)
  const idText = currentId ? `${id} (an older id: replace it with ${currentId})` : id
  const excuse = accepted ? `Accepted: ${idText} (${accepted.trim()})` : `Below --fail-on: ${idText} (${harm})`
  const acceptance = [
    `To postpone the fix, add this to the --accepted file with a reason:`,
    acceptEntry(finding),
    ...(partIds.length > 0 ? [`With --shard or --budget, also accept its parts: ${partIds.join(', ')}`] : []),
  ]
  return {
    status: failsHunt(finding) ? 'failed' : 'excused',
    headline,
    brief: failsHunt(finding) ? undefined : `${excuse}: ${headline}`,
    blocks: [
      { title: 'Harm', lines: [`${harmTitles[harm]} (${harm})`] },
      ...evidenceBlocks(finding, context.name),
      { title: 'Hint', lines: [...hintsFor(finding), ...timerHints(finding, context.result)] },
      ...replayBlocks(finding, context),
      failsHunt(finding) ? { title: 'Accept', lines: acceptance, form: 'verbatim' } : { title: 'Excused', lines: [excuse] },
    ],
  }
}

/** `points` are unconfirmed and have the same symptoms. The first one is shown. */
export function problemOfUnconfirmed(points: readonly [PointResult, ...PointResult[]], context: ProblemContext): ReportProblem {
  const [{ evidence, symptoms = [], doubt = 'cut-short', ...point }, ...others] = points
  const run: FailedRun = { differences: [], failures: [], timeline: [], output: [], ...evidence, ...point }
  const headline = evidence ? headlineOf(run) : some(symptoms, '; ') || point.description
  const isTolerated = points.every((one) => one.isTolerated)
  // An earlier release saved neither the reason nor the plan.
  const confirmation = point.plan ? confirmations[doubt] : 'A second run with the same failure. --resume tests it first.'
  return {
    status: isTolerated ? 'excused' : 'unconfirmed',
    headline,
    brief: isTolerated ? `Unconfirmed, and accepted or below --fail-on: ${headline}` : undefined,
    blocks: [
      ...evidenceBlocks(run, context.name),
      { title: 'Also seen', lines: others.map(({ description }) => description), linesMax: 3 },
      { title: 'Hint', lines: hintsFor(run) },
      { title: 'To confirm', lines: [confirmation] },
      ...replayBlocks(run, context),
    ],
  }
}

function replayBlocks({ plan }: FailedRun, { replay }: ProblemContext): Block[] {
  if (!plan) return []
  const withoutCommand = `Pass this as the option "plan", or in a file as --plan: ${JSON.stringify(plan)}`
  return [
    { title: 'Replay', lines: [replay ?? withoutCommand], form: 'verbatim' },
    detail('Plan', toYaml(plan).trimEnd().split('\n'), 'verbatim'),
  ]
}

/** An entry for the file of accepted findings. It is invalid until it has a reason. */
function acceptEntry({ id, fault }: Finding): string {
  const isOneOfClass = classOfId(id) === classOfFault(fault) && classOfId(id) !== fault
  return `- { id: ${id}, ${isOneOfClass ? `fault: ${fault}, ` : ''}reason: "" }`
}

/** What a reader may not expect of this fault's failures. */
function hintsFor({ fault, plan = {} }: FailedRun): string[] {
  if (fault === 'drift') return ['If the operator need not repair this, declare it with --allow-drift KIND[/NAME][:FIELD].']
  if (fault === 'stale-read') return ['If a read of the real service always shows the last write, leave stale-read out of --faults.']
  const { point } = plan as Partial<HuntPlan>
  const skips = point?.fault === 'missed-event' ? point.through > point.change : fault === 'early-change'
  return skips
    ? [
        'The result depends on whether the operator sees a passing state. The run without faults may be the wrong one, if it keeps a trace of that state.',
      ]
    : []
}

/** A state that is only late looks like a bug. */
function timerHints({ differences, failures }: Finding, { repairWaitMs }: HuntResult): string[] {
  const mayHeal = differences.length > 0 && differences.every(isRepairable) && !failures.some(({ check }) => check === noRetry)
  if (!mayHeal || repairWaitMs === undefined) return []
  return [
    `Nothing repaired it within ${formatDuration(repairWaitMs)} (--recovery plus --repair-timeout). If the operator has a slower timer, set --repair-timeout above its period.`,
  ]
}
