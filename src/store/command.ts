/**
 * The format of a normal log entry: one batch of commands from one replica. The replica that received the requests encodes the batch once,
 * and the same bytes are proposed, logged, replicated and applied.
 *
 * batch = version:1 replica:uint life:uint number:uint command*
 * command = type:1 followed by its fields (see `commandType` and encodeCommand)
 *
 * (replica, life, number) identifies a batch permanently. `life` is a random number that the replica draws at each start, so an entry from
 * before a restart is never mistaken for a batch that a client is waiting for now.
 */
import { unreachable } from '../base/assert.js'
import { CodedError } from '../base/errors.js'
import type { AuthChange } from './auth/auth.js'
import type { ByteReader, ByteWriter } from './bytes.js'
import type { Alarm, NestedOperation, NestedTxn, RangeCompare, RangeParams, RangeSort, WriteId } from './protocol.js'
import type { MemberRecord } from './state.js'

export type Command =
  | { readonly type: 'txn'; readonly txn: NestedTxn }
  | { readonly type: 'openSession' }
  | { readonly type: 'sessionTxn'; readonly id: WriteId; readonly txn: NestedTxn }
  | { readonly type: 'resolveWrite'; readonly id: WriteId }
  | { readonly type: 'compact'; readonly revision: number }
  | { readonly type: 'leaseGrant'; readonly id: number; readonly ttl: number }
  | { readonly type: 'leaseEnd'; readonly id: number }
  | { readonly type: 'leaseCheckpoint'; readonly remaining: readonly { readonly id: number; readonly remaining: number }[] }
  /** `member` 0 selects all members. Without `alarm`, all alarm types are selected. */
  | { readonly type: 'alarm'; readonly action: 'raise' | 'disarm'; readonly member: number; readonly alarm?: Alarm['type'] }
  | { readonly type: 'auth'; readonly change: AuthChange }
  /** Sets a member's record, or deletes it if `gone` is set. */
  | { readonly type: 'member'; readonly member: MemberRecord; readonly gone?: boolean }
  /** Applied only if the auth state is still at the revision at which the command was authorized. */
  | { readonly type: 'guarded'; readonly authRevision: number; readonly command: Exclude<Command, { readonly type: 'guarded' }> }

export interface BatchId {
  readonly replica: number
  readonly life: number
  readonly number: number
}

const formatVersion = 1
const commandType = {
  txn: 1,
  compact: 2,
  leaseGrant: 3,
  leaseEnd: 4,
  leaseCheckpoint: 5,
  alarm: 6,
  auth: 7,
  member: 8,
  guarded: 9,
  openSession: 10,
  sessionTxn: 11,
  resolveWrite: 12,
  /** A prefix of `txn` or `sessionTxn`, which sets the option of that name. */
  revisionPerKey: 13,
} as const
const targets = ['version', 'createRevision', 'modRevision', 'value', 'lease'] as const
const relations = ['=', '!=', '<', '>'] as const
const sorts = ['key', 'version', 'createRevision', 'modRevision', 'value'] as const
const alarms = [undefined, 'noSpace', 'corrupt'] as const
const operationType = { put: 1, delete: 2, range: 3, txn: 4 } as const
const flag = { end: 1, previous: 2, keysOnly: 4, countOnly: 8, ignoreValue: 16, ignoreLease: 32, sortedOrFiltered: 64 } as const
/** The bit of a comparison's type byte that says that it has a range end. */
const compareEnd = 128

/** Writes a batch's header. */
export function encodeBatchId(out: ByteWriter, { replica, life, number }: BatchId): void {
  out.byte(formatVersion)
  for (const value of [replica, life, number]) out.uint(value)
}

/** Reads a batch's header. Its commands follow until the reader is done. Throws code 'DataCorrupt'. */
export function decodeBatchId(reader: ByteReader): BatchId {
  const version = reader.byte()
  if (version !== formatVersion)
    throw new CodedError('DataCorrupt', `Cannot read a log entry: format version is ${version}, expected ${formatVersion}`)
  return { replica: reader.uint(), life: reader.uint(), number: reader.uint() }
}

export function encodeCommand(out: ByteWriter, command: Command): void {
  if ('txn' in command && command.txn.revisionPerKey) out.byte(commandType.revisionPerKey)
  out.byte(commandType[command.type])
  switch (command.type) {
    case 'txn':
      return encodeTxn(out, command.txn)
    case 'openSession':
      return
    case 'sessionTxn':
      encodeWriteId(out, command.id)
      return encodeTxn(out, command.txn)
    case 'resolveWrite':
      return encodeWriteId(out, command.id)
    case 'compact':
      return out.uint(command.revision)
    case 'leaseGrant':
      out.uint(command.id)
      return out.uint(command.ttl)
    case 'leaseEnd':
      return out.uint(command.id)
    case 'leaseCheckpoint':
      out.uint(command.remaining.length)
      for (const one of command.remaining) for (const value of [one.id, one.remaining]) out.uint(value)
      return
    case 'alarm':
      out.byte(command.action === 'raise' ? 1 : 0)
      out.uint(command.member)
      return out.byte(alarms.indexOf(command.alarm))
    case 'auth':
      return out.text(JSON.stringify(command.change))
    case 'member':
      return out.text(JSON.stringify({ member: command.member, gone: command.gone }))
    case 'guarded':
      out.uint(command.authRevision)
      return encodeCommand(out, command.command)
    default:
      return unreachable(command)
  }
}

/** Throws code 'DataCorrupt'. Values are views of the entry's bytes. */
export function decodeCommand(reader: ByteReader): Command {
  const type = reader.byte()
  switch (type) {
    case commandType.txn:
      return { type: 'txn', txn: decodeTxn(reader) }
    case commandType.openSession:
      return { type: 'openSession' }
    case commandType.sessionTxn:
      return { type: 'sessionTxn', id: decodeWriteId(reader), txn: decodeTxn(reader) }
    case commandType.revisionPerKey: {
      const command = decodeCommand(reader)
      if (!('txn' in command)) throw unknown('a transaction option without a transaction')
      return { ...command, txn: { ...command.txn, revisionPerKey: true } }
    }
    case commandType.resolveWrite:
      return { type: 'resolveWrite', id: decodeWriteId(reader) }
    case commandType.compact:
      return { type: 'compact', revision: reader.uint() }
    case commandType.leaseGrant:
      return { type: 'leaseGrant', id: reader.uint(), ttl: reader.uint() }
    case commandType.leaseEnd:
      return { type: 'leaseEnd', id: reader.uint() }
    case commandType.leaseCheckpoint:
      return { type: 'leaseCheckpoint', remaining: list(reader, () => ({ id: reader.uint(), remaining: reader.uint() })) }
    case commandType.alarm: {
      const action = reader.byte() === 1 ? 'raise' : 'disarm'
      const member = reader.uint()
      const alarm = alarms[reader.byte()]
      return { type: 'alarm', action, member, ...(alarm ? { alarm } : {}) }
    }
    case commandType.auth:
      return { type: 'auth', change: JSON.parse(reader.text()) as AuthChange }
    case commandType.member:
      return { type: 'member', ...(JSON.parse(reader.text()) as { member: MemberRecord; gone?: boolean }) }
    case commandType.guarded: {
      const authRevision = reader.uint()
      const command = decodeCommand(reader)
      if (command.type === 'guarded') throw unknown('a nested guard')
      return { type: 'guarded', authRevision, command }
    }
    default:
      throw unknown(`unknown command type ${type}`)
  }
}

function encodeWriteId(out: ByteWriter, { session, sequence, oldestPending }: WriteId): void {
  out.uint(session)
  out.uint(sequence)
  out.uint(oldestPending)
}

function decodeWriteId(reader: ByteReader): WriteId {
  return { session: reader.uint(), sequence: reader.uint(), oldestPending: reader.uint() }
}

function encodeTxn(out: ByteWriter, { compare, success, failure }: NestedTxn): void {
  out.uint(compare.length)
  for (const one of compare) encodeCompare(out, one)
  for (const operations of [success, failure]) {
    out.uint(operations.length)
    for (const one of operations) encodeOperation(out, one)
  }
}

function decodeTxn(reader: ByteReader): NestedTxn {
  const compare = list(reader, decodeCompare)
  const success = list(reader, decodeOperation)
  return { compare, success, failure: list(reader, decodeOperation) }
}

function encodeCompare(out: ByteWriter, { key, end, target, is, value }: RangeCompare): void {
  out.byte(targets.indexOf(target) * 4 + relations.indexOf(is) + (end === undefined ? 0 : compareEnd))
  out.text(key)
  if (end !== undefined) out.text(end)
  if (typeof value === 'number') out.uint(value)
  else out.blob(value)
}

function decodeCompare(reader: ByteReader): RangeCompare {
  const all = reader.byte()
  const both = all & ~compareEnd
  const target = targets[both >> 2]
  const is = relations[both & 3]
  if (!target || !is) throw unknown(`unknown comparison type ${all}`)
  const key = reader.text()
  const end = (all & compareEnd) !== 0 ? reader.text() : undefined
  return { key, end, target, is, value: target === 'value' ? reader.blob() : reader.uint() }
}

function encodeOperation(out: ByteWriter, operation: NestedOperation): void {
  out.byte(operationType[operation.type])
  switch (operation.type) {
    case 'put':
      out.byte(
        (operation.previous ? flag.previous : 0) |
          (operation.ignoreValue ? flag.ignoreValue : 0) |
          (operation.ignoreLease ? flag.ignoreLease : 0),
      )
      out.text(operation.key)
      out.uint(operation.lease ?? 0)
      return out.blob(operation.value)
    case 'delete':
      out.byte((operation.end === undefined ? 0 : flag.end) | (operation.previous ? flag.previous : 0))
      out.text(operation.key)
      if (operation.end !== undefined) out.text(operation.end)
      return
    case 'range':
      return encodeRange(out, operation)
    case 'txn':
      return encodeTxn(out, operation)
    default:
      return unreachable(operation)
  }
}

function encodeRange(out: ByteWriter, params: RangeParams): void {
  const { key, end, revision = 0, limit = 0, keysOnly, countOnly, sort } = params
  const bounds = [params.minModRevision ?? 0, params.maxModRevision ?? 0, params.minCreateRevision ?? 0, params.maxCreateRevision ?? 0]
  const isSortedOrFiltered = sort !== undefined || bounds.some((one) => one !== 0)
  out.byte(
    (end === undefined ? 0 : flag.end) |
      (keysOnly ? flag.keysOnly : 0) |
      (countOnly ? flag.countOnly : 0) |
      (isSortedOrFiltered ? flag.sortedOrFiltered : 0),
  )
  out.text(key)
  if (end !== undefined) out.text(end)
  out.uint(revision)
  out.uint(limit)
  if (!isSortedOrFiltered) return
  out.byte(sort ? 1 + sorts.indexOf(sort.by) * 2 + (sort.descending ? 1 : 0) : 0)
  for (const one of bounds) out.uint(one)
}

/** Builds each object as one literal, because object spread would cost more than applying the operation. */
function decodeOperation(reader: ByteReader): NestedOperation {
  const type = reader.byte()
  if (type === operationType.txn) {
    const { compare, success, failure } = decodeTxn(reader)
    return { type: 'txn', compare, success, failure }
  }
  const flags = reader.byte()
  const key = reader.text()
  if (type === operationType.put)
    return {
      type: 'put',
      key,
      lease: reader.uint(),
      value: reader.blob(),
      previous: (flags & flag.previous) !== 0,
      ignoreValue: (flags & flag.ignoreValue) !== 0,
      ignoreLease: (flags & flag.ignoreLease) !== 0,
    }
  const end = (flags & flag.end) !== 0 ? reader.text() : undefined
  if (type === operationType.delete) return { type: 'delete', key, end, previous: (flags & flag.previous) !== 0 }
  if (type !== operationType.range) throw unknown(`unknown operation type ${type}`)
  const revision = reader.uint()
  const limit = reader.uint()
  const isSortedOrFiltered = (flags & flag.sortedOrFiltered) !== 0
  return {
    type: 'range',
    key,
    end,
    revision,
    limit,
    keysOnly: (flags & flag.keysOnly) !== 0,
    countOnly: (flags & flag.countOnly) !== 0,
    sort: isSortedOrFiltered ? decodeSort(reader.byte()) : undefined,
    minModRevision: isSortedOrFiltered ? reader.uint() : 0,
    maxModRevision: isSortedOrFiltered ? reader.uint() : 0,
    minCreateRevision: isSortedOrFiltered ? reader.uint() : 0,
    maxCreateRevision: isSortedOrFiltered ? reader.uint() : 0,
  }
}

function decodeSort(order: number): RangeSort | undefined {
  const by = sorts[(order - 1) >> 1]
  return order > 0 && by ? { by, descending: (order - 1) % 2 === 1 } : undefined
}

function list<T>(reader: ByteReader, one: (reader: ByteReader) => T): T[] {
  const items: T[] = []
  for (let left = reader.uint(); left > 0; left--) items.push(one(reader))
  return items
}

function unknown(what: string): CodedError {
  return new CodedError('DataCorrupt', `Cannot read a log entry: it has ${what}`)
}
