/**
 * Reads the files of one repository. Every path that a Flux or Argo CD object names goes through this class, which refuses paths outside
 * it.
 */
import { existsSync, lstatSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { isAbsolute, join, relative, resolve, sep } from 'node:path'
import { manifestMiBMax } from '../../../../cluster/threads/handle/drivers/manifests.js'
import { parseYamlDocuments, YamlError, YamlLimitError } from '../../../../kubernetes/api/codec/yaml.js'
import { readTextFile } from '../../../../kubernetes/client/drivers/user-file.js'
import type { SourceLocation } from '../../types.js'
import { cannotFollow, SyncFailure } from '../fields.js'

export function isWithin(folder: string, path: string): boolean {
  const way = relative(folder, path)
  return way.split(sep)[0] !== '..' && !isAbsolute(way)
}

/** Undefined if the path leads to nothing that has a name, such as a pipe. */
export function realPathOf(path: string): string | undefined {
  try {
    return realpathSync.native(path)
  } catch {
    return undefined
  }
}

/** Whether a path is inside `root` after links are resolved. `.git` does not count, because CI keeps its token there. */
export function leadsInto(root: string, path: string): boolean {
  const realRoot = realPathOf(root)
  const real = realPathOf(path)
  return realRoot !== undefined && real !== undefined && isWithin(realRoot, real) && !relative(realRoot, real).split(sep).includes('.git')
}

export class Repository {
  readonly root: string
  readonly #used: Set<string>

  /** Each file that is read is added to `used`. */
  constructor(root: string, used = new Set<string>()) {
    this.#used = used
    this.root = resolve(root)
  }

  /** The path from the root, with forward slashes. */
  nameOf(path: string): string {
    return relative(this.root, path).replaceAll(sep, '/') || '.'
  }

  /** Whether the path exists and is inside the repository, even after symbolic links are resolved. */
  has(path: string): boolean {
    return isWithin(this.root, path) && leadsInto(this.root, path)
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
    const name = this.nameOf(path)
    if (!isWithin(this.root, path) || existsSync(path)) throw cannotFollow(`"${name}" is outside the repository`)
    if (this.#submodules().some((folder) => isWithin(folder, path))) throw cannotFollow(`"${name}" is missing from a submodule`)
    throw new SyncFailure(`"${name}" does not exist`)
  }

  /** A checkout may have left these folders empty. */
  #submodules(): string[] {
    const file = join(this.root, '.gitmodules')
    const text = this.hasFile(file) ? readFileSync(file, 'utf8') : ''
    return [...text.matchAll(/^\s*path\s*=\s*(.*\S)/gm)].map(([, folder = '']) => join(this.root, folder))
  }

  /** The documents of a YAML or JSON file. */
  readDocuments(path: string): unknown[] {
    const text = this.readText(path)
    try {
      return parseYamlDocuments(text).map(({ value }) => value)
    } catch (error) {
      if (!(error instanceof YamlError)) throw error
      const reason = `"${this.nameOf(path)}" cannot be read: ${error.message}`
      throw error instanceof YamlLimitError ? cannotFollow(reason) : new SyncFailure(reason, { file: path, line: error.line ?? 1 })
    }
  }

  /** The first line of a file that has `text`, not counting comments. */
  placeOf(text: string, file: string): SourceLocation {
    const lines = this.readText(file).split('\n')
    return { file, line: lines.findIndex((line) => line.replace(/(^|\s)#.*/, '').includes(text)) + 1 || 1 }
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
    return readTextFile(path, { maxMiB: manifestMiBMax, regularOnly: true, allowsInvalid: true })
  }

  /** Yields the files and folders below a folder, sorted by name. It descends only where `enters` is true, and never follows a link. */
  *walk(folder: string, enters: (folder: string) => boolean = () => true): Generator<{ path: string; isFolder: boolean }> {
    if (!statSync(this.require(folder)).isDirectory()) throw new SyncFailure(`"${this.nameOf(folder)}" is not a folder`)
    for (const name of readdirSync(folder).sort()) {
      if (name === '.git') continue
      const path = join(folder, name)
      const isFolder = lstatSync(path).isDirectory()
      yield { path, isFolder }
      if (isFolder && enters(path)) yield* this.walk(path, enters)
    }
  }
}
