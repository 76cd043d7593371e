/**
 * The catalog files. The store has the shared one. A cluster's own is in its data directory, so its names end with the cluster however
 * that is deleted. The store's `clusters/` links to each of those, because their layers must stay.
 */
import { randomBytes } from 'node:crypto'
import { lstatSync, readdirSync, readFileSync, readlinkSync, rmSync, statSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { CodedError } from '../../../base/errors.js'
import { type Catalog, hasImage } from '../catalog.js'
import { mergeCatalogs } from '../cluster-catalog.js'
import { asObject, parseJson } from '../json.js'
import { Digester, flushNames, keyOf, replaceFile } from './files.js'
import type { Session } from './session.js'

const formatVersion = 1
const fileName = 'images.json'

const exists = (path: string): boolean => statSync(path, { throwIfNoEntry: false }) !== undefined

export interface CatalogFile {
  read(): Catalog
  /** Call it under the lock. An unchanged catalog is not written. */
  write(session: Session, catalog: Catalog): void
}

export class Catalogs {
  readonly shared: CatalogFile
  /** Undefined unless the store was opened for a cluster. */
  readonly own: CatalogFile | undefined
  /** What each name meant at its last pull, by any cluster. No pod sees it. It saves a download if the registry confirms the digest. */
  readonly lastPulls: CatalogFile
  readonly #links: string
  readonly #ownPath: string | undefined

  /** `dataDir` is a real path. */
  constructor(storeDir: string, dataDir: string | undefined) {
    this.#links = join(storeDir, 'clusters')
    this.#ownPath = dataDir && join(dataDir, fileName)
    this.shared = fileInStore(join(storeDir, fileName))
    this.lastPulls = fileInStore(join(storeDir, 'pulls.json'))
    this.own = this.#ownPath === undefined ? undefined : this.#clusterFile(this.#ownPath)
  }

  /** The catalog that gets new names. */
  get target(): CatalogFile {
    return this.own ?? this.shared
  }

  /** The images and names that this user of the store sees. */
  view(): Catalog {
    return this.own ? mergeCatalogs(this.own.read(), this.shared.read()) : this.shared.read()
  }

  /** The view without the shared images whose names the cluster's own hide. Its containers may still use those by id. */
  listed(): Catalog {
    const named = this.shared.read().filter(({ names }) => names.length > 0)
    return this.view().filter((record) => record.names.length > 0 || !hasImage(named, record))
  }

  /** Whether the cluster has a catalog that the store does not know, as after its data directory was moved or copied. */
  lacksLink(): boolean {
    return this.#ownPath !== undefined && exists(this.#ownPath) && !exists(this.#linkTo(this.#ownPath))
  }

  /** Call it under the lock. */
  link(): void {
    if (this.#ownPath === undefined) return
    const link = this.#linkTo(this.#ownPath)
    if (lstatSync(link, { throwIfNoEntry: false })) return
    symlinkSync(this.#ownPath, link)
    flushNames(this.#links)
  }

  /** The images of all other clusters, running or stopped. Call it under the lock, because it drops the links of deleted clusters. */
  ofOtherClusters(): Catalog {
    return readdirSync(this.#links).flatMap((name) => {
      const link = join(this.#links, name)
      if (!lstatSync(link).isSymbolicLink()) return []
      const path = readlinkSync(link)
      if (!exists(path)) rmSync(link)
      return path === this.#ownPath ? [] : readCatalog(path)
    })
  }

  #linkTo(path: string): string {
    return join(this.#links, keyOf(new Digester().update(Buffer.from(path)).digest()))
  }

  #clusterFile(path: string): CatalogFile {
    return {
      read: () => readCatalog(path),
      write: (_, catalog) => {
        this.link()
        // The data directory can be on another file system than the store. It tolerates leftovers with such a name.
        writeCatalog(path, join(dirname(path), `.troupe-${randomBytes(6).toString('hex')}.tmp`), catalog)
      },
    }
  }
}

function fileInStore(path: string): CatalogFile {
  return { read: () => readCatalog(path), write: (session, catalog) => writeCatalog(path, session.temporaryPath(), catalog) }
}

function readCatalog(path: string): Catalog {
  if (!exists(path)) return []
  const { version, images } = asObject(parseJson(readFileSync(path)))
  if (version === formatVersion && Array.isArray(images)) return images
  throw new CodedError('ImageStoreUnusable', `${path} is damaged or from a newer Troupe; delete it to forget its images`)
}

function writeCatalog(path: string, temporary: string, catalog: Catalog): void {
  const images = catalog.toSorted((a, b) => (a.id < b.id ? -1 : 1))
  if (JSON.stringify(images) === JSON.stringify(readCatalog(path))) return
  replaceFile(path, temporary, JSON.stringify({ version: formatVersion, images }), { flush: true })
}
