/** Sums the desired replicas of the controllers that own a set of pods, counting each once (disruption.go getExpectedScale). */

import { rethrowInvariant } from '../../../base/assert.js'
import { CodedError } from '../../../base/errors.js'
import type { Scale } from '../../api/types/autoscaling-v1.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { OwnerReference } from '../../api/types/meta-v1.js'
import type { Client } from '../../client/client.js'
import { type ApiObject, deployments, type ResourceType, replicaSets, resourceType, statefulSets } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import type { ControllerKit } from '../framework/controller.js'
import { controllerOf } from '../framework/ownership.js'
import { resourceOfKind } from '../framework/scale-target.js'

export interface Scales {
  /** The sum of all scales. */
  readonly count: number
  /** Names of the pods without a controller. */
  readonly unmanaged: readonly string[]
}

type Scalable = ApiObject & { spec?: { readonly replicas?: number | undefined } | undefined; status?: unknown }

/** Finds a built-in controller without a request. */
export type CachedOwner = (reference: OwnerReference, namespace: string) => Scalable | undefined

/** Calls `onScaled` when the cache shows an owner's new number of replicas. */
export function watchOwners(kit: ControllerKit, onScaled: (namespace: string) => void): CachedOwner {
  const trim = (owner: Scalable): void => {
    owner.spec = { replicas: owner.spec?.replicas }
    delete owner.status
  }
  const types: readonly ResourceType[] = [deployments, replicaSets, statefulSets]
  const informers = new Map(types.map((type) => [type.kind, kit.watch(type as ResourceType<Scalable>, { trim })]))
  const update = (old: Scalable, owner: Scalable): void => {
    if (old.spec?.replicas !== owner.spec?.replicas) onScaled(owner.metadata.namespace ?? '')
  }
  for (const informer of informers.values()) informer.addHandler({ update })
  return ({ kind, name, uid }, namespace) => {
    const found = informers.get(kind)?.cache.get(`${namespace}/${name}`)
    return found?.metadata.uid === uid ? found : undefined
  }
}

function cachedScale(cached: CachedOwner, reference: OwnerReference, namespace: string): Scalable | undefined {
  const found = cached(reference, namespace)
  const owner = found && reference.kind === replicaSets.kind ? controllerOf(found) : undefined
  return owner?.kind === deployments.kind ? cached(owner, namespace) : found
}

/** Throws CodedError if a controller does not exist or has no scale subresource. */
export async function scalesOf(client: Client, cached: CachedOwner, pods: readonly Pod[]): Promise<Scales> {
  const references = new Map<string, { reference: OwnerReference; pod: Pod }>()
  // The first error is written into the status, so it must not depend on the order of the cache.
  for (const pod of pods.toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))) {
    const reference = controllerOf(pod)
    if (reference && !references.has(reference.uid)) references.set(reference.uid, { reference, pod })
  }
  const scales = new Map<string, number>()
  for (const { reference, pod } of references.values()) {
    const { namespace = '' } = pod.metadata
    const scale = cachedScale(cached, reference, namespace) ?? (await scaleOf(client, reference, namespace))
    if (!scale) throw new CodedError('NoController', `found no controllers for pod ${JSON.stringify(pod.metadata.name)}`)
    scales.set(scale.metadata.uid ?? '', scale.spec?.replicas ?? 0)
  }
  return {
    count: [...scales.values()].reduce((sum, one) => sum + one, 0),
    unmanaged: pods.filter((pod) => !controllerOf(pod)).map(({ metadata }) => metadata.name),
  }
}

/** Returns the scale of a controller, or of the Deployment that owns it. Returns undefined if it no longer exists. */
async function scaleOf(client: Client, reference: OwnerReference, namespace: string): Promise<(Scale & ApiObject) | undefined> {
  const resource = await resourceOfKind(client, reference.apiVersion, reference.kind)
  try {
    if (reference.kind === replicaSets.kind) {
      const owner = controllerOf(await client.get(resource, reference.name, { namespace, metadataOnly: true }))
      if (owner?.kind === deployments.kind) return await scaleOf(client, owner, namespace)
    }
    const scales = resourceType<Scale & ApiObject>(reference.apiVersion, resource.resource, 'Scale')
    const scale = await client.get(scales, reference.name, { namespace, subresource: 'scale' })
    return scale.metadata.uid === reference.uid ? scale : undefined
  } catch (error) {
    if (!isNotFound(error)) throw error
    // Either the object does not exist, or its kind has no scale subresource.
    const existing = await client.get(resource, reference.name, { namespace, metadataOnly: true }).catch(rethrowInvariant)
    const groupResource = resource.group ? `${resource.resource}.${resource.group}` : resource.resource
    if (existing) throw new CodedError('NoScale', `${groupResource} does not implement the scale subresource`)
    return undefined
  }
}
