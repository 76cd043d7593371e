/**
 * Tracks the devices that are allocated to each container. An allocation is saved to disk before its container is created, so a restarted
 * kubelet does not allocate the same devices again.
 */

import { messageOf } from '../../../../base/errors.js'
import { createLimiter } from '../../../../base/limiter.js'
import type { Context } from '../../../../kernel/context.js'
import { isGateOn } from '../../../api/gates/history.js'
import { ConfigError } from '../../../api/pods/config-error.js'
import type { ContainerStatus, Pod, PodStatus } from '../../../api/types/core-v1.js'
import type { EventRecorder } from '../../../client/events.js'
import { implement } from '../../runtime/message-table.js'
import type { ContainerConfig } from '../../runtime/runtime.js'
import type { KubeletConfig } from '../config.js'
import { cdiDirectories, withCdiDevices } from '../dra/cdi.js'
import { nodeReference } from '../node-status.js'
import type { PluginRegistry } from '../plugin-registry.js'
import type { PodState } from '../pod-state.js'
import { allocate, requestsOf } from './allocate.js'
import { cdiNamesOf, type NodePaths, withEdits } from './container-edits.js'
import { type Allocation, type DevicePluginHost, socketDirectoryOf } from './host.js'
import { type ContainerEdits, kubeletService } from './messages.js'
import { DevicePlugins } from './plugins.js'
import { podResourcesServices } from './pod-resources-api.js'

interface ManagerParts {
  readonly context: Context
  readonly config: KubeletConfig
  readonly recorder: EventRecorder
  pods(): readonly PodState[]
  /** Whether a pod may still have containers. */
  isActive(podUid: string): boolean
  /** Called when devices have been added or removed, or their health has changed. */
  changed(): void
}

const preStartTimeoutMs = 30_000

export class DeviceManager {
  readonly plugins: DevicePlugins
  readonly #parts: ManagerParts
  readonly #host: DevicePluginHost
  readonly #allocating = createLimiter(1)
  readonly #saving = createLimiter(1)
  #allocations: readonly Allocation[]
  /** The checkpoint on disk, as JSON. */
  #saved: string

  constructor(parts: ManagerParts, host: DevicePluginHost, registry: PluginRegistry) {
    const { context, config, changed } = parts
    this.#parts = parts
    this.#host = host
    this.#allocations = host.inherited.allocations
    this.#saved = JSON.stringify(host.inherited)
    this.plugins = new DevicePlugins({ context, directory: config.directory, host, registry, changed, registered: () => this.#save() })
  }

  /**
   * Starts serving plugin registration and the pod resources API. Call it only once every pod of the node has its pod worker, because the
   * devices of a pod without a worker are treated as free.
   */
  async serve(): Promise<void> {
    const { config, recorder } = this.#parts
    const warn = (reason: string, message: string): void => recorder.event(nodeReference(config), 'Warning', reason, message)
    const registration = implement(kubeletService, {
      Register: async (request) => {
        await this.plugins.register(request).catch((error: unknown) => {
          warn('DevicePluginRejected', `Device plugin ${request.resource} is not registered: ${messageOf(error)}`)
          throw error
        })
        return {}
      },
    })
    const activePods = (): Pod[] => this.#parts.pods().flatMap(({ pod, terminal }) => (terminal ? [] : [pod]))
    try {
      await this.#host.serve(socketDirectoryOf(config.directory), [registration])
      await this.#host.serve(`${config.directory}/pod-resources`, podResourcesServices(this, activePods))
    } catch (error) {
      warn('KubeletSetupFailed', `Cannot serve device plugins: ${messageOf(error)}`)
    }
  }

  /** Allocates devices to all of a pod's containers. If it cannot, it throws and allocates none. */
  async allocate(pod: Pod, signal: AbortSignal): Promise<void> {
    const extended = requestsOf(pod)
    const names = extended.map(({ resource }) => resource)
    await this.plugins.untilListed(names, signal)
    const requests = extended.filter(({ resource }) => this.manages(resource))
    if (requests.length === 0) return
    await this.#allocating(async () => {
      this.#release()
      const added = await allocate(this.plugins, requests, this.#allocations)
      this.#allocations = [...this.#allocations, ...added]
      await this.#save()
    })
  }

  manages(resource: string): boolean {
    return this.plugins.get(resource) !== undefined || this.#allocations.some((one) => one.resource === resource)
  }

  holds(podUid: string): boolean {
    return this.#allocations.some((one) => one.podUid === podUid)
  }

  /** Calls PreStartContainer on each plugin that requires it, and returns the container's edits from Allocate. Throws ConfigError. */
  async preStart(pod: Pod, container: string, signal: AbortSignal): Promise<ContainerEdits[]> {
    const own = this.allocationsOf(pod, container)
    for (const { resource, ids } of own.filter(({ needsPreStart }) => needsPreStart)) {
      await this.plugins.untilListed([resource], signal)
      const plugin = this.plugins.get(resource)?.plugin
      if (!plugin) throw new ConfigError(`the device plugin of ${resource} requires PreStartContainer, but is not running`)
      await plugin.call('PreStartContainer', { ids }, preStartTimeoutMs).catch((error: unknown) => {
        throw new ConfigError(`device plugin PreStartContainer rpc failed with err: ${messageOf(error)}`)
      })
    }
    return own.map(({ edits }) => edits)
  }

  /** Applies all edits except the environment variables. Those are applied earlier, because the container's command can refer to them. */
  async addDevices(config: ContainerConfig, edits: readonly ContainerEdits[], paths: NodePaths): Promise<ContainerConfig> {
    if (edits.length === 0) return config
    const { locate } = paths
    const edited = await withEdits(config, edits, paths)
    const names = cdiNamesOf(edits)
    return names.length === 0 ? edited : withCdiDevices(edited, names, await this.#host.cdiSpecs(cdiDirectories(locate)), locate)
  }

  /** Adds the health of each container's devices. */
  withHealth(pod: Pod, status: PodStatus): PodStatus {
    if (!this.holds(pod.metadata.uid ?? '') || !isGateOn('ResourceHealthStatus', this.#parts.config)) return status
    const extended = (container: ContainerStatus): ContainerStatus => {
      const allocatedResourcesStatus = this.allocationsOf(pod, container.name).map(({ resource, ids }) => ({
        name: resource,
        resources: ids.map((id) => ({ resourceID: id, health: this.plugins.get(resource)?.devices.get(id) ?? 'Unknown' })),
      }))
      return allocatedResourcesStatus.length > 0 ? { ...container, allocatedResourcesStatus } : container
    }
    return { ...status, containerStatuses: status.containerStatuses?.map(extended) }
  }

  /**
   * Called when a cluster reset has removed its pods. It frees their devices, and keeps the reset waiting until the kubelet has found out
   * which plugins were removed too.
   */
  restore(): void {
    const { activity, signal } = this.#parts.context
    this.#release()
    const restored = this.plugins.restore()
    activity.during({ kind: 'work', what: 'checking its device plugins' }, restored, signal)
  }

  /** Forgets the plugins and pods that are gone, and saves the checkpoint. Call it after each scan of the plugin registry. */
  synchronize(): Promise<void> {
    this.plugins.dropUnregistered()
    this.#release()
    return this.#save()
  }

  allocationsOf({ metadata }: Pod, container: string): Allocation[] {
    return this.#allocations.filter((one) => one.podUid === metadata.uid && one.container === container)
  }

  #release(): void {
    this.#allocations = this.#allocations.filter(({ podUid }) => this.#parts.isActive(podUid))
  }

  #save(): Promise<void> {
    return this.#saving(async () => {
      const checkpoint = { resources: this.plugins.names(), allocations: this.#allocations }
      const text = JSON.stringify(checkpoint)
      if (text !== this.#saved) await this.#host.save(checkpoint)
      this.#saved = text
    })
  }
}
