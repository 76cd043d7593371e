/** Carries out a FileTree's changes in a directory. Small operations are synchronous: a trip to the thread pool costs more than they do. */
import { execFile } from 'node:child_process'
import { chmodSync, closeSync, lchownSync, linkSync, lutimesSync, mkdirSync, openSync, symlinkSync, writeFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { promisify } from 'node:util'
import { CodedError, messageOf } from '../../base/errors.js'
import { findTool } from '../../kernel/drivers/host-tools.js'
import type { Attributes, Change, FileTree } from '../file-tree.js'
import { errnoOf } from './files.js'
import type { IdMapping } from './ownership.js'
import type { Chunks } from './tar.js'

/** Stored beside an unpacked root filesystem. */
export interface RootfsInfo {
  ownersPreserved: boolean
  bytes: number
  readonly warnings: string[]
}

const [setuid, setgid] = [0o4000, 0o2000]
const run = (program: string, args: string[]) => promisify(execFile)(findTool(program) ?? program, args)

export class RootfsWriter {
  readonly info: RootfsInfo = { ownersPreserved: true, bytes: 0, warnings: [] }
  readonly #root: string
  readonly #ids: IdMapping

  constructor(root: string, ids: IdMapping) {
    this.#root = root
    this.#ids = ids
    mkdirSync(root, { recursive: true })
  }

  async write(change: Change, attributes: Attributes, content: Chunks): Promise<void> {
    const path = this.#root + change.path
    switch (change.action) {
      case 'remove':
        return rm(path, { recursive: true, force: true })
      case 'directory':
        return mkdirSync(path, 0o700)
      case 'link':
        return linkSync(this.#root + change.target, path)
      case 'symlink':
        symlinkSync(change.target, path)
        return this.#setOwnerAndTime(path, attributes)
      case 'fifo':
        await run('mkfifo', [path]).catch((cause: unknown) => {
          throw new CodedError('ImageStoreUnusable', messageOf(cause), { cause })
        })
        return this.#setAttributes(path, attributes)
      case 'file':
        await this.#writeFile(path, content)
        return this.#setAttributes(path, attributes)
    }
  }

  /** Restores a file's `security.capability` attribute. Node has no call for extended attributes. */
  async setCapabilities(path: string, attribute: string): Promise<void> {
    try {
      await run('setcap', [capabilityText(attribute), this.#root + path])
    } catch (error) {
      const reason = errnoOf(error) === 'ENOENT' ? 'setcap is missing (apt-get install libcap2-bin)' : messageOf(error).trim()
      this.info.warnings.push(`the file capabilities of ${path} were not restored: ${reason}`)
    }
  }

  /** Directories get their attributes last, because writing into one changes its time and may need permissions that it lacks. */
  finish(tree: FileTree): void {
    for (const { path, attributes } of tree.directories()) this.#setAttributes(this.#root + path, attributes)
  }

  async #writeFile(path: string, content: Chunks): Promise<void> {
    const fd = openSync(path, 'wx', 0o600)
    try {
      for await (const chunk of content) {
        writeFileSync(fd, chunk)
        this.info.bytes += chunk.length
      }
    } finally {
      closeSync(fd)
    }
  }

  #setAttributes(path: string, attributes: Attributes): void {
    // chown clears the setuid bit, so it comes first. A file that lost its owner must not become setuid root.
    this.#setOwnerAndTime(path, attributes)
    const dropped = (this.#ids.has('uid', attributes.uid) ? 0 : setuid) | (this.#ids.has('gid', attributes.gid) ? 0 : setgid)
    chmodSync(path, attributes.mode & 0o7777 & ~dropped)
  }

  #setOwnerAndTime(path: string, { uid, gid, mtimeSeconds }: Attributes): void {
    const [hasUid, hasGid] = [this.#ids.has('uid', uid), this.#ids.has('gid', gid)]
    if (!hasUid || !hasGid) this.info.ownersPreserved = false
    if (this.#ids.canChown) lchownSync(path, hasUid ? uid : -1, hasGid ? gid : -1)
    lutimesSync(path, mtimeSeconds, mtimeSeconds)
  }
}

/** Turns the kernel's `vfs_cap_data` (flags, then permitted and inheritable words for each 32 capabilities) into setcap's notation. */
function capabilityText(attribute: string): string {
  const data = Buffer.from(attribute)
  // tar-stream decodes attribute values as UTF-8, which loses some bytes above 127.
  if (attribute.includes('\ufffd') || data.length < 20) throw new Error('the attribute cannot be decoded')
  const isSet = (offset: number, bit: number) => ((data.readUInt32LE(offset + 8 * (bit >> 5)) >>> (bit & 31)) & 1) === 1
  const clauses = ['=']
  for (let capability = 0; capability < 64; capability++) {
    const sets = (isSet(4, capability) ? 'p' : '') + (isSet(8, capability) ? 'i' : '')
    if (sets !== '') clauses.push(`${capability}+${sets}${isSet(0, 0) ? 'e' : ''}`)
  }
  return clauses.join(' ')
}
