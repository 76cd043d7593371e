/** Lists a Pod's init, regular and ephemeral containers, in the order in which upstream visits them. */
import type { Container, EphemeralContainer, PodSpec } from '../../types/core-v1.js'
import type { FieldPath } from '../../validation/field-path.js'

export type AnyContainer = Container | EphemeralContainer

/** Returns each container with its field path. `path` is the path of the spec. */
export function containersOf(spec: PodSpec, path: FieldPath): { readonly container: AnyContainer; readonly path: FieldPath }[] {
  return (['initContainers', 'containers', 'ephemeralContainers'] as const).flatMap((list) =>
    ((spec[list] ?? []) as readonly AnyContainer[]).map((container, i) => ({ container, path: path.child(list).index(i) })),
  )
}

/** Like containersOf(), without paths. */
export function allContainers(spec: PodSpec): AnyContainer[] {
  return [...(spec.initContainers ?? []), ...(spec.containers ?? []), ...(spec.ephemeralContainers ?? [])]
}
