/** `troupe study check`: searches a system of actors for a failing run, or replays one. */
import { CodedError } from '../../base/errors.js'
import { shellOf } from '../../base/shell.js'
import { saveTrace, traceFormatOf } from '../../kernel/trace/drivers/save.js'
import { blockedHint } from '../../study/blocked-code.js'
import { counterexampleLines } from '../../study/counterexample-lines.js'
import { type CheckRequest, checkFile, type SearchProgress } from '../../study/drivers/grader.js'
import type { Counterexample } from '../../study/labs/grade.js'
import { exitCodeByOutcome } from '../exit-codes.js'
import { print } from '../output.js'
import { versionLine } from './sim-show.js'

interface CheckFlags extends Omit<CheckRequest, 'budgetMs'> {
  readonly budget?: number
  readonly trace?: string
  readonly json?: boolean
}

export async function check(file: string, flags: CheckFlags): Promise<number> {
  checkFlags(flags)
  const { trace, json = false, budget: budgetMs, ...request } = flags
  const progress = progressView(process.stderr, flags.strategy === 'exhaustive')
  const { trace: recorded, ...result } = await checkFile(file, { ...request, budgetMs }, progress.show).finally(progress.clear)
  if (trace !== undefined && recorded) await saveTrace(trace, recorded)
  const replay = result.counterexample && `troupe study check ${shellOf(process).word(file)} ${replayFlags(result.counterexample)}`
  print({ ...result, replay }, json, ({ outcome, summary, counterexample }) =>
    [`${outcome}: ${summary}`, ...(counterexample ? [...counterexampleLines(counterexample), `replay: ${replay}`] : [])].join('\n'),
  )
  if (!json) process.stderr.write(`${versionLine}\n`)
  return exitCodeByOutcome[result.outcome]
}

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

/** Without a terminal, each progress report is a line of its own, so one is printed only after 5 s and then every 15 s. */
const lineSeconds = { first: 5, every: 15 }

function progressView(stream: NodeJS.WriteStream, isExhaustive: boolean): { show(progress: SearchProgress): void; clear(): void } {
  const eraseLine = '\r\x1b[2K'
  return {
    show({ seconds, runs, hasFailed, blockedSeconds }) {
      const ofRuns = hasFailed ? `run ${runs + 1} failed; shrinking it` : `checking run ${runs + 1}, no failure so far`
      const line = blockedHint(blockedSeconds) ?? `${seconds} s: ${isExhaustive ? 'visiting states' : ofRuns}`
      if (stream.isTTY) stream.write(eraseLine + line)
      else if (seconds % lineSeconds.every === lineSeconds.first) stream.write(`${line}\n`)
    },
    clear: () => void (stream.isTTY && stream.write(eraseLine)),
  }
}
