/**
 * Runs the operator in the pods of its Deployment. The pods last for the whole hunt. The kubelet restarts a killed container at once, and
 * the gateway holds the new container's requests until start() has handed it out.
 */

import { type Clock, sleep } from '../../../base/clock.js'
import type { GatewayClient } from '../../../cluster/threads/gateway.js'
import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import type { Started } from '../../../cluster/threads/lifecycle.js'
import type { Cluster } from '../../../cluster/threads/types.js'
import { type ApiFrame, type ApiRequest, userOfActor } from '../../../kubernetes/apiserver/protocol.js'
import type { Observer } from '../observer.js'
import { operatorName } from '../operator.js'
import type { ContainerProcess, Gateway, Launcher, ProcessOptions, RunningProcess } from '../ports.js'
import type { OperatorHost, ServeReplica } from './host.js'
import { operatorContainer, operatorNode } from './pod-template.js'
import type { Release } from './release.js'

export interface PodParts {
  readonly cluster: Cluster
  readonly system: Started
  readonly clock: Clock
  readonly observer: Observer
  readonly launcher: Launcher
  readonly release: Release
  /** Of the gateway. */
  readonly port: number
  /** Undefined if the container has ended. */
  findContainer(id: string): ContainerProcess | undefined
}

interface Slot {
  pod?: string | undefined
  /** Absent from a kill or an exit until the next start(). */
  process?: ContainerProcess | undefined
  isServing?: boolean
  /** The last container that was handed out or found to have ended. */
  usedId?: string
}

const pollMs = 10
const statusPolls = 1_000
const lineLengthMax = 2_000

export class PodHost implements OperatorHost {
  readonly replicas: number
  /** The ports of its webhooks. */
  ports: readonly number[] = []
  readonly #parts: PodParts
  readonly #container: string
  readonly #slots: readonly Slot[]
  readonly #clients = new Map<string, GatewayClient>()
  #gateway: Gateway | undefined

  constructor(parts: PodParts) {
    this.#parts = parts
    this.replicas = parts.release.replicas
    this.#container = operatorContainer(parts.release.deployment)?.name ?? ''
    this.#slots = Array.from({ length: this.replicas }, () => ({}))
  }

  async open(serve: ServeReplica): Promise<void> {
    const { system, launcher, release, port } = this.#parts
    this.#gateway = await launcher.openGateway(system, {
      name: operatorName,
      namespace: release.namespace,
      user: userOfActor('external', operatorName),
      pods: { port, authenticate: (token) => this.#authenticate(token) },
      serve: (raw, signal, client) => this.#serve(serve, raw, signal, client),
    })
  }

  async start(replica: number, onOutput: ProcessOptions['onOutput'], signal: AbortSignal): Promise<RunningProcess> {
    const { clock, findContainer } = this.#parts
    const slot = this.#slots[replica] as Slot
    for (; ; await sleep(clock, pollMs, signal)) {
      const { state, containerID: id } = this.#statusOf(slot) ?? {}
      if (!state?.running || id === slot.usedId) continue
      slot.usedId = id
      const process = findContainer(id.replace(/^.*\//, ''))
      if (!process) continue
      Object.assign(slot, { process, isServing: false })
      const logged = this.#followLog(slot, onOutput, signal).catch(() => {})
      const exit = process.ended.then(async () => {
        if (slot.process !== process) return { ok: false, message: 'was ended by SIGKILL' }
        this.disconnect(replica)
        const code = await this.#exitCode(slot, id, signal).catch(() => undefined)
        await Promise.race([logged, sleep(clock, 20 * pollMs, signal).catch(() => {})])
        return { ok: code === 0, message: code === undefined ? 'exited' : `exited with code ${code}` }
      })
      return { ...process, exit }
    }
  }

  disconnect(replica: number): void {
    const slot = this.#slots[replica] as Slot
    if (slot.process) this.#gateway?.disconnect(slot.pod)
    slot.process = undefined
  }

  isServing(replica: number): boolean {
    const slot = this.#slots[replica] as Slot
    if (this.ports.length === 0) return true
    if (slot.process) slot.isServing ||= this.ports.every((port) => slot.process?.isListening(port))
    return slot.process !== undefined && slot.isServing === true
  }

  /** A reset writes back the pod status that it has read. If the kubelet reported a new container meanwhile, that report would be lost. */
  async untilStopped(): Promise<void> {
    const { clock, system } = this.#parts
    const isRestarting = (slot: Slot): boolean => {
      const status = this.#statusOf(slot)
      return slot.usedId !== undefined && status !== undefined && (status.containerID === slot.usedId || !status.state?.running)
    }
    for (let poll = 0; poll < statusPolls && !system.signal.aborted && this.#slots.some(isRestarting); poll++) await sleep(clock, pollMs)
  }

  close(): void {
    this.#gateway?.close()
  }

  #pods(): Unstructured[] {
    const { namespace, name } = this.#parts.release.deployment.metadata
    return (this.#parts.observer.objects() as Unstructured[]).filter(({ kind, metadata, spec }) => {
      if (kind !== 'Pod' || spec.nodeName !== operatorNode || metadata.namespace !== namespace || metadata.deletionTimestamp) return false
      return metadata.ownerReferences?.[0]?.name === `${name}-${metadata.labels?.['pod-template-hash']}`
    })
  }

  /** A slot keeps its pod for as long as that exists. */
  #statusOf(slot: Slot): Unstructured['status'] {
    const pods = this.#pods()
    const pod =
      pods.find(({ metadata }) => metadata.name === slot.pod) ??
      pods.find(({ metadata }) => !this.#slots.some((other) => other.pod === metadata.name))
    slot.pod = pod?.metadata.name
    return pod?.status?.containerStatuses?.find(({ name }: { name: string }) => name === this.#container)
  }

  async #exitCode(slot: Slot, id: string, signal: AbortSignal): Promise<number | undefined> {
    for (let poll = 0; poll < statusPolls; poll++) {
      const { state, lastState } = this.#statusOf(slot) ?? {}
      const ended = [state?.terminated, lastState?.terminated].find((one) => one?.containerID === id)
      if (ended) return ended.exitCode
      await sleep(this.#parts.clock, pollMs, signal)
    }
    return undefined
  }

  async #followLog({ pod }: Slot, onOutput: ProcessOptions['onOutput'], signal: AbortSignal): Promise<void> {
    const { system, release } = this.#parts
    const path = `/api/v1/namespaces/${release.deployment.metadata.namespace}/pods/${pod}/log?follow=true&container=${this.#container}`
    const { status, chunks } = await system.transport.open({ method: 'GET', path }, { signal })
    const decoder = new TextDecoder()
    let rest = ''
    for await (const chunk of chunks) {
      const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n').map((line) => line.slice(0, lineLengthMax))
      rest = lines.pop() ?? ''
      if (status === 200 && lines.length > 0) onOutput(lines)
    }
  }

  async #authenticate(token: string): Promise<GatewayClient | undefined> {
    const known = this.#clients.get(token)
    if (known || !token) return known
    const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', metadata: {}, spec: { token } }
    const { status } = await this.#parts.cluster.client.create(review)
    if (!status?.authenticated) return undefined
    const { username: name, groups = [], extra } = status.user
    const client = { user: { name, groups }, pod: extra?.['authentication.kubernetes.io/pod-name']?.[0] }
    this.#clients.set(token, client)
    return client
  }

  /** A token that is bound to no pod counts as the first replica's. */
  async *#serve(serve: ServeReplica, raw: ApiRequest, signal: AbortSignal, { user, pod }: GatewayClient): AsyncGenerator<ApiFrame> {
    for (; ; await sleep(this.#parts.clock, pollMs, signal)) {
      const replica = this.#slots.findIndex((slot) => slot.process && (pod === undefined || slot.pod === pod))
      if (replica >= 0) return yield* serve(replica, user.name, raw, signal)
    }
  }
}
