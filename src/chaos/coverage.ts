/** States what a run's verdict covers and what it does not. */
import type { Assessment } from '../base/obligations.js'
import { faultCatalog } from './catalog.js'
import { kubernetesInvariants } from './invariants/kubernetes/catalog.js'
import type { MonitorSummary } from './live-checks.js'
import { formatDuration } from './plan/duration.js'
import { count, some, without } from './report/parts.js'
import type { ChaosResult, ProbeResult } from './result.js'

export interface Extent {
  /** Undefined if the cluster was not monitored. */
  readonly summary: MonitorSummary | undefined
  /** Whether the wait for recovery ran to its end. */
  readonly awaitedRecovery: boolean
  readonly doubts: readonly string[]
  /** What the findings' obligations came to. */
  readonly evidence: Assessment
  /** The successful reads of read-check.ts. */
  readonly reads: number
}

export function coverageOf(
  result: ChaosResult,
  { summary, awaitedRecovery, doubts, evidence, reads }: Extent,
): { checked: string[]; notChecked: string[] } {
  const { plan, workload, probes, verdict, preexisting = [], clients = [] } = result
  const checked: string[] = []
  const notChecked = doubts.filter((doubt) => !verdict.reasons.includes(doubt))
  if (workload)
    checked.push(`the cluster's store kept the writes of Troupe's own test client (${count(workload.acknowledged, 'ConfigMap write')})`)
  else notChecked.push("whether the cluster's store keeps acknowledged writes")
  if (reads > 0)
    checked.push(`availability of reads while the API server and a majority of the store had no fault (${count(reads, 'read')})`)
  else if (workload) notChecked.push('whether reads go on during the faults')
  // QuietMeansNoWrites needs an idle cluster, which a plan never has.
  if (summary) checked.push(`${kubernetesInvariants.length - 1} Kubernetes invariants, on every change in the store`)
  else notChecked.push('the Kubernetes invariants')
  if (!awaitedRecovery) notChecked.push('whether the cluster recovers')
  else if (summary) checked.push(`recovery of the actors, ${count(summary.nodes, 'node')} and ${count(summary.workloads, 'workload')}`)
  else {
    checked.push('recovery of the actors')
    notChecked.push('recovery of nodes and workloads')
  }
  if (summary?.neverUp.length) notChecked.push(`pods that were never ready: ${some(summary.neverUp)}`)
  if (preexisting.length > 0) notChecked.push(`${count(preexisting.length, 'problem')} from before the run`)
  if (plan.steps.length === 0) notChecked.push('any fault: the plan has no steps')
  checked.push(...probes.map(describeProbe))
  for (const { name, phases } of plan.probes)
    for (const phase of phases)
      if (!probes.some((one) => one.name === name && one.phase === phase)) notChecked.push(`probe "${name}" never ran ${phase} the plan`)
  notChecked.push(...unprobedSteps(result))
  checked.push(...evidence.checked)
  notChecked.push(...without(evidence.notChecked, doubts))
  for (const { name } of plan.clients ?? []) if (!clients.some((one) => one.name === name)) notChecked.push(`client "${name}" never ran`)
  const means = [...(probes.length > 0 ? ['probes'] : []), ...(clients.length > 0 ? ['clients'] : [])].join(' and ')
  notChecked.push(`your applications' data and responses${means ? `, except by these ${means}` : ': add probes to check them'}`)
  return { checked, notChecked }
}

function describeProbe({ name, phase, looks, failures, inconclusive = 0, failedMs = 0, observedMs = 0 }: ProbeResult): string {
  const time = failedMs > 0 ? `; failed for ${formatDuration(failedMs)} of ${formatDuration(observedMs)}` : ''
  return `probe "${name}" ${phase} the plan: ${looks - failures - inconclusive} of ${count(looks, 'check')} passed${time}`
}

/** The lasting faults that fell between two checks of a probe. */
function unprobedSteps({ plan, events }: ChaosResult): string[] {
  const lasting = plan.steps.filter(({ fault }) => faultCatalog[fault.type].lasts).map(({ name }) => name)
  return plan.probes.flatMap(({ name, phases }) => {
    const active = new Map<string, string>()
    const healedAtMs = new Map<string, number>()
    const seen = new Set<string>()
    for (const event of phases.includes('during') ? events : []) {
      if (event.type === 'injected') active.set(event.id, event.step)
      if (event.type === 'healed' && active.delete(event.id)) healedAtMs.set(event.step, event.atMs)
      if (event.type !== 'probe' || event.probe !== name || event.phase !== 'during') continue
      for (const step of active.values()) seen.add(step)
      for (const [step, atMs] of healedAtMs) if (event.atMs - (event.ms ?? 0) <= atMs) seen.add(step)
    }
    const missed = lasting.filter((step) => healedAtMs.has(step) && !seen.has(step)).map((step) => `"${step}"`)
    return missed.length > 0 ? `probe "${name}" made no check while these steps were active: ${some(missed)}` : []
  })
}
