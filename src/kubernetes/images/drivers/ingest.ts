/** Brings images into a store from registries and archives. An image enters the catalog only after all of its layers have been checked. */

import { mkdir, rm } from 'node:fs/promises'
import { forEachLimited } from '../../../base/limiter.js'
import { type Catalog, checkAgainstStored, findImage, type ImageName, type ImageRecord, withImage } from '../catalog.js'
import {
  type Descriptor,
  describeImage,
  type ImageContent,
  invalidImage,
  type Layer,
  resolveManifest,
  sizeOf,
  tooLarge,
} from '../manifest.js'
import { preferredPlatform } from '../platforms.js'
import { formatReference, type Reference } from '../reference.js'
import type { PullOptions } from '../types.js'
import { Archive } from './archive.js'
import { digestsOf } from './files.js'
import { checkNaming, importedNames, type Naming } from './import-names.js'
import { applyLayers } from './layers.js'
import type { Operation } from './operation.js'
import type { Repository, Root } from './repository.js'
import { Sources } from './sources.js'
import type { Chunks } from './tar.js'

interface Candidate {
  readonly content: ImageContent
  readonly names: readonly ImageName[]
  readonly unpack: boolean
  /** Adds a missing layer to the store's blobs. */
  fetch(layer: Layer): Promise<void>
}

const parallelDownloads = 3

/** Tries each endpoint in turn. The error lists every failure and has the code of the last. */
export async function pullImage(operation: Operation, reference: Reference, options: PullOptions): Promise<ImageRecord> {
  const sources = new Sources(reference, options.credentials ?? [], operation.settings, operation.signal)
  for (const resolver of sources.resolvers) {
    let root: Root | undefined
    try {
      const cached = await reuseStored(operation, resolver, reference)
      if (cached) return cached
      root = await resolver.resolve()
      return await pullContent(operation, sources, reference, root, options.unpack === true)
    } catch (error) {
      sources.record(error, resolver)
      // As in containerd, the first host entry that knows a name decides which image it means.
      if (root && resolver.endpoint.entry) break
    }
  }
  throw sources.toError()
}

/** Gives the reference to the stored image that it last meant, if the registry says that it still does. */
async function reuseStored(operation: Operation, resolver: Repository, reference: Reference): Promise<ImageRecord | undefined> {
  const { layout, catalogs, session, settings } = operation
  const isUsable = (record: ImageRecord | undefined): record is ImageRecord =>
    // The same index can also list an image for a platform that is preferred to the stored one.
    record?.platform === preferredPlatform(settings.platform) && layout.isComplete(record)
  const recordIn = (catalog: Catalog) => findImage(catalog, formatReference(reference))?.record
  const candidates = [catalogs.view(), catalogs.lastPulls.read()].map(recordIn).filter(isUsable)
  const digest = candidates.length > 0 ? await resolver.currentDigest() : undefined
  if (digest === undefined) return undefined
  const current = formatReference({ ...reference, digest })
  const stored = candidates.find(({ names }) => names.some(({ name, unverified }) => name === current && !unverified))
  // It may have been pruned during the request.
  return session.locked(() => (isUsable(stored) ? addNames(operation, stored, pulledNames(reference, digest)) : undefined))
}

function pulledNames(reference: Reference, digest: string): ImageName[] {
  return [reference, { ...reference, digest }].map((one) => ({ name: formatReference(one), imported: false }))
}

/** Call it under the lock, when the image's layers are in the store. */
function addNames({ catalogs, session }: Operation, content: ImageContent, names: readonly ImageName[]): ImageRecord {
  const checked = names.map((name) => checkAgainstStored(catalogs.view(), content, name))
  const catalog = withImage(catalogs.target.read(), content, checked)
  catalogs.target.write(session, catalog)
  const pulled = names.filter(({ imported }) => !imported)
  if (pulled.length > 0) catalogs.lastPulls.write(session, withImage(catalogs.lastPulls.read(), content, pulled))
  return catalog[0]
}

async function pullContent(
  operation: Operation,
  sources: Sources,
  reference: Reference,
  root: Root,
  unpack: boolean,
): Promise<ImageRecord> {
  const { layout, session, settings, onProgress } = operation
  const manifest = await resolveManifest(root.document, settings.platform, ({ digest }) =>
    sources.first((source) => source.document('manifests', digest)),
  )
  const config = await sources.first((source) => source.document('blobs', manifest.config.digest))
  const fetch = async (layer: Layer) => {
    const path = session.temporaryPath()
    const onBytes = (bytes: number) => onProgress?.({ phase: 'download', item: layer.digest, bytes, total: layer.size })
    try {
      await sources.first((source) => source.download(layer, path, onBytes))
      await layout.addBlob(layer.digest, path)
    } finally {
      await rm(path, { force: true })
    }
  }
  const names = pulledNames(reference, root.digest)
  return admit(operation, { content: describeImage(manifest, config, settings.platform), names, unpack, fetch })
}

export async function importArchive(operation: Operation, source: string | Chunks, naming: Naming = {}): Promise<ImageRecord[]> {
  checkNaming(naming)
  const { layout, session, settings, signal, onProgress } = operation
  const staging = session.temporaryPath()
  const unpins: (() => void)[] = []
  const stored = async (blob: Descriptor) => {
    if (!layout.hasBlob(blob)) return undefined
    unpins.push(await session.locked(() => session.pin([blob.digest])))
    // Another process may have pruned it before it was pinned.
    return layout.hasBlob(blob) ? layout.blobPath(blob.digest) : undefined
  }
  try {
    await mkdir(staging)
    const archive = await Archive.open(source, { staging, stored, maxBytes: settings.maxImageBytes, signal, onProgress })
    const images = await archive.images(settings.platform)
    if (images.length === 0) throw invalidImage('the archive holds no image')
    const candidates = images.map(
      (image): Candidate => ({
        content: image.content,
        names: importedNames(image, images, naming),
        unpack: false,
        fetch: ({ digest }) => layout.addBlob(digest, archive.pathOf(digest)),
      }),
    )
    const records = new Map<string, ImageRecord>()
    for (const candidate of candidates) records.set(candidate.content.id, await admit(operation, candidate))
    return [...records.values()]
  } finally {
    for (const unpin of unpins) unpin()
    await rm(staging, { recursive: true, force: true })
  }
}

async function admit(operation: Operation, candidate: Candidate): Promise<ImageRecord> {
  const { layout, catalogs, session, settings, mutex, signal } = operation
  const { content, names } = candidate
  if (sizeOf(content) > settings.maxImageBytes) throw tooLarge('the image', settings.maxImageBytes)
  const unpin = await session.locked(() => session.pin(digestsOf(content)))
  try {
    return await mutex.run(`image ${content.id}`, signal, async () => {
      // The same id means the same files, however the layers are compressed.
      const existing = catalogs.view().find((record) => record.id === content.id && layout.isComplete(record))
      if (existing === undefined) await addLayers(operation, candidate)
      return session.locked(() => addNames(operation, existing ?? content, names))
    })
  } finally {
    unpin()
  }
}

async function addLayers(operation: Operation, { content, unpack, fetch }: Candidate): Promise<void> {
  const { layout, mutex, signal } = operation
  await forEachLimited(content.layers, parallelDownloads, (layer) =>
    mutex.run(`blob ${layer.digest}`, signal, async () => {
      if (!layout.hasBlob(layer)) await fetch(layer)
    }),
  )
  // Unpacking makes the same checks, which saves a pass.
  await applyLayers(operation, content, unpack && !layout.hasTree('rootfs', content.id))
}
