/** One control plane, as the sequences see it: its watches, its nodes' heartbeats, and a measure of how promptly its controllers react. */
import { createInterface } from 'node:readline'
import { setTimeout } from 'node:timers/promises'
import type { Loose } from '../../kubernetes/apiserver/golden/replay.js'
import { until } from '../../support/until.js'
import type { Open, Send } from '../servers.js'
import { apiVersions, pathOf } from './kinds.js'

export interface Observer {
  observe(type: string, object: Loose): void
}

export class Refusal extends Error {
  readonly status: number

  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}

export const heartbeatMs = 5_000
const pulsePauseMs = 100
export const loadedAt = Date.now()
const leases = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases'

export class Plane {
  /** By namespace. A cluster-scoped object belongs to the namespace whose name it contains. */
  readonly observers = new Map<string, Observer>()
  /** The nodes that send heartbeats. */
  readonly liveNodes = new Set<string>()
  /** How often the ReplicaSet controller has responded to a change. A quiet time counts only if it has responded meanwhile. */
  pulses = 0
  /** The time from which steps compute the timestamps that must be equal on both sides. */
  readonly epochMs: number = loadedAt
  readonly #send: Send
  readonly #open: Open
  #failure: unknown
  #isStopped = false

  constructor(send: Send, open: Open) {
    this.#send = send
    this.#open = open
  }

  now(): number {
    return Date.now()
  }

  observe(type: string, object: Loose): void {
    this.observers.get(namespaceOf(object))?.observe(type, object)
  }

  /** Rejects with a Refusal if the status is an error. */
  async request(method: string, path: string, body?: unknown, type = 'json'): Promise<Loose> {
    const headers = { 'content-type': `application/${type}`, 'user-agent': 'oracle' }
    const { status, body: response, text } = await this.#send(method, path, body, headers)
    if (status >= 300) throw new Refusal(status, response?.message ?? text)
    return response
  }

  /** Resolves when the controllers are running. */
  async start(): Promise<void> {
    for (const kind of apiVersions.keys()) {
      const { metadata } = await this.request('GET', `${pathOf(kind)}?limit=1`)
      let resourceVersion: string = metadata.resourceVersion
      this.#repeat(async () => {
        const response = await this.#open(`${pathOf(kind)}?watch=1&allowWatchBookmarks=1&resourceVersion=${resourceVersion}`)
        for await (const line of createInterface({ input: response })) {
          const { type, object } = JSON.parse(line)
          if (!type || type === 'ERROR') throw new Error(`the watch of ${kind} failed: ${line}`)
          resourceVersion = object.metadata.resourceVersion
          if (type !== 'BOOKMARK') this.observe(type, object)
        }
      })
    }
    this.#repeat(async () => {
      await Promise.all([...this.liveNodes].map((node) => this.heartbeat(node)))
      await setTimeout(heartbeatMs, undefined, { ref: false })
    })
    await this.#startPulse()
    await until('the controllers respond', () => this.#failure !== undefined || this.pulses > 0)
    this.check()
  }

  async heartbeat(name: string): Promise<void> {
    const spec = { holderIdentity: name, renewTime: new Date(this.now()).toISOString().replace('Z', '000Z') }
    const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name }, spec }
    await this.request('PATCH', `${leases}/${name}?fieldManager=oracle`, lease, 'apply-patch+yaml')
  }

  /** Throws if a watch, the heartbeats or the pulse have failed, after which nothing can be compared. */
  check(): void {
    if (this.#failure !== undefined) throw this.#failure
  }

  stop(): void {
    this.#isStopped = true
  }

  async #startPulse(): Promise<void> {
    const labels = { app: 'pulse' }
    const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'none' }] } }
    const spec = { replicas: 0, selector: { matchLabels: labels }, template }
    await this.request('POST', pathOf('ReplicaSet', 'default'), { metadata: { name: 'pulse' }, spec })
    let observed = 0
    this.observers.set('default', {
      observe: (_, { kind, status }) => kind === 'ReplicaSet' && (observed = status.observedGeneration ?? 0),
    })
    this.#repeat(async () => {
      const patch = { spec: { minReadySeconds: this.pulses + 1 } }
      const { metadata } = await this.request('PATCH', pathOf('ReplicaSet', 'default', 'pulse'), patch, 'merge-patch+json')
      do await setTimeout(pulsePauseMs)
      while (observed < metadata.generation && !this.#isStopped)
      this.pulses++
    })
  }

  async #repeat(round: () => Promise<void>): Promise<void> {
    try {
      while (!this.#isStopped) await round()
    } catch (error) {
      this.#failure ??= error
    }
  }
}

export const namespacePattern = /case\d{5}/g

function namespaceOf({ metadata, spec, involvedObject }: Loose): string {
  const names = `${metadata.namespace} ${metadata.name} ${involvedObject?.name} ${spec?.nodeName}`
  return names.match(namespacePattern)?.[0] ?? metadata.namespace
}
