/** Masks the values of Secrets in the errors of a Cluster's methods, and in the results of the methods that report on the cluster. */

import { codeOf } from '../../../base/errors.js'
import { isRecord } from '../../../base/records.js'
import type { ClusterMonitor } from '../../../faults/live-checks.js'
import type { ChaosResult } from '../../../faults/result.js'
import type { SecretValues } from '../../../faults/verdicts/secrets.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { methodPaths } from '../control/methods.js'
import { replicaNames } from '../topology/topology.js'
import type { Cluster } from '../types.js'
import type { ClusterChaos } from './chaos.js'
import { Connection } from './connection.js'
import { splitMethodPath } from './method-path.js'
import type { ClusterParts } from './parts.js'
import { SecretWatch } from './secret-watch.js'

type Method = (...args: unknown[]) => unknown

/** How long to wait for the latest Secrets. After that, a text is masked with the values that are already known. */
const catchUpMs = 2_000
/** Errors with these codes describe the call and not the cluster, so they are masked without waiting for the latest Secrets. */
const promptCodes = ['Aborted', 'NotRunning', 'InvalidOption', 'DeadlineExceeded', 'NotFound']
/** stop() is left out: it cannot fail, and its callers share one promise. */
const maskedMethods = methodPaths.filter((name) => name !== 'stop')

export class ClusterMask {
  readonly #values: SecretValues
  readonly #connection: Connection
  readonly #watch: SecretWatch

  /** Starts to watch the Secrets. */
  constructor(parts: ClusterParts) {
    const { replicas, components } = parts.settings
    this.#values = parts.secrets
    this.#connection = new Connection(parts)
    this.#watch = new SecretWatch(this.#connection, replicaNames(replicas), this.#values)
    this.#watch.start({ isEncrypted: components?.apiServer.encryption !== undefined })
  }

  /** Resolves when the latest Secrets are known, and rejects if they cannot be read. */
  catchUp(timeoutMs = catchUpMs): Promise<void> {
    return this.#connection.call('read the Secrets', { timeoutMs }, (signal) => this.#watch.catchUp(signal))
  }

  async maskError(error: unknown): Promise<unknown> {
    if (!promptCodes.includes(codeOf(error) ?? '')) await this.catchUp().catch(() => {})
    return this.#values.maskError(error)
  }

  /** Replaces the cluster's methods with masking ones, in place. diagnostics() masks its own text, before it shortens the lines. */
  protect(cluster: Cluster): Cluster {
    const { why, status, actors, crashes, chaos } = cluster
    const { run, monitor } = chaos
    Object.assign(cluster, {
      why: async (...args) => this.#maskLatest(await why(...args)),
      // These methods do not wait for the latest Secrets, because they are polled, and must respond at once while the store is down.
      status: async (...args) => this.#values.maskData(await status(...args)),
      actors: async (...args) => this.#values.maskData(await actors(...args)),
      crashes: (...args) => this.#values.maskData(crashes(...args)),
    } satisfies Partial<Cluster>)
    chaos.run = (...args) => this.#maskRun(run, ...args)
    chaos.monitor = async (...args) => this.#maskMonitor(await monitor(...args))
    for (const path of maskedMethods) {
      const [name, group] = splitMethodPath(path)
      const owner: object = group ? Reflect.get(cluster, group) : cluster
      Reflect.set(owner, name, this.#withMaskedErrors(Reflect.get(owner, name).bind(owner)))
    }
    return cluster
  }

  async #maskLatest<T>(data: T): Promise<T> {
    await this.catchUp().catch(() => {})
    return this.#values.maskData(data)
  }

  #withMaskedErrors(method: Method): Method {
    const fail = async (error: unknown, args: readonly unknown[]): Promise<never> => {
      this.#learnArguments(args)
      throw await this.maskError(error)
    }
    return (...args) => {
      try {
        const result = method(...args)
        return result instanceof Promise ? result.catch((error: unknown) => fail(error, args)) : result
      } catch (error) {
        throw this.#values.maskError(error)
      }
    }
  }

  /** Learns from a failed call's arguments what the store never saw: the values of a refused Secret, and the name of a missing object. */
  #learnArguments([subject, patch]: readonly unknown[]): void {
    if (typeof subject === 'string' && /^[\w.-]+\/[\w.-]+$/.test(subject)) this.#values.names.learnPath(subject)
    if (isRecord(subject)) this.#values.learn(subject as KubeObject)
    const isSecret = typeof subject === 'string' ? /^secrets?\//i.test(subject) : Object(subject).kind === 'Secret'
    if (isSecret && isRecord(patch)) this.#values.learn({ ...patch, apiVersion: 'v1', kind: 'Secret', metadata: { name: '' } })
  }

  #maskRun(run: ClusterChaos['run'], ...[plan, options]: Parameters<ClusterChaos['run']>): ReturnType<ClusterChaos['run']> {
    const values = this.#values
    const onEvent = options?.onEvent
    const running = run(plan, typeof onEvent === 'function' ? { ...options, onEvent: (event) => onEvent(values.maskData(event)) } : options)
    const result = running.result.then(
      (unmasked) => this.#maskResult(unmasked),
      (error: unknown) => Promise.reject(values.maskError(error)),
    )
    result.catch(() => {})
    return {
      result,
      async *[Symbol.asyncIterator]() {
        for await (const event of running) yield values.maskData(event)
      },
    }
  }

  /** Masks a chaos run's result. The lines of a client's history must stay valid JSON, so only the string values in them are masked. */
  async #maskResult(result: ChaosResult): Promise<ChaosResult> {
    const { clients } = result
    if (!clients) return this.#maskLatest(result)
    const masked = await this.#maskLatest({ ...result, clients: clients.map((client) => ({ ...client, history: '' })) })
    const maskStrings = (history = ''): string =>
      history.replace(/"((?:[^"\\\n]|\\.)*)"(\s*:)?/g, (whole, text, isKey) => (isKey ? whole : `"${this.#values.mask(text)}"`))
    return { ...masked, clients: masked.clients.map((client, i) => ({ ...client, history: maskStrings(clients[i]?.history) })) }
  }

  #maskMonitor(monitor: ClusterMonitor): ClusterMonitor {
    for (const name of ['unconverged', 'awaitProbation', 'violations', 'summary'] as const) {
      const report = (monitor[name] as Method).bind(monitor)
      const mask = (found: unknown): unknown => (found instanceof Promise ? found.then(mask) : this.#values.maskData(found))
      Reflect.set(monitor, name, (...args: unknown[]) => mask(report(...args)))
    }
    return Object.assign(monitor, { preexisting: this.#values.maskData(monitor.preexisting) })
  }
}
