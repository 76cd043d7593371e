/** Turns the result of a whole search into a report. Its figures are those of the one try that the result holds. */
import { producerOf } from '../../../base/version.js'
import { describeStep } from '../../../faults/plan/describe-fault.js'
import { type FailureContext, failureOfRun, faultBlocks } from '../../../faults/report/failure.js'
import { runReport } from '../../../faults/report/run-report.js'
import { testCasesOf } from '../../../faults/report/test-cases.js'
import type { ChaosResult } from '../../../faults/result.js'
import { tableHtml } from '../../../faults/verdicts/report/html.js'
import type { Block, Report, ReportProblem } from '../../../faults/verdicts/report/model.js'
import { count, without } from '../../../faults/verdicts/report/parts.js'
import type { ChaosSearchReport } from '../types.js'
import type { SimulatedRun } from './simulation.js'
import { confirmationOf, describeFailure, isFailure, type Try } from './verdict.js'

/** A search that is still running has no `searchMs`. */
export type SearchSummary = Omit<ChaosSearchReport['search'], 'searchMs'> & { readonly searchMs?: number }

const evidenceLinesMax = 16

/** `context` is about the first failure. */
export function searchReport(run: ChaosResult, search: SearchSummary, context: FailureContext = {}): Report {
  const { outcome, tries, simulation, checked, notChecked, shown } = search
  const simulated = simulation?.others.filter((one) => one.outcome === 'failed') ?? []
  const failed = tries.filter(isFailure).reverse()
  const tryOfRun = run.verdict.outcome === 'failed' && run.stage !== 'sim' ? failed.find((one) => isTryOf(run, one)) : undefined
  const isShownAsProblem = (line: string): boolean => failed.some((one) => line.endsWith(describeFailure(one)))
  const figures =
    shown !== undefined && simulated.length === 0
      ? [{ title: 'Figures', lines: [`The figures below are of one try. ${shown}`] }, ...(runReport(run).sections ?? [])]
      : []
  return {
    title: `Search of ${run.plan.name}`,
    outcome,
    summary: summaryOf(search),
    problems: [
      ...simulated.map((one, i) => simulatedProblem(one, i === 0 ? context : {})),
      ...(tryOfRun ? [problemOfTry(tryOfRun, failureOfRun(run, context))] : []),
      ...failed.filter((one) => one !== tryOfRun).map((one) => problemOfTry(one, withoutEvidence(one))),
    ],
    reasons: outcome === 'failed' ? [] : search.reasons.filter((line) => !isShownAsProblem(line)),
    checked,
    notChecked: without(notChecked, search.reasons).filter((line) => !isShownAsProblem(line)),
    sections: [{ title: 'Tries', html: () => triesHtml(tries) }, ...figures.map((block): Block => ({ ...block, linesMax: 0 }))],
    producer: producerOf(search),
    junit: { group: run.plan.name, cases: testCasesOf(withVerdict(run, search)), durationMs: run.lengthMs, startedAt: run.startedAt },
  }
}

/** Programs read the verdict of a search that did not fail in the same fields as that of a run. */
export function withVerdict(run: ChaosResult, search: SearchSummary | undefined): ChaosResult {
  if (!search || search.outcome === 'failed') return run
  const { outcome, reasons, checked, notChecked } = search
  return { ...run, verdict: { outcome, within: 'safe', reasons }, outcome, checked, notChecked }
}

/** The run of a confirmed failure is always that of the last try. */
const isTryOf = (run: ChaosResult, { outcome, plan }: Try): boolean =>
  outcome === 'failed' || String(plan.steps.map(describeStep)) === String(run.plan.steps.map(describeStep))

function summaryOf({ seed, tries, simulation, searchMs }: SearchSummary): string {
  const ended = simulation ? simulation.passed + simulation.others.filter(({ outcome }) => outcome !== 'unfinished').length : 0
  const simulated = ended > 0 ? `${count(ended, 'simulated run')} and ` : ''
  const time = searchMs === undefined ? '' : ` in ${Math.round(searchMs / 1_000)} s`
  return `${simulation ? "Troupe's own actors: " : ''}${simulated}${tries.length} live ${tries.length === 1 ? 'try' : 'tries'}${time}, seed ${seed}`
}

const withoutEvidence = ({ reasons: [headline = 'the try failed'], plan }: Try): ReportProblem => ({
  status: 'failed',
  headline,
  blocks: faultBlocks(plan, undefined),
})

function problemOfTry(tried: Try, { headline, blocks }: ReportProblem): ReportProblem {
  const found = { title: 'Found by', lines: [`try ${tried.number}, ${tried.title}${confirmationOf(tried)}`] }
  if (tried.outcome === 'failed') return { status: 'failed', headline, blocks: [found, ...blocks] }
  const advice = { title: 'To confirm', lines: ['Another run must fail in the same way. Search again with this seed and more time.'] }
  return { status: 'unconfirmed', headline, blocks: [found, ...blocks, advice] }
}

function simulatedProblem({ seed, message, plan, replay }: SimulatedRun, context: FailureContext): ReportProblem {
  const [headline = '', ...evidence] = message.split('\n')
  return {
    status: 'failed',
    headline,
    blocks: [
      { title: 'Found by', lines: [`the simulated run of seed ${seed}`] },
      ...(plan ? faultBlocks(plan, context.shrunk) : []),
      { title: 'Evidence', lines: evidence, form: 'aligned', linesMax: evidenceLinesMax },
      { title: 'Replay', lines: [context.replay ?? replay], form: 'verbatim' },
    ],
  }
}

function triesHtml(tries: readonly Try[]): string {
  const rows = tries.map(({ number, title, outcome, reasons }) => [String(number), title, outcome, reasons[0] ?? ''])
  const table = tableHtml(['try', 'faults', 'outcome', 'reason'], rows)
  return table && `<details class="inline"><summary>All tries (${tries.length})</summary>${table}</details>`
}
