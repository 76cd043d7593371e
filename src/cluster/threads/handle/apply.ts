/** cluster.apply() and cluster.delete(). */

import { CodedError } from '../../../base/errors.js'
import { isRecord } from '../../../base/records.js'
import { ApiError } from '../../../kubernetes/api/meta/status.js'
import { inApplyOrder } from '../../../kubernetes/client/apply-order.js'
import { serviceAccounts } from '../../../kubernetes/client/resources.js'
import type { ManifestSource } from '../../config/manifest-source.js'
import { create, type DeleteOptions } from './client.js'
import { type Connection, unlessMissing } from './connection.js'
import { readManifests } from './drivers/manifests.js'
import type { Unstructured } from './kinds.js'
import type { CallOptions, WriteOptions } from './options.js'
import { nameOf, type Target } from './resource-mapper.js'
import { explainTimeout, watchUntil } from './wait.js'
import { hasCondition } from './wait-condition.js'

export interface ApplyOptions extends WriteOptions {
  /** Takes over other managers' fields. Default true. With false, they reject with 'Conflict'. */
  readonly force?: boolean
}

export interface DeleteManifestOptions extends DeleteOptions {
  /** Whether to wait until the objects are gone. Default true. */
  readonly wait?: boolean
}

/** Reads manifests under the call's timeout and signal, because building a kustomization can take long. Their errors keep their text. */
export async function readWithin(connection: Connection, source: ManifestSource, options: CallOptions): Promise<Unstructured[]> {
  const read = (signal: AbortSignal) => connection.outside(() => Promise.allSettled([readManifests(source, signal)]))
  const [result] = await connection.call('read the manifests', options, read)
  if (result.status === 'rejected') throw result.reason
  return result.value
}

/** Returns the stored objects in the order given. `hasAccounts`: whether new namespaces get a default ServiceAccount. */
export function applyObjects(
  connection: Connection,
  objects: readonly Unstructured[],
  options: ApplyOptions,
  hasAccounts: boolean,
): Promise<Unstructured[]> {
  let current = 'the manifests'
  return connection.call(
    () => `apply ${current}`,
    options,
    async (signal) => {
      const applied: Unstructured[] = []
      for (const [i, object] of inApplyOrder(objects)) {
        current = nameOf(object)
        const stored = await (object.metadata.name ? applyObject : create)(connection, object, options, signal)
        applied[i] = stored
        if (options.dryRun) continue
        if (hasAccounts && stored.apiVersion === 'v1' && stored.kind === 'Namespace' && !stored.metadata.deletionTimestamp)
          await watchUntil(connection, { resource: serviceAccounts, namespace: stored.metadata.name, name: 'default' }, signal, Boolean)
      }
      return applied
    },
  )
}

async function applyObject(
  connection: Connection,
  object: Unstructured,
  options: ApplyOptions,
  signal: AbortSignal,
): Promise<Unstructured> {
  const target = await connection.mapper.target(object, options.namespace, signal)
  // An object that was read from a cluster can be applied as it is.
  const { managedFields: _fields, resourceVersion: _version, uid: _uid, ...metadata } = object.metadata
  const { fieldManager, force, dryRun = false } = options
  const request = { namespace: target.namespace, fieldManager: fieldManager ?? 'troupe', force: force ?? true, dryRun, signal }
  const client = connection.clientFor(options)
  const send = (body: Unstructured): Promise<Unstructured> => client.apply(target.resource, { ...body, metadata }, request)
  const stored = await send(object).catch((error: unknown) => {
    // Templates leave fields empty. A plain `kubectl apply` prunes them from a custom resource, but a server-side one is refused.
    const paths = refusedNulls(error)
    if (paths.size === 0) throw error
    return send(withoutNulls(object, paths) as Unstructured)
  })
  if (object.kind !== 'CustomResourceDefinition' || dryRun) return stored
  const established = await watchUntil(connection, target, signal, (crd) => {
    if (!hasCondition(crd, 'NamesAccepted', 'False')) return hasCondition(crd, 'Established')
    throw new CodedError('Conflict', crd?.status.conditions.find(({ type }: { type: string }) => type === 'NamesAccepted').message)
  })
  connection.mapper.invalidate()
  return established ?? stored
}

function refusedNulls(error: unknown): Set<string> {
  const causes = (error instanceof ApiError && error.status.details?.causes) || []
  return new Set(causes.flatMap(({ field, message }) => (field && message?.startsWith('Invalid value: "null"') ? `.${field}` : [])))
}

function withoutNulls(value: unknown, paths: ReadonlySet<string>, path = ''): unknown {
  if (Array.isArray(value)) return value.map((item, i) => withoutNulls(item, paths, `${path}[${i}]`))
  if (!isRecord(value) || typeof value['toJSON'] === 'function') return value
  const kept = Object.entries(value).filter(([name, inner]) => inner !== null || !paths.has(`${path}.${name}`))
  return Object.fromEntries(kept.map(([name, inner]) => [name, withoutNulls(inner, paths, `${path}.${name}`)]))
}

/** Objects that do not exist are skipped. */
export async function deleteObjects(
  connection: Connection,
  objects: readonly Unstructured[],
  options: DeleteManifestOptions,
): Promise<void> {
  const { mapper } = connection
  const client = connection.clientFor(options)
  const { wait = true, timeoutMs: _, ...request } = options
  let current: Unstructured | undefined
  const work = async (signal: AbortSignal): Promise<void> => {
    const deleted: { target: Target; uid: string | undefined }[] = []
    for (const [, object] of inApplyOrder(objects).reverse()) {
      current = object
      const target = await mapper.target(object, options.namespace, signal).catch(unlessMissing)
      if (!target) continue
      const { resource, name, namespace } = target
      const response = await client
        .delete(resource, name, { ...request, propagationPolicy: request.propagationPolicy ?? 'Background', namespace, signal })
        .catch(unlessMissing)
      if (wait && !request.dryRun && response && response.kind !== 'Status')
        deleted.push({ target, uid: (response as Unstructured).metadata.uid })
    }
    for (const { target, uid } of deleted)
      await watchUntil(connection, target, signal, (object) => {
        current = object ?? current
        return object?.metadata.uid !== uid
      }).catch(unlessMissing)
  }
  await connection
    .call(() => `delete ${current ? nameOf(current) : 'the manifests'}`, options, work)
    .catch(async (error: unknown) => {
      throw await explainTimeout(connection, error, current)
    })
}
