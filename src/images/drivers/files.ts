/** File and digest helpers of the image store. */
import { createHash, type Hash } from 'node:crypto'
import { CodedError, messageOf } from '../../base/errors.js'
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
