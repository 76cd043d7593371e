/**
 * Converts a host's events to trace records. The host reports lifecycle events, and each actor reports its messages. The recorder merges
 * them, so that an actor's records are in order and each has the actor's current vector clock.
 */
import { CodedError } from '../../base/errors.js'
import type { Address } from '../address.js'
import type { HostTraceEvent, RecordedEvent } from '../recording.js'
import type { TraceKind, TraceRecord } from './event.js'
import { encodeValue, parseValue, stateCharsMax } from './value.js'

export interface TraceRecorder {
  /** Records an event from the host. */
  stage(event: HostTraceEvent): void
  /** Records a note, a violation or a fault. If `actor` is not a known actor, the record gets its own column. */
  mark(kind: 'note' | 'violation' | 'fault', at: number, actor: string, detail: string): void
  /** Records an actor's whole exposed state, as JSON text. Call it after the event that changed the state, with that event's time. */
  state(at: number, actor: string, json: string): void
}

/** Calls `emit` with each record, in order. */
export function createTraceRecorder(emit: (record: TraceRecord) => void): TraceRecorder {
  const actors = new Map<string, { readonly address: Address; readonly slot: number; readonly clock: readonly number[] }>()
  const lifecycle = (kind: TraceKind, at: number, address: Address, slot: number, detail?: string): void => {
    const clock = actors.get(address.name)?.clock ?? []
    actors.set(address.name, { address, slot, clock })
    const { name: actor, incarnation } = address
    emit({ at: micros(at), actor, incarnation, slot, kind, clock, ...(detail === undefined ? {} : { detail }) })
  }
  const emitWithClient = withClientRecords(emit)
  return {
    stage(event) {
      const { address, slot } = event
      switch (event.type) {
        case 'messages':
          for (const one of event.events) (one.isOutside ? emitWithClient : emit)(recordOf(one, address, slot))
          actors.set(address.name, { address, slot, clock: event.events.at(-1)?.clock ?? [] })
          return undefined
        case 'dropped':
          return lifecycle('note', event.at, address, slot, `${event.events} events were not recorded: the trace reader was too slow`)
        case 'started':
          return lifecycle('started', event.at, address, slot, address.role)
        case 'ready':
          return lifecycle('ready', event.at, address, slot)
        case 'fault':
          return lifecycle('fault', event.at, address, slot, event.detail)
        case 'ended': {
          const { type, message, code } = event.reason
          const detail = `${type}: ${code && !message.includes(code) ? `${code}: ` : ''}${message}`
          return lifecycle(type === 'shutdown' ? 'stopped' : 'crashed', event.at, address, slot, detail)
        }
      }
    },
    mark(kind, at, actor, detail) {
      const known = actors.get(actor)
      if (known) return lifecycle(kind, at, known.address, known.slot, detail)
      emit({ at: micros(at), actor, incarnation: 0, slot: -1, kind, clock: [], detail })
    },
    state(at, actor, json) {
      const { address, slot = -1, clock = [] } = actors.get(actor) ?? {}
      const value = json.length > stateCharsMax ? encodeValue(parseValue(json), stateCharsMax) : json
      emit({ at: micros(at), actor, incarnation: address?.incarnation ?? 0, slot, kind: 'state', clock, value })
    },
  }
}

/** Clients choose their own names, so the number of their columns is limited. */
const clientsMax = 64

/** An outside client records nothing, so its end of each message is derived from the server's, and has the same time. */
function withClientRecords(emit: (record: TraceRecord) => void): (record: TraceRecord) => void {
  const clients = new Set<string>()
  let sends = 0
  return (record) => {
    const { actor: server, peer: name = '', slot, clock } = record
    if (clients.size < clientsMax) clients.add(name)
    const peer = clients.has(name) ? name : 'other clients'
    const client = { ...record, actor: peer, incarnation: 0, slot: -1, peer: server }
    if (record.kind === 'received') {
      emit({ ...client, kind: 'sent', sent: ++sends, clock: [] })
      emit({ ...record, peer, sent: sends })
    } else {
      emit({ ...record, peer })
      emit({ ...client, kind: 'received', sent: clock[slot] ?? 0 })
    }
  }
}

function recordOf(event: RecordedEvent, { name: actor, incarnation }: Address, slot: number): TraceRecord {
  const { at, direction: kind, count: _, isOutside: __, ...rest } = event
  return { at: micros(at), actor, incarnation, slot, kind, ...rest }
}

/** Rounds to the microsecond. Finer digits are noise on threads, and would only make files longer. */
function micros(at: number): number {
  return Math.round(at * 1000) / 1000
}

/**
 * Returns a recorder that keeps all records in memory. After `recordsMax` it throws 'TraceTooLong', because a trace with gaps would
 * mislead.
 */
export function keepTrace(recordsMax = 2_000_000): TraceRecorder & { readonly records: readonly TraceRecord[] } {
  const records: TraceRecord[] = []
  const recorder = createTraceRecorder((record) => {
    if (records.length >= recordsMax) throw new CodedError('TraceTooLong', `Cannot record the run: it has more than ${recordsMax} events`)
    records.push(record)
  })
  return { ...recorder, records }
}
