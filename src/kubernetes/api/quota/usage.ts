/** Computes an object's ResourceQuota usage, and whether it matches a quota's scopes (pkg/quota/v1/evaluator/core). */

import type { ApiObject } from '../meta/object.js'
import { Quantity } from '../meta/quantity.js'
import { needsNodePorts } from '../meta/service-ports.js'
import { isTerminalPhase } from '../pods/phase.js'
import type { PersistentVolumeClaim, Pod, PodSpec, ResourceQuota, ScopedResourceSelectorRequirement, Service } from '../types/core-v1.js'
import { classOfClaim } from '../volumes/matching.js'
import { deviceAmounts } from './device-amounts.js'
import { type Amounts, podAmounts } from './pod-amounts.js'

const one = Quantity.of(1)
/** Core resources that a quota can also count without the `count/` prefix. */
const bareCounts: ReadonlySet<string> = new Set([
  'pods',
  'services',
  'secrets',
  'configmaps',
  'replicationcontrollers',
  'resourcequotas',
  'persistentvolumeclaims',
])

/** An object's resource: its API group ('' for core) and plural. */
export interface CountedResource {
  readonly group: string
  readonly plural: string
}

/**
 * Returns the amounts that the object adds to a quota's status.used. With `now` (milliseconds since the epoch), a Pod that is past its
 * deletion grace period counts as terminated.
 */
export function quotaUsage({ group, plural }: CountedResource, object: ApiObject, now = 0): Amounts {
  if (plural === 'events' && (group === '' || group === 'events.k8s.io')) return new Map()
  const usage: Amounts = new Map([[`count/${plural}${group ? `.${group}` : ''}`, one]])
  if (group === 'resource.k8s.io' && plural === 'resourceclaims') return new Map([...usage, ...deviceAmounts(object)])
  if (group !== '') return usage
  if (plural === 'pods') return isTerminated(object, now) ? usage : podUsage(object, usage)
  if (bareCounts.has(plural)) usage.set(plural, one)
  if (plural === 'services') serviceUsage(object, usage)
  if (plural === 'persistentvolumeclaims') claimUsage(object, usage)
  return usage
}

/** Whether the Pod has finished or is stuck terminating, for example on a lost node. Such a Pod must not hold quota. */
function isTerminated({ metadata, status }: Pod, now: number): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds: grace = 0 } = metadata
  const isStuck = deletionTimestamp !== undefined && now > Date.parse(deletionTimestamp) + Number(grace) * 1000
  return isStuck || isTerminalPhase(status?.phase)
}

function podUsage({ spec, status }: Pod, usage: Amounts): Amounts {
  usage.set('pods', one)
  if (!spec) return usage
  for (const [name, amount] of podAmounts(spec, 'requests', status)) {
    if (isComputeName(name) || isExtendedName(name)) usage.set(`requests.${name}`, amount)
    if (isComputeName(name)) usage.set(name, amount)
  }
  for (const [name, amount] of podAmounts(spec, 'limits', status)) if (isComputeName(name)) usage.set(`limits.${name}`, amount)
  return usage
}

/** Whether a quota can limit the requests of this resource as those of an extended one. */
export function isExtendedName(name: string): boolean {
  return name.startsWith('deviceclass.resource.kubernetes.io/') || (name.includes('/') && !name.includes('kubernetes.io/'))
}

function isComputeName(name: string): boolean {
  return name === 'cpu' || name === 'memory' || name === 'ephemeral-storage' || name.startsWith('hugepages-')
}

function serviceUsage({ spec = {} }: Service, usage: Amounts): void {
  const { ports = [], type } = spec
  if (type === 'LoadBalancer') usage.set('services.loadbalancers', one)
  if (type !== 'LoadBalancer' && type !== 'NodePort') return
  usage.set('services.nodeports', Quantity.of(ports.filter(({ nodePort }) => nodePort || needsNodePorts(spec)).length))
}

/** Storage that an expansion has allocated stays charged when the request is lowered again. */
function claimUsage(claim: PersistentVolumeClaim, usage: Amounts): void {
  const prefix = classOfClaim(claim) && `${classOfClaim(claim)}.storageclass.storage.k8s.io/`
  if (prefix) usage.set(`${prefix}persistentvolumeclaims`, one)
  const request = claim.spec?.resources?.requests?.storage
  if (request === undefined) return
  const requested = Quantity.parse(request)
  const allocated = Quantity.parse(claim.status?.allocatedResources?.['storage'] ?? 0)
  const larger = allocated.cmp(requested) > 0 ? allocated : requested
  // A quota's status takes only whole bytes.
  const storage = Quantity.of(larger.value(), larger.format)
  usage.set('requests.storage', storage)
  if (prefix) usage.set(`${prefix}requests.storage`, storage)
}

/** Whether the object matches all of the quota's scopes. */
export function isInScopes({ spec }: ResourceQuota, { group, plural }: CountedResource, object: ApiObject): boolean {
  const scopes: ScopedResourceSelectorRequirement[] = [
    ...(spec?.scopes ?? []).map((scopeName) => ({ scopeName, operator: 'Exists' })),
    ...(spec?.scopeSelector?.matchExpressions ?? []),
  ]
  if (scopes.length === 0) return true
  if (group !== '' || (plural !== 'pods' && plural !== 'persistentvolumeclaims')) return false
  return scopes.every((scope) => (plural === 'pods' ? podIsInScope(object, scope) : claimIsInScope(object, scope)))
}

function podIsInScope({ spec }: Pod, { scopeName, operator, values }: ScopedResourceSelectorRequirement): boolean {
  switch (scopeName) {
    case 'Terminating':
      return spec?.activeDeadlineSeconds !== undefined && spec.activeDeadlineSeconds >= 0
    case 'NotTerminating':
      return spec?.activeDeadlineSeconds === undefined
    case 'BestEffort':
      return isBestEffort(spec)
    case 'NotBestEffort':
      return !isBestEffort(spec)
    case 'PriorityClass':
      return isSelected(spec?.priorityClassName, operator, values)
    case 'CrossNamespacePodAffinity':
      return usesOtherNamespaces(spec)
    default:
      return false
  }
}

function claimIsInScope(
  { spec, status }: PersistentVolumeClaim,
  { scopeName, operator, values }: ScopedResourceSelectorRequirement,
): boolean {
  if (scopeName !== 'VolumeAttributesClass') return false
  const classes = [
    spec?.volumeAttributesClassName,
    status?.currentVolumeAttributesClassName,
    status?.modifyVolumeStatus?.targetVolumeAttributesClassName,
  ].filter(Boolean)
  return (classes.length > 0 ? classes : [undefined]).some((name) => isSelected(name, operator, values))
}

function isSelected(value: string | undefined, operator: string, values: readonly string[] | undefined): boolean {
  switch (operator) {
    case 'Exists':
      return Boolean(value)
    case 'DoesNotExist':
      return !value
    case 'In':
      return value !== undefined && Boolean(values?.includes(value))
    case 'NotIn':
      return !values?.includes(value ?? '')
    default:
      return false
  }
}

function isBestEffort(spec: PodSpec | undefined): boolean {
  const all = [{ resources: spec?.resources }, ...(spec?.containers ?? []), ...(spec?.initContainers ?? [])]
  return !all.some(({ resources }) =>
    ['cpu', 'memory'].some((name) => resources?.requests?.[name] !== undefined || resources?.limits?.[name] !== undefined),
  )
}

function usesOtherNamespaces(spec: PodSpec | undefined): boolean {
  const { podAffinity, podAntiAffinity } = spec?.affinity ?? {}
  const terms = [podAffinity, podAntiAffinity].flatMap((affinity) => [
    ...(affinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(affinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ podAffinityTerm }) => podAffinityTerm),
  ])
  return terms.some(({ namespaces, namespaceSelector }) => Boolean(namespaces?.length) || namespaceSelector !== undefined)
}

/** A quota on cpu or memory requires it of every container, or else pod-level resources. Returns the missing ones as `name for: c1,c2`. */
export function missingForQuota({ spec }: Pod, hard: readonly string[]): string[] {
  if (Object.keys({ ...spec?.resources?.requests, ...spec?.resources?.limits }).length > 0) return []
  const containers = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])]
  const missing = new Map<string, string[]>()
  for (const name of [...hard].sort()) {
    const [, list = 'requests', resource = ''] = /^(?:(requests|limits)\.)?(cpu|memory)$/.exec(name) ?? []
    if (resource === '') continue
    const lacking = containers.filter(({ resources }) => resources?.[list as 'requests' | 'limits']?.[resource] === undefined)
    if (lacking.length > 0) missing.set(name, [...new Set(lacking.map((container) => container.name))].sort())
  }
  return [...missing].map(([name, names]) => `${name} for: ${names.join(',')}`)
}
