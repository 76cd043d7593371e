/** Applies the host's messages (messages.ts) to an actor or to its trace recording. Used by workers and by guests. */
import type { RunningActor } from '../running-actor.js'
import type { ToThread } from './messages.js'
import { createPortLink } from './port-link.js'
import type { TraceStream } from './trace-stream.js'

type RecordingMessage = Extract<ToThread, { type: 'record' | 'recorded' | 'record-end' }>

/** Whether a host message controls trace recording, as opposed to the actor. */
export function isRecordingMessage(message: ToThread): message is RecordingMessage {
  return message.type === 'record' || message.type === 'recorded' || message.type === 'record-end'
}

/** Applies a host message that controls trace recording. */
export function controlRecording(traces: TraceStream, message: RecordingMessage): void {
  switch (message.type) {
    case 'record':
      void traces.begin(message.order)
      return
    case 'recorded':
      return traces.taken(message.events)
    case 'record-end':
      return traces.end()
  }
}

/** Passes a host message to the actor. */
export function deliver(actor: RunningActor, message: Exclude<ToThread, RecordingMessage | { type: 'connected' | 'end' }>): void {
  switch (message.type) {
    case 'directory':
      return actor.directory(message.event)
    case 'accept':
      return actor.accept(createPortLink(message.port, message.peer))
    case 'park':
      return actor.park(message.parked)
    case 'fail-call':
      return actor.failCall(message.wait, message.message)
  }
}
