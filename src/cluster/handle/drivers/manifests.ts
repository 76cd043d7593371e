/** Reads Kubernetes objects from text, files, folders, kustomizations and plain objects. */
import { readdir, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CodedError } from '../../../base/errors.js'
import { readTextFile, unreadable } from '../../../client/drivers/user-file.js'
import { invalidManifest, manifestNestingMax, objectsOf } from '../../../client/manifest-objects.js'
import type { Unstructured } from '../kinds.js'
import { withApiNames } from '../models.js'
import { isManifestPath, type ManifestSource, sourceText } from '../options.js'
import { buildKustomization, kustomizationNames } from './kustomize.js'

const fileOptions = { maxMiB: 64, regularOnly: true }

const isKustomization = (file: string): boolean => kustomizationNames.includes(basename(file))

/** Lists are flattened. A file without objects gets a process warning, unless another source has some. Throws 'FileUnusable' or 'InvalidManifest'. */
export async function readManifests(source: ManifestSource, signal?: AbortSignal): Promise<Unstructured[]> {
  const parts: Unstructured[][] = []
  let path: string | undefined
  for (const part of [source as unknown].flat(manifestNestingMax)) {
    const text = sourceText(part)
    if (text === undefined) parts.push(objectsOf(part, 'the manifest').map(({ object }) => withApiNames(object)))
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
  throw invalidManifest(
    `"${folder}"`,
    `it contains kustomizations that build on others. Name one of: ${kustomizations.map(dirname).join(', ')}`,
  )
}

async function parse(text: string, origin: string): Promise<Unstructured[]> {
  const { parseManifestText } = await import('../../../client/manifest-text.js')
  return parseManifestText(text, origin, { origin }).map(({ object }) => withApiNames(object))
}

/** In an indented template literal, `---` would not separate documents. */
function dedent(text: string): string {
  const indent = (text.match(/^ *(?=\S)/gm) ?? ['']).reduce((least, one) => (one.length < least.length ? one : least))
  return indent === '' ? text : text.replace(new RegExp(`^ {1,${indent.length}}`, 'gm'), '')
}
