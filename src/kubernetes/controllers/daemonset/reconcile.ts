/**
 * Pure functions that compute a DaemonSet's plan and status from observed state (pkg/controller/daemon). A plan first gives each eligible
 * node exactly one pod. The rolling update proceeds only when that needs no change.
 */

import { assert } from '../../../base/assert.js'
import { minOf } from '../../../base/lists.js'
import { scaledValue } from '../../api/meta/int-or-string.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { DaemonSet, DaemonSetStatus } from '../../api/types/apps-v1.js'
import type { Node, Pod } from '../../api/types/core-v1.js'
import { isPodAvailable, isPodReady } from '../framework/pods.js'
import { revisionLabel } from '../framework/revisions.js'
import { isUpToDate, nodeOf, nodeShouldRunPod } from './placement.js'

export interface Observed {
  readonly set: DaemonSet
  /** The pods that the DaemonSet controls. */
  readonly pods: readonly Pod[]
  readonly nodes: readonly Node[]
  /** The hash of the current revision. */
  readonly hash: string
  readonly now: number
  /** Milliseconds until a failed pod on the node may be deleted. The backoff prevents a hot loop with a kubelet that rejects the pod. */
  readonly waitMs: (node: string) => number
}

export interface Plan {
  /** Names of the nodes to create a pod on. */
  readonly create: readonly string[]
  readonly remove: readonly Pod[]
  /** The pods in `remove` that have succeeded or failed. */
  readonly ended: readonly Pod[]
  readonly requeueAfterMs?: number
}

interface Draft {
  readonly create: string[]
  readonly remove: Pod[]
  readonly ended: Pod[]
  readonly waits: number[]
}

type ByNode = ReadonlyMap<string, readonly Pod[]>

export function planDaemonSet(observed: Observed): Plan {
  const byNode = podsByNode(observed.pods)
  const draft: Draft = { create: [], remove: [], ended: [], waits: [] }
  for (const node of observed.nodes) planNode(observed, node, byNode.get(node.metadata.name), draft)
  // An unscheduled pod for a deleted node can never be scheduled, and no other controller deletes it.
  const known = new Set(observed.nodes.map(({ metadata }) => metadata.name))
  for (const [node, pods] of byNode) if (!known.has(node)) draft.remove.push(...pods.filter(({ spec }) => !spec?.nodeName))
  const { create, remove, ended, waits } = draft
  const again = waits.length > 0 ? { requeueAfterMs: minOf(waits) } : {}
  const isUpdating = create.length + remove.length === 0 && observed.set.spec?.updateStrategy?.type !== 'OnDelete'
  const changes = isUpdating ? rollingUpdate(observed, byNode) : { create, remove }
  assertChanges(observed, byNode, changes)
  if (isUpdating) assertRollout(observed, byNode, changes)
  return { ...changes, ended, ...again }
}

function assertChanges({ set, nodes, hash }: Observed, byNode: ByNode, { create, remove }: Changes): void {
  const created = new Set(create)
  const removed = new Set(remove)
  assert(created.size === create.length && removed.size === remove.length, 'a node gets one new pod, and a pod is deleted once')
  for (const node of nodes) {
    const { start, stay } = nodeShouldRunPod(set, node)
    const pods = byNode.get(node.metadata.name) ?? []
    const live = pods.filter(({ metadata }) => !metadata.deletionTimestamp)
    const [only] = live.length === 1 ? live : []
    if (created.has(node.metadata.name))
      assert(start && (pods.length === 0 || surgeOf(set, 1) > 0), 'only a surge adds a second pod to a node')
    else assert(!start || pods.length > 0, 'every eligible node gets a pod')
    if (!stay)
      assert(
        live.every((pod) => removed.has(pod)),
        'no pod stays on a node that it must leave',
      )
    else if (only && removed.has(only) && !isPodTerminal(only))
      assert(!isUpToDate(set, only, hash) && set.spec?.updateStrategy?.type !== 'OnDelete', "only a rolling update takes a node's last pod")
  }
}

function assertRollout({ set, nodes, now }: Observed, byNode: ByNode, { create, remove }: Changes): void {
  if (create.length + remove.length === 0) return
  const removed = new Set(remove)
  const wanted = nodes.filter((node) => nodeShouldRunPod(set, node).start).map(({ metadata }) => metadata.name)
  const availableOn = (node: string): Pod[] =>
    (byNode.get(node) ?? []).filter((pod) => !pod.metadata.deletionTimestamp && isPodAvailable(pod, set.spec?.minReadySeconds ?? 0, now))
  const unserved = wanted.filter((node) => availableOn(node).every((pod) => removed.has(pod)))
  const surge = surgeOf(set, wanted.length)
  const maxUnavailable = Math.max(1, scaledValue(set.spec?.updateStrategy?.rollingUpdate?.maxUnavailable ?? 1, wanted.length, true))
  const takesLastPod = unserved.some((node) => availableOn(node).length > 0)
  assert(!takesLastPod || (surge === 0 && unserved.length <= maxUnavailable), 'a rollout stays within maxUnavailable')
  assert(create.filter((node) => availableOn(node).length > 0).length <= surge, 'a rollout stays within maxSurge')
}

/** Groups pods by node, leaving out terminal pods that are already being deleted. */
function podsByNode(pods: readonly Pod[]): Map<string, Pod[]> {
  const byNode = new Map<string, Pod[]>()
  for (const pod of pods) {
    const node = nodeOf(pod)
    if (node === undefined || (isPodTerminal(pod) && pod.metadata.deletionTimestamp)) continue
    byNode.set(node, [...(byNode.get(node) ?? []), pod])
  }
  return byNode
}

/** Plans the pods of one node (upstream's podsShouldBeOnNode). */
function planNode(observed: Observed, node: Node, pods: readonly Pod[] | undefined, draft: Draft): void {
  const { set } = observed
  const { name } = node.metadata
  const should = nodeShouldRunPod(set, node)
  const staying = (pods ?? []).filter(({ metadata }) => !metadata.deletionTimestamp)
  if (!should.stay) {
    draft.remove.push(...staying)
    return
  }
  if (should.start && !pods) {
    draft.create.push(name)
    return
  }
  for (const pod of staying.filter(isPodTerminal)) {
    const wait = pod.status?.phase === 'Failed' ? observed.waitMs(name) : 0
    if (wait > 0) draft.waits.push(wait)
    else {
      draft.ended.push(pod)
      draft.remove.push(pod)
    }
  }
  const running = oldestFirst(staying.filter((pod) => !isPodTerminal(pod)))
  if (surgeOf(set, 1) === 0) {
    draft.remove.push(...running.slice(1))
    return
  }
  if (running.length === 0 && should.start) draft.create.push(name)
  if (running.length > 1) draft.remove.push(...surplusOf(observed, running))
}

/** Returns the excess pods on a node when maxSurge is set. One old and one new pod may coexist during a replacement. */
function surplusOf({ set, hash, now }: Observed, running: readonly Pod[]): Pod[] {
  const fresh = running.find((pod) => pod.metadata.labels?.[revisionLabel] === hash)
  const old = running.find((pod) => pod.metadata.labels?.[revisionLabel] !== hash)
  const surplus = running.filter((pod) => pod !== fresh && pod !== old)
  const isReplaced = fresh && old && (!isPodReady(old) || isPodAvailable(fresh, set.spec?.minReadySeconds ?? 0, now))
  return isReplaced ? [...surplus, old] : surplus
}

/** Sorts scheduled pods first, then by creation time and name. */
function oldestFirst(pods: readonly Pod[]): Pod[] {
  const text = ({ metadata }: Pod) => `${metadata.creationTimestamp ?? ''}/${metadata.name}`
  return [...pods].sort(
    (a, b) => Number(Boolean(b.spec?.nodeName)) - Number(Boolean(a.spec?.nodeName)) || (text(a) < text(b) ? -1 : text(a) > text(b) ? 1 : 0),
  )
}

function surgeOf({ spec }: DaemonSet, count: number): number {
  const { type, rollingUpdate } = spec?.updateStrategy ?? {}
  return type === 'OnDelete' ? 0 : scaledValue(rollingUpdate?.maxSurge ?? 0, count, true)
}

type Changes = Pick<Plan, 'create' | 'remove'>

interface NodePods {
  readonly node: string
  /** The node's pods with the current and with an older template. `isCrowded` means that it has several of either. */
  readonly fresh?: Pod | undefined
  readonly old?: Pod | undefined
  readonly isCrowded: boolean
}

function rollingUpdate(observed: Observed, byNode: ByNode): Changes {
  const { set, nodes, hash } = observed
  const wanted = nodes.filter((node) => nodeShouldRunPod(set, node).start).map(({ metadata }) => metadata.name)
  const nodePods = [...new Set([...byNode.keys(), ...wanted])].map((node): NodePods => {
    const staying = (byNode.get(node) ?? []).filter(({ metadata }) => !metadata.deletionTimestamp)
    const fresh = staying.filter((pod) => isUpToDate(set, pod, hash))
    const old = staying.filter((pod) => !fresh.includes(pod))
    return { node, fresh: fresh[0], old: old[0], isCrowded: fresh.length > 1 || old.length > 1 }
  })
  const surge = surgeOf(set, wanted.length)
  if (surge > 0) return replaceBySurge(observed, nodePods, new Set(wanted), surge)
  const unavailable = scaledValue(set.spec?.updateStrategy?.rollingUpdate?.maxUnavailable ?? 1, wanted.length, true)
  return replaceInPlace(observed, nodePods, Math.max(1, unavailable))
}

/**
 * Rolling update without surge: deletes all unavailable old pods, and available ones up to maxUnavailable. A later reconcile creates the
 * replacements.
 */
function replaceInPlace({ set, now }: Observed, nodePods: readonly NodePods[], maxUnavailable: number): Changes {
  const isAvailable = (pod: Pod) => isPodAvailable(pod, set.spec?.minReadySeconds ?? 0, now)
  const unavailableOld: Pod[] = []
  const candidates: Pod[] = []
  let missing = 0
  for (const { fresh, old, isCrowded } of nodePods) {
    if (!isCrowded && old && !fresh && isAvailable(old)) {
      candidates.push(old)
      continue
    }
    if (isCrowded || !fresh || old || !isAvailable(fresh)) missing++
    if (!isCrowded && old && !fresh) unavailableOld.push(old)
  }
  return { create: [], remove: [...unavailableOld, ...candidates.slice(0, Math.max(0, maxUnavailable - missing))] }
}

/** Rolling update with surge: creates new pods beside old ones, and deletes an old pod once its replacement is available. */
function replaceBySurge({ set, now }: Observed, nodePods: readonly NodePods[], wanted: ReadonlySet<string>, maxSurge: number): Changes {
  const isAvailable = (pod: Pod | undefined) => pod !== undefined && isPodAvailable(pod, set.spec?.minReadySeconds ?? 0, now)
  const remove: Pod[] = []
  const unwanted: Pod[] = []
  const immediate: string[] = []
  const candidates: string[] = []
  let surging = 0
  let available = 0
  for (const { node, fresh, old, isCrowded } of nodePods) {
    if (isCrowded) {
      surging++
      continue
    }
    if (isAvailable(old ?? fresh)) available++
    if (!old) continue
    if (fresh) {
      if (isAvailable(fresh)) remove.push(old)
      else surging++
    } else if (wanted.has(node)) (isAvailable(old) ? candidates : immediate).push(node)
    else (isAvailable(old) ? unwanted : remove).push(old)
  }
  // Surge must not reduce availability, so delete a pod on an ineligible node only when enough other pods are available.
  remove.push(...unwanted.slice(0, Math.max(0, available - wanted.size)))
  return { create: [...immediate, ...candidates.slice(0, Math.max(0, maxSurge - surging))], remove }
}

export function daemonSetStatus({ set, pods, nodes, hash, now }: Observed): DaemonSetStatus {
  const byNode = podsByNode(pods)
  const counts = { desired: 0, current: 0, misscheduled: 0, ready: 0, updated: 0, available: 0 }
  for (const node of nodes) {
    const [pod] = oldestFirst(byNode.get(node.metadata.name) ?? [])
    if (!nodeShouldRunPod(set, node).start) {
      if (pod) counts.misscheduled++
      continue
    }
    counts.desired++
    if (!pod) continue
    counts.current++
    if (isPodReady(pod)) counts.ready++
    if (isPodAvailable(pod, set.spec?.minReadySeconds ?? 0, now)) counts.available++
    if (isUpToDate(set, pod, hash)) counts.updated++
  }
  assert(counts.available <= counts.ready && counts.ready <= counts.current, 'an available pod is ready, and a ready one exists')
  return {
    ...set.status,
    observedGeneration: set.metadata.generation,
    desiredNumberScheduled: counts.desired,
    currentNumberScheduled: counts.current,
    numberMisscheduled: counts.misscheduled,
    numberReady: counts.ready,
    updatedNumberScheduled: counts.updated,
    numberAvailable: counts.available,
    numberUnavailable: counts.desired - counts.available,
  }
}
