/**
 * Hunt writes directly to the store when it resets the cluster, and when a fault gives an object a new resourceVersion. No API server
 * records those writes, so `troupe why` would stop at them and suspect the API server. This adds them to the history.
 */

import { isSame } from '../../faults/verdicts/invariants/kubernetes/same.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { explain, type Question } from '../../kubernetes/why/explain.js'
import type { Explanation, ObjectName } from '../../kubernetes/why/explanation.js'
import type { ObjectHistory, WriteRecord } from '../../kubernetes/why/history.js'
import { ObjectWrites } from '../../kubernetes/why/writes.js'
import type { StoredEvent } from './observer.js'

const actor = 'troupe-hunt'

export interface RunHistory {
  /** The run's events. After a start from a checkpoint, they begin with those that led to the checkpoint. */
  readonly events: readonly StoredEvent[]
  /** The objects at the end of the run. */
  readonly objects: readonly KubeObject[]
  /** What the API servers have recorded, in this run and in earlier ones. */
  recorded(object: ObjectName): Promise<readonly ObjectHistory[]>
}

const revisionOf = ({ metadata }: KubeObject): number => Number(metadata.resourceVersion)
const withoutVersion = (object: KubeObject): object => ({ ...object, metadata: { ...object.metadata, resourceVersion: '' } })
const isNamed =
  ({ group, kind, namespace, name }: ObjectName) =>
  ({ apiVersion, kind: itsKind, metadata }: KubeObject): boolean =>
    itsKind === kind && metadata.name === name && (metadata.namespace ?? '') === namespace && apiVersion.replace(/\/?[^/]*$/, '') === group

/** Explains an object as `troupe why` does, but returns only the chain of causes and no blockers. Throws ApiError 400 or 404. */
export async function explainInRun(run: RunHistory, question: Question): Promise<Explanation> {
  const historiesOf = async (object: ObjectName): Promise<ObjectHistory[]> => completed(run, object, await run.recorded(object))
  const stored = run.objects.find(isNamed(question.object)) ?? 'absent'
  // Hunt's own writes change no content. If the question is about such a write, explain the last real write before it.
  const { records } = new ObjectWrites(question.object, question.resourceVersion ? await historiesOf(question.object) : [])
  const earlier = records.filter(({ revision }) => revision <= Number(question.resourceVersion))
  const last = earlier.at(-1)?.actor === actor && earlier.findLast((one) => one.actor !== actor || one.previous === 0)
  const walk = explain({ ...question, stored, ...(last && { resourceVersion: String(last.revision) }) })
  let next = walk.next()
  while (!next.done) next = walk.next(await historiesOf(next.value))
  return next.value
}

/** Adds hunt's writes to an object's histories, and drops the writes of earlier runs that a reset has undone. */
function completed(run: RunHistory, name: ObjectName, histories: readonly ObjectHistory[]): ObjectHistory[] {
  const events = run.events.filter(({ object }) => isNamed(name)(object))
  const { records } = new ObjectWrites(name, histories)
  const isKnown = (revision: number): boolean =>
    records.some((one) => one.revision === revision) || histories.some((one) => revision <= Math.max(one.since, one.droppedThrough))
  const inRun = new Set(events.map(({ object }) => revisionOf(object)))
  const versions = [...events.flatMap(({ previous }) => previous ?? []), ...run.objects.filter(isNamed(name))]
  const restored = versions
    .filter((object) => !inRun.has(revisionOf(object)) && !isKnown(revisionOf(object)))
    .map((object) => {
      const saved = events.findLast((event) => revisionOf(event.object) < revisionOf(object))?.object
      return recordOf(object, saved, 'restored from a checkpoint before this run')
    })
  // An API server never stores a write that changes nothing, so such a write must come from a fault.
  const touched = events.flatMap(({ type, object, previous }) =>
    type === 'MODIFIED' && previous && !isKnown(revisionOf(object)) && isSame(withoutVersion(object), withoutVersion(previous))
      ? recordOf(object, previous, 'the fault gave it a new resourceVersion, and changed nothing else')
      : [],
  )
  const resetAt = Math.max(0, ...restored.map(({ revision }) => revision))
  const kept = records.filter(({ revision }) => revision > resetAt || inRun.has(revision))
  const texts = [...kept, ...restored, ...touched].map((record) => JSON.stringify(record))
  return histories.map((history, i) => ({ ...history, records: i === 0 ? texts : [] }))
}

function recordOf(object: KubeObject, previous: KubeObject | undefined, reason: string): WriteRecord {
  const { uid = '', creationTimestamp } = object.metadata
  const place = { revision: revisionOf(object), previous: previous ? revisionOf(previous) : 0, uid }
  // The write's own time is not known.
  const timeMs = Date.parse(creationTimestamp ?? '') || 0
  return { ...place, timeMs, actor, user: actor, outside: false, verb: previous ? 'updated' : 'created', changes: [], reason }
}
