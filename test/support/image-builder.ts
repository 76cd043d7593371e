/** Builds OCI images in memory from lists of tar entries. */
import { createHash } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import { pack } from 'tar-stream'
import { hostArchitecture } from '../../src/kubernetes/images/drivers/settings.js'

export interface Entry {
  name: string
  content?: string | Buffer
  type?: 'file' | 'directory' | 'symlink' | 'link' | 'fifo' | 'character-device'
  linkname?: string
  mode?: number
  uid?: number
  gid?: number
  pax?: Record<string, string>
}

export interface Blob {
  mediaType: string
  digest: string
  size: number
  bytes: Buffer
}

export interface BuiltImage {
  /** The manifest or index. */
  root: Blob
  /** Everything that it refers to: layers first, and each blob before the manifest that names it. */
  blobs: Blob[]
  architecture?: string
}

export const digestOf = (bytes: Buffer | string) => `sha256:${createHash('sha256').update(bytes).digest('hex')}`
const blobOf = (mediaType: string, bytes: Buffer): Blob => ({ mediaType, digest: digestOf(bytes), size: bytes.length, bytes })
const descriptorOf = ({ mediaType, digest, size }: Blob) => ({ mediaType, digest, size })

function documentOf(kind: 'config' | 'manifest' | 'index', fields: object): Blob {
  const mediaType = `application/vnd.oci.image.${kind}.v1+json`
  return blobOf(mediaType, Buffer.from(JSON.stringify(kind === 'config' ? fields : { schemaVersion: 2, mediaType, ...fields })))
}

export function tarOf(entries: readonly Entry[]): Promise<Buffer> {
  const tar = pack()
  for (const { content = '', ...header } of entries) tar.entry({ mtime: new Date(1_700_000_000_000), ...header }, content)
  tar.finalize()
  return buffer(tar)
}

/** A layer is a list of entries or a finished tar. `config` uses the image specification's field names, such as Cmd and Env. */
export async function buildImage(
  layers: readonly (readonly Entry[] | Buffer)[],
  { config = {}, architecture = hostArchitecture, compress = (tar: Buffer): Buffer => gzipSync(tar, { level: 1 }) } = {},
): Promise<BuiltImage> {
  const tars = await Promise.all(layers.map((layer) => (Buffer.isBuffer(layer) ? layer : tarOf(layer))))
  const blobs = tars.map((tar) => blobOf('application/vnd.oci.image.layer.v1.tar+gzip', compress(tar)))
  const configBlob = documentOf('config', { architecture, os: 'linux', config, rootfs: { type: 'layers', diff_ids: tars.map(digestOf) } })
  const root = documentOf('manifest', { config: descriptorOf(configBlob), layers: blobs.map(descriptorOf) })
  return { root, blobs: [...blobs, configBlob], architecture }
}

export function buildIndex(images: readonly BuiltImage[]): BuiltImage {
  const manifests = images.map(({ root, architecture }) => ({ ...descriptorOf(root), platform: { os: 'linux', architecture } }))
  return { root: documentOf('index', { manifests }), blobs: images.flatMap(({ root, blobs }) => [...blobs, root]) }
}

export function ociArchiveOf({ root, blobs }: BuiltImage, names: readonly string[]): Promise<Buffer> {
  const manifests = names.map((name) => ({ ...descriptorOf(root), annotations: { 'org.opencontainers.image.ref.name': name } }))
  return tarOf([
    { name: 'oci-layout', content: '{"imageLayoutVersion":"1.0.0"}' },
    { name: 'index.json', content: documentOf('index', { manifests }).bytes },
    ...[...blobs, root].map(({ digest, bytes }) => ({ name: `blobs/${digest.replace(':', '/')}`, content: bytes })),
  ])
}
