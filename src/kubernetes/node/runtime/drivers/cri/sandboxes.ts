/** A node's sandboxes in a CRI runtime. */

import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CodedError } from '../../../../../base/errors.js'
import { writeAtomically } from '../../../../../base/machine/atomic-write.js'
import type { ContainerResources, Sandbox, SandboxConfig } from '../../runtime.js'
import { removeWithMounts, unmountBelow } from '../mount-points.js'
import { type CriConnection, ignoreNotFound } from './connection.js'
import type { CriInfo } from './info.js'
import { sandboxReady } from './messages.js'
import { configurePodCgroup, removePodCgroup } from './pod-cgroup.js'
import { recordAnnotation, sandboxRequest } from './requests.js'

const uidLabel = 'io.kubernetes.pod.uid'

interface Entry extends Omit<Sandbox, 'ready'> {
  config: SandboxConfig
  stopped?: Promise<void> | undefined
}

export class CriSandboxes {
  readonly #cri: CriConnection
  readonly #entries = new Map<string, Entry>()

  constructor(cri: CriConnection) {
    this.#cri = cri
  }

  /** Whether this node has the sandbox, and has not stopped it. */
  isInUse(id: string): boolean {
    return this.#entries.has(id) && !this.#entries.get(id)?.stopped
  }

  /**
   * Also stops the sandboxes whose pause container has died, because the runtime would keep their addresses. While `hasContainers`, that
   * waits for the kubelet to stop those gracefully.
   */
  async list(hasContainers: (id: string) => boolean): Promise<Sandbox[]> {
    const read = async (id: string, ready: boolean): Promise<Sandbox> => {
      const { config, createdAt, stopped } = await this.get(id)
      // After a failure, the next list tries again.
      if (!ready && !stopped && !hasContainers(id)) await this.stop(id).catch(() => {})
      return { id, config, createdAt, ready }
    }
    const found = await Promise.all((await this.#find({})).map(({ id, state }) => read(id, state === sandboxReady).catch(ignoreNotFound)))
    return found.filter((sandbox) => sandbox !== undefined).sort((a, b) => a.createdAt - b.createdAt)
  }

  async get(id: string): Promise<Entry> {
    const entry = this.#entries.get(id) ?? (await this.#read(id))
    this.#entries.set(id, entry)
    return entry
  }

  async run(given: SandboxConfig, info: CriInfo): Promise<string> {
    const { uid, runtimeHandler } = given
    const earlier = await this.#find({ [uidLabel]: uid })
    for (const { id } of earlier) await this.stop(id)
    // The runtime refuses an attempt number that it already has, as after a reboot.
    const attempt = Math.max(given.attempt, ...earlier.map(({ metadata }) => (metadata?.attempt ?? 0) + 1))
    const config = sandboxRequest({ ...given, attempt, labels: { ...given.labels, ...this.#cri.labels, [uidLabel]: uid } }, info)
    if (given.logDirectory) await mkdir(given.logDirectory, { recursive: true })
    try {
      await configurePodCgroup(info, uid, given)
      return (await this.#cri.call('RunPodSandbox', { config, runtimeHandler })).id
    } catch (error) {
      await removePodCgroup(uid).catch(() => {})
      throw error
    }
  }

  async update(id: string, resources: ContainerResources, info: CriInfo): Promise<void> {
    const entry = await this.get(id)
    const { uid } = entry.config
    await configurePodCgroup(info, uid, { ...entry.config, resources })
    entry.config = { ...entry.config, resources }
    const file = this.#resizeFile(uid, id)
    await mkdir(join(this.#cri.directory, uid), { recursive: true })
    await writeAtomically(file, JSON.stringify({ resources }))
  }

  async stop(id: string): Promise<void> {
    const entry = await this.get(id).catch(ignoreNotFound)
    if (!entry) return
    const stopOnce = async () => {
      await this.#cri.retryWhileExiting(() => this.#cri.call('StopPodSandbox', { id })).catch(ignoreNotFound)
      await unmountBelow(join(this.#cri.directory, entry.config.uid, id))
    }
    entry.stopped ??= stopOnce().catch((error: unknown) => {
      entry.stopped = undefined
      throw error
    })
    await entry.stopped
  }

  async remove(id: string): Promise<void> {
    const uid = (await this.get(id).catch(ignoreNotFound))?.config.uid
    if (!uid) return
    await this.stop(id)
    // Before the sandbox goes, because nothing else would remind a restarted kubelet of these.
    if ((await this.#find({ [uidLabel]: uid })).every(({ state }) => state !== sandboxReady)) {
      await removePodCgroup(uid)
      await removeWithMounts(join(this.#cri.directory, uid))
    }
    await this.#cri.retryWhileExiting(() => this.#cri.call('RemovePodSandbox', { id })).catch(ignoreNotFound)
    this.#entries.delete(id)
  }

  async #find(labels: Readonly<Record<string, string>>) {
    return (await this.#cri.call('ListPodSandbox', { filter: { labels: { ...labels, ...this.#cri.labels } } })).items
  }

  async #read(id: string): Promise<Entry> {
    const { status } = await this.#cri.call('PodSandboxStatus', { id })
    const { [recordAnnotation]: record, ...annotations } = status?.annotations ?? {}
    if (!status || !record) throw new CodedError('NotFound', `sandbox "${id}" does not exist`)
    const created: SandboxConfig = JSON.parse(record)
    const resized = await readFile(this.#resizeFile(created.uid, id), 'utf8')
      .then(JSON.parse)
      .catch(() => ({}))
    const ip = created.hostNetwork ? created.ip : (status.network?.ip ?? '')
    return { id, createdAt: Math.floor(status.createdAt / 1e6), config: { ...created, ...resized, ip, annotations } }
  }

  /** Annotations cannot change, so a resize is recorded in a file. */
  #resizeFile(uid: string, id: string): string {
    return join(this.#cri.directory, uid, `${id}.json`)
  }
}
