/** Brings images into a store from registries and archives. An image enters the catalog only after all of its layers have been checked. */

import { mkdir, rm } from 'node:fs/promises'
import { CodedError } from '../../base/errors.js'
import { forEachLimited } from '../../base/limiter.js'
import { checkAgainstStored, findImage, type ImageName, type ImageRecord, withImage } from '../catalog.js'
import { type Descriptor, type ImageContent, invalidImage, type Layer, sizeOf, tooLarge } from '../manifest.js'
import { preferredPlatform } from '../platforms.js'
import { formatReference, type Reference } from '../reference.js'
import type { PullOptions } from '../types.js'
import { Archive } from './archive.js'
import { digestsOf } from './files.js'
import { checkNaming, importedNames, type Naming } from './import-names.js'
import { applyLayers } from './layers.js'
import type { Operation } from './operation.js'
import { Repository } from './repository.js'
import { endpointsFor } from './settings.js'
import type { Chunks } from './tar.js'

interface Candidate {
  readonly content: ImageContent
  readonly names: readonly ImageName[]
  readonly unpack: boolean
  /** Adds a missing layer to the store's blobs. */
  fetch(layer: Layer): Promise<void>
}

const parallelDownloads = 3

/** Tries each mirror and the registry in turn. The error lists every failure and has the code of the last. */
export async function pullImage(operation: Operation, reference: Reference, options: PullOptions): Promise<ImageRecord> {
  const { settings, signal } = operation
  const failures: string[] = []
  let code = 'RegistryUnavailable'
  for (const endpoint of endpointsFor(reference.registry, settings)) {
    try {
      const repository = new Repository(endpoint, reference, options.credentials ?? [], settings, signal)
      return await pullFrom(operation, repository, reference, options.unpack === true)
    } catch (error) {
      if (!(error instanceof CodedError) || signal.aborted) throw error
      failures.push(endpoint.isMirror ? `mirror: ${error.message}` : error.message)
      code = error.code
    }
  }
  throw new CodedError(code, failures.join('; ') || `TROUPE_REGISTRY_MIRRORS turns off pulls from ${reference.registry}`)
}

async function pullFrom(operation: Operation, repository: Repository, reference: Reference, unpack: boolean): Promise<ImageRecord> {
  const { layout, session, settings, onProgress } = operation
  const nameWith = (digest: string) => formatReference({ ...reference, digest })
  const cached = findImage(layout.readCatalog(), formatReference(reference))?.record
  // The same index can also list an image for a platform that is preferred to the cached one.
  if (cached?.platform === preferredPlatform(settings.platform) && layout.isComplete(cached)) {
    const current = await repository.currentDigest()
    if (current !== undefined && cached.names.some(({ name, unverified }) => name === nameWith(current) && !unverified)) return cached
  }
  const { digest, content } = await repository.resolve()
  const fetch = async (layer: Layer) => {
    const path = session.temporaryPath()
    try {
      await repository.download(layer, path, (bytes) => onProgress?.({ phase: 'download', item: layer.digest, bytes, total: layer.size }))
      await layout.addBlob(layer.digest, path)
    } finally {
      await rm(path, { force: true })
    }
  }
  const names = [formatReference(reference), nameWith(digest)].map((name) => ({ name, imported: false }))
  return admit(operation, { content, names, unpack, fetch })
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
  const { layout, session, settings, mutex, signal } = operation
  const { content, names } = candidate
  if (sizeOf(content) > settings.maxImageBytes) throw tooLarge('the image', settings.maxImageBytes)
  const unpin = await session.locked(() => session.pin(digestsOf(content)))
  try {
    return await mutex.run(`image ${content.id}`, signal, async () => {
      // The same id means the same files, however the layers are compressed.
      const existing = layout.readCatalog().find((record) => record.id === content.id && layout.isComplete(record))
      if (existing === undefined) await addLayers(operation, candidate)
      return session.locked(() => {
        const before = layout.readCatalog()
        const checked = names.map((name) => checkAgainstStored(before, content, name))
        const catalog = withImage(before, existing ?? content, checked)
        layout.writeCatalog(session, catalog)
        return catalog[0]
      })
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
