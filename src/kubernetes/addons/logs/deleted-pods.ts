/**
 * Reads the rest of deleted pods' logs, which Troupe's kubelets keep for a while. A stream's cursor stays for as long as the kubelet has
 * its log, so that a later collector does not store the lines again.
 */
import { sleep } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import { createBackoff } from '../../client/backoff.js'
import { type RetainedIndex, type RetainedPod, retainedLogsPath } from '../../node/kubelet/protocol.js'
import { type CopyParts, copyLog, kubeletPath, openTimeoutMs, parseStream } from './copy.js'

interface Parts extends CopyParts {
  /** Whether the pod is in the API, or a tail is still reading it. */
  isFollowed(uid: string): boolean
  isPaused(): boolean
}

export class DeletedPods {
  readonly #parts: Parts
  /** Nodes that are being checked, and whether another check has been requested since. */
  readonly #checking = new Map<string, boolean>()
  /** By node: the uids of pods that have been read to the end. */
  readonly #collected = new Map<string, Set<string>>()

  constructor(parts: Parts) {
    this.#parts = parts
  }

  get isIdle(): boolean {
    return this.#checking.size === 0
  }

  check(node: string): void {
    const isRunning = this.#checking.has(node)
    this.#checking.set(node, true)
    if (!isRunning) this.#parts.context.spawn('read deleted pods', () => this.#untilCollected(node))
  }

  async #untilCollected(node: string): Promise<void> {
    const { clock, random, log, signal } = this.#parts.context
    const backoff = createBackoff(random, { firstMs: 100, maxMs: 5_000 })
    while (!signal.aborted && !this.#parts.isPaused()) {
      this.#checking.set(node, false)
      const isComplete = await this.#collect(node).catch((error: unknown) =>
        log.debug("Cannot read deleted pods' logs; retrying", { node, error: messageOf(error) }),
      )
      if (isComplete && !this.#checking.get(node)) break
      await sleep(clock, backoff.next(), signal).catch(() => {})
    }
    this.#checking.delete(node)
  }

  /** Returns false while a deleted pod's containers are still stopping. */
  async #collect(node: string): Promise<boolean> {
    const { store, isFollowed, isTroupeNode } = this.#parts
    // Chosen before the request, whose response says nothing about later pods.
    const ended = [...store.cursors.keys()].flatMap((stream) => {
      const pod = stream.endsWith(node) ? parseStream(stream) : undefined
      return pod?.node === node && !isFollowed(pod.uid) ? [{ stream, uid: pod.uid }] : []
    })
    const { deleted = [], present = [] } = (isTroupeNode(node) && (await this.#get<RetainedIndex>(node, ''))) || {}
    const kept = new Set([...deleted, ...present])
    for (const { stream, uid } of ended) if (!kept.has(uid)) store.cursors.delete(stream)
    const collected = new Set(deleted.filter((uid) => this.#collected.get(node)?.has(uid)))
    if (deleted.length > 0) this.#collected.set(node, collected)
    else this.#collected.delete(node)
    for (const uid of deleted) {
      if (collected.has(uid) || isFollowed(uid)) continue
      await this.#copy(node, uid)
      collected.add(uid)
    }
    return present.every((uid) => isFollowed(uid) || collected.has(uid))
  }

  async #copy(node: string, uid: string): Promise<void> {
    const found = await this.#get<RetainedPod>(node, encodeURIComponent(uid))
    if (!found) return
    const { namespace, name: pod, labels } = found
    for (const { name: container } of found.containers)
      await copyLog(this.#parts, () => ({ namespace, pod, uid, container, node, labels }), {
        follow: false,
        attempt: new AbortController(),
      })
  }

  /** Undefined if the kubelet does not keep it. */
  async #get<T>(node: string, name: string): Promise<T | undefined> {
    const { transport, limit } = this.#parts
    const request = { method: 'GET', path: kubeletPath(node, retainedLogsPath + name), headers: { accept: '*/*' } }
    const { status, body } = await limit(() => transport.request(request, { timeoutMs: openTimeoutMs }))
    if (status === 404) return undefined
    if (status !== 200) throw new Error(`HTTP status ${status}`)
    return JSON.parse(new TextDecoder().decode(body)) as T
  }
}
