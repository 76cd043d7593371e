/** Turns the user's manifests into the spec of a rehearsal, which is one simulated run: its nodes, its releases and its steps. */

import { CodedError } from '../../../base/errors.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { isHook } from '../../../kubernetes/api/meta/release-hooks.js'
import {
  annotationOf,
  containersIn,
  isKind,
  isManifestOf,
  isWorkload,
  itemsOf,
  numberAt,
  podMetadataOf,
  podSpecOf,
  valueAt,
} from '../objects.js'
import { laterSteps } from '../recording.js'
import type { RehearsalSpec, Sighting } from '../rehearsal-spec.js'
import { readApiChoice } from '../served-apis.js'
import { allSteps } from '../steps.js'
import type { ManifestCheckOptions, SourceLocation } from '../types.js'
import { assumedNodes } from './assumed-nodes.js'
import { type Assumption, Assumptions } from './assumptions.js'
import { findBrokenLinks } from './broken-links.js'
import { findDuplicateKeys } from './duplicate-keys.js'
import { affectsPods, type Entry, entriesOf, isExported } from './entries.js'
import { type CheckInput, existsAlready } from './gitops.js'
import { ownNode } from './own-nodes.js'
import { objectsOf } from './plan.js'
import { completeReleases, type Plans, planReleases } from './releases.js'
import { checkSize, podCounter, podsIn } from './size.js'

export interface Prepared {
  /** The spec of a run with every step. Such a run cannot perform a chart's later steps: upgrade to the same chart, rollback, uninstall. */
  readonly spec: RehearsalSpec
  /** The spec of the separate runs that perform a chart's later steps. */
  readonly laterSpec: RehearsalSpec
  /** Descriptions of what cannot be checked with this input. */
  readonly skipped: readonly string[]
  /** The objects that exist after the upgrade, or after the installation if there is no upgrade. It includes the hooks that ran. */
  readonly after: readonly Entry[]
  /** Returns the file and line for a finding or note that a run reported. */
  readonly locate: (sighting: Sighting) => SourceLocation
  /** The number of pods in the larger of the two releases. */
  readonly pods: number
  readonly assumed: readonly Assumption[]
}

const isNode = ({ object }: { readonly object: KubeObject }): boolean => isKind(object, 'Node')

const lacksNamespace = ({ manifest }: Entry): boolean => !existsAlready(manifest) && !manifest.object.metadata.namespace

/** Builds the specs for the runs of a check. Rejects with 'InvalidManifest' if the input is empty or too large. */
export async function prepare(input: CheckInput, options: ManifestCheckOptions): Promise<Prepared> {
  const { manifests, upgradeTo, recording, deployers, requiresNamespaces } = input
  const { namespace = 'default', kubernetesVersion } = options
  // Only plain manifests must have an object. With a chart or a GitOps application, they can be empty.
  if (!recording && !deployers && manifests.length === 0) refuse('the input has no Kubernetes object')
  if (!recording && !deployers && upgradeTo?.length === 0) refuse('the upgrade has no Kubernetes object')
  checkSize('objects', manifests.length + (recording?.install.rendered.length ?? 0))
  checkSize('objects', (upgradeTo?.length ?? 0) + (recording?.upgrade?.rendered.length ?? 0))
  const assumed = new Assumptions()
  assumed.assume(
    'working-container',
    'Every container starts within a second and passes its probes after their initial delay, and every Job succeeds',
  )
  const given = entriesOf(manifests, namespace, 'install', assumed)
  const next = upgradeTo && entriesOf(upgradeTo, namespace, 'upgrade', assumed)
  if (next?.some(isNode)) assumed.assume('fixed-nodes', 'The nodes stay as they are, although the upgrade has Node objects')
  const [first = [], second] = [given, next].map((entries) => entries?.filter((entry) => !isNode(entry)))
  const plans = planReleases({ ...input, first, second, recording, prunes: input.prunes, namespace }, assumed)
  const { before, after } = plans
  const everything = objectsOf([...new Set([...before, ...after])]).filter(affectsPods)
  const deployer = (input.upgradeSync ?? input.sync)?.isArgo ? 'argo' : 'flux'
  const nodeEntries = given.filter(isNode)
  const own = nodeEntries.map(({ manifest }) => ownNode(manifest, assumed))
  const podsOf = podCounter(everything, own.length || 3)
  const pods = Math.max(podsIn(objectsOf(before), podsOf), podsIn(objectsOf(after), podsOf))
  checkSize('pods', pods)
  const nodes = own.length > 0 ? own : assumedNodes(everything, podsOf, pods, assumed)
  checkSize('nodes', nodes.length)
  // The hooks of the later steps may need further assumed nodes. Only the runs of the later steps get those nodes, so that selecting a
  // later step does not change the results of the other steps.
  const withLater = [...everything, ...objectsOf(Object.values(plans.later).flatMap(({ entries }) => entries)).filter(isHook)]
  const laterNodes = own.length > 0 || withLater.length === everything.length ? nodes : assumedNodes(withLater, podsOf, pods, assumed)
  for (const { manifest } of after.filter(({ manifest }) => namesAddress(manifest.object)))
    assumed.assume('free-address', 'The addresses and node ports of these Services are free', String(manifest.object.metadata.name))
  if (own.length > 0) assumed.assume('fixed-nodes', 'No node is added, and the nodes run no pods but those of the input')
  const exported = after.filter(({ manifest }) => isWorkload(manifest.object) && isExported(manifest.object))
  // An export without any Service has probably omitted the cluster's Services, as `kubectl get deploy -o yaml` does.
  const exportsServices = after.some(({ manifest }) => isKind(manifest.object, 'Service') && isExported(manifest.object))
  const served = exportsServices ? [] : exported
  if (served.length > 0) assumed.assume('exported-service', 'Each exported workload is behind a Service')
  if (everything.some(({ kind }) => kind === 'HorizontalPodAutoscaler'))
    assumed.assume('idle-load', 'Pods are idle, so autoscalers tend to their minimum')
  const { later, ...releases } = completeReleases(plans, assumed)
  const { served: apis, warnings } = readApiChoice(options)
  const spec: RehearsalSpec = {
    kubernetesVersion,
    apis,
    nodes,
    links: await findBrokenLinks({ before, after, nodes }),
    duplicateKeys: findDuplicateKeys([...after, ...nodeEntries], deployers === 'resolved' ? deployer : undefined),
    hasOwnNodes: own.length > 0,
    ...releases,
    liveReplicas: objectsOf(exported)
      .filter((one) => !appliesReplicas(one))
      .map(describeObject),
    served: objectsOf(served).map(describeObject),
    withoutNamespace: requiresNamespaces ? objectsOf((next ?? given).filter(lacksNamespace)) : [],
    longestWaitMs: longestWaitMsOf(everything),
    steps: allSteps(objectsOf(after), nodes, next !== undefined, recording !== undefined),
  }
  const laterSpec = { ...spec, later, nodes: laterNodes, longestWaitMs: longestWaitMsOf(withLater) }
  const skipped = [...gapsIn(recording), ...warnings]
  return { spec, laterSpec, skipped, after, locate: (sighting) => locate(sighting, plans, nodeEntries), pods, assumed: assumed.all }
}

function gapsIn(recording: CheckInput['recording']): string[] {
  if (!recording) return []
  return [
    ...(recording.absentApis ? [] : ['which APIs the templates test for: the files of the chart could not be read']),
    ...(recording.renamed ? [] : ['whether a missing object is named after the release: helm template fails for this chart']),
  ]
}

function namesAddress(object: KubeObject): boolean {
  if (!isKind(object, 'Service') || isExported(object)) return false
  const address = valueAt(object, 'spec', 'clusterIP')
  const ports = itemsOf(valueAt(object, 'spec', 'ports') as { nodePort?: number }[])
  return Boolean(address && address !== 'None') || ports.some(({ nodePort }) => nodePort)
}

/** Returns the source location of the reported field. It searches the upgrade's manifests first, unless `isOld` is set. */
function locate(
  { object: { kind, ...metadata }, field, isOld, step }: Sighting,
  { recording, before, after, namespace }: Plans,
  nodes: readonly Entry[],
): SourceLocation {
  const ofStep = laterSteps.filter((one) => one === step).map((one) => recording?.later[one])
  const recordings = [...ofStep, ...(isOld ? [] : [recording?.upgrade]), recording?.install]
  const entries = isOld ? before : [...after, ...before, ...nodes]
  const matches = ({ object }: { readonly object: KubeObject }): boolean => isManifestOf(object, { kind, metadata }, namespace)
  const manifest = recordings.flatMap((one) => one?.rendered ?? []).find(matches) ?? entries.find(matches)?.manifest
  return manifest?.locate(field) ?? { file: 'the cluster' }
}

function refuse(problem: string): never {
  throw new CodedError('InvalidManifest', `Cannot check the manifests: ${problem}`)
}

/** Whether the user's last `kubectl apply` set `replicas`. An export always has the field, even if an autoscaler set it. */
function appliesReplicas(exported: KubeObject): boolean {
  try {
    const applied: unknown = JSON.parse(annotationOf(exported, 'kubectl.kubernetes.io/last-applied-configuration'))
    return numberAt(applied, 'spec', 'replicas') !== undefined
  } catch {
    return false
  }
}

const longestWaitMsOf = (objects: readonly KubeObject[]): number => 1_000 * Math.max(0, ...objects.map(waitSecondsOf))

/**
 * Returns the longest time in which a healthy object may show no progress. For a workload, that is the sum of its probe delays, sleeps and
 * minReadySeconds. For an autoscaler, it is the stabilization window for scaling down.
 */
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
