/** Groups pods by their workload, so that running pods and the templates of manifests can be treated alike. */
import { grouped } from '../../../../base/lists.js'
import type { Labels } from '../../../api/meta/labels.js'
import type { ApiObject } from '../../../api/meta/object.js'
import { controllerOf } from '../../../api/meta/owner-references.js'
import { isPodTerminal } from '../../../api/pods/phase.js'
import type { StatefulSet } from '../../../api/types/apps-v1.js'
import type { Pod } from '../../../api/types/core-v1.js'
import type { ObjectName } from '../../explanation.js'
import type { LinkView } from '../link.js'
import { objectText } from '../resolve.js'
import { keyOfType, nameOf, templatePaths, typeOfKey, valueAt } from '../sites.js'

/** The pods of one workload that have the same labels. */
export interface PodGroup {
  /** The name of the workload, or of the pod if it belongs to no workload. */
  readonly object: ObjectName
  readonly workload: ApiObject
  /** A representative pod, which is built from the workload's template if there are no pods. */
  readonly pod: Pod
  readonly running: readonly Pod[]
}

const podType = { group: '', kind: 'Pod' }
const workloadTypes = [
  'apps/Deployment',
  'apps/StatefulSet',
  'apps/DaemonSet',
  'apps/ReplicaSet',
  '/ReplicationController',
  'batch/CronJob',
  'batch/Job',
].map(typeOfKey)
/** The maximum number of pods that are predicted for a StatefulSet. */
const ordinalsMax = 200
const namesMax = 5

/** Groups a namespace's pods, and adds predicted groups for workloads without pods. Returns undefined if the user may not list pods. */
export async function podGroupsIn(view: LinkView, namespace: string, purpose?: 'hint'): Promise<PodGroup[] | undefined> {
  const pods = await view.list<Pod>(podType, namespace, purpose)
  if (!pods) return undefined
  const workloads: { object: ObjectName; workload: ApiObject }[] = []
  for (const type of workloadTypes)
    for (const workload of (await view.list(type, namespace, 'hint')) ?? []) workloads.push({ object: nameOf(type, workload), workload })
  const byUid = new Map(workloads.map((one) => [one.workload.metadata.uid ?? one, one]))
  const ownerOf = (object: ApiObject): (typeof workloads)[number] | undefined => byUid.get(controllerOf(object)?.uid ?? '')
  const active = pods.filter((pod) => !isPodTerminal(pod) && !pod.metadata.deletionTimestamp)
  const byWorkload = grouped(active, (pod) => {
    const owner = ownerOf(pod)
    return owner ? (ownerOf(owner.workload) ?? owner) : { object: nameOf(podType, pod), workload: pod }
  })
  const present = [...byWorkload].flatMap(([owner, own]) =>
    [...grouped(own, ({ metadata }) => JSON.stringify(metadata.labels)).values()].flatMap((running) =>
      running[0] ? { ...owner, pod: running[0], running } : [],
    ),
  )
  const idle = workloads.filter((one) => !byWorkload.has(one) && !ownerOf(one.workload))
  return [...present, ...idle.flatMap(({ object, workload }) => predictedGroups(object, workload))]
}

/** Predicts a workload's pods from its template. It adds the labels that the controller would add, where they are predictable. */
export function predictedGroups(object: ObjectName, workload: ApiObject): PodGroup[] {
  const template = (valueAt(workload, templatePaths.get(keyOfType(object)) ?? []) ?? {}) as Pod
  const group = (name: string, added: Labels = {}): PodGroup => {
    const metadata = { ...template.metadata, namespace: object.namespace, name, labels: { ...template.metadata?.labels, ...added } }
    return { object, workload, pod: { ...template, metadata }, running: object.kind === 'Pod' ? [template] : [] }
  }
  if (object.kind === 'Job') return [group(object.name, { 'job-name': object.name, 'batch.kubernetes.io/job-name': object.name })]
  if (object.kind !== 'StatefulSet') return [group(object.name)]
  const { replicas, ordinals } = (workload as StatefulSet).spec ?? {}
  return Array.from({ length: Math.min(Math.max(replicas ?? 1, 1), ordinalsMax) }, (_, i) => {
    const index = String((ordinals?.start ?? 0) + i)
    const name = `${object.name}-${index}`
    return group(name, { 'statefulset.kubernetes.io/pod-name': name, 'apps.kubernetes.io/pod-index': index })
  })
}

export const objectsOf = (groups: readonly PodGroup[]): ObjectName[] => [
  ...new Map(groups.map(({ object }) => [objectText(object, ''), object])).values(),
]

/** Joins the first few distinct names, as in 'a, b, c, d, e and 2 more'. */
export function few(names: readonly (string | number)[]): string {
  const all = [...new Set(names)]
  return `${all.slice(0, namesMax).join(', ')}${all.length > namesMax ? ` and ${all.length - namesMax} more` : ''}`
}

export const groupsText = (groups: readonly PodGroup[], home: string): string => few(groups.map(({ object }) => objectText(object, home)))

export const isBatch = ({ object }: PodGroup): boolean => object.group === 'batch'
