/**
 * Enforces size limits on audit events (apiserver/plugin/pkg/audit/truncate). An oversized event loses its request and response objects,
 * and is dropped if it is still too large. An oversized batch is split.
 */
import { exactJson } from '../../api/codec/exact-json.js'
import type { AuditSink } from './backend.js'
import type { AuditEvent } from './event.js'
import type { AuditTruncation } from './protocol.js'

const annotation = { 'audit.k8s.io/truncated': 'true' }
const encoder = new TextEncoder()
const sizeOf = (event: AuditEvent): number => encoder.encode(exactJson(event)).length

/** Wraps a sink with the limits. `lost` is called for each dropped event. */
export function truncating(sink: AuditSink, bounds: AuditTruncation | undefined, lost: (count: number) => void): AuditSink {
  if (!bounds) return sink
  const { eventBytesMax, batchBytesMax } = bounds
  return async (events) => {
    let batch: AuditEvent[] = []
    let bytes = 0
    for (const event of events) {
      const fitting = sizeOf(event) <= eventBytesMax ? event : withoutObjects(event)
      const size = sizeOf(fitting)
      if (size > eventBytesMax) {
        lost(1)
        continue
      }
      if (batch.length > 0 && bytes + size > batchBytesMax) {
        await sink(batch)
        batch = []
        bytes = 0
      }
      batch.push(fitting)
      bytes += size
    }
    if (batch.length > 0) await sink(batch)
  }
}

function withoutObjects({ requestObject: _request, responseObject: _response, ...event }: AuditEvent): AuditEvent {
  return { ...event, annotations: { ...event.annotations, ...annotation } }
}
