/**
 * The step `scale`: scales each workload up and back, through its autoscaler if it has one. It finds workloads that cannot grow, and those
 * that scaling down leaves skewed. A problem at a size that the manifests do not ask for is only a note.
 */

import { maxOf } from '../../../base/lists.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { numberAt, podSpecOf, replicasOf } from '../objects.js'
import type { TrackedPod } from '../pod-tracker.js'
import type { Autoscaler, Rehearsal } from '../rehearsal.js'
import { checkSkew, mustSpread, skewOf } from '../rules/skew.js'
import { diagnose } from '../rules/stuck.js'
import { workloadStep } from '../steps.js'
import { runPhase, targetsOf, workloadRef } from './phase.js'

/** The most pods that a workload gains. */
const addedMax = 10
/**
 * A ReplicaSet removes its newest pods first, but only while they are less than half as old as the others. After this long, new pods have
 * lost that precedence, as they have in a real cluster after a lasting peak.
 */
const equalAgeMs = 10 * 60_000
/** A workload with a spread constraint is also halved if it has at least this many replicas. */
const halvedReplicasMin = 4

export async function scale(run: Rehearsal): Promise<void> {
  const targets = targetsOf(run, 'scale')
  if (targets.length === 0) return
  const isAutoscaled = (workload: KubeObject): boolean => run.autoscalers(workload).length > 0
  const mayPreempt = ({ owner }: TrackedPod): boolean => !isAutoscaled(owner)
  await runPhase(run, { step: 'scale', occasion: 'when it is scaled up', mayPreempt }, async () => {
    await Promise.all(targets.filter(isAutoscaled).map((one) => autoscale(run, one)))
    await run.stopAutoscaling()
    const others = targets.filter((one) => !isAutoscaled(one))
    await run.inTurn(others, (one) => scaleByHand(run, one))
  })
}

interface Load {
  readonly workload: KubeObject
  readonly autoscaler: Autoscaler
  readonly replicas: number
}

/**
 * Calls `meanwhile` while the autoscaler holds the workload at `replicas`. It imitates load by narrowing the autoscaler's range to that one
 * size, which works for every type of metric.
 */
export async function underLoad(run: Rehearsal, { workload, autoscaler, replicas }: Load, meanwhile: () => Promise<void>): Promise<void> {
  const { minReplicas, maxReplicas } = autoscaler.spec
  run.ledger.act(`The load changes, and ${describeObject(autoscaler)} wants ${replicas} replicas`, workload)
  await run.installer.patch(autoscaler, { spec: { minReplicas: replicas, maxReplicas: replicas } })
  await run.settle()
  if (!run.broken.has(describeObject(workload))) await meanwhile()
  await run.installer.patch(autoscaler, { spec: { minReplicas, maxReplicas } })
}

/** Has the autoscaler roughly double the workload, and then returns it to its size. */
async function autoscale(run: Rehearsal, workload: KubeObject): Promise<void> {
  const [autoscaler] = run.autoscalers(workload) as [Autoscaler]
  const step = workloadStep('scale', workload)
  const start = replicasOf(workload)
  const replicas = Math.min(autoscaler.spec.maxReplicas, 2 * start + 1, start + addedMax)
  if (replicas < autoscaler.spec.maxReplicas) run.ledger.skipped.add(`${describeObject(workload)} with more than ${replicas} replicas`)
  if (replicas <= start) return
  let isEven = false
  await underLoad(run, { workload, autoscaler, replicas }, async () => {
    run.ledger.hit(step, replicasOf(run.live(workload) ?? workload) - start)
    if (run.shortfallOf(workload)) return reportStall(run, workload, replicas, { isAutoscaled: true })
    isEven = mustSpread(workload) && !skewOf(run, workload)
    if (isEven) await run.sleep(equalAgeMs)
  })
  run.ledger.act('The load falls again', workload)
  await run.settle()
  // An autoscaler does not scale down while one of its metrics is unknown. The rehearsal then does so, at the autoscaler's pace.
  const stride = scaleDownStride(autoscaler, replicas)
  let size = replicasOf(run.live(workload) ?? workload)
  while (size > start && !run.broken.has(describeObject(workload))) {
    size = Math.max(start, size - stride)
    await run.operate(step, { type: 'scale', ...workloadRef(workload), replicas: size }, describeObject(workload))
  }
  if (isEven) await checkSkew(run, workload, 'scale-skew')
}

/** The most pods that an autoscaler's policies let it remove at once from this many replicas. */
function scaleDownStride({ spec }: Autoscaler, replicas: number): number {
  const policies = spec.behavior?.scaleDown?.policies ?? []
  if (policies.length === 0) return Number.POSITIVE_INFINITY
  return maxOf(policies.map(({ type, value }) => (type === 'Pods' ? value : Math.ceil((value * replicas) / 100))))
}

/** Scales a workload up and back, as `kubectl scale` does. If it is still evenly spread then, it is also halved. */
async function scaleByHand(run: Rehearsal, workload: KubeObject): Promise<void> {
  const name = describeObject(workload)
  const step = workloadStep('scale', workload)
  const start = replicasOf(workload)
  // nodeName bypasses the scheduler, so a full node would reject one new pod after another.
  if (podSpecOf(workload).nodeName) {
    run.ledger.skipped.add(`scaling ${name}: it names its node`)
    return
  }
  const resize = (replicas: number): Promise<boolean> => {
    run.ledger.act(`${name} is scaled from ${numberAt(run.live(workload), 'spec', 'replicas')} to ${replicas} replicas`, workload)
    return run.operate(step, { type: 'scale', ...workloadRef(workload), replicas }, name)
  }
  // A skew that a rollout has left would hide one from scaling, so such a workload starts again from zero.
  if (skewOf(run, workload)) await resize(0).then(() => resize(start))
  const isEven = mustSpread(workload) && !skewOf(run, workload)
  // Let the present pods age, so that the ReplicaSet ranks the added ones as newer.
  if (isEven) await run.sleep(30_000 + 2 * run.spec.longestWaitMs)

  const peak = peakSizeOf(run, workload)
  const hasGrown = await resize(peak)
  if (!hasGrown) await reportStall(run, workload, peak, { isAutoscaled: false })
  const hasReturned = await resize(start)
  if (!hasReturned || !isEven) return
  const isSkewed = await checkSkew(run, workload, 'scale-skew', { isNote: !hasGrown })
  if (isSkewed || start < halvedReplicasMin) return

  await run.sleep(equalAgeMs)
  await resize(Math.ceil(start / 2))
  await checkSkew(run, workload, 'scale-skew', { isNote: true })
  await resize(start)
}

/**
 * The size to scale up to, which is usually one more pod. With a spread constraint it is at least two more, rounded up to a size that can
 * be spread evenly: 3 replicas in three zones become 6.
 */
function peakSizeOf(run: Rehearsal, workload: KubeObject): number {
  const start = replicasOf(workload)
  if (!mustSpread(workload)) return start + 1
  const domains = domainsOf(run, workload)
  const evenSize = Math.ceil((start + 2) / domains) * domains
  return Math.min(evenSize, start + addedMax)
}

/** The number of domains, such as zones or nodes, that a workload spreads over. With several constraints, it is the largest. */
function domainsOf({ spec }: Rehearsal, workload: KubeObject): number {
  const countOf = (key: string): number =>
    key === 'kubernetes.io/hostname' ? spec.nodes.length : new Set(spec.nodes.flatMap(({ labels }) => labels[key] ?? [])).size
  return Math.max(1, ...(podSpecOf(workload).topologySpreadConstraints ?? []).map(({ topologyKey }) => countOf(topologyKey)))
}

/** Reports a workload that cannot grow to `replicas`. */
async function reportStall(
  run: Rehearsal,
  workload: KubeObject,
  replicas: number,
  { isAutoscaled }: { isAutoscaled: boolean },
): Promise<void> {
  if (run.broken.has(describeObject(workload))) return
  const { because, isGuess: _, reasons, ...problem } = await diagnose(run, workload)
  // Only an autoscaler asks for this size, but constraints that conflict are a mistake at any size.
  const isMistake = isAutoscaled || reasons.includes('SpreadConflict')
  // Assumed nodes may be fewer or smaller than the real ones. More nodes would not help a refused pod or a shared disk.
  const isCertain = run.spec.hasOwnNodes || reasons.includes('Refused') || reasons.includes('MultiAttach')
  run.ledger.add({
    ...problem,
    rule: 'scale-stuck',
    isNote: !isMistake || !isCertain,
    message: `${describeObject(workload)} cannot grow to ${replicas} replicas${isAutoscaled ? ' as its autoscaler allows' : ''}, because ${because}.`,
  })
}
