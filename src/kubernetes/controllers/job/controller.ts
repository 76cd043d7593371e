/**
 * The Job controller (pkg/controller/job) applies the plan from reconcile.ts. It first creates and deletes pods, then writes the status,
 * and then removes the finalizers of the pods that the status records. This order keeps the counts exact across crashes; see tally.ts.
 */

import { assert } from '../../../base/assert.js'
import { messageOf } from '../../../base/errors.js'
import { isGateOn } from '../../api/gates/history.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import type { Job, JobStatus } from '../../api/types/batch-v1.js'
import type { Pod } from '../../api/types/core-v1.js'
import { because, dueTo, versionOf } from '../../client/causes.js'
import type { Informer } from '../../client/informer.js'
import { jobs as jobsResource, keyOf, pods as podsResource } from '../../client/resources.js'
import { isNamespaceTerminating, isNotFound } from '../../client/status-error.js'
import { failKeepingTimer } from '../framework/availability.js'
import { type Controller, type ControllerKit, enqueueSelf, type ReconcileResult } from '../framework/controller.js'
import { claimable, dependentHandler, namespaceIndexes } from '../framework/dependent-handler.js'
import { createDependent, deleteDependent, firstError, slowStart } from '../framework/dependents.js'
import { claim, controllerOf } from '../framework/ownership.js'
import { pace } from '../framework/pace.js'
import { assertListed, type SelectedPods, watchClaimablePods } from '../framework/selected-pods.js'
import { matcherOf } from '../framework/selector.js'
import { getUncached } from '../framework/uncached.js'
import { jobDefinition } from './definition.js'
import { isFinished } from './outcome.js'
import type { FailureRecord, JobPlan } from './plan.js'
import { isTracked, podFor, trackingFinalizer } from './pods.js'
import { planJob } from './reconcile.js'

interface State {
  readonly jobs: Informer<Job>
  readonly pods: SelectedPods<Job>
  /** Backoff records, by Job UID. */
  readonly records: Map<string, FailureRecord>
}

/** Marks the queue key of a pod whose Job is gone. Job keys contain no colon. */
const orphanPrefix = 'pod:'
/** The spec.managedBy of the built-in controller. A Job with another value has an external controller (KEP-4368). */
const ownManager = 'kubernetes.io/job-controller'

export const jobController: Controller = {
  name: jobDefinition.name,
  retryMsMax: 60_000,
  start(kit) {
    const jobs = kit.watch(jobsResource, { indexes: namespaceIndexes })
    const state: State = {
      jobs,
      pods: watchClaimablePods(kit, jobs, ({ spec }) => spec?.selector, { always: [{ finalizers: [trackingFinalizer] }] }),
      records: new Map(),
    }
    state.jobs.addHandler({
      ...enqueueSelf(kit.queue),
      delete(job) {
        state.records.delete(job.metadata.uid ?? '')
        kit.queue.add(keyOf(job))
        for (const pod of state.pods.cache.byIndex('claim', job.metadata.uid ?? '')) enqueueOrphan(kit, state, pod)
      },
    })
    state.pods.addHandler(
      dependentHandler({ owners: state.jobs, selectorOf: ({ spec }) => spec?.selector, enqueue: (owner) => kit.queue.add(keyOf(owner)) }),
    )
    state.pods.addHandler({ add: (pod) => enqueueOrphan(kit, state, pod), update: (_old, pod) => enqueueOrphan(kit, state, pod) })
    return (key, kit) => (key.startsWith(orphanPrefix) ? releaseOrphan(kit, state, key) : reconcile(kit, state, key))
  },
}

/** Enqueues a tracked pod whose Job is not in the cache. releaseOrphan() checks whether the Job is really gone. */
function enqueueOrphan({ queue }: ControllerKit, state: State, pod: Pod): void {
  if (isTracked(pod) && !hasKnownJob(state, pod)) queue.add(orphanPrefix + keyOf(pod))
}

function hasKnownJob({ jobs }: State, pod: Pod): boolean {
  const owner = controllerOf(pod)
  return owner !== undefined && jobs.cache.get(`${pod.metadata.namespace}/${owner.name}`)?.metadata.uid === owner.uid
}

async function releaseOrphan(kit: ControllerKit, state: State, key: string): Promise<undefined> {
  const { pods } = state
  const pod = pods.cache.get(key.slice(orphanPrefix.length))
  if (!pod || !isTracked(pod) || hasKnownJob(state, pod)) return undefined
  const owner = controllerOf(pod)
  if (owner?.kind === 'Job') {
    const { namespace = '' } = pod.metadata
    // The Job cache may lag behind the pod cache, so check with the API server.
    if (await getUncached(kit, key, jobsResource, { ...owner, namespace })) return undefined
  } else if (owner) return undefined
  await releasePod(kit, key, pods, pod)
  kit.writes.forget(key)
  return undefined
}

async function reconcile(kit: ControllerKit, state: State, key: string): Promise<ReconcileResult | undefined> {
  const job = state.jobs.cache.get(key)
  if (!job) {
    kit.writes.forget(key)
    return undefined
  }
  if ((job.spec?.managedBy ?? ownManager) !== ownManager && isGateOn('JobManagedBy', kit.settings)) return undefined
  if (isFinished(job)) {
    for (const pod of state.pods.cache.byIndex('claim', job.metadata.uid ?? '').filter(isTracked))
      await releasePod(kit, key, state.pods, pod)
    state.records.delete(job.metadata.uid ?? '')
    return undefined
  }
  await state.pods.listedFor(job)
  assertListed(state.pods, job)
  const pods = await claim({
    client: kit.client,
    writes: kit.writes,
    owner: job,
    ownerResource: jobsResource,
    informer: state.pods,
    candidates: claimable(state.pods.cache, job),
    matches: matcherOf(job.spec?.selector),
    finalizer: trackingFinalizer,
  })
  const plan = planJob({ job, pods, record: state.records.get(job.metadata.uid ?? ''), now: kit.now(), gates: kit.settings })
  const caused = dueToDeadline(kit, job, plan)
  const failure = await scale(plan.create.length > 0 ? because(kit, progressOf(job)) : caused, state, job, plan)
  await updateStatus(caused, state, job, plan)
  const released = await Promise.allSettled(plan.release.map((pod) => releasePod(kit, key, state.pods, pod)))
  const error = firstError(released) ?? failure
  if (error !== undefined) failKeepingTimer(kit, key, error, plan.requeueAfterMs)
  if (plan.create.length + plan.remove.length === 0) await pace(kit, pods.length)
  return plan.requeueAfterMs === undefined ? undefined : { requeueAfterMs: plan.requeueAfterMs }
}

function dueToDeadline(kit: ControllerKit, job: Job, { status }: JobPlan): ControllerKit {
  if (!status.conditions?.some(({ reason }) => reason === 'DeadlineExceeded')) return kit
  return dueTo(kit, versionOf(jobsResource, job), ['spec.activeDeadlineSeconds', 'spec.suspend'], 'activeDeadlineSeconds had passed')
}

const progressOf = ({ spec, status }: Job): string =>
  `${status?.succeeded ?? 0} of ${spec?.completions ?? 1} completions were done, and ${status?.failed ?? 0} pods had failed`

/** Creates and deletes the plan's pods, and returns the first error. */
async function scale(kit: ControllerKit, { pods }: State, job: Job, { create, remove, removedPodsFail }: JobPlan): Promise<unknown> {
  const key = keyOf(job)
  const removed = await Promise.allSettled(
    remove.map(async (pod) => {
      try {
        if (!removedPodsFail && isTracked(pod)) await releasePod(kit, key, pods, pod)
        if (await deleteDependent(kit, key, pods, pod))
          kit.events.event(job, 'Normal', 'SuccessfulDelete', `Deleted pod: ${pod.metadata.name}`)
      } catch (error) {
        kit.events.event(job, 'Warning', 'FailedDelete', `Error deleting: ${messageOf(error)}`)
        throw error
      }
    }),
  )
  const { error } = await slowStart(create.length, async (ordinal) => {
    try {
      const pod = await createDependent(kit, key, pods, podFor(job, create[ordinal] ?? {}))
      kit.events.event(job, 'Normal', 'SuccessfulCreate', `Created pod: ${pod.metadata.name}`)
    } catch (error) {
      if (!isNamespaceTerminating(error)) kit.events.event(job, 'Warning', 'FailedCreate', `Error creating: ${messageOf(error)}`)
      throw error
    }
  })
  return firstError(removed) ?? (isNamespaceTerminating(error) ? undefined : error)
}

async function updateStatus(kit: ControllerKit, state: State, job: Job, { status, record, events }: JobPlan): Promise<void> {
  if (!semanticallyEqual(withoutZeroes(job.status), withoutZeroes(status))) {
    const updated = await kit.client.updateStatus(jobsResource, { ...job, status })
    kit.writes.wrote(keyOf(job), state.jobs, updated)
    for (const { type, reason, message } of events) kit.events.event(job, type, reason, message)
  }
  // Save the record only after the status write. Until then the same failures would be counted as new again.
  state.records.set(job.metadata.uid ?? '', record)
}

async function releasePod(kit: ControllerKit, key: string, pods: Informer<Pod>, pod: Pod): Promise<void> {
  assert(isTracked(pod), 'only a tracked pod is released')
  const { name, namespace } = pod.metadata
  const patch = { metadata: { uid: pod.metadata.uid, '$deleteFromPrimitiveList/finalizers': [trackingFinalizer] } }
  try {
    kit.writes.wrote(key, pods, await kit.client.patch(podsResource, name, 'strategic', patch, namespace ? { namespace } : {}))
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
}

function withoutZeroes(status: JobStatus | undefined): object {
  return Object.fromEntries(Object.entries(status ?? {}).filter(([, value]) => value !== 0 && value !== ''))
}
