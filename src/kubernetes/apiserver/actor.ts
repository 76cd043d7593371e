/**
 * The API server actor. It wraps the resource handler (resource/resources.ts) in the handler chain (pipeline/handler-chain.ts), and serves
 * both HTTPS requests, through the Listener port, and messages from other actors. It listens as soon as it starts. Requests wait until the
 * watch cache has synced.
 */

import { messageOf } from '../../base/errors.js'
import type { Behaviour, Instance } from '../../kernel/behaviour.js'
import { createStoreClient, type StoreClient } from '../../store/client.js'
import type { ChaosParser } from '../api/chaos-rights.js'
import { isGateOn } from '../api/gates/history.js'
import { featureApis } from '../api/meta/promoted.js'
import { type CompiledOpenApi, compileOpenApi } from '../api/openapi/compile.js'
import { builtinRegistry, type ServedApis } from '../api/registry.js'
import type { CreateHeaderCompression, Listener } from '../http/listener.js'
import { CauseHistory } from '../why/history.js'
import { actorPodsAdmission } from './actor-pods/admission.js'
import { chaosAuthorization } from './admission/chaos-authorization.js'
import { kwokWarning } from './admission/kwok-warning.js'
import { networkPolicyWarning } from './admission/network-policy-warning.js'
import { authenticationConfig, frontProxyOf } from './aggregation/authentication-config.js'
import { createAudit } from './audit/audit.js'
import { createSecretTokens } from './authn/secret-tokens.js'
import { userOfSender } from './authn/sender.js'
import { bootstrapPolicy, dnsPolicy, podNetworkPolicy } from './authz/bootstrap-policy.js'
import { escalationPlugin } from './authz/escalation-plugin.js'
import { defaultStorageClass } from './bootstrap/default-storage-class.js'
import { dnsConfigMap } from './bootstrap/objects.js'
import type { ApiServerConfig } from './config.js'
import { flowControlObjects } from './flowcontrol/bootstrap-objects.js'
import { type ProcessUsage, storedBytes } from './metrics/gauges.js'
import {
  accessWebhooks,
  loadManifests,
  type OptionalPorts,
  shownSettings,
  tokenAuthenticators,
  withEncryption,
} from './optional-features.js'
import { serveCall, serveStream } from './pipeline/actor-requests.js'
import { withBrowserHeaders } from './pipeline/cors.js'
import { createHandlerChain, createIdentity, type Identity } from './pipeline/handler-chain.js'
import type { Pipeline } from './pipeline/pipeline.js'
import type { CreateCrypto } from './ports/crypto.js'
import type { SpareTime } from './ports/spare-time.js'
import type { ApiServerProtocol } from './protocol.js'
import { withResetFence } from './resource/reset-fence.js'
import type { AccessCheck } from './resource/resources.js'
import { createResources, type ResourceSettings, type Resources } from './resource/resources.js'

export interface ApiServerPorts extends OptionalPorts, Pick<ResourceSettings, 'readTemplates'> {
  readonly createCrypto: CreateCrypto
  /** Replacements for the ports that connect to pods. */
  readonly throughPodNetwork?: (network: NonNullable<ApiServerConfig['podNetwork']>) => Pick<OptionalPorts, 'outbound' | 'forwarding'>
  /** Absent in the simulator, where only actors are served. */
  readonly listener?: Listener
  readonly compression: CreateHeaderCompression
  /** If absent, the OpenAPI documents are built on this thread, without field descriptions. */
  readonly compileOpenApi?: (apis: ServedApis) => Promise<CompiledOpenApi>
  /** Absent in the simulator. */
  readonly usage?: () => ProcessUsage
  /** Absent in the simulator. */
  readonly spareTime?: SpareTime
  /** Loads the parser of chaos objects. Absent in the simulator, which does not run them. */
  readonly chaosRights?: () => Promise<ChaosParser>
  /** The simulator's history of causes, which outlives the server. */
  readonly causes?: CauseHistory
  /** Connects to the store's replicas. Default: createStoreClient(). */
  readonly connectStore?: typeof createStoreClient | undefined
  /** Replaces the store's replicas in a simulation. */
  readonly store?: StoreClient | undefined
}

/** The grace period for responses in flight at shutdown. */
const drainMs = 2_000

export const apiServerActor: Behaviour<ApiServerProtocol, ApiServerConfig, ApiServerPorts> = {
  role: 'apiserver',
  async init(context, config, given) {
    context.activity.reportOnlyDeclared()
    const ports = { ...given, ...(config.podNetwork && given.throughPodNetwork?.(config.podNetwork)) }
    const { connectStore = createStoreClient } = ports
    const crypto = await ports.createCrypto({ signing: config.serviceAccountKey, verifying: config.serviceAccountPublicKeys ?? [] })
    const registry = builtinRegistry(config)
    const manifests = config.admissionManifests && (await loadManifests(context, config, ports))
    let address = { host: config.host, port: config.port }
    // The port is needed to build the pipeline, so requests can arrive before it exists.
    let pipeline: Pipeline | undefined
    let onBuilt: (built: Pipeline) => void = () => {}
    const building = new Promise<Pipeline>((resolve) => (onBuilt = resolve))
    const serve: Pipeline['serve'] = (incoming) => pipeline?.serve(incoming) ?? building.then((built) => built.serve(incoming))
    const { goawayChance = 0 } = config
    const goawayRandom = context.random.fork('goaway')
    const listening = await ports.listener?.listen({
      ...config,
      isUncompressed: !isGateOn('APIResponseCompression', config),
      serve: withBrowserHeaders(serve, config, context.ids),
      onUnsent: (error) => context.log.error('Cannot send a response', { error: messageOf(error) }),
      ...(goawayChance > 0 ? { shouldGoAway: () => goawayRandom.chance(goawayChance) } : {}),
    })
    if (listening) address = { host: listening.host, port: listening.port }

    let identity: Identity | undefined
    const causes = config.whyHistory === 0 ? undefined : (ports.causes ?? new CauseHistory(config.whyHistory))
    const resources = createResources({
      causes,
      afterResponses: ports.spareTime?.afterResponses,
      giveWay: ports.spareTime?.giveWay,
      afterStreams: listening?.afterStreams,
      context,
      registry,
      store: withEncryption(ports.store ?? withResetFence(connectStore(context, config.replicas)), config, ports, registry),
      storeNames: config.replicas,
      settings: { ...resourceSettings(config, address), readTemplates: ports.readTemplates },
      verify: crypto.verifySignature,
      signToken: (claims) => (identity as Identity).signToken(claims),
      authorize: (check) => allows(identity as Identity, check),
      decide: (attributes) => (identity as Identity).authorizer.authorize(attributes),
      outbound: ports.outbound,
      manifests,
      dynamicAdmission: [
        escalationPlugin(() => (identity as Identity).checkEscalation),
        ...(ports.chaosRights
          ? [chaosAuthorization(ports.chaosRights, (access) => (identity as Identity).authorizer.authorize(access))]
          : []),
        actorPodsAdmission,
        ...(config.networkPolicyWarning ? [networkPolicyWarning(config.networkPolicyWarning)] : []),
        ...(config.kwokObstacle ? [kwokWarning(config.kwokObstacle)] : []),
      ],
    })
    context.resets.onPhase((phase) => phase === 'restored' && resources.setbacks.clear(), context.signal)
    const others = tokenAuthenticators(context, crypto, config, ports)
    identity = createIdentity(context, crypto, resources.lookup, {
      ...config,
      others,
      accessWebhook: accessWebhooks(context, ports),
      secretTokens: createSecretTokens(context, resources.label),
    })
    const audit = config.audit && (await createAudit(context, config.audit, registry, ports))
    let isLeaving = false
    const synced = resources.start()
    synced.catch((error: unknown) => context.crash(error))
    pipeline = createHandlerChain({
      context,
      registry,
      crypto,
      compression: ports.compression,
      identity,
      compileOpenApi: async () => ports.compileOpenApi?.(config) ?? compileOpenApi(registry, '{}'),
      handler: resources.handler,
      why: resources.why,
      setbacks: resources.setbacks,
      failures: resources.failures,
      clients: resources.clients,
      lookup: resources.lookup,
      stored: resources.stored,
      usage: ports.usage,
      storedBytes: () => storedBytes(context, config.replicas),
      hasMetricsPorts: config.podNetwork !== undefined && 'socket' in config.podNetwork,
      includesComponents: config.includesComponentMetrics,
      admission: resources.admission,
      extensions: resources.extensions,
      addonApis: config.addonApis,
      forwarding: ports.forwarding,
      kubeletClient: config.kubeletClient,
      kubeletPki: config.kubeletPki,
      synced,
      requestTimeoutMs: config.requestTimeoutMs,
      livezGraceMs: config.livezGraceMs,
      isLeaving: () => isLeaving,
      audit,
      flowControl: config.flowControl,
      configuration: { 'kube-apiserver': shownSettings(config) },
      flags: config.flags,
      serverAddress: () => `${config.advertiseAddress ?? address.host}:${address.port}`,
    })
    onBuilt(pipeline)
    const terminate = async (): Promise<void> => {
      await listening?.close(drainMs)
      await audit?.close()
    }
    const leave = (): void => {
      isLeaving = true
    }
    return instance(pipeline, config, { resources, causes }, { terminate, inspect: () => ({ ...address }), casts: { leave } })
  },
}

function instance(
  pipeline: Pipeline,
  { controllers = [] }: ApiServerConfig,
  { resources, causes }: { resources: Resources; causes: CauseHistory | undefined },
  more: Pick<Instance<ApiServerProtocol>, 'terminate' | 'inspect' | 'casts'>,
): Instance<ApiServerProtocol> {
  return {
    ...more,
    calls: {
      request: (request, received) => serveCall(pipeline, userOfSender(received.from, controllers), request, received),
      progress: ({ atLeast }) => resources.progress(atLeast),
      writers: ({ keys }) => resources.writers(keys),
      causes: async (object) => (causes ? [await causes.settled(object)] : []),
      recentFailures: ({ kind }) => resources.failures.list(kind),
      recentClients: () => resources.clients.list(),
      isAsBootstrapped: (resource) => resources.isAsBootstrapped(resource).catch(() => false),
      withdraw: () =>
        resources.withdraw().then(
          () => true,
          () => false,
        ),
    },
    streams: {
      open: (request, stream, received) => serveStream(pipeline, userOfSender(received.from, controllers), request, stream, received),
    },
  }
}

function resourceSettings(
  { serviceCidr, nodePorts, advertiseAddress, clientCa, frontProxy, proxyClient, ...config }: ApiServerConfig,
  address: { host: string; port: number },
): ResourceSettings {
  return {
    ...(serviceCidr === undefined
      ? {}
      : { serviceCidrs: [serviceCidr, ...(config.secondaryServiceCidr ? [config.secondaryServiceCidr] : [])] }),
    ...(nodePorts ? { nodePorts } : {}),
    advertise: { ip: advertiseAddress ?? address.host, port: address.port },
    ...(proxyClient ? { proxyClient: { certificate: proxyClient.certificate, key: proxyClient.key } } : {}),
    ...(config.nameServer ? { nameServer: config.nameServer } : {}),
    authenticationConfig: authenticationConfig(clientCa, frontProxy ?? frontProxyOf(proxyClient), config),
    ...(config.eventTtlMs === undefined ? {} : { eventTtlMs: config.eventTtlMs }),
    cacheHistory: config.cacheHistory,
    ...(config.compactionMs === undefined ? {} : { compactionMs: config.compactionMs }),
    ...(config.tokenSecondsMax === undefined ? {} : { tokenSecondsMax: config.tokenSecondsMax }),
    ...(config.garbageCollectionOff ? { garbageCollectionOff: true } : {}),
    ...(config.watchSecondsMin === undefined ? {} : { watchSecondsMin: config.watchSecondsMin }),
    ...(config.admissionPluginsOff ? { admissionPluginsOff: config.admissionPluginsOff } : {}),
    ...(config.admissionPluginsOn ? { admissionPluginsOn: config.admissionPluginsOn } : {}),
    ...(config.podSecurity ? { podSecurity: config.podSecurity } : {}),
    ...(config.tolerationSeconds ? { tolerationSeconds: config.tolerationSeconds } : {}),
    trustsOwnStatus: config.trustsOwnStatus,
    tracksOnlyApplied: config.tracksOnlyApplied,
    prefill: config.prefill,
    bootstrapObjects: [
      ...(config.skipsPolicies ? [] : bootstrapPolicy([...featureApis(config), ...(config.gatesOn ?? [])], config.controllers, config)),
      ...(config.nameServer ? [...dnsPolicy(), dnsConfigMap(config.clusterDomain)] : []),
      ...(config.podNetwork && 'socket' in config.podNetwork ? podNetworkPolicy() : []),
      ...(config.skipsPolicies ? [] : flowControlObjects),
      ...(config.providesVolumes ? [defaultStorageClass(config.nodeLocalVolumes ?? false, config.defaultProvisioner)] : []),
    ],
  }
}

function allows(
  { authorizer }: Identity,
  { user, verb, group, resource, subresource = '', namespace = '', name = '' }: AccessCheck,
): boolean {
  return authorizer.authorize({ user, verb, resource: { group, version: '*', resource, subresource, namespace, name } }).allowed
}
