/** Looks for Flux and Argo CD objects in the paths of a check, without building anything. */
import { existsSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { hasCharts, orNone, remoteEntriesOf, treeOf } from '../../../../cluster/threads/handle/drivers/kustomize-tree.js'
import { isKustomization, manifestFilesIn } from '../../../../cluster/threads/handle/drivers/manifest-folder.js'
import { manifestMiBMax, pathOf, type SkipReason } from '../../../../cluster/threads/handle/drivers/manifests.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { readTextFile } from '../../../../kubernetes/client/drivers/user-file.js'
import { parseManifestText } from '../../../../kubernetes/client/manifest-text.js'
import { isDeployer } from '../../input/gitops.js'
import { listAt, textAt } from '../fields.js'
import { Confinement, requireInRepository } from './confinement.js'
import { gitRootOf } from './git.js'
import { isWithin, Repository } from './repository.js'

/** One thing to read in the given paths: a kustomization, a chart, or a file that belongs to neither. Paths are absolute. */
export interface Entry {
  readonly file: string
  readonly isKustomization: boolean
  readonly isChart?: boolean
  /** The entry's file, and those that it includes. */
  readonly files: readonly string[]
  /** The Flux and Argo CD objects in those files, as they are written. */
  readonly deployers: readonly KubeObject[]
  /** Whether the entry is a file that seems to have Flux or Argo CD objects, but cannot be parsed. */
  readonly isMalformed?: boolean
  /** Whether Helm must render it: a kustomization with `helmCharts`, or a chart of Applications. */
  readonly hasCharts: boolean
  /** The first of `files` that is outside the repository. */
  readonly outsider?: string | undefined
  /** The remote resources that kustomize would download. */
  readonly urls: readonly string[]
}

/** Whether the entry must be built as a root application (see roots.ts), because the reader of plain manifests cannot handle it. */
export const isRoot = (entry: Entry, offline: boolean): boolean =>
  entry.deployers.length > 0 || entry.isMalformed === true || entry.hasCharts || (offline && entry.urls.length > 0)

const deployerApi =
  /apiVersion["']?\s*:\s*["']?((helm|kustomize)\.(toolkit\.)?fluxcd\.io|fluxcd\.controlplane\.io|argoproj\.io|helm\.cattle\.io)\//

/** Returns the Flux and Argo CD objects in a file. Returns undefined if the file seems to have some, but cannot be parsed. */
function deployersIn(file: string): KubeObject[] | undefined {
  const [text = ''] = orNone(() => [readTextFile(file, { maxMiB: manifestMiBMax, regularOnly: true, allowsInvalid: true })])
  if (!deployerApi.test(text)) return []
  const [manifests] = orNone(() => [parseManifestText(text, file)])
  return manifests?.map(({ object }) => object).filter(isDeployer)
}

/**
 * Returns the local path for a part of the source that is a path or a file: URL. It returns undefined for an invalid URL, which the reader
 * of manifests reports later.
 */
export function localPathOf(part: unknown): string | undefined {
  const path = pathOf(part)
  return path?.startsWith('file:') ? orNone(() => [fileURLToPath(path)])[0] : path
}

/**
 * Lists the entries in the paths. It skips a path that cannot be read, which the reader of manifests reports later. Throws 'FileUnusable'
 * if one of the paths itself leads out of its repository.
 */
export async function entriesIn(paths: readonly string[], excludes: (path: string) => boolean): Promise<Entry[]> {
  const charts: string[] = []
  const skip = (path: string, reason: SkipReason): void => void (reason === 'chart' && charts.push(resolve(path)))
  const filter = { hint: '', excludes, skip, use() {}, hasSkippedIn: () => false }
  const confinements = new Map<string, Confinement>()
  for (const path of paths.filter((one) => existsSync(one) && !excludes(one))) {
    requireInRepository(path)
    const files = statSync(path).isDirectory() ? await manifestFilesIn(path, filter).catch(() => []) : [path]
    const confinement = new Confinement(path)
    for (const file of files) confinements.set(resolve(file), confinement)
  }
  const entries = [...confinements].map(([file, confinement]): Entry => {
    if (confinement.isLeftBy(file))
      return { file, isKustomization: false, files: [file], deployers: [], outsider: file, hasCharts: false, urls: [] }
    const tree = isKustomization(file) ? treeOf(file) : undefined
    const files = [file, ...(tree?.uses ?? [])]
    const root = gitRootOf(dirname(file))
    const parsed = files
      .filter((one) => /\.(ya?ml|json)$/.test(one) && (!root || isWithin(root, one)) && !confinement.isLeftBy(one))
      .map(deployersIn)
    // Ignore parse errors within a kustomization, because its patches need not be whole objects.
    const deployers = parsed.flatMap((one) => one ?? [])
    const isMalformed = !tree && parsed.includes(undefined)
    const urls = tree ? remoteEntriesOf(tree) : []
    return {
      file,
      isKustomization: tree !== undefined,
      files,
      deployers,
      isMalformed,
      outsider: tree && confinement.outsiderOf(tree),
      hasCharts: tree !== undefined && hasCharts(tree),
      urls,
    }
  })
  // Drop each entry that another entry includes, such as a base. It is read through the kustomizations that use it.
  const included = new Set(entries.flatMap(({ file, files }) => files.filter((one) => one !== file)))
  const ofCharts = charts.map((folder): Entry => {
    const file = join(folder, 'Chart.yaml')
    return { file, isKustomization: false, isChart: true, files: [file], deployers: [], hasCharts: declaresApplications(folder), urls: [] }
  })
  return [...entries.filter(({ file, files }) => !included.has(file) || files.lastIndexOf(file) > 0), ...ofCharts]
}

/** Whether it is an "app of apps": a chart whose templates are Applications or ApplicationSets of Argo CD. */
function declaresApplications(chart: string): boolean {
  const repository = new Repository(chart)
  return orNone(() => [...repository.walk(join(chart, 'templates'))])
    .flatMap(({ path }) => orNone(() => [repository.readText(path)]))
    .some((text) => /^apiVersion: argoproj\.io\//m.test(text) && /^kind: Application(Set)?\s*$/m.test(text))
}

/** The paths in its repository that a Flux or Argo CD object names. */
export const pathsOf = ({ spec }: KubeObject): string[] =>
  [spec, ...['sync', 'source'].map((field) => Object(spec)[field]), ...listAt(spec, 'sources')].flatMap((one) => textAt(one, 'path') ?? [])

/**
 * Guesses the folder that the paths in Flux and Argo CD objects are relative to. The candidates are the first of `paths` and its parents,
 * up to the root of the Git repository or, without Git, the current folder. It picks the candidate in which the most paths exist, so that
 * an example inside a larger repository works.
 */
export function repositoryRootOf(paths: readonly string[], deployers: readonly KubeObject[]): string {
  const folders = paths
    .filter(existsSync)
    .map((path) => resolve(path))
    .map((path) => (statSync(path).isDirectory() ? path : dirname(path)))
  const [first = resolve()] = folders
  const gitRoot = gitRootOf(first)
  const outermost = gitRoot ?? (isWithin(resolve(), first) ? resolve() : first)
  const candidates = [first]
  for (let folder = first; folder !== outermost;) candidates.push((folder = dirname(folder)))
  const wanted = deployers.flatMap(pathsOf).filter((path) => /\w/.test(path))
  const scores = candidates.map(
    (folder) => wanted.filter((path) => isWithin(folder, join(folder, path)) && existsSync(join(folder, path))).length,
  )
  const best = Math.max(...scores)
  if (best === 0) return gitRoot ?? (wanted.length === 0 && deployers.length === 0 ? outermost : first)
  return candidates[gitRoot ? scores.lastIndexOf(best) : scores.indexOf(best)] ?? outermost
}
