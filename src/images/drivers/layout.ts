/** The files of a store. Each one appears by a rename once it is complete, so readers need no lock and a crash leaves only garbage. */
import { createReadStream, existsSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { open, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { CodedError } from '../../base/errors.js'
import { removeTree } from '../../kernel/drivers/user-namespace.js'
import type { Catalog } from '../catalog.js'
import { asObject, parseJson } from '../json.js'
import type { Descriptor, ImageContent } from '../manifest.js'
import { Digester, errnoOf, keyOf, makeDirectory } from './files.js'
import { currentIdMapping, type IdMapping } from './ownership.js'
import { type RootfsInfo, RootfsWriter } from './rootfs-writer.js'
import type { Session } from './session.js'

const formatVersion = 1
/** The key that a blob or root filesystem is named after; undefined for a file that is not the store's. */
const keyIn = (name: string): string | undefined => /^sha\d+-[a-f0-9]{64,}/.exec(name)?.[0]

export class Layout {
  readonly #dir: string
  readonly #catalogPath: string
  readonly #ids: IdMapping = currentIdMapping()

  constructor(dir: string) {
    this.#dir = dir
    this.#catalogPath = join(dir, 'images.json')
  }

  /** Only the owner may enter: images hold setuid programs and private content. */
  create(): void {
    for (const name of ['blobs', 'rootfs', 'sessions', 'tmp']) makeDirectory(join(this.#dir, name))
    if (process.geteuid && statSync(join(this.#dir, 'blobs')).uid !== process.geteuid())
      throw new CodedError('ImageStoreUnusable', `${this.#dir} belongs to another user; set TROUPE_IMAGE_DIR to a directory of your own`)
  }

  readCatalog(): Catalog {
    if (statSync(this.#catalogPath, { throwIfNoEntry: false }) === undefined) return []
    const { version, images } = asObject(parseJson(readFileSync(this.#catalogPath)))
    if (version === formatVersion && Array.isArray(images)) return images
    throw new CodedError('ImageStoreUnusable', `${this.#catalogPath} is damaged or from a newer Troupe; delete it to empty the store`)
  }

  /** Call it under the lock. An unchanged catalog is not written. */
  writeCatalog(session: Session, catalog: Catalog): void {
    const images = catalog.toSorted((a, b) => (a.id < b.id ? -1 : 1))
    if (JSON.stringify(images) === JSON.stringify(this.readCatalog())) return
    const temporary = session.temporaryPath()
    try {
      writeFileSync(temporary, JSON.stringify({ version: formatVersion, images }), { flush: true, mode: 0o600 })
      renameSync(temporary, this.#catalogPath)
    } finally {
      rmSync(temporary, { force: true })
    }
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
    await file.datasync().finally(() => file.close())
    await rename(path, this.blobPath(digest))
  }

  async dropDamagedBlobs(layers: readonly Descriptor[]): Promise<void> {
    for (const { digest } of layers.filter((layer) => this.hasBlob(layer))) {
      const digester = new Digester(digest)
      for await (const chunk of createReadStream(this.blobPath(digest))) digester.update(chunk)
      if (digester.digest() !== digest) rmSync(this.blobPath(digest), { force: true })
    }
  }

  hasRootfs(id: string): boolean {
    return existsSync(this.#rootfsDir(id))
  }

  rootfs(id: string): RootfsInfo & { readonly path: string } {
    const dir = this.#rootfsDir(id)
    const info = readInfo(dir)
    if (info === undefined) throw new CodedError('ImageStoreUnusable', `${dir} is damaged; remove the image and pull or import it again`)
    return { ...info, path: join(dir, 'root') }
  }

  async addRootfs(session: Session, id: string, fill: (writer: RootfsWriter) => Promise<void>): Promise<void> {
    const temporary = session.temporaryPath()
    try {
      const writer = new RootfsWriter(join(temporary, 'root'), this.#ids)
      await fill(writer)
      writeFileSync(join(temporary, 'info.json'), JSON.stringify(writer.info))
      await rename(temporary, this.#rootfsDir(id)).catch((error: unknown) => {
        // Another process finished the same image first.
        if (!['ENOTEMPTY', 'EEXIST'].includes(errnoOf(error))) throw error
      })
    } finally {
      await removeTree(temporary)
    }
  }

  /** Under the lock, deletes what neither `catalog` nor a pin needs. Directories are only moved aside, for the caller to delete afterwards. */
  sweep(session: Session, catalog: Catalog): { bytes: number; trash: string[] } {
    const needed = session.pinned()
    for (const { id, layers } of catalog) for (const digest of [id, ...layers.map((layer) => layer.digest)]) needed.add(keyOf(digest))
    const garbageIn = (folder: string) =>
      readdirSync(join(this.#dir, folder)).flatMap((name) => {
        const key = keyIn(name)
        return key === undefined || needed.has(key) ? [] : [join(this.#dir, folder, name)]
      })
    let bytes = 0
    for (const path of garbageIn('blobs')) {
      bytes += statSync(path).size
      rmSync(path)
    }
    const trash = garbageIn('rootfs').map((path) => {
      bytes += readInfo(path)?.bytes ?? 0
      const moved = session.temporaryPath()
      renameSync(path, moved)
      return moved
    })
    return { bytes, trash }
  }

  /** Owners on disk depend on the id mapping, so each mapping has its own copy. */
  #rootfsDir(id: string): string {
    return join(this.#dir, 'rootfs', `${keyOf(id)}.${this.#ids.key}`)
  }
}

function readInfo(dir: string): RootfsInfo | undefined {
  const path = join(dir, 'info.json')
  return existsSync(path) ? (parseJson(readFileSync(path)) as RootfsInfo | undefined) : undefined
}
