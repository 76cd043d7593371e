/** Recognises the requests that the operator's libraries make for themselves, whatever the workload does. */

import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { isLeaderLock } from '../fields.js'
import { concerns, type StoredEvent } from '../observer.js'
import { type Exchange, eventsOf, type Recording, survivorsOf } from '../recording.js'
import type { ClientRequest } from '../requests.js'
import { createEditReader } from './edits.js'
import type { Learned } from './fault.js'

/** An informer repeats its list and watch until they succeed, and returns no error to the code that reads its cache. */
export function isOfInformer(request: ClientRequest, { requests }: Recording): boolean {
  if (request.verb !== 'list') return request.isInformerWatch
  return request.allowsStale && requests.some((other) => other.request.isInformerWatch && other.request.collection === request.collection)
}

/** The requests of the first run for leader locks, heartbeats, and metrics Services with their monitors. */
export function housekeepingOf(learned: Learned): Set<ClientRequest> {
  const [run] = learned.runs
  const objects = housekeepingObjects(learned)
  const written = new Map(run.writes.map(({ request, event }) => [request, event.key]))
  function isHousekeeping({ request, change }: Exchange): boolean {
    if (written.has(request)) return objects.some(({ key }) => key === written.get(request))
    // A create has no name, and that of a lock is not recorded as a write.
    return (request.name !== '' || (request.verb === 'create' && change === 0)) && objects.some((event) => concerns(request, event))
  }
  return new Set(run.requests.filter(isHousekeeping).map(({ request }) => request))
}

/** Other objects of the start, such as a webhook's certificate, keep their points: a fault can leave those half made. */
function housekeepingObjects(learned: Learned): StoredEvent[] {
  const [run] = learned.runs
  const editsOf = createEditReader(learned)
  const found = new Map(run.events.filter(({ object }) => isLeaderLock(object)).map((event) => [event.object.metadata.uid, event]))
  const atStart = eventsOf(run, 0)
  const added = new Set(atStart.filter(({ type }) => type === 'ADDED').map(({ key }) => key))
  for (const event of survivorsOf(atStart).filter(({ key }) => added.has(key))) {
    const { object } = event
    const later = run.events.slice(atStart.length).filter(({ key }) => key === event.key)
    if (later.some((one) => editsOf(one).length > 0)) continue
    const owners = object.metadata.ownerReferences ?? []
    const isOperators = owners.every(({ kind }) => ['Pod', 'ReplicaSet', 'Deployment'].includes(kind))
    const isMonitor = owners.some(({ kind, uid }) => kind === 'Service' && found.has(uid))
    // A Secret whose random values are replaced is being rotated.
    const isHeartbeat = later.length > 1 && object.kind !== 'Secret'
    if (isMonitor || (isOperators && (isHeartbeat || isLockForLife(object) || isForMetrics(object)))) found.set(object.metadata.uid, event)
  }
  return [...found.values()]
}

/** It has no content. It only exists, until its holder's pod is deleted. */
const isLockForLife = (object: KubeObject): boolean => object.kind === 'ConfigMap' && !object['data'] && !object['binaryData']

function isForMetrics(object: KubeObject): boolean {
  if (object.kind !== 'Service') return false
  const ports: { readonly name?: string }[] = (object as Unstructured).spec?.ports ?? []
  return object.metadata.name.includes('metrics') || (ports.length > 0 && ports.every(({ name }) => name?.includes('metrics')))
}
