/** The obligations of a run's built-in checks and probes. Steps and clients report their own. */
import { type Obligation, outOfScope, type Topic } from '../base/obligations.js'
import { faultCatalog } from './catalog.js'
import type { FaultTarget } from './fault-target.js'
import type { MonitorSummary } from './live-checks.js'
import type { Probe } from './plan/plan.js'
import type { ChaosResult, ProbeResult } from './result.js'
import { formatDuration } from './verdicts/duration.js'
import { kubernetesInvariants } from './verdicts/invariants/kubernetes/catalog.js'
import { count, some } from './verdicts/report/parts.js'

type Observed = Omit<ChaosResult, 'outcome' | 'verdict' | 'statements'>

export interface Extent {
  /** Undefined if the cluster was not monitored. */
  readonly summary: MonitorSummary | undefined
  /** Whether the wait for recovery ran to its end. */
  readonly awaitedRecovery: boolean
  /** The successful reads of read-check.ts. */
  readonly reads: number
  /** Whether the cluster's pods are simulated. */
  readonly isSimulated: boolean
  /** See RunOptions. */
  readonly mayIdle: boolean
  /** Whether another finding already keeps the run from passing, and explains what never ran. */
  readonly isExplained: boolean
}

const about =
  (topic: Topic) =>
  (obligation: Obligation): Obligation => ({ ...topic, ...obligation })

export const simulatesPods = ({ nodes }: FaultTarget): boolean => (nodes?.runtime ?? 'sim') === 'sim'

export const noProgramRan: Obligation = outOfScope('the programs in pods: they are simulated, so no program ran')

export function obligationsOf(result: Observed, extent: Extent): Obligation[] {
  const { plan, probes, clients = [] } = result
  const means = [...(probes.length > 0 ? ['probes'] : []), ...(clients.length > 0 ? ['clients'] : [])].join(' and ')
  const all: Obligation[] = [
    ...plan.probes.flatMap((probe) =>
      [...ofProbe(probe, result), ...ofProbeUnderFaults(probe, result, extent)].map(about({ kind: 'probe', subject: probe.name })),
    ),
    ...(plan.clients ?? []).map(
      ({ name }): Obligation => ({
        kind: 'client',
        subject: name,
        measured: clients.filter((one) => one.name === name).length,
        unmet: `client "${name}" never ran`,
      }),
    ),
    ...ofStore(result, extent).map(about({ kind: 'store' })),
    ...ofCluster(result, extent),
    ...(extent.isSimulated ? [noProgramRan] : []),
    outOfScope(`your applications' data and responses${means ? `, except by these ${means}` : ': add probes to check them'}`),
  ]
  return extent.isExplained ? all.map((one) => ({ ...one, optional: true })) : all
}

function ofStore({ workload }: Observed, { reads }: Extent): Obligation[] {
  const unmet = "whether the cluster's store keeps acknowledged writes"
  if (!workload) return [outOfScope(unmet)]
  const writes = count(workload.acknowledged, 'ConfigMap write')
  return [
    { measured: workload.acknowledged, met: `the cluster's store kept the writes of Troupe's own test client (${writes})`, unmet },
    {
      measured: reads,
      met: `availability of reads while the API server and a majority of the store had no fault (${count(reads, 'read')})`,
      unmet: 'whether reads go on during the faults',
      // A plan may leave no time without such a fault.
      optional: true,
    },
  ]
}

function ofCluster({ preexisting = [] }: Observed, { summary, awaitedRecovery }: Extent): Obligation[] {
  const recovery = { measured: Number(awaitedRecovery), met: 'recovery of the actors', unmet: 'whether the cluster recovers' }
  if (!summary) return [outOfScope('the Kubernetes invariants'), recovery, outOfScope('recovery of nodes and workloads')]
  return [
    {
      // The wait for recovery ends with the monitor catching up with the store.
      measured: Number(awaitedRecovery),
      // QuietMeansNoWrites needs an idle cluster, which a plan never has.
      met: `${kubernetesInvariants.length - 1} Kubernetes invariants, on every change in the store`,
      unmet: 'the Kubernetes invariants, to the end of the run',
    },
    { ...recovery, met: `${recovery.met}, ${count(summary.nodes, 'node')} and ${count(summary.workloads, 'workload')}` },
    ...(summary.neverUp.length > 0 ? [outOfScope(`pods that were never ready: ${some(summary.neverUp)}`)] : []),
    ...(preexisting.length > 0 ? [outOfScope(`${count(preexisting.length, 'problem')} from before the run`)] : []),
  ]
}

const passesOf = ({ looks, failures, inconclusive = 0 }: ProbeResult): number => looks - failures - inconclusive

function ofProbe({ name, phases }: Probe, { probes }: Observed): Obligation[] {
  const own = probes.filter((one) => one.name === name)
  const byPhase = phases.map((phase): Obligation => {
    const found = own.find((one) => one.phase === phase)
    if (!found) return { measured: 0, unmet: `probe "${name}" never ran ${phase} the plan` }
    const { looks, inconclusive = 0, failedMs = 0, observedMs = 0 } = found
    const time = failedMs > 0 ? `; failed for ${formatDuration(failedMs)} of ${formatDuration(observedMs)}` : ''
    return {
      measured: looks - inconclusive,
      met: `probe "${name}" ${phase} the plan: ${passesOf(found)} of ${count(looks, 'check')} passed${time}`,
      unmet: `probe "${name}" completed no check ${phase} the plan`,
    }
  })
  const neverPassed = own.length > 0 && own.every((one) => passesOf(one) === 0)
  return neverPassed ? [...byPhase, outOfScope(`whether probe "${name}" can pass: none of its checks did`)] : byPhase
}

/** A `during` probe must check while a lasting fault is active, or after a one-time fault. */
function ofProbeUnderFaults({ name, phases }: Probe, { events }: Observed, { mayIdle }: Extent): Obligation[] {
  const injections = new Map<string, { readonly step: string; readonly lasts: boolean; untilMs: number }>()
  const seen = new Set<string>()
  const injected = new Set<string>()
  for (const event of phases.includes('during') ? events : []) {
    if (event.type === 'injected' && !seen.has(event.step)) {
      injected.add(event.step)
      injections.set(event.id, { step: event.step, lasts: faultCatalog[event.fault.type].lasts, untilMs: Number.POSITIVE_INFINITY })
    }
    const healed = event.type === 'healed' ? injections.get(event.id) : undefined
    if (healed?.lasts) healed.untilMs = event.atMs
    if (event.type !== 'probe' || event.probe !== name || event.phase !== 'during' || event.inconclusive) continue
    for (const { step, untilMs } of injections.values()) if (event.atMs - (event.ms ?? 0) <= untilMs) seen.add(step)
  }
  const missed = [...injected].filter((step) => !seen.has(step)).map((step) => `"${step}"`)
  const unmet = `probe "${name}" made no check while these steps were active: ${some(missed)}`
  return missed.length > 0 ? [{ measured: 0, unmet, optional: mayIdle || seen.size > 0 }] : []
}
