/** The node's device plugins, and the devices that each has listed (pkg/kubelet/cm/devicemanager). */

import { rethrowInvariant } from '../../../../base/assert.js'
import { asTimer, sleep } from '../../../../base/clock.js'
import { codeOf, messageOf } from '../../../../base/errors.js'
import type { Context } from '../../../../kernel/context.js'
import { Quantity } from '../../../api/meta/quantity.js'
import { isExtendedResource } from '../../../api/validation/core/resources.js'
import { inKubeletDirectory } from '../csi/host.js'
import { type PluginRegistry, type PluginsOfType, registrationTimeoutMs } from '../plugin-registry.js'
import { type DevicePluginHost, type PluginConnection, socketDirectoryOf } from './host.js'
import { apiVersion, type PluginOptions, type RegisterRequest } from './messages.js'

export interface DevicePlugin extends PluginConnection, PluginOptions {
  /** Whether the plugin registered through a socket in plugins_registry. Such a plugin is dropped when that socket disappears. */
  readonly isWatched: boolean
}

/**
 * The state of one extended resource. Times are on the monotonic clock. There are three states:
 * - Expected: the kubelet has restarted or the cluster was reset. There is no `plugin`, and `devices` is empty.
 * - Connected: `plugin` is set, and each list from it replaces `devices`.
 * - Lost: the plugin disconnected at `lostAt`. There is no `plugin`, and the health of every device is 'Unknown'.
 */
interface Resource {
  plugin: DevicePlugin | undefined
  /** The health of each device, by id. */
  devices: ReadonlyMap<string, 'Healthy' | 'Unhealthy' | 'Unknown'>
  lostAt: number
  /** Until this time, pods wait for the plugin's first list of devices. It is 0 once a list has arrived. */
  awaitedUntil: number
}

export interface DeviceCounts {
  readonly capacity: Record<string, string>
  readonly allocatable: Record<string, string>
}

interface PluginParts {
  readonly context: Context
  readonly directory: string
  readonly host: DevicePluginHost
  readonly registry: PluginRegistry
  changed(): void
  /** Awaited before a plugin's devices are listed. */
  registered(): Promise<void>
}

/** The devices of a plugin that has gone stay in the node's capacity for this long. */
const stopGraceMs = 300_000
/** How long pods wait for a plugin to register again after a kubelet restart or a cluster reset. Upstream would fail them at once. */
const returnMs = 60_000
const pollMs = 100

export class DevicePlugins {
  readonly #parts: PluginParts
  readonly #resources = new Map<string, Resource>()
  /** Every resource name that `#resources` has ever had. A cluster reset can bring back the plugin of any of them. */
  readonly #seen: Set<string>
  readonly #watched: PluginsOfType<DevicePlugin>
  #isHeld = false

  constructor(parts: PluginParts) {
    this.#parts = parts
    this.#seen = new Set(parts.host.inherited.resources)
    for (const name of this.#seen) this.#expect(name)
    this.#watched = parts.registry.handle('DevicePlugin', async ({ name, endpoint, versions }, socket) => {
      if (!versions.includes(apiVersion)) throw new Error(`device plugin ${name} does not support ${apiVersion}`)
      return this.#connect(name, inKubeletDirectory(parts.directory, endpoint) || socket, true)
    })
  }

  async register({ version, endpoint, resource }: RegisterRequest): Promise<void> {
    if (version !== apiVersion)
      throw new Error(`requested API version "${version}" is not supported by kubelet. Supported version is "${apiVersion}"`)
    if (!endpoint || endpoint.split('/').includes('..')) throw new Error(`the endpoint "${endpoint}" must be a socket beside kubelet.sock`)
    await this.#connect(resource, `${socketDirectoryOf(this.#parts.directory)}/${endpoint}`, false)
  }

  names(): string[] {
    return [...this.#resources.keys()]
  }

  get(name: string): Readonly<Resource> | undefined {
    return this.#resources.get(name)
  }

  healthyIds(name: string): string[] {
    return [...(this.get(name)?.devices ?? [])].flatMap(([id, health]) => (health === 'Healthy' ? [id] : []))
  }

  /** Waits until the plugins of these resources have listed their devices, if the plugins are expected to register again. */
  async untilListed(names: readonly string[], signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts.context
    const isAwaited = (name: string): boolean =>
      this.#seen.has(name) && (this.#isHeld || clock.monotonic() < (this.get(name)?.awaitedUntil ?? 0))
    while (names.some(isAwaited)) await sleep(clock, pollMs, signal, asTimer('waiting for a device plugin'))
  }

  /**
   * Returns the device counts for the Node's status. `capacity` is what the Node shows now. A resource without a plugin is forgotten if
   * `capacity` lacks it, or if its grace period has ended and `capacity` already shows 0.
   */
  report(capacity: Readonly<Record<string, string>> = {}): DeviceCounts {
    const counts: DeviceCounts = { capacity: {}, allocatable: {} }
    for (const [name, { plugin, devices, lostAt }] of this.#isHeld ? [] : this.#resources) {
      const hasExpired = !plugin && this.#parts.context.clock.monotonic() - lostAt >= stopGraceMs
      if ((!plugin && capacity[name] === undefined) || (hasExpired && capacity[name] === '0')) this.#resources.delete(name)
      else {
        counts.capacity[name] = Quantity.of(hasExpired ? 0 : devices.size).toString()
        counts.allocatable[name] = Quantity.of(this.healthyIds(name).length).toString()
      }
    }
    return counts
  }

  /** Whether the node's capacity still includes the devices of a plugin that has disconnected. */
  hasStaleDevices(): boolean {
    return [...this.#resources.values()].some(({ plugin, devices }) => !plugin && devices.size > 0)
  }

  /** Closes the plugins whose socket has disappeared from plugins_registry. Call it after each scan of that directory. */
  dropUnregistered(): void {
    for (const [name, { plugin }] of this.#resources) if (plugin?.isWatched && !this.#watched.byName().has(name)) plugin.close()
  }

  /**
   * Called when a cluster reset begins. Until restore(), report() returns no resources, so that a plugin which the reset removes leaves no
   * trace in the Node.
   */
  hold(): void {
    this.#isHeld = true
  }

  /**
   * Ends hold(), once the reset has removed its pods. The stream of a removed plugin may not have ended yet, so each plugin is called to
   * see whether it still runs. Those that do not are expected to register again.
   */
  async restore(): Promise<void> {
    for (const name of this.#seen) {
      const plugin = this.get(name)?.plugin
      const hasGone = await plugin?.call('GetDevicePluginOptions', {}, registrationTimeoutMs).then(() => false, isUnreachable)
      if (hasGone !== false) this.#expect(name)
    }
    this.#isHeld = false
    if (this.#seen.size > 0) this.#parts.changed()
  }

  close(): void {
    for (const { plugin } of this.#resources.values()) plugin?.close()
  }

  #expect(name: string): void {
    const now = this.#parts.context.clock.monotonic()
    this.get(name)?.plugin?.close()
    this.#resources.set(name, { plugin: undefined, devices: new Map(), lostAt: now, awaitedUntil: now + returnMs })
  }

  /** Connects to a plugin and starts following its devices. It replaces any earlier plugin of the same resource. */
  async #connect(name: string, socket: string, isWatched: boolean): Promise<DevicePlugin> {
    const { context, host } = this.#parts
    if (!isExtendedResource(name)) throw new Error(`the ResourceName "${name}" is invalid`)
    const connection = await host.connect(socket)
    const plugin = { ...connection, ...(await this.#optionsOf(connection)), isWatched }
    const resource: Resource = { devices: new Map(), lostAt: 0, awaitedUntil: 0, ...this.get(name), plugin }
    this.get(name)?.plugin?.close()
    this.#resources.set(name, resource)
    this.#seen.add(name)
    context.metrics.counter('kubelet_device_plugin_registration_total', 'Device plugin registrations').add(1, { resource_name: name })
    context.spawn('device plugin', () => this.#follow(name, resource, plugin))
    return plugin
  }

  /** Requests the plugin's options. It retries until the deadline, because a plugin may register just before it starts to listen. */
  async #optionsOf(connection: PluginConnection): Promise<PluginOptions> {
    const { clock, signal } = this.#parts.context
    const deadline = clock.monotonic() + registrationTimeoutMs
    for (;;) {
      try {
        return await connection.call('GetDevicePluginOptions', {}, registrationTimeoutMs)
      } catch (error) {
        if (!isUnreachable(error) || clock.monotonic() >= deadline) {
          connection.close()
          throw new Error(`failed to get device plugin options: ${messageOf(error)}`)
        }
      }
      await sleep(clock, pollMs, signal, asTimer('connecting to a device plugin'))
    }
  }

  async #follow(name: string, resource: Resource, plugin: DevicePlugin): Promise<void> {
    const { context, changed, registered } = this.#parts
    try {
      await registered()
      for await (const { devices } of plugin.listAndWatch()) {
        resource.devices = new Map(devices.map(({ id, health }) => [id, health === 'Healthy' ? health : 'Unhealthy']))
        resource.awaitedUntil = 0
        changed()
      }
    } catch (error) {
      rethrowInvariant(error)
      context.log.info('device plugin disconnected', { resource: name, error: messageOf(error) })
    }
    plugin.close()
    resource.plugin = undefined
    resource.devices = new Map([...resource.devices.keys()].map((id) => [id, 'Unknown']))
    resource.lostAt = context.clock.monotonic()
    if (!context.signal.aborted) changed()
  }
}

const isUnreachable = (error: unknown): boolean => codeOf(error) === 'Unavailable'
