/** The files of one container: its OCI bundle, its writable layer, and the images and subPaths that it keeps in use. */

import { chownSync, mkdirSync, rmSync, statSync, symlinkSync } from 'node:fs'
import { join, relative } from 'node:path'
import { CodedError, messageOf } from '../../../../../base/errors.js'
import type { LayeredImageStore, LayerLease } from '../../../../images/types.js'
import type { ContainerConfig, Mount } from '../../runtime.js'
import { bindPinned, runTool } from '../mount-points.js'
import { withSubPath } from '../sub-path.js'
import { applyOwnership, directoryBytes } from '../volume-files.js'
import { shellWords } from './engine.js'
import type { Host } from './host.js'
import { type ImageLayers, resolveInImage } from './image-files.js'
import { hostDevices } from './mounts.js'
import type { PodUsers } from './pod-users.js'
import { mountReadOnlyDevice } from './read-only-device.js'
import { shiftOwners } from './shifted-files.js'

/**
 * Links the layers into `directory`, and returns the shell commands that mount them. Relative names keep the options short, and free of
 * the commas and colons in the user's paths.
 */
function mountOverlay(directory: string, layers: ImageLayers, options: string, target: string): string[] {
  for (const [index, layer] of layers.entries()) symlinkSync(layer, join(directory, String(index)))
  const mount = shellWords(['mount', '-n', '-t', 'overlay', '-o', `lowerdir=${[...layers.keys()].join(':')},${options}`, 'overlay', target])
  // From util-linux 2.39, mount prefers a system call that limits an option to 256 bytes.
  return [shellWords(['cd', directory]), `LIBMOUNT_FORCE_MOUNT2=always ${mount}`]
}

export class Bundle {
  /** In memory, because config.json holds the container's environment and so its secrets. */
  readonly path: string
  readonly #host: Host
  readonly #images: LayeredImageStore
  readonly #layer: string
  readonly #releases: (() => Promise<void>)[] = []
  readonly #users: PodUsers | undefined
  /** Shell commands that must run in the engine's mount namespace before it starts. */
  readonly #mounting: string[] = []
  #copiedBytes = 0

  constructor(host: Host, images: LayeredImageStore, id: string, layer: string, users?: PodUsers) {
    this.#users = users
    this.path = join(host.runDirectory, 'containers', id)
    this.#host = host
    this.#images = images
    this.#layer = layer
    for (const path of [join(layer, 'upper'), join(layer, 'work'), join(this.path, 'rootfs')]) mkdirSync(path, { recursive: true })
  }

  /** Keeps an image in the store until remove(). Without overlayfs, it has a single layer. */
  async useImage(reference: string): Promise<LayerLease> {
    const lease = await this.#images.acquireLayers(reference, { flattened: !this.#host.overlayOptions })
    this.#releases.push(() => lease.release())
    return lease
  }

  /** Returns the shell commands that mount the root file system. Call it after prepareVolume(). */
  async prepareRoot(layers: ImageLayers): Promise<string[]> {
    const { overlayOptions } = this.#host
    const upper = join(this.#layer, 'upper')
    const rootfs = join(this.path, 'rootfs')
    const users = this.#users
    if (overlayOptions && !(users && this.#host.rootless)) {
      if (users) chownSync(upper, users.ids.uid, users.ids.gid)
      const mounting = mountOverlay(this.#layer, this.#idmapped(layers), overlayOptions, rootfs)
      return [...this.#mounting, ...mounting]
    }
    await runTool('cp', '-a', '--reflink=auto', `${await this.#imageVolume(layers)}/.`, upper)
    if (users) await shiftOwners(upper, users.ids)
    this.#copiedBytes = await directoryBytes(upper)
    return [shellWords(['mount', '-n', '--make-private', '-o', 'bind,nodev', upper, rootfs])]
  }

  /** Keeps a VOLUME of the image writable under a read-only root. */
  writableDirectory(layers: ImageLayers, containerPath: string, index: number): Mount {
    const existing = resolveInImage(layers, containerPath)
    const hostPath = existing ? join(this.path, 'rootfs', existing) : join(this.#layer, `volume-${index}`)
    if (!existing) mkdirSync(hostPath)
    return { hostPath, containerPath, readOnly: false }
  }

  /** Returns the mount with the hostPath to bind. `owned` has the volumes that already belong to the pod's fsGroup. */
  async prepareVolume(mount: Mount, owned: Set<string>): Promise<Mount> {
    const { hostPath, image, subPath, ownership } = mount
    if (image !== undefined) {
      const { layers } = await this.useImage(image)
      const path = resolveInImage(layers, subPath ?? '/')
      if (!path) throw new Error(`failed to mount image volume "${image}": subPath "${subPath}" does not exist`)
      return { ...mount, hostPath: join(await this.#imageVolume(layers), path), readOnly: true }
    }
    // Once per pod: a later container must find the modes that an init container has set.
    if (ownership && !owned.has(hostPath)) {
      await applyOwnership(hostPath, ownership)
      owned.add(hostPath)
    }
    if (!subPath) return mount
    try {
      return { ...mount, hostPath: await withSubPath(hostPath, subPath, (pinned) => this.#bind(pinned)) }
    } catch (error) {
      throw new CodedError('CreateContainerConfig', messageOf(error))
    }
  }

  /** An overlay without an upper directory is read-only even for a privileged container. It needs at least two lower ones. */
  async #imageVolume(layers: ImageLayers): Promise<string> {
    if (!this.#host.overlayOptions) return layers[0] ?? ''
    const isIdmapped = this.#users !== undefined && !this.#host.rootless
    const directory = join(this.path, isIdmapped ? 'idmapped' : '', `image-${this.#releases.length}`)
    const empty = join(directory, 'empty')
    const target = join(directory, 'root')
    for (const path of [empty, target]) mkdirSync(path, { recursive: true })
    const mounting = mountOverlay(directory, [...(isIdmapped ? this.#idmapped(layers) : layers), empty], 'ro,nodev', target)
    if (isIdmapped) this.#mounting.push(...mounting)
    else {
      await runTool('sh', '-ec', mounting.join('\n'))
      this.#releases.push(() => runTool('umount', '-ncl', target))
    }
    return target
  }

  /** The layers with the ids of the pod's user namespace, if it has one. An overlay itself cannot be idmapped. */
  #idmapped(layers: ImageLayers): ImageLayers {
    const users = this.#users
    if (!users) return layers
    return layers.map((layer) => {
      const target = join(this.path, 'idmapped', `layer-${this.#mounting.length}`)
      mkdirSync(target, { recursive: true })
      this.#mounting.push(users.idmapCommand(layer, target, 'the image store'))
      return target
    })
  }

  /** Returns the container's devices, each with the hostPath to bind. */
  async prepareDevices({ devices = [] }: ContainerConfig): Promise<typeof devices> {
    const prepared = []
    for (const device of devices.flatMap(devicesAt)) {
      const stats = statSync(device.hostPath)
      if (!stats.isBlockDevice() && !stats.isCharacterDevice()) throw new Error(`"${device.hostPath}" is not a device`)
      prepared.push(device.readOnly ? { ...device, hostPath: await this.#protect(device.hostPath) } : device)
    }
    return prepared
  }

  async #protect(device: string): Promise<string> {
    if (this.#host.rootless) throw new Error(`cannot attach "${device}": a rootless cluster cannot make a device read-only`)
    const target = join(this.path, `device-${this.#releases.length}`)
    const node = await mountReadOnlyDevice(device, target)
    this.#releases.push(() => runTool('umount', '-ncl', target))
    return node
  }

  async #bind(source: string): Promise<string> {
    const target = await bindPinned(source, join(this.path, `subpath-${this.#releases.length}`))
    this.#releases.push(() => runTool('umount', '-ncl', target))
    return target
  }

  async writtenBytes(): Promise<number> {
    return Math.max(0, (await directoryBytes(this.#layer)) - this.#copiedBytes)
  }

  async remove(): Promise<void> {
    // If an unmount fails, this must reject: removing the bundle would delete the volume's files.
    await Promise.all(this.#releases.map((release) => release()))
    rmSync(this.path, { recursive: true, force: true })
  }
}

/** The devices below a directory such as /dev/snd, or else the given one. */
function devicesAt<T extends { readonly hostPath: string; readonly containerPath: string }>(device: T): T[] {
  const found = hostDevices(device.hostPath)
  if (found.length === 0) return [device]
  return found.map((hostPath) => ({ ...device, hostPath, containerPath: join(device.containerPath, relative(device.hostPath, hostPath)) }))
}
