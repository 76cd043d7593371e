/**
 * Maps a failed etcd call to the store's error codes. The key question is whether a write is known to have had no effect. That is so if
 * nothing was sent, or if etcd rejected it with a reason. After a broken connection, a timeout or a leader change, the outcome is unknown.
 */
import { CodedError } from '../../../base/errors.js'
import type { StoreErrorCode } from '../../protocol.js'
import { status } from '../errors.js'
import type { LinkFailure } from './link.js'

/** Substrings of etcd's messages (api/v3rpc/rpctypes/error.go) that are more specific than their status. */
const codeOfText: readonly (readonly [text: string, code: StoreErrorCode | 'Overloaded'])[] = [
  ['required revision has been compacted', 'Compacted'],
  ['required revision is a future revision', 'FutureRevision'],
  ['requested lease not found', 'LeaseNotFound'],
  ['lease already exists', 'LeaseExists'],
  ['etcdserver: key not found', 'KeyNotFound'],
  ['database space exceeded', 'NoSpace'],
  ['etcdserver: too many requests', 'Overloaded'],
  // With the `hasleader` metadata, etcd returns this before doing any work.
  ['etcdserver: no leader', 'NoLeader'],
]

/** Converts a link's error to a store error. */
export function storeError(error: unknown, access: 'read' | 'write'): CodedError {
  if (error instanceof CodedError) return error
  const { status: code, sent, message } = error as Partial<LinkFailure>
  if (typeof code !== 'number') throw error
  const text = `etcd: ${message}`
  if (!sent) return new CodedError('NoLeader', text)
  const known = codeOfText.find(([part]) => message?.includes(part))
  if (known) return new CodedError(known[1], text)
  switch (code) {
    case status.invalidArgument:
    case status.outOfRange:
    case status.failedPrecondition:
    case status.notFound:
    case status.resourceExhausted:
    case status.unimplemented:
      return new CodedError('InvalidRequest', text)
    case status.permissionDenied:
    case status.unauthenticated:
      return new CodedError('AuthRefused', text, { details: { reason: message } })
    default:
      return access === 'read'
        ? new CodedError('NoLeader', text)
        : new CodedError('LeaderChanged', `${text}; the write may have been applied`)
  }
}

/** The error for an operation that only the built-in replicas support. */
export function unsupported(what: string): CodedError {
  return new CodedError('InvalidRequest', `Cannot ${what}: the store is an external etcd; use etcdctl`)
}
