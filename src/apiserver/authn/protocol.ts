/** What an API server is told of credentials besides certificates: plain data, made from kube-apiserver's flags. */
import type { User } from '../pipeline/request.js'

/** A token known from the start, as kube-apiserver's --token-auth-file has them. */
export interface StaticToken {
  readonly token: string
  readonly user: User
}

/** A server to be asked: what a kubeconfig says of it. */
export interface RemoteEndpoint {
  /** https, with path. */
  readonly url: string
  /** PEM of the CAs that vouch for it; absent: the machine's. */
  readonly ca?: string
  /** PEM of the client's own certificate and key. */
  readonly certificate?: string
  readonly key?: string
  readonly token?: string
  /** The name its certificate must bear, when it is not the URL's. */
  readonly serverName?: string
  /** Whether its certificate is not looked at. */
  readonly insecure?: boolean
}

/**
 * Whose ID tokens are users, and which: a `jwt` of an apiserver.config.k8s.io/v1 AuthenticationConfiguration, by its field
 * names, from --authentication-config or the --oidc-* flags. It has been checked.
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
  /** Signatures that are taken; not in the configuration. */
  readonly signingAlgorithms: readonly string[]
}

export interface JwtIssuer {
  /** https, as the tokens' iss has it. */
  readonly url: string
  /** Where its discovery document is, when that is not under `url`. */
  readonly discoveryURL?: string
  /** PEM; absent: the machine's CAs. */
  readonly certificateAuthority?: string
  /** One of them must be the token's. */
  readonly audiences: readonly string[]
  /** 'MatchAny', the only policy there is, must be said where there are several. */
  readonly audienceMatchPolicy?: string
}

/** One of `claim` and `expression`. A claim has a prefix, which may be ''. */
export interface PrefixedClaimOrExpression extends ClaimOrExpression {
  readonly prefix?: string
}
export interface ClaimOrExpression {
  readonly claim?: string
  readonly expression?: string
}

/** One of `claim`, which must have the value, and `expression`, which must be true. */
export interface ClaimValidationRule {
  readonly claim?: string
  readonly requiredValue?: string
  readonly expression?: string
  readonly message?: string
}

/** --authentication-token-webhook-*: who is asked about bearer tokens that nobody here knows. */
export interface TokenWebhookSettings {
  readonly endpoint: RemoteEndpoint
  /** Milliseconds that an answer is remembered. */
  readonly cacheMs: number
}

/** --requestheader-*: proxies in front of the server that say who asks. Header names are in lower case. */
export interface FrontProxySettings {
  /** PEM of the CAs that vouch for the proxies. */
  readonly ca: string
  /** Common names of proxies; empty: any that the CA vouches for. */
  readonly allowedNames: readonly string[]
  readonly usernameHeaders: readonly string[]
  readonly uidHeaders: readonly string[]
  readonly groupHeaders: readonly string[]
  readonly extraHeaderPrefixes: readonly string[]
}
