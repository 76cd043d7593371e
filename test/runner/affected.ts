/** Which test files a change can affect: those from which references lead to a changed file. */
import { execFileSync } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { TestFile } from './catalog.js'
import { canRun, commandsDefinedIn, isCommandCode, loadsLazily, wordsIn } from './lazy-commands.js'
import { readSource } from './references.js'

/** Every test depends on the runner, on the build, and on the modules that the build imports or inserts into others. */
const sharedByAll = [
  /^(?!src\/|actors\/|test\/|docs\/|\.github\/|README\.md$)/,
  /^test\/(all\.ts|run\.mjs|support\/(tap|crashes)\.ts)$/,
  /^test\/(build|runner)\/(?!.*\.(md|tsv|test\.ts)$)/,
  /^src\/(kernel\/thread\/real-time|base\/crash-report|base\/platform\/guard-unbundled)\.ts$/,
]

const git = (root: string, ...args: string[]): string[] =>
  execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: 'pipe' }).split('\0').filter(Boolean)

/** Committed since `commit`, uncommitted or untracked. A renamed file counts under both names. */
export function changedPaths(root: string, commit: string): string[] {
  const tracked = git(root, 'diff', '-z', '--name-only', '--no-renames', '--end-of-options', commit, '--')
  return [...tracked, ...git(root, 'ls-files', '-z', '--others', '--exclude-standard')]
}

/** The tracked and untracked files, without those that Git ignores. */
export const checkoutPaths = (root: string): string[] => git(root, 'ls-files', '-z', '--cached', '--others', '--exclude-standard')

interface Node {
  readonly uses: readonly string[]
  readonly isLazy: boolean
  /** If there are any, the commands' code among `uses` is loaded only to run one of these. */
  commands: readonly string[]
  readonly words: readonly string[]
}

export class DependencyGraph {
  readonly #nodes = new Map<string, Node>()
  /** The files that a reference names more closely than by a top-level folder. */
  readonly #named = new Set<string>()

  /** `paths` must include deleted files, so that the references to them count. */
  constructor(root: string, paths: readonly string[]) {
    const sorted = [...new Set(paths)].sort()
    for (const path of sorted) {
      const isFile = existsSync(join(root, path)) && statSync(join(root, path)).isFile()
      const { code, references } = isFile ? readSource(root, path) : { code: '', references: [] }
      const targetsOf = (prefixes: readonly string[]) => prefixes.flatMap((prefix) => startingWith(sorted, prefix))
      const uses = targetsOf(references)
      const isLazy = loadsLazily(path, code)
      this.#nodes.set(path, { uses, isLazy, commands: isLazy ? commandsDefinedIn(code) : [], words: [...new Set(wordsIn(path, code))] })
      const close = references.filter((reference) => !/^\w+\/$/.test(reference))
      for (const named of targetsOf(close)) this.#named.add(named)
    }
    this.#inheritCommands()
  }

  /** A file that adds subcommands belongs to the commands of the definitions that import it. */
  #inheritCommands(): void {
    const definitions = [...this.#nodes].filter(([, { isLazy }]) => isLazy)
    const products = [...this.#nodes].filter(([path]) => path.startsWith('src/')).map(([, node]) => node)
    for (const [path, node] of definitions) {
      const importers = products.filter(({ uses }) => uses.includes(path))
      if (node.commands.length === 0 && importers.every(({ commands }) => commands.length > 0))
        node.commands = importers.flatMap(({ commands }) => commands)
    }
  }

  /** Every file that `start` can load, run or read. */
  reachedFrom(start: string): Set<string> {
    const reached = new Set([start])
    const words = new Set<string>()
    const definitions: Node[] = []
    const followLazyImports = (): void => {
      for (const { commands, uses } of definitions) if (canRun(commands, words)) for (const used of uses) reached.add(used)
    }
    let visited = 0
    for (const path of reached) {
      const node = this.#nodes.get(path)
      const isDefinition = node.commands.length > 0
      for (const word of node.words) words.add(word)
      if (isDefinition) definitions.push(node)
      for (const used of node.uses) if (!(isDefinition && isCommandCode(used))) reached.add(used)
      visited++
      if (visited === reached.size) followLazyImports()
    }
    return reached
  }

  /** True for a file that all tests share, and for one that nothing names, since any test may then find it in an unknown way. */
  affectsAll(path: string): boolean {
    if (sharedByAll.some((pattern) => pattern.test(path))) return true
    return !this.#named.has(path) && !/\.(md|png|test\.ts)$|^\.github\/|^test\/(bench|generators)\//.test(path)
  }
}

/** Finds them by binary search. */
function startingWith(sorted: readonly string[], prefix: string): string[] {
  let first = 0
  let end = sorted.length
  while (first < end) {
    const middle = (first + end) >> 1
    if (sorted[middle] < prefix) first = middle + 1
    else end = middle
  }
  while (sorted[end]?.startsWith(prefix)) end++
  return sorted.slice(first, end)
}

export function affectedFiles(graph: DependencyGraph, files: readonly TestFile[], changed: readonly string[]): TestFile[] {
  if (changed.some((path) => graph.affectsAll(path))) return [...files]
  return files.filter(({ file }) => {
    const reached = graph.reachedFrom(`test/${file}.test.ts`)
    return changed.some((path) => reached.has(path))
  })
}
