/**
 * One version of a chart while it is edited. Edits change the rendered objects. `write()` turns the differences into template actions
 * around the chart's own templates, so `lookup`, random values and `.Release` still take effect when Helm runs.
 */
import { cpSync, mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { parse } from 'yaml'

// biome-ignore lint/suspicious/noExplicitAny: charts have objects of every kind
export type Manifest = Record<string, any>

/** A placeholder in an edited field, which the generated template replaces with the release's revision. */
export const revision = '@REVISION@'

interface Entry {
  /** The path below `templates/`. */
  readonly template: string
  readonly original: Manifest
  readonly object: Manifest
  copies: number
}

const quote = (value: unknown) => JSON.stringify(value)
const isMap = (value: unknown) => typeof value === 'object' && value !== null && !Array.isArray(value)
const haveSameShape = (a, b) =>
  (isMap(a) && isMap(b)) || (Array.isArray(a) && Array.isArray(b) && a.length === b.length && [...a, ...b].every(isMap))

/** Returns the template actions that turn `from` into `to`. */
function assignments(from: Manifest, to: Manifest, path = '$object'): string[] {
  return Object.keys({ ...from, ...to }).flatMap((key) => {
    if (isDeepStrictEqual(from[key], to[key])) return []
    if (haveSameShape(from[key], to[key])) return assignments(from[key], to[key], `${path} ${Array.isArray(to) ? key : quote(key)}`)
    if (to[key] === undefined) return [`{{- $_ := unset (index ${path}) ${quote(key)} }}`]
    return [`{{- $_ := set (index ${path}) ${quote(key)} (fromJsonArray ${quote(quote([to[key]]))} | first) }}`]
  })
}

/** Returns the template branch that recognizes one object, edits it, and prints it `copies` times. */
const branch = ({ original, object, copies }: Entry): string[] => [
  `{{- else if and (eq $object.kind ${quote(original.kind)}) (eq $object.metadata.name ${quote(original.metadata.name)}) }}`,
  ...assignments(original, object),
  ...Array(copies).fill(`---\n{{ toYaml $object | replace "${revision}" (toString $.Release.Revision) }}`),
]

/** Returns a template that renders the original template, now named `partial`, and applies the edits to its objects. */
const wrapper = (partial: string, entries: Entry[]): string =>
  [
    `{{- range $text := regexSplit "(?m)^---" (include (print $.Template.BasePath "/${partial}") $) -1 }}`,
    '{{- $object := fromYaml $text }}',
    '{{- if not $object.kind }}',
    ...entries.flatMap(branch),
    '{{- else }}\n---\n{{ $text }}\n{{- end }}\n{{- end }}\n',
  ].join('\n')

export class Draft {
  /** Further files, by their path in the chart. */
  readonly files: Record<string, string> = {}
  readonly #entries: Entry[]

  /** Takes the output of `helm template`. Objects of subcharts are not edited. */
  constructor(rendered: string) {
    this.#entries = rendered.split(/^---$/m).flatMap((text) => {
      const template = /^# Source: [^/]+\/templates\/(.+)$/m.exec(text)?.[1]
      const original = template && parse(text, { version: '1.1', uniqueKeys: false })
      return original?.metadata ? [{ template, original, object: structuredClone(original), copies: 1 }] : []
    })
  }

  /** Returns the objects of these kinds, or all objects. */
  objects(...kinds: string[]): Manifest[] {
    return this.#entries.map(({ object }) => object).filter(({ kind }) => kinds.length === 0 || kinds.includes(kind))
  }

  /** Sets how often the chart defines the object. 0 drops it. */
  setCopies(object: Manifest, copies: number): void {
    this.#entries.find((entry) => entry.object === object).copies = copies
  }

  write(chart: string, folder: string): void {
    cpSync(chart, folder, { recursive: true, dereference: true })
    const edited = this.#entries.filter(({ original, object, copies }) => copies !== 1 || !isDeepStrictEqual(original, object))
    for (const template of new Set(edited.map((entry) => entry.template))) {
      const partial = join(dirname(template), `_${basename(template)}`)
      const entries = edited.filter((entry) => entry.template === template)
      renameSync(join(folder, 'templates', template), join(folder, 'templates', partial))
      writeFileSync(join(folder, 'templates', template), wrapper(partial, entries))
    }
    for (const [path, text] of Object.entries(this.files)) {
      mkdirSync(dirname(join(folder, path)), { recursive: true })
      writeFileSync(join(folder, path), text)
    }
  }
}
