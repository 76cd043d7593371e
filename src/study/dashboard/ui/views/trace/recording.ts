/** The page's copy of the server's recording. It outlives the view, and the server too. */
import { nameCreatedObjects } from '../../../../../kernel/trace/created.js'
import type { TraceFile, TraceHeader, TraceRecord } from '../../../../../kernel/trace/event.js'
import { unpackTrace } from '../../../../../kernel/trace/pack.js'
import type { TraceApi } from '../../../protocol/trace.js'
import { apiClient } from '../../lib/api.js'
import { Store } from '../../lib/store.js'
import { askBeforeLeaving } from '../../lib/unsaved.js'

interface Recording {
  readonly id: number
  readonly count: number
  /** Set when it has ended. */
  readonly file: TraceFile | undefined
  /** The server has gone, so this page has the only copy. */
  readonly isOnlyCopy?: boolean
}

export const traceApi = apiClient<TraceApi>('trace')
export const recording = new Store<Recording | undefined>(undefined)
let isFollowing = false

askBeforeLeaving(() => recording.value?.isOnlyCopy === true)

/** Keeps `recording` current until the connection ends. Idempotent. */
export function followRecording(): void {
  if (isFollowing) return
  isFollowing = true
  let received: { readonly id: number; readonly header: TraceHeader; readonly records: TraceRecord[] } | undefined
  traceApi.open('recording', {}, new AbortController().signal, {
    item({ id, isRunning, added }) {
      if (received?.id !== id) received = { id, header: added.header, records: [] }
      for (const record of unpackTrace(added).records) received.records.push(record)
      recording.set({ id, count: received.records.length, file: isRunning ? undefined : nameCreatedObjects(received) })
    },
    end() {
      isFollowing = false
      if (received && recording.value) recording.set({ ...recording.value, file: nameCreatedObjects(received), isOnlyCopy: true })
    },
  })
}
