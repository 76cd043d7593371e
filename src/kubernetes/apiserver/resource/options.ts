/** The settings of the resource handler, and the types of its calls to authentication and authorization. */

import type { PodSecurityConfiguration } from '../../api/pod-security/policy.js'
import type { ProxyClient } from '../aggregation/extension-server.js'
import type { Prefill } from '../config.js'
import type { User } from '../pipeline/request.js'
import type { TolerationSeconds } from '../protocol.js'
import type { HistoryLimits } from '../watch-cache/limits.js'

/** The input of the service account token signer. */
export interface TokenClaims {
  readonly namespace: string
  readonly serviceAccount: { readonly name: string; readonly uid: string }
  readonly audiences: readonly string[]
  readonly expirationSeconds: number
  readonly boundObject?: { readonly kind: string; readonly name: string; readonly uid: string }
  /** The node of the Pod that the token is bound to. */
  readonly node?: { readonly name: string; readonly uid: string }
}

/** An authorization check made during admission, such as for CSR approval or owner finalizers. */
export interface AccessCheck {
  readonly user: User
  readonly verb: string
  readonly group: string
  readonly resource: string
  readonly subresource?: string
  readonly namespace?: string
  readonly name?: string
}

export interface ResourceSettings {
  /** The first address of the first range belongs to the Service default/kubernetes. Default: ['10.96.0.0/16']. */
  readonly serviceCidrs?: readonly string[]
  /** Inclusive. Default: 30000 to 32767. */
  readonly nodePorts?: { readonly first: number; readonly last: number }
  /** This server's address, published in the endpoints of default/kubernetes. */
  readonly advertise?: { readonly ip: string; readonly port: number }
  /** The cluster DNS address, published as the endpoint of kube-system/kube-dns. If absent, that Service is not created. */
  readonly nameServer?: { readonly ip: string; readonly port: number; readonly hasMetricsPort?: boolean }
  /** The client certificate that this server presents to extension servers. */
  readonly proxyClient?: ProxyClient
  /** Data of the ConfigMap kube-system/extension-apiserver-authentication. */
  readonly authenticationConfig?: Readonly<Record<string, string>>
  /** Additional bootstrap objects, such as the default RBAC roles and bindings. */
  readonly bootstrapObjects?: readonly BootstrapObject[]
  readonly prefill?: Prefill | undefined
  /** Reads the result of bootstrap/templates.ts. Without it, every bootstrap object is encoded at the start. */
  readonly readTemplates?: (() => [given: string, template: string][]) | undefined
  /** Default: one hour. */
  readonly eventTtlMs?: number
  /** The interval between compactions of the store. 0 disables them. Default: five minutes. */
  readonly compactionMs?: number
  readonly cacheHistory?: HistoryLimits | undefined
  /** A watch without timeoutSeconds ends after a random time between this and twice this. Default: 1800. */
  readonly watchSecondsMin?: number
  /** Whether a deletion ignores propagationPolicy, and so adds no finalizer for the garbage collector. */
  readonly garbageCollectionOff?: boolean
  readonly tracksOnlyApplied?: boolean | undefined
  readonly trustsOwnStatus?: boolean | undefined
  /** The maximum lifetime of a service account token. */
  readonly tokenSecondsMax?: number
  /** Disabled admission plugins. */
  readonly admissionPluginsOff?: readonly string[]
  /** Enabled admission plugins that are off by default. */
  readonly admissionPluginsOn?: readonly string[]
  /** PodSecurity's default levels and exemptions. Default: none. */
  readonly podSecurity?: PodSecurityConfiguration
  readonly tolerationSeconds?: TolerationSeconds
  /** For tests: freezes shared objects, so that code that mutates one throws. */
  readonly freeze?: boolean
}

/** An object that the server creates if it is missing. */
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
