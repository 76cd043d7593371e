/** Table rows for Nodes, Namespaces, Events and other small kinds (pkg/printers/internalversion/printers.go). */
import { getOwn } from '../../../base/records.js'
import { Quantity } from '../meta/quantity.js'
import type { APIService } from '../types/apiregistration-v1.js'
import type { StorageVersion } from '../types/apiserverinternal-v1alpha1.js'
import type { Lease } from '../types/coordination-v1.js'
import type { LeaseCandidate } from '../types/coordination-v1beta1.js'
import type { ComponentStatus, ConfigMap, Event, Namespace, Node, ResourceQuota, Secret } from '../types/core-v1.js'
import type { Event as EventsV1Event } from '../types/events-v1.js'
import type { StorageVersionMigration } from '../types/storagemigration-v1beta1.js'
import { ageOf, createdAgo, listCell } from './cells.js'

/** NAME STATUS ROLES AGE VERSION INTERNAL-IP EXTERNAL-IP OS-IMAGE KERNEL-VERSION CONTAINER-RUNTIME. */
export function nodeRow(object: Node, now: number): unknown[] {
  const { metadata, status } = object
  const info = status?.nodeInfo
  const address = (type: string): string => status?.addresses?.find((item) => item.type === type)?.address ?? '<none>'
  return [
    metadata.name,
    nodeStatus(object),
    nodeRoles(metadata.labels ?? {}),
    createdAgo(object, now),
    info?.kubeletVersion ?? '',
    address('InternalIP'),
    address('ExternalIP'),
    info?.osImage || '<unknown>',
    `${info?.kernelVersion || '<unknown>'}${info?.architecture ? ` (${info.architecture})` : ''}`,
    info?.containerRuntimeVersion || '<unknown>',
  ]
}

function nodeStatus({ spec, status }: Node): string {
  const ready = status?.conditions?.findLast(({ type }) => type === 'Ready')
  const readiness = ready === undefined ? 'Unknown' : ready.status === 'True' ? 'Ready' : 'NotReady'
  return spec?.unschedulable ? `${readiness},SchedulingDisabled` : readiness
}

const rolePrefix = 'node-role.kubernetes.io/'

function nodeRoles(labels: Readonly<Record<string, string>>): string {
  const roles = Object.entries(labels).flatMap(([key, value]) => {
    if (key.startsWith(rolePrefix)) return key.slice(rolePrefix.length)
    return key === 'kubernetes.io/role' ? value : ''
  })
  return [...new Set(roles.filter((role) => role !== ''))].sort().join(',') || '<none>'
}

export function namespaceRow(object: Namespace, now: number): unknown[] {
  const { metadata, status } = object
  return [metadata.name, status?.phase ?? '', createdAgo(object, now)]
}

export function secretRow(object: Secret, now: number): unknown[] {
  const { metadata, type, data } = object
  return [metadata.name, type ?? '', Object.keys(data ?? {}).length, createdAgo(object, now)]
}

export function configMapRow(object: ConfigMap, now: number): unknown[] {
  const { metadata, data, binaryData } = object
  return [metadata.name, Object.keys(data ?? {}).length + Object.keys(binaryData ?? {}).length, createdAgo(object, now)]
}

export function leaseRow(object: Lease, now: number): unknown[] {
  const { metadata, spec } = object
  return [metadata.name, spec?.holderIdentity ?? '', createdAgo(object, now)]
}

/** NAME LEASENAME BINARYVERSION EMULATIONVERSION AGE. */
export function leaseCandidateRow(object: LeaseCandidate, now: number): unknown[] {
  const { metadata, spec } = object
  return [metadata.name, spec.leaseName, spec.binaryVersion, spec.emulationVersion ?? '', createdAgo(object, now)]
}

/** NAME COMMONENCODINGVERSION STORAGEVERSIONS AGE. */
export function storageVersionRow(object: StorageVersion, now: number): unknown[] {
  const { metadata, status } = object
  const servers = (status?.storageVersions ?? []).map(({ apiServerID, encodingVersion }) => `${apiServerID}=${encodingVersion}`)
  return [metadata.name, status?.commonEncodingVersion ?? '<unset>', listCell(servers, '<unset>'), createdAgo(object, now)]
}

export function componentStatusRow({ metadata, conditions }: ComponentStatus): unknown[] {
  const healthy = conditions?.find(({ type }) => type === 'Healthy')
  const status = healthy === undefined ? 'Unknown' : healthy.status === 'True' ? 'Healthy' : 'Unhealthy'
  return [metadata.name, status, healthy?.message ?? '', healthy?.error ?? '']
}

/** NAME REQUEST LIMIT AGE. Entries look like `pods: 1/10`. The `limits.*` resources go under LIMIT, and all others under REQUEST. */
export function resourceQuotaRow(object: ResourceQuota, now: number): unknown[] {
  const { metadata, status } = object
  const text = (amount: string | undefined): string => (Quantity.tryParse(amount) ?? Quantity.zero).toString()
  const cells = { requests: [] as string[], limits: [] as string[] }
  for (const [name, hard] of Object.entries(status?.hard ?? {}).sort(([a], [b]) => (a < b ? -1 : 1)))
    cells[name.startsWith('limits.') ? 'limits' : 'requests'].push(`${name}: ${text(getOwn(status?.used, name))}/${text(hard)}`)
  return [metadata.name, cells.requests.join(', '), cells.limits.join(', '), createdAgo(object, now)]
}

/** LAST-SEEN TYPE REASON OBJECT SUBOBJECT SOURCE MESSAGE FIRST-SEEN COUNT NAME. */
export function eventRow(object: Event, now: number): unknown[] {
  const { metadata, type, reason, involvedObject, message, source, reportingComponent, reportingInstance, ...times } = object
  return [
    lastSeen(times, now),
    type ?? '',
    reason ?? '',
    involvedText(involvedObject),
    involvedObject.fieldPath ?? '',
    [source?.component || reportingComponent, source?.host || reportingInstance].filter((part) => part).join(', '),
    (message ?? '').trim(),
    firstSeen(times, now),
    countOf(times),
    metadata.name,
  ]
}

/** The same row as eventRow(), for an events.k8s.io/v1 Event. */
export function eventsV1Row(event: EventsV1Event, now: number): unknown[] {
  const renamed = {
    ...event,
    involvedObject: event.regarding ?? {},
    message: event.note,
    source: event.deprecatedSource,
    firstTimestamp: event.deprecatedFirstTimestamp,
    lastTimestamp: event.deprecatedLastTimestamp,
    count: event.deprecatedCount,
    reportingComponent: event.reportingController,
  }
  return eventRow(renamed, now)
}

type Times = Pick<Event, 'firstTimestamp' | 'lastTimestamp' | 'eventTime' | 'series' | 'count'>

function firstSeen({ firstTimestamp, eventTime }: Times, now: number): string {
  return ageOf(firstTimestamp ?? eventTime, now)
}

function lastSeen(times: Times, now: number): string {
  if (times.series) return ageOf(times.series.lastObservedTime, now)
  return times.lastTimestamp ? ageOf(times.lastTimestamp, now) : firstSeen(times, now)
}

function countOf({ series, count }: Times): number {
  return series ? (series.count ?? 0) : count || 1
}

function involvedText({ kind = '', name }: Event['involvedObject']): string {
  return name ? `${kind.toLowerCase()}/${name}` : kind.toLowerCase()
}

/** NAME RESOURCE STATUS. */
export function storageVersionMigrationRow({ metadata, spec, status }: StorageVersionMigration): unknown[] {
  const { group = '', resource = '' } = spec?.resource ?? {}
  const states = ['Running', 'Failed', 'Succeeded']
  const state = status?.conditions?.findLast((condition) => condition.status === 'True' && states.includes(condition.type))
  return [metadata.name, group ? `${resource}.${group}` : resource, state?.type ?? 'Unknown']
}

/** NAME SERVICE AVAILABLE AGE (kube-aggregator's pkg/registry/apiservice/etcd). */
export function apiServiceRow(object: APIService, now: number): unknown[] {
  const { metadata, spec, status } = object
  const { service } = spec ?? {}
  const available = status?.conditions?.find(({ type }) => type === 'Available')
  const reason = available && available.status !== 'True' ? ` (${available.reason ?? ''})` : ''
  return [
    metadata.name,
    service ? `${service.namespace}/${service.name}` : 'Local',
    `${available?.status ?? 'Unknown'}${reason}`,
    createdAgo(object, now),
  ]
}
