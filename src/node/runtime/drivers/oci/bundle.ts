/** The files of one container: its OCI bundle, its writable layer, and the images and subPaths that it keeps in use. */
import { mkdirSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { CodedError, messageOf } from '../../../../base/errors.js'
import type { ImageStore } from '../../../../images/types.js'
import type { Mount } from '../../runtime.js'
import { bindPinned, runTool } from '../mount-points.js'
import { withSubPath } from '../sub-path.js'
import { applyOwnership, directoryBytes } from '../volume-files.js'
import { shellWords } from './engine.js'
import type { Host } from './host.js'
import { resolveInImage } from './image-files.js'

export class Bundle {
  /** In memory, because config.json holds the container's environment and so its secrets. */
  readonly path: string
  readonly #host: Host
  readonly #images: ImageStore
  readonly #layer: string
  readonly #releases: (() => Promise<void>)[] = []
  #copiedBytes = 0

  constructor(host: Host, images: ImageStore, id: string, layer: string) {
    this.path = join(host.runDirectory, 'containers', id)
    this.#host = host
    this.#images = images
    this.#layer = layer
    for (const path of [join(layer, 'upper'), join(layer, 'work'), join(this.path, 'rootfs')]) mkdirSync(path, { recursive: true })
  }

  /** Keeps an image in the store until remove(). */
  async useImage(reference: string): ReturnType<ImageStore['acquire']> {
    const lease = await this.#images.acquire(reference)
    this.#releases.push(() => lease.release())
    return lease
  }

  /** Returns the shell commands that mount the root file system. */
  async prepareRoot(image: string): Promise<string[]> {
    const { overlayOptions } = this.#host
    const upper = join(this.#layer, 'upper')
    // Relative names keep commas and colons in the user's paths out of the mount options.
    if (overlayOptions) symlinkSync(image, join(this.#layer, 'lower'))
    else {
      await runTool('cp', '-a', '--reflink=auto', `${image}/.`, upper)
      this.#copiedBytes = await directoryBytes(upper)
    }
    const source = overlayOptions ? ['-t', 'overlay', '-o', overlayOptions, 'overlay'] : ['--make-private', '-o', 'bind,nodev', upper]
    return [shellWords(['cd', this.#layer]), shellWords(['mount', '-n', ...source, join(this.path, 'rootfs')])]
  }

  /** Keeps a VOLUME of the image writable under a read-only root. */
  writableDirectory(image: string, containerPath: string, index: number): Mount {
    const existing = resolveInImage(image, containerPath)
    const hostPath = existing ? join(this.path, 'rootfs', existing) : join(this.#layer, `volume-${index}`)
    if (!existing) mkdirSync(hostPath)
    return { hostPath, containerPath, readOnly: false }
  }

  /** Returns the mount with the hostPath to bind. `owned` has the volumes that already belong to the pod's fsGroup. */
  async prepareVolume(mount: Mount, owned: Set<string>): Promise<Mount> {
    const { hostPath, image, subPath, ownership } = mount
    if (image !== undefined) {
      const { rootfs } = await this.useImage(image)
      const path = resolveInImage(rootfs, subPath ?? '/')
      if (!path) throw new Error(`failed to mount image volume "${image}": subPath "${subPath}" does not exist`)
      return { ...mount, hostPath: join(rootfs, path), readOnly: true }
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
