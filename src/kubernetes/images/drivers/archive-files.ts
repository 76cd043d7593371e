/**
 * The files of an image archive or OCI layout directory. A directory or an uncompressed file is read in place, and only where needed.
 * A stream is copied to numbered files first, so a name in an archive never becomes a path.
 */
import { createReadStream, statSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join, posix } from 'node:path'
import { CodedError, messageOf } from '../../../base/errors.js'
import { readable } from '../file-tree.js'
import { type Descriptor, invalidImage, tooLarge } from '../manifest.js'
import { isDigest } from '../reference.js'
import type { TransferOptions } from '../types.js'
import { checkDigest, Digester } from './files.js'
import { type Chunks, decompress, isCompressed, observed, readTar } from './tar.js'
import type { TarHeader } from './tar-parser.js'

export interface ArchiveOptions extends TransferOptions {
  /** An empty directory on the store's filesystem. */
  readonly staging: string
  readonly maxBytes: number
  /** Returns the path of the blob if the store has it, and keeps it there until the import ends. */
  stored(blob: Descriptor): Promise<string | undefined>
}

/** A file whose digest is known: a checked copy in the staging directory, or a blob of the store. */
export interface CheckedFile extends Descriptor {
  readonly path: string
}

/** `size` bytes of a file outside the store. */
interface Range {
  readonly path: string
  readonly start: number
  readonly size: number
}

const entriesMax = 100_000
const linksMax = 8
/** A larger file shows progress when it is read, and is skipped with a seek when it is not. */
const smallFileBytes = 1 << 16

const unusable = (cause: unknown) => new CodedError('FileUnusable', messageOf(cause), { cause })

function entryName(name: string): string {
  const path = posix.normalize(name.replace(/^\/+/, ''))
  if (`${path}/`.startsWith('../')) throw invalidImage(`the path ${JSON.stringify(name)} leaves the root of the archive`)
  return path
}

/** The digest that a file must have by its name. */
function requiredDigest(name: string): string | undefined {
  const digest = name.replace(/^blobs\/(\w+)\//, '$1:').replace(/^(\w{64})[.]json$/, 'sha256:$1')
  return isDigest(digest) ? digest : undefined
}

export class ArchiveFiles {
  readonly #options: ArchiveOptions
  readonly #files = new Map<string, Range | CheckedFile>()
  readonly #links = new Map<string, string>()
  #directory: string | undefined
  #progress = { item: '-', bytes: 0, total: 0 }
  #entries = 0
  #staged = { files: 0, bytes: 0 }

  private constructor(options: ArchiveOptions) {
    this.#options = options
  }

  static async open(source: string | Chunks, options: ArchiveOptions): Promise<ArchiveFiles> {
    const files = new ArchiveFiles(options)
    if (typeof source !== 'string') await files.#stageStream(files.#reported(source))
    else await files.#openPath(source)
    return files
  }

  /** Undefined if there is no such file. */
  sizeOf(name: string): number | undefined {
    return this.#find(name)?.size
  }

  /** `likely` is a digest that the file may have. A blob of the store with that digest and size is used without reading the file. */
  async checked(name: string, likely?: string): Promise<CheckedFile> {
    const file = this.#find(name)
    if (file === undefined) throw invalidImage(`${JSON.stringify(name)} is missing from the archive`)
    if ('digest' in file) return file
    const content = bytesOf(file, 1 << 20)
    const checked = await this.#stage(entryName(name), file.size, file.size > smallFileBytes ? this.#reported(content) : content, likely)
    this.#files.set(this.#resolve(name), checked)
    return checked
  }

  /** Reports the end of the read phase, although parts of the file were skipped. */
  finish(): void {
    const { item, bytes, total } = this.#progress
    if (bytes < total) this.#options.onProgress?.({ phase: 'read', item, bytes: total, total })
  }

  async #openPath(path: string): Promise<void> {
    const stats = statOf(path)
    if (stats === undefined) throw new CodedError('FileUnusable', `no such file or directory: ${path}`)
    this.#progress = { item: path, bytes: 0, total: stats.isFile() ? stats.size : 0 }
    if (stats.isDirectory()) this.#directory = path
    else if (stats.isFile() && !(await isCompressed(bytesOf({ path, start: 0, size: 4 }, 4)))) await this.#readHeaders(path, stats.size)
    else await this.#stageStream(this.#reported(createReadStream(path, { highWaterMark: 1 << 20 })))
  }

  async #readHeaders(path: string, size: number): Promise<void> {
    if (size > this.#options.maxBytes) throw tooLarge('the archive', this.#options.maxBytes)
    for (let next = 0; next < size;) {
      const start = next
      next = size
      await readTar(bytesOf({ path, start, size: size - start }, smallFileBytes), async (header) => {
        this.#options.signal?.throwIfAborted()
        const name = this.#addEntry(header)
        const range = { path, start: start + header.byteOffset, size: header.size }
        if (range.start + range.size > size) throw invalidImage('truncated or damaged tar data: Unexpected end of data')
        if (name !== undefined) this.#files.set(name, range)
        if (range.size <= smallFileBytes) return undefined
        next = range.start + Math.ceil(range.size / 512) * 512
        return 'stop'
      })
    }
  }

  async #stageStream(source: Chunks): Promise<void> {
    const { maxBytes } = this.#options
    let bytes = 0
    const tar = observed(decompress(source), (chunk) => {
      bytes += chunk.length
      if (bytes > maxBytes) throw tooLarge('the archive', maxBytes)
    })
    await readTar(tar, async (header, content) => {
      const name = this.#addEntry(header)
      if (name !== undefined) this.#files.set(name, await this.#stage(name, header.size, content))
    })
  }

  /** Records a link, or returns the name of a regular file. */
  #addEntry({ type, ...header }: TarHeader): string | undefined {
    if (++this.#entries > entriesMax) throw new CodedError('ImageTooLarge', `the archive has more than ${entriesMax} entries`)
    const name = readable(header.name)
    const linkname = readable(header.linkname ?? '')
    if (type === 'file') return entryName(name)
    if (linkname) this.#links.set(entryName(name), entryName(type === 'link' ? linkname : `${posix.dirname(name)}/${linkname}`))
    return undefined
  }

  async #stage(name: string, size: number, content: Chunks, likely?: string): Promise<CheckedFile> {
    const { staging, stored, maxBytes } = this.#options
    const required = requiredDigest(name)
    // Podman, skopeo and crane name a layer after its digest.
    const named = /^(\w{64})[.]tar(?:[.]gz)?$/.exec(name)?.[1]
    for (const digest of (required ? [required] : [named && `sha256:${named}`, likely]).filter(isDigest)) {
      const path = await stored({ digest, size })
      if (path !== undefined) return { path, digest, size }
    }
    this.#staged.bytes += size
    if (this.#staged.bytes > maxBytes) throw tooLarge('the archive', maxBytes)
    const path = join(staging, String(this.#staged.files++))
    const digester = new Digester(required)
    await writeFile(
      path,
      observed(content, (chunk) => digester.update(chunk)),
    )
    if (required) checkDigest('a file in the archive', required, digester.digest())
    return { path, digest: digester.digest(), size: digester.size }
  }

  #resolve(name: string): string {
    let resolved = entryName(name)
    for (let links = 0; links < linksMax; links++) resolved = this.#links.get(resolved) ?? resolved
    return resolved
  }

  #find(name: string): Range | CheckedFile | undefined {
    const resolved = this.#resolve(name)
    if (this.#directory === undefined || this.#files.has(resolved)) return this.#files.get(resolved)
    const path = join(this.#directory, resolved)
    const stats = resolved.includes('\0') ? undefined : statOf(path)
    return stats?.isFile() ? { path, start: 0, size: stats.size } : undefined
  }

  async *#reported(chunks: Chunks): Chunks {
    const { signal, onProgress } = this.#options
    try {
      yield* observed(chunks, (chunk) => {
        signal?.throwIfAborted()
        this.#progress.bytes += chunk.length
        onProgress?.({ phase: 'read', ...this.#progress })
      })
    } catch (cause) {
      throw cause instanceof CodedError ? cause : unusable(cause)
    }
  }
}

function statOf(path: string) {
  try {
    return statSync(path, { throwIfNoEntry: false })
  } catch (cause) {
    throw unusable(cause)
  }
}

async function* bytesOf({ path, start, size }: Range, highWaterMark: number): Chunks {
  try {
    if (size > 0) yield* createReadStream(path, { start, end: start + size - 1, highWaterMark })
  } catch (cause) {
    throw unusable(cause)
  }
}
