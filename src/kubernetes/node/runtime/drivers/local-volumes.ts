/**
 * Local PersistentVolumes (pkg/volume/local). This runs where containers get their mounts from, so it sees what privileged pods have
 * mounted. A device is mounted once per node and bound into the directory of each pod that uses it. Those directories are the only record.
 * A power-loss volume is mounted in the same way, from a disk image.
 */
import { existsSync } from 'node:fs'
import { access, constants, mkdir, readdir, realpath, rmdir, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { CodedError, messageOf } from '../../../../base/errors.js'
import { createLimiter } from '../../../../base/limiter.js'
import { loopObstacle } from '../../../../base/machine/loop-support.js'
import { type HostMount, readMounts } from '../../../../base/machine/mounts.js'
import type { LocalVolume, LocalVolumeMount, VolumeBind } from '../runtime.js'
import { cutPower, imageIn, mountImage } from './disk-images.js'
import { formatAndMount, growFileSystem } from './file-systems.js'
import { isWithin, runTool } from './mount-points.js'
import type { Calls } from './serve.js'

/** 'rootless' can bind directories and devices, but cannot mount a device. 'none' mounts nothing. */
type MountAccess = 'root' | 'rootless' | 'none'

const devicesPath = 'plugins/kubernetes.io/local-volume/mounts'
const podPath = 'volumes/kubernetes.io~local-volume'
/** For all nodes, because two of them may name the same device. */
const exclusively = createLimiter(1)
/** The mounted power-loss volumes, by mount point. */
const disks = new Map<string, { readonly image: string; readonly nodeDirectory: string }>()

/** The calls that a runtime server adds. */
export function localVolumeCalls(may: MountAccess): Calls {
  return {
    mountLocal: ({ volume }) => mountLocal(volume as LocalVolume, may),
    bindVolume: ({ bind }) => bindVolume(bind as VolumeBind, may),
    releaseLocal: ({ directory }) => releaseLocal(directory as string),
    expandLocal: ({ volume }) => expandLocal(volume as LocalVolume),
  }
}

/** Implements Runtime.mountLocal. */
export async function mountLocal(volume: LocalVolume, may: MountAccess): Promise<LocalVolumeMount> {
  const { imageBytes } = volume
  if (imageBytes !== undefined) return exclusively(() => mountDisk(volume, imageBytes))
  const { source, isDevice } = await inspect(volume)
  if (isDevice) await checkDeviceAccess(volume, source, may)
  if (volume.block || (!isDevice && (volume.mountOptions.length === 0 || may === 'none'))) return { path: source, mounted: false }
  const target = await makeMountPoint(join(volume.nodeDirectory, 'pods', volume.podUid, podPath, volume.name))
  const shared = isDevice ? await exclusively(() => mountDevice(volume, source)) : source
  const options = isDevice ? [] : [...restrictionsOf(shared), ...volume.mountOptions]
  if (!mountAt(target)) await runTool('mount', '-n', '-o', ['bind', ...options].join(), shared, target)
  return { path: target, mounted: true }
}

/** Implements Runtime.bindVolume. */
export async function bindVolume({ source, target, readOnly }: VolumeBind, may: MountAccess): Promise<boolean> {
  if (may === 'none') return false
  const mountPoint = await makeMountPoint(target)
  // A user namespace may not bind a directory without the mounts below it.
  const options = [may === 'rootless' ? 'rbind' : 'bind', ...(readOnly ? ['ro', ...restrictionsOf(await realpath(source))] : [])]
  if (!mountAt(mountPoint)) await runTool('mount', '-n', '-o', options.join(), source, mountPoint)
  return true
}

/** A bind mount with options loses the restrictions of its source unless they are repeated. */
function restrictionsOf(source: string): string[] {
  const { flags = [] } = readMounts().findLast(({ path }) => isWithin(source, path)) ?? {}
  return flags.filter((flag) => ['ro', 'nosuid', 'nodev', 'noexec'].includes(flag))
}

/** Implements Runtime.releaseLocal. */
export async function releaseLocal(nodeDirectory: string): Promise<void> {
  const pods = join(nodeDirectory, 'pods')
  const isUsed = async (name: string) => (await readdir(pods)).some((uid) => existsSync(join(pods, uid, podPath, name)))
  const release = async (name: string) => {
    const path = await realpath(join(nodeDirectory, devicesPath, name)).catch(() => undefined)
    if (path && !(await isUsed(name))) await removeMountPoint(path)
  }
  const names = await readdir(join(nodeDirectory, devicesPath)).catch(() => [])
  await Promise.all(names.map(async (name) => (await isUsed(name)) || exclusively(() => release(name))))
}

async function removeMountPoint(path: string, ...flags: string[]): Promise<void> {
  if (mountAt(path)) await runTool('umount', '-n', ...flags, path)
  disks.delete(path)
  // This also detaches the copies of the mount in other mount namespaces.
  await rmdir(path)
}

async function mountDisk({ nodeDirectory, name, path, podUid }: LocalVolume, bytes: number): Promise<LocalVolumeMount> {
  const obstacle = loopObstacle()
  if (obstacle) throw new CodedError('MountDevice', `a power-loss volume ${obstacle}`)
  const image = await imageIn(path)
  const other = [...disks.values()].find((disk) => disk.image === image && disk.nodeDirectory !== nodeDirectory)
  if (other)
    throw new CodedError(
      'MountDevice',
      `a power-loss volume can be on one node at a time, and ${basename(other.nodeDirectory)} has this one`,
    )
  const shared = await makeMountPoint(join(nodeDirectory, devicesPath, name))
  if (!disks.has(shared)) await mountImage(image, bytes, shared)
  disks.set(shared, { image, nodeDirectory })
  const target = await makeMountPoint(join(nodeDirectory, 'pods', podUid, podPath, name))
  if (!mountAt(target)) await runTool('mount', '-n', '--bind', shared, target)
  return { path: target, mounted: true }
}

/** Implements Runtime.detachDisks. The power is cut if `shutdownProgram` is given. */
export function detachDisks(nodeDirectory: string, shutdownProgram: string | undefined): Promise<number> {
  const pods = join(nodeDirectory, 'pods')
  return exclusively(async () => {
    const own = [...disks].filter(([, disk]) => disk.nodeDirectory === nodeDirectory)
    const cuts = shutdownProgram ? own.map(([shared, { image }]) => cutPower(image, shared, shutdownProgram)) : []
    // If one fails, the others must still be mounted again before they work.
    await Promise.allSettled(cuts)
    for (const [shared] of own) {
      for (const uid of await readdir(pods)) {
        const target = join(await realpath(pods), uid, podPath, basename(shared))
        // Not every pod has the volume, and the kubelet may be removing one that does.
        await removeMountPoint(target, '--lazy').catch((error: unknown) => existsSync(target) && Promise.reject(error))
      }
      await removeMountPoint(shared, '--lazy')
    }
    return (await Promise.all(cuts)).length
  })
}

/** Writes out what the power-loss volumes have not synced, and resolves with their number. Other file systems are left alone. */
export function syncDisks(): Promise<number> {
  return exclusively(async () => {
    if (disks.size > 0) await runTool('sync', '-f', ...disks.keys())
    return disks.size
  })
}

/** Implements Runtime.expandLocal. */
export async function expandLocal(volume: LocalVolume): Promise<void> {
  if (volume.imageBytes !== undefined) throw new Error('a power-loss volume cannot be expanded')
  const { source, isDevice } = await inspect(volume)
  if (isDevice && !volume.block) await exclusively(() => growFileSystem(source, join(volume.nodeDirectory, devicesPath, volume.name)))
}

async function inspect({ path, block }: LocalVolume): Promise<{ source: string; isDevice: boolean }> {
  const source = await realpath(path).catch((error: NodeJS.ErrnoException) => {
    throw new CodedError('VolumePath', error.code === 'ENOENT' ? `path "${path}" does not exist` : error.message)
  })
  const stats = await stat(source)
  if (block && !stats.isBlockDevice()) throw new CodedError('VolumePath', `path "${path}" is not a block device`)
  if (!stats.isBlockDevice() && !stats.isDirectory()) throw new CodedError('VolumePath', 'only directory and block device are supported')
  return { source, isDevice: stats.isBlockDevice() }
}

async function checkDeviceAccess({ path, block, readOnly }: LocalVolume, device: string, may: MountAccess): Promise<void> {
  const refuse = (reason: string) => {
    throw new CodedError('MountDevice', `cannot use the block device "${path}": ${reason}`)
  }
  if (may === 'root') return
  if (may === 'none') refuse('the process runtime does not support block devices; use --runtime oci as root')
  if (!block || readOnly) refuse(`a rootless cluster cannot ${block ? 'make a device read-only' : 'mount a device'}; run Troupe as root`)
  await access(device, constants.R_OK | constants.W_OK).catch(() => refuse('the user of this rootless cluster may not read and write it'))
}

async function mountDevice({ nodeDirectory, name, path, fsType, mountOptions, readOnly }: LocalVolume, device: string): Promise<string> {
  const target = await makeMountPoint(join(nodeDirectory, devicesPath, name))
  const existing = mountAt(target)
  try {
    if (!existing) await formatAndMount(device, target, fsType, [...mountOptions, ...(readOnly ? ['ro'] : [])])
    else if (existing.flags.includes('ro') && !readOnly) await runTool('mount', '-n', '-o', 'remount,rw', target)
    return target
  } catch (error) {
    throw new CodedError('MountDevice', `local: failed to mount device ${path} (fstype: ${fsType}): ${messageOf(error)}`)
  }
}

async function makeMountPoint(path: string): Promise<string> {
  await mkdir(path, { recursive: true, mode: 0o750 })
  return realpath(path)
}

const mountAt = (target: string): HostMount | undefined => readMounts().findLast(({ path }) => path === target)
