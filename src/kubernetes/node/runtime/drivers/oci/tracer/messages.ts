/** What the runtime server and a tracer send each other. */
import type { ClockSkew, IoEffect } from '../../../../../../base/container-effects.js'

/** `directory` is `volumePath` with its symbolic links resolved. */
export type IoFault = IoEffect & { readonly id: number; readonly directory: string }
export type ClockFault = ClockSkew & { readonly type: 'clock'; readonly id: number }
export type TracedFault = IoFault | ClockFault

/** Each request gets one `done`, and the server waits for it before it sends the next. */
export type TracerRequest =
  /** Tries what this kind of fault needs on a scratch process. */
  | { readonly type: 'check'; readonly kind: TracedFault['type'] }
  /** Attaches to the container whose first process is `pid`, and replaces the faults. */
  | { readonly type: 'configure'; readonly faults: readonly TracedFault[]; readonly pid: number | undefined }
  /** Attaches to the shell that is about to run crun or runc for the container. */
  | { readonly type: 'follow'; readonly pid: number }
  /** Sends the hits that it has not sent yet. */
  | { readonly type: 'count' }
  /** Gets no response. */
  | { readonly type: 'exit' }

export type TracerMessage =
  | { readonly type: 'done'; readonly error?: string }
  /** The fault's hits since the last such message. */
  | { readonly type: 'hits'; readonly id: number; readonly count: number }
  /** A process of the container runs without the faults. */
  | { readonly type: 'interruption'; readonly reason: string }
