/** The Trace view: records the cluster's messages and shows them in the trace viewer. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { TraceFile } from '../../../../../kernel/trace/event.js'
import { formatTrace } from '../../../../../kernel/trace/file.js'
import { TraceViewer } from '../../../../../kernel/trace/viewer/viewer.js'
import { traceRecordsMax } from '../../../protocol/trace.js'
import { Action } from '../../components/action.js'
import { Card, Empty, Notice } from '../../components/basics.js'
import { Confirm } from '../../components/confirm.js'
import { count, plural } from '../../lib/format.js'
import { useStore } from '../../lib/store.js'
import { followRecording, recording, traceApi } from './recording.js'

async function record(replaces?: number): Promise<void> {
  await traceApi.call('start', { replaces })
  followRecording()
}

function save(file: TraceFile): void {
  const href = URL.createObjectURL(new Blob([formatTrace(file)], { type: 'application/x-ndjson' }))
  Object.assign(document.createElement('a'), { href, download: 'trace.ndjson' }).click()
  URL.revokeObjectURL(href)
}

export function TraceView() {
  useLayoutEffect(followRecording, [])
  const current = useStore(recording)
  const [replaced, setReplaced] = useState<number>()
  const file = current?.file
  const isRunning = current !== undefined && !file
  const press = async () => {
    if (isRunning) await traceApi.call('stop', {})
    else if (current) setReplaced(current.id)
    else await record()
  }
  const tools = (
    <div class="row tight end">
      {file && (
        <button type="button" onClick={() => save(file)}>
          Save
        </button>
      )}
      <Action class="primary" run={press}>
        {isRunning ? 'Stop' : 'Record'}
      </Action>
    </div>
  )
  return (
    <Card title="Trace" class="fill" tools={tools}>
      {current?.isOnlyCopy && <Notice>The connection to the dashboard was lost. Press Save to keep what was recorded until then.</Notice>}
      {file && file.records.length >= traceRecordsMax && (
        <Notice tone="warn">The recording ended at its limit of {count(traceRecordsMax)} events.</Notice>
      )}
      {file ? (
        <Viewer key={current.id} file={file} />
      ) : (
        <Empty title={current ? `Recording: ${plural(current.count, 'event')}` : 'No recording'}>
          {current ? 'Use the cluster' : 'Press Record, use the cluster'} with kubectl or in another view, and then press Stop.
        </Empty>
      )}
      {replaced !== undefined && (
        <Confirm title="Replace this recording?" verb="Replace" run={() => record(replaced)} onClose={() => setReplaced(undefined)}>
          The dashboard keeps one recording for all tabs. To keep this one, cancel and press Save.
        </Confirm>
      )}
    </Card>
  )
}

function Viewer({ file }: { file: TraceFile }) {
  const host = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => (host.current ? new TraceViewer(host.current, file, { embedded: true }).close : undefined), [])
  return <div ref={host} class="study-viewer fill" />
}
