/** Well-known users and groups (apiserver/pkg/authentication/user). */

import { anonymousName, unauthenticatedGroup } from '../../api/meta/authenticated-user.js'
import type { User } from '../pipeline/request.js'

export const mastersGroup = 'system:masters'
export const anonymousUser: User = { name: anonymousName, groups: [unauthenticatedGroup] }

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
