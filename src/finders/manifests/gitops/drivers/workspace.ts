/**
 * The temporary folder of a check. kustomize and Helm get copies of the files that they need, so that they cannot read other files or write
 * to the user's.
 */
import { createHash } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, sep } from 'node:path'
import { exactJson } from '../../../../kubernetes/api/codec/exact-json.js'
import { cannotFollow } from '../fields.js'

export const digestOf = (value: unknown): string => createHash('sha256').update(exactJson(value)).digest('hex').slice(0, 24)

const stagingMiBMax = 256

interface StagedFile {
  readonly content: Buffer | string
  /** The file that it was made from. */
  readonly origin?: string | undefined
  /** Whether its lines differ from the origin's. */
  readonly isRewritten?: boolean
}

/** The files of one copy, by their path in it. */
export class Staging {
  readonly files = new Map<string, StagedFile>()
  #bytes = 0

  add(path: string, file: StagedFile): this {
    this.#bytes += file.content.length
    if (this.#bytes > stagingMiBMax * 2 ** 20) throw cannotFollow(`its files are larger than ${stagingMiBMax} MiB`)
    this.files.set(path, file)
    return this
  }

  digest(): string {
    return digestOf([...this.files].map(([path, { content }]) => [path, createHash('sha256').update(content).digest('hex')]))
  }
}

export class Workspace {
  readonly #folder = mkdtempSync(join(tmpdir(), 'troupe-check-'))
  readonly #origins = new Map<string, Omit<StagedFile, 'content'>>()
  readonly #results = new Map<string, Promise<unknown>>()
  readonly #written = new Set<string>()

  /** A path inside the workspace. This does not create it. */
  pathOf(name: string): string {
    return join(this.#folder, name)
  }

  /** Returns the folder of the copy. Copies of the same files with the same contents share one. */
  write(staging: Staging): string {
    const folder = this.pathOf(staging.digest())
    if (this.#written.has(folder)) return folder
    for (const [path, { content, ...source }] of staging.files) {
      const file = join(folder, path)
      mkdirSync(dirname(file), { recursive: true })
      writeFileSync(file, content)
      this.#origins.set(file, source)
    }
    this.#written.add(folder)
    return folder
  }

  writeValues(text: string): string {
    return join(this.write(new Staging().add('values.yaml', { content: text })), 'values.yaml')
  }

  sourceOf(file: string): Omit<StagedFile, 'content'> | undefined {
    return this.#origins.get(file)
  }

  /** Removes the workspace's folders from the paths in a program's message, so that each path is relative to the repository or chart. */
  withoutPaths(text: string): string {
    return text.replaceAll(this.#folder + sep, '\0').replace(/\0[\da-f]{24}[/\\]?|\0/g, '')
  }

  /** Runs the task only once for a key. Two revisions of a repository share most of their builds this way. */
  once<T>(key: unknown, task: () => Promise<T>): Promise<T> {
    const digest = digestOf(key)
    if (!this.#results.has(digest)) this.#results.set(digest, task())
    return this.#results.get(digest) as Promise<T>
  }

  close(): void {
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 3 })
  }
}
