/** Converts kube-apiserver's authentication flags: reads the files that they name, and rejects a flag that lacks its counterpart. */
import type { FrontProxySettings, JwtAuthenticator, TokenWebhookSettings } from '../../kubernetes/apiserver/authn/protocol.js'
import type { ApiServerSettings } from '../../kubernetes/apiserver/protocol.js'
import { readRemote } from '../../kubernetes/client/kubeconfig.js'
import type { ReadFile } from '../../kubernetes/flags/document.js'
import { defaultIssuer, type KubeApiServerValues } from '../../kubernetes/flags/kube-apiserver.js'
import { refuse } from '../../kubernetes/flags/parse.js'
import { type AuthenticationConfiguration, readAuthenticationConfiguration } from './authentication-configuration.js'
import { checkAuthorities, checkPem, readKeyBlocks, readTokenFile } from './credential-files.js'

/** The client CA and the service account key are not API server settings, because they become part of the cluster's PKI. */
export interface AuthenticationResult {
  readonly settings: ApiServerSettings
  /** PEM. */
  readonly clientCa?: string
  readonly serviceAccountKey?: string
}

const flagOf = (name: string) => `kube-apiserver's --${name}`

/** Throws code 'InvalidOption' or 'FileUnusable'. */
export function authenticationSettings(values: KubeApiServerValues, read: ReadFile): AuthenticationResult {
  const file = (
    name: 'oidc-ca-file' | 'proxy-client-cert-file' | 'proxy-client-key-file' | 'service-account-signing-key-file',
    label: 'CERTIFICATE' | 'KEY',
  ) => {
    const path = values[name]
    return path === undefined ? undefined : checkPem(flagOf(name), path, read(flagOf(name), path), label)
  }
  const authorities = (name: 'client-ca-file' | 'requestheader-client-ca-file'): string | undefined => {
    const path = values[name]
    return path === undefined ? undefined : checkAuthorities(flagOf(name), path, read(flagOf(name), path))
  }
  const [issuer, ...formerIssuers] = values['service-account-issuer'] ?? []
  const tokens = values['token-auth-file']
  const clientCa = authorities('client-ca-file')
  const serviceAccountKey = file('service-account-signing-key-file', 'KEY')
  const configured = authenticationConfiguration(values, read)
  const oidc = configured ? undefined : oidcSettings(values, file('oidc-ca-file', 'CERTIFICATE'))
  const jwtAuthenticators = configured?.jwtAuthenticators ?? (oidc ? [oidc] : [])
  const frontProxy = frontProxySettings(values, authorities('requestheader-client-ca-file'))
  const certificate = file('proxy-client-cert-file', 'CERTIFICATE')
  const key = file('proxy-client-key-file', 'KEY')
  if ((certificate === undefined) !== (key === undefined))
    refuse('proxy-client-cert-file', `${flagOf('proxy-client-cert-file')} and --proxy-client-key-file must be given together`)
  const webhook = tokenWebhook(values, read)
  const keys = values['service-account-key-file']?.flatMap((path) =>
    readKeyBlocks(flagOf('service-account-key-file'), path, read(flagOf('service-account-key-file'), path)),
  )
  const alwaysAllow = values['authorization-mode']?.includes('AlwaysAllow')
  if (values['anonymous-auth'] === true && alwaysAllow)
    refuse(
      'anonymous-auth',
      "kube-apiserver's --anonymous-auth=true and --authorization-mode=AlwaysAllow cannot be used together: anyone would have full access",
    )
  const anonymous = configured?.anonymous ?? (alwaysAllow ? false : values['anonymous-auth'])
  return {
    settings: {
      ...(anonymous === undefined ? {} : { anonymous }),
      ...(values['enable-bootstrap-token-auth'] === undefined ? {} : { bootstrapTokens: values['enable-bootstrap-token-auth'] }),
      ...(tokens === undefined ? {} : { staticTokens: readTokenFile(tokens, read(flagOf('token-auth-file'), tokens)) }),
      ...(jwtAuthenticators.length > 0 ? { jwtAuthenticators } : {}),
      ...(webhook ? { tokenWebhook: webhook } : {}),
      ...(frontProxy ? { frontProxy } : {}),
      ...(certificate === undefined || key === undefined ? {} : { proxyClient: { certificate, key } }),
      ...(issuer === undefined ? {} : { issuer, formerIssuers }),
      ...(values['api-audiences'] ? { audiences: values['api-audiences'] } : {}),
      ...(keys ? { serviceAccountPublicKeys: keys } : {}),
      ...(values['service-account-max-token-expiration'] === undefined
        ? {}
        : { tokenSecondsMax: checkExpiration(values['service-account-max-token-expiration']) }),
      ...(values['service-account-extend-token-expiration'] === undefined
        ? {}
        : { extendsTokens: values['service-account-extend-token-expiration'] }),
    },
    ...(clientCa === undefined ? {} : { clientCa }),
    ...(serviceAccountKey === undefined ? {} : { serviceAccountKey }),
  }
}

/** Validates the maximum token lifetime and converts it to seconds. */
function checkExpiration(ms: number): number {
  const flag = flagOf('service-account-max-token-expiration')
  if (ms < 3_600_000 || ms > 2 ** 32 * 1000) refuse(flag, `${flag} must be between 1 hour and 2^32 seconds`)
  return Math.floor(ms / 1000)
}

/** Reads --authentication-config, and rejects the flags that conflict with it (kubeapiserver/options/authentication.go). */
function authenticationConfiguration(values: KubeApiServerValues, read: ReadFile): AuthenticationConfiguration | undefined {
  const path = values['authentication-config']
  if (path === undefined) return undefined
  const flag = flagOf('authentication-config')
  if (Object.keys(values).some((name) => name.startsWith('oidc-')))
    refuse('authentication-config', `${flag}: authentication-config file and oidc-* flags are mutually exclusive`)
  const ownIssuers = values['service-account-issuer'] ?? [defaultIssuer]
  const configuration = readAuthenticationConfiguration(path, read(flag, path), ownIssuers)
  if (configuration.anonymous !== undefined && values['anonymous-auth'] !== undefined)
    refuse(
      'anonymous-auth',
      `${flag}: --anonymous-auth flag cannot be set when anonymous field is configured in authentication configuration file`,
    )
  return configuration
}

function oidcSettings(values: KubeApiServerValues, ca: string | undefined): JwtAuthenticator | undefined {
  const issuerUrl = values['oidc-issuer-url']
  const clientId = values['oidc-client-id']
  if (issuerUrl === undefined && clientId === undefined) {
    const orphan = Object.keys(values).find((name) => name.startsWith('oidc-'))
    if (orphan) refuse(orphan, `${flagOf(orphan)} needs --oidc-issuer-url and --oidc-client-id`)
    return undefined
  }
  if (issuerUrl === undefined || clientId === undefined)
    return refuse('oidc-issuer-url', "kube-apiserver's --oidc-issuer-url and --oidc-client-id must be given together")
  if (!/^https:\/\/[^/?#]+[^?#]*$/.test(issuerUrl))
    refuse('oidc-issuer-url', `${flagOf('oidc-issuer-url')} is "${issuerUrl}", it must be an https URL without query and fragment`)
  const usernameClaim = values['oidc-username-claim'] ?? 'sub'
  const prefix = values['oidc-username-prefix']
  const groupsClaim = values['oidc-groups-claim']
  return {
    issuer: { url: issuerUrl, audiences: [clientId], ...(ca === undefined ? {} : { certificateAuthority: ca }) },
    claimMappings: {
      username: {
        claim: usernameClaim,
        prefix: prefix === '-' ? '' : (prefix ?? (usernameClaim === 'email' ? '' : `${issuerUrl}#`)),
      },
      ...(groupsClaim === undefined ? {} : { groups: { claim: groupsClaim, prefix: values['oidc-groups-prefix'] ?? '' } }),
    },
    claimValidationRules: Object.entries(values['oidc-required-claim'] ?? {}).map(([claim, requiredValue]) => ({ claim, requiredValue })),
    signingAlgorithms: values['oidc-signing-algs'] ?? ['RS256'],
  }
}

function tokenWebhook(values: KubeApiServerValues, read: ReadFile): TokenWebhookSettings | undefined {
  const path = values['authentication-token-webhook-config-file']
  if (path === undefined) {
    if (values['authentication-token-webhook-cache-ttl'] !== undefined)
      refuse(
        'authentication-token-webhook-cache-ttl',
        `${flagOf('authentication-token-webhook-cache-ttl')} needs --authentication-token-webhook-config-file`,
      )
    return undefined
  }
  const flag = flagOf('authentication-token-webhook-config-file')
  const endpoint = readRemote(path, read(flag, path), (other) => read(flag, other))
  return { endpoint, cacheMs: values['authentication-token-webhook-cache-ttl'] ?? 120_000 }
}

function frontProxySettings(values: KubeApiServerValues, ca: string | undefined): FrontProxySettings | undefined {
  if (ca === undefined) {
    const orphan = Object.keys(values).find((name) => name.startsWith('requestheader-'))
    if (orphan) refuse(orphan, `${flagOf(orphan)} needs --requestheader-client-ca-file`)
    return undefined
  }
  const lower = (list: readonly string[] | undefined) => (list ?? []).map((one) => one.toLowerCase())
  const usernameHeaders = lower(values['requestheader-username-headers'])
  if (usernameHeaders.length === 0)
    refuse('requestheader-username-headers', `${flagOf('requestheader-client-ca-file')} needs --requestheader-username-headers`)
  return {
    ca,
    allowedNames: values['requestheader-allowed-names'] ?? [],
    usernameHeaders,
    uidHeaders: lower(values['requestheader-uid-headers']),
    groupHeaders: lower(values['requestheader-group-headers']),
    extraHeaderPrefixes: lower(values['requestheader-extra-headers-prefix']),
  }
}
