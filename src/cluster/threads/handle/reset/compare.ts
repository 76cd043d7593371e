/** Compares the store after a reset with the checkpoint. docs/guides/embed.md lists what may differ, and must agree with this file. */

import { semanticallyEqual } from '../../../../kubernetes/api/meta/equality.js'
import { withoutHeartbeat } from '../../../../kubernetes/api/meta/heartbeats.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { isPodTerminal } from '../../../../kubernetes/api/pods/phase.js'
import { changedFields } from '../../../../kubernetes/why/changes.js'
import { decode, isSameValue, prefixes, type Snapshot } from '../keyspace.js'
import type { Unstructured } from '../kinds.js'
import { liveKeys } from './live-keys.js'
import { isSteady } from './restore-plan.js'
import { unfinishedWork } from './unfinished-work.js'

/** An object that a reset could not bring back to its checkpoint. */
export interface ResetDifference {
  /** Such as 'Job default/migrate'. For an encrypted object, its key in the store. */
  readonly object: string
  /** What has happened to it since the checkpoint. */
  readonly change: 'created' | 'changed' | 'deleted'
  /** The fields that differ in a changed object. */
  readonly fields: readonly string[]
  /** The actors that wrote it. For a write that bypassed this host's API servers, its latest field manager, if any. */
  readonly writers: readonly string[]
}

/** The two versions of one key. Either is undefined if it is absent or encrypted. */
export interface Changed {
  readonly key: string
  readonly change: ResetDifference['change']
  readonly before: Unstructured | undefined
  readonly after: Unstructured | undefined
}

/** These statuses report on something outside the store. */
const measuredPrefixes = [prefixes.nodes, prefixes.autoscalers, prefixes.apiServices]

export const isEndpointsKey = (key: string): boolean => key.startsWith(prefixes.endpoints) || key.startsWith(prefixes.endpointSlices)

/** Returns the differences that a reset must not leave. */
export function compare(saved: Snapshot, current: Snapshot): Changed[] {
  const isLive = liveKeys(saved, current)
  const all = [...new Set([...saved.keys(), ...current.keys()])].flatMap((key): Changed[] => {
    const before = saved.get(key)
    const after = current.get(key)
    if ((before && after && isSameValue(before.value, after.value)) || isLive(key)) return []
    return [{ key, change: before ? (after ? 'changed' : 'deleted') : 'created', before: decode(before), after: decode(after) }]
  })
  const namespaceOf = ({ before, after }: Changed): string | undefined => (before ?? after)?.metadata.namespace
  const withChangedPods = new Set(all.filter(({ key }) => key.startsWith(prefixes.pods)).map(namespaceOf))
  const left = all.filter((one) => !(isEndpointsKey(one.key) && withChangedPods.has(namespaceOf(one))) && !isAllowed(one))
  if (left.length === 0) return left
  const isUnfinished = unfinishedWork(saved, current)
  return left.filter(({ before, after }) => !isUnfinished(before ?? after))
}

function isAllowed({ key, change, before, after }: Changed): boolean {
  // Events expire.
  if (key.startsWith(prefixes.events)) return change === 'deleted'
  return before !== undefined && after !== undefined && semanticallyEqual(...comparedParts(key, before, after))
}

/** The two versions of an object, without the fields that may differ. */
function comparedParts(key: string, before: Unstructured, after: Unstructured): [object, object] {
  const ignoresStatus = key.startsWith(prefixes.pods)
    ? !(isSteady(before) && isPodTerminal(after))
    : measuredPrefixes.some((prefix) => key.startsWith(prefix))
  const compared = (object: Unstructured): object => withoutHeartbeat((ignoresStatus ? { ...object, status: {} } : object) as KubeObject)
  return [compared(before), compared(after)]
}

/** `writers` is empty if no API server of this host knows them. */
export function differenceOf({ key, change, before, after }: Changed, writers: readonly string[]): ResetDifference {
  const object = after ?? before
  const latest = after?.metadata.managedFields?.toSorted((a, b) => (a.time ?? '').localeCompare(b.time ?? '')).at(-1)
  return {
    object: object ? `${object.kind} ${[object.metadata.namespace, object.metadata.name].filter(Boolean).join('/')}` : key,
    change,
    fields: before && after ? changedFields(...comparedParts(key, before, after)).changes.map(({ path }) => path) : [],
    writers: writers.length === 0 && latest?.manager ? [latest.manager] : writers,
  }
}
