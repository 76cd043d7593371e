/** Reads `docker save` and OCI archives. Their files are staged under numbers, so a name in an archive never becomes a path. */
import { createReadStream } from 'node:fs'
import { mkdir, readFile, stat, writeFile } from 'node:fs/promises'
import { join, posix } from 'node:path'
import { CodedError, messageOf } from '../../base/errors.js'
import { pathComponents } from '../file-tree.js'
import { asArray, asObject, asString, asStrings, type JsonObject } from '../json.js'
import {
  type Descriptor,
  describeImage,
  type ImageContent,
  invalidImage,
  limits,
  type Manifest,
  parseDescriptor,
  parseDocument,
  resolveManifest,
  tooLarge,
} from '../manifest.js'
import { formatReference, isDigest, parseReference } from '../reference.js'
import type { TransferOptions } from '../types.js'
import { checkDigest, Digester } from './files.js'
import { type Chunks, decompress, observed, readTar } from './tar.js'

export interface ArchivedImage {
  readonly content: ImageContent
  readonly names: readonly string[]
  /** Of its manifest or index. The older `docker save` format has none. */
  readonly digest?: string | undefined
}

interface StagedFile extends Descriptor {
  readonly path: string
}

const archiveEntriesMax = 100_000

/** The bytes of an archive. Throws 'FileUnusable' when they cannot be read. */
export async function* archiveBytes(source: string | Chunks, { signal, onProgress }: TransferOptions): Chunks {
  const isPath = typeof source === 'string'
  try {
    const total = isPath ? (await stat(source)).size : 0
    let bytes = 0
    yield* observed(isPath ? createReadStream(source, { highWaterMark: 1 << 20 }) : source, (chunk) => {
      signal?.throwIfAborted()
      bytes += chunk.length
      onProgress?.({ phase: 'read', item: isPath ? source : '-', bytes, total })
    })
  } catch (cause) {
    throw new CodedError('FileUnusable', messageOf(cause), { cause })
  }
}

function entryName(name: string): string {
  const components = pathComponents(name)
  if (components === undefined) throw invalidImage(`the path ${JSON.stringify(name)} leaves the root of the archive`)
  return components.join('/')
}

export class Archive {
  readonly #files = new Map<string, StagedFile>()
  readonly #links = new Map<string, string>()
  readonly #pathsByDigest = new Map<string, string>()

  /** Copies the archive's files into the new directory `staging`. */
  static async stage(source: Chunks, staging: string, maxBytes: number): Promise<Archive> {
    const archive = new Archive()
    let [entries, bytes] = [0, 0]
    await mkdir(staging)
    const tar = observed(decompress(source), (chunk) => {
      bytes += chunk.length
      if (bytes > maxBytes) throw tooLarge('the archive', maxBytes)
    })
    await readTar(tar, async ({ name, type, linkname }, content) => {
      if (++entries > archiveEntriesMax) throw new CodedError('ImageTooLarge', `the archive has more than ${archiveEntriesMax} entries`)
      if (type === 'file') await archive.#stageFile(entryName(name), content, join(staging, String(entries)))
      else if (linkname) archive.#links.set(entryName(name), entryName(type === 'link' ? linkname : `${posix.dirname(name)}/${linkname}`))
    })
    return archive
  }

  pathOf(digest: string): string {
    return this.#pathsByDigest.get(digest) ?? ''
  }

  async images(platform: string): Promise<ArchivedImage[]> {
    const [isOci, isDocker] = [this.#files.has('index.json'), this.#files.has('manifest.json')]
    if (!isOci && !isDocker) throw invalidImage('it has neither index.json nor manifest.json, so it is no OCI or "docker save" archive')
    const docker = isDocker ? asArray(await this.#document('manifest.json')).map(asObject) : []
    const index = isOci ? asArray((await this.#document('index.json'))['manifests']).map(asObject) : []
    if (index.length === 0) return Promise.all(docker.map((entry) => this.#dockerImage(entry, platform)))
    // Docker 25 and later write both formats, and some tools put the names only in manifest.json.
    const tagsOf = ({ id }: ImageContent) =>
      docker.filter((entry) => asString(entry['Config']).includes(id.slice(7))).flatMap((entry) => asStrings(entry['RepoTags']))
    const images = await Promise.all(groupIndex(index).map((group) => this.#ociImage(group, platform)))
    return images.map((image) => ({ ...image, names: [...image.names, ...tagsOf(image.content)] }))
  }

  async #stageFile(name: string, content: Chunks, path: string): Promise<void> {
    const declared = name.replace(/^blobs\/(\w+)\//, '$1:').replace(/^(\w{64})[.]json$/, 'sha256:$1')
    const digester = new Digester(isDigest(declared) ? declared : undefined)
    await writeFile(
      path,
      observed(content, (chunk) => digester.update(chunk)),
    )
    const digest = digester.digest()
    if (isDigest(declared)) checkDigest('a file in the archive', declared, digest)
    this.#files.set(name, { path, digest, size: digester.size })
    this.#pathsByDigest.set(digest, path)
  }

  #file(name: string): StagedFile {
    const file = this.#files.get(this.#links.get(entryName(name)) ?? entryName(name))
    if (file === undefined) throw invalidImage(`${JSON.stringify(name)} is missing from the archive`)
    return file
  }

  #blob({ digest, size }: Descriptor): StagedFile {
    const file = this.#file(`blobs/${digest.replace(':', '/')}`)
    checkDigest('a file in the archive', digest, file.digest)
    if (file.size !== size) throw invalidImage(`blob ${digest} has ${file.size} bytes, but its manifest declares ${size}`)
    return file
  }

  #read({ path, size }: StagedFile): Promise<Uint8Array> {
    if (size > limits.documentBytes) throw tooLarge('a manifest or configuration', limits.documentBytes)
    return readFile(path)
  }

  async #document(name: string): Promise<JsonObject> {
    return parseDocument(await this.#read(this.#file(name)), name)
  }

  async #dockerImage(entry: JsonObject, platform: string): Promise<ArchivedImage> {
    const config = this.#file(asString(entry['Config']))
    const manifest: Manifest = { config, layers: asStrings(entry['Layers']).map((name) => this.#file(name)) }
    return { content: describeImage(manifest, await this.#read(config), platform), names: asStrings(entry['RepoTags']) }
  }

  async #ociImage(manifests: readonly JsonObject[], platform: string): Promise<ArchivedImage> {
    let digest: string | undefined
    const manifest = await resolveManifest({ manifests }, platform, (descriptor) => {
      digest ??= descriptor.digest
      return this.#read(this.#blob(descriptor))
    })
    for (const layer of manifest.layers) this.#blob(layer)
    const content = describeImage(manifest, await this.#read(this.#blob(manifest.config)), platform)
    return { content, digest, names: manifests.map(annotatedName).filter((name) => name !== '') }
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

/** The full names to store an image under: each tag, and its repository with the manifest's digest. */
export function importedNames({ names, digest }: ArchivedImage, tag: string | undefined): string[] {
  const references = (tag === undefined ? names : [tag]).map(parseReference)
  if (references.length === 0) throw new CodedError('InvalidOption', 'the archive does not name its image; give it a name with --tag')
  // An archive cannot claim a digest that its content does not have.
  const tags = references.filter((reference) => reference.digest === undefined)
  return [...tags, ...references.map((reference) => ({ ...reference, digest }))].map(formatReference)
}
