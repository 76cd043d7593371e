/** etcd's errors: a gRPC status and etcd's exact message (api/v3rpc/rpctypes/error.go). Clients identify an error by its message. */

/** gRPC status codes. */
export const status = {
  cancelled: 1,
  unknown: 2,
  invalidArgument: 3,
  deadlineExceeded: 4,
  notFound: 5,
  permissionDenied: 7,
  resourceExhausted: 8,
  failedPrecondition: 9,
  outOfRange: 11,
  unimplemented: 12,
  internal: 13,
  unavailable: 14,
  unauthenticated: 16,
} as const

/** An error response. */
export class EtcdError extends Error {
  override readonly name = 'EtcdError'
  readonly status: number

  constructor(code: number, message: string) {
    super(message)
    this.status = code
  }
}

/** The statuses of etcd's messages, where they are not InvalidArgument. */
const statusOfText: Readonly<Record<string, number>> = {
  'etcdserver: too large lease TTL': status.outOfRange,
  'etcdserver: root user does not exist': status.failedPrecondition,
  'etcdserver: root user does not have root role': status.failedPrecondition,
  'etcdserver: user name already exists': status.failedPrecondition,
  'etcdserver: user name not found': status.failedPrecondition,
  'etcdserver: role name already exists': status.failedPrecondition,
  'etcdserver: role name not found': status.failedPrecondition,
  'etcdserver: role is not granted to the user': status.failedPrecondition,
  'etcdserver: permission is not granted to the role': status.failedPrecondition,
  'etcdserver: authentication is not enabled': status.failedPrecondition,
  'etcdserver: permission denied': status.permissionDenied,
  'etcdserver: invalid auth token': status.unauthenticated,
}

/** etcd's status and message for each store error code. Without a message, the error's own is used. */
const ofCode: Readonly<Record<string, readonly [number, string?]>> = {
  Compacted: [status.outOfRange, 'etcdserver: mvcc: required revision has been compacted'],
  FutureRevision: [status.outOfRange, 'etcdserver: mvcc: required revision is a future revision'],
  LeaseNotFound: [status.notFound, 'etcdserver: requested lease not found'],
  LeaseExists: [status.failedPrecondition, 'etcdserver: lease already exists'],
  KeyNotFound: [status.invalidArgument, 'etcdserver: key not found'],
  NoSpace: [status.resourceExhausted, 'etcdserver: mvcc: database space exceeded'],
  NoLeader: [status.unavailable, 'etcdserver: no leader'],
  NotLeader: [status.failedPrecondition, 'etcdserver: not leader'],
  LeaderChanged: [status.unavailable, 'etcdserver: request timed out, possibly due to previous leader failure'],
  Overloaded: [status.resourceExhausted, 'etcdserver: too many requests'],
  DeadlineExceeded: [status.unavailable, 'etcdserver: request timed out'],
}

/** Creates an error with this message and the status that etcd uses for it. */
export function etcdError(text: string): EtcdError {
  return new EtcdError(statusOfText[text] ?? status.invalidArgument, text)
}

/** Converts any error to a response. It checks `code` and not the class, because the store's modules may be in another bundle. */
export function toEtcdError(error: unknown): EtcdError {
  if (error instanceof EtcdError) return error
  const { code, message } = error as { readonly code?: unknown; readonly message?: string }
  const known = typeof code === 'string' ? ofCode[code] : undefined
  if (known) return new EtcdError(known[0], known[1] ?? message ?? '')
  if (code === 'InvalidRequest' || code === 'AuthRefused') return etcdError(message ?? '')
  return new EtcdError(status.unknown, message ?? String(error))
}

/** Returns a store error's code, without relying on its class. */
export function storeCode(error: unknown): string | undefined {
  const { code } = error as { readonly code?: unknown }
  return typeof code === 'string' ? code : undefined
}
