/** Remembers which chaos objects were healed by hand. The record is kept outside the API, which a fault may have made unreachable. */

import { meshGroup, planGroup } from '../../kubernetes/api/chaos-rights.js'
import type { ApiObject } from '../../kubernetes/client/resources.js'
import type { StoreReader } from '../live-checks.js'
import { registryEvents } from '../verdicts/invariants/registry-events.js'
import { isPaused } from './experiment.js'

export interface HealedRecord {
  has(id: string): boolean
  /** Takes effect at once, and resolves when the ids are on disk. */
  add(ids: readonly string[]): Promise<void>
}

/** A changed spec has a new id, so it runs again. */
export const healedId = ({ metadata }: Pick<ApiObject, 'metadata'>): string => `${metadata.uid}/${metadata.generation ?? 0}`

/** Includes the objects that the controller has not seen yet. */
export async function storedChaosIds(store: StoreReader): Promise<string[]> {
  const prefixes = [`/registry/${meshGroup}`, `/registry/${planGroup}/chaosplans`]
  const ranges = await Promise.all(
    prefixes.map((prefix) => store.range({ key: `${prefix}/`, end: `${prefix}0`, serializable: true }, { timeoutMs: 3_000 })),
  )
  return ranges
    .flatMap(({ revision, items }) => registryEvents({ revision, events: items.map((item) => ({ type: 'put', item })) }, 0))
    .flatMap(({ object }) => (isPaused(object as ApiObject) ? [] : [healedId(object as ApiObject)]))
}
