/**
 * Learns every value that the cluster's Secrets have while it runs, so that a report can mask a value that has since been replaced or
 * deleted. It watches the store directly, which works even while the API server is down. Only encrypted Secrets are read through the API.
 */

import { sleep } from '../../../base/clock.js'
import { codeOf } from '../../../base/errors.js'
import type { StoreReader } from '../../../faults/live-checks.js'
import type { SecretValues } from '../../../faults/verdicts/secrets.js'
import type { ActorRef } from '../../../kernel/context.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { secrets } from '../../../kubernetes/client/resources.js'
import type { KeyValue, StoreProtocol } from '../../../store/protocol.js'
import type { Connection } from './connection.js'
import { listAll, listAndWatch } from './list-watch.js'
import { createStoreReader } from './store-reader.js'

const registry = { key: '/registry/', end: '/registry0' }
const secretKeys = { key: '/registry/secrets/', end: '/registry/secrets0' }
/** A replica that does not respond within this time may be paused, so the watch moves to the next. */
const failoverMs = 500
const retryMs = 100
const pollMs = 5

export class SecretWatch {
  readonly #connection: Connection
  readonly #replicas: readonly string[]
  readonly #store: StoreReader
  readonly #values: SecretValues
  /** Selects the replica in use, modulo the number of replicas. It increases at each failover. */
  #turn = 0
  #attempt = new AbortController()
  /** All changes up to this revision are known. It is 0 until the Secrets have been listed. */
  #revision = 0
  #namesRevision = 0
  #usesApi = false

  constructor(connection: Connection, replicas: readonly string[], values: SecretValues) {
    this.#connection = connection
    this.#replicas = replicas
    this.#store = createStoreReader(connection.context, replicas)
    this.#values = values
  }

  /** Watches until the cluster stops. */
  start({ isEncrypted }: { readonly isEncrypted: boolean }): void {
    this.#connection.stopping.addEventListener('abort', () => this.#attempt.abort())
    void this.#watchStore()
    if (isEncrypted) void this.#watchApi()
  }

  /** Resolves when every Secret that was written before the call is known. It tries until the signal is aborted. */
  async catchUp(signal: AbortSignal): Promise<void> {
    const { clock } = this.#connection
    for (let goal = Number.POSITIVE_INFINITY; this.#revision < goal;) {
      signal.throwIfAborted()
      const turn = this.#turn
      try {
        // This call also makes the replica report its progress to the watch, which advances #revision.
        const { revision } = await this.#replica().call('readRevision', {}, { signal, timeoutMs: failoverMs })
        goal = Math.min(goal, revision)
        if (this.#revision < goal) await sleep(clock, pollMs, signal)
      } catch {
        if (!signal.aborted && this.#replicas.length > 1) this.#leave(turn)
        await sleep(clock, retryMs, signal)
      }
    }
    if (this.#usesApi) for (const one of (await listAll(this.#connection, secrets, { signal })).items) this.#learn(one)
    if (!this.#values.isEmpty) await this.#readNames()
  }

  #replica(): ActorRef<StoreProtocol> {
    return this.#connection.context.actor<StoreProtocol>(this.#replicas[this.#turn % this.#replicas.length] ?? '')
  }

  /** Fails over to the next replica and restarts the watch, unless another caller has already done so since `turn`. */
  #leave(turn: number): void {
    if (turn !== this.#turn) return
    this.#turn++
    this.#attempt.abort()
  }

  async #watchStore(): Promise<void> {
    const { clock, stopping } = this.#connection
    while (!stopping.aborted) {
      this.#attempt = new AbortController()
      const turn = this.#turn
      const replica = this.#replica()
      const { signal } = this.#attempt
      try {
        if (this.#revision === 0) await this.#list()
        for await (const { events, revision } of replica.stream(
          'watch',
          { ...secretKeys, startRevision: this.#revision + 1 },
          { signal },
        )) {
          for (const { type, item } of events)
            if (type === 'put') this.#learnStored(item)
            else this.#values.noteDeletion(item.key.slice(secretKeys.key.length))
          this.#revision = revision
        }
      } catch (error) {
        if (codeOf(error) === 'Compacted') this.#revision = 0
      }
      this.#leave(turn)
      await sleep(clock, retryMs, stopping).catch(() => {})
    }
  }

  async #list(): Promise<void> {
    const { items, revision } = await this.#store.range(secretKeys, { timeoutMs: 0 })
    for (const item of items) this.#learnStored(item)
    this.#revision = revision
  }

  #learnStored({ value }: KeyValue): void {
    // A stored value that is not JSON is encrypted.
    if (value[0] !== '{'.charCodeAt(0)) {
      void this.#watchApi()
      return
    }
    try {
      this.#learn(JSON.parse(Buffer.from(value).toString()))
    } catch {
      // No pod can read a damaged Secret, and it must not keep the later ones from being learned.
    }
  }

  #learn(secret: object): void {
    this.#values.learn({ ...secret, apiVersion: 'v1', kind: 'Secret' } as KubeObject)
  }

  async #watchApi(): Promise<void> {
    if (this.#usesApi) return
    this.#usesApi = true
    const { clock, stopping: signal } = this.#connection
    while (!signal.aborted)
      try {
        for await (const event of listAndWatch(this.#connection, secrets, { signal }))
          if (event !== 'SYNCED' && event.type !== 'DELETED') this.#learn(event.object)
      } catch {
        await sleep(clock, 10 * retryMs, signal).catch(() => {})
      }
  }

  /** Learns the names of new objects. A Secret often holds its application's name, which must stay readable where it names an object. */
  async #readNames(): Promise<void> {
    const query = { ...registry, keysOnly: true, minCreateRevision: this.#namesRevision + 1 }
    const { items, revision } = await this.#store.range(query)
    for (const { key } of items) if (!key.startsWith('/registry/events/')) this.#values.names.learnPath(key.slice(registry.key.length))
    this.#namesRevision = revision
  }
}
