/** Conformance checks shared by several workload kinds: status, scale, collections by label, and Pod adoption and release. */
import type t from 'tap'
import type { Scale } from '../../../src/kubernetes/api/types/autoscaling-v1.js'
import type { Pod } from '../../../src/kubernetes/api/types/core-v1.js'
import type { ApiObject, ResourceType } from '../../../src/kubernetes/client/resources.js'
import { pods, resourceType } from '../../../src/kubernetes/client/resources.js'
import type { WorkloadHarness } from '../../support/workload-harness.js'

/** The subset of tap's assertions that these checks use. */
export type Assert = Pick<typeof t, 'ok' | 'equal' | 'match' | 'same'>

export const namespace = 'default'

interface WithStatus extends ApiObject {
  status?:
    | { conditions?: { type: string; status: string; reason?: string | undefined; message?: string | undefined }[] | undefined }
    | undefined
}

/** Builds a Pod template with these labels and one container. */
export const template = (labels: Record<string, string>, image = 'httpd:2.4.38') => ({
  metadata: { labels },
  spec: { containers: [{ name: 'webserver', image }] },
})

export async function podsOf({ client }: WorkloadHarness, labelSelector: string): Promise<Pod[]> {
  const { items } = await client.list(pods, { namespace, labelSelector })
  return items.sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
}

export const isReady = ({ status }: Pod): boolean =>
  status?.phase === 'Running' && (status.conditions ?? []).some(({ type, status: is }) => type === 'Ready' && is === 'True')

/** Waits until exactly `count` Pods match the selector, all ready and none terminating. */
export async function podsReady(workload: WorkloadHarness, labelSelector: string, count: number): Promise<Pod[]> {
  let found: Pod[] = []
  await workload.until(`${count} pods of ${labelSelector} are ready`, async () => {
    found = await podsOf(workload, labelSelector)
    return found.length === count && found.every((pod) => isReady(pod) && !pod.metadata.deletionTimestamp)
  })
  return found
}

/** Updates and patches the status subresource, and checks that the next read returns each change. */
export async function checkStatus<T extends WithStatus>(
  t: Assert,
  { client }: WorkloadHarness,
  resource: ResourceType<T>,
  name: string,
): Promise<void> {
  const read = () => client.get(resource, name, { namespace, subresource: 'status' })
  const has = ({ status }: T, type: string) => (status?.conditions ?? []).some((one) => one.type === type)
  const condition = { type: 'StatusUpdate', status: 'True', reason: 'E2E', message: 'Set from e2e test' }
  const updated = await writeStatus(client, resource, name, (status) => ({
    ...status,
    conditions: [...(status.conditions ?? []), condition],
  }))
  t.ok(has(updated, 'StatusUpdate'), 'the update response has the condition')
  t.ok(has(await read(), 'StatusUpdate'), 'a read returns the updated condition')
  const patch = {
    metadata: { annotations: { patchedstatus: 'true' } },
    status: { conditions: [{ type: 'StatusPatched', status: 'True' }] },
  }
  t.ok(
    has(await client.patch(resource, name, 'merge', patch, { namespace, subresource: 'status' }), 'StatusPatched'),
    'the patch response has the condition',
  )
  t.ok(has(await client.get(resource, name, { namespace }), 'StatusPatched'), 'a read returns the patched condition')
}

/** Updates an object's status. Makes up to 10 attempts, because another writer can cause a conflict. */
async function writeStatus<T extends WithStatus>(
  client: WorkloadHarness['client'],
  resource: ResourceType<T>,
  name: string,
  change: (status: NonNullable<WithStatus['status']>) => object,
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    const found = await client.get(resource, name, { namespace })
    try {
      return await client.updateStatus(resource, { ...found, status: change(found.status ?? {}) })
    } catch (error) {
      if (attempt === 10) throw error
    }
  }
}

/** Reads, updates and patches the scale subresource, and checks that `spec.replicas` of the object changes with it. */
export async function checkScale(t: Assert, { client }: WorkloadHarness, resource: ResourceType, name: string, size = 1): Promise<void> {
  const scales = resourceType<Scale & ApiObject>(
    `${resource.group ? `${resource.group}/` : ''}${resource.version}`,
    resource.resource,
    'Scale',
  )
  const options = { namespace, subresource: 'scale' }
  const replicas = async () => ((await client.get(resource, name, { namespace })) as { spec?: { replicas?: number } }).spec?.replicas
  const scale = await client.get(scales, name, options)
  t.match(scale, { kind: 'Scale', spec: { replicas: size }, status: { replicas: size } })
  const { resourceVersion: _, ...metadata } = scale.metadata
  const updated = await client.update(scales, { ...scale, metadata, spec: { replicas: size + 1 } }, options)
  t.equal(updated.spec?.replicas, size + 1, 'the update response has the new scale')
  t.equal(await replicas(), size + 1, 'the update changes spec.replicas')
  await client.patch(scales, name, 'merge', { spec: { replicas: size + 3 } }, options)
  t.equal(await replicas(), size + 3, 'the patch changes spec.replicas')
}

/** Lists the matching objects across all namespaces, then deletes them as a collection. */
export async function checkCollection(
  t: Assert,
  workload: WorkloadHarness,
  resource: ResourceType,
  labelSelector: string,
  count: number,
): Promise<void> {
  const { client, until } = workload
  t.equal((await client.list(resource, { labelSelector })).items.length, count, 'the objects are listed across namespaces')
  // Background propagation: a kind that orphans its dependents by default would otherwise wait for the garbage collector.
  await client.deleteCollection(resource, { namespace, labelSelector, gracePeriodSeconds: 1, propagationPolicy: 'Background' })
  await until('the collection is gone', async () => (await client.list(resource, { labelSelector })).items.length === 0)
  t.ok(true, 'the collection is deleted')
}

/** Checks that a new controller adopts an existing Pod that matches its selector. */
export async function checkAdoption(
  t: Assert,
  workload: WorkloadHarness,
  labels: Record<string, string>,
  create: () => Promise<ApiObject>,
): Promise<void> {
  const { client, until } = workload
  const orphan = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'orphan', namespace, labels }, spec: template(labels).spec }
  await client.create(pods, orphan)
  const owner = await create()
  await until('the pod is adopted', async () => {
    const { metadata } = await client.get(pods, 'orphan', { namespace })
    return metadata.ownerReferences?.some(({ uid, controller }) => uid === owner.metadata.uid && controller === true) ?? false
  })
  t.ok(true, 'the Pod is adopted')
}

/** Checks that a Pod whose labels no longer match is released and replaced. */
export async function checkRelease(t: Assert, workload: WorkloadHarness, labels: Record<string, string>): Promise<void> {
  const { client, until } = workload
  const [[key, value] = ['', '']] = Object.entries(labels)
  const [one] = await podsReady(workload, `${key}=${value}`, 1)
  const name = one?.metadata.name ?? ''
  await client.patch(pods, name, 'merge', { metadata: { labels: { [key]: 'not-matching' } } }, { namespace })
  await until('the pod is released', async () => !(await client.get(pods, name, { namespace })).metadata.ownerReferences?.length)
  t.equal((await podsReady(workload, `${key}=${value}`, 1)).length, 1, 'the Pod is released and replaced')
}
