/** Reads an image's layers in order, checks them, and optionally writes them out as one root filesystem. */
import { createReadStream } from 'node:fs'
import { CodedError } from '../../base/errors.js'
import { FileTree, type LayerEntry } from '../file-tree.js'
import { invalidImage, type Layer, tooLarge } from '../manifest.js'
import type { TransferOptions } from '../types.js'
import { checkDigest, Digester } from './files.js'
import type { RootfsWriter } from './rootfs-writer.js'
import { type Chunks, decompress, observed, readTar, type TarHeader } from './tar.js'

export interface LayerOptions extends TransferOptions {
  readonly pathOf: (digest: string) => string
  readonly maxBytes: number
  /** Without one, the layers are only checked. */
  readonly writer?: RootfsWriter | undefined
}

const entryTypes: Readonly<Record<string, LayerEntry['type']>> = {
  file: 'file',
  'contiguous-file': 'file',
  directory: 'directory',
  symlink: 'symlink',
  link: 'link',
  fifo: 'fifo',
  'character-device': 'device',
  'block-device': 'device',
}

export async function applyLayers(layers: readonly Layer[], options: LayerOptions): Promise<void> {
  const { writer, maxBytes, signal } = options
  const tree = new FileTree()
  let imageBytes = 0
  for (const layer of layers) {
    const digester = new Digester(layer.diffId)
    const tar = observed(decompress(readLayer(layer, options)), (chunk) => {
      signal?.throwIfAborted()
      imageBytes += chunk.length
      if (imageBytes > maxBytes) throw tooLarge('the unpacked image', maxBytes)
      digester.update(chunk)
    })
    tree.startLayer()
    try {
      await readTar(tar, (header, content) => applyEntry(tree, header, content, writer))
      checkDigest('the uncompressed content', layer.diffId, digester.digest())
    } catch (error) {
      throw error instanceof CodedError ? new CodedError(error.code, `layer ${layer.digest}: ${error.message}`) : error
    }
  }
  writer?.finish(tree)
}

async function* readLayer({ digest, size }: Layer, { pathOf, writer, onProgress }: LayerOptions): Chunks {
  let bytes = 0
  for await (const chunk of createReadStream(pathOf(digest), { highWaterMark: 1 << 18 })) {
    bytes += chunk.length
    onProgress?.({ phase: writer ? 'unpack' : 'verify', item: digest, bytes, total: size })
    yield chunk
  }
}

async function applyEntry(tree: FileTree, header: TarHeader, content: Chunks, writer: RootfsWriter | undefined): Promise<void> {
  const entry = entryOf(header)
  const capabilities = header.pax?.['SCHILY.xattr.security.capability']
  for (const change of tree.apply(entry)) {
    await writer?.write(change, entry, content)
    if (capabilities && change.action === 'file') await writer?.setCapabilities(change.path, capabilities)
  }
}

function entryOf({ name, type: tarType, linkname, mode, uid, gid, mtime, pax }: TarHeader): LayerEntry {
  const type = entryTypes[tarType ?? '']
  if (type === undefined || Object.keys(pax ?? {}).some((key) => key.startsWith('GNU.sparse.')))
    throw invalidImage(`entry ${JSON.stringify(name)} is a sparse file or has an unknown type`)
  return {
    name,
    type: type === 'file' && name.endsWith('/') ? 'directory' : type,
    linkname: linkname ?? '',
    mode,
    uid: Number(pax?.['uid'] ?? uid),
    gid: Number(pax?.['gid'] ?? gid),
    mtimeSeconds: Math.max(0, mtime.getTime() / 1000 || 0),
  }
}
