/**
 * Converts envelopes to and from their wire form: an array of field values in a fixed order, led by a type number. Encoding field names
 * would take as long as the rest of a small message.
 */
import type { Envelope, Side, Trace } from './envelope.js'

const types: Readonly<Record<Envelope['type'], number>> = {
  call: 0,
  cast: 1,
  result: 2,
  failure: 3,
  cancel: 4,
  open: 5,
  item: 6,
  credit: 7,
  end: 8,
  close: 9,
}

/** Returns `[type, slot, span, ...]`, with null for absent fields. The vector clock is encoded separately. */
export function fieldsOf(envelope: Envelope): readonly unknown[] {
  const { slot = null, span = null } = envelope.trace
  const type = types[envelope.type]
  switch (envelope.type) {
    case 'call':
      return [type, slot, span, envelope.id, envelope.method, envelope.params, envelope.timeoutMs]
    case 'cast':
      return [type, slot, span, envelope.method, envelope.params]
    case 'result':
      return [type, slot, span, envelope.id, envelope.result]
    case 'failure':
      return [type, slot, span, envelope.id, envelope.error]
    case 'cancel':
      return [type, slot, span, envelope.id]
    case 'open':
      return [type, slot, span, envelope.id, envelope.method, envelope.params, envelope.credit]
    case 'item':
      return [type, slot, span, envelope.id, envelope.side, envelope.item]
    case 'credit':
      return [type, slot, span, envelope.id, envelope.side, envelope.items]
    case 'end':
      return [type, slot, span, envelope.id, envelope.side]
    case 'close':
      return [type, slot, span, envelope.id, envelope.side, envelope.error ?? null]
  }
}

/** Rebuilds an envelope. Returns undefined if `fields` is not an array or its type is unknown. */
export function envelopeOf(fields: unknown, clock: readonly number[]): Envelope | undefined {
  if (!Array.isArray(fields)) return undefined
  const trace = traceOf(fields, clock)
  const id = fields[3] as number
  const side = fields[4] as Side
  switch (fields[0]) {
    case types.call:
      return { type: 'call', id, method: fields[4], params: fields[5], timeoutMs: fields[6], trace }
    case types.cast:
      return { type: 'cast', method: fields[3], params: fields[4], trace }
    case types.result:
      return { type: 'result', id, result: fields[4], trace }
    case types.failure:
      return { type: 'failure', id, error: fields[4], trace }
    case types.cancel:
      return { type: 'cancel', id, trace }
    case types.open:
      return { type: 'open', id, method: fields[4], params: fields[5], credit: fields[6], trace }
    case types.item:
      return { type: 'item', id, side, item: fields[5], trace }
    case types.credit:
      return { type: 'credit', id, side, items: fields[5], trace }
    case types.end:
      return { type: 'end', id, side, trace }
    case types.close:
      return fields[5] ? { type: 'close', id, side, error: fields[5], trace } : { type: 'close', id, side, trace }
    default:
      return undefined
  }
}

function traceOf(fields: readonly unknown[], clock: readonly number[]): Trace {
  const slot = fields[1] as number | null
  const span = fields[2] as string | null
  if (slot === null) return span === null ? { clock } : { clock, span }
  return span === null ? { clock, slot } : { clock, slot, span }
}
