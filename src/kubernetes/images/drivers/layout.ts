/**
 * The content of a store. A blob or tree appears by a rename once it is complete and flushed, so readers need no lock, and a crash or a
 * power cut leaves only garbage.
 */
import {
  createReadStream,
  existsSync,
  fdatasync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { open, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { CodedError } from '../../../base/errors.js'
import { renameWhenFree } from '../../../base/machine/file-in-use.js'
import { makeDirectory } from '../../../base/machine/make-directory.js'
import { removeTree } from '../../../base/machine/user-namespace.js'
import type { Catalog } from '../catalog.js'
import type { LayerEntry } from '../file-tree.js'
import { asObject, parseJson } from '../json.js'
import type { Descriptor, ImageContent, Layer } from '../manifest.js'
import { Digester, digestsOf, errnoOf, flushNames, flushTree, keyOf, replaceFile } from './files.js'
import { currentIdMapping, type IdMapping } from './ownership.js'
import type { Session } from './session.js'
import { type TreeInfo, TreeWriter } from './tree-writer.js'

/** Unpacked layers are named after their chain id, and whole root filesystems after their image. */
type TreeKind = 'layers' | 'rootfs'

/** The entries of a layer whose digest has been checked. */
interface Listing {
  /** Of the uncompressed tar. */
  readonly bytes: number
  readonly entries: readonly LayerEntry[]
}

/** A listing of another version is made again from its blob. */
const listingVersion = 1
/** The key that a blob, listing or tree is named after; undefined for a file that is not the store's. */
const keyIn = (name: string): string | undefined => /^sha\d+-[a-f0-9]{64,}/.exec(name)?.[0]

export class Layout {
  readonly #dir: string
  readonly #ids: IdMapping = currentIdMapping()

  constructor(dir: string) {
    this.#dir = dir
  }

  /** Only the owner may enter: images hold setuid programs and private content. */
  create(): void {
    for (const name of ['blobs', 'listings', 'layers', 'rootfs', 'clusters', 'sessions', 'tmp']) makeDirectory(join(this.#dir, name), 0o700)
    if (process.geteuid && statSync(join(this.#dir, 'blobs')).uid !== process.geteuid())
      throw new CodedError('ImageStoreUnusable', `${this.#dir} belongs to another user; set TROUPE_IMAGE_DIR to a directory of your own`)
  }

  blobPath(digest: string): string {
    return join(this.#dir, 'blobs', keyOf(digest))
  }

  hasBlob({ digest, size }: Descriptor): boolean {
    return statSync(this.blobPath(digest), { throwIfNoEntry: false })?.size === size
  }

  /** An image that has lost a layer counts as absent, so that the next pull or import repairs it. */
  isComplete({ layers }: ImageContent): boolean {
    return layers.every((layer) => this.hasBlob(layer))
  }

  /** Moves a verified file into the store. */
  async addBlob(digest: string, path: string): Promise<void> {
    const file = await open(path, 'r+')
    // Not file.datasync(), which throws under Yarn's Plug'n'Play.
    await promisify(fdatasync)(file.fd).finally(() => file.close())
    await renameWhenFree(path, this.blobPath(digest))
    flushNames(join(this.#dir, 'blobs'))
  }

  async dropDamagedBlobs(layers: readonly Descriptor[]): Promise<void> {
    for (const { digest } of layers.filter((layer) => this.hasBlob(layer))) {
      const digester = new Digester(digest)
      for await (const chunk of createReadStream(this.blobPath(digest))) digester.update(chunk)
      if (digester.digest() !== digest) rmSync(this.blobPath(digest), { force: true })
    }
  }

  /** Undefined unless this blob has been found to have this diff id. */
  readListing({ digest, diffId }: Layer): Listing | undefined {
    const stored = asObject(readJson(join(this.#dir, 'listings', keyOf(digest))))
    return stored['version'] === listingVersion && stored['diffId'] === diffId ? (stored as unknown as Listing) : undefined
  }

  writeListing(session: Session, { digest, diffId }: Layer, listing: Listing): void {
    const text = JSON.stringify({ version: listingVersion, diffId, ...listing })
    replaceFile(join(this.#dir, 'listings', keyOf(digest)), session.temporaryPath(), text, { flush: false })
  }

  hasTree(kind: TreeKind, digest: string): boolean {
    return existsSync(this.#treeDir(kind, digest))
  }

  treePath(kind: TreeKind, digest: string): string {
    return join(this.#treeDir(kind, digest), 'root')
  }

  treeInfo(kind: TreeKind, digest: string): TreeInfo {
    const dir = this.#treeDir(kind, digest)
    const info = readInfo(dir)
    if (info !== undefined) return info
    throw new CodedError('ImageStoreUnusable', `${dir} is damaged; run "troupe image prune --all", and pull or import the image again`)
  }

  combinedInfo(kind: TreeKind, digests: readonly string[]): Pick<TreeInfo, 'ownersPreserved' | 'warnings'> {
    const infos = digests.map((digest) => this.treeInfo(kind, digest))
    return { ownersPreserved: infos.every((info) => info.ownersPreserved), warnings: infos.flatMap((info) => info.warnings) }
  }

  async addTree(
    { session, signal }: { readonly session: Session; readonly signal: AbortSignal },
    kind: TreeKind,
    digest: string,
    fill: (writer: TreeWriter) => Promise<void>,
  ): Promise<void> {
    const temporary = session.temporaryPath()
    const staging = session.temporaryPath()
    try {
      for (const dir of [temporary, staging]) mkdirSync(dir)
      const writer = new TreeWriter(join(temporary, 'root'), staging, this.#ids, signal)
      await fill(writer)
      writeFileSync(join(temporary, 'info.json'), JSON.stringify(writer.info))
      await flushTree(temporary, signal)
      await rename(temporary, this.#treeDir(kind, digest)).catch((error: unknown) => {
        // Another process finished the same tree first.
        if (!['ENOTEMPTY', 'EEXIST'].includes(errnoOf(error))) throw error
      })
    } finally {
      await Promise.all([temporary, staging].map(removeTree))
    }
  }

  /** Under the lock, deletes what neither `catalog` nor a pin needs. Directories are only moved aside, for the caller to delete afterwards. */
  sweep(session: Session, catalog: Catalog): { bytes: number; trash: string[] } {
    const needed = session.pinned()
    for (const digest of catalog.flatMap(digestsOf)) needed.add(keyOf(digest))
    const garbageIn = (folder: string) =>
      readdirSync(join(this.#dir, folder)).flatMap((name) => {
        const key = keyIn(name)
        return key === undefined || needed.has(key) ? [] : [join(this.#dir, folder, name)]
      })
    let bytes = 0
    for (const path of ['blobs', 'listings'].flatMap(garbageIn)) {
      bytes += statSync(path).size
      rmSync(path)
    }
    const trash = ['rootfs', 'layers'].flatMap(garbageIn).map((path) => {
      bytes += readInfo(path)?.bytes ?? 0
      const moved = session.temporaryPath()
      renameSync(path, moved)
      return moved
    })
    // A tree must not come back under its name after some of its files have been deleted.
    if (trash.length > 0) for (const kind of ['rootfs', 'layers']) flushNames(join(this.#dir, kind))
    return { bytes, trash }
  }

  /** Owners on disk depend on the id mapping, so each mapping has its own copy. */
  #treeDir(kind: TreeKind, digest: string): string {
    return join(this.#dir, kind, `${keyOf(digest)}.${this.#ids.key}`)
  }
}

const readJson = (path: string): unknown => (existsSync(path) ? parseJson(readFileSync(path)) : undefined)
const readInfo = (dir: string) => readJson(join(dir, 'info.json')) as TreeInfo | undefined
