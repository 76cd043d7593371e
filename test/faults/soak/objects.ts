/** Two HTTPS clients that watch several kinds and record their history, for the watch guarantees and the cluster invariants. */
import { setTimeout as pause } from 'node:timers/promises'
import { createSystemClock } from '../../../src/base/platform/system-clock.js'
import type { Check } from '../../../src/faults/report/extra-sections.js'
import type { ChaosEvent } from '../../../src/faults/result.js'
import type { WatchBatch } from '../../../src/faults/verdicts/history.js'
import { createMonitor, inOrder } from '../../../src/faults/verdicts/invariants/monitor.js'
import {
  checkObjectWatches,
  type ObjectChange,
  type ObjectVersion,
  type ObjectWatch,
  type ObjectWatchEvent,
} from '../../../src/faults/verdicts/invariants/object-watch.js'
import type { Observed } from '../../../src/faults/verdicts/invariants/observed.js'
import { describeViolation } from '../../../src/faults/verdicts/invariants/violation.js'
import type { KubeObject } from '../../../src/kubernetes/api/meta/object.js'
import { type Client, createClient } from '../../../src/kubernetes/client/client.js'
import { type ApiObject, type ResourceType, resourceType } from '../../../src/kubernetes/client/resources.js'
import { isExpired, reasonOf } from '../../../src/kubernetes/client/status-error.js'
import type { Transport } from '../../../src/kubernetes/client/transport.js'

const userAgent = 'soak-observer'

const watched: readonly ResourceType[] = [
  resourceType('v1', 'pods', 'Pod'),
  resourceType('v1', 'nodes', 'Node', false),
  resourceType('v1', 'configmaps', 'ConfigMap'),
  resourceType('v1', 'services', 'Service'),
  resourceType('apps/v1', 'deployments', 'Deployment'),
  resourceType('apps/v1', 'replicasets', 'ReplicaSet'),
  resourceType('coordination.k8s.io/v1', 'leases', 'Lease'),
]

type Seen = ApiObject & KubeObject

const versionOf = ({ metadata }: Seen): ObjectVersion => ({
  namespace: metadata.namespace ?? '',
  name: metadata.name,
  uid: metadata.uid ?? '',
  resourceVersion: metadata.resourceVersion ?? '',
})

/** Watches every listed resource through each transport. */
export function startWatchers(transports: readonly Transport[]) {
  const began = performance.now()
  const now = (): number => performance.now() - began
  const clock = createSystemClock()
  const over = new AbortController()
  const watches: ObjectWatch[] = []
  const observed: Observed[] = []
  const relists = { count: 0 }
  const follow = async (client: Client, name: string, resource: ResourceType, tell: boolean): Promise<void> => {
    const there = new Map<string, Seen>()
    let at = ''
    while (!over.signal.aborted) {
      try {
        if (at === '') {
          const list = await client.list<Seen>(resource as ResourceType<Seen>, { signal: over.signal })
          relists.count++
          const timeMs = now()
          const listed = new Map(list.items.map((item) => [`${item.metadata.namespace ?? ''}/${item.metadata.name}`, item]))
          if (tell) {
            for (const [id, object] of there)
              if (!listed.has(id))
                observed.push({
                  type: 'DELETED',
                  object: { ...object, metadata: { ...object.metadata, resourceVersion: list.resourceVersion } },
                  timeMs,
                })
            for (const [id, object] of listed)
              if (there.get(id)?.metadata.resourceVersion !== object.metadata.resourceVersion)
                observed.push({ type: there.has(id) ? 'MODIFIED' : 'ADDED', object, timeMs })
          }
          there.clear()
          for (const [id, object] of listed) there.set(id, object)
          at = list.resourceVersion
        }
        const batches: WatchBatch<ObjectWatchEvent>[] = []
        const items = [...there.values()].map(versionOf)
        watches.push({
          client: name,
          request: { resource: resource.resource, list: { resourceVersion: at, items } },
          opened: now(),
          batches,
        })
        const events = await client.watch<Seen>(resource as ResourceType<Seen>, {
          resourceVersion: at,
          allowWatchBookmarks: true,
          signal: over.signal,
        })
        for await (const { type, object } of events) {
          const timeMs = now()
          at = object.metadata.resourceVersion ?? at
          if (type === 'BOOKMARK') {
            batches.push({ instant: timeMs, revision: 0, events: [{ type, resourceVersion: at }] })
            continue
          }
          batches.push({ instant: timeMs, revision: 0, events: [{ type, ...versionOf(object) }] })
          const id = `${object.metadata.namespace ?? ''}/${object.metadata.name}`
          if (type === 'DELETED') there.delete(id)
          else there.set(id, object)
          if (tell) observed.push({ type, object, timeMs })
        }
      } catch (error) {
        if (over.signal.aborted) return
        if (isExpired(error) || reasonOf(error) === 'Gone') at = ''
        await pause(100)
      }
    }
  }
  const done = transports.flatMap((transport, i) => {
    const client = createClient({ transport, clock, userAgent })
    return watched.map((resource) => follow(client, `observer ${i + 1}`, resource, i === 0))
  })
  const ticking = setInterval(() => observed.push({ type: 'TIME', timeMs: now() }), 250)
  return {
    /** Records a plan's event, for the invariants whose time limits pause during faults. */
    told(event: ChaosEvent): void {
      const timeMs = now()
      if (event.type === 'injected') observed.push({ type: 'FAULT', id: event.id, phase: 'begin', timeMs })
      else if (event.type === 'healed') observed.push({ type: 'FAULT', id: event.id, phase: 'end', timeMs })
      else if (event.type === 'actor' && event.event === 'ended')
        observed.push({ type: 'FAULT', id: `down/${event.actor}`, phase: 'begin', timeMs })
      else if (event.type === 'actor' && event.event === 'running')
        observed.push({ type: 'FAULT', id: `down/${event.actor}`, phase: 'end', timeMs })
    },
    async stop(): Promise<Check[]> {
      clearInterval(ticking)
      over.abort()
      await Promise.all(done)
      // The soak's own clients write the same objects very often.
      const monitor = createMonitor({ bounds: { writesPerMinuteMax: 3_000 } })
      for (const event of inOrder(observed)) monitor.observe(event)
      monitor.finish()
      const broken = checkObjectWatches(watches, changesOf(watches))
      const count = watches.reduce((sum, { batches }) => sum + batches.length, 0)
      return [
        {
          name: 'Invariants of the cluster',
          scope: `${observed.filter(({ type }) => type !== 'TIME' && type !== 'FAULT').length} changes of objects`,
          found: monitor.violations.map(describeViolation),
        },
        {
          name: 'What watches promise',
          scope: `${count} events of ${watches.length} watches, ${relists.count} lists`,
          found: broken.map(describeViolation),
        },
      ]
    },
  }
}

/** Returns the union of all watches' events, by resource and in order. */
function changesOf(watches: readonly ObjectWatch[]): Map<string, ObjectChange[]> {
  const all = new Map<string, Map<string, ObjectChange>>()
  for (const { request, batches } of watches) {
    const known = all.get(request.resource) ?? new Map<string, ObjectChange>()
    all.set(request.resource, known)
    for (const event of batches.flatMap(({ events }) => events))
      if (event.type !== 'BOOKMARK') known.set(`${event.namespace}/${event.name} ${event.resourceVersion}`, event)
  }
  return new Map(
    [...all].map(([resource, changes]) => [
      resource,
      [...changes.values()].sort((a, b) => Number(a.resourceVersion) - Number(b.resourceVersion)),
    ]),
  )
}
