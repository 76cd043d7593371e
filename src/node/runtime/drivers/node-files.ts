/**
 * The file system of one node, as hostPath volumes see it. It is the host's, with two exceptions that live in the node's directory: the
 * kubelet's directory and logs, and the paths that this user cannot create on the host.
 *
 * A container that mounts a parent of such a path gets further mounts below it. Where the host has no mount point for one, the directory
 * is merged: the node's own copy of it is mounted, and each of the host's entries is mounted on a placeholder in that copy.
 */
import { createHash } from 'node:crypto'
import { accessSync, constants, existsSync, mkdirSync, readlinkSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { kubeletPath, logLinksOf, logLinksPath, ownRootOf, podLogsOf, podLogsPath } from '../node-layout.js'
import type { HostPathOptions, Mount, NodePath } from '../runtime.js'
import { prepareHostPath } from './host-path.js'
import { isWithin } from './mount-points.js'
import { entriesOf, isOwnEntry, lookAt, setPlaceholders } from './placeholders.js'

interface ResolvedPath {
  /** On the node, without symbolic links. */
  readonly path: string
  /** On this machine. It need not exist. */
  readonly location: string
  /** The part of the node's directory that holds `location`. Absent for the host's files. */
  readonly tree?: string | undefined
}

const varLog = '/var/log'
const machineId = '/etc/machine-id'
const linksMax = 40
/** The runtime mounts the pod's own files here, also over a volume. */
const podFiles = ['/etc/hosts', '/etc/hostname', '/etc/resolv.conf']
const isKernelPath = (path: string): boolean => /^\/(proc|sys)(\/|$)/.test(path)

export interface NodeFilesOptions {
  /** Whether new entries of /var/log are the node's, because other nodes share the machine. */
  readonly ownsVarLog: boolean
}

/** Implements Runtime.prepareHostPath. */
export function prepareNodePath({ directory, path }: NodePath, type: HostPathOptions, options: NodeFilesOptions): Promise<string> {
  return new NodeFiles(directory, options).prepare(path, type)
}

/** Implements Volumes.locate. */
export function locateNodePath({ directory, path }: NodePath): string {
  return new NodeFiles(directory, { ownsVarLog: false }).locate(path)
}

/** Replaces each mount of a node's path by the mounts that show it. */
export function expandNodeMounts(mounts: readonly Mount[], options: NodeFilesOptions): Mount[] {
  const taken = [...podFiles, ...mounts.map(({ containerPath }) => resolve(containerPath))]
  return mounts.flatMap((mount) => {
    // Mounts below a Bidirectional one would propagate to all pods of all nodes.
    if (!mount.onNode || mount.propagation === 'Bidirectional') return [mount]
    const files = new NodeFiles(mount.onNode.directory, options)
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

class NodeFiles {
  readonly #directory: string
  readonly #root: string
  readonly #ownsVarLog: boolean
  /** The paths that are always the node's, with their locations. */
  readonly #fixed: ReadonlyMap<string, string>

  constructor(directory: string, { ownsVarLog }: NodeFilesOptions) {
    this.#directory = directory
    this.#root = ownRootOf(directory)
    this.#ownsVarLog = ownsVarLog
    this.#fixed = new Map([
      [kubeletPath, directory],
      [podLogsPath, podLogsOf(directory)],
      [logLinksPath, logLinksOf(directory)],
    ])
    for (const [path, location] of this.#fixed)
      for (const each of [location, join(this.#root, path)]) mkdirSync(each, { recursive: true, mode: 0o755 })
  }

  locate(path: string): string {
    const { location, tree } = this.#resolve(path)
    return tree && (tree !== this.#root || lookAt(location)) ? location : path
  }

  async prepare(path: string, options: HostPathOptions): Promise<string> {
    if (resolve(path) === machineId && !existsSync(machineId)) this.#writeMachineId()
    const resolved = this.#resolve(path)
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
    mkdirSync(isFile ? dirname(location) : location, { recursive: true })
    if (isFile) writeFileSync(location, '')
  }

  /** The mount itself, followed by those below it. */
  mountsOf(mount: Mount, path: string): Mount[] {
    const { subPath, containerPath, readOnly, recursiveReadOnly, propagation } = mount
    const volume = this.#resolve(path)
    const target = subPath ? this.#resolve(`${volume.path}/${subPath}`) : volume
    // The runtime reports a subPath that leaves the volume.
    if (!isWithin(target.path, volume.path)) return [mount]
    const [top = target, ...below] = this.#layersOf(target)
    const mountOf = (resolved: ResolvedPath): Mount => ({
      hostPath: resolved.location,
      containerPath: join(containerPath, relative(target.path, resolved.path)),
      readOnly,
      ...(recursiveReadOnly ? { recursiveReadOnly } : {}),
      ...(propagation && !(resolved.tree && isWithin(resolved.path, varLog)) ? { propagation } : {}),
    })
    if (!top.tree || top.tree === volume.tree) return [mount, ...below.map(mountOf)]
    // A subPath stays one, so that the runtime creates it and guards it against links.
    const inTree = subPath ? { hostPath: top.tree, subPath: relative(top.tree, top.location) } : {}
    return [{ ...mountOf(top), ...inTree }, ...below.map(mountOf)]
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
    if (parent.tree) return { path, location: join(parent.location, name), tree: parent.tree }
    const isHosts = isKernelPath(path) || lookAt(path) || (!isOwnEntry(join(this.#root, path)) && this.#createsOnHost(parent.path))
    return isHosts ? { path, location: path } : this.#own(path)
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
    if ((tree && !hasFixedPaths) || !lookAt(resolved.location)?.isDirectory()) return [resolved]
    const own = this.#own(path)
    const ownNames = entriesOf(own.location).filter((name) => isOwnEntry(join(own.location, name), join(path, name)))
    const needsMountPoints = path === varLog || ownNames.some((name) => !lookAt(join(path, name)))
    // A copy of /dev would miss new devices.
    const merges = !tree && needsMountPoints && !this.#createsOnHost(path) && !isWithin(path, '/dev')
    const top = merges ? own : resolved
    const names = new Set([...ownNames, ...(merges ? setPlaceholders(path, own.location) : [])])
    const below = [...names].flatMap((name) => {
      const child = this.#child(resolved, name)
      const mountPoint = join(top.location, name)
      if (this.#fixed.has(child.path) && path === varLog) mkdirSync(mountPoint, { recursive: true })
      const [there, wanted] = [lookAt(mountPoint), lookAt(child.location)]
      if (!there || !wanted || there.isSymbolicLink() || wanted.isSymbolicLink() || there.isDirectory() !== wanted.isDirectory()) return []
      return this.#layersOf(child).filter((layer) => layer.location !== mountPoint)
    })
    return [top, ...below]
  }
}
