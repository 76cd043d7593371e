/** The ids of findings. Users keep them in files of accepted findings, so their form must not change. */
import type { ManifestObject, ManifestRule } from './types.js'

/** Returns an id such as `rollout-stuck/default/deployment/web`. A cluster-scoped object has `-` for its namespace. */
export const findingId = ({ rule, object }: { readonly rule: ManifestRule; readonly object: ManifestObject }): string =>
  [rule, object.namespace || '-', object.kind.toLowerCase(), object.name].join('/')

export const isFindingId = (text: string): boolean => /^[a-z-]+\/[^/]+\/[^/]+\/./.test(text)

/**
 * Whether an entry in a file of accepted findings matches an id. Troupe 0.3.0 gave a namespace to a cluster-scoped object whose API version
 * is not served, so `refused/default/podsecuritypolicy/a` also matches `refused/-/podsecuritypolicy/a`.
 */
export const accepts = (acceptedId: string, id: string): boolean =>
  acceptedId === id || acceptedId.replace(/^refused\/[^/]+/, 'refused/-') === id
