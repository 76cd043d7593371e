/** Reads Kubernetes objects from text, files, folders and plain objects. */
import { readdir, readFile, stat } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CodedError, messageOf } from '../../base/errors.js'
import type { Unstructured } from '../testing/kinds.js'
import type { ManifestSource } from '../testing/options.js'

const fileMiBMax = 64
const nestingMax = 32
const kustomizeFile = /^kustomiz(ation|econfig)\.ya?ml$/

const invalid = (origin: string, problem: string): CodedError => new CodedError('InvalidManifest', `Cannot read ${origin}: ${problem}`)

/** Lists are flattened. Throws 'FileUnusable' or 'InvalidManifest'. */
export async function readManifests(source: ManifestSource, depth = 0): Promise<Unstructured[]> {
  if (Array.isArray(source) && depth < nestingMax) {
    const parts: Unstructured[][] = []
    for (const part of source) parts.push(await readManifests(part, depth + 1))
    return parts.flat()
  }
  // Not instanceof: a test environment can have its own URL class.
  if (typeof source !== 'string' && typeof (source as URL | null)?.href !== 'string') return objectsOf(source, 'the manifest', depth)
  const text = String(source)
  return /\n|: |^\s*([{[]|$)/.test(text) ? parse(text, 'the manifest text') : readPath(text)
}

async function readPath(given: string): Promise<Unstructured[]> {
  try {
    if (/^https?:\/\//.test(given)) throw new Error('URLs are not downloaded; fetch it and pass the text')
    const path = given.startsWith('file:') ? fileURLToPath(given) : given
    const files = (await stat(path)).isDirectory() ? await manifestFilesIn(path) : [path]
    if (files.length === 0) throw new Error('the folder has no .yaml, .yml or .json manifest')
    const parts: Unstructured[][] = []
    for (const file of files) {
      const stats = await stat(file)
      if (!stats.isFile() || stats.size > fileMiBMax * 2 ** 20)
        throw new Error(`${basename(file)} is not a regular file of at most ${fileMiBMax} MiB`)
      parts.push(await parse(await readFile(file, 'utf8'), `"${file}"`))
    }
    return parts.flat()
  } catch (error) {
    throw error instanceof CodedError
      ? error
      : new CodedError('FileUnusable', `Cannot read "${given}": ${messageOf(error)}`, { cause: error })
  }
}

/** Recursive, in order of name. Links to folders are not followed. */
async function manifestFilesIn(folder: string): Promise<string[]> {
  const files: string[] = []
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    if (entry.name.startsWith('.') || kustomizeFile.test(entry.name)) continue
    if (entry.isDirectory()) files.push(...(await manifestFilesIn(join(folder, entry.name))))
    else if (/\.(ya?ml|json)$/.test(entry.name)) files.push(join(folder, entry.name))
  }
  return files.sort()
}

async function parse(text: string, origin: string): Promise<Unstructured[]> {
  const { parseYamlDocuments, YamlError } = await import('../../api/codec/yaml.js')
  try {
    return parseYamlDocuments(dedent(text)).flatMap(({ value }, i) => objectsOf(value, `document ${i + 1} of ${origin}`, 0))
  } catch (error) {
    throw error instanceof YamlError ? invalid(origin, error.message) : error
  }
}

/** In an indented template literal, `---` would not separate documents. */
function dedent(text: string): string {
  const indent = (text.match(/^ *(?=\S)/gm) ?? ['']).reduce((least, one) => (one.length < least.length ? one : least))
  return indent === '' ? text : text.replace(new RegExp(`^ {1,${indent.length}}`, 'gm'), '')
}

function objectsOf(value: unknown, origin: string, depth: number): Unstructured[] {
  if (depth >= nestingMax) throw invalid(origin, `lists are nested more than ${nestingMax} deep`)
  if (Array.isArray(value)) return value.flatMap((item, i) => objectsOf(item, `item ${i + 1} of ${origin}`, depth + 1))
  if (typeof value !== 'object' || value === null)
    throw invalid(origin, `expected a Kubernetes object, found ${value === null ? 'null' : typeof value}`)
  const object = value as Unstructured
  for (const field of ['apiVersion', 'kind']) if (typeof object[field] !== 'string') throw invalid(origin, `${field} is missing`)
  if (object.kind.endsWith('List') && Array.isArray(object.items)) return objectsOf(object.items, origin, depth + 1)
  if (typeof (object.metadata?.name ?? object.metadata?.generateName) !== 'string')
    throw invalid(origin, 'metadata.name is missing or not a string')
  return [object]
}
