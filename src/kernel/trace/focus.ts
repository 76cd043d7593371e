/** Chooses what a reader sees first: the first violation or fault, and the actors involved in it. */

import { isMessage, isOutside, type TraceFile, type TraceRecord, userRole } from './event.js'
import { isHealthPath } from './object-key.js'
import { raftMessages } from './raft-roles.js'
import { topicOf } from './topic.js'

const lanesMax = 6
/** In a live trace, clients that only read are added up to this many lanes. */
const liveLanesMax = 8
/** Up to this many of a user's actors, or of a live trace's writers, are all shown. */
const systemLanesMax = 16
/** How many messages on each side of an incident decide which actors are involved. */
const nearbyMessages = 60

export function isIncident({ kind }: TraceRecord): boolean {
  return kind === 'fault' || kind === 'crashed' || kind === 'violation'
}

/** The index of the first violation, or else of the first fault or crash. -1 if there is none. */
function firstIncident(records: readonly TraceRecord[]): number {
  const violation = records.findIndex(({ kind }) => kind === 'violation')
  return violation >= 0 ? violation : records.findIndex(isIncident)
}

const isOfUserActor = ({ kind, detail, value }: TraceRecord): boolean => value !== undefined || (kind === 'started' && detail === userRole)

/** Whether the trace is of a user's own actors, and not of a cluster. */
export function isUserSystem(records: readonly TraceRecord[]): boolean {
  return records.some(isOfUserActor)
}

/** The cluster's polls of store replicas and idle controllers, watch bookmarks, and /healthz, /livez and /readyz unless they fail. */
function isHealthCheck({ actor, peer = '', type, method, detail = '', value }: TraceRecord): boolean {
  if (value !== undefined) return false
  if (method === 'status') return /^(apiserver\S*|cluster) store-\d+$/.test([actor, peer].sort().join(' '))
  if (method === 'idle') return actor === 'activator' || peer === 'activator'
  if (type === 'item') return detail === 'BOOKMARK'
  return method === 'request' && isHealthPath(detail.replace(/^(GET|HEAD|200) /, ''))
}

/** Raft heartbeats, messages named `heartbeat`, health checks, and Lease traffic other than the writes that may change a lock's holder. */
export function isHeartbeat(record: TraceRecord): boolean {
  const { method, type, objects = [], detail = '' } = record
  if (type === 'failure') return false
  if (method === 'heartbeat' || isHealthCheck(record)) return true
  const batch = raftMessages(record)
  if (batch.length > 0) return batch.every((message) => /^(heartbeat|quiesce|wake)/.test(message.type))
  const prefix = /^(POST|PUT|PATCH|DELETE) /.test(detail) ? 'leases/kube-node-lease/' : 'leases/'
  return objects.length > 0 && objects.every((key) => key.startsWith(prefix))
}

export const isRaft = (record: TraceRecord): boolean => raftMessages(record).length > 0

/** A request that changes a Kubernetes object. */
function isWrite(record: TraceRecord): boolean {
  const { kind, type, detail = '' } = record
  return kind === 'sent' && type === 'call' && /^(POST|PUT|PATCH|DELETE) (?!\S*reviews(\?|$))/.test(detail) && !isHeartbeat(record)
}

/** The event at which a trace opens: its incident, or in a live trace the first write, preferably of an outside client. -1 for none. */
export function openingEvent({ header, records }: TraceFile): number {
  const incident = firstIncident(records)
  if (incident >= 0 || header.source !== 'cluster') return incident
  const outside = records.findIndex((record) => isOutside(record) && isWrite(record))
  return outside >= 0 ? outside : records.findIndex(isWrite)
}

/** A live trace is about Kubernetes, unless its incident hit a store replica. */
export function opensWithRaftFolded({ header, records }: TraceFile): boolean {
  const victim = records[firstIncident(records)]?.actor
  return header.source === 'cluster' && !records.some((record) => record.actor === victim && isRaft(record))
}

/** The clients and servers of the API: first those that write from `index` on, in order, then the other outside clients. */
function apiActors(records: readonly TraceRecord[], index: number): string[] {
  const writes = records.slice(Math.max(0, index)).filter(isWrite)
  const calls = writes.length > 0 ? [] : records.filter(({ type, method }) => type === 'call' && method === 'request')
  const endsOf = (messages: readonly TraceRecord[]) => new Set(messages.flatMap(({ actor, peer = actor }) => [actor, peer]))
  const lanes = Math.max(liveLanesMax, Math.min(systemLanesMax, endsOf(writes).size))
  return [...endsOf([...writes, ...records.filter(isOutside), ...calls])].slice(0, lanes)
}

/** What the reader has chosen to see. By default, everything. */
export interface Visibility {
  readonly actors?: readonly string[] | undefined
  readonly hiddenTypes?: readonly string[]
  readonly foldsHeartbeats?: boolean
}

export function isVisible(record: TraceRecord, { actors, hiddenTypes, foldsHeartbeats }: Visibility): boolean {
  if (record.kind === 'state' || hiddenTypes?.includes(topicOf(record)) || (foldsHeartbeats && isHeartbeat(record))) return false
  return !actors || isIncident(record) || (actors.includes(record.actor) && actors.includes(record.peer ?? record.actor))
}

function messagesNear(records: readonly TraceRecord[], index: number, matches: (record: TraceRecord) => boolean): TraceRecord[] {
  // Streams do not count: every controller watches the API server.
  const counts = (record: TraceRecord) => (record.type === 'call' || record.type === 'cast') && matches(record) && !isHeartbeat(record)
  const before = records.slice(0, index).filter(counts).slice(-nearbyMessages)
  return records[index]?.kind === 'violation' ? before : [...before, ...records.slice(index).filter(counts).slice(0, nearbyMessages)]
}

function busiestFirst(messages: readonly TraceRecord[]): string[] {
  const counts = new Map<string, number>()
  for (const { actor, peer = actor } of messages) for (const name of [actor, peer]) counts.set(name, (counts.get(name) ?? 0) + 1)
  return [...counts].sort((a, b) => b[1] - a[1]).map(([name]) => name)
}

/** The actors to show for the incident at `index`. With -1, the busiest actors of the run. */
export function involvedActors({ header, records }: TraceFile, index: number): readonly string[] {
  if (header.actors) return header.actors
  const all = busiestFirst(records.filter(isMessage))
  const incident = records[index]
  if (isUserSystem(records)) {
    const everyone = new Set([...records.filter(isOfUserActor).map(({ actor }) => actor), ...all])
    if (everyone.size <= systemLanesMax) return [...everyone]
    const words = new Set(incident?.detail?.match(/[\w-]+/g))
    const recent = records
      .slice(0, incident ? index + 1 : undefined)
      .filter(isMessage)
      .reverse()
    const named = [...everyone].filter((name) => name === incident?.actor || words.has(name))
    return [...new Set([...named, ...recent.flatMap(({ actor, peer = actor }) => [actor, peer]), ...everyone])].slice(0, systemLanesMax)
  }
  const ofApi = header.source === 'cluster' && !(incident && isIncident(incident)) ? apiActors(records, index) : []
  if (ofApi.length > 0) return ofApi
  if (!incident) return all.slice(0, lanesMax)
  const victim = incident.kind === 'violation' ? [] : [incident.actor]
  if (all.length <= lanesMax) return [...new Set([...victim, ...all])]
  const words = new Set(incident.detail?.match(/[\w-]+/g))
  const isNamed = (key: string) => words.has(key.slice(key.lastIndexOf('/') + 1))
  const near = (matches: (record: TraceRecord) => boolean) => busiestFirst(messagesNear(records, index, matches))
  const involved = new Set([
    ...victim,
    ...all.filter((name) => name === incident.actor || words.has(name)),
    ...(incident.kind === 'violation' ? near(({ objects = [] }) => objects.some(isNamed)) : []),
    ...near(({ actor }) => actor === incident.actor),
  ])
  return [...(involved.size > 1 ? involved : new Set([...involved, ...near(() => true)]))].slice(0, lanesMax)
}
