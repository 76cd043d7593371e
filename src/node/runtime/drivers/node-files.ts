/**
 * The file system of one node, as hostPath volumes see it. It is the host's, with two exceptions that live in the node's directory: the
 * kubelet's directory and logs, and the paths that this user cannot create on the host. The option `nodeMounts` shows further files of
 * the host at other paths.
 *
 * A container that mounts a parent of such a path gets further mounts below it. Where the host has no mount point for one, the directory
 * is merged: the node's own copy of it is mounted, and each of the host's entries is mounted on a placeholder in that copy.
 */

import { createHash } from 'node:crypto'
import { accessSync, constants, existsSync, mkdirSync, readlinkSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import type { NodeMount } from '../../../base/node-mappings.js'
import { kubeletPath, logLinksOf, logLinksPath, ownRootOf, podLogsOf, podLogsPath } from '../node-layout.js'
import type { HostPathOptions, Mount, NodeLocation, NodePath } from '../runtime.js'
import { prepareHostPath } from './host-path.js'
import { isWithin } from './mount-points.js'
import { entriesOf, isOwnEntry, lookAt, setPlaceholders } from './placeholders.js'

interface ResolvedPath {
  /** On the node, without symbolic links. */
  readonly path: string
  /** On this machine. It need not exist. */
  readonly location: string
  /** The part of the node's directory, or the source of its mount, that holds `location`. Absent for the host's files. */
  readonly tree?: string | undefined
  readonly nodeMount?: NodeMount | undefined
}

const varLog = '/var/log'
const machineId = '/etc/machine-id'
const linksMax = 40
/** The runtime mounts the pod's own files here, also over a volume. */
const podFiles = ['/etc/hosts', '/etc/hostname', '/etc/resolv.conf']
/** Where the set-up of a node creates files. */
const usualPlaces = '/ /etc /home /media /mnt /opt /root /run /srv /usr/local/bin /var /var/lib /var/local'.split(' ')
/** The host's files in these directories configure its own programs, and a command on the node does not see them. */
const nodeSettings = ['/etc/containerd', '/etc/docker', '/etc/kubernetes', '/etc/cni']
/** The host's programs and settings, which not even root changes from a node. */
export const isSystemPath = (path: string): boolean => /^\/(bin|boot|etc|lib\w*|run|sbin|usr)(\/|$)/.test(path)
const isKernelPath = (path: string): boolean => /^\/(proc|sys)(\/|$)/.test(path)

export interface NodeFilesOptions {
  /** Whether new entries of /var/log are the node's, because other nodes share the machine. */
  readonly ownsVarLog: boolean
  /** Directories that are the node's even if the host has them. */
  readonly hides?: readonly string[]
}

/** Implements Runtime.prepareHostPath. */
export function prepareNodePath(onNode: NodePath, type: HostPathOptions, options: NodeFilesOptions): Promise<string> {
  return new NodeFiles(onNode, options).prepare(onNode.path, type)
}

/** Implements Volumes.locate. */
export function locateNodePath(onNode: NodePath): NodeLocation {
  return new NodeFiles(onNode, { ownsVarLog: false }).locate(onNode.path)
}

/** A mount in the root of a command that runs on the node. */
export interface RootLayer extends Pick<ResolvedPath, 'path' | 'location'> {
  readonly readOnly: boolean
  /** Whether the files are the host's, and not in the node's directory or one of its mounts. */
  readonly isMachines: boolean
}

/**
 * The node's whole file system, parents first. New entries are the node's in the usual places, in the directories `ownedToo`, and where
 * one of `paths` cannot or must not be created on the host.
 */
export function rootLayersOf(onNode: NodePath, paths: readonly string[], ownedToo: readonly string[]): RootLayer[] {
  return new NodeFiles(onNode, { ownsVarLog: true, hides: nodeSettings }).rootLayers(paths, [...usualPlaces, ...ownedToo])
}

/** Replaces each mount of a node's path by the mounts that show it. */
export function expandNodeMounts(mounts: readonly Mount[], options: NodeFilesOptions): Mount[] {
  const taken = [...podFiles, ...mounts.map(({ containerPath }) => resolve(containerPath))]
  return mounts.flatMap((mount) => {
    if (!mount.onNode) return [mount]
    const files = new NodeFiles(mount.onNode, options)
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

/** Applying an fsGroup would change the files. */
const asReadOnly = ({ ownership: _, ...mount }: Mount): Mount => ({ ...mount, readOnly: true })

/** Throws if the path is missing, and must not be created. */
function checkCreation({ path, location, nodeMount }: ResolvedPath): void {
  if (nodeMount?.readOnly && !lookAt(location)) throw new Error(`cannot create ${path}: the node mounts ${nodeMount.nodePath} read-only`)
}

function createMountPoint(location: string, isFile: boolean): void {
  mkdirSync(isFile ? dirname(location) : location, { recursive: true })
  if (isFile) writeFileSync(location, '', { flag: 'a' })
}

function canMount(source: string, mountPoint: string): boolean {
  const [wanted, there] = [lookAt(source), lookAt(mountPoint)]
  if (!there || !wanted || there.isSymbolicLink() || wanted.isSymbolicLink()) return false
  return there.isDirectory() === wanted.isDirectory()
}

/** As with Docker, the mount point of a nested mount is created in the outer one's folder. */
function makeRoomFor({ location }: ResolvedPath, mountPoint: ResolvedPath): void {
  checkCreation(mountPoint)
  if (!lookAt(mountPoint.location)) createMountPoint(mountPoint.location, !statSync(location).isDirectory())
  if (!canMount(location, mountPoint.location))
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
  readonly #ownsVarLog: boolean
  readonly #hidden: readonly string[]
  /** The host's directories that are merged in any case. */
  readonly #merged = new Set<string>()
  /** The paths that are always the node's, with their locations. */
  readonly #fixed: ReadonlyMap<string, string>
  /** By their paths on the node, without symbolic links. */
  readonly #mounts = new Map<string, NodeMount>()

  constructor({ directory, mounts = [] }: NodePath, { ownsVarLog, hides = [] }: NodeFilesOptions) {
    this.#directory = directory
    this.#root = ownRootOf(directory)
    this.#ownsVarLog = ownsVarLog
    this.#hidden = hides
    this.#fixed = new Map([
      [kubeletPath, directory],
      [podLogsPath, podLogsOf(directory)],
      [logLinksPath, logLinksOf(directory)],
    ])
    for (const [path, location] of this.#fixed)
      for (const each of [location, join(this.#root, path)]) mkdirSync(each, { recursive: true, mode: 0o755 })
    const parentsFirst = mounts.toSorted((a, b) => a.nodePath.length - b.nodePath.length)
    for (const mount of parentsFirst) this.#mounts.set(this.#resolve(mount.nodePath).path, mount)
  }

  locate(path: string): NodeLocation {
    const { location, tree, nodeMount } = this.#resolve(path)
    return { location: tree && (tree !== this.#root || lookAt(location)) ? location : path, readOnly: nodeMount?.readOnly === true }
  }

  async prepare(path: string, options: HostPathOptions): Promise<string> {
    if (resolve(path) === machineId && !existsSync(machineId)) this.#writeMachineId()
    const resolved = this.#resolve(path)
    if (options.type === '' || options.type.endsWith('OrCreate')) checkCreation(resolved)
    // As upstream, FileOrCreate needs the parent to exist. It may so far exist only on the host.
    if (resolved.tree === this.#root && options.type === 'FileOrCreate' && existsSync(this.#resolve(dirname(resolved.path)).location))
      mkdirSync(dirname(resolved.location), { recursive: true })
    await prepareHostPath(path, options, resolved.location)
    return resolved.location
  }

  /** Log shippers require this file, which many containers and some distributions lack. */
  #writeMachineId(): void {
    const location = join(this.#root, machineId)
    mkdirSync(dirname(location), { recursive: true })
    writeFileSync(location, `${createHash('sha256').update(this.#directory).digest('hex').slice(0, 32)}\n`)
  }

  /** The engine creates missing mount points, such as the token's in a mount of /var/run, but only where the user may write. */
  addMountPoint(path: string, { hostPath, subPath = '' }: Mount): void {
    const { tree, location } = this.#resolve(path)
    if (tree !== this.#root || lookAt(location)) return
    const isFile = hostPath !== '' && statSync(join(hostPath, subPath), { throwIfNoEntry: false })?.isDirectory() === false
    createMountPoint(location, isFile)
  }

  /** The mount itself, followed by those below it. */
  mountsOf(mount: Mount, path: string): Mount[] {
    const { subPath, containerPath, readOnly, recursiveReadOnly, propagation } = mount
    const volume = this.#resolve(path)
    const target = subPath ? this.#resolve(`${volume.path}/${subPath}`) : volume
    // The runtime reports a subPath that leaves the volume.
    if (!isWithin(target.path, volume.path)) return [mount]
    checkCreation(target)
    // Mounts below a Bidirectional one would propagate to all pods of all nodes.
    const [top = target, ...below] = propagation === 'Bidirectional' ? [] : this.#layersOf(target)
    const mountOf = (resolved: ResolvedPath): Mount => ({
      hostPath: resolved.location,
      containerPath: join(containerPath, relative(target.path, resolved.path)),
      readOnly: readOnly || resolved.nodeMount?.readOnly === true,
      ...(recursiveReadOnly ? { recursiveReadOnly } : {}),
      ...(propagation && !(resolved.tree && !resolved.nodeMount && isWithin(resolved.path, varLog)) ? { propagation } : {}),
    })
    const isInVolume = top.tree === volume.tree && top.nodeMount === volume.nodeMount
    if (!top.tree || isInVolume) return [top.nodeMount?.readOnly ? asReadOnly(mount) : mount, ...below.map(mountOf)]
    // A subPath stays one, so that the runtime creates it and guards it against links.
    const inTree = subPath ? { hostPath: top.tree, subPath: relative(top.tree, top.location) } : {}
    return [{ ...mountOf(top), ...inTree }, ...below.map(mountOf)]
  }

  rootLayers(paths: readonly string[], places: readonly string[]): RootLayer[] {
    for (const path of places) this.#merge(this.#resolve(path))
    for (const path of paths) {
      let resolved = this.#resolve(path)
      if (lookAt(resolved.location)?.isDirectory() === false) continue
      while (!lookAt(resolved.location)) resolved = this.#resolve(dirname(resolved.path))
      if (isSystemPath(resolved.path) || !this.#createsOnHost(resolved.path)) this.#merge(resolved)
    }
    return this.#layersOf(this.#resolve('/')).map(({ path, location, tree, nodeMount }) => ({
      path,
      location,
      readOnly: nodeMount?.readOnly === true,
      isMachines: !tree,
    }))
  }

  #merge({ path, location, tree }: ResolvedPath): void {
    if (tree || isKernelPath(path) || isWithin(path, '/dev') || !lookAt(location)?.isDirectory()) return
    this.#merged.add(path)
    mkdirSync(this.#own(path).location, { recursive: true })
    // A placeholder has a special modification time, and #layersOf() skips it. With the current time, this directory is not skipped.
    utimesSync(this.#own(path).location, new Date(), new Date())
  }

  /** Follows symbolic links as the node would: /var/run/x is /run/x, and a link in /var/log/containers leads to the node's logs. */
  #resolve(path: string): ResolvedPath {
    // The node's directory can itself be below /var/lib/kubelet.
    if (isWithin(path, this.#directory)) return { path, location: path, tree: this.#directory }
    const root: ResolvedPath = { path: '/', location: '/' }
    const trail: ResolvedPath[] = []
    const names = path.split('/')
    for (let links = 0, name = names.shift(); name !== undefined; name = names.shift()) {
      if (name === '..') trail.pop()
      if (['', '.', '..'].includes(name)) continue
      const resolved = this.#child(trail.at(-1) ?? root, name)
      if (isKernelPath(resolved.path) || !lookAt(resolved.location)?.isSymbolicLink()) trail.push(resolved)
      else {
        if (++links > linksMax) throw new Error(`${path}: too many levels of symbolic links`)
        const target = readlinkSync(resolved.location)
        if (target.startsWith('/')) trail.length = 0
        names.unshift(...target.split('/'))
      }
    }
    return trail.at(-1) ?? root
  }

  #child(parent: ResolvedPath, name: string): ResolvedPath {
    const path = join(parent.path, name)
    const fixed = this.#fixed.get(path)
    if (fixed) return { path, location: fixed, tree: fixed }
    const nodeMount = this.#mounts.get(path)
    if (nodeMount) return { path, location: nodeMount.hostPath, tree: nodeMount.hostPath, nodeMount }
    const entry = !parent.tree && this.#hidden.includes(path) ? this.#own(path) : entryOf(parent, name)
    if (isKernelPath(path) || lookAt(entry.location)) return entry
    // The parents of a mount exist on the node.
    if (this.#namesToMounts(path).length > 0) {
      const created = entry.tree ? entry : this.#own(path)
      if (!parent.nodeMount?.readOnly) mkdirSync(created.location, { recursive: true, mode: 0o755 })
      return created
    }
    return entry.tree || (!isOwnEntry(join(this.#root, path)) && this.#createsOnHost(parent.path)) ? entry : this.#own(path)
  }

  /** The entries of a directory that are, or lead to, a mount of the node. */
  #namesToMounts(directory: string): string[] {
    const below = [...this.#mounts.keys()].filter((path) => path !== directory && isWithin(path, directory))
    return below.map((path) => relative(directory, path).split('/')[0] ?? '')
  }

  #own(path: string): ResolvedPath {
    return { path, location: join(this.#root, path), tree: this.#root }
  }

  /** Whether a new entry of this directory of the host is the host's. */
  #createsOnHost(directory: string): boolean {
    if (directory === varLog && this.#ownsVarLog) return false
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
    const { path, tree } = resolved
    const hasFixedPaths = [...this.#fixed.keys()].some((fixed) => fixed !== path && isWithin(fixed, path))
    const toMounts = this.#namesToMounts(path)
    if ((tree && !hasFixedPaths && toMounts.length === 0) || !lookAt(resolved.location)?.isDirectory()) return [resolved]
    const own = this.#own(path)
    const ownNames = entriesOf(own.location).filter((name) => isOwnEntry(join(own.location, name), join(path, name)))
    const missingOnHost = ownNames.map((name) => join(path, name)).filter((entry) => !lookAt(entry))
    const needsMountPoints = path === varLog || missingOnHost.length > 0
    // Where the user may write, pods create entries on the host. So an entry that only the node has came from `troupe node exec`, and the
    // directory must be merged to show it.
    const hasAddedEntries = missingOnHost.some(
      (entry) => entry !== machineId && ![...this.#fixed.keys()].some((one) => isWithin(one, entry)),
    )
    const isWanted = this.#merged.has(path) || hasAddedEntries || (needsMountPoints && !this.#createsOnHost(path))
    const hidesMount = toMounts.some((name) => !canMount(this.#child(resolved, name).location, join(path, name)))
    // A copy of /dev would miss new devices.
    const merges = !tree && (hidesMount || isWanted) && !isWithin(path, '/dev')
    const top = merges ? own : resolved
    if (top.tree) for (const name of toMounts) makeRoomFor(this.#child(resolved, name), entryOf(top, name))
    const names = new Set([...ownNames, ...toMounts, ...(merges ? setPlaceholders(path, own.location) : [])])
    const below = [...names].flatMap((name) => {
      const child = this.#child(resolved, name)
      const mountPoint = join(top.location, name)
      if (this.#fixed.has(child.path) && path === varLog && !top.nodeMount?.readOnly) mkdirSync(mountPoint, { recursive: true })
      if (!canMount(child.location, mountPoint)) return []
      return this.#layersOf(child).filter((layer) => layer.location !== mountPoint || layer.nodeMount !== top.nodeMount)
    })
    return [top, ...below]
  }
}
