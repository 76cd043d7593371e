/**
 * The StatefulSet controller (pkg/controller/statefulset) manages pods with a stable name, hostname and storage. Each reconcile resolves
 * the current and update revisions, plans one step (reconcile.ts), applies it (members.ts) and updates the status.
 */

import { assert } from '../../../base/assert.js'
import type { ControllerRevision, StatefulSet, StatefulSetStatus } from '../../api/types/apps-v1.js'
import { controllerRevisions, keyOf, persistentVolumeClaims, statefulSets as statefulSetsResource } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import { dueToAvailability, failKeepingTimer } from '../framework/availability.js'
import { type Controller, type ControllerKit, enqueueSelf, type ReconcileResult } from '../framework/controller.js'
import { claimable, claimIndexes, dependentHandler, namespaceIndexes } from '../framework/dependent-handler.js'
import { deleteDependent } from '../framework/dependents.js'
import { claim } from '../framework/ownership.js'
import { pace } from '../framework/pace.js'
import { availabilityTime } from '../framework/pods.js'
import { createRevision, isRevisionOf, renumberRevision, sortRevisions } from '../framework/revisions.js'
import { assertListed, watchClaimablePods } from '../framework/selected-pods.js'
import { matcherOf } from '../framework/selector.js'
import { revisionHash } from '../framework/template-hash.js'
import { statefulSetDefinition } from './definition.js'
import { ordinalOf, revisionOf } from './identity.js'
import { applyStage, type Caches } from './members.js'
import { planStatefulSet } from './reconcile.js'

const hashLabel = 'controller.kubernetes.io/hash'

export const statefulSetController: Controller = {
  name: statefulSetDefinition.name,
  start(kit) {
    const sets = kit.watch(statefulSetsResource, { indexes: namespaceIndexes })
    const caches: Caches = {
      sets,
      pods: watchClaimablePods(kit, sets, ({ spec }) => spec?.selector, {
        // Of a pod's spec, only the claim volumes are read.
        trim: (pod) => {
          if (pod.spec) pod.spec = { containers: [], volumes: (pod.spec.volumes ?? []).filter((one) => one.persistentVolumeClaim) }
        },
      }),
      revisions: kit.watch(controllerRevisions, { indexes: claimIndexes }),
      claims: kit.watch(persistentVolumeClaims),
    }
    const enqueue = (owner: StatefulSet) => kit.queue.add(keyOf(owner))
    caches.sets.addHandler(enqueueSelf(kit.queue))
    caches.pods.addHandler(dependentHandler({ owners: caches.sets, selectorOf: ({ spec }) => spec?.selector, enqueue }))
    caches.claims.addHandler({
      // A new pod may be waiting for its predecessor's claim to be deleted.
      delete: ({ metadata }) => {
        for (const set of caches.sets.cache.byIndex('namespace', metadata.namespace ?? ''))
          if (metadata.name.includes(`-${set.metadata.name}-`)) enqueue(set)
      },
    })
    return (key, kit) => reconcile(kit, caches, key)
  },
}

async function reconcile(kit: ControllerKit, caches: Caches, key: string): Promise<ReconcileResult | undefined> {
  const set = caches.sets.cache.get(key)
  if (!set) {
    kit.writes.forget(key)
    return undefined
  }
  const matches = matcherOf(set.spec?.selector)
  const owned = { client: kit.client, writes: kit.writes, owner: set, ownerResource: statefulSetsResource, matches }
  await caches.pods.listedFor(set)
  assertListed(caches.pods, set)
  const history = await claim({
    ...owned,
    informer: caches.revisions,
    candidates: claimable(caches.revisions.cache, set).filter(({ metadata }) => matches(metadata.labels)),
  })
  const pods = await claim({
    ...owned,
    informer: caches.pods,
    candidates: claimable(caches.pods.cache, set),
    // A pod whose name is not `<set>-<ordinal>` is never a member, whatever its labels.
    eligible: (pod) => ordinalOf(set, pod) !== undefined,
  })
  const revisions = await resolveRevisions(kit, caches, set, sortRevisions(history))
  const claimOf = (name: string) => caches.claims.cache.get(`${set.metadata.namespace}/${name}`)
  const plan = planStatefulSet({ set, pods, ...revisions, claimOf, now: availabilityTime(kit.now(), kit.settings), gates: kit.settings })
  const caused = dueToAvailability(kit, set, pods, set.status?.availableReplicas)
  let failure: unknown
  for (const stage of plan.stages) {
    const results = await applyStage(caused, caches, set, stage)
    failure = results.error
    if (failure !== undefined) break
  }
  const status = (failure !== undefined && plan.statusIfFailed) || plan.status
  await updateStatus(caused, caches, set, { ...status, collisionCount: revisions.collisionCount })
  if (failure !== undefined) failKeepingTimer(kit, key, failure, plan.requeueAfterMs)
  const live = new Set([revisions.current.metadata.name, revisions.update.metadata.name, ...pods.map(revisionOf)])
  const past = history.filter(({ metadata }) => !live.has(metadata.name))
  const limit = set.spec?.revisionHistoryLimit ?? 10
  // A negative limit keeps every revision.
  for (const revision of sortRevisions(past).slice(0, limit < 0 ? 0 : Math.max(0, past.length - limit)))
    await deleteDependent(kit, key, caches.revisions, revision)
  if (set.spec?.podManagementPolicy === 'Parallel') await pace(kit, pods.length)
  return plan.requeueAfterMs === undefined ? undefined : { requeueAfterMs: plan.requeueAfterMs }
}

interface Revisions {
  /** The revision of the pods that the rolling update has not reached. */
  readonly current: ControllerRevision
  /** The revision of the current spec. */
  readonly update: ControllerRevision
  readonly collisionCount: number
}

/** Finds or creates the update revision. After a rollback, the matching revision gets the highest number. */
async function resolveRevisions(
  kit: ControllerKit,
  { revisions }: Caches,
  set: StatefulSet,
  history: readonly ControllerRevision[],
): Promise<Revisions> {
  const template = set.spec?.template
  const newest = history.at(-1)
  assert(
    history.every(({ revision }) => Number(revision ?? 0) <= Number(newest?.revision ?? 0)),
    'the history is sorted',
  )
  const next = Number(newest?.revision ?? 0) + 1
  const same = history.filter((one) => isRevisionOf(one, template)).at(-1)
  let collisionCount = set.status?.collisionCount ?? 0
  let update = same && (same === newest ? same : await renumberRevision(kit, keyOf(set), revisions, same, next))
  while (!update) {
    const hash = revisionHash(template, collisionCount)
    update = await createRevision(kit, revisions, { owner: set, template, revision: next, hash, hashLabel })
    if (!update) collisionCount++
  }
  const current = history.find(({ metadata }) => metadata.name === set.status?.currentRevision) ?? update
  return { current: current.metadata.name === update.metadata.name ? update : current, update, collisionCount }
}

/** The fields whose change causes a status write. Conditions are excluded, because other clients own them. */
const statusFields = [
  'replicas',
  'readyReplicas',
  'availableReplicas',
  'currentReplicas',
  'updatedReplicas',
  'currentRevision',
  'updateRevision',
] as const

async function updateStatus(kit: ControllerKit, caches: Caches, set: StatefulSet, status: StatefulSetStatus): Promise<void> {
  const before = set.status
  const isKnown = (status.observedGeneration ?? 0) <= (before?.observedGeneration ?? 0)
  if (isKnown && statusFields.every((field) => (before?.[field] || undefined) === (status[field] || undefined))) return
  try {
    const updated = await kit.client.updateStatus(statefulSetsResource, { ...set, status })
    kit.writes.wrote(keyOf(set), caches.sets, updated)
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
}
