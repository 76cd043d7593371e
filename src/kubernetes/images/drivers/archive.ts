/** Finds the images in a `docker save` archive, an OCI archive, an OCI layout directory or skopeo's `dir:` format. */
import { readFile } from 'node:fs/promises'
import { asArray, asObject, asString, asStrings, type JsonObject } from '../json.js'
import {
  type Descriptor,
  describeImage,
  type ImageContent,
  invalidImage,
  limits,
  parseDescriptor,
  parseDocument,
  resolveManifest,
  tooLarge,
} from '../manifest.js'
import { isDigest } from '../reference.js'
import { ArchiveFiles, type ArchiveOptions, type CheckedFile } from './archive-files.js'
import { checkDigest } from './files.js'
import type { Chunks } from './tar.js'

export interface ArchivedImage {
  readonly content: ImageContent
  readonly names: readonly string[]
  /** Of the indexes that lead to its manifest, and of that. The older `docker save` format has none. */
  readonly digests: readonly string[]
}

export class Archive {
  readonly #files: ArchiveFiles
  readonly #options: ArchiveOptions
  readonly #pathsByDigest = new Map<string, string>()

  private constructor(files: ArchiveFiles, options: ArchiveOptions) {
    this.#files = files
    this.#options = options
  }

  static async open(source: string | Chunks, options: ArchiveOptions): Promise<Archive> {
    return new Archive(await ArchiveFiles.open(source, options), options)
  }

  /** The checked copy of a layer of images(). */
  pathOf(digest: string): string {
    return this.#pathsByDigest.get(digest) ?? ''
  }

  /** Also copies the layers that the store lacks. */
  async images(platform: string): Promise<ArchivedImage[]> {
    const [isOci, isDocker] = ['index.json', 'manifest.json'].map((name) => this.#files.sizeOf(name) !== undefined)
    if (!isOci && !isDocker) throw invalidImage('it has neither index.json nor manifest.json, so it is no OCI or "docker save" archive')
    if (!isOci && this.#files.sizeOf('version') !== undefined) return [await this.#skopeoImage(platform)]
    const docker = isDocker ? asArray(await this.#document('manifest.json')).map(asObject) : []
    const index = isOci ? asArray((await this.#document('index.json'))['manifests']).map(asObject) : []
    // Docker 25 and later write both formats, and some tools put the names only in manifest.json.
    const tagsOf = ({ id }: ImageContent) =>
      docker.filter((entry) => asString(entry['Config']).includes(id.slice(7))).flatMap((entry) => asStrings(entry['RepoTags']))
    const images: ArchivedImage[] = []
    for (const entry of index.length === 0 ? docker : []) images.push(await this.#dockerImage(entry, platform))
    for (const group of groupIndex(index)) {
      const image = await this.#imageBelow({ manifests: group }, platform)
      images.push({ ...image, names: [...group.map(annotatedName).filter((name) => name !== ''), ...tagsOf(image.content)] })
    }
    this.#files.finish()
    return images
  }

  async #file(name: string, likely?: string): Promise<CheckedFile> {
    const file = await this.#files.checked(name, likely)
    this.#pathsByDigest.set(file.digest, file.path)
    return file
  }

  #blobName(digest: string): string {
    const inLayout = `blobs/${digest.replace(':', '/')}`
    const hex = digest.replace(/.*:/, '')
    return [inLayout, hex, `${hex}.manifest.json`].find((name) => this.#files.sizeOf(name) !== undefined) ?? inLayout
  }

  /** An archive may leave out a layer that the store has. */
  async #blob({ digest, size }: Descriptor): Promise<CheckedFile> {
    const path = await this.#options.stored({ digest, size })
    if (path !== undefined) return { path, digest, size }
    const file = await this.#file(this.#blobName(digest))
    checkDigest('a file in the archive', digest, file.digest)
    if (file.size !== size) throw invalidImage(`blob ${digest} has ${file.size} bytes, but its manifest declares ${size}`)
    return file
  }

  #read({ path, size }: CheckedFile): Promise<Uint8Array> {
    if (size > limits.documentBytes) throw tooLarge('a manifest or configuration', limits.documentBytes)
    return readFile(path)
  }

  async #document(name: string): Promise<JsonObject> {
    return parseDocument(await this.#read(await this.#file(name)), name)
  }

  async #dockerImage(entry: JsonObject, platform: string): Promise<ArchivedImage> {
    const config = await this.#file(asString(entry['Config']))
    const configBytes = await this.#read(config)
    // Docker before 25 saves layers uncompressed under other names, so their digests are the diff ids.
    const diffIds = asArray(asObject(parseDocument(configBytes, 'the image configuration')['rootfs'])['diff_ids']).filter(isDigest)
    const layers: CheckedFile[] = []
    for (const name of asStrings(entry['Layers'])) layers.push(await this.#file(name, diffIds[layers.length]))
    return { content: describeImage({ config, layers }, configBytes, platform), names: asStrings(entry['RepoTags']), digests: [] }
  }

  /** `docker save` keeps a whole index, but only the content of the platforms that were pulled. All entries if none is complete. */
  async #heldEntries(entries: readonly unknown[]): Promise<readonly unknown[]> {
    if (entries.length === 1) return entries
    const held: unknown[] = []
    for (const entry of entries) {
      const isAttestation = asObject(asObject(entry)['platform'])['os'] === 'unknown'
      if (!isAttestation && (await this.#holdsImage(parseDescriptor(entry)))) held.push(entry)
    }
    return held.length > 0 ? held : entries
  }

  async #holdsImage(manifest: Descriptor): Promise<boolean> {
    if (!(await this.#holds(manifest))) return false
    const { config, layers } = parseDocument(await this.#read(await this.#blob(manifest)), 'the manifest')
    for (const blob of config ? [config, ...asArray(layers)] : []) if (!(await this.#holds(parseDescriptor(blob)))) return false
    return true
  }

  async #holds(blob: Descriptor): Promise<boolean> {
    return this.#files.sizeOf(this.#blobName(blob.digest)) !== undefined || (await this.#options.stored(blob)) !== undefined
  }

  /** Its manifest.json is the registry's manifest or index, unchanged. skopeo's other formats convert Docker's, which changes the digest. */
  async #skopeoImage(platform: string): Promise<ArchivedImage> {
    const root = await this.#file('manifest.json')
    const { content, digests } = await this.#imageBelow(parseDocument(await this.#read(root), 'manifest.json'), platform)
    this.#files.finish()
    return { content, digests: [root.digest, ...digests], names: [] }
  }

  async #imageBelow(root: JsonObject, platform: string): Promise<Omit<ArchivedImage, 'names'>> {
    const digests: string[] = []
    const read = async (descriptor: Descriptor): Promise<Uint8Array> => {
      digests.push(descriptor.digest)
      return this.#read(await this.#blob(descriptor))
    }
    const manifest = await resolveManifest(root, platform, read, (entries) => this.#heldEntries(entries))
    const content = describeImage(manifest, await this.#read(await this.#blob(manifest.config)), platform)
    for (const layer of manifest.layers) await this.#blob(layer)
    return { content, digests }
  }
}

/** Tools put either a full name or a bare tag in `ref.name`. A bare tag names no repository. */
function annotatedName(entry: JsonObject): string {
  const annotations = asObject(entry['annotations'])
  const refName = asString(annotations['org.opencontainers.image.ref.name'])
  return asString(annotations['io.containerd.image.name']) || (/[:/]/.test(refName) ? refName : '')
}

/** Groups the entries of index.json that are one image for several platforms. Signatures and attestations are left out. */
function groupIndex(index: readonly JsonObject[]): JsonObject[][] {
  const groups = new Map<string, JsonObject[]>()
  for (const entry of index) {
    if (entry['artifactType'] || asObject(entry['annotations'])['io.containerd.manifest.subject']) continue
    const key = annotatedName(entry) || (entry['platform'] ? '' : parseDescriptor(entry).digest)
    groups.set(key, [...(groups.get(key) ?? []), entry])
  }
  return [...groups.values()]
}
