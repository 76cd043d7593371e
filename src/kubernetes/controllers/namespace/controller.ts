/**
 * The namespace controller (pkg/controller/namespace) deletes the content of a terminating namespace and then finalizes it. Pods are
 * deleted before everything else, so that NetworkPolicies and Secrets outlive the pods that depend on them (KEP-5080). The namespace is
 * finalized when every discovered resource is empty.
 */

import { assert } from '../../../base/assert.js'
import { messageOf } from '../../../base/errors.js'
import { conditionIs } from '../../api/meta/conditions.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import { ApiError } from '../../api/meta/status.js'
import { parseTime } from '../../api/meta/time.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { Namespace } from '../../api/types/core-v1.js'
import { dueTo, versionOf } from '../../client/causes.js'
import { type DiscoveredResource, discover } from '../../client/discovery.js'
import type { Informer } from '../../client/informer.js'
import { keyOf, namespaces as namespacesResource, pods as podsResource } from '../../client/resources.js'
import { ignoreNotFound, isNotFound } from '../../client/status-error.js'
import { type Controller, type ControllerKit, enqueueSelf, type ReconcileResult } from '../framework/controller.js'
import { namespaceDefinition } from './definition.js'
import { type DeletionResult, deletionConditions } from './reconcile.js'

const finalizer = 'kubernetes'
/** The delay between attempts while content remains. */
const retryMs = 1000

const hasFailed = ({ status }: Namespace): boolean => conditionIs(status?.conditions, 'NamespaceDeletionContentFailure', 'True')

export const namespaceController: Controller = {
  name: namespaceDefinition.name,
  retryMsMax: 60_000,
  workers: 10,
  start(kit) {
    const namespaces = kit.watch(namespacesResource)
    const handler = enqueueSelf<Namespace>(kit.queue)
    // While the deletion keeps failing, this controller's own status writes would cause a retry at once, instead of after retryMs.
    const update = (old: Namespace, namespace: Namespace): void => {
      const isRepeatedFailure = hasFailed(old) && hasFailed(namespace) && semanticallyEqual(old.spec, namespace.spec)
      if (!isRepeatedFailure) handler.update(old, namespace)
    }
    namespaces.addHandler({ ...handler, update })
    return (key, kit) => reconcile(kit, namespaces, key)
  },
}

async function reconcile(kit: ControllerKit, namespaces: Informer<Namespace>, key: string): Promise<ReconcileResult | undefined> {
  const namespace = namespaces.cache.get(key)
  if (!namespace) {
    kit.writes.forget(key)
    return undefined
  }
  if (!namespace.metadata.deletionTimestamp || !namespace.spec?.finalizers?.includes(finalizer)) return undefined
  const deleting = (reason: string): ControllerKit =>
    dueTo(kit, versionOf(namespacesResource, namespace), ['metadata.deletionTimestamp'], reason)
  const result = await deleteContent(deleting('its namespace was being deleted'), namespace)
  const current = namespace.status?.conditions ?? []
  const conditions = deletionConditions(current, result, kit.now())
  let latest = namespace
  if (!semanticallyEqual(current, conditions) || namespace.status?.phase !== 'Terminating') {
    latest = await kit.client.updateStatus(namespacesResource, {
      ...namespace,
      status: { ...namespace.status, phase: 'Terminating', conditions },
    })
    kit.writes.wrote(key, namespaces, latest)
  }
  if (result.hasPods || result.remaining.size + result.deletionErrors.length + result.failures.length > 0)
    return { requeueAfterMs: retryMs, polls: result.awaited }
  assert(result.awaited.length === 0, 'a namespace is finalized only when it is empty')
  await finalize(deleting('its content was gone'), namespaces, latest)
  return undefined
}

/** Deletes the namespace's content once, and counts what remains. */
async function deleteContent(
  kit: ControllerKit,
  terminating: Namespace,
): Promise<DeletionResult & { hasPods: boolean; awaited: DiscoveredResource[] }> {
  assert(terminating.metadata.deletionTimestamp, 'only a namespace that is being deleted is emptied')
  const { client } = kit
  const namespace = terminating.metadata.name
  const { resources, failures } = await discover(client)
  const remaining = new Map<string, number>()
  const awaited: DiscoveredResource[] = []
  const finalizers = new Map<string, number>()
  const deletionErrors: string[] = []
  const content = resources.filter(({ namespaced, verbs }) => namespaced && verbs.includes('delete') && verbs.includes('list'))
  const isPods = ({ group, resource }: DiscoveredResource) => group === '' && resource === 'pods'
  const deleteResource = async (resource: DiscoveredResource) => {
    assert(!awaited.some(isPods), 'pods are gone before anything else is deleted')
    const options = { namespace, propagationPolicy: 'Background' as const }
    try {
      const before = await client.list(resource, { namespace, metadataOnly: true })
      if (before.items.length === 0) return
      const pending = before.items.filter(({ metadata }) => !metadata.deletionTimestamp)
      if (pending.length > 0 && resource.verbs.includes('deletecollection')) await client.deleteCollection(resource, options)
      else for (const { metadata } of pending) await client.delete(resource, metadata.name, options).catch(ignoreNotFound)
      const { items } = pending.length === 0 ? before : await client.list(resource, { namespace, metadataOnly: true })
      if (items.length === 0) return
      awaited.push(resource)
      remaining.set(`${resource.resource}.${resource.group}`, items.length)
      for (const name of items.flatMap(({ metadata }) => metadata.finalizers ?? [])) finalizers.set(name, (finalizers.get(name) ?? 0) + 1)
      const isHeld = items.some(({ metadata }) => metadata.finalizers?.length)
      if (!isHeld && !(isPods(resource) && (await isInGracePeriod(kit, terminating)))) {
        const gvr = `${resource.group}/${resource.version}, Resource=${resource.resource}`
        deletionErrors.push(`unexpected items still remain in namespace: ${namespace} for gvr: ${gvr}`)
      }
    } catch (error) {
      // The resource was removed after discovery, or does not support the verb, so it has no objects to delete.
      if (error instanceof ApiError && (error.status.code === 404 || error.status.code === 405)) return
      if (!(error instanceof ApiError)) throw error
      deletionErrors.push(messageOf(error))
    }
  }
  for (const pods of content.filter(isPods)) await deleteResource(pods)
  // As upstream, the conditions do not count the remaining pods.
  if (remaining.size > 0) return { failures, deletionErrors, remaining: new Map(), finalizers: new Map(), hasPods: true, awaited }
  for (const resource of content) if (!isPods(resource)) await deleteResource(resource)
  return { failures, deletionErrors, remaining, finalizers, hasPods: false, awaited }
}

/** Reports whether the longest grace period of the namespace's running pods, counted from its deletion, has yet to end. */
async function isInGracePeriod({ client, now }: ControllerKit, { metadata }: Namespace): Promise<boolean> {
  const { items } = await client.list(podsResource, { namespace: metadata.name })
  const elapsedMs = now() - (parseTime(metadata.deletionTimestamp) ?? 0)
  return items.some((pod) => !isPodTerminal(pod) && Number(pod.spec?.terminationGracePeriodSeconds ?? 0) * 1000 > elapsedMs)
}

async function finalize({ client, writes }: ControllerKit, namespaces: Informer<Namespace>, namespace: Namespace): Promise<void> {
  const finalizers = [...new Set(namespace.spec?.finalizers)].filter((one) => one !== finalizer).sort()
  try {
    writes.wrote(
      keyOf(namespace),
      namespaces,
      await client.update(namespacesResource, { ...namespace, spec: { ...namespace.spec, finalizers } }, { subresource: 'finalize' }),
    )
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
}
