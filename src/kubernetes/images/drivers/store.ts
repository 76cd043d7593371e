/** The image store: content-addressed, and safe to use from several processes at once. Clusters share its layers, and have their own names. */
import { setMaxListeners } from 'node:events'
import { CodedError, codeOf } from '../../../base/errors.js'
import { removeTree } from '../../../base/machine/user-namespace.js'
import { shellImage } from '../advice.js'
import { findImage, hasImage, type ImageRecord, isTag, notInStore, toImage, withImage } from '../catalog.js'
import { formatReference, parseReference } from '../reference.js'
import { afterPruning, afterRemoving, type Holdings, type Kept, removedBetween } from '../removal.js'
import type {
  Image,
  ImageLease,
  ImageRemoval,
  ImageStoreOptions,
  ImportOptions,
  LayeredImageStore,
  LayerLease,
  PullOptions,
  TransferOptions,
} from '../types.js'
import { Catalogs } from './catalogs.js'
import { KeyedMutex, SingleFlight } from './concurrency.js'
import { keyOf, storeError } from './files.js'
import { importArchive, pullImage } from './ingest.js'
import { flatten, unpackLayers } from './layers.js'
import { Layout } from './layout.js'
import type { Operation } from './operation.js'
import { Session } from './session.js'
import { type ClusterSettings, readSettings, type Settings } from './settings.js'

/** Opens the user's image store. Its directory is created on the first write. Throws 'InvalidOption'. */
export function openImageStore(options: ImageStoreOptions = {}, cluster: ClusterSettings = {}): LayeredImageStore {
  return new LocalImageStore({ ...readSettings(options), ...cluster })
}

class LocalImageStore implements LayeredImageStore {
  readonly dir: string
  readonly #settings: Settings
  readonly #layout: Layout
  readonly #catalogs: Catalogs
  readonly #mutex = new KeyedMutex()
  readonly #pulls = new SingleFlight<ImageRecord>()
  readonly #running = new Map<AbortController, Promise<unknown>>()
  #session: Promise<Session> | undefined
  #closed: Promise<void> | undefined

  constructor(settings: Settings) {
    this.dir = settings.dir
    this.#settings = settings
    this.#layout = new Layout(settings.dir)
    this.#catalogs = new Catalogs(settings.dir, settings.dataDir)
  }

  async get(reference: string): Promise<Image | undefined> {
    const found = this.#read(() => this.#find(reference))
    return found && toImage(found.record)
  }

  async list(): Promise<Image[]> {
    const records = this.#read(() => this.#catalogs.listed().filter((record) => this.#layout.isComplete(record)))
    return records.map(toImage).sort((a, b) => (a.repoTags[0] ?? '').localeCompare(b.repoTags[0] ?? ''))
  }

  pull(reference: string, options: PullOptions = {}): Promise<Image> {
    const { policy = 'Always' } = options
    return this.#operate(`pull ${JSON.stringify(reference)}`, options, async (operation) => {
      if (!['Always', 'IfNotPresent', 'Never'].includes(policy))
        throw new CodedError('InvalidOption', 'the policy must be Always, IfNotPresent or Never')
      const found = this.#find(reference) ?? (await this.#assemble(operation, reference))
      if (!found && policy === 'Never') throw new CodedError('ErrImageNeverPull', 'it is not present with pull policy of Never')
      const needsRegistry = !found || (policy === 'Always' && found.name?.imported === false)
      const record = needsRegistry ? await this.#download(operation, reference, options) : found.record
      await this.#noteUse(operation, record)
      if (options.unpack) await (await this.#lease(operation, record.id, unpackLayers)).release()
      return toImage(record)
    })
  }

  import(archive: string | AsyncIterable<Uint8Array>, options: ImportOptions = {}): Promise<Image[]> {
    return this.#operate(`import ${typeof archive === 'string' ? archive : 'the archive'}`, options, async (operation) => {
      return (await importArchive(operation, archive, options)).map(toImage)
    })
  }

  acquire(reference: string, options: TransferOptions = {}): Promise<ImageLease> {
    return this.#operate(`unpack ${JSON.stringify(reference)}`, options, async (operation) => {
      const { layers, ...lease } = await this.#lease(operation, reference, flatten)
      return { ...lease, rootfs: layers[0] ?? '' }
    })
  }

  async keepClusterLayers(): Promise<void> {
    if (!this.#read(() => this.#catalogs.lacksLink())) return
    await this.#operate("register the cluster's images", {}, ({ session }) => session.locked(() => this.#catalogs.link()))
  }

  acquireLayers(reference: string, { flattened = false } = {}): Promise<LayerLease> {
    return this.#operate(`unpack ${JSON.stringify(reference)}`, {}, (operation) =>
      this.#lease(operation, reference, flattened ? flatten : unpackLayers),
    )
  }

  remove(reference: string): Promise<ImageRemoval> {
    return this.#operate(`remove ${JSON.stringify(reference)}`, {}, ({ session }) =>
      this.#collect(session, (holdings) => afterRemoving(holdings, reference)),
    )
  }

  prune({ all }: { readonly all?: boolean | undefined } = {}): Promise<ImageRemoval> {
    return this.#operate('prune images', {}, async ({ session }) => {
      const isWanted = (record: ImageRecord): boolean => !all && record.names.some(isTag) && this.#layout.isComplete(record)
      const removal = await this.#collect(session, (holdings) => afterPruning(holdings, isWanted))
      await Promise.all((await session.abandonedTemporaries()).map(removeTree))
      return removal
    })
  }

  close(): Promise<void> {
    for (const controller of this.#running.keys()) controller.abort(new CodedError('ImageStoreClosed', 'the image store was closed'))
    this.#closed ??= Promise.allSettled(this.#running.values()).then(async () => (await this.#session)?.close())
    return this.#closed
  }

  #find(reference: string): ReturnType<typeof findImage> {
    const found = findImage(this.#catalogs.view(), reference)
    return found && this.#layout.isComplete(found.record) ? found : undefined
  }

  /** Enters a shared image in the cluster's catalog, without a name, so that it is not pruned while the cluster is stopped. */
  async #noteUse({ session }: Operation, record: ImageRecord): Promise<void> {
    const { own } = this.#catalogs
    if (own === undefined || hasImage(own.read(), record)) return
    await session.locked(() => own.write(session, withImage(own.read(), record, [])))
  }

  /** Makes the built-in image, if `name` is in its registry, which does not exist. Its name is shared, and counts as imported. */
  async #assemble(operation: Operation, name: string): Promise<ReturnType<typeof findImage>> {
    const wanted = parseReference(name)
    const own = parseReference(shellImage)
    if (wanted.registry !== own.registry) return undefined
    if (formatReference(wanted) !== formatReference(own)) throw new CodedError('ImageNotFound', `the only built-in image is ${shellImage}`)
    await this.#mutex.run(shellImage, operation.signal, async () => {
      if (this.#find(name)) return
      const { shellImageArchive } = await import('./shell-image.js')
      await importArchive({ ...operation, catalogs: new Catalogs(this.dir, undefined) }, shellImageArchive())
    })
    return this.#find(name)
  }

  /** The pods of a Deployment pull at the same moment, and registries limit requests. Only equal credentials share a pull. */
  #download(operation: Operation, name: string, options: PullOptions): Promise<ImageRecord> {
    const reference = parseReference(name)
    const key = JSON.stringify([reference, options.credentials ?? []])
    return this.#pulls.run(key, operation.signal, () => pullImage(operation, reference, options))
  }

  async #lease(operation: Operation, reference: string, unpack: typeof flatten): Promise<LayerLease> {
    const { session } = operation
    const { record, unpin } = await session.locked(() => {
      const found = this.#find(reference)
      if (found === undefined) throw notInStore()
      return { record: found.record, unpin: session.pin([found.record.id]) }
    })
    try {
      return { image: toImage(record), ...(await unpack(operation, record)), release: async () => unpin() }
    } catch (error) {
      unpin()
      throw error
    }
  }

  /** Reduces the catalogs to what `keep` returns, and deletes the files that no catalog needs any more. */
  async #collect(session: Session, keep: (holdings: Holdings) => Kept): Promise<ImageRemoval> {
    await session.dropDeadSessions()
    const catalogs = this.#catalogs
    const { before, after, bytes, trash } = await session.locked(() => {
      const stored = { shared: catalogs.shared.read(), own: catalogs.own?.read() ?? [] }
      const otherClusters = catalogs.ofOtherClusters()
      const pinned = session.pinned()
      const isPinned = ({ id }: ImageRecord): boolean => pinned.has(keyOf(id))
      const { shared, own } = keep({ ...stored, view: catalogs.view(), otherClusters, isPinned })
      const needed = [...shared, ...own, ...otherClusters]
      // Sweeping first makes room for the new catalogs on a full disk.
      const swept = this.#layout.sweep(session, needed)
      catalogs.shared.write(session, shared)
      catalogs.own?.write(session, own)
      catalogs.lastPulls.write(
        session,
        catalogs.lastPulls.read().filter((record) => hasImage(needed, record)),
      )
      return { before: stored, after: { shared, own }, ...swept }
    })
    for (const path of trash) await removeTree(path)
    return { ...removedBetween(before, after), reclaimedBytes: bytes }
  }

  #read<T>(read: () => T): T {
    try {
      return read()
    } catch (error) {
      throw error instanceof CodedError ? error : storeError(error, 'read the image store', this.dir)
    }
  }

  /** Runs `work` with a session, and a signal that also aborts on close() and when the work ends, so that no request outlives it. */
  async #operate<T>(action: string, options: TransferOptions, work: (operation: Operation) => Promise<T>): Promise<T> {
    if (this.#closed) throw new CodedError('ImageStoreClosed', `cannot ${action}: the image store is closed`)
    options.signal?.throwIfAborted()
    const controller = new AbortController()
    const { signal } = controller
    const abort = () => controller.abort(options.signal?.reason)
    setMaxListeners(0, signal)
    options.signal?.addEventListener('abort', abort)
    const result = this.#openSession().then((session) =>
      work({
        settings: this.#settings,
        layout: this.#layout,
        catalogs: this.#catalogs,
        mutex: this.#mutex,
        session,
        signal,
        onProgress: options.onProgress,
      }),
    )
    this.#running.set(controller, result)
    try {
      return await result
    } catch (error) {
      signal.throwIfAborted()
      const failure = storeError(error, action, this.dir)
      // Finished layers of a failed pull normally stay for the next attempt, but not on a full disk.
      if (codeOf(failure) === 'DiskFull') await this.#session?.then((session) => this.#collect(session, (all) => all)).catch(() => {})
      throw failure
    } finally {
      options.signal?.removeEventListener('abort', abort)
      this.#running.delete(controller)
      controller.abort()
    }
  }

  #openSession(): Promise<Session> {
    const open = async () => {
      this.#layout.create()
      const session = await Session.open(this.dir)
      await session.dropDeadSessions()
      // Leftovers that cannot be deleted must not block pulls; prune() reports them.
      await Promise.allSettled((await session.abandonedTemporaries()).map(removeTree))
      return session
    }
    this.#session ??= open().catch((error: unknown) => {
      this.#session = undefined
      throw error
    })
    return this.#session
  }
}
