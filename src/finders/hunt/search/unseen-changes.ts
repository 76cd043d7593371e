/**
 * A fault can keep the operator from seeing a change before the next one replaces it. The result then lacks the traces of that change,
 * such as a default that the operator would have written back. That is no finding if the traces do no harm, and a run without faults
 * lacks them too when the changes are made as one.
 */

import { mergePatchOf } from '../../../faults/verdicts/merge-patch.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { mergePatch } from '../../../kubernetes/api/patch/merge-patch.js'
import { editedPaths, isDeletion } from '../faults/changes.js'
import { isAtLeast, isRecordOnly } from '../harm.js'
import { isAbout, workloadWritesOf } from '../judgement.js'
import type { StoredEvent } from '../observer.js'
import type { State } from '../oracle.js'
import type { Run } from '../run.js'
import type { Symptom } from '../symptoms.js'
import type { Difference } from '../types.js'
import { type Step, stepsFrom, stepsThrough } from '../workload.js'

/** Whether the symptoms do no harm, provided that a run without faults has them too. */
export function areTraces(symptoms: readonly Symptom[], differences: readonly Difference[], run: Run, { detour }: State): boolean {
  const { read, workload } = run.testbed
  const first = detour?.skip?.change
  const last = run.changes.length
  const reference = run.references[0]
  if (first === undefined || first >= last || !reference || !('steps' in workload)) return false
  const written = workloadWritesOf(run, read)
  const edits = workloadWritesOf(run, read, first).flatMap((event) =>
    editedPaths(event, read).map((path) => ({ path, value: read(event.object)?.get(path) })),
  )
  const unseen = reference.events.slice(reference.changes[first - 1]?.offset, reference.changes[last - 1]?.offset)
  return symptoms.every(({ type, subject, detail, harm }) => {
    if (harm === 'no-effect') return true
    if (isAtLeast(harm, 'leak')) return false
    if (type === 'missing') return unseen.some((event) => event.type === 'ADDED' && isAbout(subject, event))
    const field = differences.find((one) => one.object === subject && one.type === 'changed')?.fields.find(({ path }) => path === detail)
    if (!field) return false
    if (detail.includes('metadata.annotations.') && isRecordOnly(field)) return true
    if (!written.some((event) => isAbout(subject, event))) return false
    // A Go operator that writes the object back drops its zero values.
    if ([field.expected, field.actual].every((value = '0') => ['false', '0', '""'].includes(value))) return true
    if (edits.some(({ path }) => path === detail)) return false
    // A status that shows one of the user's values is wrong in one of the two runs.
    return (
      !field.actual || (detail.startsWith('status.') && !edits.some(({ value }) => value && [field.expected, field.actual].includes(value)))
    )
  })
}

/** What a user writes of an object. */
function manifestOf({ status: _, metadata, ...rest }: KubeObject): KubeObject {
  const { name, namespace, labels, annotations } = metadata
  return { ...rest, metadata: { name, namespace, labels, annotations } } as KubeObject
}

const withEdits = (object: KubeObject, edits: readonly StoredEvent[]): KubeObject =>
  edits.reduce(
    (edited, event) => mergePatch(edited, mergePatchOf(manifestOf(event.previous ?? event.object), manifestOf(event.object))) as KubeObject,
    manifestOf(object),
  )

/** A step with the net effect of these writes of the workload. */
function netStep(writes: readonly StoredEvent[]): Step {
  return {
    description: 'the unseen changes as one',
    names: writes.map(({ object }) => object.metadata.name),
    async run(cluster, options) {
      for (const key of new Set(writes.map((event) => event.key))) {
        const own = writes.filter((event) => event.key === key)
        const before = own[0]?.previous && manifestOf(own[0].previous)
        const deletion = own.findLastIndex(isDeletion)
        const [created, ...edits] = own.slice(deletion + 1)
        if (before && deletion >= 0) await cluster.delete(before, options)
        if (before && deletion < 0) await cluster.client.patch(before, mergePatchOf(before, withEdits(before, own)), options)
        else if (created) await cluster.apply(withEdits(created.object, edits), options)
      }
    },
  }
}

/** The run's steps so far, with its changes from `first` on made as one. Empty steps keep the numbers of the changes. */
export function withChangesAsOne(run: Run, steps: readonly Step[], first: number): Step[] {
  const last = run.changes.length
  const empty = Array.from({ length: last - first }, (): Step => ({ description: 'left out', names: [], run: async () => {} }))
  const [, ...waits] = stepsFrom(stepsThrough(steps, last), last)
  return [...stepsThrough(steps, first - 1), ...empty, netStep(workloadWritesOf(run, run.testbed.read, first)), ...waits]
}
