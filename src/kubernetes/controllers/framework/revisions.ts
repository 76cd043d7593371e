/**
 * ControllerRevisions record the past templates of a StatefulSet or DaemonSet, for `kubectl rollout history` and `undo`
 * (pkg/controller/history). A revision's data is a strategic merge patch that replaces the whole template.
 */
import { assert } from '../../../base/assert.js'
import { canonicalJson, semanticallyEqual } from '../../api/meta/equality.js'
import type { ControllerRevision } from '../../api/types/apps-v1.js'
import type { PodTemplateSpec } from '../../api/types/core-v1.js'
import type { Informer } from '../../client/informer.js'
import { type ApiObject, controllerRevisions, keyOf } from '../../client/resources.js'
import { isAlreadyExists } from '../../client/status-error.js'
import type { ControllerKit } from './controller.js'
import { createDependent } from './dependents.js'
import { controllerReference } from './ownership.js'

/** The pod label that identifies its revision: by hash for a DaemonSet, and by name for a StatefulSet. */
export const revisionLabel = 'controller-revision-hash'

/** How much of a revision's 253-character name the owner's name may take. */
const prefixCharactersMax = 223

/** Returns the revision data for a template. Keys are sorted as Go marshals maps, because clients compare the data byte by byte. */
function revisionData(template: PodTemplateSpec | undefined): object {
  return { spec: { template: withSortedKeys({ ...template, $patch: 'replace' }) as object } }
}

function withSortedKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withSortedKeys)
  if (typeof value !== 'object' || value === null) return value
  const entries = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))
  return Object.fromEntries(entries.map(([key, one]) => [key, withSortedKeys(one)]))
}

/** Returns the template that a revision restores. */
export function templateOf({ data }: ControllerRevision): PodTemplateSpec {
  const { $patch: _, ...template } =
    (data as { spec?: { template?: PodTemplateSpec & { $patch?: string } } } | undefined)?.spec?.template ?? {}
  return template
}

export function isRevisionOf(revision: ControllerRevision, template: PodTemplateSpec | undefined): boolean {
  return semanticallyEqual(templateOf(revision), template)
}

const numberOf = ({ revision }: ControllerRevision): number => Number(revision ?? 0)

/** Sorts by revision number, then creation time, then name. */
export function sortRevisions(revisions: readonly ControllerRevision[]): ControllerRevision[] {
  const text = ({ metadata }: ControllerRevision) => `${metadata.creationTimestamp ?? ''}/${metadata.name}`
  const sorted = [...revisions].sort((a, b) => numberOf(a) - numberOf(b) || (text(a) < text(b) ? -1 : text(a) > text(b) ? 1 : 0))
  assert(
    sorted.every((one, at) => numberOf(sorted[at - 1] ?? one) <= numberOf(one)),
    'the newest revision is last',
  )
  return sorted
}

export interface NewRevision {
  readonly owner: ApiObject
  readonly template: PodTemplateSpec | undefined
  readonly revision: number
  /** The template's hash, which includes the collision count. */
  readonly hash: string
  /** The key of the label that holds the hash. */
  readonly hashLabel: string
}

/**
 * Creates a revision named after its owner and hash, or returns an existing one with the same name and data. Returns undefined on a hash
 * collision. The revision of a terminating owner is not stored, because the garbage collector would delete it after every reconcile.
 */
export async function createRevision(
  kit: ControllerKit,
  informer: Informer<ControllerRevision>,
  { owner, template, revision, hash, hashLabel }: NewRevision,
): Promise<ControllerRevision | undefined> {
  const { namespace = '', name, annotations } = owner.metadata
  const wanted: ControllerRevision = {
    apiVersion: 'apps/v1',
    kind: 'ControllerRevision',
    metadata: {
      name: `${name.slice(0, prefixCharactersMax)}-${hash}`,
      namespace,
      labels: { ...template?.metadata?.labels, [hashLabel]: hash },
      ...(annotations ? { annotations } : {}),
      ownerReferences: [controllerReference(owner)],
    },
    data: revisionData(template),
    revision,
  }
  assert(isRevisionOf(wanted, template), 'the next reconcile recognizes a new revision by its template')
  if (owner.metadata.deletionTimestamp) return wanted
  try {
    return await createDependent(kit, keyOf(owner), informer, wanted)
  } catch (error) {
    if (!isAlreadyExists(error)) throw error
    const found = await kit.client.get(controllerRevisions, wanted.metadata.name, { namespace })
    if (canonicalJson(found.data) !== canonicalJson(wanted.data)) return undefined
    kit.writes.wrote(keyOf(owner), informer, found)
    return found
  }
}

/** Changes a revision's number, which makes an earlier revision the latest after a rollback. */
export async function renumberRevision(
  kit: ControllerKit,
  ownerKey: string,
  informer: Informer<ControllerRevision>,
  found: ControllerRevision,
  revision: number,
): Promise<ControllerRevision> {
  if (found.revision === revision) return found
  const updated = await kit.client.update(controllerRevisions, { ...found, revision })
  kit.writes.wrote(ownerKey, informer, updated)
  return updated
}
