/** Computes digests of a hunt's inputs, so that a later hunt or another shard can detect that they differ. */
import { createHash } from 'node:crypto'
import { createReadStream, readdirSync, statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { findTool, isExecutable, isFile } from '../../../base/machine/host-tools.js'
import { textWithoutPasswords, withoutPasswords } from '../../../faults/verdicts/masking/without-passwords.js'
import type { Settings } from '../options.js'
import { searchOptionsOf } from '../search/resume.js'
import type { InputDigests } from '../types.js'

/** Shells, interpreters and build tools count by name only. Their versions differ between CI machines, and they are not the operator. */
const launchers = /^(env|(ba|da|z)?sh|make|go|cargo|python[\d.]*|uv|poetry|node|np[mx]|pnpm|yarn|bun|deno|java|dotnet|ruby)$/
const scripts = /\.(py|[cm]?[jt]s|jar|dll|sh|rb|go|php|pl|wasm)$/
/**
 * These files of the operator's command count by content, as scripts do. Other files may be its state or log, which change in every hunt.
 */
const configurations = /\.(ya?ml|toml)$/
const chartParts = ['Chart.yaml', 'values.yaml', 'values.schema.json', 'templates', 'crds', 'charts', 'files']

/** What was read from the files that the options name. */
interface Contents {
  readonly manifests: unknown
  readonly workload: unknown
  readonly workloadCommand: readonly string[]
}

const sha256 = (value: unknown): string =>
  createHash('sha256')
    .update(JSON.stringify([value], (_, one) => (typeof one === 'bigint' ? String(one) : one)))
    .digest('hex')

type FileDigest = (path: string) => Promise<string>

/** Returns the digests of the inputs. A file counts by its content and not by its path, which can differ between machines. */
export const identify = (settings: Settings, contents: Contents): Promise<InputDigests> =>
  digestsOf(withoutPasswords(settings), withoutPasswords(contents), ofFileWithoutPasswords)

/** The digests as 0.5.0 stored them. They are only for a comparison with its results, and must not be saved. */
export const identifyWithPasswords = (settings: Settings, contents: Contents): Promise<InputDigests> =>
  digestsOf(settings, contents, ofBytes)

async function digestsOf(settings: Settings, contents: Contents, ofFile: FileDigest): Promise<InputDigests> {
  const { command, chart, values = [], images = [], service, check, reset } = settings
  const located = ['command', 'chart', 'values', 'images', 'manifests', 'workload', 'sample', 'service', 'check', 'reset']
  const { standIns: _, ...cluster } = settings.cluster ?? {}
  const chartFiles = chart === undefined ? [] : statOf(chart)?.isDirectory() ? chartParts.map((part) => join(chart, part)) : [chart]
  const parts = {
    operator: sha256([
      await ofOperator(command, ofFile),
      await Promise.all([...chartFiles, ...values, ...images].map((path) => ofPath(path, ofFile))),
    ]),
    manifests: sha256(contents.manifests),
    workload: sha256([contents.workload, await ofCommand(contents.workloadCommand, isScript, ofFile)]),
    options: sha256([
      searchOptionsOf({ ...settings, cluster }).filter(([name]) => name !== 'shard' && !located.includes(name)),
      chart && !statOf(chart) ? chart : undefined,
      await Promise.all([service, check, reset].map((words = []) => ofCommand(words, isScript, ofFile))),
    ]),
  }
  const shown = (part: keyof InputDigests): string => sha256(['digest', parts[part]]).slice(0, 16)
  return { operator: shown('operator'), manifests: shown('manifests'), workload: shown('workload'), options: shown('options') }
}

const isScript = (path: string): boolean => scripts.test(path) || isExecutable(path)

function ofOperator([program = '', ...words]: readonly string[], ofFile: FileDigest): Promise<unknown> {
  const path = program.includes('/') || launchers.test(program) ? program : (findTool(program) ?? program)
  return ofCommand([path, ...words], (one) => isScript(one) || configurations.test(one), ofFile)
}

/**
 * Splits a command into pieces, and replaces each file that `counts` accepts with its digest. Words are split further, because one can be a
 * whole shell line, or `--flag=FILE`.
 */
function ofCommand(words: readonly string[], counts: (path: string) => boolean, ofFile: FileDigest): Promise<unknown> {
  const pieces = words.flatMap((word) => (isFile(word) ? [word] : word.split(/([\s"'=;&|()<>]+)/)))
  return Promise.all(
    pieces.map((piece) => {
      if (!isFile(piece)) return piece
      return launchers.test(basename(piece)) ? basename(piece) : counts(piece) ? ofPath(piece, ofFile) : piece
    }),
  )
}

/**
 * Returns the digest of a file, or those of a folder's entries. Returns null for an unreadable path, which the hunt reports when it uses
 * it.
 */
async function ofPath(path: string, ofFile: FileDigest): Promise<unknown> {
  try {
    const stat = statSync(path)
    if (!stat.isDirectory()) return stat.isFile() ? await ofFile(path) : null
    const entries: unknown[] = []
    for (const name of readdirSync(path).sort()) entries.push([name, await ofPath(join(path, name), ofFile)])
    return entries
  } catch {
    return null
  }
}

async function ofFileWithoutPasswords(path: string): Promise<string> {
  if (!configurations.test(path)) return ofBytes(path)
  // Latin-1 keeps every byte, so a file without a password has the digest of its bytes.
  const text = textWithoutPasswords(await readFile(path, 'latin1'))
  return createHash('sha256').update(text, 'latin1').digest('hex')
}

async function ofBytes(path: string): Promise<string> {
  const hash = createHash('sha256')
  for await (const chunk of createReadStream(path)) hash.update(chunk)
  return hash.digest('hex')
}

function statOf(path: string): ReturnType<typeof statSync> {
  try {
    return statSync(path)
  } catch {
    return undefined
  }
}
