/**
 * Makes files usable in a pod's user namespace (hostUsers: false). As root, images and volumes get idmapped mounts, so owners on disk are
 * those that the pod sees. Only the host's root may map a disk's file system, so a rootless server changes owners instead: of copies, and
 * of emptyDir volumes, which belong to the pod alone.
 */
import { randomUUID } from 'node:crypto'
import { lchownSync, lstatSync, mkdirSync, statSync, writeFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { CodedError } from '../../../../../base/errors.js'
import type { Mount } from '../../runtime.js'
import { isWithin } from '../mount-points.js'
import { quoted } from '../shell.js'
import { applyOwnership } from '../volume-files.js'
import { shellWords } from './engine.js'
import type { Host } from './host.js'
import { idsPerPod, type PodIds } from './id-ranges.js'
import type { OciMount } from './mounts.js'
import { copyShifted, followShifted, shiftOwners } from './shifted-files.js'

/** The host as a pod's user namespace sees it. */
export function seenFromPod(host: Host): Host {
  return { ...host, rootless: true, uidCount: idsPerPod, gidCount: idsPerPod }
}

/**
 * Shell commands for an engine's own mount namespace. The engine sets a container up as the pod's root, who may not enter the user's
 * directories, so they are replaced by public ones that hold only the run directory.
 */
export function exposeRunDirectory({ runDirectory }: Host): string[] {
  let closed: string | undefined
  for (let path = runDirectory; path !== '/'; path = dirname(path)) if (!(statSync(path).mode & 0o001)) closed = path
  if (!closed) return []
  return [
    ['mount', '-n', '--make-rslave', '/'],
    ['cd', runDirectory],
    ['mount', '-n', '-t', 'tmpfs', '-o', 'mode=755', 'tmpfs', closed],
    ['mkdir', '-p', runDirectory],
    ['mount', '-nc', '--rbind', '.', runDirectory],
  ].map(shellWords)
}

export class PodUsers {
  readonly ids: PodIds
  readonly #namespace: string
  readonly #host: Host
  /** The pod's own directories, in memory and on disk. */
  readonly #memory: string
  readonly #disk: string
  readonly #volumes = new Map<string, Promise<string>>()
  readonly #stops: (() => Promise<void>)[] = []

  constructor(host: Host, ids: PodIds, id: string, pause: { readonly pid: number; readonly directory: string }) {
    this.ids = ids
    this.#namespace = `/proc/${pause.pid}/ns/user`
    this.#host = host
    this.#memory = pause.directory
    this.#disk = join(host.directory, 'containers', id.slice(0, 24))
  }

  /** The shell command that binds `source` at `target` with the pod's ids. `name` is for the error message. */
  idmapCommand(source: string, target: string, name: string): string {
    const bind = shellWords([join(this.#host.runDirectory, 'idmap'), source, target])
    const cause = `hostUsers: false needs an idmapped mount of ${name}, which its file system or this kernel (before 6.3) does not support`
    return `${bind} < ${this.#namespace} || { echo ${quoted(cause)} "(errno $?)" >&2; exit 1; }`
  }

  /** Prepares a volume with `prepare`, which applies fsGroup and resolves the subPath. Rootless, also changes its owners. */
  async prepareVolume(mount: Mount, prepare: (mount: Mount) => Promise<Mount>): Promise<Mount> {
    const { hostPath, image, ownership, podVolume } = mount
    const refuse = (cause: string) => new CodedError('CreateContainerConfig', `cannot mount "${mount.containerPath}": ${cause}`)
    if (mount.propagation === 'Bidirectional') throw refuse('with hostUsers: false, mounts cannot propagate out of a container')
    if (!this.#host.rootless) return prepare(mount)
    if (image !== undefined) {
      const copy = async (name: string) => this.#copyImage((await prepare(mount)).hostPath, name)
      return { ...mount, hostPath: await this.#once(`${image} ${mount.subPath}`, copy), readOnly: true }
    }
    if (podVolume === 'generated') {
      const { ownership: _, ...rest } = mount
      return prepare({ ...rest, hostPath: await this.#once(hostPath, (name) => this.#follow(mount, name)) })
    }
    if (podVolume !== 'emptyDir')
      throw refuse(
        'with hostUsers: false, persistent, hostPath and CSI volumes need idmapped mounts, which a rootless cluster cannot create. ' +
          'Run the cluster as root, or remove hostUsers from the pod',
      )
    await this.#once(hostPath, () => this.#takeOver(hostPath))
    return prepare(ownership ? { ...mount, ownership: { ...ownership, fsGroup: ownership.fsGroup + this.ids.gid } } : mount)
  }

  /**
   * Moves the sources of a container's volume mounts into its bundle, where the pod's root can reach them. Returns the shell commands that
   * bind them there. `layer` is the container's directory on disk.
   */
  stage(mounts: readonly OciMount[], bundle: string, layer: string): { mounts: OciMount[]; commands: string[] } {
    const commands: string[] = []
    const { rootless } = this.#host
    const staged = mounts.map((mount, index) => {
      const { source, destination, options } = mount
      const mapped = [join(bundle, 'rootfs'), join(bundle, 'idmapped'), ...(rootless ? [] : [this.#memory])]
      if (!options.includes('rbind')) return mount
      // An overlay has nodev, which even a privileged container cannot clear.
      if (mapped.some((path) => isWithin(source, path))) return { ...mount, options: [...options, 'nodev'] }
      const target = join(bundle, `volume-${index}`)
      const stats = statSync(source)
      if (stats.isDirectory()) mkdirSync(target)
      else writeFileSync(target, '')
      // The server has just created these: the termination log, a subPath, or an image's VOLUME.
      if (rootless && stats.uid === 0 && (isWithin(source, bundle) || isWithin(source, layer)))
        lchownSync(source, this.ids.uid, stats.gid || this.ids.gid)
      // A container cannot undo a read-only flag that was set outside its user namespace.
      const bind = ['mount', '-n', '-o', options.includes('ro') ? 'rbind,ro' : 'rbind', source, target]
      commands.push(rootless ? shellWords(bind) : this.idmapCommand(source, target, `the volume at ${destination}`))
      return { ...mount, source: target }
    })
    return { mounts: staged, commands: [...commands, ...exposeRunDirectory(this.#host)] }
  }

  /** Call after the pod's containers have exited. */
  async close(): Promise<void> {
    await Promise.allSettled(this.#volumes.values())
    await Promise.all(this.#stops.map((stop) => stop()))
    await rm(this.#disk, { recursive: true, force: true })
  }

  /** `prepare` gets an unused name, and runs once for each volume unless it fails. */
  #once(volume: string, prepare: (name: string) => Promise<string>): Promise<string> {
    const prepared = this.#volumes.get(volume) ?? prepare(`volume-${randomUUID()}`)
    this.#volumes.set(volume, prepared)
    prepared.catch(() => this.#volumes.delete(volume))
    return prepared
  }

  async #copyImage(source: string, name: string): Promise<string> {
    mkdirSync(this.#disk, { recursive: true })
    await copyShifted(source, join(this.#disk, name), this.ids)
    return join(this.#disk, name)
  }

  async #follow({ hostPath, ownership }: Mount, name: string): Promise<string> {
    if (ownership) await applyOwnership(hostPath, ownership)
    this.#stops.push(await followShifted(hostPath, join(this.#memory, name), this.ids))
    return join(this.#memory, name)
  }

  /** An emptyDir outlives a sandbox, and the pod's previous one may have had another range. */
  async #takeOver(volume: string): Promise<string> {
    const { uid } = lstatSync(volume)
    const previous = this.#host.podRanges.find((range) => uid >= range.uid && uid < range.uid + idsPerPod)
    if (previous !== this.ids) await shiftOwners(volume, this.ids, previous)
    return volume
  }
}
