/**
 * Runs an actor on the host's own thread, so that the main program can call other actors. Such a guest uses the same Actor class as a
 * worker, but receives host messages by function call instead of through a port.
 */
import { setMaxListeners } from 'node:events'
import { CodedError } from '../../base/errors.js'
import type { LogRecord } from '../../base/log.js'
import { defer } from '../../base/platform/event-loop.js'
import { createSystemClock } from '../../base/platform/system-clock.js'
import { createRandom } from '../../base/random.js'
import { startActor } from '../actor-lifecycle.js'
import type { Address } from '../address.js'
import type { Behaviour } from '../behaviour.js'
import type { Link } from '../link.js'
import type { Protocol } from '../protocol.js'
import type { RunningActor } from '../running-actor.js'
import type { ReportedWait } from '../wait-graph.js'
import { controlRecording, deliver, isRecordingMessage } from './dispatch.js'
import type { Member } from './member-table.js'
import { createPortLink } from './port-link.js'
import { createTraceStream, type RecordingSpec, type TraceBatch, unrecordedSlots } from './trace-stream.js'

/** The host's services for a guest. */
export interface HostDirectory {
  running(forLeaf?: boolean): Address[]
  connect(from: Member, request: number, address: Address): void
  /** The active recording, if any. A new member records from its first message. */
  recording(): RecordingSpec | undefined
  trace(from: Member, batch: TraceBatch): void
  /** Reports a member's long-outstanding calls. */
  waiting(from: Member, waits: readonly ReportedWait[]): void
}

export interface Guest extends Member {
  leave(): Promise<void>
}

/** Runs the behaviour on the calling thread. A guest has no supervisor, so a crash is thrown where it happens. */
export async function joinAsGuest<P extends Protocol>(
  behaviour: Behaviour<P, undefined, undefined>,
  {
    address,
    slot,
    seed,
    directory,
    onLog,
  }: { address: Address; slot: number; seed: string; directory: HostDirectory; onLog?: (record: LogRecord) => void },
): Promise<Guest> {
  const connecting = new Map<number, { resolve: (link: Link) => void; reject: (error: unknown) => void }>()
  let requests = 0
  let actor: RunningActor | undefined
  const traces = createTraceStream(address, (batch) => directory.trace(guest, batch))
  const guest: Guest = {
    address,
    isReady: true,
    post(message) {
      if (message.type === 'end') return
      if (isRecordingMessage(message)) return controlRecording(traces, message)
      if (message.type !== 'connected') return actor && deliver(actor, message)
      const pending = connecting.get(message.request)
      connecting.delete(message.request)
      if (message.port && message.peer) pending?.resolve(createPortLink(message.port, message.peer))
      else pending?.reject(new CodedError('ActorNotRunning', 'Cannot connect: it is not running'))
    },
    async leave() {
      await actor?.stop()
      traces.flush()
    },
  }
  const recording = directory.recording()
  if (recording) await traces.begin(recording)
  actor = await startActor(behaviour as unknown as Behaviour<Protocol, undefined, undefined>, {
    address,
    slot,
    config: undefined,
    ports: undefined,
    platform: {
      clock: createSystemClock({ unref: true }),
      random: createRandom(seed),
      defer,
      tracing: { unrecordedSlots },
      log: (record) => onLog?.(record),
      waiting: (waits) => directory.waiting(guest, waits),
      failed: (error) => {
        throw error
      },
      manyListeners: (signal) => setMaxListeners(0, signal),
      connect: (peer) =>
        new Promise((resolve, reject) => {
          const request = ++requests
          connecting.set(request, { resolve, reject })
          directory.connect(guest, request, peer)
        }),
    },
    started: (running) => {
      traces.attach(running)
      for (const peer of directory.running()) running.directory({ type: 'up', address: peer })
    },
  })
  return guest
}
