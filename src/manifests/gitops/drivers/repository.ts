/**
 * Reads the files of one repository. Every path that a Flux or Argo CD object names goes through this class, which refuses paths outside
 * it.
 */
import { existsSync, lstatSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { isAbsolute, join, relative, resolve, sep } from 'node:path'
import { readTextFile } from '../../../client/drivers/user-file.js'
import { manifestMiBMax } from '../../../cluster/handle/drivers/manifests.js'
import { cannotFollow } from '../fields.js'

export function isWithin(folder: string, path: string): boolean {
  const way = relative(folder, path)
  return way.split(sep)[0] !== '..' && !isAbsolute(way)
}

export class Repository {
  readonly root: string
  readonly #used: Set<string>
  readonly #realRoot: string

  /** Each file that is read is added to `used`. */
  constructor(root: string, used = new Set<string>()) {
    this.#used = used
    this.root = resolve(root)
    this.#realRoot = realpathSync(root)
  }

  /** The path from the root, with forward slashes. */
  nameOf(path: string): string {
    return relative(this.root, path).replaceAll(sep, '/') || '.'
  }

  /** Whether the path exists and is inside the repository, even after symbolic links are resolved. */
  has(path: string): boolean {
    return isWithin(this.root, path) && existsSync(path) && isWithin(this.#realRoot, realpathSync(path))
  }

  hasFile(path: string): boolean {
    return this.has(path) && statSync(path).isFile()
  }

  hasFolder(path: string): boolean {
    return this.has(path) && statSync(path).isDirectory()
  }

  /** Returns `path` if has() accepts it, and otherwise throws 'InvalidManifest'. */
  require(path: string): string {
    if (this.has(path)) return path
    const isMissing = isWithin(this.root, path) && !existsSync(path)
    throw cannotFollow(`"${this.nameOf(path)}" ${isMissing ? 'does not exist' : 'is outside the repository'}`)
  }

  read(path: string): Buffer {
    const stats = statSync(this.require(path))
    if (!stats.isFile() || stats.size > manifestMiBMax * 2 ** 20)
      throw cannotFollow(`"${this.nameOf(path)}" is not a file of at most ${manifestMiBMax} MiB`)
    this.#used.add(path)
    return readFileSync(path)
  }

  readText(path: string): string {
    this.#used.add(this.require(path))
    return readTextFile(path, { maxMiB: manifestMiBMax, regularOnly: true })
  }

  /** Yields the files and folders below a folder, sorted by name. It descends only where `enters` is true, and never follows a link. */
  *walk(folder: string, enters: (folder: string) => boolean = () => true): Generator<{ path: string; isFolder: boolean }> {
    if (!statSync(this.require(folder)).isDirectory()) throw cannotFollow(`"${this.nameOf(folder)}" is not a folder`)
    for (const name of readdirSync(folder).sort()) {
      if (name === '.git') continue
      const path = join(folder, name)
      const isFolder = lstatSync(path).isDirectory()
      yield { path, isFolder }
      if (isFolder && enters(path)) yield* this.walk(path, enters)
    }
  }
}
