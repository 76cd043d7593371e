/** Reads an audit.k8s.io/v1 Policy; what it must not say is what apiserver/pkg/apis/audit/validation refuses. */
import type { AuditGroupResources, AuditLevel, AuditPolicy, AuditRule, AuditStage } from '../../apiserver/audit/protocol.js'
import { asBoolean, asFields, asList, asText, asTexts, Place, readDocument } from './document.js'

const levels: readonly AuditLevel[] = ['None', 'Metadata', 'Request', 'RequestResponse']
const stages: readonly AuditStage[] = ['RequestReceived', 'ResponseStarted', 'ResponseComplete', 'Panic']
const ruleFields = [
  'level',
  'users',
  'userGroups',
  'verbs',
  'resources',
  'namespaces',
  'nonResourceURLs',
  'omitStages',
  'omitManagedFields',
]

/** Throws code 'FileUnusable'. */
export function readAuditPolicy(file: string, text: string): AuditPolicy {
  const fields = readDocument(file, text, { apiVersions: ['audit.k8s.io/v1'], kind: 'Policy' })
  const place = new Place(file)
  asFields(fields, place, ['apiVersion', 'kind', 'metadata', 'rules', 'omitStages', 'omitManagedFields'])
  const rules = asList(fields.rules, place.field('rules')).map((rule, i) => readRule(rule, place.field('rules').item(i)))
  if (rules.length === 0) place.field('rules').fail('a policy needs at least one rule')
  return {
    rules,
    omitStages: asTexts(fields.omitStages, place.field('omitStages'), stages) as AuditStage[],
    omitManagedFields:
      fields.omitManagedFields === undefined ? false : asBoolean(fields.omitManagedFields, place.field('omitManagedFields')),
  }
}

function readRule(value: unknown, place: Place): AuditRule {
  const rule = asFields(value, place, ruleFields)
  if (!levels.includes(rule.level as AuditLevel))
    place.field('level').fail(`it is ${JSON.stringify(rule.level)}, it must be one of ${levels.join(', ')}`)
  const texts = (name: string, oneOf?: readonly string[]) =>
    rule[name] === undefined ? {} : { [name]: asTexts(rule[name], place.field(name), oneOf) }
  const resources = asList(rule.resources, place.field('resources')).map((one, i) => readResources(one, place.field('resources').item(i)))
  const urls = asTexts(rule.nonResourceURLs, place.field('nonResourceURLs'))
  if (urls.length > 0 && (resources.length > 0 || asTexts(rule.namespaces, place.field('namespaces')).length > 0))
    place.field('nonResourceURLs').fail('rules cannot apply to both regular resources and non-resource URLs')
  for (const [i, url] of urls.entries()) checkUrl(url, place.field('nonResourceURLs').item(i))
  return {
    level: rule.level as AuditLevel,
    ...texts('users'),
    ...texts('userGroups'),
    ...texts('verbs'),
    ...texts('namespaces'),
    ...texts('nonResourceURLs'),
    ...texts('omitStages', stages),
    ...(resources.length > 0 ? { resources } : {}),
    ...(rule.omitManagedFields === undefined
      ? {}
      : { omitManagedFields: asBoolean(rule.omitManagedFields, place.field('omitManagedFields')) }),
  }
}

function readResources(value: unknown, place: Place): AuditGroupResources {
  const { group, resources, resourceNames } = asFields(value, place, ['group', 'resources', 'resourceNames'])
  const names = asTexts(resourceNames, place.field('resourceNames'))
  const list = asTexts(resources, place.field('resources'))
  if (names.length > 0 && list.length === 0) place.field('resourceNames').fail('using resourceNames requires at least one resource')
  return {
    group: group === undefined ? '' : asText(group, place.field('group')),
    ...(list.length > 0 ? { resources: list } : {}),
    ...(names.length > 0 ? { resourceNames: names } : {}),
  }
}

function checkUrl(url: string, place: Place): void {
  if (url === '*') return
  if (!url.startsWith('/')) place.fail(`"${url}": non-resource URL rules must begin with a '/' character`)
  if (url.slice(0, -1).includes('*')) place.fail(`"${url}": non-resource URL wildcards '*' must be the final character of the rule`)
}
