/** Writes folders of launchers, which are shell scripts that have the name of another program and run Troupe instead. */
import { createHash } from 'node:crypto'
import { existsSync, lstatSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { delimiter, join, resolve } from 'node:path'
import { CodedError, messageOf } from '../errors.js'
import { posixShell } from '../shell.js'
import { writeAtomically } from './atomic-write.js'
import { cacheDirectory } from './cache-directory.js'
import { makeDirectory } from './make-directory.js'

export class Launchers {
  /** The first lines of every file, by which Troupe recognizes its own. */
  readonly header: string
  readonly #command: string

  /** `command` is the command of `troupe` that writes the scripts. */
  constructor(command: string) {
    this.#command = command
    this.header = `#!/bin/sh\n# Written by \`troupe ${command}\`.\n`
  }

  /** A script that runs these words, followed by its own arguments. */
  script(...words: string[]): string {
    return `${this.header}exec ${words.map(posixShell.quote).join(' ')} "$@"\n`
  }

  /**
   * Returns `dir`, or else a cache directory that is named by a digest of `content`, so that runs with different options do not collide.
   */
  directoryFor(content: unknown, dir?: string): string {
    const digest = createHash('sha256').update(JSON.stringify(content)).digest('hex').slice(0, 12)
    return resolve(dir ?? join(cacheDirectory(this.#command), digest))
  }

  /** Writes nothing if one of the names is taken by a file that Troupe did not write. Throws 'FileUnusable'. */
  async write(path: string, files: Readonly<Record<string, string>>, remedy = 'choose another --dir'): Promise<void> {
    try {
      for (const name of Object.keys(files))
        if (isBrokenLink(join(path, name)) || (await this.#isForeign(join(path, name))))
          throw new Error(`its "${name}" was not written by Troupe; ${remedy}`)
      makeDirectory(path, 0o700)
      // Replace each file atomically, because another run may be executing it.
      for (const [name, text] of Object.entries(files)) await writeAtomically(join(path, name), text, { mode: 0o755 })
    } catch (cause) {
      const message = `Cannot write ${this.#command} launchers to "${path}": ${messageOf(cause)}`
      throw new CodedError('FileUnusable', message, { cause, details: { path } })
    }
  }

  /** The path of a program on the PATH that is not one of these scripts. */
  async findProgram(name: string): Promise<string | undefined> {
    for (const directory of (process.env['PATH'] ?? '').split(delimiter).filter(Boolean)) {
      const path = resolve(directory, name)
      if (await this.#isForeign(path).catch(() => false)) return path
    }
    return undefined
  }

  async #isForeign(path: string): Promise<boolean> {
    if (!existsSync(path)) return false
    const file = await open(path)
    const { buffer } = await file.read(Buffer.alloc(this.header.length)).finally(() => file.close())
    return buffer.toString() !== this.header
  }
}

const isBrokenLink = (path: string): boolean => !existsSync(path) && lstatSync(path, { throwIfNoEntry: false }) !== undefined
