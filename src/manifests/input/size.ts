/** Counts the objects, pods and nodes of an input, and refuses one that is too large to simulate. */

import type { KubeObject } from '../../api/meta/object.js'
import { hookAnnotations, isHook } from '../../api/meta/release-hooks.js'
import { CodedError } from '../../base/errors.js'
import { grouped } from '../../base/lists.js'
import type { ObjectCounter } from '../../client/manifest-skim.js'
import { isBatch, isKind, isWorkload, numberAt, replicasOf, scales, valueAt } from '../objects.js'
import { sizeLimits } from '../rehearsal-spec.js'
import { Assumptions } from './assumptions.js'
import { entriesOf, lastOfEach, type ReleaseEvent } from './entries.js'
import { isFluxObject } from './gitops.js'
import { objectsOf } from './plan.js'

/** The number of pods that a workload runs. */
export type PodsOf = (workload: KubeObject) => number

/** Throws 'InvalidManifest'. */
export function checkSize(what: keyof typeof sizeLimits, size: number): void {
  if (size <= sizeLimits[what]) return
  const problem = `they have at least ${size} ${what}, and the limit is ${sizeLimits[what]}. Check a part of them at a time`
  throw new CodedError('InvalidManifest', `Cannot check the manifests: ${problem}`)
}

/** For the workloads among `objects`, in a cluster with this many nodes. An autoscaler raises a workload to its `minReplicas`. */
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

/** Checks the size of one release before its manifests are parsed. It can count too little, so prepare() checks the size again. */
export class ReleaseSize implements ObjectCounter {
  /** All that decides whether entriesOf() keeps an object, and how many pods it has. */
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

  /** Throws 'InvalidManifest' for too many objects. */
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
    // With Flux, any workload can have a variable for which the check leaves it out. So can one that SOPS has encrypted.
    if (!this.#isExact || this.#objects.some(isFluxObject)) return
    const manifests = this.#objects.filter((object) => !object['sops']).map((object) => ({ object, locate: () => ({ file: '' }) }))
    const entries = lastOfEach(entriesOf(manifests, namespace, event, new Assumptions()))
    const objects = objectsOf(entries).filter((object) => !isHook(object))
    const nodes = event === 'install' ? objects.filter((object) => isKind(object, 'Node')).length : 0
    checkSize('pods', podsIn(objects, podCounter(objects, nodes || 1)))
    checkSize('nodes', nodes)
  }
}
