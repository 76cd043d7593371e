/** What the back half is told of the cluster it serves, and what it asks of the front half. */
import type { PodSecurityConfiguration } from '../../api/pod-security/policy.js'
import type { ProxyClient } from '../aggregation/extension-server.js'
import type { ApiServerMutant } from '../mutants.js'
import type { User } from '../pipeline/request.js'
import type { TolerationSeconds } from '../protocol.js'

/** What a TokenRequest asks a signer for; times in milliseconds since the epoch. */
export interface TokenClaims {
  readonly namespace: string
  readonly serviceAccount: { readonly name: string; readonly uid: string }
  readonly audiences: readonly string[]
  readonly expirationSeconds: number
  readonly boundObject?: { readonly kind: string; readonly name: string; readonly uid: string }
  /** The node of a bound pod. */
  readonly node?: { readonly name: string; readonly uid: string }
}

/** An authorization question that the back half must ask (approvals, escalation, finalizers of owners). */
export interface AccessQuestion {
  readonly user: User
  readonly verb: string
  readonly group: string
  readonly resource: string
  readonly subresource?: string
  readonly namespace?: string
  readonly name?: string
}

export interface ResourceSettings {
  /** The first address of the first range is that of the Service default/kubernetes. Default ['10.96.0.0/16']. */
  readonly serviceCidrs?: readonly string[]
  /** Both included. Default 30000 to 32767. */
  readonly nodePorts?: { readonly first: number; readonly last: number }
  /** Where this API server is reached: the endpoints of default/kubernetes. */
  readonly advertise?: { readonly ip: string; readonly port: number }
  /** Where the cluster's DNS listens: the endpoint of kube-system/kube-dns. Absent: there is no such Service. */
  readonly nameServer?: { readonly ip: string; readonly port: number }
  /** By which extension servers know this one. */
  readonly proxyClient?: ProxyClient
  /** Data of the ConfigMap kube-system/extension-apiserver-authentication. */
  readonly authenticationConfig?: Readonly<Record<string, string>>
  /** Objects to have from the start besides the server's own: the bootstrap RBAC roles and bindings. */
  readonly bootstrapObjects?: readonly BootstrapObject[]
  /** Milliseconds that Events live; default an hour. */
  readonly eventTtlMs?: number
  /** Milliseconds between compactions of the store; 0: none. Default five minutes. */
  readonly compactionMs?: number
  /** Seconds after which a watch without timeoutSeconds ends, up to twice as late at random; default 1800. */
  readonly watchSecondsMin?: number
  /** Seconds that a service-account token is good at most. */
  readonly tokenSecondsMax?: number
  /** Feature gates that are on though they are off by default. */
  readonly gatesOn?: readonly string[]
  /** Admission plugins to do without. */
  readonly admissionPluginsOff?: readonly string[]
  /** Levels of namespaces that do not say, and who is exempt; default nothing and nobody. */
  readonly podSecurity?: PodSecurityConfiguration
  readonly tolerationSeconds?: TolerationSeconds
  /** Freezes every object that is shared, so that a writer crashes instead of changing what others read; for tests. */
  readonly freeze?: boolean
  /** Bugs to have on purpose. Default none. */
  readonly mutants?: readonly ApiServerMutant[]
}

/** An object that the server makes when it is absent and, when `reconcile` is given, brings up to date. */
export interface BootstrapObject {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: {
    readonly name: string
    readonly namespace?: string
    readonly labels?: Readonly<Record<string, string>>
    readonly annotations?: Readonly<Record<string, string>>
  }
  readonly [field: string]: unknown
}
