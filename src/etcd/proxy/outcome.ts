/**
 * What came of a call to etcd, in the store's codes: above all whether a write is known to have had no effect. It is known when nothing was
 * sent, and when etcd says why it refuses; a connection that breaks, a deadline and a change of leaders leave it open. Next: requests.ts.
 */
import { CodedError } from '../../base/errors.js'
import type { StoreErrorCode } from '../../store/protocol.js'
import { status } from '../errors.js'
import type { LinkFailure } from './link.js'

/** Parts of etcd's texts (api/v3rpc/rpctypes/error.go) that say more than their status. */
const codeOfText: readonly (readonly [text: string, code: StoreErrorCode | 'Overloaded'])[] = [
  ['required revision has been compacted', 'Compacted'],
  ['required revision is a future revision', 'FutureRevision'],
  ['requested lease not found', 'LeaseNotFound'],
  ['lease already exists', 'LeaseExists'],
  ['etcdserver: key not found', 'KeyNotFound'],
  ['database space exceeded', 'NoSpace'],
  ['etcdserver: too many requests', 'Overloaded'],
  // Said before anything is done, to who asks only those that have a leader.
  ['etcdserver: no leader', 'NoLeader'],
]

/** The store's error for whatever a link rejected with. */
export function storeError(error: unknown, doing: 'read' | 'write'): CodedError {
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
      return doing === 'read'
        ? new CodedError('NoLeader', text)
        : new CodedError('LeaderChanged', `${text}; the write may have been applied`)
  }
}

/** For what only replicas of our own can do. */
export function refused(what: string): CodedError {
  return new CodedError('InvalidRequest', `Cannot ${what}: the store is an external etcd; use etcdctl`)
}
