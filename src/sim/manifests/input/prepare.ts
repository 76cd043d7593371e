/** Builds the spec of a rehearsal from the user's manifests. */
import type { KubeObject } from '../../../api/meta/object.js'
import { CodedError } from '../../../base/errors.js'
import { describeObject } from '../../../checks/invariants/cluster-state.js'
import {
  annotationOf,
  containersIn,
  identityOf,
  isBatch,
  isHook,
  isKind,
  isWorkload,
  itemsOf,
  numberAt,
  podMetadataOf,
  podSpecOf,
  replicasOf,
  scales,
  valueAt,
} from '../objects.js'
import { type RehearsalSpec, type Release, sizeLimits } from '../rehearsal-spec.js'
import { allSteps } from '../steps.js'
import type { Manifest, ManifestCheckOptions } from '../types.js'
import { assumedNodes } from './assumed-nodes.js'
import { Assumptions } from './assumptions.js'
import { affectsPods, type Entry, entriesOf, isExported } from './entries.js'
import { ownNode } from './own-nodes.js'
import { supplyStandIns } from './stand-ins.js'

export interface Prepared {
  /** With every step. */
  readonly spec: RehearsalSpec
  /** The first release, and what exists after the upgrade. They are the same without one. */
  readonly before: readonly Entry[]
  readonly after: readonly Entry[]
  readonly pods: number
  readonly assumed: readonly string[]
}

const objectsOf = (entries: readonly Entry[]): KubeObject[] => entries.map(({ object }) => object)
const isNode = ({ object }: { readonly object: KubeObject }): boolean => isKind(object, 'Node')
const isFromHelm = ({ manifest }: Entry): boolean => manifest.helm !== undefined

/** Throws 'InvalidManifest'. */
export function prepare(
  manifests: readonly Manifest[],
  upgradeTo: readonly Manifest[] | undefined,
  options: ManifestCheckOptions,
): Prepared {
  const { namespace = 'default', kubernetesVersion } = options
  if (manifests.length === 0) refuse('the input has no Kubernetes object')
  if (upgradeTo?.length === 0) refuse('the upgrade has no Kubernetes object')
  checkSize('objects', Math.max(manifests.length, upgradeTo?.length ?? 0))
  const assumed = new Assumptions()
  assumed.add('Every container starts within a second and passes its probes after their initial delay, and every Job succeeds')
  const given = entriesOf(manifests, namespace, 'install', assumed)
  const before = given.filter((entry) => !isNode(entry))
  const next = upgradeTo && entriesOf(upgradeTo, namespace, 'upgrade', assumed)
  if (next?.some(isNode)) assumed.add('The nodes stay as they are, although the upgrade has Node objects')
  const changed = next?.filter((entry) => !isNode(entry))
  const { kept, removed } = changed ? leftBehind(before, changed, assumed) : { kept: before, removed: [] }
  const after = [...kept, ...(changed ?? [])]
  const everything = objectsOf([...before, ...(changed ?? [])]).filter(affectsPods)
  const own = given.filter(isNode).map(({ manifest }) => ownNode(manifest, assumed))
  const podsOf = podCounter(everything, own.length || 3)
  const pods = Math.max(
    ...[before, after].map((all) =>
      objectsOf(all)
        .filter(isWorkload)
        .reduce((sum, one) => sum + podsOf(one), 0),
    ),
  )
  checkSize('pods', pods)
  const nodes = own.length > 0 ? own : assumedNodes(everything, podsOf, pods, assumed)
  checkSize('nodes', nodes.length)
  if (own.length > 0) assumed.add('No node is added, and the nodes run no pods but those of the input')
  const exported = after.filter(({ manifest }) => isWorkload(manifest.object) && isExported(manifest.object))
  const served = after.some(({ manifest }) => isKind(manifest.object, 'Service') && isExported(manifest.object)) ? [] : exported
  if (served.length > 0) assumed.add('Each exported workload is behind a Service')
  if (everything.some(({ kind }) => kind === 'HorizontalPodAutoscaler')) assumed.add('Pods are idle, so autoscalers tend to their minimum')
  const spec: RehearsalSpec = {
    kubernetesVersion,
    nodes,
    hasOwnNodes: own.length > 0,
    release: releaseOf(before, [], assumed),
    ...(changed && { upgrade: { ...releaseOf(changed, kept, assumed), removed: objectsOf(removed) } }),
    liveReplicas: objectsOf(exported)
      .filter((one) => !appliesReplicas(one))
      .map(describeObject),
    served: objectsOf(served).map(describeObject),
    longestWaitMs: 1_000 * Math.max(0, ...everything.map(waitSecondsOf)),
    steps: allSteps(objectsOf(after), nodes, changed !== undefined),
  }
  return { spec, before, after, pods, assumed: assumed.lines() }
}

function refuse(problem: string): never {
  throw new CodedError('InvalidManifest', `Cannot check the manifests: ${problem}`)
}

function checkSize(what: keyof typeof sizeLimits, size: number): void {
  if (size > sizeLimits[what]) refuse(`they have ${size} ${what}, and the limit is ${sizeLimits[what]}. Check a part of them at a time`)
}

/** Helm deletes the objects that a release no longer has. kubectl apply keeps them. */
function leftBehind(before: readonly Entry[], changed: readonly Entry[], assumed: Assumptions): { kept: Entry[]; removed: Entry[] } {
  const present = new Set(objectsOf(changed).map(identityOf))
  const left = before.filter(({ object }) => !present.has(identityOf(object)))
  const prunes = left.length > 0 && changed.some(isFromHelm)
  const mayStay = ({ object }: Entry): boolean =>
    isHook(object) || isKind(object, 'Namespace') || annotationOf(object, 'helm.sh/resource-policy') === 'keep'
  const removed = left.filter((entry) => prunes && isFromHelm(entry) && !mayStay(entry))
  const kept = left.filter((entry) => !removed.includes(entry))
  for (const { object } of kept)
    if (!isHook(object)) assumed.add('The upgrade lacks these objects, and does not delete them', describeObject(object))
  return { kept, removed }
}

function releaseOf(entries: readonly Entry[], kept: readonly Entry[], assumed: Assumptions): Release {
  const objects = objectsOf(entries)
  const standIns = supplyStandIns(objects, objectsOf(kept), assumed)
  return { active: [...standIns, ...objects.filter(affectsPods)], passive: objects.filter((object) => !affectsPods(object)) }
}

function podCounter(objects: readonly KubeObject[], nodes: number): (workload: KubeObject) => number {
  const autoscalers = objects.filter(({ kind }) => kind === 'HorizontalPodAutoscaler')
  return (workload) => {
    if (isKind(workload, 'apps/DaemonSet')) return nodes
    const job = valueAt(workload, 'spec', 'jobTemplate') ?? workload
    if (isBatch(workload)) return numberAt(job, 'spec', 'completions') ?? numberAt(job, 'spec', 'parallelism') ?? 1
    return Math.max(
      replicasOf(workload),
      numberAt(
        autoscalers.find((one) => scales(one, workload)),
        'spec',
        'minReplicas',
      ) ?? 0,
    )
  }
}

function appliesReplicas(exported: KubeObject): boolean {
  try {
    const applied: unknown = JSON.parse(annotationOf(exported, 'kubectl.kubernetes.io/last-applied-configuration'))
    return numberAt(applied, 'spec', 'replicas') !== undefined
  } catch {
    return false
  }
}

/** An upper bound of the time for which the object can show no change, and still be on its way. */
function waitSecondsOf(object: KubeObject): number {
  if (!isWorkload(object)) return numberAt(object, 'spec', 'behavior', 'scaleDown', 'stabilizationWindowSeconds') ?? 0
  const spec = podSpecOf(object)
  const scripted = ['start', 'run'].map((what) => Number(podMetadataOf(object).annotations?.[`troupe.dev/${what}-seconds`]) || 0)
  const ofContainers = containersIn(spec).flatMap(({ startupProbe, readinessProbe, lifecycle }) => [
    ...itemsOf([startupProbe, readinessProbe]).flatMap((probe) => [
      numberAt(probe, 'initialDelaySeconds'),
      (numberAt(probe, 'periodSeconds') ?? 10) * (numberAt(probe, 'successThreshold') ?? 1),
    ]),
    ...['postStart', 'preStop'].map((hook) => numberAt(lifecycle, hook, 'sleep', 'seconds')),
    ...scripted,
  ])
  return [numberAt(object, 'spec', 'minReadySeconds'), ...ofContainers].reduce((sum: number, seconds = 0) => sum + seconds, 0)
}
