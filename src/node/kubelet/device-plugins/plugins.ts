/** The node's device plugins, and the devices that each has listed (pkg/kubelet/cm/devicemanager). */
import { Quantity } from '../../../api/meta/quantity.js'
import { isExtendedResource } from '../../../api/validation/core/resources.js'
import { asTimer, sleep } from '../../../base/clock.js'
import { codeOf, messageOf } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import { inKubeletDirectory } from '../csi/host.js'
import { type PluginRegistry, type PluginsOfType, registrationTimeoutMs } from '../plugin-registry.js'
import { type DevicePluginHost, type PluginConnection, socketDirectoryOf } from './host.js'
import { apiVersion, type PluginOptions, type RegisterRequest } from './messages.js'

export interface DevicePlugin extends PluginConnection, PluginOptions {
  /** It was found in plugins_registry, and counts only while its socket is there. */
  readonly isWatched: boolean
}

/** Times are monotonic. */
interface Resource {
  plugin: DevicePlugin | undefined
  /** The health of each device, by id. */
  devices: ReadonlyMap<string, 'Healthy' | 'Unhealthy' | 'Unknown'>
  lostAt: number
  /** Until then, pods wait for the plugin's first list. */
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
/** The time that a plugin has to return after a restart of the kubelet or a reset. Upstream would fail its pods at once. */
const returnMs = 60_000
const pollMs = 100

export class DevicePlugins {
  readonly #parts: PluginParts
  readonly #resources = new Map<string, Resource>()
  /** The names that `#resources` has ever had, because a reset can bring their plugins back. */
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

  /** Waits for the plugins of these resources, if they are expected back. */
  async untilListed(names: readonly string[], signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts.context
    const isAwaited = (name: string): boolean =>
      this.#seen.has(name) && (this.#isHeld || clock.monotonic() < (this.get(name)?.awaitedUntil ?? 0))
    while (names.some(isAwaited)) await sleep(clock, pollMs, signal, asTimer('waiting for a device plugin'))
  }

  /** What the Node should show. A resource without a plugin is forgotten once the Node's `capacity` lacks it, or shows its expiry. */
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

  /** Whether a plugin has gone whose devices are still in the node's capacity. */
  hasStaleDevices(): boolean {
    return [...this.#resources.values()].some(({ plugin, devices }) => !plugin && devices.size > 0)
  }

  /** Call it after a scan of the registry. */
  dropUnregistered(): void {
    for (const [name, { plugin }] of this.#resources) if (plugin?.isWatched && !this.#watched.byName().has(name)) plugin.close()
  }

  /** A reset has begun. Nothing is reported until restore(), so that a plugin which it removes leaves no trace in the Node. */
  hold(): void {
    this.#isHeld = true
  }

  /** The pods that a reset removed are gone. The end of a plugin's stream may still be on its way, so each plugin is called. */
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

  /** The plugin replaces an earlier one of the same resource. */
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

  /** A plugin may register just before it listens. */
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
