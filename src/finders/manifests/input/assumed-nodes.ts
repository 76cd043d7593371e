/** Chooses the nodes for an input without Node objects. They have each label, name and size that real ones might have. */

import { zoneLabel } from '../../../base/cluster-names.js'
import { isMisspelling } from '../../../base/nearest.js'
import { zoneAt } from '../../../cluster/sim/nodes.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { matchesRequiredNodeAffinity } from '../../../kubernetes/api/meta/node-selector.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { Quantity } from '../../../kubernetes/api/meta/quantity.js'
import type { Node, NodeSelectorRequirement, Pod, PodSpec } from '../../../kubernetes/api/types/core-v1.js'
import { containersIn, isKind, isWorkload, itemsOf, podSpecOf, valueAt } from '../objects.js'
import type { NodeModel } from '../rehearsal-spec.js'
import type { Assumptions } from './assumptions.js'
import { isNodeName } from './own-nodes.js'

/** A node whose size is not chosen yet. */
type Draft = Pick<NodeModel, 'name' | 'labels'>
/** The fields by which a pod, a volume or a RuntimeClass restricts its nodes. */
type Selection = Pick<PodSpec, 'nodeSelector' | 'affinity' | 'nodeName'>

const hostLabel = 'kubernetes.io/hostname'
const usualCapacity = new Map([
  ['cpu', 8],
  ['memory', 32 * 2 ** 30],
  ['ephemeral-storage', 100 * 2 ** 30],
])
/** A pool is three nodes, one in each zone. */
const podsPerPool = 100

export function assumedNodes(
  objects: readonly KubeObject[],
  podsOf: (workload: KubeObject) => number,
  pods: number,
  assumed: Assumptions,
): NodeModel[] {
  const workloads = objects.filter(isWorkload)
  const pools = Math.max(hasZonalDisk(objects) ? 2 : 1, Math.ceil(pods / podsPerPool))
  const first = Array.from({ length: 3 * pools }, (_, i) => draftAt(i))
  assumed.assume('assumed-nodes', `The cluster has ${first.length} nodes in 3 zones. Add Node objects to the input to describe yours`)
  const nodes = withSelected(first, selectionsOf(objects), assumed)
  for (const key of new Set(workloads.flatMap((one) => topologyKeysOf(podSpecOf(one))).filter((one) => !isMisspelledKey(one))))
    for (const { labels } of nodes.filter((node) => !Object.hasOwn(node.labels, key))) {
      labels[key] = labels[zoneLabel] ?? ''
      assumed.assume('node-labels', 'These node labels have one value for each zone', key)
    }
  const capacity = capacityFor(objects, podsOf, assumed)
  return nodes.map((node) => ({ ...node, taints: [], capacity }))
}

function draftAt(index: number, name = `node-${index + 1}`): Draft {
  const platform = ['', 'beta.'].flatMap((prefix) => [
    [`${prefix}kubernetes.io/os`, 'linux'],
    [`${prefix}kubernetes.io/arch`, 'amd64'],
  ])
  return { name, labels: { ...Object.fromEntries(platform), [hostLabel]: name, [zoneLabel]: zoneAt(index) } }
}

/**
 * Whether a Deployment with a disk may be tied to one zone. That zone then needs a second node. Otherwise a new pod would always land on
 * the node that has the disk, and a rollout that can get stuck would pass.
 */
function hasZonalDisk(objects: readonly KubeObject[]): boolean {
  const users = objects.filter(
    (one) => isKind(one, 'apps/Deployment') && itemsOf(podSpecOf(one).volumes).some((volume) => volume.persistentVolumeClaim),
  )
  if (users.length === 0) return false
  const fitting = (selection: Selection, count: number): number =>
    Array.from({ length: count }, (_, i) => draftAt(i)).filter((node) => fits(selection, node)).length
  const selections = selectionsOf([...users, ...objects.filter((one) => isKind(one, 'PersistentVolume'))])
  const selectsOneZone = (selection: Selection): boolean => fitting(selection, 3) === 1 && fitting(selection, 6) === 2
  return selections.some(({ selection }) => selectsOneZone(selection))
}

/** Every selection in the input. A DaemonSet that matches no node is healthy, so no node is added for it. */
function selectionsOf(objects: readonly KubeObject[]): { selection: Selection; needsNode: boolean }[] {
  return objects.flatMap((object) => {
    if (isWorkload(object)) return { selection: podSpecOf(object), needsNode: !isKind(object, 'apps/DaemonSet') }
    const required = isKind(object, 'PersistentVolume') ? valueAt(object, 'spec', 'nodeAffinity', 'required') : undefined
    const nodeSelector = isKind(object, 'node.k8s.io/RuntimeClass') ? valueAt(object, 'scheduling', 'nodeSelector') : undefined
    const selection = {
      nodeSelector,
      affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } },
    } as Selection
    return required || nodeSelector ? { selection, needsNode: true } : []
  })
}

function fits(spec: Selection, { name, labels }: Draft): boolean {
  try {
    return (spec.nodeName || name) === name && matchesRequiredNodeAffinity({ spec } as Pod, { metadata: { name, labels } } as Node)
  } catch {
    // The API server will refuse the malformed selector.
    return true
  }
}

/**
 * Makes sure that each selection finds a node. For `disk: ssd`, all the first nodes get that label. A later `disk: hdd` conflicts with it,
 * and gets a pool of its own.
 */
function withSelected(first: readonly Draft[], selections: ReturnType<typeof selectionsOf>, assumed: Assumptions): Draft[] {
  let base = first
  const added: Draft[] = []
  for (const { selection, needsNode } of selections) {
    if ([...base, ...added].some((node) => fits(selection, node))) continue
    const wanted = wantedLabels(selection)
    const labelled = (node: Draft, i: number): Draft => ({
      name: node.name,
      labels: { ...node.labels, ...Object.fromEntries([...wanted].map(([key, values]) => [key, values[i % values.length] ?? ''])) },
    })
    const keepsOtherSelections = base.every((node, i) =>
      selections.every((one) => !fits(one.selection, node) || fits(one.selection, labelled(node, i))),
    )
    // Zones can be renamed, as long as three remain.
    const areLabelsFree = [...wanted].every(([key, values]) =>
      key === zoneLabel ? values.length >= 3 : !Object.hasOwn(base[0]?.labels ?? {}, key),
    )
    const description = [...wanted].map(([key, values]) => `${key}=${values.slice(0, 3).join('|')}`).join(' and ')
    if (areLabelsFree && keepsOtherSelections && wanted.size > 0) {
      base = base.map(labelled)
      assumed.assume('node-labels', 'The nodes have the labels that the workloads select', description)
    } else if (needsNode) {
      const count = base.length + added.length
      // Without host names in the selection, a pool has three nodes with the usual names.
      const names = wanted.get(hostLabel) ?? ['', '', '']
      const pool = names.map((name, i) => labelled(draftAt(count + i, isNodeName(name) ? name : undefined), i))
      const usable = pool.filter((node) => fits(selection, node) && ![...base, ...added].some(({ name }) => name === node.name))
      added.push(...usable)
      if (usable.length > 0) assumed.assume('node-labels', 'There are further nodes with these labels', description)
    }
  }
  return [...base, ...added]
}

const regionLabel = 'topology.kubernetes.io/region'
const standardKeys = [
  ...Object.keys(draftAt(0).labels),
  regionLabel,
  'node.kubernetes.io/instance-type',
  'node-role.kubernetes.io/control-plane',
]
/** The values that a kubelet can report for its platform. */
const platforms: readonly (readonly [RegExp, readonly string[]])[] = [
  [/^(beta\.)?kubernetes\.io\/os$/, ['linux', 'windows', 'darwin', 'freebsd']],
  [
    /^(beta\.)?kubernetes\.io\/arch$/,
    ['amd64', 'arm64', 'arm', '386', 'ppc64le', 's390x', 'riscv64', 'loong64', 'mips64le', 'wasm', 'wasm32'],
  ],
]

const isMisspelledKey = (key: string): boolean => !standardKeys.includes(key) && standardKeys.some((one) => isMisspelling(key, one))

/** Whether a real node could have this label. No node is assumed for a misspelled well-known key or an impossible platform. */
const canExist = (key: string, value: string): boolean =>
  !isMisspelledKey(key) && platforms.every(([pattern, values]) => !pattern.test(key) || values.includes(value))

const isLabelText = (text: unknown): text is string => typeof text === 'string' && /^(\w([-.\w]{0,61}[a-z0-9])?)?$/i.test(text)
const isLabelKey = (key: unknown): key is string =>
  typeof key === 'string' && key.split('/').length <= 2 && key.split('/').every((part) => part && isLabelText(part))

/** By key, the values that satisfy the selector and the first term of the affinity. */
function wantedLabels({ nodeSelector = {}, affinity, nodeName }: Selection): Map<string, string[]> {
  const [term] = itemsOf(affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms)
  const wanted: (readonly [string, readonly unknown[]])[] = [
    ...itemsOf(term?.matchExpressions).map((one) => [one.key, valuesFor(one)] as const),
    ...itemsOf(term?.matchFields).map((one) => [hostLabel, valuesFor(one)] as const),
    ...Object.entries(nodeSelector).map(([key, value]) => [key, [value]] as const),
    [hostLabel, nodeName ? [nodeName] : []],
  ]
  return new Map(
    wanted.flatMap(([key, values]) => {
      const possible = isLabelKey(key) ? values.filter(isLabelText).filter((value) => canExist(key, value)) : []
      return possible.length > 0 ? [[key, possible]] : []
    }),
  )
}

function valuesFor({ key, operator, values }: NodeSelectorRequirement): readonly string[] {
  if (operator === 'Exists') return Object.hasOwn(draftAt(0).labels, key) ? [] : ['true']
  if (!Array.isArray(values)) return []
  if (operator === 'Gt' || operator === 'Lt') return [String(Number(values[0]) + (operator === 'Gt' ? 1 : -1))]
  return operator === 'In' ? values : []
}

function topologyKeysOf({ affinity, topologySpreadConstraints }: PodSpec): string[] {
  const terms = [affinity?.podAffinity, affinity?.podAntiAffinity].flatMap((one) =>
    itemsOf(one?.requiredDuringSchedulingIgnoredDuringExecution),
  )
  return [...terms, ...itemsOf(topologySpreadConstraints)].map(({ topologyKey }) => topologyKey).filter(isLabelKey)
}

/** By resource, an upper bound of what one pod requests. A limit without a request is also the request. */
function requestsOf(spec: PodSpec): Map<string, number> {
  const total = new Map<string, number>()
  for (const { resources } of [spec, ...containersIn(spec)])
    for (const [name, amount] of Object.entries({ ...resources?.limits, ...resources?.requests }))
      if (isLabelKey(name)) total.set(name, (total.get(name) ?? 0) + (Quantity.tryParse(String(amount))?.toNumber() ?? 0))
  return total
}

/**
 * The size of each node: enough for all pods at once. But priorities matter only when nodes are full, so if the workloads have different
 * priorities, a node keeps the usual size, or that of the largest pod.
 */
function capacityFor(
  objects: readonly KubeObject[],
  podsOf: (workload: KubeObject) => number,
  assumed: Assumptions,
): Record<string, string> {
  const workloads = objects.filter(isWorkload)
  const priorityOf = (workload: KubeObject): unknown =>
    objects.find(({ kind, metadata }) => kind === 'PriorityClass' && metadata.name === podSpecOf(workload).priorityClassName)?.['value'] ??
    0
  const isRanked = new Set(workloads.map(priorityOf)).size > 1
  const capacity = new Map(usualCapacity)
  for (const workload of workloads)
    for (const [name, amount] of requestsOf(podSpecOf(workload))) {
      if (amount > (usualCapacity.get(name) ?? 0))
        assumed.assume('node-size', 'A node can meet these unusual requests', `${name} of ${describeObject(workload)}`)
      const known = capacity.get(name) ?? 0
      const keepsUsualSize = isRanked && usualCapacity.has(name)
      // A rollout can double the pods, and a few more can be terminating.
      const podsAtOnce = 2 * podsOf(workload) + 4
      capacity.set(name, keepsUsualSize ? Math.max(known, amount) : known + Math.max(0, amount) * podsAtOnce)
    }
  const size = `${Math.ceil(capacity.get('cpu') ?? 0)} CPUs and ${Math.ceil((capacity.get('memory') ?? 0) / 2 ** 30)} GiB`
  assumed.assume('node-size', isRanked ? `Each node has ${size}` : 'The nodes have room for every pod')
  return Object.fromEntries([...capacity].map(([name, amount]) => [name, String(Math.min(Math.ceil(amount), 2 ** 50))]))
}
