/** Reads the sample: the user's example of a resource, from which hunt generates its workload and the changes of --explore. */

import { CodedError } from '../../../base/errors.js'
import type { ManifestSource } from '../../../cluster/config/manifest-source.js'
import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import { isCustom } from '../../../faults/verdicts/custom-resources.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { ObjectCounter } from '../../../kubernetes/client/object-counter.js'
import { invalidOption } from '../options.js'
import type { Files } from '../ports.js'
import { edited } from './edits.js'

export interface Sample {
  /** The resource, and the objects that it needs. */
  readonly objects: readonly Unstructured[]
}

const objectsMax = 100
const invalid = (problem: string): CodedError => new CodedError('InvalidWorkload', `Cannot use the sample: ${problem}`)

/** Stops parsing when it has found too many objects. */
export function readSampleObjects(source: ManifestSource, files: Files): Promise<Unstructured[]> {
  const counter = new ObjectCounter((found) => {
    if (found > objectsMax) throw invalid(`expected 1 to ${objectsMax} objects, found ${found} or more`)
  })
  return files.readManifests(source, undefined, counter)
}

export async function readSample(source: ManifestSource, files: Files): Promise<Sample> {
  const objects = await readSampleObjects(source, files)
  if (objects.length === 0 || objects.length > objectsMax) throw invalid(`expected 1 to ${objectsMax} objects, found ${objects.length}`)
  const ids = new Set<string>()
  for (const object of objects) {
    if (!object.metadata.name) throw invalid(`a ${object.kind} has no metadata.name`)
    if (object.kind === 'CustomResourceDefinition') throw invalid(`${describeObject(object)} belongs in --manifests`)
    if (ids.has(describeObject(object))) throw invalid(`${describeObject(object)} appears twice`)
    ids.add(describeObject(object))
  }
  return { objects: objects.map(withoutServerFields) }
}

/** Throws 'InvalidOption' for a sample of built-in kinds. Most of their fields rightly have no effect on an operator. */
export function checkExplorable({ objects }: Sample): void {
  if (!objects.some(isCustom))
    throw invalidOption(`--explore needs a custom resource, and the sample's ${objects.at(-1)?.kind} is built in. Leave out --explore`)
}

/** Removes what the API server has assigned, so that the output of `kubectl get -o yaml` is a valid sample. */
function withoutServerFields({ status: _, ...object }: Unstructured): Unstructured {
  const assigned = ['uid', 'resourceVersion', 'generation', 'creationTimestamp', 'managedFields']
  return edited(
    object as Unstructured,
    assigned.map((key) => ({ path: ['metadata', key] })),
  )
}
