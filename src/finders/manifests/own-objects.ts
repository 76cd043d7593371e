/** Lists the objects that an application has in the cluster after its last release. */
import { describeObject, groupKindOf } from '../../faults/verdicts/invariants/cluster-state.js'
import { apiVersionOf, type KubeObject } from '../../kubernetes/api/meta/object.js'
import { isHook } from '../../kubernetes/api/meta/release-hooks.js'
import { builtinRegistry } from '../../kubernetes/api/registry.js'
import type { Entry } from './input/entries.js'
import { existsAlready } from './input/gitops.js'
import { objectsOf } from './input/plan.js'
import { isDefinition, kindsDefinedBy, valueAt } from './objects.js'

type Scope = 'cluster' | 'namespace'

let builtIn: ReadonlyMap<string, Scope> | undefined

/** Returns a function that gives the scope of an object's kind, if that is built in or has a CRD among `objects`. */
export function scopesOf(objects: readonly KubeObject[]): (object: KubeObject) => Scope | undefined {
  builtIn ??= new Map(
    builtinRegistry()
      .kinds()
      .map((one) => [groupKindOf({ apiVersion: apiVersionOf(one), kind: one.kind }), one.namespaced ? 'namespace' : 'cluster']),
  )
  const scopes = new Map(builtIn)
  for (const definition of objects.filter(isDefinition))
    for (const kind of kindsDefinedBy(definition))
      scopes.set(groupKindOf(kind), valueAt(definition, 'spec', 'scope') === 'Cluster' ? 'cluster' : 'namespace')
  return (object) => scopes.get(groupKindOf(object))
}

export function ownObjects(entries: readonly Entry[]): string[] {
  const scopeOf = scopesOf(objectsOf(entries))
  return objectsOf(entries.filter(({ object, manifest }) => !existsAlready(manifest) && !isHook(object)))
    .map((one) => describeObject(scopeOf(one) === 'cluster' ? { ...one, metadata: { name: one.metadata.name } } : one))
    .sort()
}
