/** Parses manifests in YAML or JSON, and finds the line of any field. It also runs in a browser. */
import type { DuplicateKey } from '../api/codec/duplicate-keys.js'
import { eachDocument, type LocatedDocument, YamlError, YamlLimitError } from '../api/codec/yaml.js'
import type { KubeObject } from '../api/meta/object.js'
import { invalidManifest, OversizedManifestError, objectsOf } from './manifest-objects.js'
import type { ObjectCounter } from './object-counter.js'

export type FieldPath = readonly (string | number)[]

export interface SourceLocation {
  /** The file as the user named it. For Helm's output, the template. */
  readonly file: string
  /** From 1. Absent for an object that was not given as text. */
  readonly line?: number
  /** Set if `line` counts in this program's output, and not in `file`. */
  readonly renderedBy?: 'helm' | 'kustomize'
  /** With `renderedBy`, your own file that writes the field, if that is not `file`. For a packaged subchart, it is Chart.yaml. */
  readonly sourceFile?: string
  /** With `renderedBy`, the line in `sourceFile`, or else in `file`, that most likely writes the field or its nearest parent. */
  readonly sourceLine?: number
}

/** One object of the input. */
export interface Manifest {
  readonly object: KubeObject
  /** Set for the output of `helm template`, which may not have known the cluster's API versions. */
  readonly helm?: 'output'
  /** The keys that its text has twice. `object` has the last value of each. */
  readonly duplicateKeys?: readonly DuplicateKey[] | undefined
  /** Where the field is written, or else its nearest parent. */
  locate(field: FieldPath): SourceLocation
}

export interface TextOptions {
  /** Names the text in errors. Default: the file, in quotes. */
  readonly origin?: string
  /** The user can open `file`, so locations name it even if Helm's `# Source:` comments name a template. */
  readonly isSaved?: boolean
  readonly counter?: ObjectCounter | undefined
}

/** Lists are flattened. Throws 'InvalidManifest', or the counter's error. */
export function parseManifestText(text: string, file: string, options: TextOptions = {}): Manifest[] {
  const { origin = `"${file}"`, isSaved = false, counter } = options
  const isHelms = /^# Source: \S+\/templates\//m.test(text)
  const documents: LocatedDocument[] = []
  let templates: readonly (string | undefined)[] | undefined
  const manifests: Manifest[] = []
  for (const document of documentsOf(text, origin)) {
    const index = documents.length
    documents.push(document)
    const found = objectsOf(document.value, `document ${index + 1} of ${origin}`)
    counter?.add(found.map(({ object }) => object))
    const duplicates = duplicatesByObject(document, found)
    for (const [i, { object, path }] of found.entries()) {
      const locate = (field: FieldPath): SourceLocation => {
        templates ??= isSaved ? [] : templatesOf(text, documents)
        const template = templates[index]
        const line = document.lineOf([...path, ...field])
        return template ? { file: template, line, renderedBy: 'helm' } : { file, line }
      }
      manifests.push({ object, ...(isHelms && { helm: 'output' as const }), duplicateKeys: duplicates.get(i), locate })
    }
  }
  return manifests
}

/** By the object's index, with paths that start at the object. A duplicate key of a List itself goes to its first object. */
function duplicatesByObject(
  { duplicateKeys }: LocatedDocument,
  objects: readonly { readonly path: FieldPath }[],
): Map<number, DuplicateKey[]> {
  const byObject = new Map<number, DuplicateKey[]>()
  for (const key of duplicateKeys) {
    const owner = objects.findIndex(({ path }) => path.every((step, i) => step === key.path[i]))
    const path = key.path.slice(objects[owner]?.path.length ?? 0)
    const index = Math.max(0, owner)
    byObject.set(index, [...(byObject.get(index) ?? []), { ...key, path }])
  }
  return byObject
}

function* documentsOf(text: string, origin: string): Generator<LocatedDocument, void> {
  try {
    yield* eachDocument(text)
  } catch (error) {
    if (error instanceof YamlLimitError) throw new OversizedManifestError(`Cannot read ${origin}: ${error.message}`)
    throw error instanceof YamlError ? invalidManifest(origin, error.message) : error
  }
}

/** Helm names the template above each document. It names a file of crds/ only once, however many documents that has. */
function templatesOf(text: string, documents: readonly LocatedDocument[]): (string | undefined)[] {
  const lines = text.split(/\r\n?|\n/)
  let template: string | undefined
  let at = 0
  return documents.map(({ value, lineOf }) => {
    if (!template?.includes('crds/') || (value as KubeObject).kind !== 'CustomResourceDefinition') template = undefined
    for (const end = lineOf([]); at < end; at++)
      if (at === 0 || lines[at - 1]?.startsWith('---'))
        template = /^# Source: ((?:[^\s:]+\/)?(?:templates|crds)\/.*\S)/.exec(lines[at] ?? '')?.[1] ?? template
    return template
  })
}
