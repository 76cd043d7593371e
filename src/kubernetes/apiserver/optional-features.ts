/** Sets up the features that are off unless configured: OIDC, token and access webhooks, admission manifests and encryption at rest. */

import { CodedError } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'
import type { StoreClient } from '../../store/client.js'
import type { Registry } from '../api/registry.js'
import { ManifestLoader } from './admission/manifests/loader.js'
import type { HookSource } from './admission/plugin.js'
import type { AuditPorts } from './audit/audit.js'
import type { TokenAuthenticator } from './authn/chain.js'
import { createOidc } from './authn/oidc.js'
import { createTokenWebhook } from './authn/token-webhook.js'
import type { Authorizer } from './authz/authorizer.js'
import type { AccessWebhookSettings } from './authz/protocol.js'
import { createAccessWebhook } from './authz/webhook.js'
import type { Ciphers } from './encryption/ciphers.js'
import { type ClearStore, encryptStore } from './encryption/store.js'
import { flowControlDefault } from './flowcontrol/protocol.js'
import type { Crypto } from './ports/crypto.js'
import type { Forwarding } from './ports/forwarding.js'
import type { ManifestFiles } from './ports/manifest-files.js'
import type { ApiServerSettings } from './protocol.js'

/** These ports are absent in the simulator. */
export interface OptionalPorts extends AuditPorts {
  readonly manifestFiles?: ManifestFiles
  readonly ciphers?: Ciphers
  readonly forwarding?: Forwarding
}

/** Returns the configured OIDC and webhook authenticators, in the order to try them. Throws a CodedError 'NoSuchPort'. */
export function tokenAuthenticators(
  { clock, log, resets }: Pick<Context, 'clock' | 'log' | 'resets'>,
  crypto: Crypto,
  { jwtAuthenticators = [], tokenWebhook }: ApiServerSettings,
  { outbound }: OptionalPorts,
): readonly TokenAuthenticator[] {
  if (jwtAuthenticators.length === 0 && !tokenWebhook) return []
  if (!outbound) throw missing('use an OIDC issuer or a token webhook')
  return [
    ...jwtAuthenticators.map((settings) => createOidc({ settings, clock, log, crypto, outbound })),
    ...(tokenWebhook ? [createTokenWebhook({ settings: tokenWebhook, clock, log, resets, crypto, outbound })] : []),
  ]
}

/** Returns a factory for webhook authorizers. The factory throws a CodedError 'NoSuchPort'. */
export function accessWebhooks({ clock, log, resets }: Pick<Context, 'clock' | 'log' | 'resets'>, { outbound }: OptionalPorts) {
  return (settings: AccessWebhookSettings): Authorizer => {
    if (!outbound) throw missing('use an authorization webhook')
    return createAccessWebhook({ settings, clock, log, resets, outbound })
  }
}

/** Loads the static manifests of admission plugins. Rejects with a CodedError 'FileUnusable' or 'NoSuchPort'. */
export async function loadManifests(context: Context, settings: ApiServerSettings, { manifestFiles }: OptionalPorts): Promise<HookSource> {
  if (!manifestFiles) throw missing('read admission manifests')
  const loader = new ManifestLoader(context, manifestFiles, settings)
  for (const source of settings.admissionManifests ?? [])
    if (!settings.admissionPluginsOff?.includes(source.plugin)) await loader.add(source)
  return loader
}

/** Wraps the store with encryption at rest, if it is configured. Throws a CodedError 'NoSuchPort'. */
export function withEncryption(
  store: StoreClient,
  { encryption }: ApiServerSettings,
  { ciphers }: OptionalPorts,
  registry: Registry,
): ClearStore {
  if (!encryption) return store
  if (!ciphers) throw missing('encrypt values')
  return encryptStore(store, encryption, ciphers, registry)
}

/** The settings to publish at /configz. They contain no keys or tokens. */
export function shownSettings(settings: ApiServerSettings): Readonly<Record<string, unknown>> {
  const {
    anonymous = true,
    bootstrapTokens = true,
    authorizers = [{ type: 'Node' }, { type: 'RBAC' }],
    requestTimeoutMs = 60_000,
    flowControl = flowControlDefault,
  } = settings
  const { watchSecondsMin = 1800, eventTtlMs = 3_600_000, apisOn = [], apisOff = [], gatesOn = [], admissionPluginsOff = [] } = settings
  return {
    anonymous,
    bootstrapTokens,
    authorizationModes: authorizers.map(({ type }) => type),
    requestTimeoutMs,
    watchSecondsMin,
    eventTtlMs,
    apisOn,
    apisOff,
    gatesOn,
    gatesOff: settings.gatesOff,
    admissionPluginsOff,
    admissionPluginsOn: settings.admissionPluginsOn ?? [],
    flowControl,
    tokenIssuers: settings.jwtAuthenticators?.map(({ issuer }) => issuer.url) ?? [],
    encrypted:
      settings.encryption?.resources.map(({ resources, providers }) => ({ resources, providers: providers.map(({ type }) => type) })) ?? [],
    auditRules: settings.audit?.policy.rules.length ?? 0,
  }
}

function missing(what: string): CodedError {
  return new CodedError('NoSuchPort', `Cannot ${what}: not available in the simulator`)
}
