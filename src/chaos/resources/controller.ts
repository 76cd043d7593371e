/**
 * Carries out what is applied: an object of a chaos kind is a plan, run on the stage while the object is there. Its status
 * tells how it goes; a finalizer keeps it until its faults are healed. Level-triggered, as every controller: a look at an
 * object starts its run, ends it, or writes down how far it is.
 *
 *   kubectl apply ──> object ──> plan ──> runPlan() ──events──> status
 *   kubectl delete ─> deletionTimestamp ──> everything healed ──> finalizer gone
 *
 * It has no actor of its own: what carries faults out is the stage, and that is beside all actors. It runs where the stage
 * is, as the cluster's administrator.
 */

import { semanticallyEqual } from '../../api/meta/equality.js'
import { sleep } from '../../base/clock.js'
import { CodedError, messageOf } from '../../base/errors.js'
import { type Client, createClient } from '../../client/client.js'
import { createEventRecorder, type EventRecorder } from '../../client/events.js'
import { createInformer, type Informer } from '../../client/informer.js'
import { keyOf, type ResourceType, resourceType } from '../../client/resources.js'
import { isAlreadyExists, isConflict, isNotFound } from '../../client/status-error.js'
import { createWorkQueue, type WorkQueue } from '../../client/workqueue.js'
import type { Context } from '../../kernel/context.js'
import type { ActiveRuns } from '../active-runs.js'
import { checkPlan } from '../check-plan.js'
import { resolvePlan } from '../resolve-plan.js'
import type { ChaosResult } from '../result.js'
import type { Stage } from '../stage.js'
import { chaosDefinitions, chaosKinds, chaosVersion } from './definitions.js'
import { type ChaosObject, type ChaosStatus, healedStatus, isOver, isPaused, Progress, planOf, refusedStatus } from './experiment.js'
import { type HealedRecord, healedId } from './healed.js'

export const chaosFinalizer = 'chaos-mesh/records'
const userAgent = 'chaos-controller'
const pollMs = 50

const customResourceDefinitions = resourceType('apiextensions.k8s.io/v1', 'customresourcedefinitions', 'CustomResourceDefinition', false)

/** Makes the kinds known to the API, and resolves when they are served. Idempotent. Rejects with the API's refusal. */
export async function installChaosKinds(context: Context, stage: Stage): Promise<void> {
  const client = createClient({ transport: stage.transport, clock: stage.clock, userAgent })
  for (const definition of chaosDefinitions()) {
    await client.create(customResourceDefinitions, definition).catch((error: unknown) => {
      if (!isAlreadyExists(error)) throw error
      return client.apply(customResourceDefinitions, definition, { fieldManager: userAgent, force: true })
    })
  }
  for (const { group, plural } of chaosKinds) {
    const path = `/apis/${group}/${chaosVersion}/${plural}?limit=1`
    while ((await stage.transport.request({ method: 'GET', path })).status !== 200) await sleep(stage.clock, pollMs, context.signal)
  }
}

/** An object's run. */
interface Run {
  readonly uid: string
  /** The spec it was begun with. */
  readonly generation: number
  readonly abort: AbortController
  readonly progress: Progress
  result?: ChaosResult
  /** It cannot go on: why. */
  problem?: string
}

export interface ChaosController {
  /** The healedId() of each object that is not paused. */
  activeIds(): string[]
}

/** Follows the objects until the context's signal is aborted; then all their faults are healed. The kinds are served. */
export function startChaosController(context: Context, stage: Stage, runs: ActiveRuns, healed: HealedRecord): ChaosController {
  const client = createClient({ transport: stage.transport, clock: stage.clock, userAgent })
  const events = createEventRecorder({ context, client, component: userAgent })
  const queue = createWorkQueue(stage.clock, { itemDelayMsMax: 5_000 })
  const watched = chaosKinds.map(({ group, kind, plural }) => {
    const resource = resourceType<ChaosObject>(`${group}/${chaosVersion}`, plural, kind)
    const informer = createInformer<ChaosObject>(context, client, resource)
    const enqueue = (object: ChaosObject): void => queue.add(`${plural} ${keyOf(object)}`)
    informer.addHandler({ add: enqueue, update: (_old, object) => enqueue(object), delete: enqueue })
    // It shares its thread with the supervisor: what fails here must not end that.
    context.spawn(`watch ${plural}`, () =>
      informer.run().catch((error: unknown) => context.log.error('watch failed', { error: messageOf(error) })),
    )
    return [plural, { resource, informer }] as const
  })
  const controller = new Controller({ stage, runs, healed, client, events, queue, watched: new Map(watched) })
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
  readonly stage: Stage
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
      // Gone without waiting for its finalizer: all the more must it be healed.
      run.abort.abort()
      this.#runs.delete(key)
    }
    if (!object) return
    if (object.metadata.deletionTimestamp) return this.#remove(key, object, watched.resource)
    return this.#follow(key, object, watched.resource)
  }

  /** The object is to go: its faults are healed first. */
  async #remove(key: string, object: ChaosObject, resource: ResourceType<ChaosObject>): Promise<void> {
    const run = this.#runs.get(key)
    run?.abort.abort()
    // Its own events bring the key back here.
    if (run && !isDone(run)) return
    const finalizers = object.metadata.finalizers ?? []
    if (!finalizers.includes(chaosFinalizer)) return
    await this.#patch(object, resource, { finalizers: finalizers.filter((one) => one !== chaosFinalizer) })
    this.#runs.delete(key)
  }

  async #follow(key: string, object: ChaosObject, resource: ResourceType<ChaosObject>): Promise<void> {
    const generation = object.metadata.generation ?? 0
    const paused = isPaused(object)
    const run = this.#runs.get(key)
    if (run && (paused || run.generation !== generation)) {
      run.abort.abort()
      if (!isDone(run)) return
      this.#runs.delete(key)
      if (paused) return this.#tell(object, resource, run.progress.status({ paused, result: run.result }))
    } else if (run)
      return this.#tell(object, resource, run.problem ? refusedStatus(run.problem) : run.progress.status({ paused, result: run.result }))
    if (paused || isOver(object)) return
    if (this.#parts.healed.has(healedId(object))) return this.#tell(object, resource, healedStatus())
    return this.#begin(key, object, resource)
  }

  async #begin(key: string, object: ChaosObject, resource: ResourceType<ChaosObject>): Promise<void> {
    const { stage, events, queue } = this.#parts
    let meant: ReturnType<typeof planOf>
    try {
      meant = planOf(object)
      meant = { ...meant, plan: await resolvePlan(stage, meant.plan) }
      checkPlan(meant.plan, stage.name, stage.actors())
    } catch (error) {
      if (!(error instanceof CodedError) || error.code !== 'InvalidPlan') throw error
      events.event(object, 'Warning', 'InvalidSpec', error.message)
      return this.#tell(object, resource, refusedStatus(error.message))
    }
    // First the promise that it will be healed, then the fault.
    const finalizers = object.metadata.finalizers ?? []
    if (!finalizers.includes(chaosFinalizer)) {
      await this.#patch(object, resource, { finalizers: [...finalizers, chaosFinalizer] })
      return
    }
    // It can have been healed while its pods were looked up.
    if (this.#parts.healed.has(healedId(object))) return queue.add(key)
    const { plan, writes } = meant
    for (const warning of plan.steps.flatMap(({ warnings = [] }) => warnings)) events.event(object, 'Warning', 'UnusedField', warning)
    const run: Run = {
      uid: object.metadata.uid ?? '',
      generation: object.metadata.generation ?? 0,
      abort: new AbortController(),
      progress: new Progress(plan),
    }
    this.#runs.set(key, run)
    const going = this.#parts.runs.run(stage, plan, {
      checks: object.kind === 'ChaosPlan',
      signal: run.abort.signal,
      ...(writes ? {} : { workload: false }),
      onEvent: (event) => {
        run.progress.take(event)
        if (event.type === 'injected')
          events.event(object, 'Normal', 'Applied', `${event.fault.type} on ${event.actors.join(', ') || 'nothing'}`)
        if (event.type === 'injected' || event.type === 'healed' || event.type === 'phase') queue.add(key)
      },
    })
    going
      .then(
        (result) => {
          run.result = result
          const failure = [...result.verdict.reasons, ...(result.notChecked ?? [])].find((reason) => reason.startsWith('Cannot inject'))
          if (failure && object.kind !== 'ChaosPlan') run.problem = failure
          if (failure) events.event(object, 'Warning', 'Failed', failure)
          else if (!isPaused(object)) events.event(object, 'Normal', 'Recovered', 'All faults are healed')
        },
        (error: unknown) => {
          run.problem = messageOf(error)
        },
      )
      .finally(() => queue.add(key))
    return this.#tell(object, resource, run.progress.status({ paused: false }))
  }

  async #tell(object: ChaosObject, resource: ResourceType<ChaosObject>, told: ChaosStatus): Promise<void> {
    const status: ChaosStatus = { ...told, observedGeneration: object.metadata.generation ?? 0 }
    if (semanticallyEqual(status, object.status)) return
    const { name, namespace = '' } = object.metadata
    // Lists are replaced whole; a field that is no more must be said to be gone.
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

/** No fault of it is in force any more. */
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
