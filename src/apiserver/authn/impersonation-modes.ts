/**
 * How somebody may be allowed to act as somebody else. The constrained modes (https://kep.k8s.io/5284) ask two things: may this
 * be done as such a user, and may this very user be acted as. The legacy mode asks only the second, and then allows everything.
 */
import { domainPrefixedPath } from '../../api/validation/domain-path.js'
import { field } from '../../api/validation/field-path.js'
import { isDns1123Subdomain } from '../../api/validation/names.js'
import type { Attributes, Authorizer } from '../authz/authorizer.js'
import { forbiddenRequest } from '../authz/forbidden.js'
import type { User } from '../pipeline/request.js'
import { anonymousUser, authenticated, mastersGroup, serviceAccountGroups, splitServiceAccount, unauthenticatedGroup } from './user.js'

/** Who a request acts as. */
export interface Impersonated {
  readonly user: User
  /** The verb that allowed it, for the audit log; absent for the legacy mode. */
  readonly constraint?: string
}

/** The user that the request's own may act as; undefined when the mode is not for such a user. Throws ApiError 403. */
export type ImpersonationMode = (wanted: User, request: Attributes, authorizer: Authorizer) => Impersonated | undefined

/** From so many groups or extra values on, all are asked about at once first. */
const manyChecks = 4
const nodeNameKey = 'authentication.kubernetes.io/node-name'

/** In the order in which they are tried. */
export const impersonationModes: readonly ImpersonationMode[] = [
  constrained('associated-node', (wanted, requestor) => {
    const node = nodeNameOf(wanted.name)
    const own = requestor.extra?.[nodeNameKey] ?? []
    return (
      isNameAlone(wanted) && node !== undefined && splitServiceAccount(requestor.name) !== undefined && own.length === 1 && own[0] === node
    )
  }),
  constrained('arbitrary-node', (wanted) => isNameAlone(wanted) && nodeNameOf(wanted.name) !== undefined),
  constrained('serviceaccount', (wanted) => isNameAlone(wanted) && splitServiceAccount(wanted.name) !== undefined),
  constrained('user-info', ({ name }) => nodeNameOf(name) === undefined && splitServiceAccount(name) === undefined),
  (wanted, { user }, authorizer) => ({ user: actAs(wanted, { authorizer, user, verb: 'impersonate', constrained: false }) }),
]

function constrained(mode: string, concerns: (wanted: User, requestor: User) => boolean): ImpersonationMode {
  const verb = `impersonate:${mode}`
  return (wanted, request, authorizer) => {
    const { user } = request
    if (!concerns(wanted, user)) return undefined
    // Where the node is the requestor's own, its name is already judged: whoever may, may on every node.
    const associated = mode === 'associated-node'
    const asked = associated
      ? { ...user, extra: { 'authentication.kubernetes.io/associated-node-keys': Object.keys(user.extra ?? {}).sort() } }
      : user
    check(authorizer, { ...request, user: asked, verb: `impersonate-on:${mode}:${request.verb}` })
    return { user: actAs(wanted, { authorizer, user: asked, verb, constrained: true, anyNode: associated }), constraint: verb }
  }
}

interface Asking {
  readonly authorizer: Authorizer
  /** Who wants to act as another. */
  readonly user: User
  readonly verb: string
  readonly constrained: boolean
  readonly anyNode?: boolean
}

function actAs(wanted: User, asking: Asking): User {
  const { name, uid, groups, extra } = wanted
  const account = splitServiceAccount(name)
  const node = asking.constrained ? nodeNameOf(name) : undefined
  const group = asking.constrained ? 'authentication.k8s.io' : ''
  if (account) allow(asking, { group, resource: 'serviceaccounts', ...account })
  else if (node !== undefined) allow(asking, { group, resource: 'nodes', name: asking.anyNode ? '*' : node })
  else allow(asking, { group, resource: 'users', name })
  if (uid) allow(asking, { group: 'authentication.k8s.io', resource: 'uids', name: uid })
  allowGroups(asking, group, groups)
  allowExtra(asking, extra ?? {})

  const known = groups.length > 0 ? groups : account ? serviceAccountGroups(account.namespace) : node === undefined ? [] : ['system:nodes']
  const acting = { ...wanted, groups: known }
  if (name !== anonymousUser.name) return authenticated(acting)
  return known.includes(unauthenticatedGroup) ? acting : { ...acting, groups: [...known, unauthenticatedGroup] }
}

function allowGroups(asking: Asking, group: string, groups: readonly string[]): void {
  const of = (name: string): Attributes => attributesOf(asking, { group, resource: 'groups', name })
  if (asking.constrained) {
    if (groups.includes('')) throw forbiddenRequest(of(''), 'impersonating the empty string group is not allowed')
    if (groups.includes(mastersGroup)) throw forbiddenRequest(of(mastersGroup), `impersonating the ${mastersGroup} group is not allowed`)
    if (groups.length >= manyChecks && asking.authorizer.authorize(of('*')).allowed) return
  }
  for (const name of groups) check(asking.authorizer, of(name))
}

function allowExtra(asking: Asking, extra: Readonly<Record<string, readonly string[]>>): void {
  const entries = Object.entries(extra)
  if (entries.length === 0) return
  const of = (subresource: string, name: string): Attributes =>
    attributesOf(asking, { group: 'authentication.k8s.io', resource: 'userextras', subresource, name })
  if (asking.constrained) {
    const wrong = entries.map(([key, values]) => extraError(key, values)).find((text) => text !== undefined)
    if (wrong !== undefined) throw forbiddenRequest(of('', ''), wrong)
    const isMany = entries.length >= manyChecks || entries.flatMap(([, values]) => values).length >= manyChecks
    if (isMany && asking.authorizer.authorize(of('*', '*')).allowed) return
  }
  for (const [key, values] of entries) for (const value of values) check(asking.authorizer, of(key, value))
}

function extraError(key: string, values: readonly string[]): string | undefined {
  if (key === '') return 'impersonating the empty string key in extra is not allowed'
  const [wrong] = domainPrefixedPath(key, field('extra', 'key'))
  if (wrong) return `impersonating an invalid key in extra is not allowed: ${wrong.detail}`
  if (values.length === 0) return 'impersonating empty values in extra is not allowed'
  return values.includes('') ? 'impersonating the empty string value in extra is not allowed' : undefined
}

type Asked = Pick<NonNullable<Attributes['resource']>, 'group' | 'resource' | 'name'> & { namespace?: string; subresource?: string }

function attributesOf({ user, verb }: Asking, asked: Asked): Attributes {
  return { user, verb, resource: { version: 'v1', namespace: '', subresource: '', ...asked } }
}

function allow(asking: Asking, asked: Asked): void {
  check(asking.authorizer, attributesOf(asking, asked))
}

/** Throws the 403, with what kept the authorizer from judging. */
function check(authorizer: Authorizer, attributes: Attributes): void {
  const { allowed, reason, error } = authorizer.authorize(attributes)
  if (!allowed) throw forbiddenRequest(attributes, [error, reason].filter(Boolean).join(': '))
}

function isNameAlone({ uid, groups, extra }: User): boolean {
  return !uid && groups.length === 0 && Object.keys(extra ?? {}).length === 0
}

function nodeNameOf(userName: string): string | undefined {
  const name = userName.startsWith('system:node:') ? userName.slice('system:node:'.length) : ''
  return name !== '' && isDns1123Subdomain(name).length === 0 ? name : undefined
}
