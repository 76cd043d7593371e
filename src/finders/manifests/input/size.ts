/** Counts the objects, pods and nodes of an input, and refuses one that is too large to simulate. */

import { CodedError } from '../../../base/errors.js'
import { grouped } from '../../../base/lists.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { hookAnnotations, isHook } from '../../../kubernetes/api/meta/release-hooks.js'
import type { ObjectCounter } from '../../../kubernetes/client/manifest-skim.js'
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
  throw new CodedError('InvalidManifest', `Cannot check the manifests: ${problem}`)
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

const jobSize = { completions: {}, parallelism: {} }

/**
 * Checks the size of one release from a quick scan, before its manifests are fully parsed. The scan can miss objects and pods, so prepare()
 * checks the size again.
 */
export class ReleaseSize implements ObjectCounter {
  /** The fields that the scan must read. They decide whether entriesOf() keeps an object, and how many pods the object has. */
  readonly fields = {
    metadata: {
      ...{ namespace: {}, uid: {}, resourceVersion: {}, deletionTimestamp: {} },
      ownerReferences: { kind: {}, name: {} },
      labels: { 'pod-template-hash': {} },
      annotations: Object.fromEntries([...hookAnnotations, 'kubernetes.io/config.mirror'].map((key) => [key, {}])),
    },
    spec: { replicas: {}, ...jobSize, jobTemplate: { spec: jobSize }, minReplicas: {}, scaleTargetRef: { kind: {}, name: {} } },
    status: { phase: {}, completionTime: {} },
    sops: {},
  }
  readonly #objects: KubeObject[] = []
  #isExact = true

  /** Adds scanned objects. `isExact` is false if the scan may have missed objects or fields. Throws 'InvalidManifest' for too many. */
  add(objects: readonly KubeObject[], isExact: boolean): void {
    this.checkRoomFor(objects.length)
    this.#objects.push(...objects)
    this.#isExact &&= isExact
  }

  checkRoomFor(count: number): void {
    checkSize('objects', this.#objects.length + count)
  }

  /** Call it after the last add(), because a later object can replace or own an earlier one. Throws 'InvalidManifest'. */
  checkPodsAndNodes(namespace: string, event: ReleaseEvent): void {
    // The check may skip a workload that has a Flux variable or is encrypted with SOPS, and its pods must not count towards the limit. So
    // nothing is counted if the input uses Flux, and encrypted objects are left out.
    if (!this.#isExact || this.#objects.some(isFluxObject)) return
    const manifests = this.#objects.filter((object) => !object['sops']).map((object) => ({ object, locate: () => ({ file: '' }) }))
    const entries = lastOfEach(entriesOf(manifests, namespace, event, new Assumptions()))
    const objects = objectsOf(entries).filter((object) => !isHook(object))
    const nodes = event === 'install' ? objects.filter((object) => isKind(object, 'Node')).length : 0
    checkSize('pods', podsIn(objects, podCounter(objects, nodes || 1)))
    checkSize('nodes', nodes)
  }
}
