/**
 * Writes a FileTree's items to disk, as one overlayfs layer or as a whole root filesystem. Small operations are synchronous: a trip to the
 * thread pool costs more than they do.
 */
import { execFile } from 'node:child_process'
import {
  chmodSync,
  closeSync,
  constants,
  ftruncateSync,
  lchownSync,
  linkSync,
  lutimesSync,
  mkdirSync,
  openSync,
  renameSync,
  symlinkSync,
  writeSync,
} from 'node:fs'
import { copyFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { CodedError, messageOf } from '../../../base/errors.js'
import { findTool } from '../../../base/machine/host-tools.js'
import type { Attributes, Inode, TreeItem } from '../file-tree.js'
import { forEachYielding } from './concurrency.js'
import type { Piece } from './layer-entries.js'
import type { IdMapping } from './ownership.js'
import { setXattrs, type Xattr } from './xattrs.js'

/** Stored beside an unpacked layer or root filesystem. */
export interface TreeInfo {
  ownersPreserved: boolean
  /** Of the content that it does not share with another tree. */
  bytes: number
  warnings: string[]
  /** Set when the filesystem or kernel cannot create whiteouts, so that overlayfs cannot use this layer. */
  lacksWhiteouts?: true
}

/** The directories of the image's unpacked layers, lowest first. */
type LayerRoots = readonly string[]

const setuid = 0o4000
const setgid = 0o2000
/** Whiteouts are hard links to one device node. Filesystems limit the links to a file. */
const linksPerWhiteout = 1000
const run = (program: string, args: string[]) => promisify(execFile)(findTool(program) ?? program, args)
const pathIn = (root: string, path: string): Buffer => Buffer.concat([Buffer.from(root), Buffer.from(path, 'latin1')])

export class TreeWriter {
  readonly info: TreeInfo = { ownersPreserved: true, bytes: 0, warnings: [] }
  readonly #root: string
  readonly #staging: string
  readonly #ids: IdMapping
  readonly #signal: AbortSignal
  /** What has been created, and still needs its attributes. */
  readonly #created: { path: string; type: Inode['type'] | 'directory'; attributes: Attributes }[] = []
  #whiteouts = 0

  /** `root` must not exist. `staging` is an empty directory on the same filesystem. */
  constructor(root: string, staging: string, ids: IdMapping, signal: AbortSignal) {
    this.#root = root
    this.#staging = staging
    this.#ids = ids
    this.#signal = signal
  }

  /** Keeps the content of a layer's entry. Its path is known only at the end of the layer, since later entries can replace it. */
  async stage(entry: number, pieces: AsyncIterable<Piece>): Promise<void> {
    const fd = openSync(join(this.#staging, String(entry)), 'wx', 0o600)
    try {
      for await (const { position, bytes } of pieces) {
        if (bytes.length === 0) ftruncateSync(fd, position)
        for (let done = 0; done < bytes.length;) done += writeSync(fd, bytes, done, bytes.length - done, position + done)
        this.info.bytes += bytes.length
      }
    } finally {
      closeSync(fd)
    }
  }

  /** Writes one layer's changes. They share no file with the lower layers, so a container sees the link counts of its image. */
  writeLayer(changes: readonly TreeItem[], layers: LayerRoots): Promise<void> {
    return this.#write(changes, async (path, { type, source, attributes }) => {
      const target = pathIn(this.#root, path)
      if (type === 'fifo') renameSync(await this.#makeFifo(), target)
      else if ('entry' in source) renameSync(join(this.#staging, String(source.entry)), target)
      else await copyFile(pathIn(layers[source.layer] ?? '', source.path), target, constants.COPYFILE_EXCL | constants.COPYFILE_FICLONE)
      this.#created.push({ path, type, attributes })
    })
  }

  /** Writes a whole root filesystem, whose files are hard links to those of its layers. */
  writeFlattened(items: readonly TreeItem[], layers: LayerRoots): Promise<void> {
    return this.#write(items, async (path, { layer }) => linkSync(pathIn(layers[layer] ?? '', path), pathIn(this.#root, path)))
  }

  async #write(items: readonly TreeItem[], placeFile: (path: string, inode: Inode) => Promise<void>): Promise<void> {
    const firstPaths = new Map<Inode, string>()
    await forEachYielding(items, this.#signal, async (item) => {
      const { path } = item
      const target = pathIn(this.#root, path)
      if (item.kind === 'whiteout') return this.#makeWhiteout(target)
      if (item.kind === 'directory') {
        mkdirSync(target, 0o700)
        this.#created.push({ path, type: 'directory', attributes: item.attributes })
        return undefined
      }
      const { inode } = item
      const first = firstPaths.get(inode)
      if (first !== undefined) return linkSync(pathIn(this.#root, first), target)
      firstPaths.set(inode, path)
      if (inode.type !== 'symlink') return placeFile(path, inode)
      symlinkSync(Buffer.from(inode.target, 'latin1'), target)
      this.#created.push({ path, type: 'symlink', attributes: inode.attributes })
    })
    await this.#setAttributes()
  }

  async #makeFifo(): Promise<string> {
    const path = join(this.#staging, 'fifo')
    await run('mkfifo', [path]).catch((cause: unknown) => {
      throw new CodedError('ImageStoreUnusable', messageOf(cause), { cause })
    })
    return path
  }

  async #makeWhiteout(target: Buffer): Promise<void> {
    const device = join(this.#staging, `whiteout-${Math.floor(this.#whiteouts / linksPerWhiteout)}`)
    if (!this.info.lacksWhiteouts && this.#whiteouts++ % linksPerWhiteout === 0)
      await run('mknod', [device, 'c', '0', '0']).catch(() => {
        this.info.lacksWhiteouts = true
      })
    if (!this.info.lacksWhiteouts) linkSync(device, target)
  }

  /** The order matters: chown clears capabilities and the setuid bit, and a mode can forbid the other changes. */
  async #setAttributes(): Promise<void> {
    const ids = this.#ids
    const xattrs: Xattr[] = []
    await forEachYielding(this.#created, this.#signal, ({ path, type, attributes: { uid, gid, xattrs: own = {} } }) => {
      const hasUid = ids.has('uid', uid)
      const hasGid = ids.has('gid', gid)
      if (!hasUid || !hasGid) this.info.ownersPreserved = false
      if (ids.canChown) lchownSync(pathIn(this.#root, path), hasUid ? uid : -1, hasGid ? gid : -1)
      if (type === 'file' || type === 'directory') for (const [name, value] of Object.entries(own)) xattrs.push([path, name, value])
    })
    this.info.warnings = await setXattrs(this.#root, xattrs)
    await forEachYielding(this.#created.reverse(), this.#signal, ({ path, type, attributes: { mode, uid, gid, mtimeSeconds } }) => {
      const target = pathIn(this.#root, path)
      // A file that lost its owner must not become setuid root.
      const dropped = (ids.has('uid', uid) ? 0 : setuid) | (ids.has('gid', gid) ? 0 : setgid)
      // Without root, the owner needs these permissions to link to the files and to delete them.
      const added = type === 'directory' && !ids.canChown ? 0o700 : 0
      if (type !== 'symlink') chmodSync(target, (mode & ~dropped) | added)
      lutimesSync(target, mtimeSeconds, mtimeSeconds)
    })
  }
}
