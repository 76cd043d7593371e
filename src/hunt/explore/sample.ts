/** Reads a sample object, and makes a workload from it. */
import { CodedError } from '../../base/errors.js'
import { describeObject } from '../../chaos/invariants/cluster-state.js'
import type { Unstructured } from '../../cluster/handle/kinds.js'
import type { ManifestSource } from '../../cluster/handle/options.js'
import type { Cluster } from '../../cluster/types.js'
import type { Files } from '../ports.js'
import type { Step, Workload } from '../workload.js'
import { fieldsOf, safeEdits } from './changes.js'
import { describeEdit, type Edit, edited, mergePatchOf, overlap } from './edits.js'
import { findSubject, type Subject } from './subject.js'

export interface Sample {
  /** A custom resource, and the objects that it needs. */
  readonly objects: readonly Unstructured[]
}

const objectsMax = 100
const changesMax = 2
const dryRunsMax = 30
const invalid = (problem: string): CodedError => new CodedError('InvalidWorkload', `Cannot use the sample: ${problem}`)

export async function readSample(source: ManifestSource, files: Files): Promise<Sample> {
  const objects = await files.readManifests(source)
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

/** The output of `kubectl get -o yaml` is a valid sample. */
function withoutServerFields({ status: _, ...object }: Unstructured): Unstructured {
  const assigned = ['uid', 'resourceVersion', 'generation', 'creationTimestamp', 'managedFields']
  return edited(
    object as Unstructured,
    assigned.map((key) => ({ path: ['metadata', key] })),
  )
}

/** Create, change, delete, create again. The same sample and CRD always give the same steps. */
export async function sampleWorkload({ objects }: Sample, cluster: Cluster): Promise<Workload> {
  const subject = await findSubject(objects, cluster)
  const { object, ref } = subject
  const names = [object.metadata.name]
  const changes: Step[] = []
  let current = object
  for (const edit of await safeChanges(subject, cluster)) {
    const patch = mergePatchOf(current, edited(current, [edit]))
    current = edited(current, [edit])
    changes.push({
      description: `patch ${ref}: ${describeEdit(edit)}`,
      names,
      run: (one, options) => one.client.patch(object, patch, options),
    })
  }
  const create: Step = {
    description: `apply ${ref}`,
    names: objects.map(({ metadata }) => metadata.name),
    run: (one, options) => one.apply(objects, options),
  }
  return {
    steps: [create, ...changes, { description: `delete ${ref}`, names, run: (one, options) => one.delete(object, options) }, { ...create }],
    waitsForPods: true,
  }
}

/** Valid together, and each to another field. */
export async function safeChanges({ object, root, admit }: Subject, cluster: Cluster): Promise<Edit[]> {
  const chosen: Edit[] = []
  for (const edit of safeEdits(fieldsOf(root), cluster.runtime.name === 'sim').slice(0, dryRunsMax)) {
    if (chosen.length === changesMax) break
    if (!chosen.some((one) => overlap(one, edit)) && (await admit(edited(object, [...chosen, edit])))) chosen.push(edit)
  }
  return chosen.length > 0 ? chosen : [{ path: ['metadata', 'labels', 'example.com/explored'], value: 'one' }]
}
