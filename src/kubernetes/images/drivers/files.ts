/** File and digest helpers of the image store. */
import { execFile } from 'node:child_process'
import { createHash, type Hash } from 'node:crypto'
import { rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import { CodedError, messageOf } from '../../../base/errors.js'
import { renameWhenFreeSync } from '../../../base/machine/file-in-use.js'
import { findTool } from '../../../base/machine/host-tools.js'
import { syncDirectorySync } from '../../../base/machine/sync-directory.js'
import { type ImageContent, invalidImage, type Layer } from '../manifest.js'

export const errnoOf = (error: unknown): string => String((error as NodeJS.ErrnoException | undefined)?.code)

/** A digest as a file name. A colon would separate directories in overlayfs's lowerdir option. */
export const keyOf = (digest: string): string => digest.replace(':', '-')

/** Computes a digest with the algorithm of `like`. */
export class Digester {
  readonly #algorithm: string
  readonly #hash: Hash
  size = 0

  constructor(like = 'sha256:') {
    this.#algorithm = like.slice(0, like.indexOf(':'))
    this.#hash = createHash(this.#algorithm)
  }

  update(chunk: Uint8Array): this {
    this.#hash.update(chunk)
    this.size += chunk.length
    return this
  }

  digest(): string {
    return `${this.#algorithm}:${this.#hash.copy().digest('hex')}`
  }
}

/** For each layer, the digest that identifies it together with the layers below it, as the OCI image specification defines it. */
export function chainIdsOf(layers: readonly Layer[]): string[] {
  const ids: string[] = []
  for (const { diffId } of layers)
    ids.push(ids.length === 0 ? diffId : new Digester().update(Buffer.from(`${ids.at(-1)} ${diffId}`)).digest())
  return ids
}

/** Everything that an image's files in the store are named after. */
export const digestsOf = ({ id, layers }: ImageContent): string[] => [id, ...layers.map(({ digest }) => digest), ...chainIdsOf(layers)]

export function checkDigest(what: string, expected: string, actual: string): void {
  if (actual !== expected) throw invalidImage(`${what} has the wrong digest: expected ${expected}, got ${actual}`)
}

/** Writes `temporary`, and renames it to `path`. */
export function replaceFile(path: string, temporary: string, text: string, { flush }: { readonly flush: boolean }): void {
  try {
    writeFileSync(temporary, text, { flush, mode: 0o600 })
    renameWhenFreeSync(temporary, path)
  } finally {
    rmSync(temporary, { force: true })
  }
  if (flush) flushNames(dirname(path))
}

/** Makes the renames in a directory durable. */
export function flushNames(directory: string): void {
  try {
    syncDirectorySync(directory)
  } catch (error) {
    // Some file systems cannot flush a directory.
    if (!['EINVAL', 'ENOTSUP'].includes(errnoOf(error))) throw error
  }
}

/**
 * Makes everything below `directory` durable, including owners, modes and links. It is one syncfs(2), which Node lacks. That is much
 * cheaper than an fsync of each of a layer's files.
 */
export async function flushTree(directory: string, signal: AbortSignal): Promise<void> {
  await promisify(execFile)(findTool('sync') ?? '/bin/sync', ['-f', directory], { signal }).catch((cause: unknown) => {
    throw new CodedError('ImageStoreUnusable', `cannot flush the unpacked files to disk: ${messageOf(cause)}`, { cause })
  })
}

/** Gives a failure a code and a prefix that says what was being done. Errors of the caller's own callbacks pass unchanged. */
export function storeError(error: unknown, action: string, dir: string): unknown {
  const coded = (code: string, message: string) => new CodedError(code, `cannot ${action}: ${message}`, { cause: error })
  if (error instanceof CodedError) return coded(error.code, error.message)
  // Node 20 has no name for EDQUOT.
  if (/^(?:ENOSPC|EDQUOT|Unknown system error -122)$/.test(errnoOf(error)))
    return coded('DiskFull', `no space left on device for the image store ${dir}; free some with "troupe image prune --all"`)
  return isSystemError(error) ? coded('ImageStoreUnusable', messageOf(error)) : error
}

export const isSystemError = (error: unknown): boolean => error instanceof Error && 'syscall' in error
