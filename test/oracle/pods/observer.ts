/** Watches the pods and their events. Each run of a sequence has one pod, in its own namespace. */
import type { Event, Pod } from '../../../src/kubernetes/api/types/core-v1.js'
import type { Cluster } from '../../../src/library/index.js'

export interface Observed {
  pod?: Pod
  readonly events: Map<string, Event>
  wasReady: boolean
  /** Counts the changes. */
  version: number
}

const lagMsMax = 3_000

export class Observer {
  readonly #namespaces = new Map<string, Observed>()
  readonly #stopped = new AbortController()
  #failure: unknown
  #lateEventAt = 0

  constructor(client: Cluster['client']) {
    const follow = async (type: string, apply: (observed: Observed, object: Pod & Event, isDeleted: boolean) => void) => {
      for await (const change of client.watch(type, { allNamespaces: true, signal: this.#stopped.signal })) {
        const observed = this.of(change.object.metadata.namespace)
        observed.version++
        apply(observed, change.object as Pod & Event, change.type === 'DELETED')
      }
    }
    Promise.all([
      follow('pods', (observed, pod, isDeleted) => {
        observed.pod = isDeleted ? undefined : pod
        observed.wasReady ||= pod.status.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ?? false
      }),
      follow('events', ({ events }, event) => {
        events.set(event.metadata.name, event)
        if (Date.now() - Date.parse(event.lastTimestamp) > lagMsMax) this.#lateEventAt = Date.now()
      }),
    ]).catch((error) => (this.#failure = error))
  }

  of(namespace: string): Observed {
    if (this.#failure) throw this.#failure
    if (!this.#namespaces.has(namespace)) this.#namespaces.set(namespace, { events: new Map(), wasReady: false, version: 0 })
    return this.#namespaces.get(namespace)
  }

  /** Each kubelet writes its events one by one, so on a busy machine they arrive long after the status. */
  get isBehind(): boolean {
    return Date.now() - this.#lateEventAt < lagMsMax
  }

  stop(): void {
    this.#stopped.abort()
  }
}
