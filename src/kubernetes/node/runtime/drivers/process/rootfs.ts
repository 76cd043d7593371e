/**
 * Prepares a container's root file system at level ns. It has the host's programs and libraries, its own /tmp, /run and /dev, and its
 * volumes at their mount paths, even if the host lacks those paths.
 *
 * As root it is built from overlays (overlays.ts), so the container's writes never reach the host. In a user namespace the kernel refuses
 * such an overlay, because submounts are locked. The root is then assembled from bind mounts of host directories, and the container can
 * write whatever its user can write on the host.
 *
 * This file only creates mount points and fstab tables. `mount -a` applies the tables in order inside the container's mount namespace.
 */
import {
  chmodSync,
  closeSync,
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { Mount } from '../../runtime.js'
import { maskedDirectories } from './image-volume.js'
import { type AddMount, addOverlays } from './overlays.js'

export interface RootfsOptions {
  /** The container's directory, in which the root and its layers are created. */
  readonly directory: string
  readonly kind: 'overlay' | 'assembled'
  readonly readOnly: boolean
  readonly mounts: readonly Mount[]
  /** Host directories that no container may see, because they hold the cluster's keys. */
  readonly hidden: readonly string[]
  /**
   * The image's files, as host paths by container path. With an overlay they are copied, so the container can move or modify them.
   * Otherwise they are mounted.
   */
  readonly files: Readonly<Record<string, string>>
  /** The program to use as /bin/sh instead of the host's. Needs an overlay. */
  readonly shell?: string | undefined
}

export interface Rootfs {
  readonly root: string
  readonly fstab: string
  /** The table to mount before `fstab`, from its own directory. Its entries may fail. */
  readonly overlays: string | undefined
  /** Returns the host location that backs a container path outside its volumes. */
  writablePlace(path: string): string
}

/** Directories that every container gets empty and private. */
const fresh = ['/tmp', '/run', '/dev'] as const
const devices = ['null', 'zero', 'full', 'random', 'urandom', 'tty']

/** Creates the mount points and writes the mount tables. */
export function prepareRootfs(options: RootfsOptions): Rootfs {
  const { directory, kind } = options
  const root = join(directory, 'root')
  for (const path of [root, join(directory, 'empty')]) mkdirSync(path, { recursive: true })
  const table: string[] = []
  const overlayTable: string[] = []
  const addTo =
    (lines: string[]): AddMount =>
    (source, target, type, flags) =>
      lines.push(`${escapeField(source)} ${escapeField(join(root, target))} ${type} ${flags} 0 0\n`)
  const add = addTo(table)
  // For the mounts that make up the root file system, as opposed to volumes and /dev.
  const rootMounts =
    (lines: string[]): AddMount =>
    (source, target, type, flags) =>
      addTo(lines)(source, target, type, options.readOnly && target !== '/dev' ? `${flags},ro` : flags)
  const addToRoot = rootMounts(table)

  const imageFiles = Object.entries(options.files).map(([containerPath, hostPath]): Mount => ({ hostPath, containerPath, readOnly: false }))
  // Resolve the targets to real paths and sort them outermost first, so that volumes can be nested.
  const mounts = [...(kind === 'overlay' ? [] : imageFiles), ...options.mounts]
    .map((mount) => ({ ...mount, target: resolveOnHost(mount.containerPath), isFile: !statSync(mount.hostPath).isDirectory() }))
    .sort((a, b) => a.target.split('/').length - b.target.split('/').length)

  const hidden = options.hidden.filter((path) => existsSync(path)).map((path) => realpathSync(path))
  const upperOf =
    kind === 'overlay'
      ? addOverlays(directory, ['/proc', '/sys', ...fresh, ...hidden], rootMounts(overlayTable))
      : (path: string) => join(root, path)
  if (kind === 'assembled') {
    if (options.readOnly) addToRoot(root, '.', 'none', 'bind')
    assemble(
      '/',
      root,
      mounts.map(({ target }) => target),
      addToRoot,
    )
  }

  if (kind === 'overlay') for (const { hostPath, containerPath } of imageFiles) copyFileSync(hostPath, upperOf(containerPath))
  if (kind === 'overlay' && options.shell) {
    const place = upperOf(realpathSync('/bin'))
    mkdirSync(place, { recursive: true })
    symlinkSync(options.shell, join(place, 'sh'))
  }
  for (const path of fresh) {
    mkdirSync(upperOf(path), { recursive: true })
    mkdirSync(join(directory, 'fresh', path), { recursive: true })
    addToRoot(join(directory, 'fresh', path), path, 'none', 'bind')
  }
  prepareDevices(join(directory, 'fresh', 'dev'), add)
  for (const path of ['tmp', 'dev/shm', 'dev/mqueue']) chmodSync(join(directory, 'fresh', path), 0o1777)
  for (const path of ['/proc', '/sys']) mkdirSync(upperOf(path), { recursive: true })
  add('proc', '/proc', 'proc', 'nosuid,nodev,noexec')
  if (kind !== 'overlay' || !addCgroupV1(join(directory, 'fresh', 'cgroup'), add)) add('/sys', '/sys', 'none', 'rbind')
  for (const path of hidden) if (!fresh.some((place) => path.startsWith(`${place}/`))) add(join(directory, 'empty'), path, 'none', 'bind')

  const placed: { readonly target: string; readonly source: string }[] = fresh.map((path) => ({
    target: path,
    source: join(directory, 'fresh', path),
  }))
  for (const mount of mounts) {
    makeMountPoint(mount.target, mount.isFile, upperOf, placed)
    // An image volume is not bound recursively, because its submounts would stay writable.
    add(mount.hostPath, mount.target, 'none', `${mount.image === undefined ? 'rbind' : 'bind'}${mount.readOnly ? ',ro' : ''}`)
    if (mount.image !== undefined)
      for (const path of maskedDirectories(mount.hostPath, options.hidden))
        add(join(directory, 'empty'), join(mount.target, path), 'none', 'bind,ro')
    placed.push({ target: mount.target, source: mount.hostPath })
  }
  const fstab = join(directory, 'fstab')
  writeFileSync(fstab, table.join(''))
  const overlays = kind === 'overlay' ? join(directory, 'overlays') : undefined
  if (overlays) writeFileSync(overlays, overlayTable.join(''))
  return { root, fstab, overlays, writablePlace: (path) => upperOf(resolveOnHost(path)) }
}

/**
 * On a host with both cgroup versions, mounts /sys with only the v1 hierarchies. The v2 hierarchy has no controllers there, and programs
 * that find it ignore v1. Returns false if the host has only one version.
 */
function addCgroupV1(directory: string, add: AddMount): boolean {
  const mounted = readFileSync('/proc/self/mounts', 'utf8')
    .split('\n')
    .map((line) => line.split(' '))
  const old = mounted.flatMap(([, path = '', type]) => (type === 'cgroup' && path.startsWith('/sys/fs/cgroup/') ? [path] : []))
  if (!old.length || !mounted.some(([, , type]) => type === 'cgroup2')) return false
  add('/sys', '/sys', 'none', 'bind')
  for (const path of old) mkdirSync(join(directory, basename(path)), { recursive: true })
  add(directory, '/sys/fs/cgroup', 'none', 'bind')
  for (const path of old) add(path, path, 'none', 'bind')
  return true
}

/** Creates an empty file or directory to mount on, inside whichever earlier mount covers the target. */
function makeMountPoint(
  target: string,
  isFile: boolean,
  upperOf: (path: string) => string,
  placed: readonly { readonly target: string; readonly source: string }[],
): void {
  const under = placed.findLast((place) => target === place.target || target.startsWith(`${place.target}/`))
  const base = under ? join(under.source, target.slice(under.target.length)) : upperOf(target)
  try {
    if (isFile) {
      mkdirSync(dirname(base), { recursive: true })
      if (!existsSync(base)) closeSync(openSync(base, 'a'))
    } else mkdirSync(base, { recursive: true })
  } catch {
    // The enclosing volume is not writable. mount reports an error if the mount point is really missing.
  }
}

/**
 * Fills `to` with the entries of the host directory `from`. Each is bound as a whole, except that a directory that lacks a needed mount
 * point is assembled recursively.
 */
function assemble(from: string, to: string, targets: readonly string[], add: AddMount): void {
  let names: string[] = []
  try {
    names = readdirSync(from)
  } catch {
    return
  }
  for (const name of names) {
    const path = join(from, name)
    if (path === '/proc' || path === '/sys' || fresh.includes(path as (typeof fresh)[number])) continue
    try {
      const stat = lstatSync(path)
      const at = join(to, name)
      if (stat.isSymbolicLink()) symlinkSync(readlinkSync(path), at)
      else if (stat.isDirectory()) {
        mkdirSync(at, { recursive: true })
        const below = targets.filter((target) => target.startsWith(`${path}/`))
        if (below.some((target) => !existsSync(target))) assemble(path, at, below, add)
        else add(path, path, 'none', 'rbind')
      } else {
        closeSync(openSync(at, 'a'))
        add(path, path, 'none', 'bind')
      }
    } catch {
      // The entry has vanished or is inaccessible, so the container does not get it.
    }
  }
}

function prepareDevices(dev: string, add: AddMount): void {
  for (const name of ['pts', 'shm', 'mqueue']) mkdirSync(join(dev, name), { recursive: true })
  for (const name of devices) {
    if (!existsSync(`/dev/${name}`)) continue
    closeSync(openSync(join(dev, name), 'a'))
    add(`/dev/${name}`, `/dev/${name}`, 'none', 'bind')
  }
  // The container needs its own devpts instance, because a bind-mounted host ptmx finds no pts directory beside it.
  add('devpts', '/dev/pts', 'devpts', 'newinstance,ptmxmode=0666,mode=0620')
  for (const [name, target] of [
    ['fd', '/proc/self/fd'],
    ['stdin', '/proc/self/fd/0'],
    ['stdout', '/proc/self/fd/1'],
    ['stderr', '/proc/self/fd/2'],
    ['ptmx', 'pts/ptmx'],
  ] as const) {
    symlinkSync(target, join(dev, name))
  }
}

/** Resolves the host's symbolic links in the existing part of a path. For example, /var/run/x is /run/x on most machines. */
function resolveOnHost(path: string): string {
  const clean = join('/', path)
  if (fresh.some((place) => clean === place || clean.startsWith(`${place}/`))) return clean.replace(/\/+$/, '') || '/'
  const missing: string[] = []
  for (let at = clean; ; at = dirname(at)) {
    if (existsSync(at)) {
      const real = join(realpathSync(at), ...missing)
      return real.length > 1 ? real.replace(/\/+$/, '') : real
    }
    if (at === '/') return clean
    missing.unshift(basename(at))
  }
}

function escapeField(path: string): string {
  return path.replace(/[ \t\n\\]/g, (char) => `\\${char.charCodeAt(0).toString(8).padStart(3, '0')}`)
}
