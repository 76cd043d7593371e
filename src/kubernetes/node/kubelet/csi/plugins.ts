/** The node's CSI drivers: their validation, capabilities and volume limits. */

import { messageOf } from '../../../../base/errors.js'
import { getOwn } from '../../../../base/records.js'
import { isDns1123Subdomain } from '../../../api/validation/names.js'
import { csiDrivers } from '../../../client/resources.js'
import type { Call } from '../../runtime/message-table.js'
import { type PluginInfo, type PluginRegistry, type PluginsOfType, registrationTimeoutMs as timeoutMs } from '../plugin-registry.js'
import { type CsiHost, inKubeletDirectory, standardRoot } from './host.js'
import { nodeCapabilities, nodeService } from './messages.js'
import { type DriverInfo, NodeInfo, type NodeParts } from './node-info.js'

export interface Plugin extends DriverInfo {
  readonly call: Call<typeof nodeService>
  /** Where the driver sees the kubelet's directory. */
  readonly root: string
  /** When the CSIDriver's update period was last read, and when the driver last reported its volume limit. */
  checkedAt: number
  limitAt: number
  supports(capability: keyof typeof nodeCapabilities): boolean
}

/** The shortest nodeAllocatableUpdatePeriodSeconds. */
const periodMsMin = 10_000

export class Plugins {
  readonly #parts: NodeParts
  readonly #host: CsiHost
  readonly #nodeInfo: NodeInfo
  readonly #plugins: PluginsOfType<Plugin>
  #publishing = Promise.resolve()

  constructor(parts: NodeParts, host: CsiHost, registry: PluginRegistry) {
    this.#parts = parts
    this.#host = host
    this.#nodeInfo = new NodeInfo(parts)
    this.#plugins = registry.handle('CSIPlugin', (info, socket) => this.#inspect(info, socket))
  }

  async get(name: string): Promise<Plugin> {
    const plugin = await this.#plugins.find(name)
    if (!plugin) throw new Error(`driver name ${name} not found in the list of registered CSI drivers`)
    return plugin
  }

  /** Records the registered drivers in the API, and refreshes the volume limits that are due. */
  async synchronize(): Promise<void> {
    await this.#publish()
    const now = this.#parts.context.clock.monotonic()
    for (const [name, plugin] of this.#plugins.byName()) {
      if (now - plugin.checkedAt < periodMsMin) continue
      plugin.checkedAt = now
      const seconds = Number((await this.#parts.objects.get(csiDrivers, '', name))?.spec.nodeAllocatableUpdatePeriodSeconds ?? 0)
      if (seconds === 0 || now - plugin.limitAt < seconds * 1000) continue
      plugin.limitAt = now
      await this.updateLimit(name)
    }
  }

  /** Asks the driver for its volume limit again, and records it. After a failure, the old limit stays. */
  async updateLimit(name: string): Promise<void> {
    const plugin = this.#plugins.byName().get(name)
    try {
      if (plugin) plugin.maxVolumes = (await plugin.call('NodeGetInfo', {}, timeoutMs)).maxVolumes
    } catch (error) {
      this.#parts.context.log.warn('volume limit not updated', { driver: name, error: messageOf(error) })
    }
    await this.#publish()
  }

  /** One at a time, so that an older limit cannot overwrite a newer one. */
  #publish(): Promise<void> {
    return (this.#publishing = this.#publishing.then(() => this.#nodeInfo.publish([...this.#plugins.byName().values()])))
  }

  async #inspect({ name, endpoint, versions }: PluginInfo, socket: string): Promise<Plugin> {
    const { directory } = this.#parts.config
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
    const root = mapped === endpoint ? directory : standardRoot
    const now = this.#parts.context.clock.monotonic()
    return { name, nodeId, maxVolumes, labels, call, supports, root, checkedAt: now, limitAt: now }
  }
}
