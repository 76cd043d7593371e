/** Scales each workload up and back. What goes wrong at a size that the manifests do not ask for is only a note. */
import type { KubeObject } from '../../../api/meta/object.js'
import { describeObject } from '../../../checks/invariants/cluster-state.js'
import { checkSkew, mustSpread, skewOf } from '../checks/skew.js'
import { diagnose } from '../checks/stuck.js'
import { numberAt, podSpecOf, replicasOf } from '../objects.js'
import type { TrackedPod } from '../pod-tracker.js'
import type { Autoscaler, Rehearsal } from '../rehearsal.js'
import { workloadStep } from '../steps.js'
import { runPhase, targetsOf, workloadRef } from './phase.js'

const addedMax = 10
/** A ReplicaSet removes its newest pods first, but only while they are less than half as old as the others. */
const peakMs = 10 * 60_000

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

/** Has the autoscaler itself choose a size, by narrowing its range. That works for every type of metric. */
export async function underLoad(run: Rehearsal, { workload, autoscaler, replicas }: Load, meanwhile: () => Promise<void>): Promise<void> {
  const { minReplicas, maxReplicas } = autoscaler.spec
  run.ledger.act(`The load changes, and ${describeObject(autoscaler)} wants ${replicas} replicas`, workload)
  await run.installer.patch(autoscaler, { spec: { minReplicas: replicas, maxReplicas: replicas } })
  await run.settle()
  if (!run.broken.has(describeObject(workload))) await meanwhile()
  await run.installer.patch(autoscaler, { spec: { minReplicas, maxReplicas } })
}

async function autoscale(run: Rehearsal, workload: KubeObject): Promise<void> {
  const [autoscaler] = run.autoscalers(workload) as [Autoscaler]
  const [step, start] = [workloadStep('scale', workload), replicasOf(workload)]
  const replicas = Math.min(autoscaler.spec.maxReplicas, 2 * start + 1, start + addedMax)
  if (replicas < autoscaler.spec.maxReplicas) run.ledger.skipped.add(`${describeObject(workload)} with more than ${replicas} replicas`)
  if (replicas <= start) return
  let isEven = false
  await underLoad(run, { workload, autoscaler, replicas }, async () => {
    run.ledger.hit(step, replicasOf(run.live(workload) ?? workload) - start)
    if (run.shortfallOf(workload)) return reportStall(run, workload, replicas, true)
    isEven = mustSpread(workload) && !skewOf(run, workload)
    if (isEven) await run.sleep(peakMs)
  })
  run.ledger.act('The load falls again', workload)
  await run.settle()
  // An autoscaler does not scale down while one of its metrics is unknown.
  const stride = Math.max(
    0,
    ...(autoscaler.spec.behavior?.scaleDown?.policies ?? []).map((one) =>
      one.type === 'Pods' ? one.value : Math.ceil((one.value * replicas) / 100),
    ),
  )
  for (let size = replicasOf(run.live(workload) ?? workload); size > start && !run.broken.has(describeObject(workload)); ) {
    size = Math.max(start, size - (stride || size))
    await run.operate(step, { type: 'scale', ...workloadRef(workload), replicas: size }, describeObject(workload))
  }
  if (isEven) await checkSkew(run, workload, 'scale-skew')
}

async function scaleByHand(run: Rehearsal, workload: KubeObject): Promise<void> {
  const [name, step, start] = [describeObject(workload), workloadStep('scale', workload), replicasOf(workload)]
  // A node that is named and full would reject pods without end.
  if (podSpecOf(workload).nodeName) return void run.ledger.skipped.add(`scaling ${name}: it names its node`)
  const resize = (replicas: number): Promise<boolean> => {
    run.ledger.act(`${name} is scaled from ${numberAt(run.live(workload), 'spec', 'replicas')} to ${replicas} replicas`, workload)
    return run.operate(step, { type: 'scale', ...workloadRef(workload), replicas }, name)
  }
  // A skew that a rollout has left would hide one from scaling.
  if (skewOf(run, workload)) await resize(0).then(() => resize(start))
  const isEven = mustSpread(workload) && !skewOf(run, workload)
  if (isEven) await run.sleep(30_000 + 2 * run.spec.longestWaitMs)
  const domains = domainsOf(run, workload)
  const peak = mustSpread(workload) ? Math.min(start + addedMax, Math.ceil((start + 2) / domains) * domains) : start + 1
  const hasGrown = await resize(peak)
  if (!hasGrown) await reportStall(run, workload, peak, false)
  if (!(await resize(start)) || !isEven || (await checkSkew(run, workload, 'scale-skew', !hasGrown)) || start < 4) return
  await run.sleep(peakMs)
  await resize(Math.ceil(start / 2))
  await checkSkew(run, workload, 'scale-skew', true)
  await resize(start)
}

/** The most domains of any of its spread constraints. A multiple of that can be spread evenly. */
function domainsOf({ spec }: Rehearsal, workload: KubeObject): number {
  const countOf = (key: string): number =>
    key === 'kubernetes.io/hostname' ? spec.nodes.length : new Set(spec.nodes.flatMap(({ labels }) => labels[key] ?? [])).size
  return Math.max(1, ...(podSpecOf(workload).topologySpreadConstraints ?? []).map(({ topologyKey }) => countOf(topologyKey)))
}

async function reportStall(run: Rehearsal, workload: KubeObject, replicas: number, isAutoscaled: boolean): Promise<void> {
  if (run.broken.has(describeObject(workload))) return
  const { because, isGuess: _, reasons, ...problem } = await diagnose(run, workload)
  // Constraints that conflict are a mistake at any size.
  const isWanted = isAutoscaled || reasons.includes('SpreadConflict')
  run.ledger.add({
    ...problem,
    rule: 'scale-stuck',
    isNote: !isWanted || !(run.spec.hasOwnNodes || reasons.includes('Refused') || reasons.includes('MultiAttach')),
    message: `${describeObject(workload)} cannot grow to ${replicas} replicas${isAutoscaled ? ' as its autoscaler allows' : ''}, because ${because}.`,
  })
}
