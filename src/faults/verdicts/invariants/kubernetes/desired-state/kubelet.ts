/** At rest, a node is ready, and a bound pod's simulated containers are in the state that their commands and probes lead to (scripts.ts). */
import { conditionIs, findCondition } from '../../../../../kubernetes/api/meta/conditions.js'
import { controllerOf } from '../../../../../kubernetes/api/meta/owner-references.js'
import { isPodTerminal } from '../../../../../kubernetes/api/pods/phase.js'
import { podInfoOf } from '../../../../../kubernetes/api/scheduling/pod-info.js'
import { addResources, resourcesOf } from '../../../../../kubernetes/api/scheduling/resources.js'
import type { Job } from '../../../../../kubernetes/api/types/batch-v1.js'
import type { Lease } from '../../../../../kubernetes/api/types/coordination-v1.js'
import type { Container, ContainerStatus, Node, Pod, VolumeProjection } from '../../../../../kubernetes/api/types/core-v1.js'
import { isReady } from '../pods.js'
import { hasDevices } from './devices.js'
import type { History } from './history.js'
import { hasUsableClaims } from './pods.js'
import { differences, isFinished, isTerminating, type Rules } from './rule.js'
import { containersOf, type Fate, fails, fateOf, isInit, isRestarted, isSidecar, scriptedCode, statusOf } from './scripts.js'

/** A kubelet renews its Lease every 10 s. */
const leaseAgeMsMax = 11_000

const stateByFate: Readonly<Record<Fate, string>> = {
  serves: 'running',
  ends: 'terminated',
  loops: 'CrashLoopBackOff',
  waits: 'ImagePullBackOff',
}

const stateOf = (status: ContainerStatus | undefined): string => status?.state?.waiting?.reason ?? Object.keys(status?.state ?? {}).join()

function lacksConfigMap({ metadata, spec }: Pod, cluster: History): boolean {
  const projections = (spec?.volumes ?? []).flatMap((volume): VolumeProjection[] => volume.projected?.sources ?? [volume])
  const ofContainers = (spec?.containers ?? []).flatMap(({ env = [], envFrom = [] }) => [
    ...env.map(({ valueFrom }) => valueFrom?.configMapKeyRef),
    ...envFrom.map(({ configMapRef }) => configMapRef),
  ])
  const references = [...projections.map(({ configMap }) => configMap), ...ofContainers]
  return references.some((reference) => reference && !cluster.get('ConfigMap', metadata.namespace, reference.name ?? ''))
}

/** As upstream, a container that is stopped for a new image during its back-off is left to the restart policy. */
function currentFate(pod: Pod, container: Container): Fate {
  const code = statusOf(pod, container)?.state?.terminated?.exitCode
  return code !== undefined && !isRestarted(pod, container, code) ? 'ends' : fateOf(pod, container)
}

function* container(pod: Pod, spec: Container, fate: Fate): Iterable<string> {
  const status = statusOf(pod, spec)
  yield* differences({ [`the state of ${spec.name}`]: [stateOf(status), stateByFate[fate]] })
  if (fate !== 'serves') return
  yield* differences({
    [`the image of ${spec.name}`]: [status?.image.split('/').at(-1), spec.image],
    [`the readiness of ${spec.name}`]: [[status?.started, status?.ready].join(), [true, !fails(spec.readinessProbe)].join()],
    [`the mounts of ${spec.name}`]: [status?.volumeMounts?.length, spec.volumeMounts?.length],
  })
  if (findCondition(pod.status?.conditions, 'PodResizePending')) return
  const amounts = (list: object = {}): string[] => Object.entries(list).map((entry) => entry.join('='))
  yield* differences({
    [`the requests of ${spec.name}`]: [amounts(status?.resources?.requests), amounts(spec.resources?.requests)],
    [`the limits of ${spec.name}`]: [amounts(status?.resources?.limits), amounts(spec.resources?.limits)],
    [`the allocation of ${spec.name}`]: [amounts(status?.allocatedResources), amounts(spec.resources?.requests)],
  })
}

/** A resize waits only if the node lacks the room. */
function* resize(pod: Pod, node: Node, cluster: History): Iterable<string> {
  if (findCondition(pod.status?.conditions, 'PodResizeInProgress')) yield 'has not finished its resize'
  const reason = findCondition(pod.status?.conditions, 'PodResizePending')?.reason
  if (!reason) return
  const isNeighbour = (other: Pod): boolean => other !== pod && other.spec?.nodeName === pod.spec?.nodeName && !isPodTerminal(other)
  const needed = new Map(podInfoOf({ ...pod, status: {} }).requests)
  for (const other of reason === 'Deferred' ? cluster.all<Pod>('Pod').filter(isNeighbour) : [])
    addResources(needed, other.status?.allocatedResources ? resourcesOf(other.status.allocatedResources) : podInfoOf(other).requests)
  const allocatable = resourcesOf(node.status?.allocatable)
  if ([...needed].every(([name, amount]) => amount <= (allocatable.get(name) ?? amount))) yield `has a resize that is ${reason}, but fits`
}

/** As upstream, restarts count only towards backoffLimit, which by default is the largest int32 if there is a limit per index. */
const limitsRestarts = (job: Job): boolean => !isFinished(job) && job.spec?.backoffLimit !== 2 ** 31 - 1

function* pod(owner: Pod, cluster: History): Iterable<string> {
  const { spec = { containers: [] }, status = {}, metadata } = owner
  const node = cluster.get<Node>('Node', undefined, spec.nodeName ?? '')
  if (!node || isPodTerminal(owner)) return
  if (spec.activeDeadlineSeconds !== undefined) yield 'outlives its activeDeadlineSeconds'
  if (lacksConfigMap(owner, cluster) || !hasUsableClaims(owner, node, cluster) || !hasDevices(owner, cluster)) return
  const job = cluster.byUid<Job>(controllerOf(owner)?.uid ?? '')
  const fates = new Map(containersOf(owner).map((one) => [one, currentFate(owner, one)]))
  if (job?.kind === 'Job' && limitsRestarts(job) && [...fates.values()].includes('loops')) yield 'is in a crash loop, but its Job goes on'
  yield* differences({
    observedGeneration: [status.observedGeneration, metadata.generation],
    'having an address': [status.podIP !== undefined, true],
  })
  for (const [one, fate] of fates) {
    yield* container(owner, one, fate)
    if (!isInit(owner, one) || isSidecar(owner, one) || (fate === 'ends' && !scriptedCode(one))) continue
    if (fate === 'ends') yield 'has not ended, although its init container fails'
    return
  }
  if (spec.containers.every((one) => fates.get(one) === 'ends')) yield 'has not ended, although its containers do'
  // An ephemeral container does not return after a reboot.
  for (const one of spec.ephemeralContainers ?? [])
    if (statusOf(owner, one)?.state?.terminated?.reason !== 'Unknown')
      yield* differences({ [`the state of ${one.name}`]: [stateOf(statusOf(owner, one)), 'running'] })
  const areGatesOpen = (spec.readinessGates ?? []).every(({ conditionType }) => conditionIs(status.conditions, conditionType, 'True'))
  yield* differences({ Ready: [isReady(owner), conditionIs(status.conditions, 'ContainersReady', 'True') && areGatesOpen] })
  yield* resize(owner, node, cluster)
}

function* node({ metadata: { name, uid, labels }, status = {} }: Node, cluster: History): Iterable<string> {
  const placed = cluster.all<Pod>('Pod').filter((one) => one.spec?.nodeName === name && !isPodTerminal(one) && !isTerminating(one))
  const allocated = new Map<string, number>()
  for (const one of placed.filter((each) => cluster.isCalm(each))) addResources(allocated, resourcesOf(one.status?.allocatedResources))
  for (const [resource, most] of resourcesOf(status.allocatable))
    if ((allocated.get(resource) ?? 0) > most) yield `has admitted too much ${resource}`
  const lease = cluster.get<Lease>('coordination.k8s.io/Lease', 'kube-node-lease', name)
  const trueConditions = status.conditions?.filter((one) => one.status !== 'False').map((one) => `${one.type}=${one.status}`)
  yield* differences({
    'the list of its conditions that are not false': [trueConditions, ['Ready=True']],
    'its hostname label': [labels?.['kubernetes.io/hostname'], name],
    'its allocatable CPU': [status.allocatable?.['cpu'], status.capacity?.['cpu']],
    'the holder of its Lease': [lease?.spec?.holderIdentity, name],
    'the owner of its Lease': [lease?.metadata.ownerReferences?.[0]?.uid, uid],
    'the owner of its CSINode': [cluster.get('storage.k8s.io/CSINode', undefined, name)?.metadata.ownerReferences?.[0]?.uid, uid],
  })
  if (lease && cluster.timeMs - (cluster.lifeOf(lease).timesMs.at(-1) ?? 0) > leaseAgeMsMax) yield 'does not renew its Lease'
}

export const kubeletRules: Rules = { Pod: pod, Node: node }
