/**
 * The store's state machine. Applying a committed entry updates the state and yields one outcome per command. The result depends only on
 * the state and the entry, so replicas that apply the same log reach the same state.
 */
import { unreachable } from '../base/assert.js'
import { CodedError } from '../base/errors.js'
import { refused } from './auth/auth.js'
import { ByteReader } from './bytes.js'
import { type BatchId, type Command, decodeBatchId, decodeCommand } from './command.js'
import { applyTxn } from './mvcc/txn.js'
import type { Alarm, AppliedWrite, NestedOperation, NestedTxn, NestedTxnResult, StoreErrorCode } from './protocol.js'
import type { Entry } from './raft/types.js'
import type { StoreState } from './state.js'

/** The result of one command, or its rejection. */
export type Outcome =
  | { readonly type: 'txn'; readonly result: NestedTxnResult }
  | { readonly type: 'session'; readonly session: number }
  | { readonly type: 'resolved'; readonly write: AppliedWrite }
  | { readonly type: 'compact'; readonly revision: number }
  /** Success, with the keyspace's revision after the command. */
  | { readonly type: 'done'; readonly revision: number }
  /** The alarms that were raised or disarmed. */
  | { readonly type: 'alarm'; readonly alarms: readonly Alarm[] }
  | { readonly type: 'refused'; readonly error: CodedError }

/** Errors that are normal outcomes of a command. They follow from the state, so every replica gets the same ones. */
const expectedErrors: ReadonlySet<string> = new Set<StoreErrorCode>([
  'Compacted',
  'FutureRevision',
  'LeaseNotFound',
  'LeaseExists',
  'KeyNotFound',
  'NoSpace',
  'AuthRefused',
  'NotApplied',
  'SessionExpired',
])

export interface AppliedBatch {
  readonly id: BatchId
  /** One for each command, in order. */
  readonly outcomes: readonly Outcome[]
}

/** Applies a normal entry. Returns undefined for the empty entry of a new leader. Throws code 'DataCorrupt' if it cannot be decoded. */
export function applyEntry(state: StoreState, { data }: Entry): AppliedBatch | undefined {
  if (data.length === 0) return undefined
  const reader = new ByteReader(data)
  const id = decodeBatchId(reader)
  const outcomes: Outcome[] = []
  while (!reader.done) outcomes.push(applyOrReject(state, decodeCommand(reader)))
  return { id, outcomes }
}

function applyOrReject(state: StoreState, command: Command): Outcome {
  try {
    return applyCommand(state, command)
  } catch (error) {
    if (error instanceof CodedError && expectedErrors.has(error.code)) return { type: 'refused', error }
    throw error
  }
}

function applyCommand(state: StoreState, command: Command): Outcome {
  const { keyspace, leases } = state
  switch (command.type) {
    case 'txn':
      return { type: 'txn', result: runTxn(state, command.txn) }
    case 'openSession':
      return { type: 'session', session: state.sessions.open() }
    case 'sessionTxn':
      return { type: 'txn', result: runTxnOnce(state, command) }
    case 'resolveWrite':
      return { type: 'resolved', write: state.sessions.resolve(command.id) }
    case 'compact':
      keyspace.compact(command.revision)
      return { type: 'compact', revision: keyspace.revision }
    case 'leaseGrant':
      if (state.hasAlarm('noSpace')) throw noSpace()
      leases.grant(command.id, command.ttl)
      break
    case 'leaseEnd':
      leases.end(command.id)
      for (const key of keyspace.leaseKeys(command.id)) keyspace.delete({ key })
      keyspace.commit()
      break
    case 'leaseCheckpoint':
      for (const { id, remaining } of command.remaining) leases.checkpoint(id, remaining)
      break
    case 'alarm':
      return { type: 'alarm', alarms: applyAlarm(state, command) }
    case 'auth':
      state.auth.apply(command.change)
      break
    case 'member':
      if (command.gone) state.members.delete(command.member.id)
      else state.members.set(command.member.id, command.member)
      break
    case 'guarded':
      if (state.auth.enabled && state.auth.revision !== command.authRevision) throw refused('etcdserver: revision of auth store is old')
      return applyCommand(state, command.command)
    default:
      return unreachable(command)
  }
  return { type: 'done', revision: keyspace.revision }
}

function runTxn(state: StoreState, txn: NestedTxn): NestedTxnResult {
  if (state.hasAlarm('noSpace') && takesSpace(txn)) throw noSpace()
  return applyTxn(state.keyspace, txn, { hasLease: (id) => state.leases.has(id) })
}

function runTxnOnce(state: StoreState, { id, txn }: Command & { type: 'sessionTxn' }): NestedTxnResult {
  const earlier = state.sessions.admit(id)
  if (earlier) return { ...earlier, results: [] }
  const before = state.keyspace.revision
  const result = runTxn(state, txn)
  if (result.revision > before) state.sessions.record(id, result)
  return result
}

function applyAlarm(state: StoreState, { action, member, alarm }: Command & { type: 'alarm' }): readonly Alarm[] {
  if (action === 'disarm') return state.disarm({ member, type: alarm })
  return alarm ? state.raise({ member, type: alarm }) : []
}

/** Whether a transaction counts against the quota. As in etcd, one without puts does not. */
export function takesSpace({ success, failure }: NestedTxn): boolean {
  const puts = (one: NestedOperation): boolean => one.type === 'put' || (one.type === 'txn' && takesSpace(one))
  return success.some(puts) || failure.some(puts)
}

export function noSpace(): CodedError {
  return new CodedError('NoSpace', 'etcdserver: mvcc: database space exceeded')
}
