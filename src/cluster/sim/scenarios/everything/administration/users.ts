/** The administrator's changes to users and roles. */
import type { Range } from '../../../../../store/protocol.js'
import { type Administrator, mustBe } from './administrator.js'
import type { AuthChange } from './naive-auth.js'

const ranges: readonly Range[] = ['a', 'b', 'c'].flatMap((key) => [
  { key },
  ...['b', 'c', 'd'].filter((end) => end > key).map((end) => ({ key, end })),
  { key, end: '\0' },
])
const samples = ['a', 'a1', 'b', 'b1', 'c', 'c1', 'd']
const names = ['root', 'root', 'ann', 'ann', 'ann', '']
const roles = ['root', 'root', 'reader', 'reader', 'writer', '']

function drawChange({ random, auth }: Administrator): AuthChange {
  const name = random.pick(names)
  const role = random.pick(roles)
  const secret = String(random.uint32())
  const permission = { ...random.pick(ranges), type: random.pick(['read', 'write', 'readwrite'] as const) }
  const additions: AuthChange[] = [
    { op: 'enable' },
    { op: 'authenticate', name, token: secret, revision: auth.revision - random.pick([0, 0, 1]) },
    { op: 'userAdd', name, passwordHash: secret },
    { op: 'userGrantRole', name, role },
    { op: 'userGrantRole', name, role: name === 'root' ? name : 'reader' },
    { op: 'roleAdd', role },
    { op: 'roleGrant', role, permission },
    { op: 'roleGrant', role: 'reader', permission },
  ]
  const removals: AuthChange[] = [
    { op: 'disable' },
    { op: 'userDelete', name },
    { op: 'userChangePassword', name, passwordHash: secret },
    { op: 'userRevokeRole', name, role },
    { op: 'roleDelete', role },
    { op: 'roleRevoke', role, range: random.pick([permission, ...(auth.roles.get(role) ?? [])]) },
  ]
  return random.pick(random.chance(0.75) ? additions : removals)
}

export async function changeUsers(admin: Administrator): Promise<void> {
  for (let left = 8; left > 0; left--) {
    const change = drawChange(admin)
    const service = admin.service()
    await admin.expect(
      change,
      () => service.changeAuth(change),
      () => admin.auth.apply(change),
    )
    compareUsers(admin, service)
    // A snapshot has no tokens, so only the newest one is sure to be there.
    if (change.op === 'authenticate') mustBe(change, service.auth.tokens.get(change.token), admin.auth.tokens.get(change.token))
  }
}

export function compareUsers({ auth: model }: Administrator, { auth }: ReturnType<Administrator['service']>): void {
  mustBe('the state of authentication', [auth.enabled, auth.revision], [model.enabled, model.revision])
  mustBe('the users and roles', [auth.userNames(), auth.roleNames()], [[...model.users.keys()].sort(), [...model.roles.keys()].sort()])
  mustBe(
    'the tokens that are no longer valid',
    [...auth.tokens].filter(([token, name]) => model.tokens.get(token) !== name),
    [],
  )
  for (const [name, user] of model.users) mustBe(`the user ${name}`, auth.user(name), { ...user, name, roles: [...user.roles].sort() })
  for (const [name, all] of model.roles)
    mustBe(`the role ${name}`, auth.role(name), { name, permissions: all.toSorted((a, b) => a.key.charCodeAt(0) - b.key.charCodeAt(0)) })
  for (const name of ['root', 'ann']) {
    mustBe(`whether ${name} is an administrator`, auth.isAdmin(name), model.users.get(name)?.roles.has('root') ?? false)
    for (const type of ['read', 'write'] as const)
      mustBe(
        `what ${name} may ${type}`,
        ranges.filter((range) => auth.permits(name, type, range)),
        ranges.filter((range) => model.permits(name, type, range, samples)),
      )
  }
}
