/**
 * The CRDs without their schemas. A controller that reads all CRDs after each change uses these, because a few hundred real CRDs do not fit
 * into the cache of decoded objects, and would be parsed again each time.
 */
import type { KubeObject } from '../../api/meta/object.js'
import type { CustomResourceDefinition } from '../../api/types/apiextensions-v1.js'
import type { Lookup } from '../watch-cache/lookup.js'

export const definitions = { group: 'apiextensions.k8s.io', resource: 'customresourcedefinitions' }

/** The copy has its own strings. In V8 a substring keeps the whole text alive. */
function outlineOf(object: KubeObject): CustomResourceDefinition {
  const { metadata, spec, status } = object as CustomResourceDefinition & KubeObject
  const versions = spec.versions.map(({ name, served, storage }) => ({ name, served, storage }))
  const { group, names, scope } = spec
  return JSON.parse(JSON.stringify({ metadata: { name: metadata.name }, spec: { group, names, scope, versions }, status }))
}

/** Returns a function that lists the current outlines. A listener that subscribes to the CRDs after this call sees them up to date. */
export function followOutlines(lookup: Lookup): () => CustomResourceDefinition[] {
  const outlines = new Map(lookup.list(definitions).map((object) => [object.metadata.name, outlineOf(object)]))
  lookup.subscribe(definitions, ({ type, object }) => {
    if (type === 'DELETED') outlines.delete(object.metadata.name)
    else outlines.set(object.metadata.name, outlineOf(object))
  })
  return () => [...outlines.values()]
}
