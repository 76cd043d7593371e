/**
 * Assembles the resource handler, the counterpart of upstream's generic registry, from the watch cache, the verb handlers, admission,
 * allocation and bootstrap. It serves get, list, watch, create, update, patch, delete and deletecollection for all stored kinds, and their
 * non-streaming subresources (status, scale, binding, eviction, ephemeralcontainers, resize, token, finalize, approval). Connect requests,
 * Pod logs and the review kinds are handled in ../streaming/ and ../authz/reviews.ts.
 */

import { defined } from '../../../base/assert.js'
import type { VerifySignature } from '../../../base/pki/verify/signature.js'
import type { Context } from '../../../kernel/context.js'
import { isGateOn } from '../../api/gates/history.js'
import type { Kind } from '../../api/kind.js'
import type { GroupVersionResource, KubeObject } from '../../api/meta/object.js'
import type { GroupResource } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import type { CauseHistory } from '../../why/history.js'
import { withActorRestarts } from '../actor-pods/restarts.js'
import { type AdmissionChain, createAdmissionChain } from '../admission/chain.js'
import { createConditionEvaluator, type ExpressionPorts } from '../admission/expressions.js'
import { createAdmissionTimer } from '../admission/metrics.js'
import type { AdmissionPlugin, HookSource } from '../admission/plugin.js'
import { mutatingPolicies } from '../admission/policy/mutating.js'
import { validatingPolicies } from '../admission/policy/validating.js'
import type { WebhookPorts } from '../admission/webhook/invoke.js'
import { createWebhookMetrics } from '../admission/webhook/metrics.js'
import { mutatingWebhooks } from '../admission/webhook/mutating.js'
import { validatingWebhooks } from '../admission/webhook/validating.js'
import { startApiServiceControllers } from '../aggregation/autoregister.js'
import { ExtensionServers } from '../aggregation/extension-servers.js'
import type { Allocation } from '../allocation/allocation.js'
import { createServiceAllocation } from '../allocation/service-allocation.js'
import type { Authorizer } from '../authz/authorizer.js'
import {
  advertisedBy,
  bootstrap,
  type Planned,
  planSystemObjects,
  restoreSystemObjects,
  trackBootstrap,
  untilStoreResponds,
} from '../bootstrap/bootstrap.js'
import { ServiceEndpoints } from '../bootstrap/service-endpoints.js'
import { checkStoredObjects } from '../bootstrap/stored-objects.js'
import { createConverter } from '../custom-resources/converter.js'
import { serveDefinitions } from '../custom-resources/definitions.js'
import { type CallWebhook, createWebhookClient } from '../egress/webhook-client.js'
import type { ClearStore } from '../encryption/store.js'
import { startFlowSchemaController } from '../flowcontrol/dangling.js'
import type { StoredKind } from '../metrics/gauges.js'
import { RecentClients } from '../pipeline/recent-clients.js'
import { RecentFailures } from '../pipeline/recent-failures.js'
import type { Handler } from '../pipeline/request.js'
import type { Outbound } from '../ports/outbound.js'
import type { WriteProgress } from '../protocol.js'
import { createLookup } from '../watch-cache/cache-lookup.js'
import { DecodedCache } from '../watch-cache/decoded-cache.js'
import { cacheLimits } from '../watch-cache/limits.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { createWatchCache, type WatchCache } from '../watch-cache/watch-cache.js'
import { withCauses } from '../write-history/recorder.js'
import { createWhyHandler } from '../write-history/route.js'
import { Setbacks } from '../write-history/setbacks.js'
import { createCommitter } from './commit.js'
import { compactRegularly } from './compaction.js'
import { withDistinctVersions } from './distinct-versions.js'
import { withEventsFirst } from './events-first.js'
import { expireEvents } from './expiry.js'
import { withFencing } from './fencing.js'
import { createHandler } from './handler.js'
import { changeObject, type ObjectRef, withOwnStatus } from './internal-writes.js'
import { keyOf, type StorageOf } from './keys.js'
import { ignoreNoSpace } from './no-space.js'
import type { AccessCheck, ResourceSettings, TokenClaims } from './options.js'
import { heldWatches, writeProgress } from './progress.js'
import { Reader } from './read.js'
import type { RequestScope } from './request-scope.js'
import { WakeBatcher } from './wake-batcher.js'
import { type Form, storedText } from './wire-form.js'
import { WriteGate } from './write-gate.js'

export type { AccessCheck, BootstrapObject, ResourceSettings, TokenClaims } from './options.js'

export interface ResourcesOptions {
  readonly context: Context
  readonly store: ClearStore
  /** The names of the store's actors, for ComponentStatuses. Default: none. */
  readonly storeNames?: readonly string[]
  readonly registry: Registry
  readonly settings?: ResourceSettings
  /** Signs service account tokens. If absent, serviceaccounts/token responds with 404. */
  readonly signToken?: (claims: TokenClaims) => Promise<{ readonly token: string; readonly expirationMs: number }>
  /** Verifies signatures in objects. If absent, they are not verified. */
  readonly verify?: VerifySignature | undefined
  /** Authorization checks during admission. If absent, everything is allowed. */
  readonly authorize?: (check: AccessCheck) => boolean
  /** Like `authorize`, but returns the full decision. It backs CEL's `authorizer` variable, which is missing without it. */
  readonly decide?: Authorizer['authorize']
  /** Additional admission plugins, which run before policies and webhooks. */
  readonly dynamicAdmission?: readonly AdmissionPlugin[]
  /** Webhooks and policies from static manifests. */
  readonly manifests?: HookSource | undefined
  /** The HTTP client for webhooks. If absent, every webhook is unreachable. */
  readonly outbound?: Outbound | undefined
  /** If absent, the causes of writes are not recorded. */
  readonly causes?: CauseHistory | undefined
  /** If absent, a cause is recorded before its write is acknowledged. */
  readonly afterResponses?: (() => Promise<void>) | undefined
  /** See SpareTime. If absent, a large write runs without pauses. */
  readonly giveWay?: (() => Promise<void>) | undefined
  /** See Listening. If absent, a write's response does not wait for the watches to send its events. */
  readonly afterStreams?: (() => Promise<void>) | undefined
}

export interface Resources {
  readonly handler: Handler
  /** Serves `troupe why`. */
  readonly why: Handler
  readonly setbacks: Setbacks
  readonly failures: RecentFailures
  readonly clients: RecentClients
  readonly lookup: Lookup
  /** Object counts by resource. */
  stored(): Iterable<StoredKind>
  /** Adds labels to an object on the server's own behalf. Throws ApiError or CodedError. */
  readonly label: (ref: ObjectRef, labels: Readonly<Record<string, string>>) => Promise<void>
  /** Exposed for requests that do not reach this handler, such as reviews and exec. */
  readonly admission: AdmissionChain
  /** The registered extension API servers. */
  readonly extensions: ExtensionServers
  /** Fills the watch cache, creates the bootstrap objects and spawns the background loops. Resolves when the first two are done. */
  start(): Promise<void>
  /** Removes this server from the endpoints of default/kubernetes. */
  withdraw(): Promise<void>
  // See ApiServerProtocol for these.
  progress(atLeast: number | undefined): Promise<WriteProgress>
  writers(keys: readonly string[]): string[][]
  isAsBootstrapped(resource: GroupVersionResource): Promise<boolean>
}

export function createResources(options: ResourcesOptions): Resources {
  const { settings = {} } = options
  const failures = new RecentFailures(options.context)
  const scope = createRequestScope(options, failures)
  const extensions = new ExtensionServers(settings.proxyClient)
  const endpoints = new ServiceEndpoints(scope, advertisedBy(settings))
  let markSynced = (): void => {}
  const synced = new Promise<void>((resolve) => {
    markSynced = resolve
  })
  let isUnchanged = (_: Kind): boolean => false
  let started: Promise<void> | undefined
  const start = async (): Promise<void> => {
    const { context, registry, watchCache } = scope
    for (const kind of registry.kinds()) watchCache.resource(kind)
    context.spawn('watch-cache', () => watchCache.run())
    context.activity.declare((_, kinds) => (kinds.includes('watch') ? heldWatches(scope) : []), context.signal)
    await watchCache.filled
    const serviceCidrs = serviceCidrsOf(settings)
    const system = planSystemObjects(scope, settings, serviceCidrs)
    checkStoredObjects(scope, system)
    isUnchanged = trackBootstrap(scope, system)
    await untilStoreResponds(scope, () => bootstrap(scope, system)).catch(ignoreNoSpace)
    if (serviceCidrs.length > 0) await untilStoreResponds(scope, () => endpoints.start())
    options.causes?.begin(watchCache.revision)
    startControllers(scope, options, extensions, system)
    markSynced()
  }
  const setbacks = new Setbacks(scope.registry, scope.context.clock)
  return {
    handler: withEventsFirst(createHandler(scope), scope.watchCache, options.afterStreams),
    why: createWhyHandler(scope, options.causes, setbacks),
    setbacks,
    failures,
    clients: new RecentClients(options.context),
    label: (ref, labels) =>
      changeObject(scope, ref, ({ metadata }) => {
        metadata.labels = { ...metadata.labels, ...labels }
      }),
    lookup: scope.lookup,
    stored: () => objectCounts(scope),
    admission: scope.admission,
    extensions,
    start: () => (started ??= start()),
    withdraw: () => endpoints.withdraw(),
    progress: (atLeast) => synced.then(() => writeProgress(scope, atLeast)),
    writers: (keys) => keys.map((key) => [...(scope.committer.writers.get(key) ?? [])]),
    async isAsBootstrapped(resource) {
      await scope.reader.fresh('')
      const kind = scope.registry.findResource(resource)
      return kind !== undefined && isUnchanged(kind)
    },
  }
}

const serviceCidrsOf = ({ serviceCidrs }: ResourceSettings): readonly string[] => serviceCidrs ?? ['10.96.0.0/16']

const checksValues = ({ gates }: Registry): boolean => isGateOn('AllowUnsafeMalformedObjectDeletion', gates)

function createRequestScope(options: ResourcesOptions, failures: RecentFailures): RequestScope {
  const { context, registry, settings = {} } = options
  const store = withDistinctVersions(options.store)
  const freeze = settings.freeze ?? false
  const watchCache = createWatchCache({ context, store, formOf: storageForms(registry, freeze), history: settings.cacheHistory })
  // Breaks a cycle: the webhook client looks up Services through the reader, which needs the converter.
  const call: CallWebhook = (request) => callWebhook(request)
  const converter = createConverter({ call, ids: context.ids, onFailure: (from, message) => failures.recordConversion(from, message) })
  const reader = new Reader({ watchCache, store, converter, clock: context.clock, gates: registry.gates })
  const lookup = createLookup({ watchCache, reader, registry })
  const authorize = options.authorize ?? (() => true)
  const callWebhook = createWebhookClient({
    outbound: options.outbound,
    lookup,
    random: context.random.fork('webhooks'),
    gates: registry.gates,
  })
  // Admission must not take an unreadable policy or quota for an absent one.
  const strictLookup = createLookup({ watchCache, reader, registry, isStrict: checksValues(registry) })
  const admission = createAdmission(options, { lookup: strictLookup, authorize, call, convert: converter.between }, failures)
  const fenced = withFencing(createCommitter({ store, watchCache }), registry, watchCache, reader)
  const recorded = withCauses(fenced, options.causes, context, options.afterResponses)
  return {
    context,
    registry,
    store,
    storeNames: options.storeNames ?? [],
    watchCache,
    reader,
    lookup,
    admission,
    authorize,
    decide: options.decide,
    freeze,
    wakeBatcher: new WakeBatcher(context.clock),
    watchSecondsMin: settings.watchSecondsMin,
    trustsOwnStatus: settings.trustsOwnStatus,
    tracksOnlyApplied: settings.tracksOnlyApplied,
    garbageCollectionOff: settings.garbageCollectionOff,
    tokenSecondsMax: settings.tokenSecondsMax,
    committer: new WriteGate(context, withActorRestarts(recorded, { context, lookup, authorize })),
    converter,
    allocation: allocationOf(options, watchCache, serviceCidrsOf(settings)),
    signToken: options.signToken,
    verify: options.verify,
    giveWay: options.giveWay,
  }
}

/** Returns a function that gives each kind's Form. All kinds share one cache of decoded objects. */
function storageForms(registry: Registry, freeze: boolean): (kind: StorageOf) => Form {
  const decoded = new DecodedCache(cacheLimits.decodedBytesMax)
  return ({ storage, kind, storedAs }) => ({
    // These are getters because a CRD update can change the versions and the schema.
    get versions() {
      return registry.customVersions.get(storage)
    },
    get schema() {
      const versions = registry.customVersions.get(storage)
      if (versions) return versions.schemas.get(versions.stored)
      return kind && storedAs ? registry.schemaOf({ ...storedAs, kind }) : undefined
    },
    freeze,
    checksValues: checksValues(registry),
    // The registry holds every definition's schema anyway.
    decoded: kind === 'CustomResourceDefinition' ? undefined : decoded,
  })
}

function createAdmission(
  { context, registry, decide, manifests, dynamicAdmission = [], settings = {} }: ResourcesOptions,
  { lookup, authorize, call, convert }: Pick<RequestScope, 'lookup' | 'authorize'> & Pick<WebhookPorts, 'call' | 'convert'>,
  failures: RecentFailures,
): AdmissionChain {
  const expressions: ExpressionPorts = { registry, decide, convert }
  const webhooks: WebhookPorts = {
    call,
    registry,
    convert,
    evaluate: createConditionEvaluator(expressions),
    metrics: createWebhookMetrics(context),
    onFailure: (hook, attributes, failure) => failures.recordAdmissionCall(hook, attributes, failure),
  }
  return createAdmissionChain(
    {
      lookup,
      manifests,
      ids: context.ids,
      now: () => context.clock.now(),
      authorize,
      findKind: (kind) => registry.findKind(kind),
      gates: registry.gates,
      rewrite: (resource, object, status) => rewritten({ registry, context }, resource, object, status),
    },
    createAdmissionTimer(context),
    [
      ...dynamicAdmission,
      mutatingPolicies(expressions),
      mutatingWebhooks(webhooks),
      validatingPolicies(expressions),
      validatingWebhooks(webhooks),
    ],
    {
      on: settings.admissionPluginsOn,
      off: settings.admissionPluginsOff,
      podSecurity: settings.podSecurity,
      tolerationSeconds: settings.tolerationSeconds,
    },
  )
}

/** Starts the server's internal controllers and background loops. */
function startControllers(
  scope: RequestScope,
  { outbound, settings = {} }: ResourcesOptions,
  extensions: ExtensionServers,
  system: readonly Planned[],
): void {
  const { context, store, watchCache, lookup } = scope
  serveDefinitions(scope)
  extensions.follow(lookup)
  startApiServiceControllers(scope, { outbound, proxyClient: settings.proxyClient, servers: extensions })
  startFlowSchemaController(scope)
  context.spawn('system-objects', () => restoreSystemObjects(scope, system))
  context.spawn('compaction', () => compactRegularly({ context, store, watchCache, everyMs: settings.compactionMs }))
  context.spawn('event-expiry', () =>
    expireEvents({ context, store, watchCache, ...(settings.eventTtlMs === undefined ? {} : { lifetimeMs: settings.eventTtlMs }) }),
  )
}

function* objectCounts({ registry, watchCache }: RequestScope): Generator<StoredKind> {
  for (const kind of registry.kinds())
    if (kind.verbs.includes('list') && kind.storedAs.group === kind.group)
      yield { group: kind.group, plural: kind.plural, objects: watchCache.resource(kind).size }
}

const encoder = new TextEncoder()

function rewritten(
  scope: Pick<RequestScope, 'registry' | 'context'>,
  { group, resource }: GroupResource,
  object: KubeObject,
  status: object | undefined,
): { key: string; value: () => Uint8Array; revision: number } {
  const kind = defined(scope.registry.findResource({ group, version: 'v1', resource }), `${resource} are served`)
  const { namespace = '', name, resourceVersion } = object.metadata
  return {
    key: keyOf(kind, namespace, name),
    value: () => encoder.encode(storedText(status ? withOwnStatus(scope, kind, object, status) : object, kind.schema)),
    revision: Number(resourceVersion),
  }
}

function allocationOf(
  { context, registry, settings = {} }: ResourcesOptions,
  watchCache: WatchCache,
  serviceCidrs: readonly string[],
): Allocation {
  const addresses = registry.findKind({ group: 'networking.k8s.io', version: 'v1', kind: 'IPAddress' })
  const ranges = registry.findKind({ group: 'networking.k8s.io', version: 'v1', kind: 'ServiceCIDR' })
  if (!addresses || !ranges) return { claim: () => undefined, releaseByName: () => undefined }
  return createServiceAllocation({
    gates: registry.gates,
    context,
    watchCache,
    addresses,
    ranges,
    serviceCidrs,
    nodePorts: settings.nodePorts ?? { first: 30_000, last: 32_767 },
  })
}
