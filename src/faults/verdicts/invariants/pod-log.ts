/** Records what happens to each workload's pods in a run, for the reports. */
import type { Pod } from '../../../kubernetes/api/types/core-v1.js'
import { isActive } from './kubernetes/pods.js'
import { containersOf, hasCompleted, isUp, restartsOf } from './pod-health.js'

export interface PodIncident {
  /** A pod is 'lost' once it is deleted or has failed, and 'replaced' if its workload got another. */
  type: 'restarted' | 'replaced' | 'lost'
  /** When the container or the pod ended. */
  readonly atMs: number
  /** Names the pod or the container. */
  readonly what: string
}

export interface WorkloadLog {
  /** Such as `Deployment default/web`. */
  readonly workload: string
  /** The restarts and losses of its pods. */
  readonly incidents: PodIncident[]
  /** From the loss of its last ready pod until it had one again. */
  readonly outages: { readonly fromMs: number; toMs?: number }[]
}

interface Entry {
  readonly log: WorkloadLog
  readonly ready: Map<string, Pod>
  /** New pods that have replaced none yet. A rollout creates a pod before it deletes one. */
  readonly spare: Set<string>
  /** The pods that scaling has yet to add, or if negative, to remove. They neither replace nor lose one. */
  scaling: number
  /** When each container that has not restarted yet was first seen to have exited. */
  readonly exitedAt: Map<string, number>
}

export class PodLog {
  readonly #entries = new Map<string, Entry>()
  /** The restart counts, by uid, of pods that stopped with their node and whose status still shows them ready. */
  readonly #stale = new Map<string, number>()
  readonly #now: () => number

  constructor(now: () => number) {
    this.#now = now
  }

  /** Call it once the pods from before the run have been observed. */
  begin(): void {
    for (const { spare } of this.#entries.values()) spare.clear()
  }

  logs(): WorkloadLog[] {
    return [...this.#entries.values()].map(({ log }) => log)
  }

  /** A stopped kubelet reports nothing, so its pods count as down until their status shows what happened. */
  nodeStopped(node: string): void {
    for (const { log, ready, exitedAt } of this.#entries.values())
      for (const [uid, pod] of ready) {
        if (pod.spec?.nodeName !== node) continue
        this.#stale.set(uid, restartsOf(pod))
        for (const { name, state } of containersOf(pod)) if (state?.running) exitedAt.set(`${uid}/${name}`, this.#now())
        ready.delete(uid)
        if (ready.size === 0) log.outages.push({ fromMs: this.#now() })
      }
  }

  scaled(workload: string, by: number): void {
    const entry = this.#entries.get(workload)
    if (entry) entry.scaling += by
  }

  observe(workload: string, pod: Pod, previous: Pod | undefined, isDeleted: boolean): void {
    const entry: Entry = this.#entries.get(workload) ?? {
      log: { workload, incidents: [], outages: [] },
      ready: new Map(),
      spare: new Set(),
      scaling: 0,
      exitedAt: new Map(),
    }
    this.#entries.set(workload, entry)
    const { log, ready, spare } = entry
    const { uid = '', name } = pod.metadata
    const atMs = this.#now()
    const outage = log.outages.at(-1)
    if (!isUp(pod) || restartsOf(pod) !== this.#stale.get(uid)) this.#stale.delete(uid)
    if (!isDeleted && isUp(pod) && !this.#stale.has(uid)) ready.set(uid, pod)
    else if (ready.delete(uid) && ready.size === 0 && !hasCompleted(pod)) log.outages.push({ fromMs: atMs })
    if (outage && (ready.size > 0 || hasCompleted(pod))) outage.toMs ??= atMs
    if (!previous) {
      const lost = log.incidents.find(({ type }) => type === 'lost')
      if (entry.scaling > 0) entry.scaling--
      else if (lost) lost.type = 'replaced'
      else spare.add(uid)
      return
    }
    this.#observeContainers(entry, pod, previous)
    if (!isActive(previous) || (!isDeleted && isActive(pod))) return
    spare.delete(uid)
    const [successor = ''] = spare
    if (entry.scaling < 0) entry.scaling++
    else if (!hasCompleted(pod)) log.incidents.push({ type: spare.delete(successor) ? 'replaced' : 'lost', atMs, what: `pod ${name}` })
  }

  #observeContainers({ log, exitedAt }: Entry, pod: Pod, previous: Pod): void {
    for (const { name, state, lastState, restartCount } of containersOf(pod)) {
      const id = `${pod.metadata.uid}/${name}`
      const before = containersOf(previous).find((one) => one.name === name)
      const last = lastState?.terminated
      const exit = last ? ` (${last.reason === 'OOMKilled' ? last.reason : `exit code ${last.exitCode}`})` : ''
      // Any client can write a pod's status, so the count is not trusted to be small.
      for (let left = Math.min(100, restartCount - (before?.restartCount ?? 0)); left > 0; left--) {
        const what = `container "${name}" of pod ${pod.metadata.name}${exit}`
        log.incidents.push({ type: 'restarted', atMs: exitedAt.get(id) ?? this.#now(), what })
        exitedAt.delete(id)
      }
      if (before?.state?.running && !state?.running && isActive(pod) && !exitedAt.has(id)) exitedAt.set(id, this.#now())
    }
  }
}
