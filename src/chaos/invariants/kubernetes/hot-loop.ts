/** Detects objects that are written too often, or written repeatedly without a change. */
import type { KubeObject } from '../../../api/meta/object.js'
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

/** Reports whether two versions differ only in resourceVersion and managedFields. The API server never stores an identical object. */
function isEmptyWrite(object: KubeObject, previous: KubeObject): boolean {
  return object.metadata.uid === previous.metadata.uid && isSame(withoutBookkeeping(object), withoutBookkeeping(previous))
}

function withoutBookkeeping(object: KubeObject): unknown {
  const { resourceVersion: _, managedFields: __, ...metadata } = object.metadata
  return { ...object, metadata }
}
