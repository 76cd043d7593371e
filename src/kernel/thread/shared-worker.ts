/**
 * Lets a worker load an entry first and start actors from it later. A dedicated thread starts one actor from its workerData. A shared or
 * spare thread (shared-worker-entry.ts) instead installs a registrar, to which the entry's runActor() passes a start function. Every
 * bundled entry has its own copy of this module, so the registrar is kept on the global object.
 */
import type { ThreadStart } from './messages.js'

/** An actor's place in a worker. */
export interface WorkerSlot {
  /** Reports that the actor has exited, with code 0 after a graceful stop. A dedicated thread exits with it. */
  exit(code: number): void
  /** Whether the actor has the thread to itself, so that every uncaught error is its own. */
  readonly solo: boolean
  /** Called by the worker to halt the actor immediately. */
  onEnd?: () => void
}

/** Starts one actor from a loaded entry. */
export type RunActor = (start: ThreadStart, workerSlot: WorkerSlot) => Promise<void>

/** Receives the start function of the entry that is being loaded. */
export type EntryRegistrar = (run: RunActor) => void

const key = Symbol.for('troupe.kernel.entryRegistrar')

export function currentRegistrar(): EntryRegistrar | undefined {
  return (globalThis as { [key]?: EntryRegistrar })[key]
}

export function setRegistrar(registrar: EntryRegistrar): void {
  ;(globalThis as { [key]?: EntryRegistrar })[key] = registrar
}

export type ToSharedWorker =
  | { readonly type: 'load'; readonly entry: string }
  /** `solo`: no other actor will run in this thread, and it exits with its actor. */
  | { readonly type: 'start'; readonly id: number; readonly entry: string; readonly start: ThreadStart; readonly solo: boolean }
  | { readonly type: 'end'; readonly id: number }

export type FromSharedWorker =
  { readonly type: 'loaded'; readonly entry: string } | { readonly type: 'over'; readonly id: number; readonly code: number }
