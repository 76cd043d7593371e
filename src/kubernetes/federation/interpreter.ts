/** What federation knows about particular kinds: Karmada's "resource interpreter". Any other kind is copied as it is. */
import { type ConditionLike, conditionIs, setCondition } from '../api/meta/conditions.js'
import type { JobSpec } from '../api/types/batch-v1.js'
import type { LoadBalancerStatus, PodSpec } from '../api/types/core-v1.js'
import { groupOf } from './names.js'
import type { Fields, Health, Manifest, MemberStatus } from './resources.js'

export const groupKindOf = (object: Manifest): string => `${groupOf(object)}/${object.kind}`

const replicaCounters = ['replicas', 'readyReplicas', 'availableReplicas']
/** The status fields that are summed over the members. */
const counters: Readonly<Record<string, readonly string[]>> = {
  'apps/Deployment': [...replicaCounters, 'updatedReplicas', 'unavailableReplicas'],
  'apps/StatefulSet': [...replicaCounters, 'updatedReplicas', 'currentReplicas'],
  'apps/ReplicaSet': replicaCounters,
  'apps/DaemonSet': [
    'desiredNumberScheduled',
    'currentNumberScheduled',
    'updatedNumberScheduled',
    'numberMisscheduled',
    'numberReady',
    'numberAvailable',
    'numberUnavailable',
  ],
}

const count = (fields: Fields | undefined, name: string): number => Number(fields?.[name] ?? 0)
const conditionsOf = (status: Fields | undefined): ConditionLike[] | undefined => status?.['conditions'] as ConditionLike[] | undefined

/** Undefined for a kind whose replicas cannot be divided. */
export const replicasOf = (object: Manifest): number | undefined =>
  counters[groupKindOf(object)]?.includes('replicas') ? count(object.spec, 'replicas') : undefined

/** These include the members' credentials. */
export const isReservedNamespace = (namespace = ''): boolean => /^(kube|karmada)-/.test(namespace)

/** Objects that belong to the hub itself, or that every cluster makes for itself. */
export function isLocal(object: Manifest & { type?: unknown }): boolean {
  const { namespace, name } = object.metadata
  const id = `${groupKindOf(object)}/${name}`
  if (isReservedNamespace(namespace) || groupOf(object).endsWith('.karmada.io')) return true
  if (namespace === 'default' && /^(\/Service|\/Endpoints|discovery\.k8s\.io\/EndpointSlice)\/kubernetes$/.test(id)) return true
  return id === '/ConfigMap/kube-root-ca.crt' || id === '/ServiceAccount/default' || object.type === 'kubernetes.io/service-account-token'
}

/** A member would delete such a Job when it has finished, and the hub would then create and run it again. */
export const isExpiringJob = (object: Manifest): boolean =>
  groupKindOf(object) === 'batch/Job' && object.spec?.['ttlSecondsAfterFinished'] !== undefined

/** A copy without the fields that only make sense on the hub. */
export function portableCopy(template: Manifest): Manifest {
  const { status: _, metadata, ...rest } = structuredClone(template)
  const { name, namespace = '', labels = {}, annotations = {} } = metadata
  delete annotations['kubectl.kubernetes.io/last-applied-configuration']
  delete annotations['deployment.kubernetes.io/revision']
  const { spec = {} } = rest
  if (groupKindOf(template) === '/Service' && spec['clusterIP'] !== 'None') {
    delete spec['clusterIP']
    delete spec['clusterIPs']
  }
  if (isExpiringJob(template)) delete spec['ttlSecondsAfterFinished']
  if (groupKindOf(template) === 'batch/Job' && !spec['manualSelector']) {
    delete spec['selector']
    for (const one of [labels, (spec as Partial<JobSpec>).template?.metadata?.labels ?? {}])
      for (const label of ['controller-uid', 'batch.kubernetes.io/controller-uid']) delete one[label]
  }
  return { ...rest, metadata: { name, namespace, labels, annotations } }
}

export function podSpecOf(object: Manifest): PodSpec | undefined {
  const kind = groupKindOf(object)
  const spec = object.spec as Partial<JobSpec> & { jobTemplate?: { spec: JobSpec } }
  if (kind === '/Pod') return spec as PodSpec
  if (kind === 'batch/CronJob') return spec.jobTemplate?.spec.template.spec
  return kind === 'batch/Job' || counters[kind] ? spec.template?.spec : undefined
}

/** Of an object in a member. */
export function healthOf(object: Manifest): Health {
  const { status, metadata } = object
  if (!counters[groupKindOf(object)]) return 'Healthy'
  if (count(status, 'observedGeneration') < (metadata.generation ?? 0)) return 'Unknown'
  const wanted = replicasOf(object) ?? count(status, 'desiredNumberScheduled')
  return count(status, object.kind === 'DaemonSet' ? 'numberAvailable' : 'availableReplicas') >= wanted ? 'Healthy' : 'Unhealthy'
}

/** The template's status, or undefined for a kind that has none to aggregate. `isScheduled`: the members were given its current spec. */
export function aggregateStatus(
  template: Manifest,
  members: readonly MemberStatus[],
  isScheduled: boolean,
  now: string,
): Fields | undefined {
  const kind = groupKindOf(template)
  if (kind === 'networking.k8s.io/Ingress' || (kind === '/Service' && template.spec?.['type'] === 'LoadBalancer'))
    return {
      loadBalancer: {
        ingress: members.flatMap(({ status }) => (status?.['loadBalancer'] as LoadBalancerStatus | undefined)?.ingress ?? []),
      },
    }
  const names = counters[kind]
  if (!names) return undefined
  const result = { ...template.status }
  for (const name of names) {
    const sum = members.reduce((total, { status }) => total + count(status, name), 0)
    if (sum !== count(result, name)) result[name] = sum
  }
  if (isScheduled && members.every(({ health }) => health !== 'Unknown')) result['observedGeneration'] = template.metadata.generation
  if (kind !== 'apps/Deployment') return result
  const isAvailable = members.length > 0 && members.every(({ status }) => conditionIs(conditionsOf(status), 'Available', 'True'))
  const available = isAvailable
    ? { status: 'True', reason: 'MinimumReplicasAvailable' }
    : { status: 'False', reason: 'MinimumReplicasUnavailable' }
  return { ...result, conditions: setCondition(conditionsOf(result), { type: 'Available', ...available }, now) }
}
