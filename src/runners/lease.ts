/** One test file's use of a cluster. It records whether the file did anything that a reset cannot undo. */
import { CodedError } from '../base/errors.js'
import type { Cluster, JournalEntry } from '../index.js'

/** Calls that leave nothing behind after a reset. Every other call, also one that is added later, ends the sharing of the cluster. */
const undoable = new Set([
  ...['apply', 'delete', 'waitFor', 'checkpoint', 'reset', 'diagnostics', 'status', 'actors', 'crashes', 'journal'],
  ...['get', 'list', 'create', 'update', 'patch', 'delete', 'logs', 'apiResources', 'apiVersions', 'version'].map(
    (name) => `client.${name}`,
  ),
  ...['crash', 'setReady', 'writeLog', 'finish'].map((name) => `pods.${name}`),
  ...['webhooks.install', 'clock.now', 'nodes.list', 'chaos.active', 'store.status', 'store.members', 'tokens.list'],
])
const groups = new Set(['client', 'clock', 'nodes', 'pods', 'cloud', 'tokens', 'logs', 'webhooks', 'chaos', 'store', 'federation'])
/** These return no promise, so they fail by throwing. */
const synchronous = /^(journal|trace|client\.watch|chaos\.run|store\.snapshot)$/
const getters = /^(crashes|clock\.now|nodes\.list|cloud\.instances|chaos\.active)$/

export class Lease {
  readonly cluster: Cluster
  /** What the test file gets. */
  readonly handle: Cluster
  readonly #isFromEarlierFile: (entry: JournalEntry) => boolean
  #lasting = false
  #pending = 0
  #ended = false

  constructor(cluster: Cluster, isFromEarlierFile: (entry: JournalEntry) => boolean = () => false) {
    this.cluster = cluster
    this.#isFromEarlierFile = isFromEarlierFile
    this.handle = this.#track(cluster, '')
  }

  /** Refuses further calls, such as those of a timer that the file left running. Returns whether a reset undoes all that the file did. */
  end(): boolean {
    this.#ended = true
    return !this.#lasting && this.#pending === 0
  }

  #track<T extends object>(target: T, prefix: string): T {
    const members = new Map<string, { readonly value: unknown; readonly tracked: unknown }>()
    const get = (_: T, member: string | symbol): unknown => {
      const value = Reflect.get(target, member)
      // A dashboard takes the internals.
      if (member === Symbol.for('troupe.internals') || member === 'events') this.#lasting = true
      if (typeof member === 'symbol' || !Object.hasOwn(target, member)) return value
      const path = prefix + member
      if (!groups.has(path) && (typeof value !== 'function' || getters.test(path))) return value
      if (members.get(member)?.value !== value) {
        const call = (...args: unknown[]): unknown => this.#call(path, () => Reflect.apply(value as () => unknown, target, args), args)
        members.set(member, { value, tracked: groups.has(path) ? this.#track(value as object, `${path}.`) : call })
      }
      return members.get(member)?.tracked
    }
    return new Proxy(target, { get, set: (_, member, value) => (this.#lasting = true) && Reflect.set(target, member, value) })
  }

  #call(path: string, call: () => unknown, [first]: readonly unknown[]): unknown {
    if (this.#ended) {
      const error = new CodedError('NotRunning', `Cannot call cluster.${path}(): the test file or block of this useCluster() has ended`)
      if (synchronous.test(path)) throw error
      return path === 'stop' ? Promise.resolve() : Promise.reject(error)
    }
    if (!undoable.has(path) || (path === 'journal' && Object(first).follow)) this.#lasting = true
    const result = call()
    if (path === 'journal') return this.#ownEntries(result as AsyncIterable<JournalEntry>)
    if (synchronous.test(path)) return result
    this.#pending++
    return Promise.resolve(result).finally(() => this.#pending--)
  }

  async *#ownEntries(entries: AsyncIterable<JournalEntry>): AsyncGenerator<JournalEntry> {
    for await (const entry of entries) if (!this.#isFromEarlierFile(entry)) yield entry
  }
}
