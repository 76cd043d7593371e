/** The pods of one node: admits new pods and resizes, and keeps a worker for each pod. */

import { assert } from '../../../base/assert.js'
import { formatTime, parseTime } from '../../api/meta/time.js'
import type { Node, Pod } from '../../api/types/core-v1.js'
import type { RuntimeInfo, RuntimeState } from '../runtime/runtime.js'
import { admitPod, checkResizeFits, type Rejection } from './admission.js'
import { gatedRejection, gatedResize, visiblePod } from './gated-features.js'
import type { KubeletParts } from './parts.js'
import { resumeContainers } from './pod-resumption.js'
import { isStaticPod, type PodState, type ResizeRefusal } from './pod-state.js'
import { PodWorker } from './pod-worker.js'
import { allocatedPod } from './resize.js'
import type { FrozenPod } from './shutdown.js'

export interface PodManagerOptions {
  readonly parts: KubeletParts
  readonly info: RuntimeInfo
  /** The runtime's state when the kubelet started. */
  readonly found: RuntimeState
  /** Admission checks besides those of admission.ts. */
  admit(pod: Pod): Rejection | undefined
  rereadNode(): Promise<void>
}

export class PodManager {
  readonly workers = new Map<string, PodWorker>()
  /** Pods that the cached Node rejects. They are checked again once the Node has been read afresh. */
  readonly #rechecking = new Map<string, Pod>()
  readonly #options: Omit<PodManagerOptions, 'found'>
  /** The sandboxes and containers that no worker has adopted yet. */
  #found: RuntimeState
  #isFrozen = false
  /** A reset is rewriting the pods. Their changes are ignored until restore(). */
  #isHeld = false
  /** Lists the restored pods, while the new ones among them wait for the discarded ones to leave. */
  #restored: (() => readonly Pod[]) | undefined

  constructor({ found, ...options }: PodManagerOptions) {
    this.#options = options
    this.#found = found
  }

  /** Handles a pod that was added or changed. */
  update(stored: Pod): void {
    if (this.#isHeld) return
    const pod = visiblePod(stored, this.#options.parts.config)
    const uid = pod.metadata.uid ?? ''
    const worker = this.workers.get(uid)
    if (this.#restored && (!worker || worker.state.discarded)) return
    if (worker) worker.dispatch({ type: 'spec', pod })
    else if (this.#rechecking.has(uid)) this.#rechecking.set(uid, pod)
    else if (!this.#admit(pod)) this.#startWorker(pod, undefined)
    else {
      this.#rechecking.set(uid, pod)
      this.#options.parts.context.spawn('admission', async () => {
        await this.#options.rereadNode()
        const latest = this.#rechecking.get(uid)
        if (this.#rechecking.delete(uid) && latest) this.#startWorker(latest, this.#admit(latest))
      })
    }
  }

  /** Handles a pod that is gone from the API. */
  remove(uid: string): void {
    this.#rechecking.delete(uid)
    const worker = this.workers.get(uid)
    if (worker && (!this.#isHeld || isStaticPod(worker.state.pod))) worker.dispatch({ type: 'gone' })
  }

  get isHeld(): boolean {
    return this.#isHeld
  }

  hold(): void {
    this.#isHeld = true
    this.#options.parts.devices?.plugins.hold()
    this.#restored = undefined
  }

  /**
   * Ends a hold. The pods that the reset removed go first, so that those that return find their addresses, ports and share of the node
   * free. Returns whether any pod comes or goes.
   */
  restore(list: () => readonly Pod[]): boolean {
    if (!this.#isHeld) return false
    this.#isHeld = false
    this.#restored = list
    const pods = new Map(list().map((pod) => [pod.metadata.uid ?? '', pod]))
    const removed = [...this.workers.values()].filter(({ uid, state }) => !isStaticPod(state.pod) && !continues(state, pods.get(uid)))
    const hasChanged = removed.length > 0 || [...pods.keys()].some((uid) => !this.workers.has(uid))
    for (const worker of removed) worker.discard()
    this.#startRestored()
    return hasChanged
  }

  /** Like remove(), but gives the pod its full grace period. */
  terminate(uid: string): void {
    const pod = this.workers.get(uid)?.state.pod
    if (pod) {
      const deletionTimestamp = formatTime(this.#options.parts.context.clock.now())
      const deletionGracePeriodSeconds = Number(pod.spec?.terminationGracePeriodSeconds ?? 30)
      this.update({ ...pod, metadata: { ...pod.metadata, deletionTimestamp, deletionGracePeriodSeconds } })
    }
    this.remove(uid)
  }

  /** Stops every worker, and starts no more. The workers stay listed, so that housekeeping keeps their pods' files. */
  freeze(): FrozenPod[] {
    this.#isFrozen = true
    return [...this.workers.values()].map((worker) => worker.freeze())
  }

  find(namespace: string, name: string, uid?: string): PodWorker | undefined {
    return [...this.workers.values()].findLast(
      ({ state: { pod } }) => pod.metadata.name === name && pod.metadata.namespace === namespace && (!uid || pod.metadata.uid === uid),
    )
  }

  /** Deferred resizes that rank higher and now fit get the room first, even if their own retry is not due yet. */
  admitResize(state: PodState): ResizeRefusal | undefined {
    if (!this.#options.info.resizes) return { reason: 'Infeasible', message: 'In-place pod resize is not supported on this node' }
    const refusal = gatedResize(state, this.#options.parts.config)
    if (refusal) return refusal
    const counted = new Map(this.#active().map((each) => [each, allocatedPod(each)]))
    const check = (one: PodState) =>
      checkResizeFits(
        one.pod,
        [...counted].flatMap(([other, pod]) => (other === one ? [] : [pod])),
        this.#node(),
      )
    const ahead = [...counted.keys()].filter(
      (other) => other.resize?.refusal?.reason === 'Deferred' && compareResizes(other.pod, state.pod) < 0,
    )
    for (const other of ahead.sort((a, b) => compareResizes(a.pod, b.pod))) if (!check(other)) counted.set(other, other.pod)
    return check(state)
  }

  /** The Node without the resources of device plugins, which are checked when they are allocated. */
  #node(): Node {
    const { node, devices } = this.#options.parts
    if (!devices) return node()
    const allocatable = Object.entries(node().status?.allocatable ?? {}).filter(([resource]) => !devices.manages(resource))
    return { ...node(), status: { ...node().status, allocatable: Object.fromEntries(allocatable) } }
  }

  #active(): PodState[] {
    return [...this.workers.values()].map(({ state }) => state).filter(({ terminal }) => !terminal)
  }

  #admit(pod: Pod): Rejection | undefined {
    const { parts, admit } = this.#options
    const { uid, deletionTimestamp } = pod.metadata
    assert(!this.workers.has(uid ?? ''), 'a pod is admitted once, and is not counted against itself')
    const hasStarted =
      (pod.status?.phase ?? 'Pending') !== 'Pending' || this.#found.sandboxes.some(({ config, ready }) => ready && config.uid === uid)
    if (hasStarted || deletionTimestamp) return undefined
    return admit(pod) ?? gatedRejection(pod, parts.config) ?? admitPod(pod, this.#active().map(allocatedPod), this.#node(), parts.config)
  }

  #startRestored(): void {
    if (!this.#restored || [...this.workers.values()].some(({ state }) => state.discarded)) return
    const { parts } = this.#options
    const pods = this.#restored().map((pod) => visiblePod(pod, parts.config))
    this.#restored = undefined
    parts.devices?.restore()
    // Pods that resume take their addresses before any is allocated.
    for (const pod of pods)
      if (pod.status?.phase === 'Running' && !this.workers.has(pod.metadata.uid ?? ''))
        this.#startWorker(pod, undefined, resumeContainers(parts, pod))
    // Reuse released pod IPs only in a simulation. On a real network, connections and ARP caches may still refer to the previous pod.
    if (parts.runtime.simulation) parts.addresses.rewind()
    for (const pod of pods) {
      const worker = this.workers.get(pod.metadata.uid ?? '')
      if (worker) worker.restore(pod)
      else this.update(pod)
    }
  }

  #forget(uid: string): void {
    this.workers.delete(uid)
    this.#startRestored()
  }

  #startWorker(pod: Pod, rejection: Rejection | undefined, resumed?: RuntimeState): void {
    if (this.#isFrozen) return
    const { parts, info } = this.#options
    const uid = pod.metadata.uid ?? ''
    assert(!this.workers.has(uid), 'a pod has one worker')
    // A reset can restore a pod as running while its admission is being checked again.
    this.#rechecking.delete(uid)
    const found = this.#found
    this.#found = {
      sandboxes: found.sandboxes.filter(({ config }) => config.uid !== uid),
      containers: found.containers.filter(({ podUid }) => podUid !== uid),
    }
    const worker = new PodWorker({ parts, pod, found: resumed ?? found, info, forgotten: () => this.#forget(uid) })
    this.workers.set(uid, worker)
    worker.dispatch(rejection ? { type: 'rejected', ...rejection } : { type: 'spec', pod })
  }
}

/** A worker cannot take a deletion back. */
const continues = ({ gone, pod }: PodState, restored: Pod | undefined): boolean =>
  restored !== undefined && !gone && !(pod.metadata.deletionTimestamp && !restored.metadata.deletionTimestamp)

/** Higher priority first, then Guaranteed pods, then the longest wait (pkg/kubelet/allocation). */
function compareResizes(a: Pod, b: Pod): number {
  const guaranteed = ({ status }: Pod) => Number(status?.qosClass === 'Guaranteed')
  const pendingSince = ({ status }: Pod) =>
    parseTime(status?.conditions?.find(({ type }) => type === 'PodResizePending')?.lastTransitionTime ?? '') ?? Number.MAX_SAFE_INTEGER
  return (b.spec?.priority ?? 0) - (a.spec?.priority ?? 0) || guaranteed(b) - guaranteed(a) || pendingSince(a) - pendingSince(b)
}
