/**
 * The API server's actor protocol and settings. Actors send the same requests as HTTPS clients, as messages, and both take the same request
 * path. An actor's address determines its Kubernetes user.
 */

import type { Versioned } from '../../base/kubernetes-version.js'
import type { CacheGoals } from '../../kernel/activity.js'
import type { Protocol } from '../../kernel/protocol.js'
import type { ManifestDirectory } from '../api/meta/admission-manifests.js'
import type { GroupVersionResource } from '../api/meta/object.js'
import type { PodSecurityConfiguration } from '../api/pod-security/policy.js'
import type { NamedCertificate } from '../http/listener.js'
import type { Cause, ObjectName } from '../why/explanation.js'
import type { ObjectHistory } from '../why/history.js'
import type { ProxyClient } from './aggregation/extension-server.js'
import type { AuditSettings } from './audit/protocol.js'
import type { FrontProxySettings, JwtAuthenticator, StaticToken, TokenWebhookSettings } from './authn/protocol.js'
import type { AuthorizerSettings } from './authz/protocol.js'
import type { EncryptionSettings } from './encryption/protocol.js'
import type { FlowControlSettings } from './flowcontrol/protocol.js'
import type { KubeletClientSettings } from './kubelets/protocol.js'
import type { HistoryLimits } from './watch-cache/limits.js'

/** An HTTP request. Header names are lower-case. */
export interface ApiRequest {
  /** The HTTP method, such as 'GET'. */
  readonly method: string
  /** Path and query: '/api/v1/namespaces/default/pods?limit=500'. */
  readonly path: string
  /** The request's headers, by lower-case name. */
  readonly headers?: Readonly<Record<string, string>>
  /** The encoded body. */
  readonly body?: Uint8Array
  /** @internal Why an actor writes. HTTPS has no equivalent. */
  readonly cause?: Cause
}

export interface ApiResponse {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  readonly body: Uint8Array
}

/** One frame of a streamed response: first the head, then bytes. A watch event is split only if it exceeds a frame. */
export type ApiFrame =
  { readonly head: { readonly status: number; readonly headers: Readonly<Record<string, string>> } } | { readonly bytes: Uint8Array }

/** What one server knows about the writes to the store. Heartbeats do not count as writes of Troupe's actors. */
export interface WriteProgress {
  /** It includes every write that preceded the call. With `atLeast`, which saves a read of the store, only that revision and `lastOwnWrite`. */
  readonly revision: number
  /** The revision of each served resource's last change, by resourceKeyOf(). */
  readonly goals: CacheGoals
  /** The last write that one of Troupe's actors made through this server. */
  readonly lastOwnWrite?: { readonly revision: number; readonly writer: string; readonly what: string }
  /** The revision of the last change to a resource that an outside client is watching, or 0. */
  readonly watchedRevision: number
}

/** A refused request, or a failed call of a webhook. */
export type FailureKind = 'request' | 'webhook'

/** Failures with the same cause. */
export interface FailureGroup {
  /** The same on every server. */
  readonly key: string
  readonly count: number
  /** The description and the time of the latest one. */
  readonly text: string
  readonly at: number
}

export interface ClientRequest {
  /** The verb and the object. */
  readonly text: string
  /** The response's status code, or 0 if there was none. */
  readonly code: number
  readonly at: number
}

/** A client that is no part of Troupe. */
export interface ClientActivity {
  readonly name: string
  /** `scope` is text that follows the resource, such as ' in default'. */
  readonly watches: readonly { readonly resource: string; readonly scope: string }[]
  /** The last few since the last reset, the oldest first. */
  readonly requests: readonly ClientRequest[]
}

export interface ApiServerProtocol extends Protocol {
  calls: {
    /**
     * A request with a buffered response. HTTP errors are responses. Fails with 'ResponseTooLarge' if the response does not fit in a
     * message: use `open` then.
     */
    request: { params: ApiRequest; result: ApiResponse }
    /** For the barrier. Each watch of an actor gets a bookmark, unless it has had one since its resource's last change. */
    progress: { params: { readonly atLeast?: number | undefined }; result: WriteProgress }
    /** Who has written each of these store keys through this server during the current reset. */
    writers: { params: { readonly keys: readonly string[] }; result: readonly (readonly string[])[] }
    /** Removes the server from the endpoints of default/kubernetes before its host stops. Returns false if the store write failed. */
    withdraw: { params: Record<never, never>; result: boolean }
    /** Whether this server created the resource's objects in an empty store, and nobody has written any since. */
    isAsBootstrapped: { params: GroupVersionResource; result: boolean }
    /** The writes to an object that this server has recorded, for another server's `troupe why`. Empty if it records none. */
    causes: { params: ObjectName; result: readonly ObjectHistory[] }
    /** This incarnation's failures since the last reset. */
    recentFailures: { params: { readonly kind: FailureKind }; result: readonly FailureGroup[] }
    recentClients: { params: Record<never, never>; result: readonly ClientActivity[] }
  }
  casts: {
    /** Announces a shutdown: /readyz fails from now on, and all other requests are still served. */
    leave: Record<never, never>
  }
  streams: {
    /** A request with a streamed response, such as a watch or a followed log. It lasts until either end closes it. */
    open: { params: ApiRequest; down: ApiFrame; up: { readonly bytes: Uint8Array } }
  }
}

/** What the `cluster` actor serves to API servers: an administrator's call of the test API. `path` is the method's name and the query. */
export interface TestControlProtocol extends Protocol {
  calls: Record<never, never>
  casts: Record<never, never>
  streams: { control: { params: { readonly path: string }; down: ApiFrame; up: { readonly bytes: Uint8Array } } }
}

/** The default tolerationSeconds of Pods for not-ready and unreachable nodes. Default: 300. */
export interface TolerationSeconds {
  readonly notReady?: number
  readonly unreachable?: number
}

/** The settings that kube-apiserver's flags control (src/kubernetes/flags/), as plain data. Each has a default. */
export interface ApiServerSettings extends Versioned {
  /** The raw flags by name, for /flagz. */
  readonly flags?: Readonly<Record<string, unknown>>
  readonly staticTokens?: readonly StaticToken[]
  /** Whether requests without credentials act as system:anonymous, or the paths on which they do. Default: true. */
  readonly anonymous?: boolean | readonly string[]
  /** Whether to accept bootstrap tokens. Default: true. */
  readonly bootstrapTokens?: boolean
  /** One per issuer. */
  readonly jwtAuthenticators?: readonly JwtAuthenticator[]
  readonly tokenWebhook?: TokenWebhookSettings
  readonly frontProxy?: FrontProxySettings
  /** The client certificate presented to extension servers (PEM). Without `frontProxy`, `ca` is published as its CA. */
  readonly proxyClient?: ProxyClient & { readonly ca?: string }
  readonly kubeletClient?: KubeletClientSettings
  /** The `iss` claim of service account tokens. Default: https://kubernetes.default.svc.cluster.local. */
  readonly issuer?: string
  /** Earlier issuers whose tokens are still accepted. */
  readonly formerIssuers?: readonly string[]
  /** The server's own token audiences. Default: the issuer. */
  readonly audiences?: readonly string[]
  /** Additional public keys (PEM) that verify service account tokens. */
  readonly serviceAccountPublicKeys?: readonly string[]
  /** Whether a Pod's default token is extended to one year. Default: true. */
  readonly extendsTokens?: boolean
  /** The authorizers, in order. Default: Node and RBAC. */
  readonly authorizers?: readonly AuthorizerSettings[]
  readonly audit?: AuditSettings
  readonly encryption?: EncryptionSettings
  /** Default: priority and fairness, with 600 seats. */
  readonly flowControl?: FlowControlSettings
  /** Default: one minute. */
  readonly requestTimeoutMs?: number
  /** A watch without timeoutSeconds ends after a random time between this and twice this. Default: 1800. */
  readonly watchSecondsMin?: number
  /** Whether a deletion ignores propagationPolicy, and so adds no finalizer for the garbage collector. */
  readonly garbageCollectionOff?: boolean
  /** Default: one hour. */
  readonly eventTtlMs?: number
  /** The interval at which the store is compacted to the previous round's revision. 0 disables it. Default: five minutes. */
  readonly compactionMs?: number
  /** No flag sets this. Simulations make the history tiny. */
  readonly cacheHistory?: HistoryLimits
  /** Group-versions to serve beyond the defaults, such as 'resource.k8s.io/v1beta1'. */
  readonly apisOn?: readonly string[]
  /** Group-versions not to serve, such as 'policy/v1'. */
  readonly apisOff?: readonly string[]
  /** Feature gates enabled beyond the defaults, such as 'DRAWorkloadResourceClaims'. */
  readonly gatesOn?: readonly string[]
  /** Feature gates that were turned off. */
  readonly gatesOff?: readonly string[]
  readonly admissionPluginsOff?: readonly string[]
  /** Enabled admission plugins that are off by default. */
  readonly admissionPluginsOn?: readonly string[]
  readonly admissionManifests?: readonly ManifestDirectory[]
  /** The IPv6 range of dual-stack Services. */
  readonly secondaryServiceCidr?: string
  /** PodSecurity's default levels and exemptions. Default: none. */
  readonly podSecurity?: PodSecurityConfiguration
  readonly tolerationSeconds?: TolerationSeconds
  readonly nodePorts?: { readonly first: number; readonly last: number }
  /** The address in the endpoints of default/kubernetes. Default: the listen address. */
  readonly advertiseAddress?: string
  /** The maximum number of concurrent HTTP/2 streams per connection. Default: 100. */
  readonly streamsMax?: number
  readonly tlsMinVersion?: 'TLSv1.2' | 'TLSv1.3'
  /** OpenSSL cipher names. */
  readonly ciphers?: readonly string[]
  readonly namedCertificates?: readonly NamedCertificate[]
  /** The allowed CORS origins, and the Strict-Transport-Security directives. Default: none. */
  readonly corsOrigins?: readonly string[]
  readonly strictTransport?: readonly string[]
  /** The probability of sending GOAWAY after an HTTP/2 request. Default: 0. */
  readonly goawayChance?: number
  /** For this long after startup, /livez treats unfinished startup checks as passing. Default: 0. */
  readonly livezGraceMs?: number
  /** The maximum lifetime of a service account token. Default: unlimited. */
  readonly tokenSecondsMax?: number
}

/** A controller's identity and extra permissions. controllers/framework/definition.ts documents the fields. */
export interface ControllerAccount {
  readonly name: string
  readonly serviceAccount?: string
  readonly user?: string
  readonly rules?: readonly {
    readonly apiGroups: readonly string[]
    readonly resources: readonly string[]
    readonly resourceNames?: readonly string[]
    readonly verbs: readonly string[]
  }[]
  readonly requiresApi?: readonly string[]
}

/** The Kubernetes user that an actor's messages are authenticated as. */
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
