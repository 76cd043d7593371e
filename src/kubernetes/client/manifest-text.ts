/** Parses manifests in YAML or JSON, and finds the line of any field. It also runs in a browser. */
import { parseLocatedDocuments, YamlError } from '../api/codec/yaml.js'
import type { KubeObject } from '../api/meta/object.js'
import { invalidManifest, objectsOf } from './manifest-objects.js'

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
  /** Where the field is written, or else its nearest parent. */
  locate(field: FieldPath): SourceLocation
}

export interface TextOptions {
  /** Names the text in errors. Default: the file, in quotes. */
  readonly origin?: string
  /** The user can open `file`, so locations name it even if Helm's `# Source:` comments name a template. */
  readonly isSaved?: boolean
}

/** Lists are flattened. Throws 'InvalidManifest'. */
export function parseManifestText(text: string, file: string, { origin = `"${file}"`, isSaved = false }: TextOptions = {}): Manifest[] {
  const content = text.replace(/^\ufeff/, '')
  const documents = documentsOf(content, origin)
  const isHelms = /^# Source: \S+\/templates\//m.test(content)
  let templates: readonly (string | undefined)[] | undefined
  return documents.flatMap(({ value, lineOf }, i) =>
    objectsOf(value, `document ${i + 1} of ${origin}`).map(({ object, path }) => ({
      object,
      ...(isHelms && { helm: 'output' as const }),
      locate(field: FieldPath): SourceLocation {
        templates ??= isSaved ? [] : templatesOf(content, documents)
        const template = templates[i]
        const line = lineOf([...path, ...field])
        return template ? { file: template, line, renderedBy: 'helm' } : { file, line }
      },
    })),
  )
}

type Documents = ReturnType<typeof parseLocatedDocuments>

function documentsOf(text: string, origin: string): Documents {
  try {
    return parseLocatedDocuments(text)
  } catch (error) {
    throw error instanceof YamlError ? invalidManifest(origin, error.message) : error
  }
}

/** Helm names the template above each document. It names a file of crds/ only once, however many documents that has. */
function templatesOf(text: string, documents: Documents): (string | undefined)[] {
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
