/**
 * The file system of one node, as hostPath volumes see it. The kubelet's directory and the logs are always in the node's directory.
 *
 * An oci node has its own root there too. Of the host it shows only the system folders (base/node-layout.ts), the option `nodeMounts`, and the
 * paths that an older data directory has inherited. A cri node is the whole host, and its own root holds only what cannot be created there.
 * Symbolic links are followed here, as the node would, because the host would follow them to its own files.
 *
 * A container that mounts a parent of such a path gets further mounts below it. Where a directory of the host has no mount point for one, it
 * is merged: the node's own copy of it is mounted, and each of the host's entries is mounted on a placeholder in that copy.
 */

import { accessSync, constants, existsSync, mkdirSync, readlinkSync, realpathSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { CodedError } from '../../../../base/errors.js'
import {
  kubeletPath,
  logLinksOf,
  logLinksPath,
  mountAdvice,
  ownRootOf,
  podLogsOf,
  podLogsPath,
  systemPaths,
} from '../../../../base/node-layout.js'
import type { MachinePath, NodeMount } from '../../../../base/node-mappings.js'
import type { HostPathOptions, Mount, NodeLocation, NodePath } from '../runtime.js'
import { prepareHostPath } from './host-path.js'
import { hasRecursiveReadOnly, isWithin } from './mount-points.js'
import { furnishRoot, machineIdOf, passesLink, rootLinks } from './node-root.js'
import { entriesOf, isOwnEntry, lookAt, setPlaceholders } from './placeholders.js'

interface ResolvedPath {
  /** On the node, without symbolic links. */
  readonly path: string
  /** On this machine. It need not exist. */
  readonly location: string
  /** The part of the node's directory, or the source of its mount, that holds `location`. Absent for the host's files. */
  readonly tree?: string | undefined
  readonly nodeMount?: NodeMount | undefined
  readonly readOnly: boolean
}

const varLog = '/var/log'
const machineId = '/etc/machine-id'
const linksMax = 40
const sharedMemory = '/dev/shm'
/** The runtime mounts the pod's own files here, also over a volume. */
const podFiles = ['/etc/hosts', '/etc/hostname', '/etc/resolv.conf', sharedMemory]
const isKernelPath = (path: string): boolean => /^\/(proc|sys)(\/|$)/.test(path)

/** Implements Runtime.prepareHostPath. */
export async function prepareNodePath(onNode: NodePath, type: HostPathOptions | undefined): Promise<string> {
  return new NodeFiles(onNode).prepare(onNode.path, type)
}

/** Implements Volumes.locate. */
export function locateNodePath(onNode: NodePath): NodeLocation {
  return new NodeFiles(onNode, { creates: false }).locate(onNode.path)
}

/** A mount in the root of a command that runs on the node. */
export interface RootLayer extends Pick<ResolvedPath, 'path' | 'location' | 'readOnly'> {
  /** Whether the files are the host's, and not in the node's directory or one of its mounts. */
  readonly isMachines: boolean
}

/** The node's whole file system, parents first. Each of `paths` can be created there, even in a system folder. */
export function rootLayersOf(onNode: NodePath, paths: readonly string[]): RootLayer[] {
  return new NodeFiles(onNode).rootLayers(paths)
}

/** Replaces each mount of a node's path by the mounts that show it. */
export function expandNodeMounts(mounts: readonly Mount[]): Mount[] {
  const taken = [...podFiles, ...mounts.map(({ containerPath }) => resolve(containerPath))]
  return mounts.flatMap((mount) => {
    if (!mount.onNode) return [mount]
    const files = new NodeFiles(mount.onNode)
    if (mount.propagation === 'Bidirectional') return files.mountsOf(mount, mount.onNode.path)
    const at = resolve(mount.containerPath)
    const covers = taken.filter((path) => !isWithin(at, path))
    for (const inner of mount.readOnly ? [] : mounts) {
      const parents = covers.filter((path) => isWithin(resolve(inner.containerPath), path) && isWithin(path, at))
      if (parents.length === 1) files.addMountPoint(join(mount.onNode.path, mount.subPath ?? '', relative(at, inner.containerPath)), inner)
    }
    const [top = mount, ...below] = files.mountsOf(mount, mount.onNode.path)
    return [top, ...below.filter(({ containerPath }) => !covers.some((path) => isWithin(containerPath, path)))]
  })
}

/** Returns the mount with no more access than the node has to its files. */
function restricted(mount: Mount, { location, tree, readOnly }: ResolvedPath): Mount {
  const { ownership, recursiveReadOnly, ...rest } = mount
  const isRecursive = recursiveReadOnly || (readOnly && !tree && hasRecursiveReadOnly)
  return {
    ...rest,
    // Applying an fsGroup would change read-only files.
    ...(readOnly ? { readOnly } : ownership && { ownership }),
    // crun fails if a file has this option.
    ...(isRecursive && lookAt(location)?.isDirectory() !== false ? { recursiveReadOnly: true } : {}),
  }
}

/** Undefined if the host lacks the path, or this user cannot reach it. */
function realPathOf(path: string): string | undefined {
  try {
    return realpathSync(path)
  } catch {
    return undefined
  }
}

/** Throws if the path is missing, and must not be created. */
function checkCreation({ path, location, nodeMount }: ResolvedPath): void {
  if (nodeMount?.readOnly && !lookAt(location)) throw new Error(`cannot create ${path}: the node mounts ${nodeMount.nodePath} read-only`)
}

function createMountPoint(location: string, isFile: boolean): void {
  mkdirSync(isFile ? dirname(location) : location, { recursive: true })
  if (isFile) writeFileSync(location, '', { flag: 'a' })
}

function canMount(source: string, mountPoint: string): boolean {
  const wanted = lookAt(source)
  const there = lookAt(mountPoint)
  if (!there || !wanted || there.isSymbolicLink() || wanted.isSymbolicLink()) return false
  return there.isDirectory() === wanted.isDirectory()
}

/** As with Docker, the mount point of a nested mount is created in the outer one's folder. */
function makeRoomFor({ location, nodeMount }: ResolvedPath, mountPoint: ResolvedPath): void {
  checkCreation(mountPoint)
  if (!lookAt(mountPoint.location)) createMountPoint(mountPoint.location, !statSync(location).isDirectory())
  if (nodeMount && !canMount(location, mountPoint.location))
    throw new Error(`cannot mount ${location} on ${mountPoint.location}: both must exist, and be folders or be files`)
}

const entryOf = (parent: ResolvedPath, name: string): ResolvedPath => ({
  ...parent,
  path: join(parent.path, name),
  location: join(parent.location, name),
})

class NodeFiles {
  readonly #directory: string
  readonly #root: string
  readonly #hasOwnRoot: boolean
  readonly #creates: boolean
  /** The host's directories that are merged in any case. */
  readonly #merged = new Set<string>()
  /** The paths that are always the node's, with their locations. */
  readonly #fixed: ReadonlyMap<string, string>
  /** The node mounts, and the host's paths that the node shows. By their paths on the node, without symbolic links. */
  readonly #mounts = new Map<string, ResolvedPath>()

  /** Without `creates`, nothing is written. */
  constructor({ directory, mounts = [], hasOwnRoot = false, inherited = [] }: NodePath, { creates = true } = {}) {
    this.#directory = directory
    this.#root = ownRootOf(directory)
    this.#hasOwnRoot = hasOwnRoot
    this.#creates = creates
    this.#fixed = new Map([
      [kubeletPath, directory],
      [podLogsPath, podLogsOf(directory)],
      [logLinksPath, logLinksOf(directory)],
    ])
    for (const folder of [this.#root, podLogsOf(directory), logLinksOf(directory)])
      if (hasOwnRoot && passesLink(folder, '/')) throw new Error(`${folder} must be a directory, but is a symbolic link`)
    if (creates) this.#createFolders()
    if (hasOwnRoot) for (const path of systemPaths.filter((one) => !rootLinks.has(one))) this.#show({ path, readOnly: true })
    for (const one of inherited.toSorted((a, b) => a.path.length - b.path.length)) this.#show(one)
    for (const nodeMount of mounts.toSorted((a, b) => a.nodePath.length - b.nodePath.length)) {
      const { hostPath, nodePath, readOnly } = nodeMount
      this.#mount({ path: this.#resolve(nodePath).path, location: hostPath, tree: hostPath, nodeMount, readOnly })
    }
  }

  #createFolders(): void {
    for (const location of this.#fixed.values()) mkdirSync(location, { recursive: true, mode: 0o755 })
    if (this.#hasOwnRoot) furnishRoot(this.#directory)
    else for (const path of this.#fixed.keys()) mkdirSync(join(this.#root, path), { recursive: true, mode: 0o755 })
  }

  #show({ path, readOnly }: MachinePath): void {
    const location = realPathOf(path)
    if (location) this.#mount({ path: this.#resolve(path).path, location, readOnly })
  }

  /** A mount covers the host's paths below it. */
  #mount(mount: ResolvedPath): void {
    for (const { path, nodeMount } of this.#mounts.values()) if (!nodeMount && isWithin(path, mount.path)) this.#mounts.delete(path)
    this.#mounts.set(mount.path, mount)
  }

  locate(path: string): NodeLocation {
    const { path: real, location, tree, readOnly } = this.#resolve(path)
    const isHosts = !this.#hasOwnRoot && (!tree || (tree === this.#root && !lookAt(location)))
    // A device can be written even on a read-only mount.
    return { location: isHosts ? path : location, readOnly: readOnly && (tree !== undefined || !isWithin(real, '/dev')) }
  }

  async prepare(path: string, options: HostPathOptions | undefined): Promise<string> {
    if (!this.#hasOwnRoot && resolve(path) === machineId && !existsSync(machineId)) this.#writeMachineId()
    const resolved = this.#resolve(path)
    if (!options) return resolved.location
    if (options.type === '' || options.type.endsWith('OrCreate')) checkCreation(resolved)
    const isOwn = resolved.tree === this.#root
    // As upstream, FileOrCreate needs the parent to exist. It may so far exist only on the host.
    if (isOwn && options.type === 'FileOrCreate' && existsSync(this.#resolve(dirname(resolved.path)).location))
      mkdirSync(dirname(resolved.location), { recursive: true })
    await prepareHostPath(path, options, resolved.location).catch((error: Error) => {
      if (isOwn && this.#hasOwnRoot && !lookAt(resolved.location)) error.message += `. ${mountAdvice(path)}`
      throw error
    })
    return resolved.location
  }

  /** Log shippers require this file, which many containers and some distributions lack. */
  #writeMachineId(): void {
    const location = join(this.#root, machineId)
    mkdirSync(dirname(location), { recursive: true })
    writeFileSync(location, machineIdOf(this.#directory))
  }

  /** The engine creates missing mount points, such as the token's in a mount of /var/run, but only where the user may write. */
  addMountPoint(path: string, { hostPath, subPath = '' }: Mount): void {
    const { tree, location } = this.#resolve(path)
    if (tree !== this.#root || lookAt(location)) return
    const isFile = hostPath !== '' && statSync(join(hostPath, subPath), { throwIfNoEntry: false })?.isDirectory() === false
    createMountPoint(location, isFile)
  }

  /** The mount itself, followed by those below it. */
  mountsOf(given: Mount, path: string): Mount[] {
    const { subPath, containerPath, readOnly, recursiveReadOnly, propagation } = given
    // A container may have replaced a part of the path with a link since the volume was set up.
    const volume = this.#resolve(path)
    const mount = { ...given, hostPath: volume.location }
    const target = subPath ? this.#resolve(`${volume.path}/${subPath}`) : volume
    if (!isWithin(target.path, volume.path)) throw new CodedError('CreateContainerConfig', `subPath "${subPath}" not within volume path`)
    checkCreation(target)
    // Mounts below a Bidirectional one would propagate to all pods of all nodes.
    const [top = target, ...below] = propagation === 'Bidirectional' ? [] : this.#layersOf(target)
    const mountOf = (resolved: ResolvedPath): Mount => {
      const isOwnLog = resolved.tree && !resolved.nodeMount && isWithin(resolved.path, varLog)
      const layer = {
        hostPath: resolved.location,
        containerPath: join(containerPath, relative(target.path, resolved.path)),
        readOnly,
        ...(recursiveReadOnly ? { recursiveReadOnly } : {}),
        ...(propagation && !isOwnLog ? { propagation } : {}),
      }
      return restricted(layer, resolved)
    }
    // A subPath stays one, so that the runtime creates it and guards it against links.
    const within = (hostPath: string) => (subPath ? { hostPath, subPath: relative(hostPath, top.location) } : {})
    const isInVolume = top.tree === volume.tree && top.nodeMount === volume.nodeMount && isWithin(top.location, volume.location)
    if (isInVolume) return [restricted({ ...mount, ...within(volume.location) }, top), ...below.map(mountOf)]
    if (!top.tree && !lookAt(top.location)) createMountPoint(top.location, false)
    return [{ ...mountOf(top), ...(top.tree ? within(top.tree) : {}) }, ...below.map(mountOf)]
  }

  rootLayers(paths: readonly string[]): RootLayer[] {
    for (const path of paths) {
      let resolved = this.#resolve(path)
      if (lookAt(resolved.location)?.isDirectory() === false) continue
      while (!lookAt(resolved.location)) resolved = this.#resolve(dirname(resolved.path))
      if (!this.#createsOnHost(resolved)) this.#merge(resolved)
    }
    return this.#layersOf(this.#resolve('/')).map(({ path, location, tree, readOnly }) => ({ path, location, readOnly, isMachines: !tree }))
  }

  #merge({ path, location, tree }: ResolvedPath): void {
    if (tree || isKernelPath(path) || isWithin(path, '/dev') || !lookAt(location)?.isDirectory()) return
    this.#merged.add(path)
    const copy = this.#ownDirectory(path).location
    mkdirSync(copy, { recursive: true })
    // A placeholder has a special modification time, and #layersOf() skips it. With the current time, this directory is not skipped.
    utimesSync(copy, new Date(), new Date())
  }

  /** Follows symbolic links as the node would: /var/run/x is /run/x, and a link in /var/log/containers leads to the node's logs. */
  #resolve(path: string): ResolvedPath {
    // The node's directory can itself be below /var/lib/kubelet.
    if (!this.#hasOwnRoot && isWithin(path, this.#directory)) return { path, location: path, tree: this.#directory, readOnly: false }
    const root = this.#hasOwnRoot ? this.#ownDirectory('/') : { path: '/', location: '/', readOnly: false }
    const trail: ResolvedPath[] = []
    const names = path.split('/')
    for (let links = 0, name = names.shift(); name !== undefined; name = names.shift()) {
      if (name === '..') trail.pop()
      if (['', '.', '..'].includes(name)) continue
      const resolved = this.#child(trail.at(-1) ?? root, name)
      const target = this.#linkAt(resolved)
      if (target === undefined) trail.push(resolved)
      else {
        if (++links > linksMax) throw new Error(`${path}: too many levels of symbolic links`)
        if (target.startsWith('/')) trail.length = 0
        names.unshift(...target.split('/'))
      }
    }
    return trail.at(-1) ?? root
  }

  /** The target, if the path is a symbolic link. */
  #linkAt({ path, location, tree }: ResolvedPath): string | undefined {
    // The host follows links such as /proc/1/root itself.
    if (!this.#hasOwnRoot && isKernelPath(path)) return undefined
    const stats = lookAt(location)
    if (stats?.isSymbolicLink()) return readlinkSync(location)
    // The node's root may not have been created yet.
    return this.#hasOwnRoot && tree === this.#root && !stats ? rootLinks.get(path) : undefined
  }

  #child(parent: ResolvedPath, name: string): ResolvedPath {
    const path = join(parent.path, name)
    const fixed = this.#fixed.get(path)
    if (fixed) return { path, location: fixed, tree: fixed, readOnly: false }
    const mount = this.#mounts.get(path)
    if (mount) return mount
    const entry = this.#hasOwnRoot && !parent.tree && path === sharedMemory ? this.#own(path) : entryOf(parent, name)
    if (isKernelPath(path) || lookAt(entry.location)) return entry
    // The parents of a mount exist on the node.
    if (this.#namesToMounts(path).length > 0) {
      const created = entry.tree ? entry : this.#own(path)
      if (this.#creates && !parent.nodeMount?.readOnly) mkdirSync(created.location, { recursive: true, mode: 0o755 })
      return created
    }
    if (entry.tree) return entry
    const own = this.#own(path)
    return !isOwnEntry(own.location) && this.#createsOnHost(parent) ? entry : own
  }

  /** The entries of a directory that are, or lead to, a mount of the node. */
  #namesToMounts(directory: string): string[] {
    const below = [...this.#mounts.keys()].filter((path) => path !== directory && isWithin(path, directory))
    return below.map((path) => relative(directory, path).split('/')[0] ?? '')
  }

  /** The node's own copy of a path. It may be a symbolic link. */
  #own(path: string): ResolvedPath {
    return entryOf(this.#ownDirectory(dirname(path)), basename(path))
  }

  /** Throws if a symbolic link is in the way. That can happen in the copy of a host's directory, whose links #resolve() does not see. */
  #ownDirectory(path: string): ResolvedPath {
    const location = resolve(this.#root, `.${path}`)
    if (this.#hasOwnRoot && passesLink(this.#root, path)) throw new Error(`${location} must be a directory, but is behind a symbolic link`)
    return { path, location, tree: this.#root, readOnly: false }
  }

  /** Whether a new entry of this directory of the host is the host's. */
  #createsOnHost({ path, location: directory, readOnly }: ResolvedPath): boolean {
    if (readOnly || (path === varLog && this.#hasOwnRoot)) return false
    try {
      accessSync(directory, constants.W_OK | constants.X_OK)
      return true
    } catch (error) {
      // Below a regular file, the attempt reports the mistake.
      return (error as NodeJS.ErrnoException).code === 'ENOENT' || lookAt(directory)?.isDirectory() === false
    }
  }

  /** What to mount for a path and below it, parents first. */
  #layersOf(resolved: ResolvedPath): ResolvedPath[] {
    const { path, location, tree } = resolved
    const hasFixedPaths = [...this.#fixed.keys()].some((fixed) => fixed !== path && isWithin(fixed, path))
    const toMounts = this.#namesToMounts(path)
    if ((tree && !hasFixedPaths && toMounts.length === 0) || !lookAt(location)?.isDirectory()) return [resolved]
    const own = this.#ownDirectory(path)
    const ownNames = entriesOf(own.location).filter((name) => isOwnEntry(join(own.location, name), join(location, name)))
    const missingOnHost = ownNames.filter((name) => !lookAt(join(location, name))).map((name) => join(path, name))
    const needsMountPoints = path === varLog || missingOnHost.length > 0
    // Where the user may write, pods create entries on the host. So an entry that only the node has came from `troupe node exec`, and the
    // directory must be merged to show it.
    const hasAddedEntries = missingOnHost.some(
      (entry) => entry !== machineId && ![...this.#fixed.keys()].some((one) => isWithin(one, entry)),
    )
    const isWanted = this.#merged.has(path) || hasAddedEntries || (needsMountPoints && !this.#createsOnHost(resolved))
    const hidesMount = toMounts.some((name) => !canMount(this.#child(resolved, name).location, join(location, name)))
    // A copy of /dev would miss new devices.
    const merges = !tree && (hidesMount || isWanted) && !isWithin(path, '/dev') && !isKernelPath(path)
    const top = merges ? own : resolved
    if (top.tree) for (const name of toMounts) makeRoomFor(this.#child(resolved, name), entryOf(top, name))
    const names = new Set([...ownNames, ...toMounts, ...(merges ? setPlaceholders(location, own.location) : [])])
    const below = [...names].flatMap((name) => {
      const child = this.#child(resolved, name)
      const mountPoint = join(top.location, name)
      if (this.#fixed.has(child.path) && path === varLog && !top.readOnly && !lookAt(mountPoint)) mkdirSync(mountPoint, { recursive: true })
      if (!canMount(child.location, mountPoint)) return []
      const isCovered = (layer: ResolvedPath): boolean =>
        layer.location === mountPoint && layer.nodeMount === top.nodeMount && layer.readOnly === top.readOnly
      return this.#layersOf(child).filter((layer) => !isCovered(layer))
    })
    return [top, ...below]
  }
}
