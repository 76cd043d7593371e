/** Reads Kubernetes objects from text, files, folders, kustomizations and plain objects. */
import { stat } from 'node:fs/promises'
import { basename, dirname, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CodedError, codeOf } from '../../../../base/errors.js'
import { readTextFile, unreadable } from '../../../../kubernetes/client/drivers/user-file.js'
import { invalidManifest, manifestNestingMax, OversizedManifestError, objectsOf } from '../../../../kubernetes/client/manifest-objects.js'
import type { Manifest, TextOptions } from '../../../../kubernetes/client/manifest-text.js'
import type { ObjectCounter } from '../../../../kubernetes/client/object-counter.js'
import { isManifestPath, type ManifestSource, sourceText } from '../../../config/manifest-source.js'
import type { Unstructured } from '../kinds.js'
import { withApiNames } from '../models.js'
import type { FileFilter } from './file-filter.js'
import { buildKustomization } from './kustomize.js'
import type { KustomizeTree } from './kustomize-tree.js'
import { isChartFile, isKustomization, manifestFilesIn } from './manifest-folder.js'

export { type FileFilter, matchesPath, type SkipReason } from './file-filter.js'

export const manifestMiBMax = 64
const fileOptions = { maxMiB: manifestMiBMax, regularOnly: true }

export interface ReadOptions {
  readonly signal?: AbortSignal | undefined
  /** With a filter, what is not a manifest in a folder is skipped. Without one it is an error, as in kubectl. */
  readonly filter?: FileFilter | undefined
  readonly counter?: ObjectCounter | undefined
}

/** Lists are flattened. Throws 'FileUnusable' or 'InvalidManifest', as kubectl does also for files or texts of which none has an object. */
export async function readManifests(source: ManifestSource, signal?: AbortSignal, counter?: ObjectCounter): Promise<Unstructured[]> {
  return (await readEachSource([source], signal, counter)).flat()
}

/** Like readManifests() for all sources together, but keeps the objects of each source apart. */
export async function readEachSource(
  sources: readonly ManifestSource[],
  signal?: AbortSignal,
  counter?: ObjectCounter,
): Promise<Unstructured[][]> {
  const groups: Unstructured[][] = []
  for (const source of sources) {
    const parts: Manifest[][] = []
    for (const part of partsOf(source)) parts.push(await readPart(part, { signal, counter }))
    groups.push(parts.flat().map(({ object }) => object))
  }
  const lastText = sources.flatMap((source) => partsOf(source)).findLast((part) => sourceText(part) !== undefined)
  if (groups.every((objects) => objects.length === 0) && lastText !== undefined) {
    const path = pathOf(lastText)
    throw invalidManifest(path === undefined ? 'the manifest text' : `"${path}"`, 'it is empty, or contains no Kubernetes object')
  }
  return groups
}

/** The texts, paths and objects of a source. */
export const partsOf = (source: ManifestSource): unknown[] => [source as unknown].flat(manifestNestingMax)

/** The path or URL, if the part is one. */
export function pathOf(part: unknown): string | undefined {
  const text = sourceText(part)
  return text !== undefined && isManifestPath(text) ? text : undefined
}

/** Reads one text, path or object of a source. */
export async function readPart(part: unknown, options: ReadOptions): Promise<Manifest[]> {
  const { counter } = options
  const text = sourceText(part)
  if (text !== undefined)
    return isManifestPath(text) ? readPath(text, options) : readText(dedent(text), '<text>', { origin: 'the manifest text', counter })
  const objects = objectsOf(part, 'the manifest').map(({ object }) => withApiNames(object))
  counter?.add(objects)
  return objects.map((object) => ({ object, locate: () => ({ file: '<object>' }) }))
}

export async function readPath(given: string, options: ReadOptions): Promise<Manifest[]> {
  const { filter } = options
  try {
    if (/^https?:\/\//.test(given)) throw new Error('URLs are not downloaded; fetch it and pass the text')
    const path = given.startsWith('file:') ? fileURLToPath(given) : given
    const isFolder = (await stat(path)).isDirectory()
    if (filter?.excludes(path)) return []
    filter?.use(path)
    const manifests = await (isFolder ? readFolder(path, options) : readFiles(path, [path], readFile, options))
    // The command that was to write it has probably failed.
    if (manifests.length === 0 && !(isFolder && filter?.hasSkippedIn(path))) filter?.skip(path, 'empty')
    return manifests
  } catch (error) {
    throw error instanceof CodedError ? error : unreadable(given, error)
  }
}

async function readFolder(path: string, options: ReadOptions): Promise<Manifest[]> {
  const { filter, counter } = options
  const files = await manifestFilesIn(path, filter)
  if (files.length === 0 && !filter?.hasSkippedIn(path)) throw new Error('the folder has no .yaml, .yml or .json manifest')
  if (!filter) return readFiles(path, files, readFile, options)
  const reading = readFiles(path, files, (file) => readOrSkip(file, filter, counter), options)
  return files.length > 1 ? withHint(reading, filter.hint) : reading
}

/** Adds a line to the error of reading. */
async function withHint(reading: Promise<Manifest[]>, hint: string): Promise<Manifest[]> {
  try {
    return await reading
  } catch (error) {
    if (error instanceof CodedError) error.message += `\n${hint}`
    throw error
  }
}

async function readFiles(path: string, files: readonly string[], read: typeof readFile, options: ReadOptions): Promise<Manifest[]> {
  const built = await buildAll(path, files.filter(isKustomization), options)
  const parts: Manifest[][] = []
  for (const file of files) parts.push(built.get(resolve(file)) ?? (await read(file, options.counter)))
  return parts.flat()
}

async function readFile(file: string, counter: ObjectCounter | undefined): Promise<Manifest[]> {
  if (isChartFile(file)) throw invalidManifest(`"${dirname(file)}"`, 'it is a Helm chart. Pass the output of `helm template`')
  return readText(readTextFile(file, fileOptions), file, { isSaved: true, counter })
}

async function readOrSkip(file: string, filter: FileFilter, counter: ObjectCounter | undefined): Promise<Manifest[]> {
  const { isForeignFile, isForeignText, isToolConfiguration } = await parsers()
  try {
    const manifests = await readText(readTextFile(file, fileOptions), file, { isSaved: true, counter })
    if (manifests.length === 0 || !manifests.every(({ object }) => isToolConfiguration(object))) return manifests
  } catch (error) {
    // isForeignFile() would parse an oversized file again.
    const isForeign = error instanceof OversizedManifestError ? isForeignText : isForeignFile
    const text = readTextFile(file, { ...fileOptions, allowsInvalid: true })
    if (!isForeign(basename(file), text)) throw error
  }
  filter.skip(file, 'foreign')
  return []
}

async function buildAll(
  path: string,
  files: readonly string[],
  { signal, filter, counter }: ReadOptions,
): Promise<Map<string, Manifest[]>> {
  if (files.length === 0) return new Map()
  const { readKustomizations } = await import('./kustomize-folder.js')
  const { keptResources } = await import('./kustomize-tree.js')
  const build = async (tree: KustomizeTree, folder: string, hasExclusions = false): Promise<Manifest[]> => {
    const { file } = tree
    // kustomize is slow on thousands of objects, so they are also counted before it runs.
    if (counter && !hasExclusions) await countObjects(keptResources(tree, manifestMiBMax), file, counter.copy())
    const output = await buildKustomization(file, manifestMiBMax, signal, folder)
    // The caller removes the excluded objects from the output, and they must not count.
    return readText(output, file, { origin: `the output of "${file}"`, isSaved: true, counter: hasExclusions ? undefined : counter })
  }
  return readKustomizations(path, files, build, filter)
}

/** Throws if the resources of a kustomization exceed a limit. Their other mistakes are left for kustomize to report. */
async function countObjects(texts: readonly string[], file: string, counter: ObjectCounter): Promise<void> {
  const { parseManifestText } = await parsers()
  for (const text of texts) {
    try {
      parseManifestText(text, file, { origin: `a resource of "${file}"`, counter })
    } catch (error) {
      if (error instanceof OversizedManifestError || codeOf(error) !== 'InvalidManifest') throw error
    }
  }
}

export async function readText(text: string, file: string, options: TextOptions): Promise<Manifest[]> {
  const { parseManifestText } = await parsers()
  return parseManifestText(text, file, options).map((one) => ({ ...one, object: withApiNames(one.object) }))
}

/** Many clusters read no YAML, so these load on demand. */
async function loadParsers() {
  const { parseManifestText } = await import('../../../../kubernetes/client/manifest-text.js')
  const { isForeignFile, isForeignText, isToolConfiguration } = await import('../../../../kubernetes/client/foreign-files.js')
  return { parseManifestText, isForeignFile, isForeignText, isToolConfiguration }
}

/** An import() for each of many files would take longer than parsing them. */
let loading: ReturnType<typeof loadParsers> | undefined
const parsers = (): ReturnType<typeof loadParsers> => (loading ??= loadParsers())

/** In an indented template literal, `---` would not separate documents. */
function dedent(text: string): string {
  if (/^\S/m.test(text)) return text
  const indent = (text.match(/^ *(?=\S)/gm) ?? ['']).reduce((least, one) => (one.length < least.length ? one : least))
  return indent === '' ? text : text.replace(new RegExp(`^ {1,${indent.length}}`, 'gm'), '')
}
