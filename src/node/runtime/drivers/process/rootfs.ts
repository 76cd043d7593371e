/**
 * A container's view of the file system at level ns: the host's programs and libraries, its own /tmp, /run and /dev, and
 * its volumes at their paths, whether or not the host has such a path.
 *
 * As root the view is made of overlays (overlays.ts): nothing a container writes reaches the host. In a user namespace the
 * kernel refuses such an overlay (submounts are locked), so a root directory is put together from binds of the host's
 * directories; what its user may write on the host, the container may write too.
 *
 * Everything is prepared here as files: directories for mount points, and tables in fstab's format that `mount -a` works off in order
 * inside the container's mount namespace.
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
import { emptyPlaces } from './image-volume.js'
import { type AddMount, addOverlays } from './overlays.js'

export interface RootfsOptions {
  /** The container's own directory; the root and its layers are made in it. */
  readonly directory: string
  readonly kind: 'overlay' | 'assembled'
  readonly readOnly: boolean
  readonly mounts: readonly Mount[]
  /** Host directories that no container may see: they hold the cluster's keys. */
  readonly hidden: readonly string[]
  /** Files of the image by their places: the container's own, to be moved or written; mounted where there is no overlay. */
  readonly files: Readonly<Record<string, string>>
  /** The program that is to be /bin/sh, if not the host's; with an overlay only. */
  readonly shell?: string | undefined
}

export interface Rootfs {
  readonly root: string
  readonly fstab: string
  /** The table to mount before `fstab`, from its own directory. Its entries may fail. */
  readonly overlays: string | undefined
  /** Where a file that the container writes at this path is kept, outside its volumes. */
  writablePlace(path: string): string
}

/** Directories every container has for itself, whatever the host has there. */
const fresh = ['/tmp', '/run', '/dev'] as const
const devices = ['null', 'zero', 'full', 'random', 'urandom', 'tty']

/** Prepares the directory and returns where the root will be and the table to mount. */
export function prepareRootfs(options: RootfsOptions): Rootfs {
  const { directory, kind } = options
  const root = join(directory, 'root')
  for (const path of [root, join(directory, 'empty')]) mkdirSync(path, { recursive: true })
  const [table, overlayTable]: [string[], string[]] = [[], []]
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
  // The volumes' places by real path, outermost first, so that one may lie in another.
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
  if (kind !== 'overlay' || !addOldGroups(join(directory, 'fresh', 'cgroup'), add)) add('/sys', '/sys', 'none', 'rbind')
  for (const path of hidden) if (!fresh.some((place) => path.startsWith(`${place}/`))) add(join(directory, 'empty'), path, 'none', 'bind')

  const placed: { readonly target: string; readonly source: string }[] = fresh.map((path) => ({
    target: path,
    source: join(directory, 'fresh', path),
  }))
  for (const mount of mounts) {
    makeMountPoint(mount.target, mount.isFile, upperOf, placed)
    // Of an image only the one file system: what is mounted below would stay writable.
    add(mount.hostPath, mount.target, 'none', `${mount.image === undefined ? 'rbind' : 'bind'}${mount.readOnly ? ',ro' : ''}`)
    if (mount.image !== undefined)
      for (const path of emptyPlaces(mount.hostPath, options.hidden))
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
 * /sys where a machine has control groups of both versions, without the newer: it has no controllers there, and programs that find it
 * look for nothing else. False where there is one version only.
 */
function addOldGroups(directory: string, add: AddMount): boolean {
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

/** An empty file or directory to mount on, in whatever lies at that place when its turn comes. */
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
    // In a volume that cannot be written; mounting says so if there really is no such place.
  }
}

/** Fills `to` with the entries of the host directory `from`: whole ones bound, those with a mount point below them opened up. */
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
      // Vanished or not ours to see: the container does not see it either.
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
  // Terminals of its own: the host's multiplexer finds no pts beside it where it is bound.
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

/** A path with the host's symbolic links followed as far as it exists there: /var/run/x is /run/x on most machines. */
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
