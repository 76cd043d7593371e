/** Well-known users and groups (apiserver/pkg/authentication/user). */
import type { User } from '../pipeline/request.js'

export const authenticatedGroup = 'system:authenticated'
export const unauthenticatedGroup = 'system:unauthenticated'
export const mastersGroup = 'system:masters'
export const anonymousUser: User = { name: 'system:anonymous', groups: [unauthenticatedGroup] }

/** The `extra` key that identifies the credential used. */
export const credentialIdKey = 'authentication.kubernetes.io/credential-id'

/** Adds the group system:authenticated, unless the user already has it or system:unauthenticated. */
export function authenticated(user: User): User {
  if (user.groups.includes(authenticatedGroup) || user.groups.includes(unauthenticatedGroup)) return user
  return { ...user, groups: [...user.groups, authenticatedGroup] }
}

/** Parses a service account's username. Returns undefined for any other user. */
export function splitServiceAccount(userName: string): { namespace: string; name: string } | undefined {
  const parts = userName.split(':')
  const [system, kind, namespace, name] = parts
  if (parts.length !== 4 || system !== 'system' || kind !== 'serviceaccount' || !namespace || !name) return undefined
  return { namespace, name }
}

export function serviceAccountUserName(namespace: string, name: string): string {
  return `system:serviceaccount:${namespace}:${name}`
}

/** The groups of a namespace's service accounts, apart from system:authenticated. */
export function serviceAccountGroups(namespace: string): string[] {
  return ['system:serviceaccounts', `system:serviceaccounts:${namespace}`]
}
