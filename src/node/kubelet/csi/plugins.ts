/** Registers the CSI drivers whose sockets are in plugins_registry, and drops those whose sockets are gone. */
import { isDns1123Subdomain } from '../../../api/validation/names.js'
import { codeOf, messageOf } from '../../../base/errors.js'
import { getOwn } from '../../../base/records.js'
import { csiDrivers } from '../../../client/resources.js'
import type { Call } from '../../runtime/message-table.js'
import { type CsiHost, inKubeletDirectory, standardRoot } from './host.js'
import { nodeCapabilities, nodeService, registrationService } from './messages.js'
import { type DriverInfo, NodeInfo, type NodeParts } from './node-info.js'

export interface Plugin extends DriverInfo {
  readonly call: Call<typeof nodeService>
  /** Where the driver sees the kubelet's directory. */
  readonly root: string
  supports(capability: keyof typeof nodeCapabilities): boolean
}

const timeoutMs = 10_000
/** The shortest nodeAllocatableUpdatePeriodSeconds. */
const periodMsMin = 10_000
const retryMs = { first: 500, max: 120_000 }

interface Registration {
  plugin?: Plugin
  /** When the CSIDriver's update period was last read, and when the driver last reported its volume limit. */
  checkedAt: number
  limitAt: number
  failures: number
  retryAt: number
}

export class Plugins {
  readonly #parts: NodeParts
  readonly #host: CsiHost
  readonly #nodeInfo: NodeInfo
  /** By socket id, oldest first. */
  readonly #sockets = new Map<string, Registration>()
  #publishing = Promise.resolve()
  #scanning: Promise<void> | undefined

  constructor(parts: NodeParts, host: CsiHost) {
    this.#parts = parts
    this.#host = host
    this.#nodeInfo = new NodeInfo(parts)
  }

  async get(name: string): Promise<Plugin> {
    if (!this.#byName().has(name)) await this.#scan()
    const plugin = this.#byName().get(name)
    if (!plugin) throw new Error(`driver name ${name} not found in the list of registered CSI drivers`)
    return plugin
  }

  async synchronize(): Promise<void> {
    await this.#scan()
    await this.#publish()
    const now = this.#parts.context.clock.monotonic()
    for (const registration of this.#sockets.values()) {
      if (!registration.plugin || now - registration.checkedAt < periodMsMin) continue
      registration.checkedAt = now
      const { name } = registration.plugin
      const seconds = Number((await this.#parts.objects.get(csiDrivers, '', name))?.spec.nodeAllocatableUpdatePeriodSeconds ?? 0)
      if (seconds === 0 || now - registration.limitAt < seconds * 1000) continue
      registration.limitAt = now
      await this.updateLimit(name)
    }
  }

  /** Asks the driver for its volume limit again, and records it. After a failure, the old limit stays. */
  async updateLimit(name: string): Promise<void> {
    const plugin = this.#byName().get(name)
    try {
      if (plugin) plugin.maxVolumes = (await plugin.call('NodeGetInfo', {}, timeoutMs)).maxVolumes
    } catch (error) {
      this.#parts.context.log.warn('volume limit not updated', { driver: name, error: messageOf(error) })
    }
    await this.#publish()
  }

  /** One at a time, so that an older limit cannot overwrite a newer one. */
  #publish(): Promise<void> {
    return (this.#publishing = this.#publishing.then(() => this.#nodeInfo.publish([...this.#byName().values()])))
  }

  /** During a driver's upgrade, the newer of its two sockets counts. */
  #byName(): Map<string, Plugin> {
    return new Map([...this.#sockets.values()].flatMap(({ plugin }) => (plugin ? [[plugin.name, plugin] as const] : [])))
  }

  #scan(): Promise<void> {
    const scan = async () => {
      const sockets = await this.#host.sockets()
      for (const known of this.#sockets.keys()) if (!sockets.some(({ id }) => id === known)) this.#sockets.delete(known)
      await Promise.all(sockets.map(({ id, path }) => this.#register(id, path)))
    }
    return (this.#scanning ??= scan().finally(() => (this.#scanning = undefined)))
  }

  async #register(id: string, socket: string): Promise<void> {
    const { clock, log } = this.#parts.context
    const registration = this.#sockets.get(id) ?? { checkedAt: clock.monotonic(), limitAt: clock.monotonic(), failures: 0, retryAt: 0 }
    this.#sockets.set(id, registration)
    if (registration.plugin || clock.monotonic() < registration.retryAt) return
    const registrar = this.#host.connect(socket, registrationService)
    try {
      const plugin = await this.#inspect(registrar, socket)
      await registrar('NotifyRegistrationStatus', { registered: true }, timeoutMs)
      registration.plugin = plugin
    } catch (cause) {
      const error = messageOf(cause)
      registration.retryAt = clock.monotonic() + Math.min(retryMs.first * 2 ** registration.failures++, retryMs.max)
      // A killed registrar leaves its socket behind.
      log[codeOf(cause) === 'Unavailable' ? 'debug' : 'warn']('plugin not registered', { socket, error })
      await registrar('NotifyRegistrationStatus', { registered: false, error }, timeoutMs).catch(() => {})
    }
  }

  async #inspect(registrar: Call<typeof registrationService>, socket: string): Promise<Plugin> {
    const { directory } = this.#parts.config
    const { type, name, endpoint, versions } = await registrar('GetInfo', {}, timeoutMs)
    if (type !== 'CSIPlugin') throw new Error(`plugins of type "${type}" are not supported`)
    if (name.length > 63 || isDns1123Subdomain(name.toLowerCase()).length) throw new Error(`"${name}" is not a valid CSI driver name`)
    if (!versions.some((version) => /^v?1\./.test(version))) throw new Error(`CSI driver ${name} does not support version 1.x`)
    const mapped = inKubeletDirectory(directory, endpoint)
    const call = this.#host.connect(mapped || socket, nodeService)
    const { nodeId, maxVolumes, topology } = await call('NodeGetInfo', {}, timeoutMs)
    if (!nodeId) throw new Error(`CSI driver ${name} returned an empty node id`)
    const labels = topology?.segments ?? {}
    for (const [key, value] of Object.entries(labels)) {
      const existing = getOwn(this.#parts.node().metadata.labels, key) ?? value
      if (existing !== value)
        throw new Error(
          `detected topology value collision: driver reported "${key}":"${value}" but existing label is "${key}":"${existing}"`,
        )
    }
    const { capabilities } = await call('NodeGetCapabilities', {}, timeoutMs)
    const supports: Plugin['supports'] = (wanted) => capabilities.some(({ rpc }) => rpc?.type === nodeCapabilities[wanted])
    return { name, nodeId, maxVolumes, labels, call, supports, root: mapped === endpoint ? directory : standardRoot }
  }
}
