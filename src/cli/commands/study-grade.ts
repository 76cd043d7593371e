/** `troupe study grade`: grades a solution, one of its tests, or a folder of submissions. */
import { CodedError } from '../../base/errors.js'
import type { Outcome } from '../../base/obligations.js'
import { shellOf } from '../../base/shell.js'
import { problemLines } from '../../faults/verdicts/report/text.js'
import { saveTrace, traceFormatOf } from '../../kernel/trace/drivers/save.js'
import { blockedHint } from '../../study/blocked-code.js'
import { counterexampleProblem } from '../../study/counterexample-problem.js'
import { accessOf } from '../../study/drivers/confinement.js'
import { type GradeListener, type GradeRequest, gradeFile, gradeTest, labOfSolution, readLab } from '../../study/drivers/grading.js'
import {
  checkOutOfReach,
  confineSolution,
  findSubmissions,
  gradeSubmission,
  isFolder,
  type Marks,
  type Submission,
} from '../../study/drivers/submissions.js'
import type { Checked, Grade } from '../../study/labs/grade.js'
import { shownTest } from '../../study/labs/score.js'
import { exitCodeByOutcome } from '../exit-codes.js'
import { print, table } from '../output.js'
import { replayFlags } from './study-check.js'

interface GradeFlags extends Omit<GradeRequest, 'file' | 'timeoutMs'> {
  readonly test?: string
  readonly timeout?: number
  readonly trace?: string
  readonly json?: boolean
}

type Request = GradeRequest & { readonly timeoutMs: number }
type NamedResult = Checked & { readonly name: string; readonly replay?: string }

const timeoutMsDefault = 300_000
const progressSeconds = 5

/** Exits with 0 only if every test that it ran has passed. */
export async function grade(file: string, flags: GradeFlags): Promise<number> {
  checkFlags(flags, isFolder(file))
  const { test, timeout: timeoutMs = timeoutMsDefault, trace: _, json = false, ...others } = flags
  const request = { ...others, file, timeoutMs }
  const outcome = isFolder(file)
    ? gradeFolder(request, json)
    : test === undefined
      ? gradeAll(request, flags)
      : gradeOne(request, test, flags)
  return exitCodeByOutcome[await outcome]
}

function checkFlags(flags: GradeFlags, isForFolder: boolean): void {
  const { trace, timeout, seed, schedule, test } = flags
  const refuse = (option: string, why: string): never => {
    throw new CodedError('InvalidOption', `Cannot use --${option}: ${why}`, { details: { option } })
  }
  if (trace !== undefined) traceFormatOf(trace)
  if (timeout === 0) refuse('timeout', 'it must be more than 0')
  if (seed !== undefined && schedule === undefined) refuse('seed', 'it requires --schedule')
  if (schedule !== undefined && test === undefined) refuse('schedule', 'it requires --test')
  for (const option of ['test', 'trace'] as const) if (isForFolder && flags[option] !== undefined) refuse(option, 'it needs a single file')
}

async function gradeAll(request: Request, { trace, json = false }: GradeFlags): Promise<Outcome> {
  const grading = await confineSolution(request)
  const lab = await labOfSolution(grading)
  const { trace: recorded, ...result } = await gradeFile(grading, lab, progressLines(lab.tests.length))
  if (trace !== undefined && recorded) await saveTrace(trace, recorded)
  const outcome = outcomeOf(result.tests)
  print({ outcome, ...result, tests: result.tests.map((test) => withReplay(request, test)) }, json, describeGrade)
  return outcome
}

/** Runs one test of the lab. It prints no score, which could be mistaken for the score of the whole lab. */
async function gradeOne(request: Request, name: string, { trace, json = false }: GradeFlags): Promise<Outcome> {
  const grading = await confineSolution(request)
  const { trace: recorded, ...result } = await gradeTest(grading, await labOfSolution(grading), name, progressLines(1))
  if (trace !== undefined && recorded) await saveTrace(trace, recorded)
  print(withReplay(request, { name, ...result }), json, (test) => `${test.outcome}: ${describeTest(test)}`)
  return result.outcome
}

async function gradeFolder(request: Request, json: boolean): Promise<Outcome> {
  if (request.lab === undefined) throw new CodedError('InvalidOption', 'Cannot grade a folder without --lab. Name the lab, or its file.')
  const lab = await readLab(request.lab)
  const { submissions, skipped } = findSubmissions(request.file, lab.name, request.lab)
  for (const name of skipped) process.stderr.write(`Not a submission: ${oneLine(name)}\n`)
  if (submissions.length === 0)
    throw new CodedError('FileUnusable', `Cannot grade ${request.file}: it has neither NAME.mjs nor NAME/${lab.name}.mjs`)
  const access = await accessOf(request.lab, lab)
  checkOutOfReach(request.file, access)
  const graded: (Submission & Marks)[] = []
  for (const { name, file } of submissions) {
    process.stderr.write(`[${graded.length + 1}/${submissions.length}] Grading ${oneLine(name)}\n`)
    const marks = await gradeSubmission(request, { name, file }, access)
    graded.push({ name, file, ...marks, tests: marks.tests.map((test) => withReplay({ ...request, file }, test)) })
  }
  const maxScore = lab.tests.reduce((sum, { points }) => sum + points, 0)
  const rows = graded.map((one) => [oneLine(one.name), `${one.score}/${maxScore}`, oneLine(one.error ?? firstProblem(one))])
  const outcome = graded.some(({ error }) => error !== undefined) ? 'failed' : outcomeOf(graded.flatMap(({ tests }) => tests))
  print({ outcome, lab: lab.name, maxScore, submissions: graded, skipped }, json, () =>
    table(['SUBMISSION', 'SCORE', 'FIRST PROBLEM'], rows),
  )
  return outcome
}

function outcomeOf(tests: readonly Checked[]): Outcome {
  if (tests.some(({ outcome }) => outcome === 'failed')) return 'failed'
  return tests.every(({ outcome }) => outcome === 'passed') ? 'passed' : 'inconclusive'
}

/** Sanitizes text from a student, which must neither control the terminal nor add a row to the table. */
const oneLine = (text: string): string => text.replace(/[\p{Cc}\p{Cf}]+/gu, ' ').slice(0, 300)

const notCheckedIn = (tests: readonly Checked[]): string[] =>
  [...new Set(tests.flatMap(({ skipped = [] }) => skipped))].map((what) => `Not checked: ${what}`)

function firstProblem({ tests }: Marks): string {
  const shown = tests[shownTest(tests)]
  return shown ? `${shown.name}: ${shown.counterexample?.message.split('\n')[0] ?? shown.summary}` : notCheckedIn(tests).join('. ')
}

function withReplay<T extends NamedResult>({ file, lab }: GradeRequest, test: T): T {
  if (!test.counterexample) return test
  const { word, quote } = shellOf(process)
  const command = `troupe study grade ${word(file)}${lab === undefined ? '' : ` --lab ${word(lab)}`}`
  return { ...test, replay: `${command} --test ${quote(test.name)} ${replayFlags(test.counterexample)}` }
}

function progressLines(tests: number): GradeListener {
  let done = 0
  return {
    onProgress(test, { seconds, runs, hasFailed, blockedSeconds }) {
      if (seconds % progressSeconds !== 0) return
      const searching = `${hasFailed ? 'shrinking a failure' : `${runs} runs`} after ${seconds} s`
      process.stderr.write(`      ${test}: ${blockedHint(blockedSeconds) ?? searching}\n`)
    },
    onResult: (test, { outcome }) => void process.stderr.write(`[${++done}/${tests}] ${test}: ${outcome}\n`),
  }
}

const describeTest = ({ name, summary, counterexample, replay }: NamedResult): string =>
  [`${name}: ${summary}`, ...(counterexample ? problemLines(counterexampleProblem(counterexample, replay)) : [])].join('\n')

function describeGrade({ lab, score, maxScore, tests }: Grade): string {
  const rows = tests.map(({ name, outcome, messages, ...test }) => [
    name,
    outcome,
    `${test.score}/${test.maxScore}`,
    `${messages?.mean ?? '-'}`,
  ])
  const shown = tests[shownTest(tests)]
  // Also show the first test that did not pass and has no counterexample. It may have a different cause, such as an endless loop.
  const runless = tests.find((test) => test.outcome !== 'passed' && !test.counterexample)
  const details = shown ? [...new Set([runless ?? shown, shown])].map(describeTest) : notCheckedIn(tests)
  return [table(['TEST', 'RESULT', 'SCORE', 'MESSAGES PER RUN'], rows), ...details, `${lab}: ${score}/${maxScore}`].join('\n\n')
}
