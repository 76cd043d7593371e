/**
 * Warns at a start if the stored objects are from the future. That happens when the machine's clock is behind that of the last run, and
 * when the data is from a release that did not record clock.advance(). The start does not advance the clock by itself: an advance cannot
 * be undone, and the timestamps may be the result of a wrong clock.
 */
import { parseTime } from '../../../kubernetes/api/meta/time.js'
import { replicaNames } from '../topology/topology.js'
import { decode, prefixes, type Snapshot } from './keyspace.js'
import type { ClusterParts } from './parts.js'
import { createStoreReader } from './store-reader.js'

const minuteMs = 60_000
/** Smaller differences are ignored. They are common between machines, and delay a CronJob by at most one run. */
const toleranceMs = minuteMs
/** How many versions of a node's Lease to read back to reach the previous run's last renewal. This run has added only a few. */
const renewalsMax = 20
/** The JSON text that precedes each timestamp of interest. */
const stampPrefixes = ['creationTimestamp', 'time', 'lastScheduleTime'].map((field) => Buffer.from(`"${field}":"`))

interface Stamp {
  readonly object: string
  readonly at: number
}

export async function warnOfFutureObjects(cluster: ClusterParts, snapshot: Snapshot): Promise<void> {
  const now = cluster.context.clock.now() + cluster.time.offsetMs
  const found = [...objectsAfter(snapshot, now + toleranceMs), ...(await renewalAfter(cluster, snapshot, now + toleranceMs))]
  if (found.length === 0) return
  const { object, at } = found.reduce((latest, one) => (one.at > latest.at ? one : latest))
  cluster.context.log.warn(
    `The cluster's clock has gone back: it is ${new Date(now).toISOString()}, but ${object} was written at ${new Date(at).toISOString()}. ` +
      'CronJobs and deadlines wait until that time comes again. Correct the clock of this machine, or catch up with ' +
      `"troupe clock advance ${Math.ceil((at - now) / minuteMs)}m" or cluster.clock.advance()`,
  )
}

/** Yields the objects with a timestamp after `limit`. Only timestamps that the cluster sets count, as a user's fields may name any time. */
function* objectsAfter(snapshot: Snapshot, limit: number): Iterable<Stamp> {
  const limitText = new Date(limit).toISOString()
  for (const item of snapshot.values()) {
    const object = mayHaveStampAfter(item.value, limitText) ? decodeIfValid(item) : undefined
    if (!object) continue
    const { kind, metadata, status } = object
    const times = [metadata.creationTimestamp, ...(metadata.managedFields ?? []).map(({ time }) => time)]
    if (kind === 'CronJob') times.push(status?.lastScheduleTime)
    const at = Math.max(...times.map((time) => parseTime(time ?? '') ?? 0))
    if (at > limit) yield { object: `${kind} ${[metadata.namespace, metadata.name].filter(Boolean).join('/')}`, at }
  }
}

/** A quick prefilter that searches the raw bytes, because decoding every object of a full store would take seconds. */
function mayHaveStampAfter(value: Uint8Array, limitText: string): boolean {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.length)
  for (const prefix of stampPrefixes)
    for (let at = bytes.indexOf(prefix); at >= 0; at = bytes.indexOf(prefix, at + 1)) {
      const start = at + prefix.length
      if (bytes.toString('latin1', start, start + limitText.length) > limitText) return true
    }
  return false
}

/** Returns undefined for a damaged value, which must not fail the start. */
function decodeIfValid(item: Parameters<typeof decode>[0]): ReturnType<typeof decode> {
  try {
    return decode(item)
  } catch {
    return undefined
  }
}

/**
 * Finds a renewal of a node's Lease after `limit`. In an idle cluster, only these heartbeats show the last run's time. This start has
 * overwritten them, so they are read from the store's history.
 */
async function renewalAfter({ context, settings }: ClusterParts, snapshot: Snapshot, limit: number): Promise<Stamp[]> {
  const store = createStoreReader(context, replicaNames(settings.replicas))
  let item = [...snapshot.values()].find(({ key }) => key.startsWith(prefixes.nodeLeases))
  for (let renewals = 0; item && renewals < renewalsMax; renewals++) {
    const lease = decodeIfValid(item)
    const at = parseTime(lease?.spec?.renewTime ?? '') ?? 0
    if (at > limit) return [{ object: `Lease kube-node-lease/${lease?.metadata.name}`, at }]
    // The history may have been compacted.
    const earlier = await store.range({ key: item.key, revision: item.modRevision - 1 }, { timeoutMs: 0 }).catch(() => undefined)
    item = earlier?.items[0]
  }
  return []
}
