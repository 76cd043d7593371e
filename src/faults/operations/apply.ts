/** Applies manifests in a plan, as an upgrade does. */
import { apiVersionOf, type KubeObject } from '../../kubernetes/api/meta/object.js'
import { inApplyOrder } from '../../kubernetes/client/apply-order.js'
import { discover } from '../../kubernetes/client/discovery.js'
import { type ApiObject, type ResourceType, serviceAccounts } from '../../kubernetes/client/resources.js'
import { ignoreNotFound } from '../../kubernetes/client/status-error.js'
import type { OperationOf } from '../types/operations.js'
import { describeObject } from '../verdicts/invariants/cluster-state.js'
import { isSame } from '../verdicts/invariants/kubernetes/same.js'
import { OperationFailure, type OperationRun } from './operation-run.js'
import { awaitRollout, workloadTypes } from './rollout.js'

const isTypeOf = (object: KubeObject) => (type: ResourceType) => type.kind === object.kind && apiVersionOf(type) === object.apiVersion

/** What an apply can change. */
function contentOf({ metadata: { labels, annotations }, ...rest }: ApiObject): object {
  return { ...rest, status: null, labels, annotations }
}

export async function apply(run: OperationRun, operation: OperationOf<'apply'>): Promise<void> {
  // checkPlan() has refused a path.
  const objects = inApplyOrder(operation.manifests as readonly KubeObject[]).map(([, object]) => object)
  const namespaceOf = ({ metadata }: KubeObject): string => metadata.namespace ?? operation.namespace ?? 'default'
  const addsTypes = objects.some(({ kind }) => kind === 'CustomResourceDefinition')
  let served: readonly ResourceType[] = []
  run.context.onBegin(objects.map(describeObject))
  for (const object of objects) {
    await run.until(async () => {
      if (!served.some(isTypeOf(object))) served = (await discover(run.client)).allVersions
      if (served.some(isTypeOf(object))) return undefined
      const problem = `the server has no kind "${object.kind}" in version "${object.apiVersion}"`
      if (addsTypes) return problem
      throw new OperationFailure('was refused', problem)
    })
    const type = served.find(isTypeOf(object)) as ResourceType
    await applyObject(run, type, object, type.namespaced ? namespaceOf(object) : '')
  }
  for (const object of objects) {
    const type = workloadTypes.find(isTypeOf(object))
    if (type) await awaitRollout(run, { type, namespace: namespaceOf(object), name: object.metadata.name })
  }
}

async function applyObject(run: OperationRun, type: ResourceType, object: KubeObject, namespace: string): Promise<void> {
  const { client } = run
  const { managedFields: _fields, resourceVersion: _version, uid: _uid, ...metadata } = object.metadata
  const before = await run.request((options) => client.get(type, metadata.name, { ...options, namespace }).catch(ignoreNotFound))
  // cluster.apply() has the same field manager, so a field that the new manifest lacks is removed.
  const manager = { namespace, fieldManager: 'troupe', force: true }
  const after = await run.request((options) => client.apply(type, { ...object, metadata }, { ...options, ...manager }))
  if (!before || !isSame(contentOf(before), contentOf(after))) run.hit()
  if (object.kind === 'Namespace')
    await run.until(async (options) => {
      const account = await client.get(serviceAccounts, 'default', { ...options, namespace: metadata.name }).catch(ignoreNotFound)
      return account ? undefined : `the namespace ${metadata.name} has no default ServiceAccount`
    })
}
