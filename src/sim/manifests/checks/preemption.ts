/** Reports the pods that the scheduler preempted. A cascade is one finding, about the workload that began it. */
import { grouped } from '../../../base/lists.js'
import { some } from '../../../checks/report/parts.js'
import { podSpecPath } from '../objects.js'
import { nodeOf, type TrackedPod, wasPreempted } from '../pod-tracker.js'
import type { Rehearsal } from '../rehearsal.js'
import { workloadsOf } from './groups.js'

const priorityOf = ({ pod }: TrackedPod): number => pod.spec?.priority ?? 0
const timeOf = ({ states }: TrackedPod, ...wanted: readonly string[]): number =>
  states.find(({ state }) => wanted.includes(state))?.atMs ?? Number.POSITIVE_INFINITY
const endOf = (pod: TrackedPod): number => timeOf(pod, 'terminating', 'gone')

/** A pod of higher priority that was pending then, at best the one that took the victim's node. */
function preemptorOf(victim: TrackedPod, all: readonly TrackedPod[]): TrackedPod {
  const atMs = endOf(victim)
  const waiting = all.filter(
    (one) => priorityOf(one) > priorityOf(victim) && timeOf(one, 'pending') <= atMs && timeOf(one, 'starting', 'gone') >= atMs,
  )
  return waiting.find((one) => nodeOf(one) === nodeOf(victim)) ?? waiting[0] ?? victim
}

/** Pods of negative priority exist to be preempted. */
export async function checkPreemptions(
  run: Rehearsal,
  sinceMs: number,
  occasion: string,
  isExpected: (preemptor: TrackedPod) => boolean,
): Promise<void> {
  const { all } = run.pods
  const victims = all.filter((pod) => wasPreempted(pod) && endOf(pod) >= sinceMs).sort((a, b) => endOf(a) - endOf(b))
  const originOf = (victim: TrackedPod): TrackedPod => {
    const preemptor = preemptorOf(victim, all)
    const earlier = victims.find(
      (one) => one.workload === preemptor.workload && priorityOf(one) > priorityOf(victim) && endOf(one) <= endOf(victim),
    )
    return earlier ? originOf(earlier) : preemptor
  }
  for (const [name, own] of grouped(victims, (victim) => originOf(victim).workload)) {
    const [first, last] = [own[0], own.at(-1)] as [TrackedPod, TrackedPod]
    const origin = originOf(first)
    const direct = workloadsOf(own.filter((victim) => preemptorOf(victim, all).workload === name))
    const further = workloadsOf(own.filter((victim) => preemptorOf(victim, all).workload !== name))
    const arePlaceholders = own.every((victim) => priorityOf(victim) < 0)
    const isNote = arePlaceholders || isExpected(origin)
    run.ledger.add({
      rule: 'preemption',
      object: origin.owner,
      isNote,
      field: [...podSpecPath(origin.owner), 'priorityClassName'],
      message: `${name} preempts pods of ${some(direct)} ${occasion}.${further.length > 0 ? ` Their replacements preempt pods of ${some(further)}.` : ''}`,
      remedy: 'Leave room for one more of its pods, or set preemptionPolicy: Never in its PriorityClass.',
      workloads: [name, ...workloadsOf(own)],
      fromMs: endOf(first),
      toMs: endOf(last) + 2_000,
      why: await run.ledger.why(first.pod),
    })
    if (isNote && !arePlaceholders) continue
    for (const { owner, workload } of own) if (run.shortfallOf(owner)) run.broken.add(workload)
  }
}
