/** A run's summary for a terminal. */
import { producerOf } from '../../base/version.js'
import { causeLines } from '../causes.js'
import { violationLines } from '../contention/result.js'
import type { ChaosResult } from '../result.js'
import { formatDuration } from '../verdicts/duration.js'
import { anomalyLines, describeCounts } from '../verdicts/report/history.js'
import { formatSections, without } from '../verdicts/report/parts.js'
import { applicationLines } from './application.js'
import { lossLines } from './loss.js'
import { stepLines } from './steps.js'

export function reportText(result: ChaosResult, htmlPath: string | undefined): string {
  const { plan, verdict, workload, recoveries, probes, lengthMs } = result
  const times = recoveries.flatMap(({ ms }) => (ms === undefined ? [] : [ms]))
  const outputs = probes.flatMap(({ name, phase, lastOutput }) =>
    lastOutput ? [`probe "${name}" ${phase} the plan, last failure:`, ...printable(lastOutput).map((line) => `  ${line}`)] : [],
  )
  const clients = (result.clients ?? []).flatMap((client) => [
    `${client.name}: ${client.outcome} (${describeCounts(client)})`,
    ...(client.anomaly ? anomalyLines(client.anomaly) : []),
    ...(client.outcome !== 'passed' && !client.anomaly && client.stderr ? printable(client.stderr).map((line) => `  ${line}`) : []),
  ])
  const writes = workload && [
    `${workload.acknowledged} acknowledged, ${workload.refused} refused, ${workload.unknown} with an unknown outcome; ${workload.lost.length} lost`,
    "(ConfigMaps written by Troupe's own test client, not your applications' data)",
  ]
  const sections: Record<string, readonly string[] | undefined> = {
    Plan: [`${plan.name}, ${formatDuration(lengthMs)}, seed ${plan.seed}, ${producerOf(result)}`],
    Verdict: [
      `${verdict.outcome}${verdict.within === 'unsafe' ? ' (the plan contains unsafe faults)' : ''}`,
      ...lossLines(result),
      ...verdict.reasons,
    ],
    Application: applicationLines(result),
    Clients: clients,
    Violation: violationLines(result.contention),
    Faults: stepLines(result),
    Causes: causeLines(result.causes),
    'Ended worse': result.worse,
    Warning: result.warnings,
    Preexisting: result.preexisting,
    Output: outputs,
    Checked: result.checked,
    'Not checked': without(result.notChecked, verdict.reasons),
    Troupe: workload || times.length > 0 ? ["The figures below are about the cluster's own store and actors, not your application."] : [],
    Writes: writes,
    'Longest gap': workload && [formatDuration(workload.longestGapMs)],
    Recoveries: times.length > 0 ? [`${recoveries.length}, longest ${formatDuration(Math.max(...times))}`] : [],
    Report: htmlPath ? [htmlPath] : [],
  }
  return formatSections(sections)
}

const linesShown = 10

function printable(output: string): string[] {
  const lines = output.trimEnd().split('\n').slice(-linesShown)
  return lines.map((line) => line.replace(/\p{Cc}/gu, ' '))
}
