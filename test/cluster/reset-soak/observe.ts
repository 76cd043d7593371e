/** What a test can see of a cluster, without the parts that are random or depend on a race between actors. */
import { listEverything } from './compare.js'

const randomText = [
  [/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, 'UID'],
  [/\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'TIME'],
  [/\b\d+(\.\d+){3}\b/g, 'IP'],
  [/-[bcdfghjklmnpqrstvwxz2456789]{5}(?![a-z0-9])/g, '-GENERATED'],
]
const withoutRandomText = (text) => randomText.reduce((result, [pattern, name]) => result.replace(pattern, name), text)
const sorted = (items, keyOf = JSON.stringify) => items.toSorted((a, b) => keyOf(a).localeCompare(keyOf(b)))

function normalizeField(key, value) {
  if (key === 'resourceVersion' || key === 'containerID') return undefined
  // These lists are in the order of the writes.
  if (key === 'managedFields') return sorted(value, ({ manager, subresource }) => `${manager}/${subresource}`)
  if (key === 'conditions' && Array.isArray(value)) return sorted(value, ({ type }) => type)
  return value
}

/** Objects with generated names share a key, so each key has a list. */
function objectsOf(listing) {
  const found = {}
  for (const [key, original] of listing) {
    if (original.kind === 'Event') continue
    const object = JSON.parse(withoutRandomText(JSON.stringify(original, normalizeField)))
    // One write can cover the changes of several pods.
    if (object.kind === 'EndpointSlice') delete object.metadata.generation
    // A kubelet reports its images with its next heartbeat.
    if (object.kind === 'Node') {
      delete object.status.images
      delete object.metadata.managedFields
    }
    const name = withoutRandomText(key)
    found[name] = sorted([...(found[name] ?? []), object])
  }
  return found
}

/** Each retry repeats these, and the number of retries depends on timing. */
const retried = ['FailedCreate', 'FailedScheduling', 'BackOff']
/** Which of these a claim gets depends on whether the binder sees it before its pod, or before the scheduler does. */
const raced = ['WaitForFirstConsumer', 'WaitForPodScheduled']

function eventsOf(listing) {
  const counts = {}
  for (const [key, { involvedObject, reason, message, count, series }] of listing) {
    if (!key.startsWith('v1 Event ') || raced.includes(reason)) continue
    const isRetried = retried.includes(reason)
    const text = isRetried ? message.replace('(combined from similar events): ', '') : message
    const name = withoutRandomText(`${involvedObject.kind} ${involvedObject.name} ${reason}: ${text}`)
    counts[name] = isRetried ? 'at least once' : (counts[name] ?? 0) + (series?.count ?? count ?? 1)
  }
  return counts
}

export async function observe(cluster) {
  const listing = await listEverything(cluster)
  return { objects: objectsOf(listing), events: eventsOf(listing) }
}
