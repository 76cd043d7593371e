/** One test file's use of a cluster. It records whether the file did anything that a reset cannot undo. */

import { CodedError } from '../../base/errors.js'
import { controlOf } from '../../cluster/threads/control/endpoint.js'
import { factsOf, methods } from '../../cluster/threads/control/methods.js'
import { keepsFiles, readsOtherFiles } from '../../cluster/threads/remote/pool-lease.js'
import { exactJson } from '../../kubernetes/api/codec/exact-json.js'
import type { Cluster, ClusterOptions, JournalEntry } from '../index.js'

/** The members of a Cluster that hold methods. */
const groups = new Set(['federation', ...Object.keys(methods).flatMap((name) => name.split('.').slice(0, -1))])

/**
 * Clusters with the same key can replace each other. Undefined if the cluster cannot be shared: a callback or signal belongs to one test
 * file, add-ons keep logs, metrics and cloud state outside the API, chaos objects can harm anything, and a flag's file may be edited.
 */
export function keyOf(options: ClusterOptions): string | undefined {
  const hasAddons = [options.addons || []].flat().some((name) => name !== 'none')
  if (options.onLog || options.signal || hasAddons || options.chaos || readsOtherFiles(options)) return undefined
  return exactJson(Object.fromEntries(Object.entries(options).sort(([a], [b]) => (a < b ? -1 : 1))))
}

/** Returns whether the cluster is as good as new. A lease does not see what other clients did. */
export async function resetToStart(cluster: Cluster): Promise<boolean> {
  if (cluster.state !== 'running') return false
  await cluster.reset()
  if (controlOf(cluster).isUsed || (await keepsPrograms(cluster))) return false
  if (await keepsFiles(cluster)) return false
  return (await cluster.actors()).every(({ restarts }) => restarts === 0) && cluster.crashes().length === 0
}

/** A pod that outlives the reset keeps its memory and its container's files, which any request to it may have changed. */
async function keepsPrograms({ runtime, client }: Cluster): Promise<boolean> {
  return runtime.name !== 'sim' && (await client.list('pods', { allNamespaces: true, limit: 1 })).length > 0
}

/** The time of the last journal entry of each cluster's start. */
const startedAt = new WeakMap<Cluster, number>()

export class Lease {
  /** A lease whose journal has the cluster's start, and nothing of earlier leases. */
  static async next(cluster: Cluster, { cutsConnections = false } = {}): Promise<Lease> {
    let last = 0
    for await (const { at } of cluster.journal()) last = Math.max(last, at)
    const first = startedAt.get(cluster) ?? last
    startedAt.set(cluster, first)
    return new Lease(cluster, ({ at }) => at > first && at <= last, cutsConnections)
  }

  readonly cluster: Cluster
  /** What the test file gets. */
  readonly handle: Cluster
  /** Whether the cluster is known to be as it was after its start. Any use of the handle ends that. */
  isPristine = false
  readonly #isFromEarlierFile: (entry: JournalEntry) => boolean
  readonly #cutsConnections: boolean
  #lasting = false
  #pending = 0
  #ended = false

  constructor(cluster: Cluster, isFromEarlierFile: (entry: JournalEntry) => boolean = () => false, cutsConnections = false) {
    this.#cutsConnections = cutsConnections
    this.cluster = cluster
    this.#isFromEarlierFile = isFromEarlierFile
    this.handle = this.#track(cluster, '')
  }

  /** Refuses further calls, such as those of a timer that the file left running. Returns whether a reset undoes all that the file did. */
  end(): boolean {
    this.#ended = true
    return !this.#lasting && this.#pending === 0
  }

  /** Keeps the cluster from being passed on, after a reset that failed. */
  spoil(): void {
    this.#lasting = true
    this.isPristine = false
  }

  #track<T extends object>(target: T, prefix: string): T {
    const members = new Map<string, { readonly value: unknown; readonly tracked: unknown }>()
    const get = (_: T, member: string | symbol): unknown => {
      const value = Reflect.get(target, member)
      // A dashboard takes the internals.
      if (member === Symbol.for('troupe.internals')) this.#lasting = true
      if (member === 'events') this.#recordEffect('disconnect')
      if (typeof member === 'symbol' || !Object.hasOwn(target, member)) return value
      this.isPristine = false
      const path = prefix + member
      if (!groups.has(path) && (typeof value !== 'function' || factsOf(path)?.returns === 'value')) return value
      if (members.get(member)?.value !== value) {
        const call = (...args: unknown[]): unknown => this.#call(path, () => Reflect.apply(value as () => unknown, target, args), args)
        members.set(member, { value, tracked: groups.has(path) ? this.#track(value as object, `${path}.`) : call })
      }
      return members.get(member)?.tracked
    }
    return new Proxy(target, { get, set: (_, member, value) => (this.#lasting = true) && Reflect.set(target, member, value) })
  }

  #call(path: string, call: () => unknown, [first]: readonly unknown[]): unknown {
    const facts = factsOf(path)
    if (this.#ended) {
      const error = new CodedError('NotRunning', `Cannot call cluster.${path}(): the test file or block of this useCluster() has ended`)
      if (facts?.returns) throw error
      return path === 'stop' ? Promise.resolve() : Promise.reject(error)
    }
    this.#recordEffect(path === 'journal' && Object(first).follow ? 'disconnect' : facts?.undoneBy)
    const result = call()
    if (path === 'journal') return this.#ownEntries(result as AsyncIterable<JournalEntry>)
    if (facts?.returns) return result
    this.#pending++
    if (path === 'reset') Promise.resolve(result).catch(() => this.spoil())
    return Promise.resolve(result).finally(() => this.#pending--)
  }

  #recordEffect(undoneBy: 'reset' | 'disconnect' | undefined): void {
    if (!undoneBy || (undoneBy === 'disconnect' && !this.#cutsConnections)) this.#lasting = true
  }

  async *#ownEntries(entries: AsyncIterable<JournalEntry>): AsyncGenerator<JournalEntry> {
    for await (const entry of entries) if (!this.#isFromEarlierFile(entry)) yield entry
  }
}
