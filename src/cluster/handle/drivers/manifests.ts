/** Reads Kubernetes objects from text, files, folders, kustomizations and plain objects. */
import { stat } from 'node:fs/promises'
import { basename, dirname, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CodedError } from '../../../base/errors.js'
import { readTextFile, unreadable } from '../../../client/drivers/user-file.js'
import { invalidManifest, manifestNestingMax, objectsOf } from '../../../client/manifest-objects.js'
import type { Manifest, TextOptions } from '../../../client/manifest-text.js'
import type { Unstructured } from '../kinds.js'
import { withApiNames } from '../models.js'
import { isManifestPath, type ManifestSource, sourceText } from '../options.js'
import type { FileFilter } from './file-filter.js'
import { buildKustomization } from './kustomize.js'
import { isChartFile, isKustomization, manifestFilesIn } from './manifest-folder.js'

export { type FileFilter, matchesPath, type SkipReason } from './file-filter.js'

export const manifestMiBMax = 64
const fileOptions = { maxMiB: manifestMiBMax, regularOnly: true }

export interface ReadOptions {
  readonly signal?: AbortSignal | undefined
  /** With a filter, what is not a manifest in a folder is skipped. Without one it is an error, as in kubectl. */
  readonly filter?: FileFilter | undefined
}

/** Lists are flattened. A file without objects gets a process warning, unless another source has some. Throws 'FileUnusable' or 'InvalidManifest'. */
export async function readManifests(source: ManifestSource, signal?: AbortSignal): Promise<Unstructured[]> {
  const parts = partsOf(source)
  const read: Manifest[][] = []
  for (const part of parts) read.push(await readPart(part, { signal }))
  const objects = read.flat().map(({ object }) => object)
  const path = parts.map(pathOf).findLast((one) => one !== undefined)
  if (objects.length === 0 && path !== undefined)
    process.emitWarning(`"${path}" is empty, or contains no Kubernetes object`, 'TroupeWarning', 'TROUPE_EMPTY_MANIFEST')
  return objects
}

/** The texts, paths and objects of a source. */
export const partsOf = (source: ManifestSource): unknown[] => [source as unknown].flat(manifestNestingMax)

/** The path or URL, if the part is one. */
export function pathOf(part: unknown): string | undefined {
  const text = sourceText(part)
  return text !== undefined && isManifestPath(text) ? text : undefined
}

/** The objects of one part of a source, with their locations. */
export async function readPart(part: unknown, options: ReadOptions): Promise<Manifest[]> {
  const text = sourceText(part)
  if (text === undefined)
    return objectsOf(part, 'the manifest').map(({ object }) => ({ object: withApiNames(object), locate: () => ({ file: '<object>' }) }))
  return isManifestPath(text) ? readPath(text, options) : readText(dedent(text), '<text>', { origin: 'the manifest text' })
}

export async function readPath(given: string, options: ReadOptions): Promise<Manifest[]> {
  const { filter } = options
  try {
    if (/^https?:\/\//.test(given)) throw new Error('URLs are not downloaded; fetch it and pass the text')
    const path = given.startsWith('file:') ? fileURLToPath(given) : given
    const isFolder = (await stat(path)).isDirectory()
    if (filter?.excludes(path)) return []
    filter?.use(path)
    if (!isFolder) return await readFiles(path, [path], readFile, options)
    const files = await manifestFilesIn(path, filter)
    if (files.length === 0 && !filter?.hasSkippedIn(path)) throw new Error('the folder has no .yaml, .yml or .json manifest')
    if (!filter) return await readFiles(path, files, readFile, options)
    return await readFiles(path, files, (file) => readOrSkip(file, filter), options).catch((error: unknown) => {
      if (error instanceof CodedError && files.length > 1) error.message += `\n${filter.hint}`
      throw error
    })
  } catch (error) {
    throw error instanceof CodedError ? error : unreadable(given, error)
  }
}

async function readFiles(path: string, files: readonly string[], read: typeof readFile, options: ReadOptions): Promise<Manifest[]> {
  const built = await buildAll(path, files.filter(isKustomization), options)
  const parts: Manifest[][] = []
  for (const file of files) parts.push(built.get(resolve(file)) ?? (await read(file)))
  return parts.flat()
}

async function readFile(file: string): Promise<Manifest[]> {
  if (isChartFile(file)) throw invalidManifest(`"${dirname(file)}"`, 'it is a Helm chart. Pass the output of `helm template`')
  return readText(readTextFile(file, fileOptions), file, { isSaved: true })
}

async function readOrSkip(file: string, filter: FileFilter): Promise<Manifest[]> {
  const { isForeignFile, isToolConfiguration } = await import('../../../client/foreign-files.js')
  const text = readTextFile(file, fileOptions)
  try {
    const manifests = await readText(text, file, { isSaved: true })
    if (manifests.length === 0 || !manifests.every(({ object }) => isToolConfiguration(object))) return manifests
  } catch (error) {
    if (!isForeignFile(basename(file), text)) throw error
  }
  filter.skip(file, 'foreign')
  return []
}

async function buildAll(path: string, files: readonly string[], { signal, filter }: ReadOptions): Promise<Map<string, Manifest[]>> {
  if (files.length === 0) return new Map()
  const { readKustomizations } = await import('./kustomize-folder.js')
  const build = async (file: string, folder: string): Promise<Manifest[]> =>
    readText(await buildKustomization(file, manifestMiBMax, signal, folder), file, { origin: `the output of "${file}"`, isSaved: true })
  return readKustomizations(path, files, build, filter)
}

export async function readText(text: string, file: string, options: TextOptions): Promise<Manifest[]> {
  const { parseManifestText } = await import('../../../client/manifest-text.js')
  return parseManifestText(text, file, options).map((one) => ({ ...one, object: withApiNames(one.object) }))
}

/** In an indented template literal, `---` would not separate documents. */
function dedent(text: string): string {
  const indent = (text.match(/^ *(?=\S)/gm) ?? ['']).reduce((least, one) => (one.length < least.length ? one : least))
  return indent === '' ? text : text.replace(new RegExp(`^ {1,${indent.length}}`, 'gm'), '')
}
