/** Chooses the objects for which the report of a failed test includes an explanation from `why`. */
import { conditionIs } from '../../../kubernetes/api/meta/conditions.js'
import { controllerOf } from '../../../kubernetes/api/meta/owner-references.js'
import type { Endpoint } from '../../../kubernetes/api/types/discovery-v1.js'
import { type Connection, unlessMissing } from './connection.js'
import { isReady } from './is-ready.js'
import type { Unstructured } from './kinds.js'
import { listAll } from './list-watch.js'

export interface Suspects {
  /** Objects that are not ready, complete or bound, or are being deleted. An object is left out if its controller is in the list. */
  readonly unfinished: readonly Unstructured[]
  /** Objects whose status shows no problem even if one of their references is broken. The Services with a ready endpoint come last. */
  readonly quiet: readonly Unstructured[]
}

type Test = (object: Unstructured) => boolean

const lacksReplicas: Test = ({ spec, status }) => {
  const wanted = spec?.replicas ?? 1
  return (status?.readyReplicas ?? 0) < wanted || (status?.updatedReplicas ?? wanted) < wanted
}
const never: Test = () => false

/** For each resource type, the test of whether an object is unfinished. */
const workTypes: Readonly<Record<string, Test>> = {
  'deployments.apps': lacksReplicas,
  'statefulsets.apps': lacksReplicas,
  'daemonsets.apps': ({ status }) => (status?.numberReady ?? 0) < (status?.desiredNumberScheduled ?? 1),
  'jobs.batch': ({ status }) => !conditionIs(status?.conditions, 'Complete', 'True'),
  'replicasets.apps': lacksReplicas,
  pods: (pod) => !isReady(pod) && pod.status?.phase !== 'Succeeded',
  persistentvolumeclaims: ({ status }) => status?.phase !== 'Bound',
  namespaces: never,
}
const quietTypes = [
  'ingresses.networking.k8s.io',
  'httproutes.gateway.networking.k8s.io',
  'services',
  'horizontalpodautoscalers.autoscaling',
]

export async function findSuspects(connection: Connection, signal: AbortSignal): Promise<Suspects> {
  const list = async (type: string): Promise<Unstructured[]> => {
    const resource = await connection.mapper.byName(type, signal).catch(unlessMissing)
    if (!resource) return []
    const apiVersion = resource.group ? `${resource.group}/${resource.version}` : resource.version
    const { items } = await listAll(connection, resource, { signal })
    return items.map((one) => ({ ...one, apiVersion, kind: resource.kind }))
  }
  const unfinishedOf = async ([type, isUnfinished]: [string, Test]): Promise<Unstructured[]> =>
    (await list(type)).filter((one) => one.metadata.deletionTimestamp || isUnfinished(one))
  const [work, quiet] = await Promise.all([Promise.all(Object.entries(workTypes).map(unfinishedOf)), Promise.all(quietTypes.map(list))])
  const uids = new Set(work.flat().map(({ metadata }) => metadata.uid))
  const served = new Set(
    (await list('endpointslices.discovery.k8s.io'))
      .filter((slice) => slice['endpoints']?.some((one: Endpoint) => one.conditions?.ready))
      .map(({ metadata }) => `Service ${metadata.namespace}/${metadata.labels?.['kubernetes.io/service-name']}`),
  )
  const isServed = ({ kind, metadata }: Unstructured): number => Number(served.has(`${kind} ${metadata.namespace}/${metadata.name}`))
  // The explanation of an owner covers its dependents, so those are left out.
  return {
    unfinished: work.flat().filter((one) => !uids.has(controllerOf(one)?.uid ?? '')),
    quiet: quiet.flat().sort((a, b) => isServed(a) - isServed(b)),
  }
}
