/** Detects objects that are written too often, or written repeatedly without a change. */

import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { standsForActor } from '../../../../kubernetes/api/pods/actor-pods.js'
import { describeObject, uidOf } from '../cluster-state.js'
import type { Invariant } from '../invariant.js'
import { isSame } from './same.js'

const minuteMs = 60_000

export const hotLoop: Invariant = {
  name: 'NoHotLoop',
  description: 'No object exceeds the limits on writes per minute and on writes that change nothing.',
  source: 'Kubernetes API conventions (controllers are level-based and idempotent); Sieve (OSDI 2022)',
  begin({ writesPerMinuteMax, emptyWritesMax }) {
    const writes = new Map<string, number[]>()
    const empty = new Map<string, number>()
    return {
      observe({ type, object, previous, timeMs }) {
        // Each kill of an actor changes these.
        if (standsForActor(object)) return undefined
        const uid = uidOf(object)
        if (type === 'DELETED') {
          writes.delete(uid)
          empty.delete(uid)
          return undefined
        }
        const objects = [describeObject(object)]
        const recent = (writes.get(uid) ?? []).filter((at) => at > timeMs - minuteMs)
        recent.push(timeMs)
        writes.set(uid, recent)
        if (recent.length > writesPerMinuteMax) return [{ objects, message: `written ${recent.length} times in a minute` }]
        if (!previous || !isEmptyWrite(object, previous)) return undefined
        const count = (empty.get(uid) ?? 0) + 1
        empty.set(uid, count)
        return count > emptyWritesMax ? [{ objects, message: `written ${count} times with nothing changed` }] : undefined
      },
    }
  },
}

/**
 * Reports whether two versions differ only in resourceVersion and the times in managedFields. Other changes to managedFields count as
 * changes: an old client drops the `subresource` of each entry, which turns its no-op update into a write.
 */
function isEmptyWrite(object: KubeObject, previous: KubeObject): boolean {
  return object.metadata.uid === previous.metadata.uid && isSame(withoutBookkeeping(object), withoutBookkeeping(previous))
}

function withoutBookkeeping(object: KubeObject): unknown {
  const { resourceVersion: _, managedFields, ...metadata } = object.metadata
  const entries: readonly object[] = Array.isArray(managedFields) ? managedFields : []
  return { ...object, metadata, managers: entries.map((entry) => ({ ...entry, time: undefined })) }
}
