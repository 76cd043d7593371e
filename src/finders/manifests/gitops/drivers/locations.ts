/** Turns a place in the workspace, the cache or the base revision into a place in the user's own files. */
import { isAbsolute, join, relative } from 'node:path'
import { isRecord } from '../../../../base/records.js'
import { valueAt } from '../../objects.js'
import type { FieldPath, SourceLocation } from '../../types.js'
import type { Application } from './application.js'
import { isWithin } from './repository.js'
import type { Workspace } from './workspace.js'

export class Locations {
  readonly #root: string
  readonly #workspace: Workspace
  /** The folder that holds the exported base revision, and the root of the user's repository that it corresponds to. */
  base: { readonly folder: string; readonly root: string } | undefined

  constructor(root: string, workspace: Workspace) {
    this.#root = root
    this.#workspace = workspace
  }

  /** The user's own path for a path of the base revision. */
  inCurrent(path: string): string {
    return this.base && isWithin(this.base.folder, path) ? join(this.base.root, relative(this.base.folder, path)) : path
  }

  /**
   * Maps a location to the user's own files. Returns undefined for a file that is not the user's, such as a downloaded chart's template.
   */
  own(location: SourceLocation): SourceLocation | undefined {
    const { sourceFile, sourceLine, ...rest } = location
    if (sourceFile === undefined) return this.#ownFile(location)
    return this.#ownFile({ file: sourceFile, ...(sourceLine !== undefined && { line: sourceLine }) }) ?? this.#ownFile(rest)
  }

  #ownFile(location: SourceLocation): SourceLocation | undefined {
    const source = this.#workspace.sourceOf(location.file)
    if (source && source.origin === undefined) return undefined
    const file = this.inCurrent(source?.origin ?? location.file)
    if (!isAbsolute(file)) return location.renderedBy === 'helm' ? undefined : location
    if (!isWithin(this.base?.root ?? this.#root, file) && (source || isWithin(this.#workspace.pathOf(''), file))) return undefined
    const shown = isWithin(process.cwd(), file) ? relative('', file) : file
    return source?.isRewritten ? { file: shown } : { ...location, file: shown }
  }

  /** Where an application is declared. */
  of(application: Application | undefined, field: FieldPath = []): SourceLocation | undefined {
    if (!application?.declaration) return application?.folders[0] === undefined ? undefined : this.own({ file: application.folders[0] })
    return this.own(application.declaration.locate(field)) ?? this.of(application.parent)
  }

  /**
   * Locates a finding in the user's files. A finding in a downloaded chart points at the application's values, or at a single value if
   * exactly one has the same name as the finding's field.
   */
  ofFinding(location: SourceLocation, field: string, application: Application): SourceLocation {
    const { object } = application.declaration ?? {}
    const values = [
      ['spec', 'values'],
      ['spec', 'source', 'helm', 'valuesObject'],
    ].find((path) => valueAt(object, ...path)) ?? ['spec']
    const [key, other] = pathsTo(valueAt(object, ...values), /\w+(?=(\[\d+\])?$)/.exec(field)?.[0])
    return this.own(location) ?? this.of(application, key && !other ? [...values, ...key] : values) ?? location
  }
}

/** The paths of the keys with this name, at any depth. */
const pathsTo = (value: unknown, name: string | undefined): string[][] =>
  Object.entries(isRecord(value) ? value : {}).flatMap(([key, one]) =>
    key === name ? [[key]] : pathsTo(one, name).map((path) => [key, ...path]),
  )
