/** Opens the archives in fixtures/, whose README says how each was made. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { brotliDecompressSync } from 'node:zlib'

/** It is removed at exit, after the clusters that use it have stopped. */
function temporaryFolder(): string {
  const dir = mkdtempSync(join(tmpdir(), 'troupe-released-'))
  process.once('exit', () => rmSync(dir, { recursive: true, force: true }))
  return dir
}

/** `prefix` is a command that runs tar, such as one that enters a user namespace. */
export function unpack(name: string, { dir = temporaryFolder(), exclude = [] as string[], prefix = [] as string[] } = {}) {
  const archive = readFileSync(new URL(`../../../test/released/fixtures/${name}.tar.br`, import.meta.url))
  const [program, ...args] = [...prefix, 'tar', '-xpf', '-', '-C', dir, ...exclude.map((path) => `--exclude=${path}`)]
  execFileSync(program, args, { input: brotliDecompressSync(archive) })
  const read = (file: string): string => readFileSync(join(dir, file), 'utf8')
  return { dir, read, json: (file: string) => JSON.parse(read(file)) }
}

/** The part of an object that a restart must not change. */
export const lastingPart = ({ metadata: { uid, labels = {} }, status: _, ...content }) => ({ ...content, uid, labels })

/** Parses newline-delimited JSON. */
export const linesOf = (text: string) =>
  text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
