/** Which suites a change can affect. A path that no rule covers affects all of them. */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { pathsIn, suites, type TestFile } from './catalog.js'

/** Code that a default cluster does not run, and the suites that reach it through an entry point, an option or the command line. */
const features: readonly (readonly [RegExp, readonly string[]])[] = [
  [/^src\/finders\/hunt\//, ['hunt', 'package']],
  [/^src\/study\/dashboard\//, ['browser', 'cluster', 'containers', 'package']],
  [/^(src\/study|docs\/study)\//, ['simulation', 'browser', 'docs', 'package']],
  [
    /^src\/(cluster\/sim|finders\/manifests(?!\/(helm|drivers)\/))\//,
    ['simulation', 'browser', 'docs', 'package', 'chaos', 'hunt', 'cluster'],
  ],
  [/^src\/library\/runners\//, ['cluster', 'docs', 'package']],
  [/^src\/kubernetes\/federation\//, ['cluster', 'upstream', 'docs']],
  [/^src\/cli\/container\//, ['containers', 'cluster', 'package', 'stock-linux']],
]

/** Committed since `commit`, uncommitted or untracked. A renamed file counts under both names. */
export function changedPaths(root: string, commit: string): string[] {
  const git = (...args: string[]) => execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: 'pipe' }).split('\0')
  const tracked = git('diff', '-z', '--name-only', '--no-renames', '--end-of-options', commit, '--')
  return [...tracked, ...git('ls-files', '-z', '--others', '--exclude-standard')].filter(Boolean)
}

interface Module {
  readonly path: string
  readonly text: string
  /** The modules that it imports, or names by a relative URL. */
  readonly uses: readonly string[]
}

function readTestModules(root: string): Module[] {
  const paths = pathsIn(join(root, 'test')).flatMap((path) => (path.endsWith('.ts') ? [`test/${path}`] : []))
  return paths.map((path) => {
    const text = readFileSync(join(root, path), 'utf8')
    return { path, text, uses: [...text.matchAll(/'([\w./-]+)\.js'/g)].map(([, name]) => posix.join(path, '..', `${name}.ts`)) }
  })
}

const roomOf = (path: string): string => posix.dirname(path).split('/').slice(1, 3).join('/')

export function affectedSuites(root: string, catalog: readonly TestFile[], changed: readonly string[]): string[] {
  const modules = readTestModules(root)
  const suitesUsing = (isTouched: (module: Module) => boolean): string[] => {
    const reached = new Set(modules.filter(isTouched).map(({ path }) => path))
    for (const used of reached) for (const { path, uses } of modules) if (uses.includes(used)) reached.add(path)
    return catalog.filter(({ file }) => reached.has(`test/${file}.test.ts`)).map(({ suite }) => suite)
  }
  const suitesOf = (path: string): readonly string[] => {
    const mentionsIt = ({ text }: Module) => text.includes(posix.basename(path))
    if (/^src\/.*README\.md$|^\.github\/|^test\/runner\/files\.tsv$/.test(path)) return []
    if (/^test\/(all\.ts|run\.mjs|runner\/|build\/|generators\/)/.test(path)) return suites
    if (path.startsWith('test/')) {
      const users = suitesUsing((module) => module.path === path || module.uses.includes(path))
      // A fixture, or a module whose name is computed, belongs to its folder.
      return users.length > 0 ? users : suitesUsing((module) => roomOf(module.path) === roomOf(path) || mentionsIt(module))
    }
    const [feature, declared = []] = features.find(([pattern]) => pattern.test(path)) ?? []
    if (feature) return [...declared, ...suitesUsing(({ uses }) => uses.some((used) => feature.test(used)))]
    return /^(docs\/.*|README)\.(md|png)$/.test(path) ? ['docs', ...suitesUsing(mentionsIt)] : suites
  }
  // These two check the whole tree: imports, links and the packed files.
  const affected = new Set(changed.flatMap((path) => ['quick', 'gate', ...suitesOf(path)]))
  return suites.filter((suite) => affected.has(suite))
}
