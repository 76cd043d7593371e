/**
 * The Controller interface and the loop that runs a controller. Informers fill caches and enqueue keys. Workers take keys from the work
 * queue and reconcile them. Controllers are level-triggered: a key means that something may have changed, but not what.
 *
 * The loop guarantees:
 * 1. No reconcile starts before every cache has synced.
 * 2. A key is reconciled by one worker at a time.
 * 3. A key is not reconciled until the caches show the last writes made for it (client/consistency.ts).
 * 4. A failed reconcile is retried indefinitely, with exponential backoff. A failed assertion crashes the actor instead.
 *
 * In return, a reconcile must await its writes. Otherwise 2 and 3 would not hold for them.
 */

import { assert, InvariantError, rethrowInvariant } from '../../../base/assert.js'
import { asWork, sleep, type TimerPurpose } from '../../../base/clock.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import { bugFieldOf } from '../../../base/programming-error.js'
import { createQueueMetrics } from '../../../base/queue-metrics.js'
import type { Context } from '../../../kernel/context.js'
import { startReconcile, withCause } from '../../client/causes.js'
import type { Client } from '../../client/client.js'
import { createReadYourWrites, type ReadYourWrites } from '../../client/consistency.js'
import { createEventRecorder, type EventRecorder } from '../../client/events.js'
import { createInformer, type Informer, type InformerOptions } from '../../client/informer.js'
import { type ApiObject, keyOf, type ResourceType } from '../../client/resources.js'
import { isConflict, isNamespaceTerminating } from '../../client/status-error.js'
import { createWorkQueue, type WorkQueue } from '../../client/workqueue.js'
import { IdleTracker } from './activation/idle.js'
import type { ControllerCrypto } from './crypto.js'
import { PolledKeys } from './polled-keys.js'
import { queueNameOf } from './queue-names.js'
import type { ControllerSettings } from './settings.js'

/** The result of a reconcile. An empty result means that the key needs no work until the next event. */
export interface ReconcileResult {
  /** Reconcile the key again after this many milliseconds, even without an event. */
  readonly requeueAfterMs?: number
  /** How cluster.settled() reports that wait. Default: as a timer. */
  readonly purpose?: TimerPurpose | undefined
  /** What the reconcile read from the API server, if a change to it may not queue the key. After one, cluster.settled() ends the wait. */
  readonly polls?: readonly ResourceType[]
}

/**
 * Moves the actual state towards the desired state of the object with this key. A rejection is retried with backoff. It must write through
 * the kit that it is given, whose client names the cause of this reconcile.
 */
export type Reconcile = (key: string, kit: ControllerKit) => Promise<ReconcileResult | undefined>

/** A controller's implementation. */
export interface Controller {
  /** The actor's name. Its user is system:serviceaccount:kube-system:<name>. */
  readonly name: string
  /** The source.component of its events. Defaults to the name. */
  readonly component?: string
  /** The number of concurrent reconciles, as in upstream's --concurrent-*-syncs. Defaults to 5. */
  readonly workers?: number
  /** The longest backoff of a key that keeps failing. Defaults to 1000 s. */
  readonly retryMsMax?: number
  /**
   * Sets up informers and event handlers, and returns the reconcile function. It is called before any cache has synced, and again after
   * each reset of the cluster, so it must create all of the controller's state.
   */
  start(kit: ControllerKit): Reconcile
}

/** The folders of provisioned volumes. `volumeDirectory` is the setting of that name. */
export interface VolumeFolders {
  create(path: string, mode: number): Promise<void>
  /** Where the volume that was created with this path is now. The data directory may have been moved or copied since. */
  locate(volumeDirectory: string, path: string): Promise<string>
  /** A missing folder is no error. */
  remove(volumeDirectory: string, path: string): Promise<void>
}

/** The host facilities that some controllers need. */
export interface ControllerPorts {
  /** Loads the cryptography driver on first use. */
  readonly crypto?: () => Promise<ControllerCrypto>
  readonly volumeFolders?: VolumeFolders | undefined
  /** Stands in for the heartbeats of kubelets that send none. */
  readonly isKubeletRunning?: ((node: string) => boolean) | undefined
}

/** The dependencies that a controller gets at start. */
export interface ControllerKit extends Pick<ControllerPorts, 'isKubeletRunning' | 'volumeFolders'> {
  readonly context: Context
  readonly client: Client
  readonly queue: WorkQueue
  readonly writes: ReadYourWrites
  readonly events: EventRecorder
  readonly settings: ControllerSettings
  /** Starts an informer. Workers wait for it to sync, unless `unawaited` is set because reconciles do not depend on its cache. */
  watch<T extends ApiObject>(resource: ResourceType<T>, options?: InformerOptions<T> & { readonly unawaited?: boolean }): Informer<T>
  /** Milliseconds since the epoch. */
  now(): number
  /** Throws 'Unsupported' in the simulator. */
  crypto(): Promise<ControllerCrypto>
}

export interface ControllerOptions {
  readonly context: Context
  readonly client: Client
  readonly settings?: ControllerSettings
  readonly ports?: ControllerPorts
  /** Defaults to createReadYourWrites(). Tests replace it to show what breaks without it. */
  readonly writes?: ReadYourWrites
  /** Tracks the controller's reconciles, timers and informers, for the idle check. */
  readonly idle?: IdleTracker
}

/** Delay before retrying a key whose last write is not in the cache yet, unless an event enqueues it sooner. */
const staleRetryMs = 250
/** One large object can queue thousands of keys whose reconciles wait for nothing. The actor's messages get a turn after this many. */
const reconcilesPerTurn = 200

/** Runs `controller` until the context's signal aborts. Returns the actor's `inspect` function. */
export function runController(
  controller: Controller,
  { context, client, settings = {}, ports = {}, writes = createReadYourWrites(), idle = new IdleTracker(context) }: ControllerOptions,
): () => unknown {
  const tracked: Context = { ...context, clock: idle.clock }
  const queue = createWorkQueue(idle.clock, {
    itemDelayMsMax: controller.retryMsMax,
    metrics: createQueueMetrics(context.metrics, context.steadyClock, queueNameOf(controller.name)),
  })
  context.activity.declare(queue.tasks, context.signal)
  const polled = new PolledKeys()
  context.activity.declare((goals, kinds) => polled.tasks(goals, kinds), context.signal)
  const awaited: Informer<ApiObject>[] = []
  const events = createEventRecorder({
    context: tracked,
    client,
    component: controller.component ?? controller.name,
    skipsNormal: settings.skipsNormalEvents,
  })
  const kit: ControllerKit = {
    context: tracked,
    client,
    queue,
    writes,
    events,
    settings,
    isKubeletRunning: ports.isKubeletRunning,
    volumeFolders: ports.volumeFolders,
    now: () => context.clock.now(),
    crypto: async () => {
      if (!ports.crypto) throw new CodedError('Unsupported', 'Cannot sign: the simulator has no cryptography')
      return ports.crypto()
    },
    watch(resource, options = {}) {
      const informer = createInformer(context, client, resource, options)
      idle.informers.push(informer)
      if (!options.unawaited) awaited.push(informer)
      assert(awaited.includes(informer) !== Boolean(options.unawaited), 'workers wait for exactly the caches that reconciles need')
      context.spawn(`watch ${resource.resource}`, () => informer.run())
      return informer
    },
  }
  const reconcile = controller.start(kit)
  const needed = [...awaited]
  const reconciling = new Set<string>()
  const stop = () => queue.shutDown()
  context.signal.addEventListener('abort', stop, { once: true })

  let backlogReconciles = 0
  let pause: Promise<void> | undefined
  async function runWorker(): Promise<void> {
    for (let key = await queue.next(); key !== undefined; key = await queue.next()) {
      const done = idle.begin()
      try {
        assert(!reconciling.has(key), 'a key is reconciled by one worker at a time')
        reconciling.add(key)
        await processKey(key)
      } finally {
        reconciling.delete(key)
        queue.done(key)
        done()
      }
      backlogReconciles = queue.size > 0 ? backlogReconciles + 1 : 0
      if (backlogReconciles >= reconcilesPerTurn) await (pause ??= endTurn())
    }
  }
  async function endTurn(): Promise<void> {
    await sleep(context.clock, 0, undefined, asWork('reconciling'))
    backlogReconciles = 0
    pause = undefined
  }
  async function processKey(key: string): Promise<void> {
    assert(
      needed.every((informer) => informer.hasSynced()),
      'no reconcile starts before every cache has synced',
    )
    const seen = polled.begin(key)
    if (!writes.fresh(key)) {
      queue.postpone(key, staleRetryMs)
      return
    }
    const failures = queue.failures(key)
    let hasSucceeded = false
    const onWrite = (): void => {
      if (hasSucceeded) context.crash(new InvariantError('Assertion failed: a reconcile awaits its writes, and its kit is not used later'))
    }
    try {
      const queued = queue.triggerOf(key)
      const add: WorkQueue['add'] = (other) => queue.add(other, queued)
      const event: EventRecorder['event'] = (...occurrence) => {
        queue.mayWriteAgain(key)
        events.event(...occurrence)
      }
      const result = await startReconcile(client, queue, key, (own) =>
        reconcile(key, { ...kit, client: withCause(own, {}, onWrite), queue: { ...queue, add }, events: { event } }),
      )
      hasSucceeded = true
      assert(reconciling.has(key), 'a worker holds its key until the reconcile ends')
      queue.forget(key)
      assert(queue.failures(key) === 0, 'a success resets the backoff')
      if (result?.requeueAfterMs !== undefined) queue.addAfter(key, Math.max(1, result.requeueAfterMs), result.purpose)
      if (result?.polls) polled.add(key, { resources: result.polls, seen, repeat: () => add(key) })
    } catch (error) {
      rethrowInvariant(error)
      if (context.signal.aborted) return
      const level = isConflict(error) || isNamespaceTerminating(error) ? 'debug' : 'warn'
      context.log[level]('reconcile failed', { key, failures: failures + 1, error: messageOf(error), ...bugFieldOf(error) })
      queue.addRateLimited(key)
      assert(queue.failures(key) === failures + 1, 'a failed key is retried with a longer backoff')
    }
  }
  context.spawn('workers', async () => {
    await Promise.all(needed.map((informer) => informer.synced()))
    await Promise.all(Array.from({ length: settings.workers ?? controller.workers ?? 5 }, runWorker))
  })
  return () => ({
    controller: controller.name,
    queue: queue.size,
    caches: awaited.map((informer) => ({ resource: informer.resource.resource, objects: informer.cache.size, ...informer.progress() })),
  })
}

/** Returns an event handler that enqueues the object's own key. */
export function enqueueSelf<T extends ApiObject>(
  queue: WorkQueue,
): { add(object: T): void; update(old: T, object: T): void; delete(object: T): void } {
  const enqueue = (object: T) => queue.add(keyOf(object))
  return { add: enqueue, update: (_old, object) => enqueue(object), delete: enqueue }
}
