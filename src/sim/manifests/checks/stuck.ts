/** Reports workloads that a cluster at rest has not converged. The blockers of `troupe why` decide the field and the remedy. */
import type { Blocker, Explanation } from '../../../api/causes/explanation.js'
import type { KubeObject } from '../../../api/meta/object.js'
import { describeObject, uidOf } from '../../../checks/invariants/cluster-state.js'
import { restartsOf } from '../../../checks/invariants/pod-health.js'
import type { Problem } from '../ledger.js'
import { isBatch, podSpecOf, podSpecPath, replicasOf } from '../objects.js'
import type { Rehearsal } from '../rehearsal.js'
import { type SlowStart, slowStartsIn } from '../slow-starts.js'
import type { FieldPath } from '../types.js'

interface Cause {
  readonly reasons: readonly string[]
  /** Below the pod's spec. */
  readonly field: FieldPath
  readonly because: string
  readonly remedy: string
  /** The old pod holds what the new one needs, so a rollout without a surge gets through. */
  readonly isHeld?: true
}

const resources = ['containers', 0, 'resources']
const capacity: Cause = {
  reasons: ['ResourcesHeld', 'TooSmall'],
  field: resources,
  because: 'no node has room for a pod',
  remedy: 'Lower the requests, or add a node.',
  isHeld: true,
}

export const singleAttach: Cause = {
  reasons: ['MultiAttach'],
  field: ['volumes'],
  because: 'its disk attaches to one node at a time, and a pod on another node has it',
  remedy: 'Give each pod its own claim, as a StatefulSet does, or use storage that supports ReadWriteMany.',
  isHeld: true,
}

/** The first that matches counts. Most clusters have some node with a taint or another label, so those come last. */
const causes: readonly Cause[] = [
  {
    reasons: ['Quota'],
    field: resources,
    because: 'a ResourceQuota refuses a pod',
    remedy: 'Raise the quota, or set requests and limits that fit in it.',
    isHeld: true,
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
    isHeld: true,
  },
  {
    reasons: ['HostPort'],
    field: ['containers', 0, 'ports'],
    because: 'its host port is taken',
    remedy: 'Remove the host port, or add a node.',
    isHeld: true,
  },
  {
    reasons: ['AntiAffinity'],
    field: ['affinity', 'podAntiAffinity'],
    because: 'anti-affinity leaves no node for a pod',
    remedy: 'Make the anti-affinity preferred, or add a node that it allows.',
    isHeld: true,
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

/** Server-side apply refuses to change an existing Deployment to the strategy Recreate, so that is no remedy for a surge. */
export function remedyOf({ remedy }: Cause, surges: boolean): string {
  const noSurge = 'Set rollingUpdate.maxUnavailable to 1 and maxSurge to 0, so that an old pod leaves first.'
  return surges ? `${noSurge} Or ${remedy.replace(/^./, (first) => first.toLowerCase())}` : remedy
}

/** What is below these reasons is not what the workload's own pods wait for first. */
const asides = ['NodesExcluded', 'Webhook', 'MissingSource', 'NoNodeFits']

const reasonsIn = (blockers: readonly Blocker[] = []): string[] =>
  blockers.flatMap((one) => (asides.includes(one.reason) ? [] : [one.reason, ...reasonsIn(one.blockers)]))

function isOnePerNode(workload: KubeObject, reasons: readonly string[]): boolean {
  const terms = podSpecOf(workload).affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []
  return (
    reasons.includes('HostPort') ||
    (reasons.includes('AntiAffinity') && terms.every(({ topologyKey }) => topologyKey === 'kubernetes.io/hostname'))
  )
}

export interface Diagnosis extends Pick<Problem, 'object' | 'field' | 'remedy'> {
  readonly why: Explanation | undefined
  readonly because: string
  /** The size or number of nodes that the input does not describe is the cause. */
  readonly isGuess: boolean
  /** Those of the blockers, and MultiAttach if a pod waits for a disk. */
  readonly reasons: readonly string[]
}

export async function diagnose(
  { ledger, cluster, spec, pods, disks }: Rehearsal,
  workload: KubeObject,
  isRollout = false,
): Promise<Diagnosis> {
  const why = await ledger.why(cluster.dependents(uidOf(workload), 'batch/Job').at(-1) ?? workload)
  const own = pods.present(describeObject(workload))
  const reasons = [...reasonsIn(why?.blockers), ...(own.some((one) => disks.isWaiting(one)) ? singleAttach.reasons : [])]
  const slow = own
    .filter(({ pod }) => restartsOf(pod) > 0)
    .flatMap(({ pod }) => slowStartsIn(pod))
    .at(-1)
  const cause = slow
    ? earlyProbe(workload, slow)
    : (causes.find((one) => one.reasons.some((reason) => reasons.includes(reason))) ?? unknown)
  const field = cause.field[0] === 'nodeSelector' && !podSpecOf(workload).nodeSelector ? ['affinity', 'nodeAffinity'] : cause.field
  const surges = isRollout && cause.isHeld === true && workload.kind !== 'StatefulSet'
  return {
    object: workload,
    why,
    field: [...podSpecPath(workload), ...field],
    because: cause.because,
    remedy: remedyOf(cause, surges && (cause !== singleAttach || replicasOf(workload) === 1)),
    isGuess: !spec.hasOwnNodes && (cause === capacity || (isOnePerNode(workload, reasons) && replicasOf(workload) > spec.nodes.length)),
    reasons,
  }
}

export const tooLarge = (workload: string): string =>
  `${workload} needs more or larger nodes than were assumed. Add your Node objects to the input`

type StuckRule = 'never-ready' | 'rollout-stuck' | 'no-recovery'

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

/** Later steps leave these workloads out. */
export async function reportAllStuck(run: Rehearsal, ruleOf: (workload: KubeObject) => StuckRule): Promise<void> {
  for (const workload of run.workloads().filter((one) => run.shortfallOf(one))) {
    await reportStuck(run, workload, ruleOf(workload))
    run.broken.add(describeObject(workload))
  }
}
