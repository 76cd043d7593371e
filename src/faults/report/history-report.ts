/** Turns the result of checking a saved history into a report. */
import { producerOf } from '../../base/version.js'
import type { HistoryResult } from '../verdicts/histories/check-history.js'
import type { HistoryReader } from '../verdicts/histories/history-reader.js'
import { anomalyBlocks, describeCounts } from '../verdicts/report/history.js'
import type { Report, ReportProblem } from '../verdicts/report/model.js'
import { cards, without } from '../verdicts/report/parts.js'
import { dataFacts, describeDamage, savedLossChart } from './loss.js'

export function historyReport(file: string, result: HistoryResult, history?: HistoryReader): Report {
  const { outcome, reasons, anomaly, checked, notChecked } = result
  const [first = '', ...others] = reasons
  const facts = result.loss ? dataFacts([result]) : {}
  const failure: ReportProblem = {
    status: 'failed',
    headline: anomaly ? describeDamage(result) : first,
    blocks: [...(anomaly ? anomalyBlocks(anomaly, file) : []), { title: 'Also', lines: others }],
  }
  return {
    title: file,
    outcome,
    summary: `${file}: ${describeCounts(result)}`,
    problems: outcome === 'failed' ? [failure] : [],
    reasons: outcome === 'failed' ? [] : reasons,
    checked,
    notChecked: without(notChecked, reasons),
    sections: [{ title: 'Lost writes', html: () => cards(facts, Object.keys(facts)) + (history ? savedLossChart(result, history) : '') }],
    producer: producerOf(result),
  }
}
