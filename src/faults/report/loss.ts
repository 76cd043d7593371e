/** What went wrong with the clients' data. The reports lead with it, because every request of such a run may have succeeded. */

import type { ChaosResult } from '../result.js'
import { formatDuration } from '../verdicts/duration.js'
import type { HistoryResult, Loss } from '../verdicts/histories/check-history.js'
import type { HistoryReader } from '../verdicts/histories/history-reader.js'
import { isRead } from '../verdicts/histories/signatures.js'
import { isOk } from '../verdicts/histories/streams.js'
import type { Block } from '../verdicts/report/model.js'
import { count } from '../verdicts/report/parts.js'
import { countWrites, type WriteCounts } from '../write-counts.js'
import { type Band, stackedBars, timelineChart } from './charts.js'

const shareOf = ({ lost, acknowledged, atLeast }: Omit<Loss, 'lines'>): string => `${atLeast ? 'at least ' : ''}${lost} of ${acknowledged}`

/** What went wrong with the data of a history that has an anomaly. */
export const describeDamage = ({ loss }: HistoryResult): string =>
  loss ? `${shareOf(loss)} acknowledged writes were lost` : 'a result was wrong: no order of the operations explains it'

/** The verdict's reasons, with any damage to data first and in plain words. */
export function plainReasons({ verdict, clients = [], workload }: ChaosResult): string[] {
  const damaged = clients.filter(({ anomaly }) => anomaly).sort((a, b) => Number(!a.loss) - Number(!b.loss))
  const isOfAnomaly = (reason: string): boolean => damaged.some(({ anomaly }) => anomaly && reason.includes(anomaly.summary))
  return [
    ...(workload?.lost.length ? [`${workload.lost.length} acknowledged writes were lost by the cluster's store`] : []),
    ...damaged.map((client) => `${describeDamage(client)} (client "${client.name}")`),
    ...verdict.reasons.filter((reason) => !isOfAnomaly(reason)),
  ]
}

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

function lossChart(counts: readonly WriteCounts[], faults: readonly Band[], length: number, format = formatDuration): string {
  const labels = { chart: 'acknowledged and lost writes', peak: (most: number): string => count(most, 'write'), format }
  return `${faults.length > 0 ? timelineChart(faults, length, format) : ''}
${stackedBars(counts, ['lost', 'acknowledged'], faults, length, labels)}
<p class="legend">Writes by their start: <i class="lost"></i>acknowledged, but missing at the end <i class="acknowledged"></i>other acknowledged writes</p>`
}

export const lossBlocks = ({ application, lengthMs }: ChaosResult, faults: readonly Band[]): Block[] =>
  (application?.sources ?? []).map(({ source, writes }) => ({
    title: `Lost writes of ${source}`,
    html: writes && (() => lossChart(writes, faults, lengthMs)),
  }))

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
  return lossChart(countWrites(writes, lines.length), faults, lines.length, (line) => `${Math.round(line)} lines`)
}
