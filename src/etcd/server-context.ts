/** What every service of the API needs: the replica, who may do what, and the header of answers. */
import type { Context } from '../kernel/context.js'
import { bytesOfKey, keyOfBytes } from '../store/mvcc/key-order.js'
import type { KeyValue, Range } from '../store/protocol.js'
import type { Guard, StoreService } from '../store/service.js'
import type { EtcdCall } from './call.js'
import type { Sent } from './codec.js'
import { etcdError } from './errors.js'
import type { KeyValue as KeyValueMessage, Member, ResponseHeader } from './generated/messages.js'

/** What needs cryptography. */
export interface Secrets {
  /** A form of the password that is safe to keep. */
  hash(password: string): Promise<string>
  verify(password: string, hash: string): Promise<boolean>
  /** A text that nobody can guess. */
  token(): string
  sha256(): { update(bytes: Uint8Array): void; digest(): Uint8Array }
}

export interface EtcdServer {
  readonly context: Context
  readonly store: StoreService
  readonly secrets: Secrets
  readonly clusterId: number
  /** The members as the API tells them. */
  members(): readonly Sent<Member>[]
  header(revision?: number): Sent<ResponseHeader>
  readonly access: Access
}

/** Who may do what, when users and roles count at all. */
export interface Access {
  /** The user who calls, and the state of the users at which that was found. Throws when it cannot be told. */
  user(call: EtcdCall): { readonly name: string } & Required<Guard>
  /** Throws unless the caller may read, or write, every key of all these ranges. Returns what a write must be guarded with. */
  check(call: EtcdCall, reads: readonly Range[], writes: readonly Range[]): Guard
  /** Throws unless the caller may do everything. */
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
    // A certificate of the cluster's is enough to connect; it speaks for a user only where there is one of its name.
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

/** etcd's key and range_end as a range: an empty end is one key, a zero byte is to the last key. */
export function rangeOf({ key, range_end }: { readonly key: Uint8Array; readonly range_end: Uint8Array }): Range {
  return { key: keyOfBytes(key), end: range_end.length === 0 ? undefined : keyOfBytes(range_end) }
}

export function keyValueOf({ key, value, createRevision, modRevision, version, lease }: KeyValue): Sent<KeyValueMessage> {
  return { key: bytesOfKey(key), value, create_revision: createRevision, mod_revision: modRevision, version, lease }
}
