/**
 * A run with faults must end in the same state as the same run without faults (Sieve, OSDI 2022; Acto, SOSP 2023). Values that differ
 * between any two runs are masked: generated names, uids, times, versions, addresses, placement and restarts.
 *
 * Objects are compared as a multiset, keyed by kind, namespace and name. A generated name is replaced by the owner's name followed by `-*`.
 */

import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import type { Node } from '../../../../kubernetes/api/types/core-v1.js'
import type { IPAddress } from '../../../../kubernetes/api/types/networking-v1.js'
import { isCustom } from '../../custom-resources.js'
import { hasSystemLeases } from '../../requests.js'
import { SecretValues } from '../../secrets.js'
import { groupKindOf } from '../cluster-state.js'
import type { Invariant } from '../invariant.js'
import { maskGenerated, withoutGenerated } from './generated-values.js'
import { isSame } from './same.js'

/** What a scenario leaves out of the comparison, beyond the values that differ in every run. */
export interface EndStateMask {
  /** Kinds to ignore. */
  readonly kinds?: readonly string[]
  /** Field paths to ignore in every kind, such as `spec.nodeName`. `*` matches any one segment. */
  readonly paths?: readonly string[]
}

/** The fields that differ between any two runs. */
export const unstablePaths: readonly string[] = [
  'metadata.uid',
  'metadata.resourceVersion',
  'metadata.generation',
  'metadata.creationTimestamp',
  'metadata.managedFields',
  'metadata.name',
  'metadata.ownerReferences.*.uid',
  'metadata.ownerReferences.*.name',
  // A Job selects its pods by its uid.
  'metadata.labels.controller-uid',
  'metadata.labels.batch.kubernetes.io/controller-uid',
  'spec.selector.matchLabels.batch.kubernetes.io/controller-uid',
  'spec.template.metadata.labels.controller-uid',
  'spec.template.metadata.labels.batch.kubernetes.io/controller-uid',
  'metadata.annotations.deployment.kubernetes.io/revision',
  'metadata.annotations.endpoints.kubernetes.io/last-change-trigger-time',
  'spec.nodeName',
  // A pod gets it from its node.
  'metadata.labels.topology.kubernetes.io/zone',
  'spec.clusterIP',
  'spec.clusterIPs',
  'spec.ports.*.nodePort',
  'spec.volumes.*.name',
  'spec.containers.*.volumeMounts.*.name',
  'spec.initContainers.*.volumeMounts.*.name',
  'status.observedGeneration',
  'status.conditions',
  'status.hostIP',
  'status.hostIPs',
  'status.podIP',
  'status.podIPs',
  'status.startTime',
  'status.completionTime',
  'status.failed',
  'status.containerStatuses.*.containerID',
  'status.containerStatuses.*.imageID',
  'status.containerStatuses.*.volumeMounts.*.name',
  'status.containerStatuses.*.restartCount',
  'status.containerStatuses.*.lastState',
  'status.containerStatuses.*.state.*.startedAt',
  'status.containerStatuses.*.state.*.finishedAt',
  'status.containerStatuses.*.state.*.containerID',
  'status.initContainerStatuses',
  'status.collisionCount',
  'endpoints',
  'data.ca.crt',
]

/**
 * Returns an invariant that compares the final state with `reference`, the final objects of the reference run. `partOf` selects what to
 * compare of each of this run's objects.
 */
export function sameEndState(
  reference: readonly KubeObject[],
  mask: EndStateMask = {},
  partOf = (object: KubeObject): KubeObject | undefined => object,
): Invariant {
  return {
    name: 'SameEndState',
    description: 'A run with faults ends in the same state as the run without faults, ignoring values that differ in every run.',
    source: 'Sieve (OSDI 2022); Acto (SOSP 2023), differential oracle',
    begin: () => ({
      finish(cluster) {
        const actual = cluster.everything().flatMap((object) => partOf(object) ?? [])
        return compareEndStates(reference, actual, mask).map(({ object, message }) => ({ objects: [object], message }))
      },
    }),
  }
}

export interface Difference {
  /** Such as `Pod default/web-*`. */
  readonly object: string
  readonly message: string
}

/** Lists the objects whose count or content differs between two final states. */
export function compareEndStates(reference: readonly KubeObject[], actual: readonly KubeObject[], mask: EndStateMask = {}): Difference[] {
  const wanted = groupByName(reference, mask)
  const found = groupByName(withoutClearedConditions(actual, reference), mask)
  const differences = [...new Set([...wanted.keys(), ...found.keys()])].sort().flatMap((object): Difference[] => {
    const want = wanted.get(object) ?? []
    const have = found.get(object) ?? []
    if (want.length !== have.length)
      return [{ object, message: `found ${have.length} at the end, but ${want.length} in the run without faults` }]
    const rest = [...want]
    const unmatched = have.filter((one) => {
      const at = rest.findIndex((other) => isSame(one, other))
      if (at >= 0) rest.splice(at, 1)
      return at < 0
    })
    const path = unmatched.length > 0 ? firstDifference(rest[0], unmatched[0], '') : undefined
    return path ? [{ object, message: `differs from the run without faults: ${path}` }] : []
  })
  if (differences.length === 0) return differences
  const secrets = new SecretValues()
  for (const object of [...reference, ...actual]) secrets.learn(object)
  return secrets.maskData(differences)
}

/** Returns the object without these paths, and with placeholders for uids, versions and times. */
export function maskObject(object: KubeObject, paths: readonly string[]): unknown {
  return withoutGenerated(withoutPaths(object, paths.map(segments)))
}

/** The controller of a custom resource decides its conditions itself. */
const customPaths = unstablePaths.filter((path) => path !== 'status.conditions')

/** Leaves out reports, heartbeats, and what Kubernetes derives from other objects. */
function comparedPart(object: KubeObject): KubeObject | undefined {
  const { apiVersion, kind, metadata } = object
  switch (groupKindOf(object)) {
    case 'Event':
    case 'events.k8s.io/Event':
    case 'apps/ControllerRevision':
      return undefined
    case 'Endpoints':
      return metadata.labels?.['endpoints.kubernetes.io/managed-by'] === 'endpoint-controller' ? undefined : object
    case 'coordination.k8s.io/Lease':
      return hasSystemLeases(metadata.namespace) ? undefined : { apiVersion, kind, metadata }
    case 'Node': {
      const { spec: { taints = [], unschedulable = false } = {}, status: { capacity = {} } = {} } = object as Node
      const chosen = taints.filter(({ key }) => !key.startsWith('node.kubernetes.io/'))
      return { apiVersion, kind, metadata, spec: { taints: chosen, unschedulable }, status: { capacity } }
    }
    default:
      return isCustom(object) ? withConditionsByType(object) : object
  }
}

/** A condition such as Degraded can appear with the first error, and stay as False when that is over. */
function withoutClearedConditions(actual: readonly KubeObject[], reference: readonly KubeObject[]): KubeObject[] {
  const usual = new Set(reference.flatMap((object) => conditionsOf(object).map(({ type }) => `${object.kind} ${type}`)))
  return actual.map((object) => {
    const conditions = conditionsOf(object).filter(({ type, status }) => status !== 'False' || usual.has(`${object.kind} ${type}`))
    return conditions.length < conditionsOf(object).length ? { ...object, status: { ...Object(object['status']), conditions } } : object
  })
}

const conditionsOf = (object: KubeObject): { readonly type?: string; readonly status?: string }[] =>
  [Object(object['status']).conditions ?? []].flat().map(Object)

/** The order of conditions, and their reasons and messages, depend on the way that led to them. */
function withConditionsByType(object: KubeObject): KubeObject {
  const conditions = Object.fromEntries(conditionsOf(object).map(({ type, status }) => [type, { status }]))
  return { ...object, status: { ...Object(object['status']), conditions } }
}

function groupByName(objects: readonly KubeObject[], mask: EndStateMask): Map<string, unknown[]> {
  const byUid = new Map(objects.map((object) => [object.metadata.uid ?? '', object]))
  const found = new Map<string, unknown[]>()
  for (const object of objects) {
    const part = mask.kinds?.includes(groupKindOf(object)) ? undefined : comparedPart(object)
    if (!part) continue
    const { namespace } = object.metadata
    const key = `${object.kind} ${namespace ? `${namespace}/` : ''}${maskGenerated(stableName(object, byUid))}`
    const masked = maskObject(part, [...(isCustom(object) ? customPaths : unstablePaths), ...(mask.paths ?? [])])
    const known = found.get(key)
    if (known) known.push(masked)
    else found.set(key, [masked])
  }
  return found
}

/**
 * Returns a name that is the same in every run. A generated name becomes the owner's stable name plus `-*`, and an IPAddress is named after
 * its parent.
 */
function stableName(object: KubeObject, byUid: ReadonlyMap<string, KubeObject>): string {
  const { metadata } = object
  if (groupKindOf(object) === 'networking.k8s.io/IPAddress') {
    const { resource, namespace, name } = (object as Partial<IPAddress>).spec?.parentRef ?? {}
    return `of ${resource} ${namespace}/${name}`
  }
  if (!metadata.generateName) return metadata.name
  const [owner] = metadata.ownerReferences ?? []
  const known = owner && byUid.get(owner.uid)
  return `${known ? stableName(known, byUid) : metadata.generateName.replace(/-$/, '')}-*`
}

/** Splits a path into segments. A label, annotation or data key may contain dots, and stays one segment. */
function segments(path: string): string[] {
  const keyed = /^((?:spec\.template\.)?metadata\.(?:annotations|labels)|spec\.selector\.matchLabels|data)\.(.+)$/.exec(path)
  return keyed ? [...(keyed[1] ?? '').split('.'), keyed[2] ?? ''] : path.split('.')
}

function withoutPaths(value: unknown, paths: readonly (readonly string[])[]): unknown {
  if (paths.length === 0 || typeof value !== 'object' || value === null) return value
  const below = (field: string): string[][] => paths.filter(([head]) => head === '*' || head === field).map((path) => path.slice(1))
  if (Array.isArray(value)) return value.map((item, at) => withoutPaths(item, below(String(at))))
  return Object.fromEntries(
    Object.entries(value).flatMap(([field, item]) => {
      const rest = below(field)
      return rest.some((path) => path.length === 0) ? [] : [[field, withoutPaths(item, rest)]]
    }),
  )
}

/** Describes the first path at which two values differ. */
function firstDifference(a: unknown, b: unknown, path: string): string | undefined {
  if (isSame(a, b)) return undefined
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null)
    return `${path || 'it'} is ${JSON.stringify(b)}, not ${JSON.stringify(a)}`
  const left = a as Record<string, unknown>
  const right = b as Record<string, unknown>
  for (const field of [...new Set([...Object.keys(left), ...Object.keys(right)])]) {
    const found = firstDifference(left[field], right[field], path === '' ? field : `${path}.${field}`)
    if (found) return found
  }
  return undefined
}
