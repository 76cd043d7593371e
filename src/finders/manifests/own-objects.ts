/** Lists the objects that an application has in the cluster after its last release. */
import { describeObject, groupKindOf } from '../../faults/verdicts/invariants/cluster-state.js'
import { apiVersionOf } from '../../kubernetes/api/meta/object.js'
import { isHook } from '../../kubernetes/api/meta/release-hooks.js'
import { builtinRegistry } from '../../kubernetes/api/registry.js'
import type { Entry } from './input/entries.js'
import { existsAlready } from './input/gitops.js'
import { objectsOf } from './input/plan.js'
import { isDefinition, kindsDefinedBy, valueAt } from './objects.js'

let builtIn: readonly string[] | undefined

export function ownObjects(entries: readonly Entry[]): string[] {
  builtIn ??= builtinRegistry()
    .kinds()
    .flatMap((one) => (one.namespaced ? [] : groupKindOf({ apiVersion: apiVersionOf(one), kind: one.kind })))
  const definitions = objectsOf(entries).filter((one) => isDefinition(one) && valueAt(one, 'spec', 'scope') === 'Cluster')
  const clusterScoped = new Set([...builtIn, ...definitions.flatMap(kindsDefinedBy).map(groupKindOf)])
  return objectsOf(entries.filter(({ object, manifest }) => !existsAlready(manifest) && !isHook(object)))
    .map((one) => describeObject(clusterScoped.has(groupKindOf(one)) ? { ...one, metadata: { name: one.metadata.name } } : one))
    .sort()
}
