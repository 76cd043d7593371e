/** The names under which the attach-detach controller, the kubelet and attachers refer to a CSI volume. */
import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex } from '@noble/hashes/utils.js'

export interface CsiVolumeId {
  readonly driver: string
  readonly volumeHandle: string
}

/** The driver of the cloud add-on's disks. Its node plugin is built into the kubelet. */
export const cloudDiskDriver = 'disk.cloud.troupe.dev'

const prefix = 'kubernetes.io/csi/'

/** As in a Node's status.volumesAttached and status.volumesInUse. */
export const uniqueVolumeName = ({ driver, volumeHandle }: CsiVolumeId): string => `${prefix}${driver}^${volumeHandle}`

export function parseUniqueVolumeName(name: string): CsiVolumeId | undefined {
  const separator = name.indexOf('^')
  if (!name.startsWith(prefix) || separator < 0) return undefined
  return { driver: name.slice(prefix.length, separator), volumeHandle: name.slice(separator + 1) }
}

/** Upstream's kubelet looks a VolumeAttachment up by this name. */
export function attachmentName({ driver, volumeHandle }: CsiVolumeId, node: string): string {
  return `csi-${bytesToHex(sha256(new TextEncoder().encode(volumeHandle + driver + node)))}`
}
