/**
 * Users, roles and permissions, modelled on etcd's server/auth/store.go. They are part of the replicated state. Only password hashes are
 * stored. The etcd API (src/store/etcd) authenticates callers, and asks this module to authorize them.
 *
 * Errors have code 'AuthRefused' and etcd's message.
 */
import { unreachable } from '../../base/assert.js'
import { CodedError } from '../../base/errors.js'
import { orderOf } from '../mvcc/key-order.js'
import type { Range } from '../protocol.js'

export interface Permission extends Range {
  readonly type: 'read' | 'write' | 'readwrite'
}

export interface User {
  readonly name: string
  /** Opaque to the store. Empty for a user who has no password and authenticates with a certificate. */
  readonly passwordHash: string
  /** Sorted. */
  readonly roles: readonly string[]
}

export interface Role {
  readonly name: string
  /** Sorted by key. */
  readonly permissions: readonly Permission[]
}

/** A change to the auth state, as stored in the log. */
export type AuthChange =
  | { readonly op: 'enable' }
  | { readonly op: 'disable' }
  /** Issues a token to a user whose password was verified at this auth revision. */
  | { readonly op: 'authenticate'; readonly name: string; readonly token: string; readonly revision: number }
  | { readonly op: 'userAdd'; readonly name: string; readonly passwordHash: string }
  | { readonly op: 'userDelete'; readonly name: string }
  | { readonly op: 'userChangePassword'; readonly name: string; readonly passwordHash: string }
  | { readonly op: 'userGrantRole'; readonly name: string; readonly role: string }
  | { readonly op: 'userRevokeRole'; readonly name: string; readonly role: string }
  | { readonly op: 'roleAdd'; readonly role: string }
  | { readonly op: 'roleDelete'; readonly role: string }
  | { readonly op: 'roleGrant'; readonly role: string; readonly permission: Permission }
  | { readonly op: 'roleRevoke'; readonly role: string; readonly range: Range }

/** The auth state as plain data, for snapshots. Tokens are omitted, so clients must authenticate again. */
export interface AuthData {
  readonly enabled: boolean
  readonly revision: number
  readonly users: readonly User[]
  readonly roles: readonly Role[]
}

/** The maximum number of valid tokens. The oldest is evicted first. */
const tokensMax = 10_000

/** The name of the superuser, and of the role that may do everything. */
const root = 'root'

export class Auth {
  #enabled = false
  #revision = 1
  readonly #users = new Map<string, User>()
  readonly #roles = new Map<string, Role>()
  /** Maps each token to its user's name. */
  readonly tokens = new Map<string, string>()

  constructor(data?: AuthData) {
    if (!data) return
    this.#enabled = data.enabled
    this.#revision = data.revision
    for (const user of data.users) this.#users.set(user.name, user)
    for (const role of data.roles) this.#roles.set(role.name, role)
  }

  get enabled(): boolean {
    return this.#enabled
  }

  /** Increases with every change to users or roles, which invalidates checks made at an earlier revision. */
  get revision(): number {
    return this.#revision
  }

  data(): AuthData {
    return { enabled: this.#enabled, revision: this.#revision, users: [...this.#users.values()], roles: [...this.#roles.values()] }
  }

  /** Sorted by name, as in etcd's own store. */
  userNames(): string[] {
    return [...this.#users.keys()].sort()
  }

  roleNames(): string[] {
    return [...this.#roles.keys()].sort()
  }

  /** Throws 'AuthRefused'. */
  user(name: string): User {
    const user = this.#users.get(name)
    if (!user) throw refused('etcdserver: user name not found')
    return user
  }

  findUser(name: string): User | undefined {
    return this.#users.get(name)
  }

  /** Throws 'AuthRefused'. */
  role(name: string): Role {
    const role = this.#roles.get(name)
    if (!role) throw refused('etcdserver: role name not found')
    return role
  }

  isAdmin(name: string): boolean {
    return this.#users.get(name)?.roles.includes(root) ?? false
  }

  /** Whether the user's roles, taken together, allow reading or writing every key of a range. */
  permits(name: string, type: 'read' | 'write', range: Range): boolean {
    const user = this.#users.get(name)
    if (!user) return false
    if (user.roles.includes(root)) return true
    const granted = user.roles
      .flatMap((role) => this.#roles.get(role)?.permissions ?? [])
      .filter((one) => one.type === 'readwrite' || one.type === type)
    return covers(granted, range)
  }

  /** Applies a change, or throws 'AuthRefused' and changes nothing. */
  apply(change: AuthChange): void {
    switch (change.op) {
      case 'enable':
        return this.#enable()
      case 'disable':
        if (!this.#enabled) return
        this.#enabled = false
        this.tokens.clear()
        break
      case 'authenticate':
        return this.#authenticate(change)
      case 'userAdd':
      case 'userDelete':
      case 'userChangePassword':
        this.#changeUser(change)
        break
      case 'userGrantRole':
        if (!this.#grantRole(change)) return
        break
      case 'userRevokeRole':
        this.#revokeRole(change)
        break
      case 'roleAdd':
      case 'roleDelete':
        this.#changeRole(change)
        break
      case 'roleGrant':
      case 'roleRevoke':
        this.#changePermission(change)
        break
      default:
        return unreachable(change)
    }
    this.#revision++
  }

  #enable(): void {
    if (this.#enabled) return
    const user = this.#users.get(root)
    if (!user) throw refused('etcdserver: root user does not exist')
    if (!user.roles.includes(root)) throw refused('etcdserver: root user does not have root role')
    this.#enabled = true
  }

  #authenticate({ name, token, revision }: AuthChange & { op: 'authenticate' }): void {
    if (!this.#enabled) throw refused('etcdserver: authentication is not enabled')
    if (revision !== this.#revision) throw refused('etcdserver: revision of auth store is old')
    this.tokens.set(token, name)
    const [oldest] = this.tokens.keys()
    if (this.tokens.size > tokensMax && oldest !== undefined) this.tokens.delete(oldest)
  }

  #changeUser(change: AuthChange & { op: 'userAdd' | 'userDelete' | 'userChangePassword' }): void {
    const { name } = change
    if (change.op === 'userAdd') {
      if (name === '') throw refused('etcdserver: user name is empty')
      if (this.#users.has(name)) throw refused('etcdserver: user name already exists')
      this.#users.set(name, { name, passwordHash: change.passwordHash, roles: [] })
      return
    }
    if (change.op === 'userDelete' && this.#enabled && name === root) throw refused('etcdserver: invalid auth management')
    const user = this.user(name)
    if (change.op === 'userDelete') this.#users.delete(name)
    else this.#users.set(name, { ...user, passwordHash: change.passwordHash })
    this.#forgetTokens(name)
  }

  /** Returns false if the user already had the role. */
  #grantRole({ name, role }: AuthChange & { op: 'userGrantRole' }): boolean {
    const user = this.user(name)
    if (role !== root) this.role(role)
    if (user.roles.includes(role)) return false
    this.#users.set(name, { ...user, roles: [...user.roles, role].sort() })
    return true
  }

  #revokeRole({ name, role }: AuthChange & { op: 'userRevokeRole' }): void {
    if (this.#enabled && name === root && role === root) throw refused('etcdserver: invalid auth management')
    const user = this.user(name)
    if (!user.roles.includes(role)) throw refused('etcdserver: role is not granted to the user')
    this.#users.set(name, { ...user, roles: user.roles.filter((one) => one !== role) })
  }

  #changeRole({ op, role }: AuthChange & { op: 'roleAdd' | 'roleDelete' }): void {
    if (op === 'roleAdd') {
      if (role === '') throw refused('etcdserver: role name is empty')
      if (this.#roles.has(role)) throw refused('etcdserver: role name already exists')
      this.#roles.set(role, { name: role, permissions: [] })
      return
    }
    if (this.#enabled && role === root) throw refused('etcdserver: invalid auth management')
    this.role(role)
    this.#roles.delete(role)
    for (const user of [...this.#users.values()])
      if (user.roles.includes(role)) {
        this.#users.set(user.name, { ...user, roles: user.roles.filter((one) => one !== role) })
        this.#forgetTokens(user.name)
      }
  }

  #changePermission(change: AuthChange & { op: 'roleGrant' | 'roleRevoke' }): void {
    const role = this.role(change.role)
    const range = change.op === 'roleGrant' ? change.permission : change.range
    const others = role.permissions.filter(({ key, end }) => key !== range.key || end !== range.end)
    if (change.op === 'roleRevoke') {
      if (others.length === role.permissions.length) throw refused('etcdserver: permission is not granted to the role')
      this.#roles.set(role.name, { ...role, permissions: others })
      return
    }
    const permissions = [...others, change.permission].sort((a, b) => compareOrder(orderOf(a.key), orderOf(b.key)))
    this.#roles.set(role.name, { ...role, permissions })
  }

  #forgetTokens(name: string): void {
    for (const [token, user] of [...this.tokens]) if (user === name) this.tokens.delete(token)
  }
}

export function refused(message: string): CodedError {
  return new CodedError('AuthRefused', message)
}

/** Whether the union of `granted` contains all of `wanted`. Sweeps the granted ranges in key order, looking for a gap. */
function covers(granted: readonly Range[], wanted: Range): boolean {
  const high = (range: Range): string | undefined =>
    range.end === undefined ? `${orderOf(range.key)}\0` : range.end === '\0' ? undefined : orderOf(range.end)
  const parts = granted.map((one) => ({ low: orderOf(one.key), high: high(one) })).sort((a, b) => compareOrder(a.low, b.low))
  const end = high(wanted)
  let reached: string = orderOf(wanted.key)
  for (const part of parts) {
    if (part.low > reached) return false
    if (part.high === undefined || (end !== undefined && part.high >= end)) return true
    if (part.high > reached) reached = part.high
  }
  return false
}

function compareOrder(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0
}
