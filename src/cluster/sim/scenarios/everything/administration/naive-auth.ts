/** A reference model of etcd's users, roles and permissions (server/auth/store.go). */
import { CodedError } from '../../../../../base/errors.js'
import type { Range } from '../../../../../store/protocol.js'
import type { StoreService } from '../../../ports.js'
import { within } from './naive-store.js'

export type AuthChange = Parameters<StoreService['changeAuth']>[0]
type Permission = Extract<AuthChange, { op: 'roleGrant' }>['permission']

function need(condition: unknown): asserts condition {
  if (!condition) throw new CodedError('AuthRefused', '')
}

const isOf = (range: Range) => (permission: Permission) => permission.key === range.key && permission.end === range.end

export class NaiveAuth {
  enabled = false
  revision = 1
  readonly users = new Map<string, { passwordHash: string; readonly roles: Set<string> }>()
  readonly roles = new Map<string, Permission[]>()
  /** The user of each valid token. */
  readonly tokens = new Map<string, string>()

  /** Throws 'AuthRefused'. */
  apply(change: AuthChange): void {
    if (this.#changes(change)) this.revision++
  }

  /** `samples` must have a key of each interval between the bounds of the ranges and permissions in use. */
  permits(name: string, type: 'read' | 'write', range: Range, samples: readonly string[]): boolean {
    const roles = [...(this.users.get(name)?.roles ?? [])]
    const granted = roles.flatMap((role) => this.roles.get(role) ?? []).filter((one) => one.type.includes(type))
    return roles.includes('root') || samples.every((key) => !within(key, range) || granted.some((one) => within(key, one)))
  }

  /** Returns whether the change gives the users and roles a new revision. */
  #changes(change: AuthChange): boolean {
    const { enabled } = this
    const name = 'name' in change ? change.name : ''
    const role = 'role' in change ? change.role : ''
    const user = this.users.get(name)
    const permissions = this.roles.get(role)
    switch (change.op) {
      case 'enable':
        need(this.users.get('root')?.roles.has('root'))
        this.enabled = true
        return false
      case 'disable':
        this.enabled = false
        this.tokens.clear()
        return enabled
      case 'authenticate':
        need(enabled && change.revision === this.revision)
        this.tokens.set(change.token, name)
        return false
      case 'userAdd':
        need(name && !user)
        this.users.set(name, { passwordHash: change.passwordHash, roles: new Set() })
        return true
      case 'userDelete':
        need(user && !(enabled && name === 'root'))
        this.#logOut(name)
        return this.users.delete(name)
      case 'userChangePassword':
        need(user)
        this.#logOut(name)
        user.passwordHash = change.passwordHash
        return true
      case 'userGrantRole':
        need(user && (permissions || role === 'root'))
        return user.roles.size < user.roles.add(role).size
      case 'userRevokeRole':
        need(!(enabled && name === 'root' && role === 'root') && user?.roles.delete(role))
        return true
      case 'roleAdd':
        need(role && !permissions)
        this.roles.set(role, [])
        return true
      case 'roleDelete':
        need(permissions && !(enabled && role === 'root'))
        for (const [holder, { roles }] of this.users) if (roles.delete(role)) this.#logOut(holder)
        return this.roles.delete(role)
      case 'roleGrant':
        need(permissions)
        this.roles.set(role, [...permissions.filter((one) => !isOf(change.permission)(one)), change.permission])
        return true
      case 'roleRevoke':
        need(permissions?.some(isOf(change.range)))
        this.roles.set(role, permissions?.filter((one) => !isOf(change.range)(one)) ?? [])
        return true
    }
  }

  #logOut(name: string): void {
    for (const [token, holder] of this.tokens) if (holder === name) this.tokens.delete(token)
  }
}
