/**
 * Finds the applications in a check's paths. It first finds the roots, which are the kustomizations, charts and files that something
 * outside the repository applies. It then follows the Flux and Argo CD objects in each root.
 */

import { existsSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { grouped } from '../../../../base/lists.js'
import { unusedIn } from '../../../../cluster/threads/handle/drivers/manifest-folder.js'
import type { FileFilter, readPart } from '../../../../cluster/threads/handle/drivers/manifests.js'
import { ObjectCounter } from '../../../../kubernetes/client/object-counter.js'
import { checkObjectCount } from '../../check.js'
import { readOutput } from '../../helm/drivers/templates.js'
import { isFluxObject } from '../../input/gitops.js'
import type { Manifest } from '../../types.js'
import { cannotFollow, SyncFailure } from '../fields.js'
import { type Application, newApplication } from './application.js'
import { chartIn } from './charts.js'
import { Discovery, type DiscoverySettings, plainRoot } from './discovery.js'
import { type Entry, isRoot, localPathOf, pathsOf } from './entries.js'
import { gitRootOf } from './git.js'
import { kustomize } from './kustomize.js'
import { isWithin, Repository } from './repository.js'

export interface Input extends DiscoverySettings {
  /** The paths, texts and objects of the check, and the entries of those paths. */
  readonly parts: readonly unknown[]
  readonly entries: readonly Entry[]
  /** The namespace of the input's own objects that name none. */
  readonly namespace: string
  readonly read: typeof readPart
  readonly filter: FileFilter
}

export async function discover(input: Input): Promise<Discovery> {
  const { parts, entries, root, tools } = input
  const discovery = new Discovery(input)
  const candidates = entries.filter((entry) => isRoot(entry, tools.offline) || entry.outsider !== undefined)
  const isFolder = (part: unknown): boolean => statSync(localPathOf(part) ?? '', { throwIfNoEntry: false })?.isDirectory() === true
  const isCandidate = (part: unknown): boolean => candidates.some(({ file }) => file === resolve(localPathOf(part) ?? ''))
  const isNamed = (file: string): boolean => parts.some((part) => resolve(localPathOf(part) ?? '') === file)
  const plain = newApplication({ name: plainRoot, root: plainRoot })
  const named = await readParts(
    parts.filter((part) => !isFolder(part) && !isCandidate(part)),
    input,
    () => false,
  )
  plain.content = { manifests: named, namespace: input.namespace }
  discovery.applications.push(plain)
  await discovery.followFrom(plain)

  const taken = new Set<string>()
  const followed = (): Application[] => discovery.applications.filter(({ declaration }) => declaration)
  const isDeployed = (file: string): boolean => followed().some((one) => one.files.has(file) || (!one.content && isNamedBy(one, file)))
  // If one application declares others, the repository defines what it deploys, and its remaining files count as unused.
  const isManaged = (): boolean =>
    followed().some(({ parent }) => parent?.declaration?.object.kind.match(/^(Kustomization|Application|FluxInstance)$/))
  // Flux applies whole folders, so the other files in a folder with Flux objects belong to the same root.
  const siblingsOf = (group: readonly Entry[]): string[] =>
    group.some(({ isKustomization, deployers }) => !isKustomization && deployers.some(isFluxObject))
      ? entries.flatMap(({ file, isMalformed }) =>
          dirname(file) === dirname(group[0]?.file ?? '') && !isMalformed && !taken.has(file) && !isNamed(file) ? file : [],
        )
      : []
  const unused: string[] = []
  for (const { group, rank } of rankedGroups(candidates, root)) {
    const open = group.filter(({ file }) => !isDeployed(file))
    for (const { files } of group) for (const file of files) taken.add(file)
    if (open.length === 0) continue
    const isWanted = open.some(
      ({ file, isMalformed, isKustomization }) => isMalformed || isNamed(file) || (isKustomization && isNamed(dirname(file))),
    )
    if (rank >= ranks.named && isManaged() && !isWanted) unused.push(...open.map(({ file }) => file))
    else await addRoot(open, siblingsOf(open), input, discovery)
  }
  dropDeployedRoots(discovery)
  await discovery.followReleases()

  const isHidden = (path: string): boolean => {
    const file = resolve(path)
    return (
      taken.has(file) ||
      isDeployed(file) ||
      isDeployed(join(file, 'Chart.yaml')) ||
      discovery.applications.some(({ files }) => files.has(file))
    )
  }
  const rest = entries.filter(({ file }) => !isHidden(file) && !isNamed(file))
  // A folder that the user named is always checked if it has no Flux or Argo CD objects, even if no application deploys it.
  const contains = (part: unknown, { file }: Entry): boolean => isWithin(resolve(localPathOf(part) ?? ''), file)
  const folders = parts.filter((part) => isFolder(part) && !(isManaged() && candidates.some((one) => contains(part, one))))
  const isRead = (entry: Entry): boolean => folders.some((part) => contains(part, entry))
  unused.push(...rest.filter((entry) => !isRead(entry)).map(({ file }) => file))
  if (rest.some(isRead)) {
    const hidesFolder = (path: string): boolean =>
      isHidden(path) || entries.some((one) => one.isKustomization && dirname(one.file) === resolve(path) && isHidden(one.file))
    const load = async () => ({
      manifests: [...named, ...(await readParts(folders, input, hidesFolder))],
      namespace: input.namespace,
    })
    await discovery.fill(plain, load)
  }
  for (const file of unused) input.filter.skip(file, 'undeployed')
  const used = [...taken, ...discovery.applications.flatMap(({ files }) => [...files])]
  for (const { file } of candidates.filter((one) => one.isKustomization && !unused.includes(one.file)))
    for (const path of await unusedIn(dirname(file), used))
      if (!isDeployed(path) && !input.filter.excludes(path)) input.filter.skip(path, 'unused')
  return discovery
}

/** For an application that was not built: whether its build would probably have read the file. */
const isNamedBy = ({ folders }: Application, file: string): boolean => folders.some((folder) => isWithin(folder, file))

async function readParts(parts: readonly unknown[], { read, filter, tools }: Input, hides: (path: string) => boolean): Promise<Manifest[]> {
  const hiding: FileFilter = {
    hint: filter.hint,
    excludes: (path) => hides(path) || filter.excludes(path),
    skip: (path, reason) => (hides(path) ? undefined : filter.skip(path, reason)),
    use: (path) => filter.use(path),
    hasSkippedIn: () => true,
  }
  const options = { signal: tools.signal, filter: hiding, counter: new ObjectCounter(checkObjectCount) }
  const manifests: Manifest[][] = []
  for (const part of parts) manifests.push(await read(part, options))
  return manifests.flat()
}

/**
 * The order in which entries become roots:
 * - `bootstrap`: the entry deploys its own folder, as after `flux bootstrap`.
 * - `unnamed`: the entry deploys a folder, and no other entry deploys the entry.
 * - `named`: another entry deploys the entry.
 * - `leaf`: the entry deploys no folder.
 */
const ranks = { bootstrap: 0, unnamed: 1, named: 2, leaf: 3 } as const

/** A kustomization is a group by itself, and the other files are grouped by folder. */
function rankedGroups(candidates: readonly Entry[], root: string): { group: Entry[]; rank: number }[] {
  const foldersOf = (entry: Entry): string[] => entry.deployers.flatMap(pathsOf).map((path) => join(root, path))
  const names = (entry: Entry, { file }: Entry): boolean => foldersOf(entry).some((folder) => existsSync(folder) && isWithin(folder, file))
  const rankOf = (entry: Entry): number => {
    // Rank a chart late, because an Application may turn out to install it with other values.
    if (entry.isChart) return ranks.named
    if (!entry.deployers.some((one) => pathsOf(one).length > 0 || one.kind === 'ApplicationSet')) return ranks.leaf
    if (names(entry, entry)) return ranks.bootstrap
    return candidates.some((other) => names(other, entry)) ? ranks.named : ranks.unnamed
  }
  const groups = grouped(candidates, ({ file, isKustomization, isMalformed }) => (isKustomization || isMalformed ? file : dirname(file)))
  return [...groups.values()].map((group) => ({ group, rank: Math.min(...group.map(rankOf)) })).sort((a, b) => a.rank - b.rank)
}

/** Adds a group of entries as one root application, and follows it. The root includes those `siblings` that are manifests. */
async function addRoot(group: readonly Entry[], siblings: readonly string[], input: Input, discovery: Discovery): Promise<void> {
  const first = group[0] as Entry
  const folder = dirname(first.file)
  // Without Git, the repository's root is only a guess. Widen it to cover all the entry's files, such as a base in a sibling folder.
  let root = input.root
  while (!isWithin(root, folder) || (!gitRootOf(root) && !first.files.every((file) => isWithin(root, file)))) root = dirname(root)
  const path = new Repository(root).nameOf(basename(folder) === 'flux-system' && folder !== root ? dirname(folder) : folder)
  const name = discovery.applications.some((one) => one.name === path) ? new Repository(root).nameOf(first.file) : path
  const application = newApplication({ name, root: name, folders: [folder] })
  const repository = new Repository(root, application.files)
  const load = async () => {
    const outsider = group.find((entry) => entry.outsider)?.outsider
    if (outsider) throw cannotFollow(`"${repository.nameOf(outsider)}" is outside the repository`)
    if (first.isKustomization)
      return { manifests: await kustomize({ repository, folder, assumed: application.assumed }, input.tools), namespace: input.namespace }
    if (first.isChart) {
      const release = input.tools.release(await chartIn(repository, folder, input.tools).load(), 'release-name', 'argocd')
      // Whatever installs this chart may give it other values.
      const output = await input.tools.template(release).catch((error: unknown) => {
        throw error instanceof SyncFailure ? cannotFollow(error.message) : error
      })
      return { manifests: await readOutput(release.chart, output), namespace: 'argocd' }
    }
    const files = group.map(({ file }) => file)
    for (const file of [...files, ...siblings]) application.files.add(repository.require(file))
    const beside = siblings.length > 0 ? await readParts([folder], input, (one) => one !== folder && !siblings.includes(one)) : []
    return { manifests: [...(await readParts(files, input, () => false)), ...beside], namespace: input.namespace }
  }
  discovery.applications.push(application)
  await discovery.fill(application, load)
  if (application.content) application.content = discovery.withoutExcluded(application, application.content)
  await discovery.followFrom(application)
}

/** Removes a root, with all that it declares, if an application of a later root has turned out to deploy its files. */
function dropDeployedRoots(discovery: Discovery): void {
  for (const root of discovery.applications.filter(({ declaration, files }) => !declaration && files.size > 0)) {
    const deployers = discovery.applications.filter((one) => one.declaration && [...root.files].every((file) => one.files.has(file)))
    if (deployers.some((one) => one.root !== root.root))
      discovery.applications = discovery.applications.filter((one) => one.root !== root.root)
    // After `flux bootstrap`, the root's own Kustomization deploys the same objects, so remove only the root itself.
    else if (deployers.length > 0) discovery.applications = discovery.applications.filter((one) => one !== root)
  }
}
