/**
 * V8's cached code for a bundle, in a file beside it. V8 does not check the architecture or the contents of a cache, and crashes the process
 * on a wrong one. So the file starts with a line that identifies the Node binary, the source and the code.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { crc32 } from 'node:zlib'

export const codeFileOf = (bundle: string): string => `${bundle}.code`

function headerOf(source: Uint8Array, code: Uint8Array): string {
  const { platform, arch, version, versions, config } = process
  // Distributions build one Node version with different options.
  return [platform, arch, version, crc32(JSON.stringify([versions, config])), crc32(source), crc32(code)].join(' ')
}

/** Undefined unless the cache is intact and this Node made it from this source. */
export function readCodeCache(bundle: string, source: Uint8Array): Buffer | undefined {
  let file: Buffer
  try {
    file = readFileSync(codeFileOf(bundle))
  } catch {
    return undefined
  }
  const end = file.indexOf('\n')
  const code = file.subarray(end + 1)
  return file.toString('latin1', 0, end).trimEnd() === headerOf(source, code) ? code : undefined
}

export function writeCodeCache(bundle: string, code: Uint8Array): void {
  // V8 copies code that is not aligned.
  const header = `${headerOf(readFileSync(bundle), code).padEnd(127)}\n`
  writeFileSync(codeFileOf(bundle), Buffer.concat([Buffer.from(header), code]))
}
