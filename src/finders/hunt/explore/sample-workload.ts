/** The workload that is made from a sample: create, change, delete, create again. */
import { messageOf } from '../../../base/errors.js'
import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import type { Cluster } from '../../../cluster/threads/types.js'
import { mergePatchOf } from '../../../faults/verdicts/merge-patch.js'
import type { HuntPlan } from '../types.js'
import type { Step, Workload } from '../workload.js'
import { describeEdit, type Edit, edited } from './edits.js'
import type { Sample } from './sample.js'
import { chooseChanges, safeChanges } from './sample-changes.js'
import { findSubject, isRejection, type Subject } from './subject.js'

/** A plan to replay or a result to resume. Its change numbers must keep their meaning. */
export type Replayed = Pick<HuntPlan, 'sampleChanges'>

export async function sampleWorkload(
  { objects }: Sample,
  cluster: Cluster,
  ignore: readonly string[] = [],
  replayed?: Replayed,
): Promise<Workload> {
  const subject = await findSubject(objects, cluster)
  const { object, ref } = subject
  const changes = replayed?.sampleChanges ?? (await (replayed ? safeChanges(subject, cluster) : chooseChanges(subject, cluster, ignore)))
  const rejections = new Map<string, string>()
  const create: Step = {
    description: `apply ${ref}`,
    names: objects.map(({ metadata }) => metadata.name),
    run: (one, options) => one.apply(objects, options),
  }
  const patches = changes.map((edit, i) => patchStep(subject, edited(object, changes.slice(0, i)), edit, rejections))
  const remove: Step = { description: `delete ${ref}`, names: [object.metadata.name], run: (one, options) => one.delete(object, options) }
  return { steps: [create, ...patches, remove, { ...create }], waitsForPods: true, generated: { object, changes, rejections } }
}

/**
 * Returns the step for one edit. The operator's webhook or a rule for updates may reject it although its dry run passed. That is recorded,
 * and does not fail the step. If it happens in only some runs, their different specs still show it.
 */
function patchStep({ ref }: Subject, before: Unstructured, edit: Edit, rejections: Map<string, string>): Step {
  const description = `patch ${ref}: ${describeEdit(edit)}`
  const patch = mergePatchOf(before, edited(before, [edit]))
  return {
    description,
    names: [before.metadata.name],
    run: (cluster, options) =>
      cluster.client.patch(before, patch, options).catch((error: unknown) => {
        if (!isRejection(error)) throw error
        rejections.set(description, messageOf(error))
      }),
  }
}
