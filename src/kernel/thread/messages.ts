/**
 * The messages between a thread and its host, apart from control calls (control.ts): directory events, links, logs, traces, and the actor's
 * readiness or failure.
 */
import type { MessagePort } from 'node:worker_threads'
import type { WireError } from '../../base/errors.js'
import type { LogRecord } from '../../base/log.js'
import type { Address } from '../address.js'
import type { MonitorEvent, SupervisorRequest } from '../context.js'
import type { FaultSpec } from '../faults.js'
import type { ClockOffset } from '../offset-clock.js'
import type { Culprit, PoisonState } from '../poison.js'
import type { TraceEvent } from '../tracer.js'
import type { ReportedWait } from '../wait-graph.js'
import type { RecordingSpec, TraceBatch } from './trace-stream.js'

/** A worker's workerData. */
export interface ThreadStart {
  readonly address: Address
  readonly slot: number
  readonly seed: string
  readonly idSalt: string
  readonly config: unknown
  readonly control: MessagePort
  readonly host: MessagePort
  /** Shared memory (see vital-signs.ts) that the thread updates every heartbeatPeriodMs while its event loop runs. */
  readonly heartbeat: SharedArrayBuffer
  readonly heartbeatPeriodMs: number
  /** The actors that are already running. */
  readonly running: readonly Address[]
  /** Faults to inject before init runs. */
  readonly faults: readonly FaultSpec[]
  readonly clockOffset: ClockOffset
  readonly poison: PoisonState
  /** Set if the thread must record from its first message. */
  readonly recording?: RecordingSpec
}

export type ToThread =
  /** Exit immediately, without a graceful stop. */
  | { readonly type: 'end' }
  | { readonly type: 'directory'; readonly event: MonitorEvent }
  | { readonly type: 'park'; readonly parked: PoisonState['parked'] }
  | { readonly type: 'fail-call'; readonly wait: string; readonly message: string }
  /** 'record' starts a recording, 'recorded' acknowledges a number of events, and 'record-end' stops it. */
  | { readonly type: 'record'; readonly order: RecordingSpec }
  | { readonly type: 'recorded'; readonly events: number }
  | { readonly type: 'record-end' }
  /** A peer has connected. */
  | { readonly type: 'accept'; readonly peer: Address; readonly port: MessagePort }
  /** The response to 'connect'. It has no port if that incarnation is not running. */
  | { readonly type: 'connected'; readonly request: number; readonly peer?: Address; readonly port?: MessagePort }

export type FromThread =
  /** The code is loaded and the actor is starting. */
  | { readonly type: 'loaded' }
  | { readonly type: 'ready' }
  | {
      readonly type: 'failed'
      readonly error: WireError
      readonly stack?: string | undefined
      /** Whether the error's root cause is a CodedError. */
      readonly isCodedError: boolean
      readonly programmingError: string | undefined
      readonly trace: readonly TraceEvent[]
      readonly culprit?: Culprit
    }
  /** The last message of a crashed or killed actor. Its thread takes a few more milliseconds to exit. */
  | { readonly type: 'dead' }
  /** The actor has done its work and asks to be stopped. */
  | { readonly type: 'finish' }
  | { readonly type: 'supervise'; readonly request: SupervisorRequest }
  | { readonly type: 'waiting'; readonly waits: readonly ReportedWait[] }
  | { readonly type: 'connect'; readonly request: number; readonly address: Address }
  | { readonly type: 'log'; readonly record: LogRecord }
  | { readonly type: 'trace'; readonly batch: TraceBatch }
  | { readonly type: 'fault-hit'; readonly id: string; readonly count: number }
