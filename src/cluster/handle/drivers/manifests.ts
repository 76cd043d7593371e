/** Reads Kubernetes objects from text, files, folders, kustomizations and plain objects. */
import { readdir, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CodedError } from '../../../base/errors.js'
import { readTextFile, unreadable } from '../../../client/drivers/user-file.js'
import type { Unstructured } from '../kinds.js'
import { withApiNames } from '../models.js'
import { isManifestPath, type ManifestSource, manifestNestingMax, sourceText } from '../options.js'
import { buildKustomization, kustomizationNames } from './kustomize.js'

const fileOptions = { maxMiB: 64, regularOnly: true }

const invalid = (origin: string, problem: string): CodedError => new CodedError('InvalidManifest', `Cannot read ${origin}: ${problem}`)
const isKustomization = (file: string): boolean => kustomizationNames.includes(basename(file))

/** Lists are flattened. A file without objects gets a process warning, unless another source has some. Throws 'FileUnusable' or 'InvalidManifest'. */
export async function readManifests(source: ManifestSource, signal?: AbortSignal): Promise<Unstructured[]> {
  const parts: Unstructured[][] = []
  let path: string | undefined
  for (const part of [source as unknown].flat(manifestNestingMax)) {
    const text = sourceText(part)
    if (text === undefined) parts.push(objectsOf(part, 'the manifest', 0))
    else if (!isManifestPath(text)) parts.push(await parse(dedent(text), 'the manifest text'))
    else parts.push(await readPath((path = text), signal))
  }
  const objects = parts.flat()
  if (objects.length === 0 && path !== undefined)
    process.emitWarning(`"${path}" is empty, or contains no Kubernetes object`, 'TroupeWarning', 'TROUPE_EMPTY_MANIFEST')
  return objects
}

async function readPath(given: string, signal: AbortSignal | undefined): Promise<Unstructured[]> {
  try {
    if (/^https?:\/\//.test(given)) throw new Error('URLs are not downloaded; fetch it and pass the text')
    const path = given.startsWith('file:') ? fileURLToPath(given) : given
    const files = (await stat(path)).isDirectory() ? await manifestFilesIn(path) : [path]
    if (files.length === 0) throw new Error('the folder has no .yaml, .yml or .json manifest')
    rejectOverlays(given, files.filter(isKustomization))
    const parts: Unstructured[][] = []
    for (const file of files) {
      if (isKustomization(file))
        parts.push(await parse(await buildKustomization(file, fileOptions.maxMiB, signal), `the output of "${file}"`))
      else parts.push(await parse(readTextFile(file, fileOptions), `"${file}"`))
    }
    return parts.flat()
  } catch (error) {
    throw error instanceof CodedError ? error : unreadable(given, error)
  }
}

/** Recursive, in order of name. A kustomization stands for its whole folder. Links to folders are not followed. */
async function manifestFilesIn(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { withFileTypes: true })
  const kustomization = entries.find((entry) => isKustomization(entry.name) && !entry.isDirectory())
  if (kustomization) return [join(folder, kustomization.name)]
  const files: string[] = []
  for (const entry of entries) {
    if (entry.name.startsWith('.') || /^kustomizeconfig\.ya?ml$/.test(entry.name)) continue
    if (entry.isDirectory()) files.push(...(await manifestFilesIn(join(folder, entry.name))))
    else if (/\.(ya?ml|json)$/.test(entry.name)) files.push(join(folder, entry.name))
  }
  return files.sort()
}

/** A base and its overlays are alternatives. Building all of them would apply each object in several variants. */
function rejectOverlays(folder: string, kustomizations: readonly string[]): void {
  if (kustomizations.length < 2 || !kustomizations.some((file) => /^[^#\n]*\.\.(\/|\s*$)/m.test(readTextFile(file, fileOptions)))) return
  throw invalid(`"${folder}"`, `it contains kustomizations that build on others. Name one of: ${kustomizations.map(dirname).join(', ')}`)
}

async function parse(text: string, origin: string): Promise<Unstructured[]> {
  const { parseYamlDocuments, YamlError } = await import('../../../api/codec/yaml.js')
  try {
    return parseYamlDocuments(text).flatMap(({ value }, i) => objectsOf(value, `document ${i + 1} of ${origin}`, 0))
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
  if (depth >= manifestNestingMax) throw invalid(origin, `lists are nested more than ${manifestNestingMax} deep`)
  if (Array.isArray(value)) return value.flatMap((item, i) => objectsOf(item, `item ${i + 1} of ${origin}`, depth + 1))
  if (typeof value !== 'object' || value === null)
    throw invalid(origin, `expected a Kubernetes object, found ${value === null ? 'null' : typeof value}`)
  const object = value as Unstructured
  for (const field of ['apiVersion', 'kind']) requireString(object[field], field, origin)
  if (object.apiVersion.startsWith('kustomize.config.k8s.io/'))
    throw invalid(origin, `a ${object.kind} is input for kustomize. Save it as kustomization.yaml and pass its folder`)
  if (object.kind.endsWith('List') && (object.items === null || Array.isArray(object.items)))
    return objectsOf(itemsOf(object), origin, depth + 1)
  requireString(object.metadata?.generateName ? (object.metadata.name ?? '') : object.metadata?.name, 'metadata.name', origin)
  return [withApiNames(object)]
}

/** The API server leaves apiVersion and kind out of the items of a typed list, such as a PodList. */
function itemsOf({ apiVersion, kind, items }: Unstructured): unknown[] {
  const isBare = (item: Unstructured | null): boolean => kind !== 'List' && typeof item === 'object' && !item?.kind && !item?.apiVersion
  return (items ?? []).map((item: Unstructured) => (isBare(item) ? { ...item, apiVersion, kind: kind.slice(0, -'List'.length) } : item))
}

function requireString(value: unknown, field: string, origin: string): void {
  if (typeof value === 'string') return
  if (value === undefined || value === null) throw invalid(origin, `${field} ${value === null ? 'has no value' : 'is missing'}`)
  throw invalid(origin, `${field} must be a string${typeof value === 'object' ? '' : `, but is ${String(value)}; put it in quotes`}`)
}
