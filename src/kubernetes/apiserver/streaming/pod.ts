/**
 * Resolves the Pod, container and node of a streaming subresource, with upstream's errors (pkg/registry/core/pod/strategy.go LogLocation,
 * streamLocation).
 */
import type { KubeObject } from '../../api/meta/object.js'
import { badRequest, notFound } from '../../api/meta/status.js'
import { isActorPod } from '../../api/pods/actor-pods.js'
import type { Container, PodSpec } from '../../api/types/core-v1.js'
import type { ResourceTarget } from '../pipeline/request.js'
import type { Lookup } from '../watch-cache/lookup.js'

export interface PodLocation {
  readonly namespace: string
  readonly pod: string
  readonly node: string
  readonly object: KubeObject
}

const pods = { group: '', resource: 'pods' }

/** Throws ApiError 404 if the Pod does not exist. */
export async function podOf({ namespace, name }: Pick<ResourceTarget, 'namespace' | 'name'>, lookup: Lookup): Promise<KubeObject> {
  let pod = lookup.get(pods, namespace, name)
  if (!pod) {
    await lookup.refresh()
    pod = lookup.get(pods, namespace, name)
  }
  if (!pod) throw notFound(pods, name)
  return pod
}

/** Validates the requested container name. It defaults to the annotated default container, or else the only one. Throws ApiError 400. */
export function containerOf(pod: KubeObject, requested: string): string {
  const spec = specOf(pod)
  const names = (list: readonly { readonly name: string }[] | undefined): string[] => (list ?? []).map(({ name }) => name)
  const main = names(spec.containers)
  const init = names(spec.initContainers)
  const ephemeral = names(spec.ephemeralContainers)
  const name = pod.metadata.name ?? ''
  if (requested !== '') {
    if ([...main, ...init, ...ephemeral].includes(requested)) return requested
    throw badRequest(`container ${requested} is not valid for pod ${name}`)
  }
  const annotated = pod.metadata.annotations?.['kubectl.kubernetes.io/default-container']
  if (annotated !== undefined && main.includes(annotated)) return annotated
  if (main.length === 1) return main[0] as string
  if (main.length === 0) throw badRequest(`a container name must be specified for pod ${name}`)
  const others = `${init.length > 0 ? ` or one of the init containers: [${init.join(' ')}]` : ''}${ephemeral.length > 0 ? ` or one of the ephemeral containers: [${ephemeral.join(' ')}]` : ''}`
  throw badRequest(`a container name must be specified for pod ${name}, choose one of: [${main.join(' ')}]${others}`)
}

/** Returns undefined if the Pod is not scheduled. */
export function nodeOf(pod: KubeObject): string | undefined {
  return specOf(pod).nodeName || undefined
}

/** Throws ApiError 400 for a pod that stands for an actor. */
export function requireContainers(pod: KubeObject): void {
  if (isActorPod(pod)) throw badRequest(`pod ${pod.metadata.name} stands for a Troupe actor, and has no container to connect to`)
}

/** Throws ApiError 400 if the Pod is not scheduled, or has no real containers. */
export function locate(pod: KubeObject): PodLocation {
  requireContainers(pod)
  const node = nodeOf(pod)
  if (node === undefined) throw badRequest(`pod ${pod.metadata.name} does not have a host assigned`)
  return { namespace: pod.metadata.namespace ?? '', pod: pod.metadata.name ?? '', node, object: pod }
}

export function containersOf(pod: KubeObject): readonly Container[] {
  return specOf(pod).containers ?? []
}

function specOf(pod: KubeObject): PodSpec {
  return (pod.spec ?? {}) as PodSpec
}
