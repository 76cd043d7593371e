/**
 * Manages a DaemonSet's ControllerRevisions: one for the current template and one for each earlier template
 * (pkg/controller/daemon/update.go).
 */
import type { ControllerRevision, DaemonSet } from '../../api/types/apps-v1.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { Informer } from '../../client/informer.js'
import { daemonSets, keyOf, pods as podsResource } from '../../client/resources.js'
import type { ControllerKit } from '../framework/controller.js'
import { deleteDependent, tryAgain } from '../framework/dependents.js'
import { createRevision, isRevisionOf, renumberRevision, revisionLabel, sortRevisions } from '../framework/revisions.js'
import { templateHash } from '../framework/template-hash.js'

export interface History {
  /** The controller-revision-hash label of pods with the current template. */
  readonly hash: string
  readonly old: readonly ControllerRevision[]
}

interface Caches {
  readonly sets: Informer<DaemonSet>
  readonly pods: Informer<Pod>
  readonly revisions: Informer<ControllerRevision>
}

function hashOf({ metadata }: ControllerRevision): string {
  return metadata.labels?.[revisionLabel] ?? metadata.name
}

/** Finds or creates the revision of the current template. After a rollback, the matching revision gets the highest number. */
export async function constructHistory(
  kit: ControllerKit,
  caches: Caches,
  set: DaemonSet,
  revisions: readonly ControllerRevision[],
  pods: readonly Pod[],
): Promise<History> {
  const template = set.spec?.template
  const same = sortRevisions(revisions.filter((one) => isRevisionOf(one, template)))
  const old = sortRevisions(revisions.filter((one) => !same.includes(one)))
  const next = Number(old.at(-1)?.revision ?? 0) + 1
  const current = same.pop()
  if (!current) {
    const collisionCount = set.status?.collisionCount
    const hash = templateHash(template, collisionCount)
    const created = await createRevision(kit, caches.revisions, { owner: set, template, revision: next, hash, hashLabel: revisionLabel })
    if (created) return { hash: hashOf(created), old }
    const status = { ...emptyStatus, ...set.status, collisionCount: (collisionCount ?? 0) + 1 }
    kit.writes.wrote(keyOf(set), caches.sets, await kit.client.updateStatus(daemonSets, { ...set, status }))
    throw tryAgain(`hash collision of revision "${set.metadata.name}-${hash}"`)
  }
  if (same.length > 0) await deduplicateRevisions(kit, caches, set, { current, doubles: same, pods })
  if (current.revision < next) await renumberRevision(kit, keyOf(set), caches.revisions, current, next)
  return { hash: hashOf(current), old }
}

const emptyStatus = { currentNumberScheduled: 0, desiredNumberScheduled: 0, numberMisscheduled: 0, numberReady: 0 }

interface Duplicates {
  readonly current: ControllerRevision
  readonly doubles: readonly ControllerRevision[]
  readonly pods: readonly Pod[]
}

/** Deletes duplicate revisions of the current template. Pods are relabelled first so that none appears outdated. */
async function deduplicateRevisions(
  kit: ControllerKit,
  caches: Caches,
  set: DaemonSet,
  { current, doubles, pods }: Duplicates,
): Promise<void> {
  const hash = hashOf(current)
  for (const { metadata } of pods.filter((pod) => pod.metadata.labels?.[revisionLabel] !== hash)) {
    const patch = { metadata: { uid: metadata.uid, labels: { [revisionLabel]: hash } } }
    const patched = await kit.client.patch(podsResource, metadata.name, 'merge', patch, { namespace: metadata.namespace ?? '' })
    kit.writes.wrote(keyOf(set), caches.pods, patched)
  }
  for (const duplicate of doubles) await deleteDependent(kit, keyOf(set), caches.revisions, duplicate)
}

/** Deletes the oldest revisions beyond revisionHistoryLimit, except those that pods still use. */
export async function trimHistory(
  kit: ControllerKit,
  caches: Caches,
  set: DaemonSet,
  { old }: History,
  pods: readonly Pod[],
): Promise<void> {
  const live = new Set(pods.map(({ metadata }) => metadata.labels?.[revisionLabel]))
  const surplus = Math.max(0, old.length - (set.spec?.revisionHistoryLimit ?? 10))
  const unused = old.filter((revision) => !live.has(hashOf(revision)))
  for (const revision of unused.slice(0, surplus)) await deleteDependent(kit, keyOf(set), caches.revisions, revision)
}
