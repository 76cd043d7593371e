/** Reads an audit.k8s.io/v1 Policy, with the checks of upstream's apiserver/pkg/apis/audit/validation. */

import { anything, convert, list, object, oneOf, required, type Schema, string, trueOrFalse } from '../../base/schema.js'
import type { AuditGroupResources, AuditPolicy, AuditRule } from '../../kubernetes/apiserver/audit/protocol.js'
import { readConfiguration } from '../../kubernetes/flags/document.js'

const stages = list(oneOf('RequestReceived', 'ResponseStarted', 'ResponseComplete', 'Panic'))

const groupResources: Schema<AuditGroupResources> = convert(
  object({ group: string, resources: list(string), resourceNames: list(string) }),
  ({ group = '', resources = [], resourceNames = [] }, fail) => {
    if (resourceNames.length > 0 && resources.length === 0) fail('using resourceNames requires at least one resource', 'resourceNames')
    return { group, ...(resources.length > 0 && { resources }), ...(resourceNames.length > 0 && { resourceNames }) }
  },
)

const nonResourceUrl = convert(string, (url, fail) => {
  if (url !== '*' && !url.startsWith('/')) fail(`"${url}": non-resource URL rules must begin with a '/' character`)
  if (url.slice(0, -1).includes('*')) fail(`"${url}": non-resource URL wildcards '*' must be the final character of the rule`)
  return url
})

const rule: Schema<AuditRule> = convert(
  object({
    level: required(oneOf('None', 'Metadata', 'Request', 'RequestResponse')),
    users: list(string),
    userGroups: list(string),
    verbs: list(string),
    resources: list(groupResources),
    namespaces: list(string),
    nonResourceURLs: list(nonResourceUrl),
    omitStages: stages,
    omitManagedFields: trueOrFalse,
  }),
  ({ resources = [], ...rest }, fail) => {
    if (rest.nonResourceURLs?.length && (resources.length > 0 || rest.namespaces?.length))
      fail('rules cannot apply to both regular resources and non-resource URLs', 'nonResourceURLs')
    return { ...rest, ...(resources.length > 0 && { resources }) }
  },
)

const policy: Schema<AuditPolicy> = convert(
  object({ metadata: anything, rules: list(rule), omitStages: stages, omitManagedFields: trueOrFalse }),
  ({ rules = [], omitStages = [], omitManagedFields = false }, fail) =>
    rules.length > 0 ? { rules, omitStages, omitManagedFields } : fail('a policy needs at least one rule', 'rules'),
)

/** Throws 'FileUnusable'. */
export const readAuditPolicy = (file: string, text: string): AuditPolicy =>
  readConfiguration(file, text, { apiVersions: ['audit.k8s.io/v1'], kind: 'Policy' }, policy)
