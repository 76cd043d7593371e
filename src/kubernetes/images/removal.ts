/** Decides what `remove()` and `prune()` leave in the shared catalog and in a cluster's own. */
import { CodedError } from '../../base/errors.js'
import { type Catalog, findImage, hasImage, type ImageName, type ImageRecord, isTag, notInStore, withoutNames } from './catalog.js'
import type { ImageRemoval } from './types.js'

export interface Kept {
  readonly shared: Catalog
  /** Empty if the store was not opened for a cluster. */
  readonly own: Catalog
}

export interface Holdings extends Kept {
  /** What the caller sees of the two catalogs. */
  readonly view: Catalog
  readonly otherClusters: Catalog
  /** Whether a container or a running pull uses the image. */
  isPinned(record: ImageRecord): boolean
}

/** A cluster's own name goes without a change to the shared catalog. Throws 'ImageNotFound' or 'ImageInUse'. */
export function afterRemoving({ view, shared, own, isPinned }: Holdings, reference: string): Kept {
  const { record, name } = findImage(view, reference) ?? {}
  if (record === undefined) throw notInStore()
  const isOwnName = name !== undefined && !name.shared && hasImage(own, record)
  const keepsImage = (other: ImageName) => other !== name && (isTag(other) || other.unverified || name?.unverified)
  if (name && record.names.some(keepsImage))
    return { own: withoutNames(own, [name]), shared: isOwnName ? shared : withoutNames(shared, [name]) }
  if (isPinned(record)) throw new CodedError('ImageInUse', 'a container or a running pull is using it')
  const withoutImage = (catalog: Catalog): Catalog => catalog.filter(({ id }) => id !== record.id)
  return { own: withoutImage(own), shared: isOwnName ? shared : withoutImage(shared) }
}

/** A shared image that another cluster has used keeps its names. */
export function afterPruning({ view, shared, own, otherClusters, isPinned }: Holdings, isWanted: (record: ImageRecord) => boolean): Kept {
  const stays = (record: ImageRecord): boolean => isPinned(record) || isWanted(record)
  const staying = view.filter(stays)
  return {
    own: own.filter((record) => hasImage(staying, record)),
    shared: shared.filter((record) => stays(record) || hasImage(otherClusters, record)),
  }
}

export function removedBetween(before: Kept, after: Kept): Pick<ImageRemoval, 'untagged' | 'deleted'> {
  const namesIn = (catalog: Catalog): string[] => catalog.flatMap(({ names }) => names.map(({ name }) => name))
  const idsIn = ({ own, shared }: Kept): string[] => [...own, ...shared].map(({ id }) => id)
  const untagged = [...missing(namesIn(before.own), namesIn(after.own)), ...missing(namesIn(before.shared), namesIn(after.shared))]
  return { untagged: [...new Set(untagged)], deleted: [...new Set(missing(idsIn(before), idsIn(after)))] }
}

function missing(before: readonly string[], after: readonly string[]): string[] {
  const kept = new Set(after)
  return before.filter((item) => !kept.has(item))
}
