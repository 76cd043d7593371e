/** Authenticator settings, as plain data built from kube-apiserver's flags. */
import type { User } from '../pipeline/request.js'

/** An entry of --token-auth-file. */
export interface StaticToken {
  readonly token: string
  readonly user: User
}

/** A remote server's address and credentials, as read from a kubeconfig. */
export interface RemoteEndpoint {
  /** An https URL, including the path. */
  readonly url: string
  /** The CA bundle (PEM) that verifies the server. Default: the system's CAs. */
  readonly ca?: string
  /** The client certificate and key (PEM). */
  readonly certificate?: string
  readonly key?: string
  readonly token?: string
  /** The name to verify in the server's certificate. Default: the URL's host. */
  readonly serverName?: string
  /** Skips verification of the server's certificate. */
  readonly insecure?: boolean
  /** No administrator chose the address, so a connection reaches no more of the host than a pod does. */
  readonly hasUntrustedAddress?: boolean
}

/**
 * A validated `jwt` entry of an apiserver.config.k8s.io/v1 AuthenticationConfiguration, from --authentication-config or the --oidc-* flags.
 */
export interface JwtAuthenticator {
  readonly issuer: JwtIssuer
  readonly claimValidationRules?: readonly ClaimValidationRule[]
  readonly claimMappings: {
    readonly username: PrefixedClaimOrExpression
    readonly groups?: PrefixedClaimOrExpression
    readonly uid?: ClaimOrExpression
    readonly extra?: readonly { readonly key: string; readonly valueExpression: string }[]
  }
  readonly userValidationRules?: readonly { readonly expression: string; readonly message?: string }[]
  /** The accepted JWS algorithms. Not a field of the configuration file. */
  readonly signingAlgorithms: readonly string[]
}

export interface JwtIssuer {
  /** An https URL that must equal the tokens' `iss` claim. */
  readonly url: string
  /** Overrides the location of the discovery document. */
  readonly discoveryURL?: string
  /** PEM. Default: the system's CAs. */
  readonly certificateAuthority?: string
  /** A token must have at least one of these audiences. */
  readonly audiences: readonly string[]
  /** Must be 'MatchAny', the only policy, if there are several audiences. */
  readonly audienceMatchPolicy?: string
}

/** Exactly one of `claim` and `expression` is set. `claim` comes with a prefix, which may be ''. */
export interface PrefixedClaimOrExpression extends ClaimOrExpression {
  readonly prefix?: string
}
export interface ClaimOrExpression {
  readonly claim?: string
  readonly expression?: string
}

/** Either `claim` must equal `requiredValue`, or `expression` must be true. */
export interface ClaimValidationRule {
  readonly claim?: string
  readonly requiredValue?: string
  readonly expression?: string
  readonly message?: string
}

/** --authentication-token-webhook-*: the webhook for bearer tokens that no other authenticator accepts. */
export interface TokenWebhookSettings {
  readonly endpoint: RemoteEndpoint
  /** The TTL of cached responses. */
  readonly cacheMs: number
}

/** --requestheader-*: authentication by a front proxy. Header names are lower-case. */
export interface FrontProxySettings {
  /** The CA bundle (PEM) that verifies the proxies' client certificates. */
  readonly ca: string
  /** The allowed common names. If empty, any certificate signed by the CA is allowed. */
  readonly allowedNames: readonly string[]
  readonly usernameHeaders: readonly string[]
  readonly uidHeaders: readonly string[]
  readonly groupHeaders: readonly string[]
  readonly extraHeaderPrefixes: readonly string[]
}
