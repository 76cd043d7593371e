/** The Trace view: records the cluster's messages and shows them in the trace viewer. */
import { useLayoutEffect, useRef } from 'preact/hooks'
import { nameCreatedObjects } from '../../../../../kernel/trace/created.js'
import type { TraceFile, TraceHeader, TraceRecord } from '../../../../../kernel/trace/event.js'
import { formatTrace } from '../../../../../kernel/trace/file.js'
import { unpackTrace } from '../../../../../kernel/trace/pack.js'
import { TraceViewer } from '../../../../../kernel/trace/viewer/viewer.js'
import { type TraceApi, traceRecordsMax } from '../../../protocol/trace.js'
import { Card, Empty, Notice } from '../../components/basics.js'
import { apiClient } from '../../lib/api.js'
import { Store, useStore } from '../../lib/store.js'

interface Recording {
  /** Set while it runs. */
  readonly stop?: () => void
  /** Undefined until the server has started to record. */
  readonly count?: number
  readonly file?: TraceFile | undefined
  readonly error?: string | undefined
}

const api = apiClient<TraceApi>('trace')
/** Outlives the view, so that the user can act in another view while it runs. */
const recording = new Store<Recording>({})

function record(): void {
  const records: TraceRecord[] = []
  let header: TraceHeader | undefined
  const send = api.open('record', {}, new AbortController().signal, {
    item(packed) {
      header = packed.header
      for (const one of unpackTrace(packed).records) records.push(one)
      recording.set({ ...recording.value, count: records.length })
    },
    end: (error) => recording.set({ file: header && nameCreatedObjects({ header, records }), error: error?.message }),
  })
  recording.set({ stop: () => send({}) })
}

function save(file: TraceFile): void {
  const href = URL.createObjectURL(new Blob([formatTrace(file)], { type: 'application/x-ndjson' }))
  Object.assign(document.createElement('a'), { href, download: 'trace.ndjson' }).click()
  URL.revokeObjectURL(href)
}

export function TraceView() {
  const { stop, count, file, error } = useStore(recording)
  const tools = (
    <div class="row tight end">
      {file && (
        <button type="button" onClick={() => save(file)}>
          Save
        </button>
      )}
      <button type="button" class="primary" onClick={stop ?? record}>
        {stop ? 'Stop' : 'Record'}
      </button>
    </div>
  )
  const progress = count === undefined ? 'Starting…' : `Recording: ${count.toLocaleString('en')} events`
  return (
    <Card title="Trace" class="fill" tools={tools}>
      {error && <Notice>The recording ended early: {error}</Notice>}
      {file && file.records.length >= traceRecordsMax && (
        <Notice tone="warn">The recording ended at its limit of {traceRecordsMax.toLocaleString('en')} events.</Notice>
      )}
      {file ? (
        <Viewer file={file} />
      ) : (
        <Empty title={stop ? progress : 'No recording'}>
          {stop ? 'Use the cluster' : 'Press Record, use the cluster'} with kubectl or in another view, and then press Stop.
        </Empty>
      )}
    </Card>
  )
}

function Viewer({ file }: { file: TraceFile }) {
  const host = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => (host.current ? new TraceViewer(host.current, file, { embedded: true }).close : undefined), [])
  return <div ref={host} class="study-viewer fill" />
}
