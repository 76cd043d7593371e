/** Reads Kubernetes objects from text, files, folders, kustomizations and plain objects. */
import { readdir, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CodedError } from '../../../base/errors.js'
import { readTextFile, unreadable } from '../../../client/drivers/user-file.js'
import { invalidManifest, manifestNestingMax, objectsOf } from '../../../client/manifest-objects.js'
import type { Manifest, TextOptions } from '../../../client/manifest-text.js'
import type { Unstructured } from '../kinds.js'
import { withApiNames } from '../models.js'
import { isManifestPath, type ManifestSource, sourceText } from '../options.js'
import { buildKustomization, kustomizationNames } from './kustomize.js'

export const manifestMiBMax = 64
const fileOptions = { maxMiB: manifestMiBMax, regularOnly: true }

export type SkipReason = 'excluded' | 'foreign' | 'encrypted' | 'chart' | 'component'

export interface FileFilter {
  /** Whether the user excluded this file or folder. */
  excludes(path: string): boolean
  skip(path: string, reason: SkipReason): void
}

export interface ReadOptions {
  readonly signal?: AbortSignal | undefined
  /** With a filter, what is not a manifest in a folder is skipped. Without one it is an error, as in kubectl. */
  readonly filter?: FileFilter | undefined
}

const isKustomization = (file: string): boolean => kustomizationNames.includes(basename(file))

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

export async function readPath(given: string, { signal, filter }: ReadOptions): Promise<Manifest[]> {
  try {
    if (/^https?:\/\//.test(given)) throw new Error('URLs are not downloaded; fetch it and pass the text')
    const path = given.startsWith('file:') ? fileURLToPath(given) : given
    const files = (await stat(path)).isDirectory() ? await manifestFilesIn(path, filter) : [path]
    if (files.length === 0) throw new Error('the folder has no .yaml, .yml or .json manifest')
    rejectOverlays(given, files.filter(isKustomization))
    const parts: Manifest[][] = []
    for (const file of files) parts.push(await (isKustomization(file) ? readKustomization(file, signal) : readFile(file)))
    return parts.flat()
  } catch (error) {
    throw error instanceof CodedError ? error : unreadable(given, error)
  }
}

async function readFile(file: string): Promise<Manifest[]> {
  const text = readTextFile(file, fileOptions)
  if (basename(file) === 'Chart.yaml' && /^name:/m.test(text) && !/^kind:/m.test(text))
    throw invalidManifest(`"${dirname(file)}"`, 'it is a Helm chart. Pass the output of `helm template`')
  return readText(text, file, { isSaved: true })
}

async function readKustomization(file: string, signal: AbortSignal | undefined): Promise<Manifest[]> {
  const output = await buildKustomization(file, manifestMiBMax, signal)
  const { locatedInSources } = await import('./kustomize-sources.js')
  return locatedInSources(file, await readText(output, file, { origin: `the output of "${file}"`, isSaved: true }))
}

/** Recursive, in order of name. A kustomization stands for its whole folder. Links to folders are not followed. */
async function manifestFilesIn(folder: string, filter: FileFilter | undefined): Promise<string[]> {
  const entries = await readdir(folder, { withFileTypes: true })
  const kustomization = entries.find((entry) => isKustomization(entry.name) && !entry.isDirectory())
  if (kustomization) return [join(folder, kustomization.name)]
  const files: string[] = []
  for (const entry of entries) {
    if (entry.name.startsWith('.') || /^kustomizeconfig\.ya?ml$/.test(entry.name)) continue
    if (filter?.excludes(join(folder, entry.name))) continue
    if (entry.isDirectory()) files.push(...(await manifestFilesIn(join(folder, entry.name), filter)))
    else if (/\.(ya?ml|json)$/.test(entry.name)) files.push(join(folder, entry.name))
  }
  return files.sort()
}

/** A base and its overlays are alternatives. Building all of them would apply each object in several variants. */
function rejectOverlays(folder: string, kustomizations: readonly string[]): void {
  if (kustomizations.length < 2 || !kustomizations.some((file) => /^[^#\n]*\.\.(\/|\s*$)/m.test(readTextFile(file, fileOptions)))) return
  throw invalidManifest(
    `"${folder}"`,
    `it contains kustomizations that build on others. Name one of: ${kustomizations.map(dirname).join(', ')}`,
  )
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
