/** `troupe study check`: searches a system of actors for a failing run, or replays one. */
import { CodedError } from '../../base/errors.js'
import { shellOf } from '../../base/shell.js'
import { producerOf, troupeVersion } from '../../base/version.js'
import { reportJson } from '../../faults/verdicts/report/json.js'
import type { Report } from '../../faults/verdicts/report/model.js'
import { textOf } from '../../faults/verdicts/report/text.js'
import { saveTrace, traceFormatOf } from '../../kernel/trace/drivers/save.js'
import { blockedHint } from '../../study/blocked-code.js'
import { counterexampleProblem } from '../../study/counterexample-problem.js'
import { type CheckRequest, checkFile, type SearchProgress } from '../../study/drivers/grader.js'
import type { Checked, Counterexample } from '../../study/labs/grade.js'
import { exitCodeByOutcome } from '../exit-codes.js'
import { print } from '../output.js'
import { clearProgress, showFrequentProgress, textOptionsFor } from '../report-output.js'

interface CheckFlags extends Omit<CheckRequest, 'budgetMs'> {
  readonly budget?: number
  readonly trace?: string
  readonly json?: boolean
}

export async function check(file: string, flags: CheckFlags): Promise<number> {
  checkFlags(flags)
  const { trace, json = false, budget: budgetMs, ...request } = flags
  const onProgress = (progress: SearchProgress): void => showFrequentProgress(progressLine(progress, flags.strategy === 'exhaustive'))
  const { trace: recorded, ...result } = await checkFile(file, { ...request, budgetMs }, onProgress).finally(clearProgress)
  if (trace !== undefined && recorded) await saveTrace(trace, recorded)
  const replay = result.counterexample && `troupe study check ${shellOf(process).word(file)} ${replayFlags(result.counterexample)}`
  const isSample = result.outcome === 'passed' && flags.strategy !== 'exhaustive' && flags.schedule === undefined
  const options = { ...textOptionsFor(process.stdout, false), hint: isSample ? '--strategy exhaustive tries every order' : undefined }
  const report = reportOf(result, replay)
  print({ ...result, replay, report: reportJson(report) }, json, () => textOf(report, options))
  return exitCodeByOutcome[result.outcome]
}

const reportOf = ({ outcome, summary, counterexample, skipped = [], checked = [] }: Checked, replay: string | undefined): Report => ({
  ...{
    title: 'troupe study check',
    outcome,
    summary,
    reasons: [],
    checked: checked.filter((line) => !summary.includes(line)),
    notChecked: skipped,
  },
  problems: counterexample ? [counterexampleProblem(counterexample, replay)] : [],
  producer: producerOf({ troupeVersion }),
})

function checkFlags({ trace, budget, seed, schedule, strategy, depth, states, shrink }: CheckFlags): void {
  const refuse = (option: string, why: string): never => {
    throw new CodedError('InvalidOption', `Cannot use --${option}: ${why}`, { details: { option } })
  }
  if (trace !== undefined) traceFormatOf(trace)
  if (budget === 0) refuse('budget', 'it must be more than 0')
  if (budget !== undefined && schedule !== undefined) refuse('budget', '--schedule replays a single run')
  const isExhaustive = strategy === 'exhaustive'
  if (seed !== undefined && schedule === undefined && !isExhaustive) refuse('seed', 'it requires --schedule or --strategy exhaustive')
  if (strategy && schedule !== undefined) refuse('strategy', '--schedule replays a single run')
  if (shrink && schedule !== undefined) refuse('shrink', '--schedule replays a run as it is')
  if (isExhaustive && budget !== undefined) refuse('budget', 'limit an exhaustive search with --states or --depth')
  if (isExhaustive && shrink === false) refuse('no-shrink', 'an exhaustive search always shrinks its counterexample')
  for (const [option, bound] of Object.entries({ depth, states }))
    if (bound !== undefined && (!isExhaustive || bound === 0)) refuse(option, 'it requires --strategy exhaustive, and must be at least 1')
}

/** Returns the flags that replay a counterexample. If its explanation left out steps, --all-steps makes the replay show them. */
export function replayFlags({ seed, schedule, steps, explanation }: Counterexample): string {
  const { word, quote } = shellOf(process)
  const unfold = explanation?.steps.length === steps.length ? '' : ' --all-steps'
  return `--seed ${word(seed)} --schedule ${quote(explanation?.schedule ?? schedule)}${unfold}`
}

function progressLine({ seconds, runs, hasFailed, blockedSeconds }: SearchProgress, isExhaustive: boolean): string {
  const ofRuns = hasFailed ? `run ${runs + 1} failed; shrinking it` : `checking run ${runs + 1}, no failure so far`
  return blockedHint(blockedSeconds) ?? `${seconds} s: ${isExhaustive ? 'visiting states' : ofRuns}`
}
