/**
 * Builds each Ready from a member's state, and updates the state when the caller has processed it. A member's responses to itself (its own
 * vote and its own append acknowledgement) count only once that Ready is durable, like those of any other member.
 *
 * Completed writes and applies are reported as messages, which storage-response.ts handles. With asyncStorageWrites, these messages travel
 * with the requests to the append and apply threads. Otherwise they wait here for advance(), and only one Ready is outstanding at a time.
 */
import { assert } from '../../base/assert.js'
import type { Ready, SoftState } from './ready.js'
import { envelope, type RaftState } from './state.js'
import { step } from './step.js'
import { handleStorageResponse } from './storage-response.js'
import {
  appendThread,
  applyThread,
  type Entry,
  type HardState,
  type Message,
  type Snapshot,
  type StorageAppend,
  type StorageAppendResponse,
  type StorageApplyResponse,
} from './types.js'

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] }

/** The outstanding Ready, and the messages that this member handles when the caller advances it. */
interface OutstandingReady {
  readonly ready: Ready
  readonly ownMessages: readonly Message[]
  readonly written: StorageAppendResponse | undefined
  readonly applied: StorageApplyResponse | undefined
}

export class ReadyBuilder {
  readonly #state: RaftState
  /** Allows returning committed entries that are not yet durable here. This is safe if the caller persists a Ready before applying it. */
  readonly #allowUnstable: boolean
  #outstanding: OutstandingReady | undefined
  /** The states that the caller last received. */
  #softState: SoftState
  #hardState: HardState

  constructor(state: RaftState) {
    this.#state = state
    this.#allowUnstable = !state.config.asyncStorageWrites
    this.#softState = softStateOf(state)
    this.#hardState = hardStateOf(state)
  }

  get hasNext(): boolean {
    const { log, messages, messagesAfterPersist, readStates } = this.#state
    return (
      messages.length > 0 ||
      messagesAfterPersist.length > 0 ||
      readStates.length > 0 ||
      log.unstable.hasNextEntries ||
      log.unstable.nextSnapshot !== undefined ||
      log.hasNextCommitted(this.#allowUnstable) ||
      this.#hasNewState
    )
  }

  /** Compares field by field to avoid allocations, because it runs after every message and every tick. */
  get #hasNewState(): boolean {
    const { term, vote, leader, role, log } = this.#state
    const hard = this.#hardState
    const soft = this.#softState
    return term !== hard.term || vote !== hard.vote || log.committed !== hard.commit || leader !== soft.leader || role !== soft.role
  }

  /** Moves all pending work from the state into a new Ready. */
  next(): Ready {
    assert(this.#outstanding === undefined, 'advance() must be called before the next ready()')
    const state = this.#state
    const { log } = state
    const hardState = hardStateOf(state)
    const softState = softStateOf(state)
    const entries = log.unstable.nextEntries
    const snapshot = log.unstable.nextSnapshot
    const committedEntries = log.nextCommitted(this.#allowUnstable)
    const { messages, messagesAfterPersist: afterPersist, readStates } = state
    state.messages = []
    state.messagesAfterPersist = []
    state.readStates = []
    const termOrVoteChanged = hardState.term !== this.#hardState.term || hardState.vote !== this.#hardState.vote
    const mustSync = entries.length > 0 || snapshot !== undefined || termOrVoteChanged
    // Assigns optional fields instead of spreading them, because this runs for every received message.
    const ready: Mutable<Ready> = { entries, committedEntries, messages, messagesAfterPersist: [], readStates, mustSync }
    if (!sameSoftState(softState, this.#softState)) ready.softState = softState
    if (!sameHardState(hardState, this.#hardState)) ready.hardState = hardState
    if (snapshot) ready.snapshot = snapshot
    const written = storageAppendResponse(state, snapshot)
    const applied = storageApplyResponse(state, committedEntries)
    log.unstable.accept()
    log.acceptApplying(committedEntries, this.#allowUnstable)
    this.#softState = softState
    this.#hardState = hardState
    if (state.config.asyncStorageWrites) {
      addStorageRequests(state, ready, { promises: afterPersist, written, applied })
      return ready
    }
    ready.messagesAfterPersist = afterPersist.filter((message) => message.to !== state.id)
    this.#outstanding = { ready, ownMessages: afterPersist.filter((message) => message.to === state.id), written, applied }
    return ready
  }

  /** Reports that all the work of `ready` is done. */
  advance(ready: Ready): void {
    const outstanding = this.#outstanding
    assert(outstanding?.ready === ready, 'advance() must be called once for each Ready')
    this.#outstanding = undefined
    for (const message of outstanding.ownMessages) step(this.#state, message)
    if (outstanding.written) handleStorageResponse(this.#state, outstanding.written)
    if (outstanding.applied) handleStorageResponse(this.#state, outstanding.applied)
  }
}

/** The response to handle once the whole unstable log is durable. */
function storageAppendResponse(state: RaftState, snapshot: Snapshot | undefined): StorageAppendResponse | undefined {
  const { log } = state
  if (!log.unstable.hasEntries && !snapshot) return undefined
  const { index, term: logTerm } = log.unstable.hasEntries ? log.lastId : { index: 0, term: 0 }
  return {
    type: 'storageAppendResponse',
    from: appendThread,
    to: state.id,
    term: state.term,
    index,
    logTerm,
    ...(snapshot ? { snapshotIndex: snapshot.index } : {}),
  }
}

function storageApplyResponse(state: RaftState, entries: readonly Entry[]): StorageApplyResponse | undefined {
  return entries.length === 0 ? undefined : { type: 'storageApplyResponse', from: applyThread, to: state.id, term: 0, entries }
}

/** Adds the requests for the append thread and the apply thread to `ready`. */
function addStorageRequests(
  state: RaftState,
  ready: Mutable<Ready>,
  {
    promises: afterPersist,
    written,
    applied,
  }: { promises: Message[]; written: StorageAppendResponse | undefined; applied: StorageApplyResponse | undefined },
): void {
  const { hardState, snapshot, entries, mustSync } = ready
  if (hardState || snapshot || entries.length > 0 || afterPersist.length > 0) {
    const responses = written ? [...afterPersist, written] : afterPersist
    const append: Mutable<StorageAppend> = { type: 'storageAppend', ...envelope(state, appendThread), entries, mustSync, responses }
    if (hardState) append.hardState = hardState
    if (snapshot) append.snapshot = snapshot
    ready.append = append
  }
  if (applied) ready.apply = { type: 'storageApply', ...envelope(state, applyThread), entries: applied.entries, responses: [applied] }
}

function softStateOf(state: RaftState): SoftState {
  return { leader: state.leader, role: state.role }
}

function sameSoftState(a: SoftState, b: SoftState): boolean {
  return a.leader === b.leader && a.role === b.role
}

function hardStateOf(state: RaftState): HardState {
  return { term: state.term, vote: state.vote, commit: state.log.committed }
}

function sameHardState(a: HardState, b: HardState): boolean {
  return a.term === b.term && a.vote === b.vote && a.commit === b.commit
}
