/** One run of a sequence on one control plane. It has a namespace, whose name replaces `{ns}` in every request. */
import { setTimeout } from 'node:timers/promises'
import type { Loose } from '../../kubernetes/apiserver/golden/replay.js'
import { apiVersions, pathOf } from './kinds.js'
import { type Observer, type Plane, Refusal } from './plane.js'

const pulsesInQuiet = 3
const restlessMs = 60_000
let spaces = 0

export class Space implements Observer {
  readonly plane: Plane
  readonly namespace: string
  /** The first three bytes of addresses that no other sequence uses. They replace `{net}`. */
  readonly network: string
  /** Every version of every Event. */
  readonly events: Loose[] = []
  /** The template hashes, in the order of their first appearance. */
  readonly hashes = new Set<string>()
  /** The number of pods that the kubelet has started. */
  started = 0
  /** The CPU in millicores that the Ready pods use together. Without it they have no metrics. */
  load: number | undefined
  /** By pod name, the CPU usage that was last measured. */
  usage: Readonly<Record<string, string>> = {}
  readonly #objects = new Map<string, Loose>()
  #changed = { at: 0, pulses: 0 }

  constructor(plane: Plane, serial = ++spaces) {
    this.namespace = `case${String(serial).padStart(5, '0')}`
    this.network = `10.${100 + (serial >> 8)}.${serial % 256}`
    this.plane = plane
    plane.observers.set(this.namespace, this)
  }

  observe(type: string, object: Loose): void {
    if (object.kind === 'Event') return void this.events.push(object)
    const { uid, labels = {} } = object.metadata
    if (type === 'DELETED') this.#objects.delete(uid)
    else this.#objects.set(uid, object)
    const hash = labels['pod-template-hash'] ?? labels['controller.kubernetes.io/hash'] ?? labels['controller-revision-hash']
    if (hash && object.kind !== 'Pod') this.hashes.add(hash)
    this.#touch()
  }

  all(kind?: string): Loose[] {
    return [...this.#objects.values()].filter((one) => !kind || one.kind === kind)
  }

  get(kind: string, name: string): Loose {
    return this.all(kind).find(({ metadata }) => metadata.name === this.expand(name))
  }

  expand(text: string): string {
    return text.replaceAll('{ns}', this.namespace).replaceAll('{net}', this.network)
  }

  create(kind: string, name: string, body: Loose = {}): Promise<Loose> {
    return this.write('POST', kind, '', { apiVersion: apiVersions.get(kind), kind, ...body, metadata: { name, ...body.metadata } })
  }

  patch(kind: string, name: string, patch: object, type = 'merge'): Promise<Loose> {
    return this.write('PATCH', kind, name, patch, `${type}-patch+json`)
  }

  delete(kind: string, name: string, options: object = {}): Promise<Loose> {
    return this.write('DELETE', kind, name, options)
  }

  /** `name` may end with a subresource. */
  write(method: string, kind: string, name: string, body: object, type?: string): Promise<Loose> {
    return this.plane.request(method, this.expand(pathOf(kind, this.namespace, name)), this.expand(JSON.stringify(body)), type)
  }

  /** Resolves with false if the objects keep changing. Upstream cannot report that it has finished, so both sides get a quiet time. */
  async rest(quietMs: number): Promise<boolean> {
    const deadline = performance.now() + restlessMs
    // The scheduler does not look at a pod whose ResourceClaims are missing.
    const isUnscheduled = ({ spec, status }: Loose): boolean => !spec.nodeName && !status.conditions?.length && !spec.resourceClaims
    this.#touch()
    while (performance.now() < deadline) {
      await setTimeout(50)
      this.plane.check()
      const { at, pulses } = this.#changed
      if (performance.now() - at >= quietMs && this.plane.pulses - pulses >= pulsesInQuiet && !this.all('Pod').some(isUnscheduled))
        return true
    }
    return false
  }

  /** Removes what would keep the controllers busy. Deleting the namespace would cost more than most sequences. */
  async close(): Promise<void> {
    this.plane.observers.delete(this.namespace)
    for (const kind of [
      'HorizontalPodAutoscaler',
      'CronJob',
      'Deployment',
      'ReplicaSet',
      'ReplicationController',
      'StatefulSet',
      'DaemonSet',
      'Job',
      'Pod',
      'PersistentVolumeClaim',
      'PersistentVolume',
      'Node',
      'ResourceSlice',
      'CustomResourceDefinition',
    ])
      for (const { metadata } of this.all(kind)) {
        if (kind === 'Node') this.plane.liveNodes.delete(metadata.name)
        await this.delete(kind, metadata.name, { gracePeriodSeconds: 0, propagationPolicy: 'Background' }).catch(unlessRefused)
      }
  }

  #touch(): void {
    this.#changed = { at: performance.now(), pulses: this.plane.pulses }
  }
}

export function unlessRefused(error: unknown): Refusal {
  if (error instanceof Refusal) return error
  throw error
}
