/** Runs a simulated kubelet for each Node with kwok's annotation, for as long as that object exists. The Nodes are its only stored state. */

import { sleep } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import type { CacheGoals } from '../../../kernel/activity.js'
import { isKwokNode, kwokCapacityDefault } from '../../../kubernetes/api/meta/kwok.js'
import { resourceKeyOf } from '../../../kubernetes/api/meta/object.js'
import type { Node } from '../../../kubernetes/api/types/core-v1.js'
import type { BusyActor } from '../../../kubernetes/client/barrier.js'
import { createEventRecorder, type EventRecorder } from '../../../kubernetes/client/events.js'
import { createInformer, type Informer } from '../../../kubernetes/client/informer.js'
import { nodes } from '../../../kubernetes/client/resources.js'
import { kwokAddresses } from '../topology/kwok.js'
import { type Connection, unlessMissing } from './connection.js'
import type { NodePool } from './node-pool.js'

const batchSize = 32
const readTimeoutMs = 5_000
const retryMs = 200

const kwokUidOf = (node: Node | undefined): string | undefined => (isKwokNode(node) ? node?.metadata.uid : undefined)

export class KwokNodes {
  readonly #connection: Connection
  readonly #pool: NodePool
  readonly #informer: Informer<Node>
  /** The UIDs of the Nodes whose kubelet could not be started. They are tried again when another kwok node is removed. */
  readonly #failed = new Set<string | undefined>()
  #events: EventRecorder | undefined
  #syncing: Promise<void> | undefined

  constructor(connection: Connection, pool: NodePool) {
    const { context, client, stopping } = connection
    this.#connection = connection
    this.#pool = pool
    this.#informer = createInformer(context, client, nodes, { select: { metadataOnly: true }, signal: stopping })
  }

  /** Resolves when the existing Nodes have their kubelets. */
  async start(): Promise<void> {
    const onEvent = (...versions: Node[]): void => {
      if (versions.some(isKwokNode)) this.#wake()
    }
    this.#informer.addHandler({ add: onEvent, update: onEvent, delete: onEvent })
    this.#pool.afterExclusive = () => this.#wake()
    this.#connection.ownWork = (goals) => this.#busy(goals)
    this.#connection.context.spawn('kwok nodes', () => this.#informer.run())
    await this.#informer.synced()
    await this.#syncing
  }

  #busy(goals: CacheGoals): BusyActor[] {
    if (this.#syncing) return [{ actor: 'cluster', what: "starting or stopping the Nodes with kwok's annotation" }]
    const isBehind = Number(this.#informer.progress().resourceVersion) < (goals[resourceKeyOf(nodes)] ?? 0)
    return isBehind ? [{ actor: 'cluster', what: 'updating its cache of nodes' }] : []
  }

  #wake(): void {
    this.#syncing ??= Promise.resolve().then(() => this.#syncAll())
  }

  async #syncAll(): Promise<void> {
    const { clock, stopping, context } = this.#connection
    const sync = (name: string): Promise<boolean> =>
      this.#sync(name).catch((error: unknown) => {
        context.log.debug('kwok node not synchronized', { node: name, error: messageOf(error) })
        return false
      })
    while (!stopping.aborted && this.#outdated().length > 0) {
      const results = await this.#pool.exclusive(() => Promise.all(this.#outdated().slice(0, batchSize).map(sync)))
      if (results.includes(false)) await sleep(clock, retryMs, stopping).catch(() => {})
    }
    this.#syncing = undefined
  }

  /** Returns the names of the nodes whose kubelet must be started or removed, according to the informer's cache. */
  #outdated(): string[] {
    const { cache } = this.#informer
    const names = new Set([...this.#pool.list().map(({ name }) => name), ...cache.list().map(({ metadata }) => metadata.name)])
    return [...names].filter((name) => this.#stepFor(name, cache.get(name)) !== undefined)
  }

  #stepFor(name: string, node: Node | undefined): 'start' | 'remove' | undefined {
    const member = this.#pool.find(name)
    const uid = kwokUidOf(node)
    if (!member) return uid && !this.#failed.has(uid) ? 'start' : undefined
    const runningUid = member.kubelet?.kwokUid
    return runningUid && runningUid !== uid ? 'remove' : undefined
  }

  /**
   * Reads the Node from the API, and starts or removes its kubelet. Returns false if there was nothing to do because the cache was behind,
   * as it can be after a reset.
   */
  async #sync(name: string): Promise<boolean> {
    const read = (signal: AbortSignal) => this.#connection.client.get(nodes, name, { signal }).catch(unlessMissing)
    const node = await this.#connection.call(`read node "${name}"`, { timeoutMs: readTimeoutMs }, read)
    const step = this.#stepFor(name, node)
    if (step === 'start' && node) await this.#startKubelet(node).catch((error: unknown) => this.#giveUp(node, error))
    if (step === 'remove') {
      await this.#pool.remove(name)
      this.#failed.clear()
    }
    return step !== undefined
  }

  async #startKubelet(node: Node): Promise<void> {
    const { name, uid: kwokUid = '' } = node.metadata
    // The capacity is only for the kubelet's statistics and eviction thresholds.
    const kubelet = { kwokUid, capacity: node.status?.capacity ?? kwokCapacityDefault, ...kwokAddresses(node, this.#pool.addresses()) }
    await this.#pool.start({ name, number: 0, running: true, kubelet })
  }

  #giveUp(node: Node, error: unknown): void {
    const { context, client, stopping } = this.#connection
    if (stopping.aborted) return
    this.#failed.add(node.metadata.uid)
    const message = `Cannot run the kwok node "${node.metadata.name}": ${messageOf(error)}`
    context.log.warn(message)
    this.#events ??= createEventRecorder({ context, client, component: 'troupe' })
    this.#events.event(node, 'Warning', 'KubeletSetupFailed', message)
  }
}
