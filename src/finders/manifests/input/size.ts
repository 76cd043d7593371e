/** Counts the objects, pods and nodes of an input, and refuses one that is too large to simulate. */

import { grouped } from '../../../base/lists.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { isHook } from '../../../kubernetes/api/meta/release-hooks.js'
import { OversizedManifestError } from '../../../kubernetes/client/manifest-objects.js'
import { isBatch, isKind, isWorkload, numberAt, replicasOf, scales, valueAt } from '../objects.js'
import { sizeLimits } from '../rehearsal-spec.js'
import { Assumptions } from './assumptions.js'
import { entriesOf, lastOfEach, type ReleaseEvent } from './entries.js'
import { isFluxObject } from './gitops.js'
import { objectsOf } from './plan.js'

/** The number of pods that a workload runs. */
export type PodsOf = (workload: KubeObject) => number

/** Throws 'InvalidManifest' if `size` exceeds the limit for `what`. */
export function checkSize(what: keyof typeof sizeLimits, size: number): void {
  if (size <= sizeLimits[what]) return
  const problem = `they have at least ${size} ${what}, and the limit is ${sizeLimits[what]}. Check a part of them at a time`
  throw new OversizedManifestError(`Cannot check the manifests: ${problem}`)
}

/**
 * Returns a function that counts the pods of a workload among `objects`, in a cluster with `nodes` nodes. A workload with an autoscaler has
 * at least `minReplicas` pods.
 */
export function podCounter(objects: readonly KubeObject[], nodes: number): PodsOf {
  const autoscalers = grouped(objects, (one) => `${one.metadata.namespace}/${valueAt(one, 'spec', 'scaleTargetRef', 'name')}`)
  return (workload) => {
    if (isKind(workload, 'apps/DaemonSet')) return nodes
    const job = valueAt(workload, 'spec', 'jobTemplate') ?? workload
    if (isBatch(workload)) return numberAt(job, 'spec', 'completions') ?? numberAt(job, 'spec', 'parallelism') ?? 1
    const autoscaler = autoscalers.get(`${workload.metadata.namespace}/${workload.metadata.name}`)?.find((one) => scales(one, workload))
    return Math.max(replicasOf(workload), numberAt(autoscaler, 'spec', 'minReplicas') ?? 0)
  }
}

export const podsIn = (objects: readonly KubeObject[], podsOf: PodsOf): number =>
  objects.filter(isWorkload).reduce((sum, workload) => sum + podsOf(workload), 0)

export const checkObjectCount = (found: number): void => checkSize('objects', found)

/**
 * Checks the objects of a release before Helm installs them, which is slow for thousands. It may count too few pods, so prepare() checks
 * again. Throws 'InvalidManifest'.
 */
export function checkPodsAndNodes(all: readonly KubeObject[], namespace: string, event: ReleaseEvent): void {
  // The check may skip a workload that has a Flux variable or is encrypted with SOPS, and its pods must not count towards the limit. So
  // nothing is counted if the input uses Flux, and encrypted objects are left out.
  if (all.some(isFluxObject)) return
  const manifests = all.filter((object) => !object['sops']).map((object) => ({ object, locate: () => ({ file: '' }) }))
  const entries = lastOfEach(entriesOf(manifests, namespace, event, new Assumptions()))
  const objects = objectsOf(entries).filter((object) => !isHook(object))
  const nodes = event === 'install' ? objects.filter((object) => isKind(object, 'Node')).length : 0
  checkSize('pods', podsIn(objects, podCounter(objects, nodes || 1)))
  checkSize('nodes', nodes)
}
