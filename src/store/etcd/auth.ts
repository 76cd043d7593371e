/**
 * etcd's Auth service: users, roles, permissions and tokens. The replica that receives a password hashes or verifies it, and never stores
 * it. store/auth holds the replicated state and makes the authorization decisions. A token is valid on every replica until its user
 * changes, but is not kept in snapshots and so may be lost when a replica restarts.
 */

import type { AuthChange, Permission as StorePermission } from '../auth/auth.js'
import { bytesOfKey } from '../mvcc/key-order.js'
import type { EtcdCall, ServiceApi } from './call.js'
import { EtcdError, etcdError, status } from './errors.js'
import type { AuthUserAddRequest } from './generated/messages.js'
import { type EtcdServer, rangeOf } from './server-context.js'

/** Indexed by etcd's enum value. */
const permissionTypes = ['read', 'write', 'readwrite'] as const

export function createAuth(server: EtcdServer): ServiceApi<'etcdserverpb.Auth'> {
  return { ...authentication(server), ...users(server), ...roles(server) }
}

/** Checks against the latest users and roles, which this replica may not have applied yet. */
async function requireAdmin({ store, access }: EtcdServer, call: EtcdCall): Promise<void> {
  await store.readBarrier()
  access.checkAdmin(call)
}

/** Returns a function that applies an auth change after checking that the caller is an administrator. */
function adminChanger(server: EtcdServer) {
  const { store, header } = server
  return async (call: EtcdCall, change: AuthChange) => {
    await requireAdmin(server, call)
    await store.changeAuth(change)
    return { header: header() }
  }
}

type Methods<P extends string> = Pick<
  ServiceApi<'etcdserverpb.Auth'>,
  Extract<keyof ServiceApi<'etcdserverpb.Auth'>, `etcdserverpb.Auth/${P}`>
>

function authentication(server: EtcdServer): Methods<`Auth${string}`> {
  const { store, secrets, header } = server
  const change = adminChanger(server)
  return {
    'etcdserverpb.Auth/AuthEnable': (_request, call) => change(call, { op: 'enable' }),
    'etcdserverpb.Auth/AuthDisable': (_request, call) => change(call, { op: 'disable' }),
    async 'etcdserverpb.Auth/AuthStatus'() {
      await store.readBarrier()
      return { header: header(), enabled: store.auth.enabled, authRevision: store.auth.revision }
    },
    async 'etcdserverpb.Auth/Authenticate'({ name, password }, call) {
      await store.readBarrier()
      for (let left = 8; ; left--) {
        const { auth } = store
        if (!auth.enabled) throw etcdError('etcdserver: authentication is not enabled')
        const { revision } = auth
        const hash = auth.findUser(name)?.passwordHash ?? ''
        // Verify even for an unknown user, so that timing does not reveal which users exist.
        const isRight = await secrets.verify(password, hash)
        if (!isRight || hash === '') throw etcdError('etcdserver: authentication failed, invalid user ID or password')
        try {
          const token = secrets.token()
          await store.changeAuth({ op: 'authenticate', name, token, revision })
          return { header: header(), token }
        } catch (error) {
          const isOld = (error as Error).message === 'etcdserver: revision of auth store is old'
          if (!isOld || left === 0 || call.signal.aborted) throw error
        }
      }
    },
  }
}

function users(server: EtcdServer): Methods<`User${string}`> {
  const { store, secrets, access, header } = server
  const change = adminChanger(server)
  const hashOf = ({ password, options }: Pick<AuthUserAddRequest, 'password' | 'options'>) =>
    options?.no_password ? '' : secrets.hash(password)
  return {
    async 'etcdserverpb.Auth/UserAdd'({ name, password, options }, call) {
      await requireAdmin(server, call)
      return change(call, { op: 'userAdd', name, passwordHash: await hashOf({ password, options }) })
    },
    async 'etcdserverpb.Auth/UserChangePassword'({ name, password }, call) {
      await requireAdmin(server, call)
      return change(call, { op: 'userChangePassword', name, passwordHash: await secrets.hash(password) })
    },
    'etcdserverpb.Auth/UserDelete': ({ name }, call) => change(call, { op: 'userDelete', name }),
    'etcdserverpb.Auth/UserGrantRole': ({ user, role }, call) => change(call, { op: 'userGrantRole', name: user, role }),
    'etcdserverpb.Auth/UserRevokeRole': ({ name, role }, call) => change(call, { op: 'userRevokeRole', name, role }),
    async 'etcdserverpb.Auth/UserGet'({ name }, call) {
      await store.readBarrier()
      // Users may read their own record.
      if (store.auth.enabled && access.user(call).name !== name) access.checkAdmin(call)
      return { header: header(), roles: store.auth.user(name).roles }
    },
    async 'etcdserverpb.Auth/UserList'(_request, call) {
      await requireAdmin(server, call)
      return { header: header(), users: store.auth.userNames() }
    },
  }
}

function roles(server: EtcdServer): Methods<`Role${string}`> {
  const { store, access, header } = server
  const change = adminChanger(server)
  return {
    'etcdserverpb.Auth/RoleAdd': ({ name }, call) => change(call, { op: 'roleAdd', role: name }),
    'etcdserverpb.Auth/RoleDelete': ({ role }, call) => change(call, { op: 'roleDelete', role }),
    async 'etcdserverpb.Auth/RoleGrantPermission'({ name, perm }, call) {
      await requireAdmin(server, call)
      const type = permissionTypes[perm?.permType ?? 0]
      if (!perm || !type) throw new EtcdError(status.invalidArgument, 'etcdserver: permission not given')
      return change(call, { op: 'roleGrant', role: name, permission: { type, ...rangeOf(perm) } })
    },
    'etcdserverpb.Auth/RoleRevokePermission': ({ role, key, range_end }, call) =>
      change(call, { op: 'roleRevoke', role, range: rangeOf({ key, range_end }) }),
    async 'etcdserverpb.Auth/RoleGet'({ role }, call) {
      await store.readBarrier()
      if (store.auth.enabled && !store.auth.findUser(access.user(call).name)?.roles.includes(role)) access.checkAdmin(call)
      const { permissions } = store.auth.role(role)
      const all: readonly StorePermission[] = role === 'root' ? [{ type: 'readwrite', key: '', end: '\0' }] : permissions
      return {
        header: header(),
        perm: all.map(({ type, key, end }) => ({
          permType: permissionTypes.indexOf(type),
          key: bytesOfKey(key),
          ...(end === undefined ? {} : { range_end: bytesOfKey(end) }),
        })),
      }
    },
    async 'etcdserverpb.Auth/RoleList'(_request, call) {
      await requireAdmin(server, call)
      return { header: header(), roles: store.auth.roleNames() }
    },
  }
}
