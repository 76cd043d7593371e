/**
 * Explains and reports a workload that still lacks pods when the cluster is at rest. `troupe why` gives the reasons that block it, such as
 * AntiAffinity, and the table `causes` turns these into a message, a field to change and a remedy.
 */

import { describeObject, uidOf } from '../../../faults/verdicts/invariants/cluster-state.js'
import { restartsOf } from '../../../faults/verdicts/invariants/pod-health.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { Blocker, Explanation } from '../../../kubernetes/why/explanation.js'
import type { Problem } from '../ledger.js'
import { isBatch, podSpecOf, podSpecPath, replicasOf } from '../objects.js'
import type { TrackedPod } from '../pod-tracker.js'
import type { Rehearsal } from '../rehearsal.js'
import { type SlowStart, slowStartsIn } from '../slow-starts.js'
import type { FieldPath } from '../types.js'

interface Cause {
  /** The reasons of the blockers that indicate this cause. */
  readonly reasons: readonly string[]
  /** The field to change, relative to the pod's spec. */
  readonly field: FieldPath
  /** The clause that follows "because" in the message. */
  readonly because: string
  readonly remedy: string
  /** Set if an old pod can hold what the new one needs, such as a host port. A rollout that removes the old pod first then succeeds. */
  readonly isHeldByOldPod?: true
}

const resources = ['containers', 0, 'resources']
const capacity: Cause = {
  reasons: ['ResourcesHeld', 'TooSmall'],
  field: resources,
  because: 'no node has room for a pod',
  remedy: 'Lower the requests, or add a node.',
  isHeldByOldPod: true,
}

export const singleAttach: Cause = {
  reasons: ['MultiAttach'],
  field: ['volumes'],
  because: 'its disk attaches to one node at a time, and a pod on another node has it',
  remedy: 'Give each pod its own claim, as a StatefulSet does, or use storage that supports ReadWriteMany.',
  isHeldByOldPod: true,
}

/** The first cause that matches is reported. Taints and selectors come late, because they exclude some node in most clusters. */
const causes: readonly Cause[] = [
  {
    reasons: ['Quota'],
    field: resources,
    because: 'a ResourceQuota refuses a pod',
    remedy: 'Raise the quota, or set requests and limits that fit in it.',
    isHeldByOldPod: true,
  },
  {
    reasons: ['Refused'],
    field: [],
    because: 'the API server refuses its pods',
    remedy: "Change the pod template as the API server's message asks.",
  },
  {
    reasons: ['SpreadConflict'],
    field: ['topologySpreadConstraints'],
    because: 'its spread constraints conflict',
    remedy: 'Set whenUnsatisfiable: ScheduleAnyway on one constraint, or give each zone the same number of nodes.',
  },
  singleAttach,
  {
    reasons: ['ClaimInUse'],
    field: ['volumes'],
    because: 'another pod has its ReadWriteOncePod claim',
    remedy: 'Give each pod its own claim.',
    isHeldByOldPod: true,
  },
  {
    reasons: ['HostPort'],
    field: ['containers', 0, 'ports'],
    because: 'its host port is taken',
    remedy: 'Remove the host port, or add a node.',
    isHeldByOldPod: true,
  },
  {
    reasons: ['AntiAffinity'],
    field: ['affinity', 'podAntiAffinity'],
    because: 'anti-affinity leaves no node for a pod',
    remedy: 'Make the anti-affinity preferred, or add a node that it allows.',
    isHeldByOldPod: true,
  },
  {
    reasons: ['PodAffinity'],
    field: ['affinity', 'podAffinity'],
    because: 'affinity leaves no node for a pod',
    remedy: 'Make the affinity preferred, or make room beside the pods that it selects.',
  },
  {
    reasons: ['TopologySpread'],
    field: ['topologySpreadConstraints'],
    because: 'a spread constraint leaves no node for a pod',
    remedy: 'Set nodeTaintsPolicy: Honor or whenUnsatisfiable: ScheduleAnyway, or give each domain a node that the pod can use.',
  },
  capacity,
  {
    reasons: ['SchedulerBypassed'],
    field: ['nodeName'],
    because: 'its claim waits for the scheduler, which nodeName bypasses',
    remedy: 'Replace nodeName with a nodeSelector.',
  },
  {
    reasons: ['VolumeNodeAffinity', 'Unbound', 'WaitForFirstConsumer'],
    field: ['volumes'],
    because: 'a pod cannot get its volume',
    remedy: 'Provide a matching PersistentVolume on a node that the pod can use.',
  },
  {
    reasons: ['Tainted', 'Cordoned'],
    field: ['tolerations'],
    because: 'its nodes are tainted or cordoned',
    remedy: 'Add a toleration, or select other nodes.',
  },
  { reasons: ['NodeSelector'], field: ['nodeSelector'], because: 'it selects no node', remedy: 'Correct the selector, or label a node.' },
  {
    reasons: ['NodeUnavailable'],
    field: ['nodeName'],
    because: 'its node is not available',
    remedy: 'Replace nodeName with a nodeSelector.',
  },
  {
    reasons: ['FailedMount'],
    field: ['volumes'],
    because: 'a volume cannot be mounted',
    remedy: 'Add the key or object that the volume names, or make it optional.',
  },
  {
    reasons: ['CreateContainerConfigError'],
    field: ['containers'],
    because: 'a container cannot be configured',
    remedy: "Correct the key or the security context that the kubelet's message names.",
  },
]

const unknown: Cause = {
  reasons: [],
  field: ['containers'],
  because: 'a pod does not become ready',
  remedy: 'Correct what the explanation names.',
}

/** The cause for a container that its probe kills before it has started. */
function earlyProbe(workload: KubeObject, { container: { name }, probe, startSeconds, allowedSeconds }: SlowStart): Cause {
  const spec = podSpecOf(workload)
  const list = spec.initContainers?.some((one) => one.name === name) ? 'initContainers' : 'containers'
  return {
    reasons: [],
    field: [list, spec[list]?.findIndex((one) => one.name === name) ?? 0, probe],
    because: `container ${name} needs ${startSeconds} s to start, and its ${probe} kills it in less than ${allowedSeconds} s`,
    remedy: `Give it a startupProbe whose failureThreshold times periodSeconds is well above ${startSeconds}.`,
  }
}

/**
 * Returns the remedy for a cause. If a rollout's extra pod is what is stuck, it first suggests a rollout without a surge. It does not
 * suggest the strategy Recreate, because server-side apply refuses to change an existing Deployment to that.
 */
export function remedyOf({ remedy }: Cause, surges: boolean): string {
  const noSurge = 'Set rollingUpdate.maxUnavailable to 1 and maxSurge to 0, so that an old pod leaves first.'
  return surges ? `${noSurge} Or ${remedy.replace(/^./, (first) => first.toLowerCase())}` : remedy
}

/** Blockers that give background, and not what the workload's own pods wait for first. They are skipped with all that is below them. */
const asides = ['NodesExcluded', 'Webhook', 'MissingSource', 'NoNodeFits']

/** Flattens a tree of blockers to their reasons. */
const reasonsIn = (blockers: readonly Blocker[] = []): string[] =>
  blockers.flatMap((one) => (asides.includes(one.reason) ? [] : [one.reason, ...reasonsIn(one.blockers)]))

/** Whether the workload is stuck because each of its pods needs a node to itself. */
function isOnePerNode(workload: KubeObject, reasons: readonly string[]): boolean {
  const terms = podSpecOf(workload).affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []
  return (
    reasons.includes('HostPort') ||
    (reasons.includes('AntiAffinity') && terms.every(({ topologyKey }) => topologyKey === 'kubernetes.io/hostname'))
  )
}

export interface Diagnosis extends Pick<Problem, 'object' | 'field' | 'cause' | 'remedy'> {
  readonly why: Explanation | undefined
  readonly because: string
  /** Whether the cause is the size or number of the assumed nodes. The user's real cluster may not have the problem. */
  readonly isGuess: boolean
  /** The reasons of the blockers, and MultiAttach if a pod waits for a disk. */
  readonly reasons: readonly string[]
}

/** Finds out why a workload lacks pods. */
export async function diagnose(run: Rehearsal, workload: KubeObject, isRollout = false): Promise<Diagnosis> {
  const { ledger, cluster, spec, disks } = run
  const jobOfCronJob = cluster.dependents(uidOf(workload), 'batch/Job').at(-1)
  const why = await ledger.why(jobOfCronJob ?? workload)
  const pods = run.pods.present(describeObject(workload))
  const reasons = reasonsIn(why?.blockers)
  if (pods.some((one) => disks.isWaiting(one))) reasons.push(...singleAttach.reasons)
  const cause = causeOf(workload, pods, reasons)
  const selectsByAffinity = cause.field[0] === 'nodeSelector' && !podSpecOf(workload).nodeSelector
  const needsMoreNodes = isOnePerNode(workload, reasons) && replicasOf(workload) > spec.nodes.length
  return {
    object: workload,
    why,
    field: [...podSpecPath(workload), ...(selectsByAffinity ? ['affinity', 'nodeAffinity'] : cause.field)],
    cause: cause.reasons[0],
    because: cause.because,
    remedy: remedyOf(cause, isRollout && rollsWithoutSurge(workload, cause)),
    isGuess: !spec.hasOwnNodes && (cause === capacity || needsMoreNodes),
    reasons,
  }
}

function causeOf(workload: KubeObject, pods: readonly TrackedPod[], reasons: readonly string[]): Cause {
  const restarted = pods.filter(({ pod }) => restartsOf(pod) > 0)
  const slowStart = restarted.flatMap(({ pod }) => slowStartsIn(pod)).at(-1)
  if (slowStart) return earlyProbe(workload, slowStart)
  return causes.find((cause) => cause.reasons.some((reason) => reasons.includes(reason))) ?? unknown
}

/** Whether maxSurge: 0 would let a stuck rollout finish. A StatefulSet never surges, and other replicas would keep a shared disk. */
function rollsWithoutSurge(workload: KubeObject, cause: Cause): boolean {
  if (!cause.isHeldByOldPod || workload.kind === 'StatefulSet') return false
  return cause !== singleAttach || replicasOf(workload) === 1
}

export const tooLarge = (workload: string): string =>
  `${workload} needs more or larger nodes than were assumed. Add your Node objects to the input`

export type StuckRule = 'never-ready' | 'rollout-stuck' | 'no-recovery'

/** Reports a stuck workload. If the assumed nodes are the cause, that is a note and makes the check inconclusive. */
export async function reportStuck(run: Rehearsal, workload: KubeObject, rule: StuckRule): Promise<void> {
  const name = describeObject(workload)
  const { because, isGuess, reasons: _, ...problem } = await diagnose(run, workload, rule === 'rollout-stuck')
  const what = {
    'never-ready': `${name} never ${isBatch(workload) ? 'completes' : 'becomes ready'}`,
    'rollout-stuck': `The rollout of ${name} never finishes`,
    'no-recovery': `${name} never gets all its pods back`,
  }[rule]
  run.ledger.add({
    ...problem,
    rule,
    isNote: isGuess,
    message: `${what}, because ${because}${because === unknown.because ? `: it ${run.shortfallOf(workload)}` : ''}.`,
  })
  if (isGuess && !run.ledger.isOld) run.ledger.doubts.add(tooLarge(name))
}

/** Reports every workload that has not converged, and marks it as broken so that later steps leave it out. */
export async function reportAllStuck(run: Rehearsal, ruleOf: (workload: KubeObject) => StuckRule): Promise<void> {
  for (const workload of run.workloads().filter((one) => run.shortfallOf(one))) {
    await reportStuck(run, workload, ruleOf(workload))
    run.broken.add(describeObject(workload))
  }
}
