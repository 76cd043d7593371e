/**
 * Decides which kustomizations of a folder to build. Siblings, such as two applications, are all built. Variants, such as the dev and prod
 * overlays of one base, build the same objects in different ways, so the user must name one.
 */
import { dirname, join, relative, resolve, sep } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { isRecord } from '../../../../base/records.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { invalidManifest } from '../../../../kubernetes/client/manifest-objects.js'
import type { Manifest } from '../../../../kubernetes/client/manifest-text.js'
import type { FileFilter } from './file-filter.js'
import { withoutKsops } from './kustomize-ksops.js'
import { locatedInSources } from './kustomize-sources.js'
import { hasCharts, type KustomizeTree, treeOf } from './kustomize-tree.js'
import { unusedIn } from './manifest-folder.js'

/** Builds `folder`, which has the tree's kustomization or a copy of it. */
type Build = (tree: KustomizeTree, folder: string, hasExclusions?: boolean) => Promise<Manifest[]>

interface Built extends KustomizeTree {
  readonly manifests: Manifest[]
}

/**
 * Builds the kustomizations `files` that were found in `path`. Returns the objects by absolute file path: a built kustomization has all of
 * its objects, and each file that it uses has none, so that the caller does not read that file again.
 *
 * With a filter, a base is built only as part of the kustomizations that use it. Without a filter, a base and its overlay are an error, and
 * the user must name one of them. Throws 'InvalidManifest'.
 */
export async function readKustomizations(
  path: string,
  files: readonly string[],
  build: Build,
  filter: FileFilter | undefined,
): Promise<Map<string, Manifest[]>> {
  const trees = files.map(treeOf)
  const isNamed = ({ file }: KustomizeTree): boolean => [file, dirname(file)].some((one) => relative(path, one) === '')
  const isUsed = ({ file }: KustomizeTree): boolean => trees.some(({ uses }) => uses.has(resolve(file)))
  if (!filter)
    rejectVariants(
      path,
      trees.filter((tree) => !tree.isComponent),
      sharesBase,
    )
  // If some components are in use, the others are options that are switched off.
  const skipsComponents = filter !== undefined || trees.some((one) => one.isComponent && isUsed(one))
  const built: Built[] = []
  for (const tree of trees) {
    // A kustomization that another uses is not built by itself, unless it is in a cycle, which kustomize should report.
    if (isUsed(tree) && !tree.uses.has(resolve(tree.file))) continue
    if (tree.isComponent && skipsComponents && !isNamed(tree)) filter?.skip(dirname(tree.file), 'unused')
    else if (filter && hasCharts(tree)) filter.skip(dirname(tree.file), 'inflated')
    else built.push({ ...tree, manifests: await readTree(tree, build, filter) })
  }
  rejectVariants(path, built, buildsVariants)
  const used = trees.flatMap(({ file, uses }) => [resolve(file), ...uses])
  if (filter)
    for (const { file } of built)
      for (const other of await unusedIn(dirname(file), used)) if (!filter.excludes(other)) filter.skip(other, 'unused')
  const byFile = new Map(built.map(({ file, manifests }) => [resolve(file), manifests]))
  return new Map(used.map((file) => [file, byFile.get(file) ?? []]))
}

async function readTree(tree: KustomizeTree, build: Build, filter: FileFilter | undefined): Promise<Manifest[]> {
  const { file } = tree
  const folder = dirname(file)
  if (!filter) return locatedInSources(file, await build(tree, folder))
  // Only resources inside the kustomization's folder can be excluded. An overlay would be empty without its base, which lies outside.
  const excluded = [...tree.resources].filter((resource) => {
    const names = relative(folder, resource).split(sep)
    return names[0] !== '..' && names.some((_, i) => filter.excludes(join(folder, ...names.slice(0, i + 1))))
  })
  const manifests = locatedInSources(file, await withoutKsops(tree, filter, (copy) => build(tree, copy, excluded.length > 0)))
  return excluded.length === 0 ? manifests : manifests.filter((one) => !excluded.includes(resolve(one.locate([]).file)))
}

function rejectVariants<T extends KustomizeTree>(path: string, trees: readonly T[], areVariants: (a: T, b: T) => boolean): void {
  const folders = trees.filter((a) => trees.some((b) => a !== b && areVariants(a, b))).map(({ file }) => dirname(file))
  if (folders.length > 0)
    throw invalidManifest(
      `"${path}"`,
      `it contains kustomizations that build variants of the same objects. Name one of: ${folders.join(', ')}`,
    )
}

const overlap = (a: ReadonlySet<string>, b: ReadonlySet<string>): boolean => [...a].some((one) => b.has(one))

const sharesBase = (a: KustomizeTree, b: KustomizeTree): boolean =>
  a.resources.has(resolve(b.file)) || b.resources.has(resolve(a.file)) || overlap(a.resources, b.resources)

/** Whether two kustomizations that share files build the same object with different content. */
function buildsVariants(a: Built, b: Built): boolean {
  if (!overlap(a.uses, b.uses)) return false
  const base = new Set([...a.resources].filter((file) => b.resources.has(file)))
  const ofA = new Map(a.manifests.flatMap((one) => variantKeys(one, base).map((key) => [key, one.object] as const)))
  return b.manifests.some((one) => variantKeys(one, base).some((key) => ofA.has(key) && !isDeepStrictEqual(ofA.get(key), one.object)))
}

/**
 * Returns the keys by which an object is matched with those of another kustomization. `base` has the resource files that both use.
 *
 * - An object that runs pods is matched by name. If it is from `base`, also by its source line, so a renamed workload still matches.
 * - Any other object from `base` is matched by name, so siblings may each rename a shared ConfigMap.
 * - A Namespace, which siblings may label differently, and the remaining objects are never matched.
 */
function variantKeys({ object, locate }: Manifest, base: ReadonlySet<string>): string[] {
  const name = `${object.kind} ${object.metadata.namespace}/${object.metadata.name}`
  const source = base.size > 0 ? locate([]) : undefined
  if (!source || !base.has(resolve(source.file))) return runsPods(object) ? [name] : []
  if (runsPods(object)) return [name, `${resolve(source.file)}:${source.line}`]
  return object.kind === 'Namespace' ? [] : [name]
}

const runsPods = ({ kind, spec }: KubeObject): boolean =>
  ['Pod', 'CronJob'].includes(kind) || (isRecord(spec) && isRecord(spec['template']) && 'spec' in spec['template'])
