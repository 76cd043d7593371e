/** What went wrong with the clients' data. The reports lead with it, because every request of such a run may have succeeded. */

import type { ChaosResult } from '../result.js'
import { formatDuration } from '../verdicts/duration.js'
import type { HistoryResult, Loss } from '../verdicts/histories/check-history.js'
import type { HistoryReader } from '../verdicts/histories/history-reader.js'
import { isRead } from '../verdicts/histories/signatures.js'
import { isOk } from '../verdicts/histories/streams.js'
import { count, text } from '../verdicts/report/parts.js'
import { countWrites, type WriteCounts } from '../write-counts.js'
import { type Band, stackedBars, timelineChart } from './charts.js'

const shareOf = ({ lost, acknowledged, atLeast }: Omit<Loss, 'lines'>): string => `${atLeast ? 'at least ' : ''}${lost} of ${acknowledged}`

export const describeLoss = (loss: Loss): string => `${shareOf(loss)} acknowledged writes were lost`

export const lossLines = ({ clients = [] }: ChaosResult): string[] =>
  clients.flatMap(({ name, loss }) => (loss ? `${describeLoss(loss)} (client "${name}")` : []))

/** Headline figures by their labels. Empty unless a history has an anomaly. */
export function dataFacts(histories: readonly HistoryResult[] = []): Record<string, string> {
  const losses = histories.flatMap(({ loss }) => loss ?? [])
  const sum = (field: 'lost' | 'acknowledged'): number => losses.reduce((all, loss) => all + loss[field], 0)
  const total = { lost: sum('lost'), acknowledged: sum('acknowledged'), atLeast: losses.some(({ atLeast }) => atLeast) }
  const anomalies = histories.filter(({ anomaly }) => anomaly).length
  return {
    ...(losses.length > 0 && { 'acknowledged writes lost': shareOf(total) }),
    ...(anomalies > losses.length && { 'clients that read wrong data': `${anomalies} of ${histories.length}` }),
  }
}

function lossChart(
  title: string,
  counts: readonly WriteCounts[],
  faults: readonly Band[],
  length: number,
  format = formatDuration,
): string {
  const labels = { chart: 'acknowledged and lost writes', peak: (most: number): string => count(most, 'write'), format }
  return `<section><h2>${text(title)}</h2>${faults.length > 0 ? timelineChart(faults, length, format) : ''}
${stackedBars(counts, ['lost', 'acknowledged'], faults, length, labels)}
<p class="legend">Writes by their start: <i class="lost"></i>acknowledged, but missing at the end <i class="acknowledged"></i>other acknowledged writes</p></section>`
}

export function lossCharts({ application, lengthMs }: ChaosResult, faults: readonly Band[]): string {
  return (application?.sources ?? [])
    .map(({ source, writes }) => (writes ? lossChart(`Lost writes of ${source}`, writes, faults, lengthMs) : ''))
    .join('')
}

/** A saved history has line numbers in place of times. */
export function savedLossChart({ loss }: HistoryResult, { model, operations, marks, lines }: HistoryReader): string {
  const lost = new Set(loss?.lines)
  if (lost.size === 0) return ''
  const writes = operations
    .filter((one) => isOk(one) && !isRead(model, one.input))
    .map(({ call }) => ({ at: call, isLost: lost.has(call) }))
  const stops = new Map(marks.filter(({ f }) => f === 'stop').map(({ id, line }) => [id, line]))
  const faults = marks
    .filter(({ f }) => f === 'start')
    .map(({ id, line, value = 'fault' }): Band => ({ kind: 'fault', row: value, title: value, fromMs: line, toMs: stops.get(id) ?? line }))
  return lossChart('Lost writes', countWrites(writes, lines.length), faults, lines.length, (line) => `${Math.round(line)} lines`)
}
