/**
 * Describes an outside resource, such as a bucket that a hunt's --check command lists, as a set of weighted facts (features). With those,
 * the resources of two runs can be paired whatever their order and their ids.
 */

import { grouped } from '../../../base/lists.js'
import { isCustom } from '../../../faults/verdicts/custom-resources.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { maskGenerated } from '../../../faults/verdicts/invariants/kubernetes/generated-values.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { type Features, tieBreak } from '../pairing.js'
import { scalarsOf } from '../scalars.js'
import type { Written } from '../workload-values.js'
import { idPathsOf, isIdPath, labelOf } from './identity.js'
import { keyPath, type Resource, withDescendants } from './listing.js'

/**
 * The weight of each kind of feature. Equal ids only break a tie, because a service with sequential ids can give the same id to another
 * resource after a fault.
 */
const weights = { name: 3, field: 1, nested: 0.5, mention: 0.1, id: tieBreak }
const looksCounted = (text: string): boolean => /^(id=)?[a-z]*[-_]?\d+$/i.test(text)

/** Returns the values in which an operator may have recorded an id: the status, data and annotations of custom resources and ConfigMaps. */
export function recordsOf(objects: readonly KubeObject[]): Written[] {
  return objects
    .filter((object) => object.metadata.uid && (isCustom(object) || object.kind === 'ConfigMap'))
    .flatMap((object) =>
      scalarsOf({ status: object['status'], data: object['data'], annotations: object.metadata.annotations }).map(({ path, value }) => ({
        object: describeObject(object),
        path,
        text: String(value),
      })),
    )
}

/**
 * Returns a function that computes a resource's features. `resources` and `objects` are the outside resources and the Kubernetes objects of
 * one state.
 */
export function createDescriber(resources: readonly Resource[], objects: readonly KubeObject[]): (resource: Resource) => Features {
  const owners = new Map(objects.map((object) => [object.metadata.uid, describeObject(object)]))
  const places = grouped(recordsOf(objects), ({ text }) => text)
  const all = withDescendants(resources)
  const ownIdOf = (resource: Resource): string => labelOf(resource, undefined).replace(/ .*/, '')
  const byId = grouped(all, ownIdOf)
  const referencesOf = (user: Resource) =>
    [...user.fields]
      .filter(([path]) => isIdPath(path) && path !== idPathsOf(user)[0])
      .flatMap(([path, value]) => [value].flat().map((id) => ({ user, path, id: String(id) })))
  const uses = grouped(all.flatMap(referencesOf), ({ id }) => id)

  function ownFeatures(resource: Resource): [string, number][] {
    return [...resource.fields].flatMap(([path, value]) =>
      [value].flat().flatMap((item): [string, number][] => {
        const text = String(item)
        const isId = isIdPath(path)
          ? /\d/.test(text)
          : (path === keyPath || text === ownIdOf(resource)) && looksCounted(text) && !/name$/i.test(path)
        if (isId) return [[`${path}=${text}`, weights.id]]
        const words = (owners.get(text) ?? maskGenerated(text)).match(/[\p{L}\p{N}]+/gu) ?? ['']
        const weight = /name$/i.test(path) || path === keyPath ? weights.name : weights.field
        return [...words.map((word): [string, number] => [`${path}~${word}`, weight / words.length]), [`${path}=${text}`, weights.id]]
      }),
    )
  }

  return (resource) => {
    const features = new Map(ownFeatures(resource))
    const addNested = (prefix: string, other: Resource): void => {
      for (const [key, weight] of ownFeatures(other)) features.set(`${prefix}>${key}`, weight * weights.nested)
    }
    for (const child of withDescendants(resource.children)) addNested(child.list, child)
    // Of two equal resources, the one that an object records or another resource refers to is the one in use.
    for (const { object, path } of places.get(ownIdOf(resource)) ?? []) features.set(`${object}: ${path}`, weights.mention)
    for (const { path, id } of referencesOf(resource)) for (const target of byId.get(id) ?? []) addNested(path, target)
    for (const { user } of uses.get(ownIdOf(resource)) ?? []) features.set(`used by ${user.list}`, weights.mention)
    return features
  }
}
