/** Reads an apiserver.config.k8s.io/v1 AuthorizationConfiguration, as strictly as upstream's validation (apiserver/pkg/apis/apiserver/validation). */
import { accessCondition } from '../../api/cel/access-review.js'
import type { AccessWebhookSettings, AuthorizerSettings } from '../../apiserver/authz/protocol.js'
import { readRemote } from './credential-files.js'
import { asBoolean, asFields, asList, asText, type Fields, Place, readDocument } from './document.js'
import { parseDuration } from './parse.js'

const types = ['Node', 'RBAC', 'AlwaysAllow', 'AlwaysDeny', 'Webhook'] as const
const timeoutMsMax = 30_000
const webhookFields = [
  'timeout',
  'authorizedTTL',
  'cacheAuthorizedRequests',
  'unauthorizedTTL',
  'cacheUnauthorizedRequests',
  'subjectAccessReviewVersion',
  'matchConditionSubjectAccessReviewVersion',
  'failurePolicy',
  'connectionInfo',
  'matchConditions',
]

/** `readFile` gets the kubeconfigs that it names. Throws code 'FileUnusable'. */
export function readAuthorizationConfiguration(
  file: string,
  text: string,
  readFile: (path: string) => string,
): readonly AuthorizerSettings[] {
  const fields = readDocument(file, text, {
    apiVersions: ['apiserver.config.k8s.io/v1', 'apiserver.config.k8s.io/v1beta1'],
    kind: 'AuthorizationConfiguration',
  })
  const place = new Place(file)
  asFields(fields, place, ['apiVersion', 'kind', 'authorizers'])
  const at = place.field('authorizers')
  const authorizers = asList(fields.authorizers, at)
  if (authorizers.length === 0) at.fail('at least one authorization mode must be defined')
  const names = new Set<string>()
  return authorizers.map((one, i) => {
    const { type, name, webhook } = asFields(one, at.item(i), ['type', 'name', 'webhook'])
    const called = asText(name, at.item(i).field('name'))
    if (called === '' || names.has(called)) at.item(i).field('name').fail(`"${called}" must be non-empty and unique among the authorizers`)
    names.add(called)
    const known = oneOf(type, types, at.item(i).field('type'))
    if (known === 'Webhook')
      return readWebhook(called, asFields(webhook, at.item(i).field('webhook'), webhookFields), at.item(i).field('webhook'), readFile)
    if (webhook !== undefined) at.item(i).field('webhook').fail('may only be defined when type=Webhook')
    return { type: known }
  })
}

function readWebhook(name: string, fields: Fields, place: Place, readFile: (path: string) => string): AccessWebhookSettings {
  const ms = (field: string, standard?: number): number => {
    if (fields[field] === undefined && standard !== undefined) return standard
    const duration = parseDuration(asText(fields[field], place.field(field)))
    return duration && duration > 0 ? duration : place.field(field).fail('it must be a duration above 0, such as 3s')
  }
  const remembers = (field: string): boolean => fields[field] === undefined || asBoolean(fields[field], place.field(field))
  const timeoutMs = ms('timeout')
  if (timeoutMs > timeoutMsMax) place.field('timeout').fail('it must be at most 30s')
  const conditions = readConditions(fields.matchConditions, place.field('matchConditions'))
  if (conditions.length > 0) {
    const field = 'matchConditionSubjectAccessReviewVersion'
    oneOf(fields[field], ['v1'], place.field(field))
  }
  return {
    type: 'Webhook',
    name,
    endpoint: readConnection(fields.connectionInfo, place.field('connectionInfo'), readFile),
    version: oneOf(fields.subjectAccessReviewVersion, ['v1', 'v1beta1'], place.field('subjectAccessReviewVersion')),
    timeoutMs,
    authorizedMs: remembers('cacheAuthorizedRequests') ? ms('authorizedTTL', 300_000) : 0,
    unauthorizedMs: remembers('cacheUnauthorizedRequests') ? ms('unauthorizedTTL', 30_000) : 0,
    onError: oneOf(fields.failurePolicy, ['NoOpinion', 'Deny'], place.field('failurePolicy')),
    conditions,
  }
}

function readConditions(value: unknown, place: Place): readonly string[] {
  return asList(value, place).map((one, i, all) => {
    const at = place.item(i).field('expression')
    const expression = asText(asFields(one, place.item(i), ['expression']).expression, at)
    if (all.findIndex((other) => (other as Fields).expression === expression) < i) at.fail('it is listed twice')
    const problem = accessCondition(expression)
    return typeof problem === 'string' ? at.fail(problem) : expression
  })
}

function readConnection(value: unknown, place: Place, readFile: (path: string) => string): AccessWebhookSettings['endpoint'] {
  const { type, kubeConfigFile } = asFields(value, place, ['type', 'kubeConfigFile'])
  if (type === 'InClusterConfig') place.field('type').fail('the API server does not run in a pod: use type KubeConfigFile')
  oneOf(type, ['KubeConfigFile'], place.field('type'))
  const path = asText(kubeConfigFile, place.field('kubeConfigFile'))
  if (!path.startsWith('/')) place.field('kubeConfigFile').fail(`"${path}" must be an absolute path`)
  return readRemote(path, readFile(path), readFile)
}

function oneOf<T extends string>(value: unknown, known: readonly T[], place: Place): T {
  const found = known.find((one) => one === value)
  return found ?? place.fail(`it is ${JSON.stringify(value)}, it must be ${known.length === 1 ? known[0] : `one of ${known.join(', ')}`}`)
}
