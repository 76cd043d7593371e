/** The port through which the kubelet reaches CSI and DRA drivers, their files, and its own records of their mounts. */
import type { Call, ServiceTable } from '../../runtime/message-table.js'
import type { CdiSpecs } from '../dra/cdi.js'

/** What may have been done for one volume of one pod. Paths are relative to the kubelet's directory. */
export interface MountRecord {
  readonly podUid: string
  readonly driver: string
  readonly volumeId: string
  readonly staging?: string | undefined
  readonly target?: string | undefined
}

export interface CsiHost {
  /** The sockets in plugins_registry. A socket that replaces another has a new id. */
  sockets(): Promise<readonly { readonly id: string; readonly path: string }[]>
  connect<S extends ServiceTable>(socket: string, service: S): Call<S>
  /** The records that the previous kubelet left, by key. */
  readonly inherited: ReadonlyMap<string, MountRecord>
  /** Stores a record durably, and creates the directories that its driver expects. Undefined removes it. */
  save(key: string, record: MountRecord | undefined): Promise<void>
  /** Removes a directory and its parent, each only if it is empty. */
  prune(path: string): Promise<void>
  /** The CDI specs in these directories, in order. */
  cdiSpecs(directories: readonly string[]): Promise<CdiSpecs>
  sha256(text: string): string
}

/** Drivers' manifests expect the kubelet's directory here. */
export const standardRoot = '/var/lib/kubelet'

/** Maps a path below standardRoot into this node's own directory. Other paths are returned unchanged. */
export function inKubeletDirectory(directory: string, path: string): string {
  const isBelow = (parent: string) => `${path}/`.startsWith(`${parent}/`)
  return isBelow(standardRoot) && !isBelow(directory) ? directory + path.slice(standardRoot.length) : path
}
