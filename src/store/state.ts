/** The replicated state machine's data: the keyspace, leases, alarms, users, member records and sessions. A snapshot is a copy of it. */
import { Auth, type AuthData } from './auth/auth.js'
import { type Lease, Leases } from './lease/leases.js'
import { Keyspace } from './mvcc/keyspace.js'
import type { Alarm } from './protocol.js'
import { Sessions, type SessionsData } from './sessions.js'

/** A member's attributes, as set through the etcd API (etcd's Member). */
export interface MemberRecord {
  readonly id: number
  /** Empty until the member has started. */
  readonly name: string
  readonly peerUrls: readonly string[]
}

/** Everything except the keyspace, as plain data for snapshots. */
export interface StateExtras {
  readonly leases?: readonly Lease[]
  readonly alarms?: readonly Alarm[]
  readonly auth?: AuthData
  readonly members?: readonly MemberRecord[]
  readonly sessions?: SessionsData | undefined
}

export class StoreState {
  readonly keyspace: Keyspace
  readonly leases: Leases
  readonly auth: Auth
  readonly sessions: Sessions
  #alarms: readonly Alarm[]
  /** Records of the members whose attributes differ from the defaults. */
  readonly members: Map<number, MemberRecord>

  /** Creates an empty state, or restores one from a snapshot's parts. */
  constructor(keyspace: Keyspace = new Keyspace(), extras: StateExtras = {}) {
    this.keyspace = keyspace
    this.leases = new Leases(extras.leases)
    this.auth = new Auth(extras.auth)
    this.sessions = new Sessions(extras.sessions)
    this.#alarms = extras.alarms ?? []
    this.members = new Map((extras.members ?? []).map((member) => [member.id, member]))
  }

  get alarms(): readonly Alarm[] {
    return this.#alarms
  }

  hasAlarm(type: Alarm['type']): boolean {
    return this.#alarms.some((alarm) => alarm.type === type)
  }

  /** Raises an alarm, unless it is already raised, and returns it. */
  raise(alarm: Alarm): readonly Alarm[] {
    if (this.#alarms.some(({ member, type }) => member === alarm.member && type === alarm.type)) return [alarm]
    this.#alarms = [...this.#alarms, alarm]
    return [alarm]
  }

  /** Disarms and returns the matching alarms. `member` 0 matches every member. */
  disarm({ member, type }: { readonly member: number; readonly type: Alarm['type'] | undefined }): readonly Alarm[] {
    const gone = this.#alarms.filter((one) => (member === 0 || one.member === member) && (type === undefined || one.type === type))
    this.#alarms = this.#alarms.filter((one) => !gone.includes(one))
    return gone
  }

  /** Returns undefined if there is nothing to store besides the keyspace. */
  extras(): StateExtras | undefined {
    const auth = this.auth.data()
    const untouched = auth.revision === 1 && auth.users.length === 0 && auth.roles.length === 0
    const sessions = this.sessions.data()
    if (this.leases.size === 0 && this.#alarms.length === 0 && untouched && this.members.size === 0 && !sessions) return undefined
    return { leases: this.leases.all(), alarms: this.#alarms, auth, members: [...this.members.values()], sessions }
  }
}
