/** Reads an apiserver.config.k8s.io/v1 AuthorizationConfiguration, with the checks of upstream's apiserver/pkg/apis/apiserver/validation. */

import { isAbsolutePath } from '../../base/host-paths.js'
import { anything, convert, list, object, oneOf, required, string, trueOrFalse } from '../../base/schema.js'
import { compileAccessCondition } from '../../kubernetes/api/cel/access-review.js'
import { parseInterval } from '../../kubernetes/api/meta/duration.js'
import type { AuthorizerSettings } from '../../kubernetes/apiserver/authz/protocol.js'
import { readRemote } from '../../kubernetes/client/kubeconfig.js'
import { fileError, indexOfDuplicate, parseValue, readConfiguration } from '../../kubernetes/flags/document.js'

const timeoutMsMax = 30_000

const matchConditions = convert(list(object({ expression: required(string) })), (conditions, fail) => {
  const expressions = conditions.map(({ expression }) => expression)
  for (const [i, expression] of expressions.entries()) {
    const problem = expressions.indexOf(expression) < i ? 'it is listed twice' : compileAccessCondition(expression)
    if (typeof problem === 'string') fail(problem, i, 'expression')
  }
  return expressions
})

/** Converts to the path of the kubeconfig. */
const connectionInfo = convert(object({ type: anything, kubeConfigFile: string }), ({ type, kubeConfigFile: path = '' }, fail) => {
  if (type === 'InClusterConfig') fail('the API server does not run in a pod: use type KubeConfigFile', 'type')
  if (type !== 'KubeConfigFile') fail(`it is ${JSON.stringify(type)}, it must be KubeConfigFile`, 'type')
  return isAbsolutePath(path) ? path : fail(`"${path}" must be an absolute path`, 'kubeConfigFile')
})

const webhookSchema = convert(
  object({
    timeout: required(string),
    // A TTL is checked only if its cache is on.
    authorizedTTL: anything,
    cacheAuthorizedRequests: trueOrFalse,
    unauthorizedTTL: anything,
    cacheUnauthorizedRequests: trueOrFalse,
    subjectAccessReviewVersion: required(oneOf('v1', 'v1beta1')),
    matchConditionSubjectAccessReviewVersion: anything,
    failurePolicy: required(oneOf('NoOpinion', 'Deny')),
    connectionInfo: required(connectionInfo),
    matchConditions,
  }),
  (given, fail) => {
    const webhook = { authorizedTTL: '5m', unauthorizedTTL: '30s', matchConditions: [], ...given }
    const milliseconds = (field: 'timeout' | 'authorizedTTL' | 'unauthorizedTTL'): number => {
      const ms = typeof webhook[field] === 'string' ? (parseInterval(webhook[field]) ?? 0) : 0
      return ms > 0 ? ms : fail('it must be a duration above 0, such as 3s', field)
    }
    const timeoutMs = milliseconds('timeout')
    if (timeoutMs > timeoutMsMax) fail('it must be at most 30s', 'timeout')
    const { matchConditions: conditions, matchConditionSubjectAccessReviewVersion: conditionVersion } = webhook
    if (conditions.length > 0 && conditionVersion !== 'v1')
      fail(`it is ${JSON.stringify(conditionVersion)}, it must be v1`, 'matchConditionSubjectAccessReviewVersion')
    return {
      kubeconfig: webhook.connectionInfo,
      version: webhook.subjectAccessReviewVersion,
      timeoutMs,
      authorizedMs: webhook.cacheAuthorizedRequests === false ? 0 : milliseconds('authorizedTTL'),
      unauthorizedMs: webhook.cacheUnauthorizedRequests === false ? 0 : milliseconds('unauthorizedTTL'),
      onError: webhook.failurePolicy,
      conditions,
    }
  },
)

const authorizer = object({
  type: required(oneOf('Node', 'RBAC', 'AlwaysAllow', 'AlwaysDeny', 'Webhook')),
  name: required(string),
  webhook: anything,
})

const schema = convert(object({ authorizers: list(authorizer) }), ({ authorizers = [] }, fail) => {
  if (authorizers.length === 0) fail('at least one authorization mode must be defined', 'authorizers')
  const names = authorizers.map(({ name }) => name)
  const invalid = names.includes('') ? names.indexOf('') : indexOfDuplicate(names)
  if (invalid >= 0) fail(`"${names[invalid]}" must be non-empty and unique among the authorizers`, 'authorizers', invalid, 'name')
  return authorizers
})

const header = { apiVersions: ['apiserver.config.k8s.io/v1', 'apiserver.config.k8s.io/v1beta1'], kind: 'AuthorizationConfiguration' }

/** `readFile` reads the kubeconfigs that the configuration refers to. Throws 'FileUnusable'. */
export function readAuthorizationConfiguration(
  file: string,
  text: string,
  readFile: (path: string) => string,
): readonly AuthorizerSettings[] {
  return readConfiguration(file, text, header, schema).map(({ type, name, webhook }, i) => {
    const path = ['authorizers', i, 'webhook']
    if (type !== 'Webhook') {
      if (webhook !== undefined) throw fileError(file, 'may only be defined when type=Webhook', ...path)
      return { type }
    }
    const { kubeconfig, ...settings } = parseValue(file, webhookSchema, webhook, ...path)
    return { type, name, endpoint: readRemote(kubeconfig, readFile(kubeconfig), readFile), ...settings }
  })
}
