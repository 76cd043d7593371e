/**
 * The back half of the API server: every kind's objects, from the store to the Answer. createResources() joins the watch cache
 * of the store, the verbs, admission, allocation and bootstrap behind one Handler. It serves get, list, watch, create,
 * update, patch, delete and deletecollection of all stored kinds and their subresources that are plain requests (status,
 * scale, binding, eviction, ephemeralcontainers, resize, token, finalize, approval). Verb 'connect', pod logs and the
 * review kinds are not its business. Next: watch-cache.ts (reading), create.ts and update.ts
 * (writing).
 */

import type { VerifySignature } from '../../api/kind.js'
import { type KubeObject, parseApiVersion } from '../../api/meta/object.js'
import type { GroupResource } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import { defined } from '../../base/assert.js'
import type { Context } from '../../kernel/context.js'
import { type AdmissionChain, createAdmissionChain } from '../admission/chain.js'
import { createConditionEvaluator, type ExpressionPorts } from '../admission/expressions.js'
import { createAdmissionTimer } from '../admission/metrics.js'
import type { AdmissionPlugin } from '../admission/plugin.js'
import { mutatingPolicies } from '../admission/policy/mutating.js'
import { validatingPolicies } from '../admission/policy/validating.js'
import type { WebhookPorts } from '../admission/webhook/ask.js'
import { createWebhookMetrics } from '../admission/webhook/metrics.js'
import { mutatingWebhooks } from '../admission/webhook/mutating.js'
import { validatingWebhooks } from '../admission/webhook/validating.js'
import { attendApiServices } from '../aggregation/attend.js'
import { ExtensionServers } from '../aggregation/extension-servers.js'
import type { Allocation } from '../allocation/allocation.js'
import { createServiceAllocation } from '../allocation/service-allocation.js'
import type { Authorizer } from '../authz/authorizer.js'
import { advertisedBy, bootstrap, keepSystem, systemOf, untilStoreResponds } from '../bootstrap/bootstrap.js'
import { ServiceEndpoints } from '../bootstrap/service-endpoints.js'
import { createConverter } from '../custom-resources/converter.js'
import { serveDefinitions } from '../custom-resources/definitions.js'
import { type CallWebhook, createWebhookClient } from '../egress/webhook-client.js'
import type { ClearStore } from '../encryption/store.js'
import { attendFlowSchemas } from '../flowcontrol/dangling.js'
import type { StoredKind } from '../metrics/gauges.js'
import type { Handler } from '../pipeline/request.js'
import type { Outbound } from '../ports/outbound.js'
import { createLookup } from '../watch-cache/cache-lookup.js'
import { DecodedCache } from '../watch-cache/decoded-cache.js'
import { cacheLimits } from '../watch-cache/limits.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { createWatchCache, type WatchCache } from '../watch-cache/watch-cache.js'
import { createCommitter } from './commit.js'
import { compactRegularly } from './compaction.js'
import { expireEvents } from './expiry.js'
import { withFencing } from './fencing.js'
import { createHandler } from './handler.js'
import { keyOf, type StorageOf } from './keys.js'
import { ignoreNoSpace } from './no-space.js'
import type { AccessQuestion, ResourceSettings, TokenClaims } from './options.js'
import { changeObject, type Place } from './own-writes.js'
import { createReader } from './read.js'
import { type Form, storedText } from './wire-form.js'
import type { World } from './world.js'

export type { Change, Lookup } from '../watch-cache/lookup.js'
export type { AccessQuestion, BootstrapObject, ResourceSettings, TokenClaims } from './options.js'

export interface ResourcesOptions {
  readonly context: Context
  readonly store: ClearStore
  /** Names of the store's actors, for componentstatuses; default none. */
  readonly storeNames?: readonly string[]
  readonly registry: Registry
  readonly settings?: ResourceSettings
  /** Signs a service-account token; without it serviceaccounts/token answers 404. */
  readonly signToken?: (claims: TokenClaims) => Promise<{ readonly token: string; readonly expirationMs: number }>
  /** Judges signatures that objects carry; without it they are taken as good. */
  readonly verify?: VerifySignature | undefined
  /** Whether the user may; without it everything is allowed. */
  readonly authorize?: (question: AccessQuestion) => boolean
  /** The same with its reasons, for expressions that ask; without it they have no authorizer. */
  readonly decide?: Authorizer['authorize']
  /** Admission policies and what else comes before the webhooks, in their order. */
  readonly dynamicAdmission?: readonly AdmissionPlugin[]
  /** By which webhooks are called; without it none can be reached. */
  readonly outbound?: Outbound | undefined
}

export interface Resources {
  readonly handler: Handler
  readonly lookup: Lookup
  /** How much there is of each resource. */
  stored(): Iterable<StoredKind>
  /** Puts labels on an object, as a write of the server's own. Throws ApiError, CodedError. */
  readonly label: (place: Place, labels: Readonly<Record<string, string>>) => Promise<void>
  /** For requests that the other half answers itself. */
  readonly admission: AdmissionChain
  /** Who serves what this server does not. */
  readonly extensions: ExtensionServers
  /** Fills the watch cache, makes the bootstrap objects and starts the loops (by Context.spawn); resolves as `synced` does. */
  start(): Promise<void>
  /** Resolves when the watch cache is filled for the first time and the bootstrap objects exist. */
  readonly synced: Promise<void>
  /** Takes this server out of the endpoints of default/kubernetes. */
  withdraw(): Promise<void>
}

export function createResources(options: ResourcesOptions): Resources {
  const { context, store, registry, settings = {} } = options
  const freeze = settings.freeze ?? false
  const serviceCidrs = settings.serviceCidrs ?? ['10.96.0.0/16']
  const decoded = new DecodedCache(cacheLimits.decodedBytesMax)
  const formOf = ({ storage, kind, storedAs }: StorageOf): Form => ({
    // Asked for each time: a custom resource's definition may give it another schema.
    get versions() {
      return registry.customVersions.get(storage)
    },
    get schema() {
      const versions = registry.customVersions.get(storage)
      if (versions) return versions.schemas.get(versions.stored)
      return kind && storedAs ? registry.schemaOf({ ...storedAs, kind }) : undefined
    },
    freeze,
    // The registry holds every definition's schema anyway.
    decoded: kind === 'CustomResourceDefinition' ? undefined : decoded,
  })
  const watchCache = createWatchCache({ context, store, formOf })
  // The webhooks' client looks up Services, which are read like everything else.
  const call: CallWebhook = (request) => callWebhook(request)
  const converter = createConverter({ call, ids: context.ids })
  const reader = createReader({ watchCache, store, converter, clock: context.clock })
  const lookup = createLookup({ watchCache, reader, registry })
  const authorize = options.authorize ?? (() => true)
  const callWebhook = createWebhookClient({ outbound: options.outbound, lookup, random: context.random.fork('webhooks') })
  const extensions = new ExtensionServers(settings.proxyClient)
  const expressions: ExpressionPorts = {
    registry,
    decide: options.decide,
    convert: converter.between,
  }
  const webhooks: WebhookPorts = {
    call,
    registry,
    convert: expressions.convert,
    evaluate: createConditionEvaluator(expressions),
    metrics: createWebhookMetrics(context),
  }
  const admission = createAdmissionChain(
    {
      lookup,
      ids: context.ids,
      now: () => context.clock.now(),
      authorize,
      gatesOn: settings.gatesOn ?? [],
      rewrite: (resource, object) => rewritten(registry, resource, object),
    },
    createAdmissionTimer(context),
    [
      ...(options.dynamicAdmission ?? []),
      mutatingPolicies(expressions),
      mutatingWebhooks(webhooks),
      validatingPolicies(expressions),
      validatingWebhooks(webhooks),
    ],
    { off: settings.admissionPluginsOff, podSecurity: settings.podSecurity, tolerationSeconds: settings.tolerationSeconds },
  )
  const world: World = {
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
    mutants: settings.mutants,
    watchSecondsMin: settings.watchSecondsMin,
    tokenSecondsMax: settings.tokenSecondsMax,
    committer: withFencing(createCommitter({ store, watchCache }), registry, watchCache, reader),
    converter,
    allocation: allocationOf(options, watchCache, serviceCidrs),
    signToken: options.signToken,
    verify: options.verify,
    gatesOn: settings.gatesOn,
  }
  const endpoints = new ServiceEndpoints(world, advertisedBy(settings))
  let markSynced = (): void => {}
  const synced = new Promise<void>((resolve) => {
    markSynced = resolve
  })
  let started: Promise<void> | undefined
  const start = (): Promise<void> => {
    started ??= (async () => {
      for (const kind of registry.kinds()) watchCache.resource(kind)
      context.spawn('watch-cache', () => watchCache.run())
      await watchCache.filled
      const system = systemOf(world, settings, serviceCidrs)
      await untilStoreResponds(world, () => bootstrap(world, system)).catch(ignoreNoSpace)
      if (serviceCidrs.length > 0) await untilStoreResponds(world, () => endpoints.start())
      serveDefinitions(world)
      extensions.follow(lookup)
      attendApiServices(world, { outbound: options.outbound, proxyClient: settings.proxyClient, servers: extensions })
      attendFlowSchemas(world)
      context.spawn('system-objects', () => keepSystem(world, system))
      context.spawn('compaction', () => compactRegularly({ context, store, watchCache, everyMs: settings.compactionMs }))
      context.spawn('event-expiry', () =>
        expireEvents({ context, store, watchCache, ...(settings.eventTtlMs === undefined ? {} : { lifetimeMs: settings.eventTtlMs }) }),
      )
      markSynced()
    })()
    return started
  }
  const stored = function* (): Generator<StoredKind> {
    for (const kind of registry.kinds())
      if (kind.verbs.includes('list') && kind.storedAs.group === kind.group)
        yield { group: kind.group, plural: kind.plural, objects: watchCache.resource(kind).size }
  }
  const label = (place: Place, labels: Readonly<Record<string, string>>): Promise<void> =>
    changeObject(world, place, ({ metadata }) => {
      metadata.labels = { ...metadata.labels, ...labels }
    })
  return {
    handler: createHandler(world),
    label,
    lookup,
    stored,
    admission,
    extensions,
    start,
    synced,
    withdraw: () => endpoints.withdraw(),
  }
}

const encoder = new TextEncoder()

function rewritten(
  registry: Registry,
  { group, resource }: GroupResource,
  object: KubeObject,
): { key: string; value: () => Uint8Array; revision: number } {
  const { version = 'v1' } = parseApiVersion(object.apiVersion) ?? {}
  const kind = defined(registry.findResource({ group, version, resource }), `${resource} are served`)
  const { namespace = '', name, resourceVersion } = object.metadata
  return {
    key: keyOf(kind, namespace, name),
    value: () => encoder.encode(storedText(object, kind.schema)),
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
  if (!addresses || !ranges) return { claim: () => undefined }
  return createServiceAllocation({
    context,
    watchCache,
    addresses,
    ranges,
    serviceCidrs,
    nodePorts: settings.nodePorts ?? { first: 30_000, last: 32_767 },
  })
}
