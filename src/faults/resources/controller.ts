/**
 * The controller for chaos custom resources. It converts each object to a plan, runs the plan while the object exists, and reports progress
 * in the status. A finalizer keeps the object until its faults are healed. It is level-triggered: each reconcile starts a run, ends one, or
 * updates the status.
 *
 *   kubectl apply ──> object ──> plan ──> runPlan() ──events──> status
 *   kubectl delete ─> deletionTimestamp ──> faults healed ──> finalizer removed
 *
 * The controller is not an actor, because it needs the FaultTarget, which is outside all actors. It runs on the supervisor's thread, with
 * administrator rights. The API server has checked each object against its writer's rights (rights.ts).
 */

import { sleep } from '../../base/clock.js'
import { CodedError, messageOf } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'
import { semanticallyEqual } from '../../kubernetes/api/meta/equality.js'
import { type Client, createClient } from '../../kubernetes/client/client.js'
import { createEventRecorder, type EventRecorder } from '../../kubernetes/client/events.js'
import { createInformer, type Informer } from '../../kubernetes/client/informer.js'
import { keyOf, type ResourceType, resourceType } from '../../kubernetes/client/resources.js'
import { isAlreadyExists, isConflict, isNotFound } from '../../kubernetes/client/status-error.js'
import { createWorkQueue, type WorkQueue } from '../../kubernetes/client/workqueue.js'
import type { ActiveRuns } from '../active-runs.js'
import type { FaultTarget } from '../fault-target.js'
import { checkPlan } from '../plan/check-plan.js'
import { parseWarnings } from '../plan/plan.js'
import { resolvePlan } from '../plan/resolve-plan.js'
import type { ChaosResult } from '../result.js'
import { chaosDefinitions, chaosKinds, chaosVersion } from './definitions.js'
import {
  type ChaosObject,
  type ChaosStatus,
  healedStatus,
  isOver,
  isPaused,
  isRestricted,
  Progress,
  planOf,
  refusedStatus,
} from './experiment.js'
import { type HealedRecord, healedId } from './healed.js'
import { targetFor } from './restricted-target.js'

const chaosFinalizer = 'chaos-mesh/records'
const userAgent = 'chaos-controller'
const pollMs = 50
const outOfScope = 'nodes and other namespaces: the writer of the plan is not a cluster administrator'

const customResourceDefinitions = resourceType('apiextensions.k8s.io/v1', 'customresourcedefinitions', 'CustomResourceDefinition', false)

/** Creates or updates the CRDs, and resolves when they are served. Idempotent. Rejects with the API error if one is refused. */
export async function installChaosKinds(context: Context, cluster: FaultTarget): Promise<void> {
  const client = createClient({ transport: cluster.transport, clock: cluster.clock, userAgent })
  for (const definition of chaosDefinitions()) {
    await client.create(customResourceDefinitions, definition).catch((error: unknown) => {
      if (!isAlreadyExists(error)) throw error
      return client.apply(customResourceDefinitions, definition, { fieldManager: userAgent, force: true })
    })
  }
  for (const { group, plural } of chaosKinds) {
    const path = `/apis/${group}/${chaosVersion}/${plural}?limit=1`
    while ((await cluster.transport.request({ method: 'GET', path })).status !== 200) await sleep(cluster.clock, pollMs, context.signal)
  }
}

/** The run of one object. */
interface Run {
  readonly uid: string
  /** The generation that the run started from. */
  readonly generation: number
  readonly abort: AbortController
  readonly progress: Progress
  result?: ChaosResult
  /** Why the run cannot continue. */
  problem?: string
}

export interface ChaosController {
  /** The healedId() of each object that is not paused. */
  activeIds(): string[]
}

/** Starts the controller. When the context's signal aborts, it stops and heals all its faults. The CRDs must already be served. */
export function startChaosController(context: Context, cluster: FaultTarget, runs: ActiveRuns, healed: HealedRecord): ChaosController {
  const client = createClient({ transport: cluster.transport, clock: cluster.clock, userAgent })
  const events = createEventRecorder({ context, client, component: userAgent })
  const queue = createWorkQueue(cluster.clock, { itemDelayMsMax: 5_000 })
  const watched = chaosKinds.map(({ group, kind, plural }) => {
    const resource = resourceType<ChaosObject>(`${group}/${chaosVersion}`, plural, kind)
    const informer = createInformer<ChaosObject>(context, client, resource)
    const enqueue = (object: ChaosObject): void => queue.add(`${plural} ${keyOf(object)}`)
    informer.addHandler({ add: enqueue, update: (_old, object) => enqueue(object), delete: enqueue })
    // This is the supervisor's thread, so a failed watch must not crash it.
    context.spawn(`watch ${plural}`, () =>
      informer.run().catch((error: unknown) => context.log.error('watch failed', { error: messageOf(error) })),
    )
    return [plural, { resource, informer }] as const
  })
  const controller = new Controller({ cluster, runs, healed, client, events, queue, watched: new Map(watched) })
  const end = (): void => {
    queue.shutDown()
    controller.abortAll()
  }
  context.signal.addEventListener('abort', end, { once: true })
  context.spawn('chaos', async () => {
    await Promise.all(watched.map(([, { informer }]) => informer.synced()))
    for (let key = await queue.next(); key !== undefined; key = await queue.next()) {
      try {
        await controller.reconcile(key)
        queue.forget(key)
      } catch (error) {
        if (!context.signal.aborted) {
          if (!isConflict(error)) context.log.warn('reconcile failed', { key, error: messageOf(error) })
          queue.addRateLimited(key)
        }
      } finally {
        queue.done(key)
      }
    }
  })
  return {
    activeIds: () =>
      watched.flatMap(([, { informer }]) =>
        informer.cache
          .list()
          .filter((object) => !isPaused(object))
          .map(healedId),
      ),
  }
}

interface Parts {
  readonly runs: ActiveRuns
  readonly healed: HealedRecord
  readonly cluster: FaultTarget
  readonly client: Client
  readonly events: EventRecorder
  readonly queue: WorkQueue
  readonly watched: ReadonlyMap<string, { readonly resource: ResourceType<ChaosObject>; readonly informer: Informer<ChaosObject> }>
}

class Controller {
  readonly #parts: Parts
  readonly #runs = new Map<string, Run>()

  constructor(parts: Parts) {
    this.#parts = parts
  }

  abortAll(): void {
    for (const { abort } of this.#runs.values()) abort.abort()
  }

  async reconcile(key: string): Promise<void> {
    const [plural = '', name = ''] = key.split(' ')
    const watched = this.#parts.watched.get(plural)
    if (!watched) return
    const object = watched.informer.cache.get(name)
    const run = this.#runs.get(key)
    if (run && run.uid !== object?.metadata.uid) {
      // The object was removed without waiting for the finalizer, and its faults must still be healed.
      run.abort.abort()
      this.#runs.delete(key)
    }
    if (!object) return
    if (object.metadata.deletionTimestamp) return this.#remove(key, object, watched.resource)
    return this.#sync(key, object, watched.resource)
  }

  /** Heals the faults of an object that is being deleted, and then removes the finalizer. */
  async #remove(key: string, object: ChaosObject, resource: ResourceType<ChaosObject>): Promise<void> {
    const run = this.#runs.get(key)
    run?.abort.abort()
    // The run's events requeue the key.
    if (run && !isDone(run)) return
    const finalizers = object.metadata.finalizers ?? []
    if (!finalizers.includes(chaosFinalizer)) return
    await this.#patch(object, resource, { finalizers: finalizers.filter((one) => one !== chaosFinalizer) })
    this.#runs.delete(key)
  }

  async #sync(key: string, object: ChaosObject, resource: ResourceType<ChaosObject>): Promise<void> {
    const generation = object.metadata.generation ?? 0
    const paused = isPaused(object)
    const run = this.#runs.get(key)
    if (run && (paused || run.generation !== generation)) {
      run.abort.abort()
      if (!isDone(run)) return
      this.#runs.delete(key)
      if (paused) return this.#updateStatus(object, resource, run.progress.status({ paused, result: run.result }))
    } else if (run)
      return this.#updateStatus(
        object,
        resource,
        run.problem ? refusedStatus(run.problem) : run.progress.status({ paused, result: run.result }),
      )
    if (paused || isOver(object)) return
    if (this.#parts.healed.has(healedId(object))) return this.#updateStatus(object, resource, healedStatus())
    return this.#start(key, object, resource)
  }

  async #start(key: string, object: ChaosObject, resource: ResourceType<ChaosObject>): Promise<void> {
    const { cluster, events, queue } = this.#parts
    let parsed: ReturnType<typeof planOf>
    let target: FaultTarget
    try {
      parsed = planOf(object)
      target = targetFor(cluster, object, parsed)
      parsed = { ...parsed, plan: await resolvePlan(cluster, parsed.plan) }
      checkPlan(parsed.plan, cluster.name, cluster.actors())
    } catch (error) {
      if (!(error instanceof CodedError) || error.code !== 'InvalidPlan') throw error
      events.event(object, 'Warning', 'InvalidSpec', error.message)
      return this.#updateStatus(object, resource, refusedStatus(error.message))
    }
    // Add the finalizer before injecting, so that a deletion always waits for the heal.
    const finalizers = object.metadata.finalizers ?? []
    if (!finalizers.includes(chaosFinalizer)) {
      await this.#patch(object, resource, { finalizers: [...finalizers, chaosFinalizer] })
      return
    }
    // `troupe chaos heal` may have stopped the object during the pod lookup.
    if (this.#parts.healed.has(healedId(object))) return queue.add(key)
    const { plan, writes } = parsed
    for (const warning of parseWarnings(plan)) events.event(object, 'Warning', 'UnusedField', warning)
    const run: Run = {
      uid: object.metadata.uid ?? '',
      generation: object.metadata.generation ?? 0,
      abort: new AbortController(),
      progress: new Progress(plan),
    }
    this.#runs.set(key, run)
    const running = this.#parts.runs.run(target, plan, {
      checks: object.kind === 'ChaosPlan',
      outlastsReset: object.kind !== 'ChaosPlan',
      signal: run.abort.signal,
      ...(writes ? {} : { workload: false }),
      onEvent: (event) => {
        run.progress.take(event)
        if (event.type === 'injected')
          events.event(object, 'Normal', 'Applied', `${event.fault.type} on ${event.actors.join(', ') || 'nothing'}`)
        if (event.type === 'injected' || event.type === 'healed' || event.type === 'phase') queue.add(key)
      },
    })
    running
      .then(
        (result) => {
          run.result = isRestricted(object) ? { ...result, notChecked: [...(result.notChecked ?? []), outOfScope] } : result
          const failure = result.statements.find(({ kind }) => kind === 'injection')?.message
          if (failure && object.kind !== 'ChaosPlan') run.problem = failure
          if (failure) events.event(object, 'Warning', 'Failed', failure)
          else if (!isPaused(object)) events.event(object, 'Normal', 'Recovered', 'All faults are healed')
        },
        (error: unknown) => {
          run.problem = messageOf(error)
        },
      )
      .finally(() => queue.add(key))
    return this.#updateStatus(object, resource, run.progress.status({ paused: false }))
  }

  async #updateStatus(object: ChaosObject, resource: ResourceType<ChaosObject>, reported: ChaosStatus): Promise<void> {
    const status: ChaosStatus = { ...reported, observedGeneration: object.metadata.generation ?? 0 }
    if (semanticallyEqual(status, object.status)) return
    const { name, namespace = '' } = object.metadata
    // A merge patch replaces lists, but removes a field only if it is set to null.
    const gone = object.status?.verdict && !status.verdict ? { verdict: null } : {}
    await ignoreGone(
      this.#parts.client.patch(resource, name, 'merge', { status: { ...status, ...gone } }, { namespace, subresource: 'status' }),
    )
  }

  #patch({ metadata }: ChaosObject, resource: ResourceType<ChaosObject>, { finalizers }: { finalizers: string[] }): Promise<void> {
    const { name, namespace = '', resourceVersion } = metadata
    return ignoreGone(this.#parts.client.patch(resource, name, 'merge', { metadata: { finalizers, resourceVersion } }, { namespace }))
  }
}

/** Reports whether the run has no active fault left. */
function isDone({ progress, result, problem }: Run): boolean {
  return progress.healed || result !== undefined || problem !== undefined
}

async function ignoreGone(write: Promise<unknown>): Promise<void> {
  try {
    await write
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
}
