/**
 * The cluster that Helm installs into. It validates and stores objects as they are written. Whatever depends on pods, or on objects that
 * may be made elsewhere, is left to the simulated runs.
 */

import { CodedError } from '../../../../base/errors.js'
import { createCluster } from '../../../../cluster/threads/cluster.js'
import type { Cluster } from '../../../../cluster/threads/types.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { mergePatch } from '../../../../kubernetes/api/patch/merge-patch.js'
import type { ServedApis } from '../../../../kubernetes/api/registry.js'
import { inApplyOrder } from '../../../../kubernetes/client/apply-order.js'
import { isKind, isTemporary, valueAt } from '../../objects.js'
import { flagsOf } from '../../served-apis.js'

/** The only controllers that run. They write objects that a chart can read with `lookup`, or can conflict with. */
const controllers = [
  'clusterrole-aggregation-controller',
  'namespace-controller',
  'root-ca-certificate-publisher-controller',
  'serviceaccount-controller',
  'serviceaccount-token-controller',
]

const disabledAdmission = [
  ...['MutatingAdmissionWebhook', 'ValidatingAdmissionWebhook', 'MutatingAdmissionPolicy', 'ValidatingAdmissionPolicy'],
  ...['NamespaceLifecycle', 'ServiceAccount', 'Priority', 'RuntimeClass', 'ResourceQuota', 'LimitRanger', 'PodSecurity'],
  ...['DefaultStorageClass', 'PersistentVolumeClaimResize', 'StorageObjectInUseProtection'],
]

export const startServer = (kubernetesVersion: string, apis: ServedApis = {}): Promise<Cluster> =>
  createCluster({
    name: 'helm',
    kubernetesVersion,
    runtime: 'sim',
    nodes: 0,
    replicas: 1,
    spares: 0,
    whyHistory: 0,
    hangMs: 0,
    seed: 'helm',
    disable: ['scheduler', 'dns'],
    sharedThreads: [...controllers, 'activator'],
    kubeControllerManager: { controllers },
    kubeApiServer: { ...flagsOf(apis), 'disable-admission-plugins': disabledAdmission, 'enable-priority-and-fairness': false },
  })

/** Ignores the API server's refusal of a write that only prepares the cluster. The simulated runs report invalid objects later. */
export function ignoreRefusal(error: unknown): undefined {
  if (error instanceof CodedError && (valueAt(error.details, 'kind') === 'Status' || error.code === 'UnknownResource')) return undefined
  throw error
}

/**
 * Returns an object or patch without the fields that would make the API server call a program. Returns undefined if it has no such fields.
 */
export function withoutCallbacks(kind: string, body: object): object | undefined {
  if (kind === 'CustomResourceDefinition' && valueAt(body, 'spec', 'conversion', 'webhook'))
    return mergePatch(body, { spec: { conversion: null } }) as object
  if (kind === 'APIService' && valueAt(body, 'spec', 'service'))
    return mergePatch(body, { spec: { service: null, caBundle: null, insecureSkipTLSVerify: null } }) as object
  return undefined
}

/** Applies the manifests that surround the release, so that the chart can look them up. */
export async function applySurroundings(cluster: Cluster, objects: readonly KubeObject[], namespace: string): Promise<void> {
  for (const [, object] of inApplyOrder(objects)) {
    const options = { namespace: object.metadata.namespace || namespace, fieldManager: 'kubectl' }
    await cluster.apply(withoutCallbacks(object.kind, object) ?? object, options).catch(ignoreRefusal)
  }
}

/** Gives a hook Job or Pod the status that Helm waits for. */
export async function completeHook({ client }: Cluster, hook: KubeObject): Promise<void> {
  const now = hook.metadata.creationTimestamp
  const conditions = ['SuccessCriteriaMet', 'Complete'].map((type) => ({ type, status: 'True' }))
  const status = isKind(hook, 'Pod') ? { phase: 'Succeeded' } : { startTime: now, completionTime: now, conditions }
  await client.patch(hook, { status }, { subresource: 'status' })
}

/** Simulates the time between two Helm commands: it binds the claims, and deletes the Jobs that have a time to live. */
export async function ageRelease(cluster: Cluster): Promise<void> {
  const { client } = cluster
  for (const claim of await client.list<KubeObject>('persistentvolumeclaims', { allNamespaces: true })) {
    const status = { phase: 'Bound', capacity: valueAt(claim, 'spec', 'resources', 'requests') }
    await client.patch(claim, { status }, { subresource: 'status' })
  }
  for (const job of await client.list<KubeObject>('jobs.batch', { allNamespaces: true }))
    if (isTemporary(job)) await client.delete(job, { propagationPolicy: 'Background' })
  await cluster.settled()
}
