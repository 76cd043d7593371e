import type { Context } from '../../../kernel/context.js'
import type { ResetState } from '../../../kernel/resets.js'
import type { Registry } from '../../api/registry.js'
import type { HttpRequest, HttpResponse } from '../../http/listener.js'
import type { AddonApis } from '../aggregation/addon-apis.js'
import type { ExtensionServer } from '../aggregation/extension-server.js'
import type { ForwardedCall } from '../aggregation/proxy.js'
import type { Audit } from '../audit/audit.js'
import type { AuditContext } from '../audit/context.js'
import type { Authenticator } from '../authn/chain.js'
import type { Authorizer } from '../authz/authorizer.js'
import type { FaultFilter } from '../faults/filter.js'
import type { FlowControl } from '../flowcontrol/control.js'
import type { Kubelet } from '../kubelets/kubelet.js'
import type { Components } from '../metrics/components.js'
import type { RequestMetrics } from '../metrics/requests.js'
import type { ProtobufEncoder } from '../response/protobuf-encoding.js'
import type { Lookup } from '../watch-cache/lookup.js'
import type { Setbacks } from '../write-history/setbacks.js'
import type { ClientTrace } from './client-trace.js'
import type { RecentClients } from './recent-clients.js'
import type { RecentFailures } from './recent-failures.js'
import type { ApiCall, Handler, HandlerResult, ResourceTarget, User, Waits } from './request.js'
import type { RequestInfo } from './router.js'

/** Response headers. The listener adds its own later. */
export type Headers = Record<string, string | readonly string[]>

export interface PipelineOptions {
  readonly context: Context
  readonly registry: Registry
  readonly lookup: Lookup
  readonly authenticator: Authenticator
  readonly authorizer: Authorizer
  readonly protobuf: ProtobufEncoder
  readonly metrics: RequestMetrics
  /** Serves non-resource paths: health, discovery, OpenAPI, version and metrics. Throws ApiError 404 for an unknown path. */
  readonly paths: Handler
  /** Serves stored kinds and their non-streaming subresources. */
  readonly resources: Handler
  /** Returns the handler of a review kind, or undefined for any other kind. */
  readonly reviews: (target: ResourceTarget) => Handler | undefined
  /** Returns the handler of a streaming subresource (log, exec, attach, portforward, proxy), or undefined for any other target. */
  readonly streams: (target: ResourceTarget) => StreamHandler | undefined
  /** Recognizes requests that came to a node's kubelet port. */
  readonly kubeletPort: (incoming: HttpRequest) => RequestInfo | undefined
  /** This is set only if the pod network relays the components' metrics ports to this server. */
  readonly metricsPorts?: Components | undefined
  readonly localKubelet: (node: string) => Kubelet
  /** Finds the extension API server for a path. */
  readonly extensions: { at(path: string): ExtensionServer | undefined }
  readonly addons: AddonApis
  readonly forward: (server: ExtensionServer, call: ForwardedCall) => Promise<HttpResponse>
  /** Resolves when resources can be served. Rejects with ApiError 503 if that takes too long. */
  readonly ready: () => Promise<void> | undefined
  /** Injects faults into requests and into the results of reads. */
  readonly faults: FaultFilter
  readonly setbacks?: Setbacks | undefined
  readonly failures?: RecentFailures | undefined
  readonly clients?: RecentClients | undefined
  /** Absent if auditing is off. */
  readonly audit?: Audit | undefined
  /** Priority and fairness: queues the request, or rejects it with 429. */
  readonly flow: FlowControl
  /** The maximum duration of a request that is not long-running. */
  readonly requestTimeoutMs: number
}

/** A handler that also receives the HTTP request, so that it can upgrade the connection. */
export type StreamHandler = (call: ApiCall, incoming: HttpRequest) => Promise<HandlerResult | HttpResponse>

export interface RequestContext {
  readonly incoming: HttpRequest
  readonly info: RequestInfo
  readonly path: string
  readonly query: URLSearchParams
  readonly user: User
  readonly headers: Headers
  readonly auditContext: AuditContext | undefined
  readonly waits: Waits
  readonly resetState: ResetState
  readonly trace?: ClientTrace | undefined
}
