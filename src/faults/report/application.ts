/** The first part of every report: what the application did under each fault, and without faults. */

import type { ApplicationFigures, ApplicationResult, OperationFigures } from '../application-result.js'
import type { ChaosResult } from '../result.js'
import { formatDuration } from '../verdicts/duration.js'
import type { Block } from '../verdicts/report/model.js'
import { alignedLines, cards, count, some, table, text } from '../verdicts/report/parts.js'
import { type Band, dotPlot } from './charts.js'
import { dataFacts } from './loss.js'

/** With more steps, the first table has one row for all of them. */
const stepsShown = 8

const timeOf = (ms: number | undefined): string => (ms === undefined ? '–' : formatDuration(ms < 10 ? ms : Math.round(ms)))
const outageOf = (ms: number): string => (ms > 0 ? timeOf(ms) : 'none')
const isObserved = ({ ok, failed }: OperationFigures): boolean => ok + failed > 0

/** The headline figures by their labels. What nothing measured is left out. */
export function applicationFacts({ application, clients }: ChaosResult): Record<string, string> {
  if (!application) return {}
  const { total, underFaults, sources, workloadsWatched } = application
  const sum = (field: 'ok' | 'failed'): number => total.operations.reduce((all, one) => all + one[field], 0)
  const outageMs = Math.max(0, ...total.operations.map((one) => one.longestOutageMs))
  const longest = sources.flatMap(({ outages }) => outages).filter(({ fromMs, toMs }) => toMs - fromMs + 1 >= outageMs)
  const isOngoing = longest.some(({ ongoing }) => ongoing)
  const bound = longest.some(({ endUnknown }) => endUnknown) ? 'at least ' : ''
  const sawOutages = outageMs > 0 || underFaults.operations.some(isObserved)
  return {
    ...dataFacts(clients),
    ...(sources.length > 0 && { 'operations failed': `${sum('failed')} of ${sum('ok') + sum('failed')}` }),
    ...(sawOutages && { [isOngoing ? 'longest outage, not over' : 'longest outage']: bound + outageOf(outageMs) }),
    ...(workloadsWatched > 0 && {
      'container restarts': String(total.containerRestarts),
      'pods replaced': String(total.podsReplaced),
      ...(total.podsLost > 0 && { 'pods lost': String(total.podsLost) }),
      'longest without a ready pod': outageOf(total.longestUnreadyMs),
    }),
  }
}

/** What was not observed, and what happened to which pods. */
export function applicationNotes({ application }: ChaosResult): string[] {
  if (!application) return ['No plan ran, so there are no figures for the application.']
  const { sources, underFaults, workloadsWatched, workloads } = application
  if (sources.length + workloadsWatched === 0)
    return ['Nothing observed an application: no client or probe used one, and no pod was watched.']
  const isBlind = sources.length === 0 || (underFaults.ms > 0 && !underFaults.operations.some(isObserved))
  const incidents = workloads.flatMap((one) => one.incidents).sort((a, b) => a.atMs - b.atMs)
  const verbs = { restarted: 'ended and was restarted', replaced: 'ended and was replaced', lost: 'ended and was not replaced' }
  const shown = incidents.slice(0, 3).map(({ atMs, what, type }) => `At ${timeOf(atMs)}, ${what} ${verbs[type]}.`)
  return [
    ...(isBlind ? ['No client or probe used the application under the faults, so its errors, latency and outages are unknown.'] : []),
    ...(workloadsWatched === 0 ? ['No pod was watched, so restarts are unknown.'] : []),
    ...shown,
    ...(incidents.length > shown.length
      ? [`${count(incidents.length - shown.length, 'more such event')} in ${some(workloads.map((one) => one.workload))}.`]
      : []),
  ]
}

/** The first row is the head. Empty if there is nothing to compare. */
function rowsOf(application: ApplicationResult, stepsMax: number): string[][] {
  const { steps, underFaults, withoutFaults, sources, workloads, workloadsWatched } = application
  if (sources.length + workloads.length === 0) return []
  const operationHead = sources.length > 0 ? ['seen by', 'ok', 'failed', 'median', 'p99', 'outage'] : []
  const podHead = workloadsWatched > 0 ? ['restarts', 'replaced', 'no ready pod'] : []
  const rows = (name: string, { ms, operations, containerRestarts, podsReplaced, longestUnreadyMs }: ApplicationFigures): string[][] => {
    const pods = [String(containerRestarts), String(podsReplaced), outageOf(longestUnreadyMs)].slice(0, podHead.length)
    const [first = operationHead.map((_, i) => (i === 0 ? 'nothing' : '–')), ...rest] = operations
      .filter(isObserved)
      .map((one) => [
        one.source,
        String(one.ok),
        String(one.failed),
        timeOf(one.medianMs),
        timeOf(one.p99Ms),
        outageOf(one.longestOutageMs),
      ])
    return [[name, timeOf(ms), ...first, ...pods], ...rest.map((cells) => ['', '', ...cells, ...pods.map(() => '')])]
  }
  return [
    ['under', 'for', ...operationHead, ...podHead],
    ...rows('no fault', withoutFaults),
    ...(steps.length > stepsMax ? rows(`all ${steps.length} steps`, underFaults) : steps.flatMap((one) => rows(one.step, one))),
  ]
}

/** The text shows only the headline figures, unless it is verbose. */
export function applicationBlocks(result: ChaosResult): Block[] {
  const facts = Object.entries(applicationFacts(result)).map(([label, value]) => `${label}: ${value}`)
  const details = [...alignedLines(result.application ? rowsOf(result.application, stepsShown) : []), ...applicationNotes(result)]
  return [
    { title: 'Application', lines: facts.length > 0 ? [facts.join('; ')] : [], html: () => applicationHtml(result) },
    { title: 'Application', lines: details, form: 'aligned', linesMax: 0, html: () => '' },
  ]
}

function applicationHtml(result: ChaosResult): string {
  const { application } = result
  const tableOf = (stepsMax: number): string => {
    const [head, ...rows] = application ? rowsOf(application, stepsMax) : []
    return head ? table(head, rows) : ''
  }
  const all = application && application.steps.length > stepsShown && tableOf(application.steps.length)
  return `${cards(applicationFacts(result), Object.keys(dataFacts(result.clients)))}${tableOf(stepsShown)}
${all ? `<details class="inline"><summary>Each step</summary>${all}</details>` : ''}<p>${applicationNotes(result).map(text).join('<br>')}</p>`
}

export function latencyBlocks({ application, lengthMs }: ChaosResult, faults: readonly Band[]): Block[] {
  return (application?.sources ?? []).map(({ source, samples }) => {
    const dots = samples.map(({ atMs, ms, ok, wrong }) => ({
      atMs,
      ms,
      kind: wrong ? 'lost' : ok ? 'acknowledged' : 'refused',
      title: timeOf(ms),
    }))
    const wrongLegend = samples.some(({ wrong }) => wrong) ? ' <i class="lost"></i>lost write or wrong result' : ''
    const html = (): string => `${dotPlot(dots, faults, lengthMs, `latency of ${source}`)}
<p class="legend">The slowest operations over time: <i class="acknowledged"></i>ok <i class="refused"></i>failed or unknown${wrongLegend}</p>`
    return { title: `Latency of ${source}`, html }
  })
}
