/**
 * Finds the entry of a kustomization that sets a field or generates an object, so that a report can name its file and line. The entries are
 * not validated here, because kustomize has already built them.
 */
import { dirname, join } from 'node:path'
import { parseLocatedDocuments } from '../../../../kubernetes/api/codec/yaml.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { readTextFile } from '../../../../kubernetes/client/drivers/user-file.js'
import type { FieldPath, Manifest, SourceLocation } from '../../../../kubernetes/client/manifest-text.js'
import { orNone } from './kustomize-tree.js'

/** Identifies an object that kustomizations may rename while they build it. */
export interface Subject {
  readonly kind: string
  /** Every name that it has had. */
  readonly names: readonly string[]
}

interface Entry {
  readonly name?: string
  readonly newName?: string
  readonly behavior?: string
  readonly path?: string
  readonly patch?: string
  readonly target?: { readonly kind?: string; readonly name?: string }
}

/** An operation of a JSON patch, or a whole strategic merge patch. */
interface Change {
  readonly value: unknown
  readonly pointer: readonly string[] | undefined
  locate(field: FieldPath): SourceLocation
}

export const valueAt = (object: unknown, field: FieldPath): unknown => field.reduce((value, key) => Object(value)[key], object)

const documentsIn = (read: () => string): ReturnType<typeof parseLocatedDocuments> => orNone(() => parseLocatedDocuments(read()))

export class KustomizationEdits {
  readonly #file: string
  readonly #document: ReturnType<typeof parseLocatedDocuments>[number] | undefined
  #patches: { readonly target: Entry['target']; readonly changes: readonly Change[] }[] | undefined

  constructor(file: string) {
    this.#file = file
    this.#document = documentsIn(() => readTextFile(file, { regularOnly: true }))[0]
  }

  /** Returns placeholders for the ConfigMaps and Secrets that the kustomization generates. Their names lack kustomize's hash suffix. */
  generated(): Manifest[] {
    return Object.entries({ configMapGenerator: 'ConfigMap', secretGenerator: 'Secret' }).flatMap(([key, kind]) =>
      this.#entries(key).flatMap(({ name = '', behavior = 'create' }, at): Manifest[] => {
        const object = { apiVersion: 'v1', kind, metadata: { name } }
        return behavior === 'create' ? [{ object, locate: () => this.#locate([key, at]) }] : []
      }),
    )
  }

  /** The name that a JSON patch gives to the object. */
  newNameOf(subject: Subject): string | undefined {
    const name = this.#changesOf(subject).findLast(({ pointer }) => pointer?.join('/') === 'metadata/name')?.value
    return typeof name === 'string' ? name : undefined
  }

  /** Finds the entry that last set the field, by trying the transformers in the reverse of kustomize's order. */
  editOf(subject: Subject, built: KubeObject, field: FieldPath): SourceLocation | undefined {
    const path = field.join('.')
    const value = valueAt(built, field)
    const entry = (key: string, matches: (entry: Entry) => boolean): SourceLocation | undefined => {
      const at = this.#entries(key).findLastIndex(matches)
      return at < 0 ? undefined : this.#locate([key, at])
    }
    const image = field.at(-1) === 'image' ? String(value).replace(/@.*|:[^/@]*(@.*)?$/, '') : undefined
    return (
      entry('images', ({ name, newName }) => image !== undefined && (newName ?? name) === image) ??
      entry('replicas', ({ name = '' }) => path === 'spec.replicas' && subject.names.includes(name)) ??
      (path === 'metadata.namespace' && valueAt(this.#document?.value, ['namespace']) ? this.#locate(['namespace']) : undefined) ??
      this.#changesOf(subject)
        .findLast((change) => touches(change, field))
        ?.locate(field)
    )
  }

  #locate(field: FieldPath): SourceLocation {
    return { file: this.#file, line: this.#document?.lineOf(field) ?? 1 }
  }

  #entries(key: string): Entry[] {
    const entries = valueAt(this.#document?.value, [key])
    return Array.isArray(entries) ? entries.map((entry) => Object(entry)) : []
  }

  #changesOf(subject: Subject): Change[] {
    this.#patches ??= ['patches', 'patchesJson6902'].flatMap((key) =>
      this.#entries(key).map((entry, at) => ({ target: entry.target, changes: this.#changesIn(entry, [key, at, 'patch']) })),
    )
    const ownTarget = ({ value }: Change): Entry['target'] => ({ kind: Object(value).kind, name: Object(value).metadata?.name })
    return this.#patches.flatMap(({ target, changes }) => changes.filter((change) => selects(target ?? ownTarget(change), subject)))
  }

  /** Parses one patch entry. For a patch that is written in the kustomization itself, `inline` is the field whose line is reported. */
  #changesIn({ path, patch = '' }: Entry, inline: FieldPath): Change[] {
    const file = path && join(dirname(this.#file), path)
    return documentsIn(() => (file ? readTextFile(file, { regularOnly: true }) : patch)).flatMap(({ value, lineOf }): Change[] => {
      const locate = (field: FieldPath): SourceLocation => (file ? { file, line: lineOf(field) } : this.#locate(inline))
      if (!Array.isArray(value)) return [{ value, pointer: undefined, locate }]
      return value.map((operation, at) => ({ value: operation?.value, pointer: keysOf(operation?.path), locate: () => locate([at]) }))
    })
  }
}

const keysOf = (pointer: unknown): string[] =>
  String(pointer)
    .split('/')
    .slice(1)
    .map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~'))

/** Whether a change sets the field. An operation of a JSON patch also counts for the parents and the children of its path. */
function touches({ value, pointer }: Change, field: FieldPath): boolean {
  if (!pointer) return valueAt(value, field) !== undefined
  return pointer.every((key, i) => i >= field.length || key === String(field[i]) || key === '-')
}

/** Whether a patch's target selects the object. Of a name's regular expression, only `.*` and `|` are understood. Selectors are ignored. */
function selects({ kind, name }: Entry['target'] = {}, subject: Subject): boolean {
  const fits = (pattern: string, own: string): boolean => {
    const [start = '', ...rest] = pattern.split('.*')
    return rest.length === 0 ? own === start : own.startsWith(start) && rest.every((piece) => own.includes(piece))
  }
  const matches = (pattern: string | undefined, own: readonly string[]): boolean =>
    !pattern ||
    `${pattern}`
      .replace(/[()^$]/g, '')
      .split('|')
      .some((one) => own.some((text) => fits(one, text)))
  return matches(kind, [subject.kind]) && matches(name, subject.names)
}
