import { dirname, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { readTextFile } from '../../../../kubernetes/client/drivers/user-file.js'
import { type FieldPath, type Manifest, parseManifestText, type SourceLocation } from '../../../../kubernetes/client/manifest-text.js'
import { KustomizationEdits, valueAt } from './kustomize-edits.js'
import { fieldsIn, kustomizationIn, orNone } from './kustomize-tree.js'

/** kustomize has validated it. Any field can be null. */
interface Kustomization {
  readonly resources?: readonly string[]
  readonly bases?: readonly string[]
  readonly components?: readonly string[]
  readonly patches?: readonly { readonly path?: string }[]
  readonly patchesStrategicMerge?: readonly string[]
  readonly namePrefix?: string
  readonly nameSuffix?: string
  readonly namespace?: string
}

interface Source {
  readonly manifest: Manifest
  /** The names that it has had, latest first. */
  readonly names: readonly string[]
  readonly namespace: string | undefined
  /** Latest first. */
  readonly patches: readonly Manifest[]
  /** The kustomizations that it has passed through, latest first. */
  readonly edits: readonly KustomizationEdits[]
  readonly isGenerated: boolean
}

const depthMax = 32
const fileOptions = { regularOnly: true }

/**
 * A field that no source file has with the built value keeps its line in the output, and gets the likeliest `sourceFile` and `sourceLine`.
 * The first locate() reads the sources.
 */
export function locatedInSources(file: string, built: readonly Manifest[]): Manifest[] {
  let sources: readonly Source[] | undefined
  return built.map(({ object, locate }) => ({
    object,
    locate(field) {
      sources ??= sourcesOf(file, [], 0)
      const named = sources.filter((one) => one.manifest.object.kind === object.kind && hasName(one, object.metadata.name))
      const [source, other] = named.filter(({ namespace }) => !object.metadata.namespace || namespace === object.metadata.namespace)
      const inOutput: SourceLocation = { ...locate(field), renderedBy: 'kustomize' }
      if (!source || other) return inOutput
      const writer = source.isGenerated ? undefined : writerOf(source, field, valueAt(object, field))
      if (writer) return writer.locate(field)
      const { file: sourceFile, line: sourceLine = 1 } = likeliestWriterOf(source, object, field)
      return { ...inOutput, ...(sourceFile !== inOutput.file && { sourceFile }), sourceLine }
    },
  }))
}

/** kustomize appends a hash of ten characters to a generated name. */
const hasName = ({ names: [own], isGenerated }: Source, name: string = ''): boolean =>
  own === name || (isGenerated && own === name.replace(/-[a-z0-9]{10}$/, ''))

/** Without an entry for the field, kustomize has only adjusted it, as it does for a reference to a renamed object. */
function likeliestWriterOf({ manifest, names, patches, edits }: Source, built: KubeObject, field: FieldPath): SourceLocation {
  const edit = field.length > 0 && edits.map((one) => one.editOf({ kind: built.kind, names }, built, field)).find(Boolean)
  return edit || (patches.find(({ object }) => field.length > 0 && valueAt(object, field) !== undefined) ?? manifest).locate(field)
}

function writerOf({ manifest, patches }: Source, field: FieldPath, built: unknown): Manifest | undefined {
  if (field.length === 0 || built === undefined) return manifest
  const candidates = [...patches, manifest]
  return (
    candidates.find(({ object }) => isDeepStrictEqual(built, valueAt(object, field))) ??
    candidates.find(({ object }) => contains(built, valueAt(object, field)))
  )
}

/** kustomize adds to objects, such as labels to a selector. */
const contains = (built: unknown, written: unknown): boolean =>
  typeof written === 'object' && written !== null
    ? Object.entries(written).every(([key, value]) => contains(Object(built)[key], value))
    : built === written

/** A component also changes the objects that it `inherited`. */
function sourcesOf(file: string, inherited: readonly Source[], depth: number): readonly Source[] {
  if (depth > depthMax) return inherited
  const { resources, bases, components, patches, patchesStrategicMerge, namePrefix, nameSuffix, namespace } = fieldsIn(
    file,
  ) as Kustomization
  const beside = (entry: string): string => join(dirname(file), entry)
  let sources = inherited
  for (const entry of [resources, bases, components].flatMap((entries) => entries ?? []).map(String)) {
    const nested = kustomizationIn(beside(entry))
    if (nested && components?.includes(entry)) sources = sourcesOf(nested, sources, depth + 1)
    else sources = sources.concat(nested ? sourcesOf(nested, [], depth + 1) : manifestsIn(beside(entry)).map(sourceOf))
  }
  const patchFiles = [...(patchesStrategicMerge ?? []), ...(patches ?? []).map((patch) => patch?.path)]
  const own = patchFiles.flatMap((entry) => (entry ? manifestsIn(beside(entry)) : [])).reverse()
  const edits = new KustomizationEdits(file)
  const generated = edits.generated().map((manifest) => ({ ...sourceOf(manifest), isGenerated: true }))
  return [...sources, ...generated].map((source) => {
    const name = edits.newNameOf({ kind: source.manifest.object.kind, names: source.names }) ?? source.names[0]
    return {
      ...source,
      names: [`${namePrefix ?? ''}${name}${nameSuffix ?? ''}`, ...source.names],
      namespace: namespace || source.namespace,
      patches: [...own.filter((patch) => isPatchOf(source, patch)), ...source.patches],
      edits: [edits, ...source.edits],
    }
  })
}

function sourceOf(manifest: Manifest): Source {
  const { name = '', namespace } = manifest.object.metadata
  return { manifest, names: [name], namespace, patches: [], edits: [], isGenerated: false }
}

function isPatchOf({ manifest: { object }, names, namespace }: Source, { object: { kind, metadata } }: Manifest): boolean {
  return (
    kind === object.kind &&
    names.includes(metadata.name ?? '') &&
    [undefined, namespace, object.metadata.namespace].includes(metadata.namespace)
  )
}

const manifestsIn = (file: string): Manifest[] => orNone(() => parseManifestText(readTextFile(file, fileOptions), file, { isSaved: true }))
