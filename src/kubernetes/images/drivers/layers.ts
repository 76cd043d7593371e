/**
 * Checks and unpacks an image's layers. A blob is decompressed only for what the store lacks: its list of entries, which proves that it
 * was checked, or its unpacked files. Otherwise the stored list stands in for it.
 */
import { createReadStream } from 'node:fs'
import { CodedError, codeOf } from '../../../base/errors.js'
import { FileTree, type LayerEntry } from '../file-tree.js'
import { type ImageContent, type Layer, limits, tooLarge } from '../manifest.js'
import { forEachYielding } from './concurrency.js'
import { chainIdsOf, checkDigest, Digester } from './files.js'
import { entryOf, piecesOf } from './layer-entries.js'
import type { Operation } from './operation.js'
import { type Chunks, decompress, observed, readTar } from './tar.js'
import type { TreeInfo, TreeWriter } from './tree-writer.js'

/** Checks the layers of a pinned image, and with `unpack` also unpacks those that need it. Returns the image's files. */
export async function applyLayers(operation: Operation, { layers }: ImageContent, unpack: boolean): Promise<FileTree> {
  const { layout, mutex, signal } = operation
  const reader = new LayerReader(operation)
  const chainIds = chainIdsOf(layers)
  const roots = chainIds.map((id) => layout.treePath('layers', id))
  for (const [index, layer] of layers.entries()) {
    const chainId = chainIds[index] ?? ''
    try {
      await mutex.run(`layer ${chainId}`, signal, async () => {
        if (!unpack || layout.hasTree('layers', chainId)) return reader.check(layer)
        await layout.addTree(operation, 'layers', chainId, async (writer) => {
          await reader.read(layer, writer)
          await writer.writeLayer(reader.tree.changes(), roots)
        })
      })
    } catch (error) {
      // If the damage happened on our own disk, the next pull must fetch the layer again.
      if (codeOf(error) === 'InvalidImage' && !signal.aborted) await layout.dropDamagedBlobs(layers.slice(index))
      throw error instanceof CodedError ? new CodedError(error.code, `layer ${layer.digest}: ${error.message}`) : error
    }
  }
  return reader.tree
}

/** An image's files as directories for overlayfs, the top one first. */
export interface Unpacked extends Pick<TreeInfo, 'ownersPreserved' | 'warnings'> {
  readonly layers: readonly string[]
}

/** Unpacks the layers of a pinned image, unless that has been done. The result is the flattened tree if there is one, or must be one. */
export async function unpackLayers(operation: Operation, content: ImageContent): Promise<Unpacked> {
  const { layout } = operation
  if (layout.hasTree('rootfs', content.id)) return flatten(operation, content)
  const ids = chainIdsOf(content.layers)
  if (!ids.every((id) => layout.hasTree('layers', id))) await applyLayers(operation, content, true)
  if (ids.length === 0 || ids.some((id) => layout.treeInfo('layers', id).lacksWhiteouts)) return flatten(operation, content)
  return { ...layout.combinedInfo('layers', ids), layers: ids.map((id) => layout.treePath('layers', id)).reverse() }
}

/** Builds a pinned image's whole root filesystem from its layers, unless that has been done. The result has one layer. */
export async function flatten(operation: Operation, content: ImageContent): Promise<Unpacked> {
  const { layout, mutex, signal } = operation
  await mutex.run(`rootfs ${content.id}`, signal, async () => {
    if (layout.hasTree('rootfs', content.id)) return
    const tree = await applyLayers(operation, content, true)
    const ids = chainIdsOf(content.layers)
    const roots = ids.map((id) => layout.treePath('layers', id))
    await layout.addTree(operation, 'rootfs', content.id, async (writer) => {
      await writer.writeFlattened(tree.items(), roots)
      Object.assign(writer.info, layout.combinedInfo('layers', ids))
    })
  })
  return { ...layout.combinedInfo('rootfs', [content.id]), layers: [layout.treePath('rootfs', content.id)] }
}

/** Applies one image's layers to its tree, in order. */
class LayerReader {
  readonly tree = new FileTree()
  readonly #operation: Operation
  #imageBytes = 0

  constructor(operation: Operation) {
    this.#operation = operation
  }

  async check(layer: Layer): Promise<void> {
    const listing = this.#operation.layout.readListing(layer)
    if (listing === undefined) return this.read(layer)
    this.#count(listing.bytes)
    this.tree.startLayer()
    await forEachYielding(listing.entries, this.#operation.signal, (entry) => this.tree.apply(entry))
  }

  async read(layer: Layer, writer?: TreeWriter): Promise<void> {
    const { layout, session, signal } = this.#operation
    const digester = new Digester(layer.diffId)
    const tar = observed(decompress(this.#blob(layer, writer ? 'unpack' : 'verify')), (chunk) => {
      signal.throwIfAborted()
      this.#count(chunk.length)
      digester.update(chunk)
    })
    const entries: LayerEntry[] = []
    let listingBytes = 0
    this.tree.startLayer()
    await readTar(tar, async (header, content) => {
      const entry = entryOf(header)
      listingBytes += JSON.stringify(entry).length
      if (listingBytes > limits.listingBytes) throw tooLarge('its list of files', limits.listingBytes)
      this.tree.apply(entry)
      if (entry.type === 'file') await (writer?.stage(entries.length, piecesOf(header, content)) ?? drain(piecesOf(header, content)))
      entries.push(entry)
    })
    checkDigest('the uncompressed content', layer.diffId, digester.digest())
    layout.writeListing(session, layer, { bytes: digester.size, entries })
  }

  #count(bytes: number): void {
    const { maxImageBytes } = this.#operation.settings
    this.#imageBytes += bytes
    if (this.#imageBytes > maxImageBytes) throw tooLarge('the unpacked image', maxImageBytes)
  }

  async *#blob({ digest, size }: Layer, phase: 'unpack' | 'verify'): Chunks {
    const { layout, onProgress } = this.#operation
    let bytes = 0
    for await (const chunk of createReadStream(layout.blobPath(digest), { highWaterMark: 1 << 18 })) {
      bytes += chunk.length
      onProgress?.({ phase, item: digest, bytes, total: size })
      yield chunk
    }
  }
}

async function drain(items: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of items);
}
