/**
 * Runs a user's reconcile function as a simulated actor, in the way of controller-runtime: informer caches, a work queue and one worker.
 * Like any actor it can be killed, and it restarts with empty caches.
 *
 * The informers list at resourceVersion 0, as in client-go. The caches can always lag, and after a restart they can go back in time. The
 * client reads the latest state.
 */

import { messageOf } from '../../base/errors.js'
import { programmingErrorOf } from '../../base/programming-error.js'
import type { Context } from '../../kernel/context.js'
import { ApiError } from '../../kubernetes/api/meta/status.js'
import { startReconcile } from '../../kubernetes/client/causes.js'
import { type Client, createClient } from '../../kubernetes/client/client.js'
import { createInformer, type Informer } from '../../kubernetes/client/informer.js'
import { type ApiObject, keyOf, type ResourceType, splitKey } from '../../kubernetes/client/resources.js'
import { createActorTransport } from '../../kubernetes/client/transport-actor.js'
import { createWorkQueue } from '../../kubernetes/client/workqueue.js'
import type { Enter, OwnActor, RejectionScope } from './own-actor.js'
import { checkOptionNames, withCheckedOptionNames } from './user-client.js'

/** Identifies the object to reconcile, which may have been deleted. */
export interface ReconcileRequest {
  /** Empty for cluster-scoped objects. */
  readonly namespace: string
  /** The object's name. */
  readonly name: string
}

/** Reads the controller's informer caches, which may be stale. Results are copies and can be modified. */
export interface CachedReader {
  /** Returns undefined if the object is not cached. Throws if the resource is not in `watches`, `owns` or `reads`. */
  get<T extends ApiObject>(resource: ResourceType<T>, name: string, namespace?: string): T | undefined
  /** Returns the cached objects, or only those in a namespace or with certain labels. */
  list<T extends ApiObject>(
    resource: ResourceType<T>,
    options?: { readonly namespace?: string; readonly labels?: Readonly<Record<string, string>> },
  ): T[]
}

export interface ReconcileResult {
  /** Reconciles the object again after this many virtual milliseconds. */
  readonly requeueAfterMs?: number
}

/**
 * A reconcile function. If it throws, it is retried with backoff, but a failed assertion or programming error fails the run. It must
 * await only the client: real timers, I/O and randomness make the run non-deterministic.
 */
export type Reconcile = (
  client: Client,
  request: ReconcileRequest,
  cache: CachedReader,
) => Promise<ReconcileResult | undefined> | Promise<void>

export interface OwnController {
  /** The primary resource. A change to an object reconciles that object. */
  readonly watches: ResourceType
  /** Owned resources. A change to an object reconciles its controlling owner, found through ownerReferences. */
  readonly owns?: readonly ResourceType[]
  /** Other resources to cache. Their changes do not trigger a reconcile. */
  readonly reads?: readonly ResourceType[]
  /** Brings one object to its desired state. It is retried with backoff if it throws an ordinary error. */
  readonly reconcile: Reconcile
}

/** The `cluster` role gives a scenario's actors administrator rights. */
const role = 'cluster'

/** A controller's progress, as returned by its actor's inspect(). */
export interface ControllerProgress {
  /** The total over all incarnations. */
  reconciles: number
  /** Those that returned without an error. */
  succeeded: number
  /** The key that is being reconciled. */
  current?: string | undefined
  /** The keys whose last reconcile failed or has not returned, each with a description. */
  unfinished: Record<string, string>
  /** Whether the last failure of each key was a request that the API found malformed or invalid, as with a misspelled field. */
  sentInvalid: Record<string, boolean>
  /** The API's distinct warnings to all incarnations. */
  readonly warnings: string[]
}

export function ownControllerActor(name: string, controller: OwnController, rejectionScope: RejectionScope): OwnActor {
  let progress: ControllerProgress = { reconciles: 0, succeeded: 0, unfinished: {}, sentInvalid: {}, warnings: [] }
  return {
    name,
    behaviour: {
      role,
      init(context) {
        // Use a new object, because a killed incarnation's reconcile keeps running and updates the old one.
        progress = { ...progress, current: undefined, unfinished: Object.create(null), sentInvalid: Object.create(null) }
        const work = run(context, controller, progress, rejectionScope(context.signal, context.crash))
        return { inspect: () => ({ waiting: work.size, ...progress }), terminate: () => work.shutDown() }
      },
    },
  }
}

function run(context: Context, { watches, owns = [], reads = [], reconcile }: OwnController, progress: ControllerProgress, enter: Enter) {
  const { name } = context.self
  const onWarning = (text: string): void => {
    if (!progress.warnings.includes(text)) progress.warnings.push(text)
  }
  const transport = createActorTransport(context)
  const client = createClient({ transport, clock: context.clock, userAgent: name, fieldValidation: 'Strict', onWarning })
  const cached: Client = { ...client, list: (resource, options) => client.list(resource, { ...options, resourceVersion: '0' }) }
  const queue = createWorkQueue(context.clock)
  context.activity.declare(queue.tasks, context.signal)
  const informers = new Map<string, Informer<ApiObject>>()
  const informerOf = (resource: ResourceType): Informer<ApiObject> => {
    const key = idOf(resource)
    const informer = informers.get(key) ?? createInformer<ApiObject>(context, cached, resource)
    informers.set(key, informer)
    return informer
  }
  const on = (resource: ResourceType, enqueue: (object: ApiObject) => void): void =>
    informerOf(resource).addHandler({ add: enqueue, update: (_, object) => enqueue(object), delete: enqueue })
  on(watches, (object) => queue.add(keyOf(object)))
  for (const resource of owns)
    on(resource, ({ metadata }) => {
      const owner = metadata.ownerReferences?.find(({ controller, kind }) => controller && kind === watches.kind)
      if (owner) queue.add(keyOf({ metadata: { name: owner.name, ...(watches.namespaced ? { namespace: metadata.namespace } : {}) } }))
    })
  for (const resource of reads) informerOf(resource)
  const cache = createReader(name, informers)

  for (const [key, informer] of informers) context.spawn(`watch ${key}`, () => informer.run())
  context.spawn('reconcile', async () => {
    for (const informer of informers.values()) await informer.synced()
    for (let key = await queue.next(); key !== undefined; key = await queue.next()) {
      const request = splitKey(key)
      progress.reconciles++
      progress.current = key
      progress.unfinished[key] ??= 'has not returned'
      try {
        const result = await enter(() =>
          startReconcile(client, queue, key, (own) => reconcile(withCheckedOptionNames(own), request, cache)),
        )
        progress.succeeded++
        delete progress.unfinished[key]
        delete progress.sentInvalid[key]
        queue.forget(key)
        if (result?.requeueAfterMs !== undefined) queue.addAfter(key, result.requeueAfterMs)
      } catch (error) {
        if (programmingErrorOf(error)) throw error
        progress.unfinished[key] = `keeps failing: ${messageOf(error)}`
        progress.sentInvalid[key] = error instanceof ApiError && (error.status.code === 400 || error.status.code === 422)
        context.log.warn('reconcile failed', { key, error: messageOf(error) })
        queue.addRateLimited(key)
      }
      progress.current = undefined
      queue.done(key)
    }
  })
  return queue
}

const idOf = ({ group, version, resource }: ResourceType): string => `${resource}.${version}.${group}`

function createReader(name: string, informers: ReadonlyMap<string, Informer<ApiObject>>): CachedReader {
  const cacheOf = (resource: ResourceType) => {
    const informer = informers.get(idOf(resource))
    if (!informer)
      throw new ReferenceError(
        `Cannot read ${resource.resource} from the cache: add the resource to \`watches\`, \`owns\` or \`reads\` of controller "${name}"`,
      )
    return informer.cache
  }
  return {
    get<T extends ApiObject>(resource: ResourceType<T>, object: string, namespace?: string) {
      const key = keyOf({ metadata: { name: object, ...(resource.namespaced ? { namespace } : {}) } })
      return structuredClone(cacheOf(resource).get(key)) as T | undefined
    },
    list<T extends ApiObject>(
      resource: ResourceType<T>,
      options: { readonly namespace?: string; readonly labels?: Readonly<Record<string, string>> } = {},
    ) {
      checkOptionNames('cache.list()', options, ['namespace', 'labels'])
      const { namespace, labels = {} } = options
      const wanted = Object.entries(labels)
      return cacheOf(resource)
        .list()
        .filter(
          ({ metadata }) =>
            (namespace === undefined || metadata.namespace === namespace) &&
            wanted.every(([label, value]) => metadata.labels?.[label] === value),
        )
        .map((object) => structuredClone(object) as T)
    },
  }
}
