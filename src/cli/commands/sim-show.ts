/** The output of `troupe sim`: results, replay commands and coverage tables. */

import type { Assessment } from '../../base/obligations.js'
import { shellOf } from '../../base/shell.js'
import { producerOf, troupeVersion } from '../../base/version.js'
import { type Coverage, missing } from '../../cluster/sim/coverage.js'
import type { RunResult, RunSpec } from '../../cluster/sim/run.js'
import { hasCrashed, hasFailed } from '../../cluster/sim/tally.js'
import { describeStep } from '../../faults/plan/describe-fault.js'
import { problemJson, reportJson } from '../../faults/verdicts/report/json.js'
import type { Block, Report, ReportProblem } from '../../faults/verdicts/report/model.js'
import { without } from '../../faults/verdicts/report/parts.js'
import { blockLines, problemLines, textOf } from '../../faults/verdicts/report/text.js'
import { replayLine } from '../../finders/replay-line.js'
import { print, table } from '../output.js'
import { note, textOptionsFor } from '../report-output.js'

export interface CompletedRun {
  readonly spec: RunSpec
  readonly result: RunResult
}

const faultsMax = 10

interface OutputFlags {
  readonly json?: boolean | undefined
  readonly verbose?: boolean | undefined
  readonly shrink?: boolean | undefined
}

/** Prints one run: a failure as a problem of the report, and any other run as a line with its remarks. */
export function show(completed: CompletedRun, { json = false, verbose }: OutputFlags): void {
  const { result } = completed
  const { coverage: _, goals: __, ...shown } = result
  const options = textOptionsFor(process.stdout, verbose)
  const about = { title: 'Faults', lines: result.about === undefined ? [] : [result.about] }
  const remarks = [about, ...remarkBlocks(result), ...(hasCrashed(result) ? [replayBlock(completed)] : [])]
  const problem = hasFailed(result) ? problemOf(completed) : undefined
  const lines = (): string[] => (problem ? problemLines(problem, options) : [runLine(completed), ...blockLines(remarks, '  ', options)])
  print({ ...shown, problem: problem && problemJson(problem) }, json, () => lines().join('\n'))
}

function problemOf(completed: CompletedRun): ReportProblem {
  const { spec, result } = completed
  const [headline = '', ...evidence] = result.message.split('\n')
  return {
    status: 'failed',
    headline,
    blocks: [
      { title: 'Faults', lines: result.about === undefined ? result.plan?.steps.map(describeStep) : [result.about], linesMax: faultsMax },
      ...(spec.skip || result.plan ? remainingOf(result, spec.skip) : []),
      { title: 'Steps', lines: result.explanation, form: 'aligned' },
      { title: 'Evidence', lines: evidence, form: 'aligned' },
      ...remarkBlocks(result),
      { title: 'Run', lines: [runLine(completed)], form: 'verbatim' },
      replayBlock(completed),
    ],
  }
}

function runLine({ spec, result }: CompletedRun): string {
  const { seed, hash, events, virtualMs, strategy, judged } = result
  return [
    `seed ${seed}  ${verdictOf(result)}  hash ${hash}  ${events} events  ${(virtualMs / 1000).toFixed(3)} s virtual`,
    ...(judged === undefined ? [] : [`${judged} operations checked`]),
    ...(spec.strategy === strategy && !strategy.startsWith('directed') ? [] : [strategy]),
  ].join('  ')
}

const replayBlock = ({ spec }: CompletedRun): Block => ({ title: 'Replay', lines: [replayLine(spec, shellOf(process))], form: 'verbatim' })

/** Lists the scenario's own faults that `skip` has left. The generated requests are many, so they are listed only if there is a `skip`. */
function remainingOf({ injected, requests = [] }: RunResult, skip: readonly number[] | undefined): Block[] {
  if (!injected) return []
  const remaining = (isRequest: boolean): string[] =>
    injected.filter((_, i) => !skip?.includes(i + 1) && requests.includes(i + 1) === isRequest)
  return [
    { title: 'Injected', lines: [remaining(false).join(', ') || 'none'] },
    { title: 'Requests', lines: skip ? remaining(true) : [], form: 'verbatim' },
  ]
}

/** Prints what a run or a search covered. It goes to stderr, because stdout has the entries of the runs. */
export function showAssessment(assessment: Assessment, { json, verbose, shrink }: OutputFlags, summary: string, speed?: string): void {
  const { outcome, checked, notChecked, hidden } = assessment
  const reasons = outcome === 'inconclusive' ? notChecked.slice(0, 1) : []
  const report: Report = {
    ...{ title: 'troupe sim', outcome, summary, problems: [], reasons, checked, notChecked: without(notChecked, reasons) },
    sections: [{ title: 'Speed', lines: speed ? [speed] : [], linesMax: 0 }],
    producer: producerOf({ troupeVersion }),
  }
  const hint = outcome === 'failed' && !shrink ? '--shrink looks for the fewest steps' : undefined
  note(
    json
      ? JSON.stringify({ outcome, checked, notChecked, hidden, troupeVersion, report: reportJson(report) })
      : textOf(report, { ...textOptionsFor(process.stderr, verbose), hint }),
  )
}

function verdictOf(result: RunResult): string {
  if (hasFailed(result)) return 'FAILED'
  if (result.outcome === 'inconclusive') return 'INCONCLUSIVE'
  if (hasCrashed(result)) return 'ok, but an actor crashed'
  return result.hasIdleFault ? 'ok, but a fault never took effect' : 'ok'
}

/** Each crash that the message does not name, each warning, and each thing that was not checked. */
export function remarkBlocks({ message = '', crashes = [], warnings, unchecked }: Partial<RunResult>): Block[] {
  const unnamed = crashes.filter(({ fatal }) => !(fatal && message))
  const describe = ({ actor, message, count, expected }: (typeof crashes)[number]): string =>
    `${actor}${count > 1 ? ` (${count} times)` : ''}${expected ? ', as expected' : ''}: ${message}`
  return [
    { title: 'Crash', lines: unnamed.map(describe) },
    { title: 'Warning', lines: warnings },
    { title: 'Not checked', lines: unchecked },
  ]
}

/** Tables of the messages, exits and faults that a sweep covered, and of the messages that it never delivered. */
export function describeCoverage(coverage: Coverage): string {
  const { delivered, ended, faults } = coverage
  const rows = Object.entries(delivered)
    .map(([key, count]) => [...key.split('\t'), String(count)])
    .sort((a, b) => (a.join() < b.join() ? -1 : 1))
  const never = missing(coverage)
  const ends = Object.entries(ended).map(([key, count]) => [...key.split('\t'), String(count)])
  const acted = Object.entries(faults)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([type, { injections, hits }]) => [type, String(injections), hits === 0 ? 'never' : String(hits)])
  return [
    table(['ROLE', 'STATE', 'MESSAGE', 'DELIVERED'], rows),
    table(
      ['NEVER DELIVERED TO', 'STATE', 'MESSAGE'],
      never.map(({ role, state, message }) => [role, state === '*' ? 'any' : state, message]),
    ),
    table(['ROLE', 'EXIT REASON', 'TIMES'], ends.sort()),
    ...(acted.length > 0 ? [table(['FAULT', 'INJECTIONS', 'HITS'], acted)] : []),
    `State and message pairs: ${rows.length} covered, ${never.length} not covered`,
  ].join('\n\n')
}
