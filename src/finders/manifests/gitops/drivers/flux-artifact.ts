/** The files of a repository that source-controller passes on to the other controllers (upstream: fluxcd/pkg/sourceignore). */
import { basename, dirname, join } from 'node:path'
import ignore, { type Ignore } from 'ignore'
import { SyncFailure, textAt, textsAt } from '../fields.js'
import type { Follower } from './application.js'
import { isWithin, Repository, realPathOf } from './repository.js'

/** These apply only if the repository has no pattern of its own. */
const defaults = `*.jpg *.jpeg *.gif *.png *.wmv *.flv *.tar.gz *.zip .github/ .circleci/ .travis.yml .gitlab-ci.yml appveyor.yml .drone.yml
  cloudbuild.yaml codeship-services.yml codeship-steps.yml .goreleaser.yml .sops.yaml .flux.yaml`.replace(/\s+/g, '\n')

/** Without Git, the root can be a whole home directory. */
const foldersMax = 5_000

interface Pattern {
  readonly folder: string
  readonly includes: boolean
  readonly matcher: Ignore
}

const patternsIn = (folder: string, text = ''): Pattern[] =>
  text
    .split(/\r?\n/)
    .filter((line) => line.trim() !== '' && !line.startsWith('#'))
    .map((line) => ({ folder, includes: line.startsWith('!'), matcher: ignore({ ignorecase: false }).add(line.replace(/^!/, '')) }))

function writtenPatterns(repository: Repository): Pattern[] {
  let folders = 0
  return [...repository.walk(repository.root, (folder) => basename(folder) !== 'node_modules' && ++folders <= foldersMax)]
    .filter(({ path }) => basename(path) === '.sourceignore' && repository.hasFile(path))
    .sort((a, b) => a.path.length - b.path.length)
    .flatMap(({ path }) => patternsIn(dirname(path), repository.readText(path)))
}

export async function artifactOf(repository: Repository, source: unknown, { application, tools }: Follower): Promise<Repository> {
  const { root } = repository
  const written = await tools.workspace.once(['sourceignore', root], async () => writtenPatterns(new Repository(root)))
  const own = [...written, ...patternsIn(root, textAt(source, 'spec', 'ignore'))]
  const sparse = textsAt(source, 'spec', 'sparseCheckout').map((folder) => repository.require(join(root, folder)))
  return new Artifact(root, application.files, own.length > 0 ? own : patternsIn(root, defaults), sparse.length > 0 ? sparse : [root])
}

class Artifact extends Repository {
  readonly #whole: Repository
  readonly #patterns: readonly Pattern[]
  readonly #checkedOut: readonly string[]

  constructor(root: string, used: Set<string>, patterns: readonly Pattern[], checkedOut: readonly string[]) {
    super(root, used)
    this.#whole = new Repository(root)
    this.#patterns = patterns
    this.#checkedOut = checkedOut
  }

  override has(path: string): boolean {
    return super.has(path) && this.#omission(path) === undefined
  }

  override require(path: string): string {
    const omission = this.#omission(this.#whole.require(path))
    if (omission) throw new SyncFailure(`"${this.nameOf(path)}" is not in the source's artifact, because ${omission}`)
    return path
  }

  /** A link that leads out of the repository is yielded, so that reading it is refused. */
  override *walk(folder: string, enters?: (folder: string) => boolean): Generator<{ path: string; isFolder: boolean }> {
    for (const entry of this.#whole.walk(this.require(folder), enters)) if (this.has(entry.path) || !super.has(entry.path)) yield entry
  }

  /** Why the artifact lacks a path of the repository. It has a folder as soon as it has anything below it. */
  #omission(path: string): string | undefined {
    if (path === this.root) return undefined
    if (realPathOf(path) !== join(realPathOf(this.root) ?? '', this.nameOf(path))) return 'Flux leaves out symbolic links'
    if (!this.#checkedOut.some((folder) => isWithin(folder, path) || isWithin(path, folder))) return 'sparseCheckout leaves it out'
    const isFolder = this.#whole.hasFolder(path)
    if (!this.#isIgnored(path, isFolder)) return undefined
    if (isFolder) for (const entry of this.#whole.walk(path)) if (!this.#isIgnored(entry.path, entry.isFolder)) return undefined
    return 'Flux ignores it'
  }

  /** The last pattern that matches the path or one of its folders decides. Unlike in Git, it can include a file of an ignored folder. */
  #isIgnored(path: string, isFolder: boolean): boolean {
    const matches = ({ folder, matcher }: Pattern): boolean =>
      folder !== path && isWithin(folder, path) && matcher.ignores(new Repository(folder).nameOf(path) + (isFolder ? '/' : ''))
    return this.#patterns.findLast(matches)?.includes === false
  }
}
