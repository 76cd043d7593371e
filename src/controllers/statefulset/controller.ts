/**
 * The StatefulSet controller (pkg/controller/statefulset): pods that keep name, host name and storage. It finds out which
 * revision is the present one, lets reconcile.ts plan one step, carries it out (members.ts) and reports.
 */

import type { ControllerRevision, StatefulSet, StatefulSetStatus } from '../../api/types/apps-v1.js'
import {
  controllerRevisions,
  keyOf,
  persistentVolumeClaims,
  pods as podsResource,
  statefulSets as statefulSetsResource,
} from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import { type Controller, type ControllerKit, enqueueSelf, type Settled } from '../framework/controller.js'
import { claimable, claimIndexes, dependentHandler, namespaceIndexes } from '../framework/dependent-handler.js'
import { deleteDependent } from '../framework/dependents.js'
import { claim } from '../framework/ownership.js'
import { pace } from '../framework/pace.js'
import { createRevision, isRevisionOf, renumberRevision, sortRevisions } from '../framework/revisions.js'
import { matcherOf } from '../framework/selector.js'
import { templateHash } from '../framework/template-hash.js'
import { ordinalOf, revisionOf } from './identity.js'
import { type Caches, carryOut } from './members.js'
import { planStatefulSet } from './reconcile.js'

const hashLabel = 'controller.kubernetes.io/hash'

export const statefulSetController: Controller = {
  name: 'statefulset-controller',
  start(kit) {
    const caches: Caches = {
      sets: kit.watch(statefulSetsResource, { indexes: namespaceIndexes }),
      pods: kit.watch(podsResource, {
        indexes: claimIndexes,
        // Of what they run, only the volumes are of interest.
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
      // A pod may wait for the claim of the one before it to be gone.
      delete: ({ metadata }) => {
        for (const set of caches.sets.cache.byIndex('namespace', metadata.namespace ?? ''))
          if (metadata.name.includes(`-${set.metadata.name}-`)) enqueue(set)
      },
    })
    return (key) => reconcile(kit, caches, key)
  },
}

async function reconcile(kit: ControllerKit, caches: Caches, key: string): Promise<Settled | undefined> {
  const set = caches.sets.cache.get(key)
  if (!set) {
    kit.writes.forget(key)
    return undefined
  }
  const matches = matcherOf(set.spec?.selector)
  const owned = { client: kit.client, writes: kit.writes, owner: set, ownerResource: statefulSetsResource, matches }
  const history = await claim({
    ...owned,
    informer: caches.revisions,
    candidates: claimable(caches.revisions.cache, set).filter(({ metadata }) => matches(metadata.labels)),
  })
  const pods = await claim({
    ...owned,
    informer: caches.pods,
    candidates: claimable(caches.pods.cache, set),
    // A pod of another's name is never ours, whatever its labels.
    eligible: (pod) => ordinalOf(set, pod) !== undefined,
  })
  const revisions = await presentRevisions(kit, caches, set, sortRevisions(history))
  const claimOf = (name: string) => caches.claims.cache.get(`${set.metadata.namespace}/${name}`)
  const plan = planStatefulSet({ set, pods, ...revisions, claimOf, now: kit.now() })
  let failure: unknown
  for (const stage of plan.stages) {
    const results = await carryOut(kit, caches, set, stage)
    failure = results.error
    if (failure !== undefined) break
  }
  await report(kit, caches, set, { ...plan.status, collisionCount: revisions.collisionCount })
  if (failure !== undefined) throw failure
  const live = new Set([revisions.current.metadata.name, revisions.update.metadata.name, ...pods.map(revisionOf)])
  const past = history.filter(({ metadata }) => !live.has(metadata.name))
  const limit = set.spec?.revisionHistoryLimit ?? 10
  // A negative limit keeps every revision.
  for (const revision of sortRevisions(past).slice(0, limit < 0 ? 0 : Math.max(0, past.length - limit)))
    await deleteDependent(kit, key, caches.revisions, revision)
  if (set.spec?.podManagementPolicy === 'Parallel') await pace(kit, pods.length)
  return plan.againAfterMs === undefined ? undefined : { againAfterMs: plan.againAfterMs }
}

interface Revisions {
  /** What pods are of that no update has reached. */
  readonly current: ControllerRevision
  /** What the spec asks for. */
  readonly update: ControllerRevision
  readonly collisionCount: number
}

/** Finds the revision of the set's template or makes it; one from the past becomes the newest again. */
async function presentRevisions(
  kit: ControllerKit,
  { revisions }: Caches,
  set: StatefulSet,
  history: readonly ControllerRevision[],
): Promise<Revisions> {
  const template = set.spec?.template
  const newest = history.at(-1)
  const next = Number(newest?.revision ?? 0) + 1
  const same = history.filter((one) => isRevisionOf(one, template)).at(-1)
  let collisionCount = set.status?.collisionCount ?? 0
  let update = same && (same === newest ? same : await renumberRevision(kit, keyOf(set), revisions, same, next))
  while (!update) {
    const hash = templateHash(template, collisionCount)
    update = await createRevision(kit, revisions, { owner: set, template, revision: next, hash, hashLabel })
    if (!update) collisionCount++
  }
  const current = history.find(({ metadata }) => metadata.name === set.status?.currentRevision) ?? update
  return { current: current.metadata.name === update.metadata.name ? update : current, update, collisionCount }
}

/** What a status must differ in to be written; conditions are other people's. */
const reported = [
  'replicas',
  'readyReplicas',
  'availableReplicas',
  'currentReplicas',
  'updatedReplicas',
  'currentRevision',
  'updateRevision',
] as const

async function report(kit: ControllerKit, caches: Caches, set: StatefulSet, status: StatefulSetStatus): Promise<void> {
  const before = set.status
  const isKnown = (status.observedGeneration ?? 0) <= (before?.observedGeneration ?? 0)
  if (isKnown && reported.every((field) => (before?.[field] || undefined) === (status[field] || undefined))) return
  try {
    const updated = await kit.client.updateStatus(statefulSetsResource, { ...set, status })
    kit.writes.wrote(keyOf(set), caches.sets, updated)
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
}
