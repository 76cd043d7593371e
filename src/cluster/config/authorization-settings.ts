/**
 * Builds the list of authorizers from --authorization-mode and the webhook flags, or from --authorization-config. Conflicting flags are
 * rejected as upstream does (kubeapiserver/options/authorization.go).
 */
import type { AccessWebhookSettings, AuthorizerSettings } from '../../kubernetes/apiserver/authz/protocol.js'
import { readRemote } from '../../kubernetes/client/kubeconfig.js'
import type { ReadFile } from '../../kubernetes/flags/document.js'
import type { KubeApiServerValues } from '../../kubernetes/flags/kube-apiserver.js'
import { refuse } from '../../kubernetes/flags/parse.js'
import { readAuthorizationConfiguration } from './authorization-configuration.js'

const flagOf = (name: string) => `kube-apiserver's --${name}`
const webhookFlags = [
  'authorization-webhook-config-file',
  'authorization-webhook-version',
  'authorization-webhook-cache-authorized-ttl',
  'authorization-webhook-cache-unauthorized-ttl',
] as const
const webhookTimeoutMs = 30_000

/** Returns undefined if no authorization flag is set. Throws 'InvalidOption' or 'FileUnusable'. */
export function authorizationSettings(values: KubeApiServerValues, read: ReadFile): readonly AuthorizerSettings[] | undefined {
  const config = values['authorization-config']
  const modes = values['authorization-mode']
  const webhookFlag = webhookFlags.find((name) => values[name] !== undefined)
  if (config !== undefined) {
    const other = modes ? 'authorization-mode' : webhookFlag
    if (other) refuse('authorization-config', `${flagOf('authorization-config')} and --${other} cannot be used together`)
    const flag = flagOf('authorization-config')
    return checkAuthorizers(
      flag,
      readAuthorizationConfiguration(config, read(flag, config), (path) => read(flag, path)),
    )
  }
  if (webhookFlag && !modes?.includes('Webhook')) refuse(webhookFlag, `${flagOf(webhookFlag)} needs Webhook in --authorization-mode`)
  if (!modes) return undefined
  const flag = flagOf('authorization-mode')
  const authorizers = modes.map((mode): AuthorizerSettings => {
    if (mode === 'Webhook') return webhookOf(values, read)
    return { type: mode as Exclude<AuthorizerSettings['type'], 'Webhook'> }
  })
  if (authorizers.length === 0) refuse(flag, `${flag}: at least one authorization-mode must be passed`)
  return checkAuthorizers(flag, authorizers)
}

function webhookOf(values: KubeApiServerValues, read: ReadFile): AccessWebhookSettings {
  const [name] = webhookFlags
  const file = values[name]
  if (file === undefined) return refuse(name, `${flagOf('authorization-mode')} has Webhook, which needs --${name}`)
  return {
    type: 'Webhook',
    name: 'default',
    endpoint: readRemote(file, read(flagOf(name), file), (path) => read(flagOf(name), path)),
    version: values['authorization-webhook-version'] === 'v1' ? 'v1' : 'v1beta1',
    timeoutMs: webhookTimeoutMs,
    authorizedMs: values['authorization-webhook-cache-authorized-ttl'] ?? 300_000,
    unauthorizedMs: values['authorization-webhook-cache-unauthorized-ttl'] ?? 30_000,
    onError: 'NoOpinion',
    conditions: [],
  }
}

function checkAuthorizers(flag: string, authorizers: readonly AuthorizerSettings[]): readonly AuthorizerSettings[] {
  const types = authorizers.map(({ type }) => type)
  const twice = types.find((type, i) => type !== 'Webhook' && types.indexOf(type) !== i)
  if (twice) refuse(flag, `${flag} has mode ${twice} twice`)
  // Otherwise the cluster's own controllers and kubelets would be denied.
  if (!(types.includes('RBAC') && types.includes('Node')) && !types.includes('AlwaysAllow') && !types.includes('Webhook'))
    refuse(flag, `${flag} needs Node and RBAC, or AlwaysAllow, or a Webhook, to authorize the cluster's own components`)
  return authorizers
}
