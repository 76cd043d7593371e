/**
 * What the API server can be asked by the cast: the same requests that come over HTTPS, as messages. Both doors lead to
 * the same request function; an actor is authenticated as its Kubernetes user by its address.
 */

import type { PodSecurityConfiguration } from '../api/pod-security/policy.js'
import type { NamedCertificate } from '../http/listener.js'
import type { Protocol } from '../kernel/protocol.js'
import type { ProxyClient } from './aggregation/extension-server.js'
import type { AuditSettings } from './audit/protocol.js'
import type { FrontProxySettings, JwtAuthenticator, StaticToken, TokenWebhookSettings } from './authn/protocol.js'
import type { AuthorizerSettings } from './authz/protocol.js'
import type { EncryptionSettings } from './encryption/protocol.js'
import type { FlowControlSettings } from './flowcontrol/protocol.js'
import type { KubeletClientSettings } from './kubelets/protocol.js'

/** One request in HTTP's terms. Header names are lower case. */
export interface ApiRequest {
  readonly method: string
  /** Path and query: '/api/v1/namespaces/default/pods?limit=500'. */
  readonly path: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: Uint8Array
}

export interface ApiResponse {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  readonly body: Uint8Array
}

/** One frame of a streaming answer: first the head, then bytes. A watch sends whole events unless they exceed a frame. */
export type ApiFrame =
  | { readonly head: { readonly status: number; readonly headers: Readonly<Record<string, string>> } }
  | { readonly bytes: Uint8Array }

export interface ApiServerProtocol extends Protocol {
  calls: {
    /** A request with a whole answer. HTTP errors are responses. Fails with 'ResponseTooLarge' if it does not fit a message: use `open`. */
    request: { params: ApiRequest; result: ApiResponse }
    /** Takes the server out of the endpoints of default/kubernetes before its host stops. False if the store refused. */
    withdraw: { params: Record<never, never>; result: boolean }
  }
  casts: {
    /** The server is to be stopped soon: /readyz says so from now on, and everything else is served as before. */
    leave: Record<never, never>
  }
  streams: {
    /** A watch or a followed log: the head, then bytes until either end closes. */
    open: { params: ApiRequest; down: ApiFrame; up: { readonly bytes: Uint8Array } }
  }
}

/** How long pods stay on a node in trouble, in seconds; default 300. */
export interface TolerationSeconds {
  readonly notReady?: number
  readonly unreachable?: number
}

/** What kube-apiserver's flags can change of an API server (src/cluster/arguments/). Plain data; all of it has a default. */
export interface ApiServerSettings {
  /** The flags themselves, by name, as they were given; to be shown. */
  readonly flags?: Readonly<Record<string, unknown>>
  readonly staticTokens?: readonly StaticToken[]
  /** Whether requests without credentials are system:anonymous, or for which paths alone; default true. */
  readonly anonymous?: boolean | readonly string[]
  /** Whether bootstrap tokens count; default true. */
  readonly bootstrapTokens?: boolean
  /** Each by another issuer. */
  readonly jwtAuthenticators?: readonly JwtAuthenticator[]
  readonly tokenWebhook?: TokenWebhookSettings
  readonly frontProxy?: FrontProxySettings
  /** By what extension servers know this one. `ca` vouches for it where frontProxy does not say who does. PEM. */
  readonly proxyClient?: ProxyClient & { readonly ca?: string }
  readonly kubeletClient?: KubeletClientSettings
  /** iss of service-account tokens; default https://kubernetes.default.svc.cluster.local. */
  readonly issuer?: string
  /** Other issuers whose tokens the server's keys may have signed. */
  readonly formerIssuers?: readonly string[]
  /** Audiences the server answers to; default the issuer. */
  readonly audiences?: readonly string[]
  /** PEM of public keys whose tokens count besides. */
  readonly serviceAccountPublicKeys?: readonly string[]
  /** Whether a pod's default token lives a year; default true. */
  readonly extendsTokens?: boolean
  /** Who decides what users may, in the order in which they are asked; default Node and RBAC. */
  readonly authorizers?: readonly AuthorizerSettings[]
  readonly audit?: AuditSettings
  readonly encryption?: EncryptionSettings
  /** Default: priority and fairness, with 600 seats. */
  readonly flowControl?: FlowControlSettings
  /** Default one minute. */
  readonly requestTimeoutMs?: number
  /** A watch without timeoutSeconds ends after this long, up to twice as long at random. Default 1800. */
  readonly watchSecondsMin?: number
  /** Default one hour. */
  readonly eventTtlMs?: number
  /** How often the store is compacted to what was current the time before; 0: never. Default five minutes. */
  readonly compactionMs?: number
  /** Group-versions that are served besides those that are by default: 'resource.k8s.io/v1beta1'. */
  readonly apisOn?: readonly string[]
  /** Group-versions that are not served: 'policy/v1'. */
  readonly apisOff?: readonly string[]
  /** Feature gates that are on though they are off by default: 'DRAWorkloadResourceClaims'. */
  readonly gatesOn?: readonly string[]
  readonly admissionPluginsOff?: readonly string[]
  /** Levels of namespaces that do not say, and who is exempt; default nothing and nobody. */
  readonly podSecurity?: PodSecurityConfiguration
  readonly tolerationSeconds?: TolerationSeconds
  readonly nodePorts?: { readonly first: number; readonly last: number }
  /** The address in the endpoints of default/kubernetes; default the one it listens on. */
  readonly advertiseAddress?: string
  /** Requests at the same time on one connection; default 100. */
  readonly streamsMax?: number
  readonly tlsMinVersion?: 'TLSv1.2' | 'TLSv1.3'
  /** OpenSSL's names. */
  readonly ciphers?: readonly string[]
  readonly namedCertificates?: readonly NamedCertificate[]
  /** Origins whose pages may read answers, and what browsers are told of HTTPS; default none and nothing. */
  readonly corsOrigins?: readonly string[]
  readonly strictTransport?: readonly string[]
  /** How probable it is that a request of HTTP/2 is the last one of its connection; default 0. */
  readonly goawayChance?: number
  /** How long after its start /livez takes it for granted that what has begun will end well; default 0. */
  readonly livezGraceMs?: number
  /** Seconds that a service-account token is good at most; default as long as is asked for. */
  readonly tokenSecondsMax?: number
}

/** The Kubernetes user an actor of this name acts as; the API server authenticates messages by it. */
export function userOfActor(role: string, name: string): { name: string; groups: readonly string[] } {
  switch (role) {
    case 'scheduler':
      return { name: 'system:kube-scheduler', groups: ['system:authenticated'] }
    case 'kubelet':
      return { name: `system:node:${name.replace(/^kubelet-/, '')}`, groups: ['system:nodes', 'system:authenticated'] }
    case 'proxy':
    case 'routes':
      return { name: 'system:kube-proxy', groups: ['system:authenticated'] }
    case 'federation':
      return serviceAccount('federation-controller')
    case 'elector':
      return serviceAccount('leader-election-controller')
    case 'dns':
      return serviceAccount('coredns')
    case 'addon':
    case 'controller':
      return serviceAccount(name)
    case 'cluster':
      return { name: 'system:admin', groups: ['system:masters', 'system:authenticated'] }
    default:
      return { name: `system:actor:${name}`, groups: ['system:authenticated'] }
  }
}

function serviceAccount(name: string): { name: string; groups: readonly string[] } {
  return {
    name: `system:serviceaccount:kube-system:${name}`,
    groups: ['system:serviceaccounts', 'system:serviceaccounts:kube-system', 'system:authenticated'],
  }
}
