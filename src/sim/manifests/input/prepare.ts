/** Builds the spec of a rehearsal from the user's manifests. */
import type { KubeObject } from '../../../api/meta/object.js'
import { CodedError } from '../../../base/errors.js'
import { describeObject } from '../../../checks/invariants/cluster-state.js'
import {
  annotationOf,
  containersIn,
  isBatch,
  isKind,
  isManifestOf,
  isWorkload,
  itemsOf,
  numberAt,
  podMetadataOf,
  podSpecOf,
  replicasOf,
  scales,
  valueAt,
} from '../objects.js'
import { type RehearsalSpec, type Sighting, sizeLimits } from '../rehearsal-spec.js'
import { allSteps } from '../steps.js'
import type { ManifestCheckOptions, SourceLocation } from '../types.js'
import { assumedNodes } from './assumed-nodes.js'
import { Assumptions } from './assumptions.js'
import { affectsPods, type Entry, entriesOf, isExported } from './entries.js'
import type { CheckInput } from './gitops.js'
import { ownNode } from './own-nodes.js'
import { objectsOf } from './plan.js'
import { completeReleases, planReleases } from './releases.js'

export interface Prepared {
  /** With every step. */
  readonly spec: RehearsalSpec
  /** What exists after the upgrade, or else after the installation, with the hooks that ran. */
  readonly after: readonly Entry[]
  readonly locate: (sighting: Sighting) => SourceLocation
  readonly pods: number
  readonly assumed: readonly string[]
}

const isNode = ({ object }: { readonly object: KubeObject }): boolean => isKind(object, 'Node')

/** Throws 'InvalidManifest'. */
export function prepare({ manifests, upgradeTo, recording }: CheckInput, options: ManifestCheckOptions): Prepared {
  const { namespace = 'default', kubernetesVersion } = options
  if (!recording && manifests.length === 0) refuse('the input has no Kubernetes object')
  if (!recording && upgradeTo?.length === 0) refuse('the upgrade has no Kubernetes object')
  checkSize('objects', manifests.length + (recording?.install.rendered.length ?? 0))
  checkSize('objects', (upgradeTo?.length ?? 0) + (recording?.upgrade?.rendered.length ?? 0))
  const assumed = new Assumptions()
  assumed.add('Every container starts within a second and passes its probes after their initial delay, and every Job succeeds')
  const given = entriesOf(manifests, namespace, 'install', assumed)
  const next = upgradeTo && entriesOf(upgradeTo, namespace, 'upgrade', assumed)
  if (next?.some(isNode)) assumed.add('The nodes stay as they are, although the upgrade has Node objects')
  const [first = [], second] = [given, next].map((entries) => entries?.filter((entry) => !isNode(entry)))
  const plans = planReleases({ first, second, recording, namespace }, assumed)
  const { before, after } = plans
  const everything = objectsOf([...new Set([...before, ...after])]).filter(affectsPods)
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
    ...completeReleases(plans, assumed),
    liveReplicas: objectsOf(exported)
      .filter((one) => !appliesReplicas(one))
      .map(describeObject),
    served: objectsOf(served).map(describeObject),
    longestWaitMs: 1_000 * Math.max(0, ...everything.map(waitSecondsOf)),
    steps: allSteps(objectsOf(after), nodes, next !== undefined),
  }
  const locate: Prepared['locate'] = ({ object: { kind, ...metadata }, field, isOld }) => {
    const ofChart = [!isOld && recording?.upgrade, recording?.install].flatMap((one) => (one ? one.rendered : []))
    const isIt = ({ object }: { readonly object: KubeObject }): boolean => isManifestOf(object, { kind, metadata }, namespace)
    const manifest = ofChart.find(isIt) ?? (isOld ? before : [...after, ...before]).find(isIt)?.manifest
    return manifest?.locate(field) ?? { file: 'the cluster' }
  }
  return { spec, after, locate, pods, assumed: assumed.lines() }
}

function refuse(problem: string): never {
  throw new CodedError('InvalidManifest', `Cannot check the manifests: ${problem}`)
}

function checkSize(what: keyof typeof sizeLimits, size: number): void {
  if (size > sizeLimits[what]) refuse(`they have ${size} ${what}, and the limit is ${sizeLimits[what]}. Check a part of them at a time`)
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
