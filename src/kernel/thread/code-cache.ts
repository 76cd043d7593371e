/**
 * V8's cached code for a bundle. V8 does not check the architecture or the contents of a cache, and crashes the process on a wrong one. So
 * the file starts with a line that identifies the Node binary, the source and the code.
 */
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { threadId } from 'node:worker_threads'
import { crc32 } from 'node:zlib'
import { readBuiltFile } from './built-file.js'

export interface CodeCache {
  readonly code: Buffer
  /** The number of runs of an actor that have added their functions to it. */
  readonly runs: number
}

/** The cache that the build makes. */
export const codeFileOf = (bundle: string): string => `${bundle}.code`

function headerOf(sourceCrc: number, { code, runs }: CodeCache): string {
  const { platform, arch, version, versions, config } = process
  // Distributions build one Node version with different options.
  return [runs, platform, arch, version, crc32(JSON.stringify([versions, config])), sourceCrc, crc32(code)].join(' ')
}

/** Undefined unless the cache is intact and this Node made it from a source with this CRC-32. `file` may be a descriptor. */
export function readCodeCache(file: string | number, sourceCrc: number): CodeCache | undefined {
  let bytes: Buffer
  try {
    bytes = typeof file === 'number' ? readFileSync(file) : readBuiltFile(file)
  } catch {
    return undefined
  }
  const end = bytes.indexOf('\n')
  const header = bytes.toString('latin1', 0, end).trimEnd()
  const cache = { code: bytes.subarray(end + 1), runs: Number.parseInt(header, 10) }
  return header === headerOf(sourceCrc, cache) ? cache : undefined
}

/** Replaces the file atomically, and synchronously so that an exiting thread can do it. `create` is called only if it can be written. */
export function writeCodeCache(file: string, sourceCrc: number, create: () => CodeCache, mode = 0o644): void {
  const temporary = `${file}.${process.pid}-${threadId}.tmp`
  writeFileSync(temporary, '', { flag: 'wx', mode })
  try {
    const cache = create()
    // V8 copies code that is not aligned.
    writeFileSync(temporary, Buffer.concat([Buffer.from(`${headerOf(sourceCrc, cache).padEnd(127)}\n`), cache.code]))
    renameSync(temporary, file)
  } catch (error) {
    rmSync(temporary, { force: true })
    throw error
  }
}
