/** Matches requests to FlowSchemas (apiserver/pkg/util/flowcontrol/rule.go). */
import type { FlowSchema } from '../../api/types/flowcontrol-v1.js'
import { serviceAccountUserName } from '../authn/user.js'
import type { User } from '../pipeline/request.js'
import type { RequestInfo } from '../pipeline/router.js'

type Rule = NonNullable<NonNullable<FlowSchema['spec']>['rules']>[number]
type Subject = Rule['subjects'][number]

/** Sorts schemas into matching order: by precedence, then by name. */
export function inOrder(schemas: readonly FlowSchema[]): FlowSchema[] {
  const precedence = ({ spec }: FlowSchema): number => spec?.matchingPrecedence ?? 1000
  const nameOf = ({ metadata }: FlowSchema): string => metadata?.name ?? ''
  return [...schemas].sort((a, b) => precedence(a) - precedence(b) || (nameOf(a) < nameOf(b) ? -1 : 1))
}

export function matches({ spec }: FlowSchema, info: RequestInfo, user: User): boolean {
  return (spec?.rules ?? []).some((rule) => rule.subjects.some((subject) => subjectMatches(subject, user)) && ruleMatches(rule, info))
}

/** The flow distinguisher, which separates the flows of one schema. */
export function distinguisher({ spec }: FlowSchema, info: RequestInfo, user: User): string {
  switch (spec?.distinguisherMethod?.type) {
    case 'ByUser':
      return user.name
    case 'ByNamespace':
      return info.namespace
    default:
      return ''
  }
}

function subjectMatches(subject: Subject, { name, groups }: User): boolean {
  switch (subject.kind) {
    case 'User':
      return subject.user?.name === '*' || subject.user?.name === name
    case 'Group':
      return subject.group?.name === '*' || groups.includes(subject.group?.name ?? '')
    case 'ServiceAccount': {
      const account = subject.serviceAccount
      if (!account) return false
      if (account.name === '*') return name.startsWith(serviceAccountUserName(account.namespace, ''))
      return name === serviceAccountUserName(account.namespace, account.name)
    }
    default:
      return false
  }
}

function ruleMatches({ resourceRules = [], nonResourceRules = [] }: Rule, info: RequestInfo): boolean {
  const has = (list: readonly string[], one: string): boolean => list.includes('*') || list.includes(one)
  if (info.type === 'path')
    return nonResourceRules.some(
      ({ verbs, nonResourceURLs }) => has(verbs, info.verb) && nonResourceURLs.some((url) => pathMatches(url, info.path)),
    )
  const whole = info.subresource === '' ? info.resource : `${info.resource}/${info.subresource}`
  return resourceRules.some(({ verbs, apiGroups, resources, clusterScope, namespaces = [] }) => {
    if (!has(verbs, info.verb) || !has(apiGroups, info.group) || !has(resources, whole)) return false
    return info.namespace === '' ? clusterScope === true : has(namespaces, info.namespace)
  })
}

/** Unlike in RBAC, `/readyz` also covers `/readyz/ping`. `/readyz/*` covers only the subpaths. */
function pathMatches(url: string, encodedPath: string): boolean {
  // The router has refused invalid escapes after the first slash.
  const path = encodedPath.startsWith('/') ? decodeURIComponent(encodedPath) : encodedPath
  if (url === '*' || url === path) return true
  const parent = url.endsWith('*') ? url.slice(0, -1) : url
  return path.startsWith(parent.endsWith('/') ? parent : `${parent}/`)
}
