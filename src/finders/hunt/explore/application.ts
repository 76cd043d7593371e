/** Finds updates that work only if the application in the pods reloads its configuration. API objects cannot show whether it does. */
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { isSame } from '../../../faults/verdicts/invariants/kubernetes/same.js'
import { ofKind } from './pods.js'
import type { Snapshot } from './trial.js'

/** The ConfigMaps that changed under a pod that mounts them and kept running. */
export function configChangedInPlace(before: Snapshot, after: Snapshot): string[] {
  const old = new Map(['Pod', 'ConfigMap'].flatMap((kind) => ofKind(before.objects, kind)).map((one) => [one.metadata.uid, one]))
  const mounted = ofKind(after.objects, 'Pod')
    .filter(({ metadata }) => old.has(metadata.uid))
    .flatMap(({ metadata, spec }) =>
      (spec.volumes ?? []).map(({ configMap }: { configMap?: { name: string } }) => `${metadata.namespace}/${configMap?.name}`),
    )
  return ofKind(after.objects, 'ConfigMap')
    .filter(
      ({ metadata, data }) => mounted.includes(`${metadata.namespace}/${metadata.name}`) && !isSame(data, old.get(metadata.uid)?.['data']),
    )
    .map(describeObject)
}
