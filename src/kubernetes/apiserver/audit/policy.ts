/** Evaluates the audit policy for a request. The first matching rule wins (apiserver/pkg/audit/policy/checker.go). */
import type { User } from '../pipeline/request.js'
import type { RequestInfo } from '../pipeline/router.js'
import type { AuditGroupResources, AuditLevel, AuditPolicy, AuditRule, AuditStage } from './protocol.js'

export interface AuditVerdict {
  readonly level: AuditLevel
  readonly omitStages: ReadonlySet<AuditStage>
  readonly omitManagedFields: boolean
}

/** The level is None if no rule matches. `user` is undefined if authentication failed. */
export function evaluatePolicy(policy: AuditPolicy, info: RequestInfo, user: User | undefined): AuditVerdict {
  const rule = policy.rules.find((one) => matchesRule(one, info, user))
  return {
    level: rule?.level ?? 'None',
    omitStages: new Set([...policy.omitStages, ...(rule?.omitStages ?? [])]),
    omitManagedFields: rule?.omitManagedFields ?? policy.omitManagedFields,
  }
}

function matchesRule(rule: AuditRule, info: RequestInfo, user: User | undefined): boolean {
  const { users = [], userGroups = [], verbs = [], namespaces = [], resources = [], nonResourceURLs = [] } = rule
  if (users.length > 0 && !(user && users.includes(user.name))) return false
  if (userGroups.length > 0 && !user?.groups.some((group) => userGroups.includes(group))) return false
  if (verbs.length > 0 && !verbs.includes(info.verb)) return false
  if (namespaces.length > 0 || resources.length > 0) return matchesResource(namespaces, resources, info)
  if (nonResourceURLs.length > 0) return info.type === 'path' && nonResourceURLs.some((url) => matchesPath(url, info.path))
  return true
}

function matchesResource(namespaces: readonly string[], resources: readonly AuditGroupResources[], info: RequestInfo): boolean {
  if (info.type !== 'resource' || (namespaces.length > 0 && !namespaces.includes(info.namespace))) return false
  if (resources.length === 0) return true
  const { resource, subresource, name } = info
  const whole = subresource === '' ? resource : `${resource}/${subresource}`
  return resources.some(({ group = '', resources: list = [], resourceNames = [] }) => {
    if (group !== info.group) return false
    if (list.length === 0) return true
    if (resourceNames.length > 0 && !resourceNames.includes(name)) return false
    return list.some((one) => one === whole || one === '*' || (subresource !== '' && one === `*/${subresource}`) || one === `${resource}/*`)
  })
}

function matchesPath(url: string, path: string): boolean {
  if (url === '*' || url === path) return true
  return url.endsWith('*') && path.startsWith(url.slice(0, -1))
}
