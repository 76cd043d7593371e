/** The node's DRA drivers (pkg/kubelet/cm/dra/plugin). */

import type { Context } from '../../../../kernel/context.js'
import type { Client } from '../../../client/client.js'
import { resourceSlices } from '../../../client/resources.js'
import type { Call } from '../../runtime/message-table.js'
import type { KubeletConfig } from '../config.js'
import { type CsiHost, inKubeletDirectory } from '../csi/host.js'
import type { PluginRegistry, PluginsOfType } from '../plugin-registry.js'
import { draService, draVersions } from './messages.js'

type DraPlugin = Call<ReturnType<typeof draService>>

/** A driver that is being upgraded returns within this time, and keeps its ResourceSlices. */
const wipeDelayMs = 30_000

export interface DraParts {
  readonly context: Context
  readonly config: KubeletConfig
  readonly client: Client
}

export class DraPlugins {
  readonly #parts: DraParts
  readonly #plugins: PluginsOfType<DraPlugin>
  /** When each driver was last seen registered, in monotonic time. */
  readonly #seenAt = new Map<string, number>()

  constructor(parts: DraParts, host: CsiHost, registry: PluginRegistry) {
    this.#parts = parts
    this.#plugins = registry.handle('DRAPlugin', async ({ name, endpoint, versions }, socket) => {
      const version = draVersions.find((each) => versions.includes(`${each}.DRAPlugin`))
      if (!version) throw new Error(`DRA driver ${name} supports neither v1.DRAPlugin nor v1beta1.DRAPlugin`)
      return host.connect(inKubeletDirectory(parts.config.directory, endpoint) || socket, draService(version))
    })
  }

  async get(name: string): Promise<DraPlugin> {
    const plugin = await this.#plugins.find(name)
    if (!plugin) throw new Error(`DRA driver ${name} is not registered`)
    return plugin
  }

  /** Deletes the node's ResourceSlices of drivers that have left, so that no more pods are scheduled to their devices. */
  async removeStaleSlices(): Promise<void> {
    const { context, client, config } = this.#parts
    const now = context.clock.monotonic()
    for (const name of this.#plugins.byName().keys()) this.#seenAt.set(name, now)
    for (const [name, seenAt] of this.#seenAt) {
      if (now - seenAt < wipeDelayMs) continue
      await client.deleteCollection(resourceSlices, { fieldSelector: `spec.nodeName=${config.node},spec.driver=${name}` })
      this.#seenAt.delete(name)
    }
  }

  /** Whether a driver has gone whose ResourceSlices are still to be removed. */
  hasStaleSlices(): boolean {
    return [...this.#seenAt.keys()].some((name) => !this.#plugins.byName().has(name))
  }
}
