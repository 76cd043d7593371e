/**
 * Keeps a check inside the repository of its input. The files may come from a stranger's pull request, Helm and kustomize follow symbolic
 * links, and errors quote what they read.
 */
import { existsSync, lstatSync, readdirSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { CodedError } from '../../../../base/errors.js'
import { stringsIn } from '../../../../base/records.js'
import { folderFields, type KustomizeTree, orNone, treeOf } from '../../../../cluster/threads/handle/drivers/kustomize-tree.js'
import { readTextFile } from '../../../../kubernetes/client/drivers/user-file.js'
import { gitRootOf } from './git.js'
import { isWithin, leadsInto, realPathOf } from './repository.js'

/** The root of the path's Git repository. A link from one repository to another does not change the repository. */
function ownGitRootOf(path: string): string | undefined {
  const root = gitRootOf(path)
  const outer = root && root !== dirname(root) ? ownGitRootOf(dirname(root)) : undefined
  if (!root || !outer) return root
  return realPathOf(root) === join(realPathOf(outer) ?? outer, relative(outer, root)) ? root : outer
}

/** An entry of a kustomization for which kustomize clones a repository of this machine. */
const localClone = /^(?:git::)?file:\/\/(.*)/i

/** The files that a path which the user named may lead to. */
export class Confinement {
  readonly #root: string
  readonly #isGit: boolean

  /** Without Git, the repository is the current folder. A path outside that is a repository by itself. */
  constructor(named: string) {
    const gitRoot = ownGitRootOf(named)
    const isInCurrentFolder = isWithin(resolve(), resolve(named)) && resolve() !== dirname(resolve())
    this.#isGit = gitRoot !== undefined
    this.#root = gitRoot ?? (isInCurrentFolder ? resolve() : resolve(named))
  }

  /** Whether a link leads out of the repository from a path inside it. A missing file is left for its reader to report. */
  isLeftBy(path: string): boolean {
    const isNamed = resolve(path) === this.#root
    return !isNamed && isWithin(this.#root, resolve(path)) && existsSync(path) && !leadsInto(this.#root, path)
  }

  /**
   * Returns the first file of a kustomization that is outside the repository. kustomize itself refuses a path out of the kustomization's
   * folder, except to another kustomization. Without Git, that can be a base in the parent folder, which has its own confinement.
   */
  outsiderOf({ file, uses, resources, kustomizations }: KustomizeTree, visited = new Set<string>()): string | undefined {
    const direct = [file, ...uses].find((path) => {
      if (isWithin(this.#root, resolve(path))) return this.isLeftBy(path)
      const isRead = resources.has(path) || kustomizations.has(path)
      return isRead && (this.#isGit || new Confinement(dirname(path)).isLeftBy(path))
    })
    if (direct) return direct
    for (const [path, fields] of kustomizations) {
      const [clone] = stringsIn(folderFields.map((field) => fields[field])).flatMap((entry) => localClone.exec(entry)?.[1] ?? [])
      if (clone) return clone
      // kustomize resolves `..` from the folder that a link leads to.
      const resolved = this.#withoutFolderLinks(path)
      if (resolved === path || visited.has(resolved)) continue
      const indirect = this.outsiderOf(treeOf(resolved), visited.add(resolved))
      if (indirect) return indirect
    }
    return undefined
  }

  #withoutFolderLinks(file: string): string {
    const realRoot = realPathOf(this.#root)
    const realFolder = realPathOf(dirname(file))
    if (!realRoot || !realFolder || !isWithin(realRoot, realFolder)) return file
    return join(this.#root, relative(realRoot, realFolder), basename(file))
  }
}

export function outsideRepository(path: string): CodedError {
  const advice = 'A check reads no other files. Copy it into the repository, or name its target on the command line'
  const shown = isWithin(resolve(), path) ? relative('', path) : path
  return new CodedError('FileUnusable', `Cannot read "${shown}": it leads outside the repository. ${advice}`, { details: { path } })
}

/** Throws 'FileUnusable' if a link leads from the path out of its repository. */
export function requireInRepository(path: string): void {
  if (new Confinement(path).isLeftBy(path)) throw outsideRepository(path)
}

/** Helm needs these folders, so .helmignore does not exempt them. */
const chartFolders = ['templates', 'charts', 'crds']

const linesOf = (file: string): string[] =>
  orNone(() => readTextFile(file, { regularOnly: true, allowsInvalid: true }).split('\n')).map((line) => line.trim())

/** The names in the chart's folder that Helm certainly ignores, such as a `.venv/` with links to the machine's Python. */
function ignoredIn(chart: string): string[] {
  const lines = linesOf(join(chart, '.helmignore'))
  const names = lines.flatMap((line) => /^\/?([\w.-]+)\/?$/.exec(line)?.[1] ?? [])
  return names.filter((name) => !chartFolders.includes(name) && lstatSync(join(chart, name), { throwIfNoEntry: false })?.isDirectory())
}

/** Throws 'FileUnusable' if the chart, or a file that Helm loads with it, leads out of the repository. */
export function requireChartInRepository(chart: string): void {
  const confinement = new Confinement(chart)
  const visited = new Set<string | undefined>()
  const require = (path: string): void => {
    if (confinement.isLeftBy(path)) throw outsideRepository(path)
  }
  const visit = (folder: string, ignored: readonly string[]): void => {
    // Helm reports a cycle of links itself.
    if (visited.has(realPathOf(folder))) return
    visited.add(realPathOf(folder))
    for (const entry of orNone(() => readdirSync(folder, { withFileTypes: true }))) {
      if (entry.isFile() || (entry.isDirectory() && ignored.includes(entry.name))) continue
      require(join(folder, entry.name))
      visit(join(folder, entry.name), [])
    }
  }
  require(chart)
  require(join(chart, '.helmignore'))
  const ignored = ignoredIn(chart)
  visit(chart, ['.git', ...ignored])
  if (!ignored.includes('.git')) refuseGitCredentials(chart)
}

/** A chart at the root of its repository has `.git` among its files, where a CI system can leave its token. */
function refuseGitCredentials(chart: string): void {
  if (!linesOf(join(chart, '.git', 'config')).some((line) => /^extraheader\b|\bhttps?:\/\/[^\s/]+@/i.test(line))) return
  const problem = 'its templates could read the credentials in .git/config. Add the line ".git/" to its .helmignore'
  throw new CodedError('FileUnusable', `Cannot check the chart "${chart}": ${problem}`, { details: { path: chart } })
}
