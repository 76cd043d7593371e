/** Runs a check whose input has Flux or Argo CD applications, or that compares the input with a base revision in Git. */
import { existsSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { CodedError } from '../../../base/errors.js'
import { matchesGlob } from '../../../base/glob.js'
import { defaultKubernetesVersion } from '../../../base/kubernetes-version.js'
import { outOfScope, unmeasured } from '../../../base/obligations.js'
import type { FileFilter } from '../../../cluster/threads/handle/drivers/manifests.js'
import type { CheckInput } from '../check.js'
import { allEnded, checkChange, ignoreInput } from '../gitops/change.js'
import { type CheckedApplication, combine } from '../gitops/combine.js'
import { type Application, newApplication } from '../gitops/drivers/application.js'
import { checkApplications, statusOf } from '../gitops/drivers/check-applications.js'
import { Discovery, type DiscoverySettings, plainRoot } from '../gitops/drivers/discovery.js'
import { type Entry, entriesIn, localPathOf, repositoryRootOf } from '../gitops/drivers/entries.js'
import { exportRevision, gitRootOf, remotesOf } from '../gitops/drivers/git.js'
import { Locations } from '../gitops/drivers/locations.js'
import { type PlainChange, plainChange } from '../gitops/drivers/plain-change.js'
import { isWithin } from '../gitops/drivers/repository.js'
import { discover } from '../gitops/drivers/roots.js'
import { Tools } from '../gitops/drivers/tools.js'
import { deliveredBy, isDeployer } from '../input/gitops.js'
import { listLines, type Skipped } from '../input/remarks.js'
import type { Manifest, ManifestResult } from '../types.js'
import type { ManifestFilter } from './manifest-filter.js'
import { type Caller, readInput } from './manifest-input.js'
import type { CheckManifestsOptions } from './options.js'
import type { Runner } from './runner.js'

export interface RepositoryCheck {
  readonly parts: readonly unknown[]
  readonly options: CheckManifestsOptions
  readonly caller: Caller
  readonly runner: Runner
  /** The filter that was used to find `entries`. It has recorded the paths that it excluded. */
  readonly filter: ManifestFilter
  /** The kustomizations, charts and files under the given paths. Set only if one of them has applications. */
  readonly entries?: readonly Entry[] | undefined
  /** The input, if there are no `entries` and it has already been read. */
  readonly input?: CheckInput | undefined
}

export async function checkRepository(check: RepositoryCheck): Promise<ManifestResult> {
  const { kubernetesVersion = defaultKubernetesVersion } = check.options
  const tools = new Tools({ ...check.options, kubernetesVersion, secrets: check.runner.secrets })
  try {
    return await new RepositoryRun(check, tools).result()
  } finally {
    tools.workspace.close()
  }
}

class RepositoryRun {
  readonly #check: RepositoryCheck
  readonly #tools: Tools
  readonly #paths: readonly string[]
  readonly #root: string
  readonly #filter: ManifestFilter
  readonly #locations: Locations

  constructor(check: RepositoryCheck, tools: Tools) {
    const { parts, options, entries = [], input } = check
    this.#check = check
    this.#tools = tools
    this.#paths = parts.flatMap((part) => localPathOf(part) ?? []).filter((path) => path !== '-')
    const deployers = [...entries.flatMap((entry) => entry.deployers), ...(input ? deliveredBy(input).map(({ object }) => object) : [])]
    this.#root = repositoryRootOf([...this.#paths, ...(options.chart ? [options.chart] : [])], deployers.filter(isDeployer))
    this.#filter = check.filter
    this.#locations = new Locations(this.#root, tools.workspace)
  }

  async result(): Promise<ManifestResult> {
    const { options, entries, runner } = this.#check
    const [remotes] = await Promise.all([gitRootOf(this.#root) ? remotesOf(this.#root, options.signal) : [], this.#exportBase()])
    const settings: DiscoverySettings = {
      root: this.#root,
      remotes,
      tools: this.#tools,
      excludes: (one) => this.#excludes(one),
      excludesObject: (...both) => this.#excludesObject(...both),
    }
    const applications = entries ? await this.#checkEntries(entries, settings) : await this.#checkInput(settings)
    const { assumed = [], skipped = [], unread = [] } = (entries && this.#filter.remarks()) ?? {}
    const linesOf = (items: readonly Skipped[]): string[] =>
      listLines(items.map(([title, path]) => [title, this.#locations.own({ file: path })?.file ?? path]))
    const obligations = [...linesOf(unread).map((line) => unmeasured(line)), ...runner.namedSteps(), ...linesOf(skipped).map(outOfScope)]
    return combine({
      applications,
      accepted: runner.accepted,
      assumed,
      obligations,
      base: options.base,
    })
  }

  async #exportBase(): Promise<void> {
    const { options, caller, parts } = this.#check
    if (options.base === undefined) return
    const name = caller.nameOf('base')
    const refuse = (problem: string): never => {
      throw new CodedError('InvalidOption', `Cannot use ${name}: ${problem}`, { details: { option: 'base' } })
    }
    if (parts.length > this.#paths.length) refuse('it needs paths, and cannot compare standard input, text or objects')
    for (const option of ['upgradeTo', 'upgradeValues', 'upgradeSet'] as const)
      if (options[option] !== undefined)
        refuse(`the upgrade is from that revision to your files, so ${caller.nameOf(option)} does not apply`)
    const root = gitRootOf(this.#root) ?? refuse(`"${this.#root}" is not in a Git repository`)
    const folder = this.#tools.workspace.pathOf('base')
    await exportRevision(root, options.base, folder, name, options.signal)
    this.#locations.base = { folder, root }
  }

  #inBase(path: string): string {
    const { base } = this.#locations
    return base && isWithin(base.root, path) ? join(base.folder, relative(base.root, path)) : path
  }

  /** Whether an `exclude` pattern matches the application's name, the file that declares it, or a folder that it deploys. */
  #excludes(application: Application): boolean {
    const { exclude = [] } = this.#check.options
    if (exclude.length === 0) return false
    const { name, root, declaration, folders } = application
    const names = [name, `${root}:${name}`, declaration?.object.metadata.name ?? name]
    if (this.#filter.matchesName((pattern) => names.some((one) => matchesGlob(pattern, one)))) return true
    const files = [...folders, this.#locations.of(application)?.file ?? []].flat().map((path) => resolve(this.#locations.inCurrent(path)))
    return files.some((file) => this.#excludesBelow(this.#root, file))
  }

  /**
   * Whether an `exclude` pattern matches the file of an object within an application's folder. The file still takes part in the build, and
   * its objects are dropped afterwards.
   */
  #excludesObject({ folders }: Application, manifest: Manifest): boolean {
    if (!this.#check.options.exclude?.length) return false
    const file = this.#locations.own(manifest.locate([]))?.file
    return file !== undefined && folders.some((folder) => this.#excludesBelow(this.#locations.inCurrent(folder), resolve(file)))
  }

  /** Whether a pattern matches the path, or a folder between it and `top`. */
  #excludesBelow(top: string, path: string): boolean {
    return path !== top && isWithin(top, path) && (this.#filter.excludes(path) || this.#excludesBelow(top, dirname(path)))
  }

  async #checkEntries(entries: readonly Entry[], settings: DiscoverySettings): Promise<CheckedApplication[]> {
    const { parts, options, caller } = this.#check
    options.onProgress?.('Following the applications')
    const shared = { ...settings, namespace: options.namespace ?? 'default', read: caller.read }
    const discoverBase = async (): Promise<Discovery> => {
      const excludes = (path: string): boolean => this.#filter.excludes(this.#locations.inCurrent(path))
      const filter: FileFilter = { hint: '', excludes, skip() {}, use() {}, hasSkippedIn: () => true }
      const paths = this.#paths.map((path) => this.#inBase(path)).filter(existsSync)
      const root = this.#inBase(this.#root)
      if (!existsSync(root)) return new Discovery(settings)
      return discover({ ...shared, root, parts: paths, entries: await entriesIn(paths, excludes), filter })
    }
    const [current, previous] = await allEnded(
      discover({ ...shared, parts, entries, filter: this.#filter }),
      this.#locations.base && discoverBase(),
    )
    return this.#checkAll(current, previous)
  }

  /** Checks the input as one application, together with any applications that it declares, as a chart or standard input can. */
  async #checkInput(settings: DiscoverySettings): Promise<CheckedApplication[]> {
    const { options, runner } = this.#check
    const namespace = options.namespace ?? 'default'
    const name = options.chart ?? (this.#paths.join(' ') || plainRoot)
    const change = await this.#changeOfInput()
    const followed = (load: () => Promise<CheckInput>) => async (): Promise<CheckInput> => ({ ...(await load()), deployers: 'followed' })
    const input = await followed(change.current)()
    const base = change.base && { previous: followed(change.base.previous), upgrade: change.base.upgrade && followed(change.base.upgrade) }
    const follow = async (from: CheckInput, root: string): Promise<Discovery> => {
      const discovery = new Discovery({ ...settings, root })
      const application = newApplication({ name: plainRoot, root: plainRoot, content: { manifests: deliveredBy(from), namespace } })
      discovery.applications.push(application)
      await discovery.followFrom(application)
      await discovery.followReleases()
      return discovery
    }
    const current = await follow(input, this.#root)
    const previous = current.applications.length > 1 ? await base?.previous().catch(ignoreInput) : undefined
    const declared = await this.#checkAll(current, previous && (await follow(previous, this.#inBase(this.#root))), true)
    if (options.applications) return declared
    // The comparison with the base does not cover what was not read.
    const [unread] = listLines(input.remarks?.unread ?? [])
    if (change.isUnchanged && unread) return [{ name, status: 'inconclusive', reason: unread }, ...declared]
    if (change.isUnchanged) return [{ name, status: 'unchanged' }, ...declared]
    const result = await checkChange({ current: async () => input, base }, runner.checkIn(namespace, true))
    const inCurrent = <T extends ManifestResult['findings'][number]>(one: T): T => ({
      ...one,
      location: this.#locations.own(one.location) ?? one.location,
    })
    const status = unread && result.outcome === 'passed' ? ({ status: 'inconclusive', reason: unread } as const) : statusOf(result)
    return [{ name, ...status, result: { ...result, findings: result.findings.map(inCurrent) } }, ...declared]
  }

  async #changeOfInput(): Promise<PlainChange> {
    const { options, caller } = this.#check
    const { input } = this.#check
    const { base } = this.#locations
    if (input || !base) return { current: async () => input as CheckInput }
    const { chart, values, exclude } = options
    return plainChange({
      ...{ chart, values, exclude, paths: this.#paths, root: base.root, tools: this.#tools },
      inBase: (path) => this.#inBase(resolve(path)),
      // If plainChange() asks for the manifests without the chart, omit Helm's options, which readInput() would refuse.
      read: (paths, files) => readInput(paths, files.chart === undefined && chart !== undefined ? files : { ...options, ...files }, caller),
    })
  }

  #checkAll(current: Discovery, previous: Discovery | undefined, skipsPlain = false): Promise<CheckedApplication[]> {
    const { options, caller, runner } = this.#check
    const checkIn = runner.checkIn.bind(runner)
    const { kubernetesVersion = defaultKubernetesVersion, onProgress, steps, applications: selected } = options
    const tools = this.#tools
    const locations = this.#locations
    return checkApplications({
      ...caller,
      current,
      previous,
      skipsPlain,
      tools,
      locations,
      selected,
      accepted: runner.accepted,
      checkIn,
      onProgress,
      kubernetesVersion,
      steps,
    })
  }
}
