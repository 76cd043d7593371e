/** The dependencies shared by the API's services: the replica, authorization and response headers. */
import type { Context } from '../../kernel/context.js'
import { bytesOfKey, keyOfBytes } from '../mvcc/key-order.js'
import type { KeyValue, Range } from '../protocol.js'
import type { Guard, StoreService } from '../service.js'
import type { EtcdCall } from './call.js'
import type { Sent } from './codec.js'
import { etcdError } from './errors.js'
import type { KeyValue as KeyValueMessage, Member, ResponseHeader } from './generated/messages.js'

/** The port for cryptography. */
export interface Secrets {
  /** Returns a password hash that is safe to store. */
  hash(password: string): Promise<string>
  verify(password: string, hash: string): Promise<boolean>
  /** Returns an unguessable token. */
  token(): string
  sha256(): { update(bytes: Uint8Array): void; digest(): Uint8Array }
}

export interface EtcdServer {
  readonly context: Context
  readonly store: StoreService
  readonly secrets: Secrets
  readonly clusterId: number
  /** The members, in etcd's format. */
  members(): readonly Sent<Member>[]
  header(revision?: number): Sent<ResponseHeader>
  readonly access: Access
}

/** Authorization checks. Both checks pass if authentication is disabled. */
export interface Access {
  /** Returns the calling user and the current auth revision. Throws if the caller is not authenticated. */
  user(call: EtcdCall): { readonly name: string } & Required<Guard>
  /** Throws unless the caller may read all of `reads` and write all of `writes`. Returns the guard for the write. */
  check(call: EtcdCall, reads: readonly Range[], writes: readonly Range[]): Guard
  /** Throws unless the caller has the root role. */
  checkAdmin(call: EtcdCall): void
}

export function createAccess(store: StoreService): Access {
  const user: Access['user'] = ({ token, commonName }) => {
    const { auth } = store
    if (token !== undefined) {
      const name = auth.tokens.get(token)
      if (name === undefined) throw etcdError('etcdserver: invalid auth token')
      return { name, authRevision: auth.revision }
    }
    // Any certificate from the cluster's CA can connect, but it authenticates only if a user has its common name.
    if (commonName !== undefined && auth.findUser(commonName)) return { name: commonName, authRevision: auth.revision }
    throw etcdError('etcdserver: user name is empty')
  }
  return {
    user,
    check(call, reads, writes) {
      const { auth } = store
      // Revisions start at 1, so the write is refused if authentication is on by the time it is applied.
      if (!auth.enabled) return { authRevision: 0 }
      const { name, authRevision } = user(call)
      if (!reads.every((range) => auth.permits(name, 'read', range)) || !writes.every((range) => auth.permits(name, 'write', range)))
        throw etcdError('etcdserver: permission denied')
      return { authRevision }
    },
    checkAdmin(call) {
      const { auth } = store
      if (auth.enabled && !auth.isAdmin(user(call).name)) throw etcdError('etcdserver: permission denied')
    },
  }
}

/** Converts etcd's key and range_end. An empty end selects one key, and a zero byte means no upper bound. */
export function rangeOf({ key, range_end }: { readonly key: Uint8Array; readonly range_end: Uint8Array }): Range {
  return { key: keyOfBytes(key), end: range_end.length === 0 ? undefined : keyOfBytes(range_end) }
}

export function keyValueOf({ key, value, createRevision, modRevision, version, lease }: KeyValue): Sent<KeyValueMessage> {
  return { key: bytesOfKey(key), value, create_revision: createRevision, mod_revision: modRevision, version, lease }
}
