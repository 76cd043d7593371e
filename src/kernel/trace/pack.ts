/**
 * A compact, lossless encoding of a trace for the HTML export, about a tenth the size of the NDJSON. It is columnar, interns strings, and
 * stores each clock as a delta from the actor's previous record.
 */
import { type TraceFile, type TraceHeader, type TraceRecord, traceKinds } from './event.js'

const textFields = ['actor', 'peer', 'type', 'method', 'request', 'span', 'detail', 'value'] as const

/** Each column has one element per record. A string is an index into `texts`, or -1 if it is absent. */
export interface PackedTrace {
  readonly header: TraceHeader
  readonly texts: readonly string[]
  /** Microseconds since the previous record. */
  readonly at: readonly number[]
  readonly kind: readonly number[]
  readonly incarnation: readonly number[]
  readonly slot: readonly number[]
  /** -1 if absent. */
  readonly id: readonly number[]
  readonly sent: readonly number[]
  readonly text: Readonly<Record<(typeof textFields)[number], readonly number[]>>
  readonly objects: readonly (readonly number[])[]
  /** The changed entries, as alternating slots and values. If the clock's length changed, the negated length comes first. */
  readonly clock: readonly (readonly number[])[]
}

export function packTrace({ header, records }: TraceFile): PackedTrace {
  const texts = new Map<string, number>()
  const indexOf = (text: string | undefined): number => {
    if (text === undefined) return -1
    const known = texts.get(text)
    if (known !== undefined) return known
    texts.set(text, texts.size)
    return texts.size - 1
  }
  const column = (name: (typeof textFields)[number]) => records.map((record) => indexOf(record[name]))
  const micros = records.map(({ at }) => Math.round(at * 1000))
  const previous = new Map<string, readonly number[]>()
  const packed = {
    header,
    at: micros.map((at, i) => at - (micros[i - 1] ?? 0)),
    kind: records.map(({ kind }) => traceKinds.indexOf(kind)),
    incarnation: records.map(({ incarnation }) => incarnation),
    slot: records.map(({ slot }) => slot),
    id: records.map(({ id = -1 }) => id),
    sent: records.map(({ sent = -1 }) => sent),
    text: {
      actor: column('actor'),
      peer: column('peer'),
      type: column('type'),
      method: column('method'),
      request: column('request'),
      span: column('span'),
      detail: column('detail'),
      value: column('value'),
    },
    objects: records.map(({ objects = [] }) => objects.map(indexOf)),
    clock: records.map(({ actor, clock }) => {
      const change = changeOf(previous.get(actor) ?? [], clock)
      previous.set(actor, clock)
      return change
    }),
  }
  return { ...packed, texts: [...texts.keys()] }
}

function changeOf(before: readonly number[], clock: readonly number[]): number[] {
  const change = before.length === clock.length ? [] : [-clock.length]
  for (const [slot, entry] of clock.entries()) if (entry !== (before[slot] ?? 0)) change.push(slot, entry)
  return change
}

/** The inverse of packTrace. */
export function unpackTrace(packed: PackedTrace): TraceFile {
  const { header, texts } = packed
  const previous = new Map<string, readonly number[]>()
  let micros = 0
  const records = packed.at.map((delta, i): TraceRecord => {
    micros += delta
    const text = (name: (typeof textFields)[number]) => texts[packed.text[name][i] ?? -1]
    const actor = text('actor') ?? ''
    const clock = changed(previous.get(actor) ?? [], packed.clock[i] ?? [])
    previous.set(actor, clock)
    const [peer, type, method, request, span, detail, value] = textFields.slice(1).map(text)
    const id = packed.id[i] ?? -1
    const sent = packed.sent[i] ?? -1
    const objects = (packed.objects[i] ?? []).map((index) => texts[index] ?? '')
    return {
      at: micros / 1000,
      actor,
      incarnation: packed.incarnation[i] ?? 0,
      slot: packed.slot[i] ?? -1,
      kind: traceKinds[packed.kind[i] ?? 0] ?? 'note',
      clock,
      ...(peer === undefined ? {} : { peer }),
      ...(type === undefined ? {} : { type: type as NonNullable<TraceRecord['type']> }),
      ...(method === undefined ? {} : { method }),
      ...(id < 0 ? {} : { id }),
      ...(sent < 0 ? {} : { sent }),
      ...(request === undefined ? {} : { request }),
      ...(span === undefined ? {} : { span }),
      ...(objects.length === 0 ? {} : { objects }),
      ...(detail === undefined ? {} : { detail }),
      ...(value === undefined ? {} : { value }),
    }
  })
  return { header, records }
}

function changed(before: readonly number[], change: readonly number[]): readonly number[] {
  if (change.length === 0) return before
  const first = change[0] ?? 0
  const resized = change.length % 2 === 1
  const clock = before.slice(0, resized ? -first : before.length)
  while (resized && clock.length < -first) clock.push(0)
  for (let i = resized ? 1 : 0; i < change.length; i += 2) clock[change[i] ?? 0] = change[i + 1] ?? 0
  return clock
}
