import { dirname, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { readTextFile } from '../../../client/drivers/user-file.js'
import { type FieldPath, type Manifest, parseManifestText } from '../../../client/manifest-text.js'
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
}

const depthMax = 32
const fileOptions = { regularOnly: true }

/** A field that no source file has with the built value keeps its line in the output. The first locate() reads the sources. */
export function locatedInSources(file: string, built: readonly Manifest[]): Manifest[] {
  let sources: readonly Source[] | undefined
  return built.map(({ object, locate }) => ({
    object,
    locate(field) {
      sources ??= sourcesOf(file, [], 0)
      const named = sources.filter(({ manifest, names }) => manifest.object.kind === object.kind && names[0] === object.metadata.name)
      const [source, other] = named.filter(({ namespace }) => !object.metadata.namespace || namespace === object.metadata.namespace)
      const writer = source && !other ? writerOf(source, field, valueAt(object, field)) : undefined
      return writer?.locate(field) ?? { ...locate(field), renderedBy: 'kustomize' }
    },
  }))
}

function writerOf({ manifest, patches }: Source, field: FieldPath, built: unknown): Manifest | undefined {
  if (field.length === 0 || built === undefined) return manifest
  const candidates = [...patches, manifest]
  return (
    candidates.find(({ object }) => isDeepStrictEqual(built, valueAt(object, field))) ??
    candidates.find(({ object }) => contains(built, valueAt(object, field)))
  )
}

const valueAt = (object: unknown, field: FieldPath): unknown => field.reduce((value, key) => Object(value)[key], object)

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
  return sources.map((source) => ({
    manifest: source.manifest,
    names: [`${namePrefix ?? ''}${source.names[0]}${nameSuffix ?? ''}`, ...source.names],
    namespace: namespace || source.namespace,
    patches: [...own.filter((patch) => isPatchOf(source, patch)), ...source.patches],
  }))
}

function sourceOf(manifest: Manifest): Source {
  const { name = '', namespace } = manifest.object.metadata
  return { manifest, names: [name], namespace, patches: [] }
}

function isPatchOf({ manifest: { object }, names, namespace }: Source, { object: { kind, metadata } }: Manifest): boolean {
  return (
    kind === object.kind &&
    names.includes(metadata.name ?? '') &&
    [undefined, namespace, object.metadata.namespace].includes(metadata.namespace)
  )
}

const manifestsIn = (file: string): Manifest[] => orNone(() => parseManifestText(readTextFile(file, fileOptions), file, { isSaved: true }))
