/**
 * Reports the pods that the scheduler preempted. A cascade is one finding: if A preempts a pod of B, and that pod's replacement preempts
 * one of C, the finding is about A.
 */
import { grouped } from '../../../base/lists.js'
import { some } from '../../../faults/verdicts/report/parts.js'
import { podSpecPath } from '../objects.js'
import { nodeOf, type TrackedPod, wasPreempted } from '../pod-tracker.js'
import type { Rehearsal } from '../rehearsal.js'
import { workloadsOf } from './groups.js'

/** A finding shows events until this long after the last preemption, so that they include what became of the replacements. */
const storyTailMs = 2_000

const priorityOf = ({ pod }: TrackedPod): number => pod.spec?.priority ?? 0
/** When a pod first entered one of these states. It is infinite if the pod never did. */
const timeOf = ({ states }: TrackedPod, ...wanted: readonly string[]): number =>
  states.find(({ state }) => wanted.includes(state))?.atMs ?? Number.POSITIVE_INFINITY
const endOf = (pod: TrackedPod): number => timeOf(pod, 'terminating', 'gone')

/** Infers which pod preempted the victim: one of higher priority that was pending then, preferably one that got the victim's node. */
function preemptorOf(victim: TrackedPod, all: readonly TrackedPod[]): TrackedPod {
  const atMs = endOf(victim)
  const waiting = all.filter(
    (one) => priorityOf(one) > priorityOf(victim) && timeOf(one, 'pending') <= atMs && timeOf(one, 'starting', 'gone') >= atMs,
  )
  return waiting.find((one) => nodeOf(one) === nodeOf(victim)) ?? waiting[0] ?? victim
}

/** Follows a cascade back to the pod that began it. A preemptor may itself be the replacement of an earlier victim. */
function originOf(victim: TrackedPod, victims: readonly TrackedPod[], all: readonly TrackedPod[]): TrackedPod {
  const preemptor = preemptorOf(victim, all)
  const earlier = victims.find(
    (one) => one.workload === preemptor.workload && priorityOf(one) > priorityOf(victim) && endOf(one) <= endOf(victim),
  )
  return earlier ? originOf(earlier, victims, all) : preemptor
}

/**
 * Reports the preemptions since `sinceMs`. `occasion` ends the message, as in 'during its rollout'. A cascade is only a note if
 * `isExpected` holds for the pod that began it.
 */
export async function checkPreemptions(
  run: Rehearsal,
  sinceMs: number,
  occasion: string,
  isExpected: (preemptor: TrackedPod) => boolean,
): Promise<void> {
  const { all } = run.pods
  const victims = all.filter((pod) => wasPreempted(pod) && endOf(pod) >= sinceMs).sort((a, b) => endOf(a) - endOf(b))
  for (const [name, cascade] of grouped(victims, (victim) => originOf(victim, victims, all).workload)) {
    const first = cascade[0] as TrackedPod
    const last = cascade.at(-1) as TrackedPod
    const origin = originOf(first, victims, all)
    const direct = workloadsOf(cascade.filter((victim) => preemptorOf(victim, all).workload === name))
    const further = workloadsOf(cascade.filter((victim) => preemptorOf(victim, all).workload !== name))
    // Pods of negative priority reserve spare capacity, and exist to be preempted.
    const arePlaceholders = cascade.every((victim) => priorityOf(victim) < 0)
    const isNote = arePlaceholders || isExpected(origin)
    run.ledger.add({
      rule: 'preemption',
      object: origin.owner,
      cause: direct.toSorted(),
      isNote,
      field: [...podSpecPath(origin.owner), 'priorityClassName'],
      message: `${name} preempts pods of ${some(direct)} ${occasion}.${further.length > 0 ? ` Their replacements preempt pods of ${some(further)}.` : ''}`,
      remedy: 'Leave room for one more of its pods, or set preemptionPolicy: Never in its PriorityClass.',
      workloads: [name, ...workloadsOf(cascade)],
      fromMs: endOf(first),
      toMs: endOf(last) + storyTailMs,
      why: await run.ledger.why(first.pod),
    })
    // Mark workloads that still lack pods as broken, because this report explains them. The victims of an expected preemption are not
    // marked, because they must recover.
    if (isNote && !arePlaceholders) continue
    for (const { owner, workload } of cascade) if (run.shortfallOf(owner)) run.broken.add(workload)
  }
}
