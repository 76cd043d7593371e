/**
 * Assembles the handler chain: authentication, audit, flow control, authorization and content negotiation, wrapped around the resource
 * handler. actor.ts passes the real resource handler, and tests pass an in-memory one.
 */

import { renderSnapshot, sumSnapshots } from '../../../base/metrics.js'
import type { Context } from '../../../kernel/context.js'
import { isGateOn } from '../../api/gates/history.js'
import { removedIn } from '../../api/kinds/deprecations.js'
import type { Registry } from '../../api/registry.js'
import { effectiveFlags } from '../../flags/effective-flags.js'
import { kubeApiServer } from '../../flags/kube-apiserver.js'
import type { CreateHeaderCompression } from '../../http/listener.js'
import { whyPath } from '../../why/explanation.js'
import type { AdmissionChain } from '../admission/chain.js'
import { unstoredAdmission } from '../admission/unstored.js'
import { AddonApis, type AddonApisOptions } from '../aggregation/addon-apis.js'
import type { ExtensionServers } from '../aggregation/extension-servers.js'
import { type ForwardedCall, forwardTo } from '../aggregation/proxy.js'
import type { Audit } from '../audit/audit.js'
import { type Authenticator, createAuthenticator, type TokenAuthenticator } from '../authn/chain.js'
import type { SecretTokens } from '../authn/secret-tokens.js'
import { createTokenIssuer, type SignToken } from '../authn/token-issuer.js'
import type { Authorizer } from '../authz/authorizer.js'
import { createAuthorizerChain } from '../authz/chain.js'
import { type CheckEscalation, createEscalationCheck } from '../authz/escalation.js'
import type { AccessWebhookSettings } from '../authz/protocol.js'
import { createAuthorizer } from '../authz/rbac.js'
import { createReviews } from '../authz/reviews.js'
import { createApiFaults } from '../faults/filter.js'
import type { FlowControl } from '../flowcontrol/control.js'
import { createFairness, type FairnessOptions } from '../flowcontrol/fairness.js'
import { createMaxInFlight } from '../flowcontrol/max-in-flight.js'
import { type FlowControlSettings, flowControlDefault } from '../flowcontrol/protocol.js'
import { messageKubelet } from '../kubelets/messages.js'
import { createKubelets, type KubeletsOptions } from '../kubelets/select.js'
import { Components } from '../metrics/components.js'
import { createGauges, type ProcessUsage, type StoredKind } from '../metrics/gauges.js'
import { createRequestMetrics } from '../metrics/requests.js'
import type { Crypto } from '../ports/crypto.js'
import type { Forwarding } from '../ports/forwarding.js'
import type { ApiServerSettings } from '../protocol.js'
import { createProtobufEncoder } from '../response/protobuf-encoding.js'
import { createDiscovery } from '../routes/discovery.js'
import { kubeletPortInfo } from '../routes/kubelet-port.js'
import { type CompileOpenApi, createOpenApi } from '../routes/openapi.js'
import { createPaths } from '../routes/paths.js'
import { serverChecks } from '../routes/server-checks.js'
import { createStreams } from '../streaming/streams.js'
import type { Lookup } from '../watch-cache/lookup.js'
import type { Setbacks } from '../write-history/setbacks.js'
import { createPipeline, type Pipeline } from './pipeline.js'
import { Readiness } from './readiness.js'
import type { RecentClients } from './recent-clients.js'
import type { RecentFailures } from './recent-failures.js'
import type { Handler } from './request.js'

export interface IdentityOptions extends ApiServerSettings {
  /** Additional token authenticators (OIDC, webhook). */
  readonly others?: readonly TokenAuthenticator[]
  readonly accessWebhook: (settings: AccessWebhookSettings) => Authorizer
  readonly secretTokens: SecretTokens
}

/** Authentication and authorization. Built before the resource handler, which depends on them. */
export interface Identity {
  readonly authenticator: Authenticator
  readonly authorizer: Authorizer
  readonly signToken: SignToken
  readonly checkEscalation: CheckEscalation
  readonly issuer: string
}

export interface HandlerChainOptions extends AddonApisOptions, Pick<KubeletsOptions, 'kubeletClient' | 'kubeletPki'> {
  readonly context: Context
  readonly registry: Registry
  readonly crypto: Crypto
  readonly compression: CreateHeaderCompression
  readonly identity: Identity
  readonly compileOpenApi: CompileOpenApi
  readonly handler: Handler
  /** Serves `troupe why`. */
  readonly why?: Handler
  readonly setbacks?: Setbacks
  readonly failures?: RecentFailures
  readonly clients?: RecentClients
  readonly lookup: Lookup
  readonly admission: AdmissionChain
  readonly extensions: ExtensionServers
  /** Proxies requests to extension servers. Absent in the simulator, which has no network. */
  readonly forwarding?: Forwarding | undefined
  /** Resolves when the resource handler is ready. */
  readonly synced: Promise<void>
  /** The host:port at which clients reach the server. */
  readonly serverAddress: () => string
  /** Default: one minute. */
  readonly requestTimeoutMs?: number | undefined
  /** For this long after startup, /livez treats unfinished startup checks as passing. */
  readonly livezGraceMs?: number | undefined
  /** Whether shutdown has been requested. */
  readonly isLeaving?: () => boolean
  readonly audit?: Audit | undefined
  readonly flowControl?: FlowControlSettings | undefined
  /** Object counts, process usage and storage size, for /metrics. */
  readonly stored?: (() => Iterable<StoredKind>) | undefined
  readonly usage?: (() => ProcessUsage) | undefined
  readonly storedBytes?: (() => Promise<number | undefined>) | undefined
  /** Whether the pod network relays the components' metrics ports to this server. */
  readonly hasMetricsPorts?: boolean
  /** Whether /metrics also has the series of the scheduler and of the controllers' queues. */
  readonly includesComponents?: boolean | undefined
  /** The body of /configz. */
  readonly configuration?: Readonly<Record<string, unknown>>
  /** The flags as given, by name, for /flagz. */
  readonly flags?: Readonly<Record<string, unknown>> | undefined
}

export function createIdentity(context: Context, crypto: Crypto, lookup: Lookup, options: IdentityOptions): Identity {
  const { issuer = 'https://kubernetes.default.svc.cluster.local', staticTokens = [], anonymous = true } = options
  const audiences = options.audiences ?? [issuer]
  const authorizer = createAuthorizerChain(createAuthorizer(lookup, options), options.authorizers, options.accessWebhook)
  const { clock, ids, metrics } = context
  return {
    issuer,
    authorizer,
    authenticator: createAuthenticator({ ...options, clock, metrics, crypto, lookup, staticTokens, issuer, audiences, anonymous }),
    signToken: createTokenIssuer({
      clock,
      ids,
      crypto,
      issuer,
      audience: audiences[0] ?? issuer,
      extendsTokens: options.extendsTokens ?? true,
    }),
    checkEscalation: createEscalationCheck(authorizer, lookup),
  }
}

const requestTimeoutMsDefault = 60_000

export function createHandlerChain(options: HandlerChainOptions): Pipeline {
  const { context, registry, crypto, identity, lookup } = options
  const addons = new AddonApis(options)
  const metrics = createRequestMetrics(context.metrics, {
    removal(info) {
      const kind = registry.findResource(info)
      return kind?.deprecation === undefined ? undefined : removedIn(kind)
    },
    isServed: (info) =>
      registry.findResource(info) !== undefined ||
      addons.all().some(({ server }) => server.group === info.group && server.version === info.version),
  })
  const { stored, storedBytes, usage } = options
  const { kubernetesVersion, gates } = registry
  const gauge = createGauges({ kubernetesVersion, metrics: context.metrics, stored, storedBytes, usage, lookup })
  const protobuf = createProtobufEncoder(registry)
  const random = context.random.fork('forwarding')
  const admission = unstoredAdmission(options.admission)
  const readiness = new Readiness(context, options.synced, options.isLeaving)
  const { flowControl = flowControlDefault, requestTimeoutMs = requestTimeoutMsDefault } = options
  const flow = createFlowControl({ context, settings: flowControl, lookup, crypto, requestTimeoutMs })
  const components = new Components({ context, lookup, authorizer: identity.authorizer, kubernetesVersion })
  const paths = createPaths({
    kubernetesVersion,
    gates,
    configuration: options.configuration ?? {},
    flags: () => effectiveFlags(kubeApiServer, options.flags ?? {}),
    clock: context.clock,
    dump: (name) => flow.dump(name),
    discovery: createDiscovery({ ...options, extensions: addons, protobuf, hash: crypto.sha512 }),
    openApi: createOpenApi({
      compile: options.compileOpenApi,
      registry,
      others: () => options.extensions.documents(),
      hash: crypto.sha512,
      now: () => context.clock.now(),
    }),
    checks: serverChecks(lookup, readiness, context.clock, options.livezGraceMs),
    metrics: async () => {
      flow.gauge()
      const [others] = await Promise.all([options.includesComponents ? components.schedulerAndQueues() : [], gauge()])
      return renderSnapshot(sumSnapshots([context.metrics.snapshot(), others]))
    },
    crypto,
    issuer: identity.issuer,
    // An in-cluster issuer serves its keys under its own name, because a Pod cannot reach the host's loopback address.
    jwksUri: () =>
      `${/^https:[^:]*[.]svc\b/.test(identity.issuer) ? identity.issuer : `https://${options.serverAddress()}`}/openid/v1/jwks`,
  })
  return createPipeline({
    context,
    registry,
    protobuf,
    lookup,
    authenticator: identity.authenticator,
    authorizer: identity.authorizer,
    metrics,
    paths: (call) => ((call.path === whyPath && options.why) || paths)(call),
    resources: options.handler,
    reviews: createReviews({ clock: context.clock, registry, ...identity, admission }),
    streams: createStreams({
      context,
      kubelets: createKubelets(options),
      gates,
      lookup,
      admission,
      components,
      forwarding: options.forwarding,
    }),
    metricsPorts: options.hasMetricsPorts ? components : undefined,
    localKubelet: (node) => messageKubelet(context, options.compression, node),
    kubeletPort: (incoming) => kubeletPortInfo(incoming, lookup),
    ready: () => readiness.wait(),
    extensions: options.extensions,
    addons,
    forward: (server, call) =>
      forwardTo(server, isGateOn('RemoteRequestHeaderUID', gates) ? call : withoutUid(call), {
        lookup,
        random,
        forwarding: options.forwarding,
      }),
    faults: createApiFaults(context, registry, () => lookup.revision, options.setbacks),
    setbacks: options.setbacks,
    failures: options.failures,
    clients: options.clients,
    requestTimeoutMs,
    audit: options.audit,
    flow,
  })
}

function withoutUid(call: ForwardedCall): ForwardedCall {
  const { uid: _uid, ...user } = call.user
  return { ...call, user }
}

function createFlowControl(options: FairnessOptions): FlowControl {
  const { settings, context } = options
  return settings.fairness ? createFairness(options) : createMaxInFlight(settings, context.metrics)
}
