/** An object's state in a few words, as in the columns of `kubectl get`. */
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { nodeRow } from '../../kubernetes/api/printers/cluster.js'
import { podRow } from '../../kubernetes/api/printers/pod.js'
import { jobRow } from '../../kubernetes/api/printers/workloads.js'
import type { DaemonSet, Deployment } from '../../kubernetes/api/types/apps-v1.js'
import type { CronJob, Job } from '../../kubernetes/api/types/batch-v1.js'
import type { Node, PersistentVolumeClaim, Pod, ResourceQuota, Service } from '../../kubernetes/api/types/core-v1.js'
import type { EndpointSlice } from '../../kubernetes/api/types/discovery-v1.js'

type Tone = 'ok' | 'warn' | 'bad' | 'neutral'

export interface Status {
  readonly text: string
  readonly tone: Tone
}

const readyOf = (ready: number, wanted: number): Status => ({
  text: `${ready}/${wanted} ready`,
  tone: ready !== wanted ? 'warn' : wanted === 0 ? 'neutral' : 'ok',
})

const replicated = ({ spec, status }: Deployment): Status => readyOf(status?.readyReplicas ?? 0, spec?.replicas ?? 0)

function podStatus(pod: Pod): Status {
  const text = String(podRow(pod, 0)[2])
  const isReady = pod.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True')
  if (text === 'Running') return isReady ? { text, tone: 'ok' } : { text: 'Not ready', tone: 'warn' }
  return { text, tone: /Err|BackOff|Failed|Evicted|OOM/.test(text) ? 'bad' : /Completed|Terminating/.test(text) ? 'neutral' : 'warn' }
}

function nodeStatus(node: Node): Status {
  const [text = ''] = String(nodeRow(node, 0)[1]).split(',')
  if (text !== 'Ready') return { text, tone: 'bad' }
  return node.spec?.unschedulable ? { text: 'Cordoned', tone: 'warn' } : { text, tone: 'ok' }
}

function jobStatus(job: Job): Status {
  const [, state, completions] = jobRow(job, 0)
  return { text: `${state} ${completions}`, tone: state === 'Complete' ? 'ok' : state === 'Failed' ? 'bad' : 'warn' }
}

function quotaStatus({ spec, status }: ResourceQuota): Status {
  const usage = Object.entries(spec?.hard ?? {}).map(([name, hard]) => `${name} ${status?.used?.[name] ?? 0}/${hard}`)
  return { text: usage.join(', '), tone: 'neutral' }
}

/** By API version and kind, so that a custom resource with a built-in's name is not read as one. */
const statuses = new Map<string, (object: never) => Status>([
  ['v1 Pod', podStatus],
  ['v1 Node', nodeStatus],
  ['v1 ResourceQuota', quotaStatus],
  ['v1 Service', ({ spec }: Service) => ({ text: spec?.clusterIP ?? '', tone: 'neutral' })],
  [
    'v1 PersistentVolumeClaim',
    ({ status }: PersistentVolumeClaim) => ({ text: status?.phase ?? '', tone: status?.phase === 'Bound' ? 'ok' : 'warn' }),
  ],
  ['v1 ReplicationController', replicated],
  ['apps/v1 Deployment', replicated],
  ['apps/v1 ReplicaSet', replicated],
  ['apps/v1 StatefulSet', replicated],
  ['apps/v1 DaemonSet', ({ status }: DaemonSet) => readyOf(status?.numberReady ?? 0, status?.desiredNumberScheduled ?? 0)],
  ['batch/v1 Job', jobStatus],
  ['batch/v1 CronJob', ({ spec }: CronJob) => ({ text: spec?.schedule ?? '', tone: 'neutral' })],
  [
    'discovery.k8s.io/v1 EndpointSlice',
    ({ endpoints }: EndpointSlice) => readyOf(endpoints?.filter(({ conditions }) => conditions?.ready).length ?? 0, endpoints?.length ?? 0),
  ],
])

export const typeOf = ({ apiVersion, kind }: Pick<KubeObject, 'apiVersion' | 'kind'>): string => `${apiVersion} ${kind}`

/** The text is empty for a kind that has no state to show. */
export function statusOf(object: KubeObject): Status {
  if (object.metadata.deletionTimestamp) return { text: 'Terminating', tone: 'neutral' }
  return statuses.get(typeOf(object))?.(object as never) ?? { text: '', tone: 'neutral' }
}

/** Returns spec.replicas, for the kinds that can be scaled. */
export const replicasOf = (object: KubeObject): number | undefined =>
  statuses.get(typeOf(object)) === replicated ? (object as unknown as Deployment).spec?.replicas : undefined
