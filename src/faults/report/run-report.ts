/** Turns the result of a chaos run into a report. */
import { producerOf } from '../../base/version.js'
import type { ChaosResult, ClientResult } from '../result.js'
import { formatDuration } from '../verdicts/duration.js'
import { diagnosticsHtml } from '../verdicts/report/diagnostics.js'
import { describeCounts } from '../verdicts/report/history.js'
import type { Block, Report, ReportProblem } from '../verdicts/report/model.js'
import { count, text, without } from '../verdicts/report/parts.js'
import { applicationBlocks, latencyBlocks } from './application.js'
import { moreBlocks, type ReportMore } from './extra-sections.js'
import { type FailureContext, failureOfRun, outputBlock } from './failure.js'
import { faultBands, ownBlocks, probesHtml, timelineHtml } from './figures.js'
import { lossBlocks } from './loss.js'
import { stepLines, stepTable } from './steps.js'
import { testCasesOf } from './test-cases.js'

const linesMax = { faults: 4, warnings: 5 }

export function runReport(result: ChaosResult, context: FailureContext & ReportMore = {}): Report {
  const { plan, verdict, stage, startedAt, lengthMs, worse = [], checked = [] } = result
  const { outcome } = verdict
  const isFailed = outcome === 'failed'
  const noteOf = (workload: string): ReportProblem => ({ status: 'note', headline: `ended worse than it began: ${workload}`, blocks: [] })
  const faults = faultBands(result)
  const output = outputBlock(result)
  return {
    title: plan.name,
    outcome,
    summary: `plan ${plan.name}, ${formatDuration(lengthMs)}${stage === 'sim' ? ' of virtual time' : ''}, seed ${plan.seed}${worse.length > 0 ? `; ${count(worse.length, 'workload')} ended worse` : ''}`,
    problems: [...(isFailed ? [failureOfRun(result, context)] : []), ...worse.map(noteOf)],
    reasons: isFailed ? [] : verdict.reasons,
    checked,
    notChecked: without(result.notChecked, verdict.reasons),
    sections: [
      ...(isFailed ? [] : [outcome === 'passed' ? { ...output, linesMax: 0 } : output]),
      { title: 'Warning', lines: result.warnings, linesMax: linesMax.warnings },
      { title: 'Preexisting', lines: result.preexisting, linesMax: linesMax.warnings },
      ...applicationBlocks(result),
      ...lossBlocks(result, faults),
      { title: 'Timeline', html: () => timelineHtml(result) },
      ...latencyBlocks(result, faults),
      { title: 'Faults', lines: stepLines(result), linesMax: isFailed ? 0 : linesMax.faults, html: () => stepTable(result) },
      ...(result.clients ?? []).map(clientBlock),
      { title: 'Probes', html: () => probesHtml(result) },
      { title: 'Pods, events and logs', html: () => diagnosticsHtml(result.diagnostics) },
      ...ownBlocks(result),
      ...moreBlocks(context, faults, lengthMs),
      { title: 'Plan', html: () => collapsed(`As it ran at ${new Date(startedAt).toISOString()}`, JSON.stringify(plan, null, 2)) },
    ],
    producer: producerOf(result),
    junit: { cases: testCasesOf(result), durationMs: lengthMs, startedAt },
  }
}

function clientBlock(client: ClientResult): Block {
  const { name, outcome, stderr } = client
  const line = `${name}: ${outcome} (${describeCounts(client)})`
  return {
    title: 'Clients',
    lines: [line],
    linesMax: 0,
    html: () => `<p>${text(line)}</p>${stderr ? collapsed('End of stderr', stderr) : ''}`,
  }
}

const collapsed = (summary: string, content: string): string =>
  `<details class="inline"><summary>${summary}</summary><pre>${text(content)}</pre></details>`
