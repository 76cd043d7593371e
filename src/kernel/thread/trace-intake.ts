/** The host's side of a recording. It merges the threads' event batches with its own start, exit and fault events. */
import { CodedError } from '../../base/errors.js'
import type { Address } from '../address.js'
import type { ExitReason } from '../host.js'
import type { HostTraceEvent } from '../recording.js'
import type { Member } from './member-table.js'
import type { RecordingSpec, TraceBatch } from './trace-stream.js'

export interface RecordingOptions {
  /** A module that exports `describe` (see recording.ts); every thread loads it. */
  readonly describer: URL
  /** The origin of event times, as performance.timeOrigin + performance.now(). After a sleep, that is not the wall time. */
  readonly originMs: number
  /** Receives every event, in order for each actor. Must not throw. */
  readonly sink: (event: HostTraceEvent) => void
}

export interface TraceIntake {
  /** The active recording, which new members must join. */
  readonly order: RecordingSpec | undefined
  begin(options: RecordingOptions): { end(): void }
  batch(from: Member, batch: TraceBatch): void
  lifecycle(address: Address, type: 'started' | 'ready'): void
  /** Records that a fault was injected or healed. */
  fault(address: Address, detail: string): void
  ended(address: Address, reason: ExitReason): void
}

/** `members` lists the running actors. `slotOf` returns an actor's vector clock slot. */
export function createTraceIntake(members: () => Iterable<Member>, slotOf: (name: string) => number): TraceIntake {
  let current: { readonly order: RecordingSpec; readonly sink: (event: HostTraceEvent) => void } | undefined
  let recordings = 0
  const emit = (event: (at: number) => HostTraceEvent): void => {
    if (current) current.sink(event(performance.timeOrigin + performance.now() - current.order.originMs))
  }
  return {
    get order() {
      return current?.order
    },
    begin({ describer, originMs, sink }) {
      if (current) throw new CodedError('AlreadyRecording', 'Cannot record: a recording is under way')
      const order = { number: ++recordings, describer: describer.href, originMs }
      const recording = { order, sink }
      current = recording
      for (const member of members()) member.post({ type: 'record', order })
      return {
        end() {
          if (current !== recording) return
          current = undefined
          for (const member of members()) member.post({ type: 'record-end' })
        },
      }
    },
    batch(from, { number, events, dropped }) {
      from.post({ type: 'recorded', events: events.length })
      if (!current || current.order.number !== number) return
      const { address } = from
      const slot = slotOf(address.name)
      if (events.length > 0) current.sink({ type: 'messages', address, slot, events })
      if (dropped > 0) emit((at) => ({ type: 'dropped', address, slot, at, events: dropped }))
    },
    lifecycle: (address, type) => emit((at) => ({ type, address, slot: slotOf(address.name), at })),
    fault: (address, detail) => emit((at) => ({ type: 'fault', address, slot: slotOf(address.name), at, detail })),
    ended: (address, reason) => emit((at) => ({ type: 'ended', address, slot: slotOf(address.name), at, reason })),
  }
}
