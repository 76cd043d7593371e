/**
 * The impersonation modes. A constrained mode (https://kep.k8s.io/5284) makes two authorization checks: may the requester perform this
 * action while impersonating, and may it impersonate this identity. The legacy mode makes only the second check, and so permits any action.
 */

import { authenticated, unauthenticatedGroup } from '../../api/meta/authenticated-user.js'
import { validateDomainPrefixedPath } from '../../api/validation/domain-path.js'
import { field } from '../../api/validation/field-path.js'
import { isDns1123Subdomain } from '../../api/validation/names.js'
import type { Attributes, Authorizer } from '../authz/authorizer.js'
import { forbiddenRequest } from '../authz/forbidden.js'
import type { User } from '../pipeline/request.js'
import { anonymousUser, mastersGroup, serviceAccountGroups, splitServiceAccount } from './user.js'

/** The result of a successful impersonation. */
export interface Impersonated {
  readonly user: User
  /** The verb that allowed the impersonation, for the audit log. Absent in the legacy mode. */
  readonly constraint?: string
}

/** Returns undefined if the mode does not apply to the `wanted` user. Throws ApiError 403 if the requester is not authorized. */
export type ImpersonationMode = (wanted: User, request: Attributes, authorizer: Authorizer) => Impersonated | undefined

/** With this many groups or extra values, a single wildcard check is tried before the individual ones. */
const manyChecks = 4
const nodeNameKey = 'authentication.kubernetes.io/node-name'

/** In the order in which they are tried. */
export const impersonationModes: readonly ImpersonationMode[] = [
  constrained('associated-node', (wanted, requestor) => {
    const node = nodeNameOf(wanted.name)
    const own = requestor.extra?.[nodeNameKey] ?? []
    return (
      hasOnlyName(wanted) && node !== undefined && splitServiceAccount(requestor.name) !== undefined && own.length === 1 && own[0] === node
    )
  }),
  constrained('arbitrary-node', (wanted) => hasOnlyName(wanted) && nodeNameOf(wanted.name) !== undefined),
  constrained('serviceaccount', (wanted) => hasOnlyName(wanted) && splitServiceAccount(wanted.name) !== undefined),
  constrained('user-info', ({ name }) => nodeNameOf(name) === undefined && splitServiceAccount(name) === undefined),
  (wanted, { user }, authorizer) => ({ user: actAs(wanted, { authorizer, user, verb: 'impersonate', constrained: false }) }),
]

function constrained(mode: string, appliesTo: (wanted: User, requestor: User) => boolean): ImpersonationMode {
  const verb = `impersonate:${mode}`
  return (wanted, request, authorizer) => {
    const { user } = request
    if (!appliesTo(wanted, user)) return undefined
    // In associated-node mode the node name has already been matched, so the checks below do not depend on it.
    const associated = mode === 'associated-node'
    const subject = associated
      ? { ...user, extra: { 'authentication.kubernetes.io/associated-node-keys': Object.keys(user.extra ?? {}).sort() } }
      : user
    check(authorizer, { ...request, user: subject, verb: `impersonate-on:${mode}:${request.verb}` })
    return { user: actAs(wanted, { authorizer, user: subject, verb, constrained: true, anyNode: associated }), constraint: verb }
  }
}

interface CheckContext {
  readonly authorizer: Authorizer
  /** The requester. */
  readonly user: User
  readonly verb: string
  readonly constrained: boolean
  readonly anyNode?: boolean
}

function actAs(wanted: User, context: CheckContext): User {
  const { name, uid, groups, extra } = wanted
  const account = splitServiceAccount(name)
  const node = context.constrained ? nodeNameOf(name) : undefined
  const group = context.constrained ? 'authentication.k8s.io' : ''
  if (account) allow(context, { group, resource: 'serviceaccounts', ...account })
  else if (node !== undefined) allow(context, { group, resource: 'nodes', name: context.anyNode ? '*' : node })
  else allow(context, { group, resource: 'users', name })
  if (uid) allow(context, { group: 'authentication.k8s.io', resource: 'uids', name: uid })
  allowGroups(context, group, groups)
  allowExtra(context, extra ?? {})

  const known = groups.length > 0 ? groups : account ? serviceAccountGroups(account.namespace) : node === undefined ? [] : ['system:nodes']
  const acting = { ...wanted, groups: known }
  if (name !== anonymousUser.name) return authenticated(acting)
  return known.includes(unauthenticatedGroup) ? acting : { ...acting, groups: [...known, unauthenticatedGroup] }
}

function allowGroups(context: CheckContext, group: string, groups: readonly string[]): void {
  const of = (name: string): Attributes => attributesOf(context, { group, resource: 'groups', name })
  if (context.constrained) {
    if (groups.includes('')) throw forbiddenRequest(of(''), 'impersonating the empty string group is not allowed')
    if (groups.includes(mastersGroup)) throw forbiddenRequest(of(mastersGroup), `impersonating the ${mastersGroup} group is not allowed`)
    if (groups.length >= manyChecks && context.authorizer.authorize(of('*')).allowed) return
  }
  for (const name of groups) check(context.authorizer, of(name))
}

function allowExtra(context: CheckContext, extra: Readonly<Record<string, readonly string[]>>): void {
  const entries = Object.entries(extra)
  if (entries.length === 0) return
  const of = (subresource: string, name: string): Attributes =>
    attributesOf(context, { group: 'authentication.k8s.io', resource: 'userextras', subresource, name })
  if (context.constrained) {
    const wrong = entries.map(([key, values]) => extraError(key, values)).find((text) => text !== undefined)
    if (wrong !== undefined) throw forbiddenRequest(of('', ''), wrong)
    const isMany = entries.length >= manyChecks || entries.flatMap(([, values]) => values).length >= manyChecks
    if (isMany && context.authorizer.authorize(of('*', '*')).allowed) return
  }
  for (const [key, values] of entries) for (const value of values) check(context.authorizer, of(key, value))
}

function extraError(key: string, values: readonly string[]): string | undefined {
  if (key === '') return 'impersonating the empty string key in extra is not allowed'
  const [wrong] = validateDomainPrefixedPath(key, field('extra', 'key'))
  if (wrong) return `impersonating an invalid key in extra is not allowed: ${wrong.detail}`
  if (values.length === 0) return 'impersonating empty values in extra is not allowed'
  return values.includes('') ? 'impersonating the empty string value in extra is not allowed' : undefined
}

type CheckedResource = Pick<NonNullable<Attributes['resource']>, 'group' | 'resource' | 'name'> & {
  namespace?: string
  subresource?: string
}

function attributesOf({ user, verb }: CheckContext, resource: CheckedResource): Attributes {
  return { user, verb, resource: { version: 'v1', namespace: '', subresource: '', ...resource } }
}

function allow(context: CheckContext, resource: CheckedResource): void {
  check(context.authorizer, attributesOf(context, resource))
}

/** Throws a 403 that includes the authorizer's error and reason. */
function check(authorizer: Authorizer, attributes: Attributes): void {
  const { allowed, reason, error } = authorizer.authorize(attributes)
  if (!allowed) throw forbiddenRequest(attributes, [error, reason].filter(Boolean).join(': '))
}

function hasOnlyName({ uid, groups, extra }: User): boolean {
  return !uid && groups.length === 0 && Object.keys(extra ?? {}).length === 0
}

function nodeNameOf(userName: string): string | undefined {
  const name = userName.startsWith('system:node:') ? userName.slice('system:node:'.length) : ''
  return name !== '' && isDns1123Subdomain(name).length === 0 ? name : undefined
}
