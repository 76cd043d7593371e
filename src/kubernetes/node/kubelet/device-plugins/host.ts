/** The port through which the kubelet reaches device plugins and its checkpoint of their allocations. */
import type { Call, ServedService } from '../../runtime/message-table.js'
import type { CdiSpecs } from '../dra/cdi.js'
import type { ContainerEdits, DeviceList, pluginService } from './messages.js'

/** The devices of one resource that are allocated to one container. */
export interface Allocation {
  readonly podUid: string
  readonly container: string
  readonly resource: string
  readonly ids: readonly string[]
  readonly needsPreStart: boolean
  readonly edits: ContainerEdits
}

export interface DeviceCheckpoint {
  readonly resources: readonly string[]
  readonly allocations: readonly Allocation[]
}

export interface PluginConnection {
  readonly call: Call<typeof pluginService>
  /** Streams the plugin's device lists. The stream ends or throws when the plugin exits or the connection is closed. */
  listAndWatch(): AsyncIterable<DeviceList>
  close(): void
}

export interface DevicePluginHost {
  /** The checkpoint that the kubelet saved before its last restart. */
  readonly inherited: DeviceCheckpoint
  save(checkpoint: DeviceCheckpoint): Promise<void>
  /** Removes a directory's sockets, which makes plugins register again, and serves kubelet.sock there until the actor stops. */
  serve(directory: string, services: readonly ServedService[]): Promise<void>
  connect(socket: string): Promise<PluginConnection>
  cdiSpecs(directories: readonly string[]): Promise<CdiSpecs>
}

export const socketDirectoryOf = (kubeletDirectory: string): string => `${kubeletDirectory}/device-plugins`
