/**
 * Turns the policy of layers.ts into dependency-cruiser rules for imports, and lists the modules that must not be loaded together at run
 * time.
 */

import { readFileSync } from 'node:fs'
import { posix } from 'node:path'
import { browserOnly, components, folders, islands, outside, packages, programs, pure, rooms, withoutActors } from './layers.js'

interface Restriction {
  readonly [key: string]: unknown
}
export interface Rule {
  readonly name: string
  readonly comment: string
  readonly severity: 'error'
  readonly from: Restriction
  readonly to: Restriction
}

const rule = (name: string, comment: string, from: Restriction, to: Restriction): Rule => ({ name, comment, severity: 'error', from, to })

const { peerDependenciesMeta } = JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'))
const peers = `(^|/)node_modules/(${Object.keys(peerDependenciesMeta).join('|')})/`

const roomPaths = Object.entries(rooms).flatMap(([folder, own]) => Object.keys(own).map((room) => posix.join(folder, room)))

/** Matches the files of a room, given as its path below src/. */
function roomPattern(path: string): string {
  const nested = roomPaths.filter((other) => other.startsWith(`${path}/`))
  return `^src/${path}/${nested.map((other) => `(?!${posix.relative(path, other)}/)`).join('')}`
}

/** Matches a module of a component's part. */
export const modulePattern = (component: string, path: string): string =>
  `${roomPattern(component)}${path.replaceAll('*', '[^/]+')}${path.endsWith('/') ? '' : '[.]ts$'}`

const betweenFolders = folders.map((folder, index) =>
  rule(
    `folder-${folder}`,
    `src/${folder} imports only from the folders below it`,
    { path: `^src/${folder}/` },
    { path: '^(src|actors|test)/', pathNot: `^src/(${folders.slice(0, index + 1).join('|')})/` },
  ),
)

const betweenRooms = Object.entries(rooms).flatMap(([folder, own]) =>
  Object.entries(own).map(([room, allowed]) =>
    rule(
      `room-${posix.join(folder, room)}`,
      `in src/${folder}, it may import ${allowed.join(', ') || 'no other room'}`,
      { path: roomPattern(posix.join(folder, room)) },
      { path: `^src/${folder}/`, pathNot: [room, ...allowed].map((one) => roomPattern(posix.join(folder, one))) },
    ),
  ),
)

const intoComponents = Object.entries(components).flatMap(([component, parts]) =>
  roomPaths
    .filter((room) => room !== component)
    .map((room) => {
      const usable = parts.filter(({ users }) => users.some((user) => `${room}/`.startsWith(`${user}/`)))
      const modules = usable.flatMap((part) => part.modules.map((path) => modulePattern(component, path)))
      return rule(
        `component-${component}`,
        'a component is used only through the parts that it declares',
        { path: roomPattern(room) },
        { path: roomPattern(component), ...(modules.length > 0 && { pathNot: modules }) },
      )
    }),
)

const layering = [
  ...betweenFolders,
  ...betweenRooms,
  ...intoComponents,
  rule('libraries-know-no-actor', 'they work without the actor runtime', { path: withoutActors }, { path: '^src/kernel/' }),
]

const sealing = islands.flatMap(({ name, member, shared }) => [
  rule(
    `island-${name}`,
    `${name} do not import each other`,
    { path: member },
    { path: member, pathNot: member.replace(/\(\?![^)]*\)/, '').replace(/\((?!\?)[^)]*\)/, '$1') },
  ),
  rule(`shared-${name}`, `the shared code of ${name} imports none of them`, { path: shared }, { path: member }),
])

const known = Object.keys(packages).map((name) => `node_modules/${name}/`)
const effects = [
  rule(
    'pure',
    `${pure.join(', ')} are functions of their arguments`,
    { path: `^src/(${pure.join('|')})/` },
    { path: '^(?!src/)', pathNot: known },
  ),
  rule(
    'node-only-outside',
    'only drivers/, base/machine/, base/platform/, kernel/thread/, library/tasks/ and the programs use Node',
    { path: '^(src|actors)/', pathNot: outside },
    { dependencyTypes: ['core'] },
  ),
  rule(
    'packages-are-listed',
    'a new dependency starts in layers.ts',
    { path: '^(src|actors)/' },
    { path: 'node_modules/', pathNot: known },
  ),
  ...Object.entries(packages).map(([name, owner]) =>
    rule(
      `package-${name}`,
      `only ${owner} may import ${name}`,
      { path: '^(src|actors)/', pathNot: owner },
      { path: `node_modules/${name}/` },
    ),
  ),
  rule(
    'drivers-are-chosen-by-composition-roots',
    'a component imports ports; actors/, cluster/threads/ and the programs choose drivers',
    { path: '^src/', pathNot: ['/drivers/', `^src/(cluster/threads|${programs})/`] },
    { path: '/drivers/' },
  ),
  rule(
    'machine-is-for-drivers',
    'only drivers, the thread host and the composition roots use machine/',
    { path: '^src/', pathNot: ['/drivers/', `^src/(base/machine|kernel/thread|cluster/threads|${programs})/`] },
    { path: '^src/base/machine/' },
  ),
]

const threads = [
  rule(
    'entries-are-thin',
    'a worker entry joins one behaviour, its drivers and the thread host',
    { path: '^actors/', pathNot: '^actors/jobs[.]ts$' },
    { path: '.', pathNot: ['^src/kernel/thread/entry[.]ts$', '^src/.+/actor[.]ts$', '/drivers/'] },
  ),
  rule(
    'jobs-entry-is-thin',
    'the pool entry re-exports jobs',
    { path: '^actors/jobs[.]ts$' },
    { path: '.', pathNot: '^src/library/tasks/' },
  ),
  rule('entries-are-started-not-imported', 'threads are started by URL', { pathNot: '^actors/' }, { path: '^actors/' }),
  rule(
    'behaviours-enter-from-outside',
    'only actors/ and sim/ load a behaviour; drivers import the types of its ports',
    { pathNot: ['^(actors|src/cluster/sim|test)/', '/drivers/'] },
    { path: '^src/(?!kernel/).+/actor[.]ts$' },
  ),
]

const hygiene = [
  rule('no-cycles', 'no import cycle, type imports included', {}, { circular: true }),
  rule(
    'no-barrels',
    'one public barrel, src/library/index.ts',
    {},
    { path: '/(index|mod)[.]ts$', pathNot: '^(src/library/index[.]ts$|node_modules)' },
  ),
  rule('no-src-to-test', 'shipped code imports no test', { path: '^(src|actors)/' }, { path: '^test/' }),
  rule(
    'no-dev-dependency',
    'shipped code needs shipped packages',
    { path: '^(src|actors)/', pathNot: browserOnly },
    { dependencyTypes: ['npm-dev', 'npm-no-pkg', 'npm-unknown'], pathNot: peers },
  ),
  rule(
    'browser-packages-are-declared',
    'a bundle needs declared packages',
    { path: browserOnly },
    { dependencyTypes: ['npm-no-pkg', 'npm-unknown'] },
  ),
  rule(
    'browser-code-stays-in-bundles',
    'only browser code imports browser code',
    { path: '^(src|actors)/', pathNot: browserOnly },
    { path: browserOnly },
  ),
  rule(
    'peers-only-in-runners',
    "peer dependencies are optional, so only a test runner's own entry point may load one",
    { path: '^(src|actors)/', pathNot: '^src/library/runners/(vitest|jest-environment)[.]ts$' },
    { path: peers },
  ),
  rule('no-unresolvable', 'every import exists', {}, { couldNotResolve: true }),
  rule('no-orphans', 'every module is used', { orphan: true, pathNot: '[.]d[.]ts$' }, {}),
]

/** The rules for imports, including type imports. */
export const imports: readonly Rule[] = [...layering, ...sealing, ...effects, ...threads, ...hygiene]

/** Modules that match `from` must not load modules that match `to`, directly or transitively. */
export interface Separation {
  readonly name: string
  readonly comment: string
  readonly from: RegExp
  readonly to: RegExp
}

const never = (name: string, comment: string, from: RegExp, to: RegExp): Separation => ({ name, comment, from, to })

/** The rules for what each thread loads at run time. Type imports do not count. */
export const loads: readonly Separation[] = [
  never(
    'main-thread-loads-no-component',
    'the embedding API starts threads; it does not load what runs in them',
    /^src\/library\/index[.]ts$/,
    /^src\/(store\/(?!etcd\/)|library\/tasks|finders\/manifests|cluster\/sim|kubernetes\/(apiserver|controllers\/(?!(catalog|[^/]+\/definition)[.]ts$)|scheduler|node\/(?!stand-ins\/|runtime\/drivers\/(keep-server|stragglers|process\/launch|oci\/(launch|probe|programs)))))/,
  ),
  never(
    'manifest-command-loads-no-component',
    'its runs are on the job pool, and loading the simulator here too would delay them',
    /^src\/cli\/commands\/check[.]ts$/,
    /^src\/(store\/|kubernetes\/(apiserver|controllers|scheduler|node(?!\/stand-ins))\/|cluster\/sim\/(run|simulation)[.]ts$)/,
  ),
  never(
    'helm-loads-no-component',
    "its cluster's components have their own threads",
    /^src\/finders\/manifests\/helm\//,
    /^src\/(store\/(?!etcd\/)|kubernetes\/(apiserver|scheduler)\/|cluster\/sim\/(run|simulation)[.]ts$)/,
  ),
  never(
    'behaviours-reach-no-driver',
    'every behaviour can run under the simulator',
    /^src\/(?!kernel\/).+\/(actor|controller)[.]ts$/,
    /(\/drivers\/|^src\/(base\/(machine|platform)|kernel\/thread)\/)/,
  ),
  never(
    'simulation-touches-nothing',
    'the simulated cluster has no threads, sockets or files',
    /^src\/(cluster\/sim\/|finders\/manifests\/(?!drivers\/|helm\/|gitops\/drivers\/))/,
    /(\/drivers\/|^src\/(base\/(machine|platform)|kernel\/thread)\/)/,
  ),
  never(
    'components-know-only-the-api',
    'they use the Kubernetes API, never the store',
    /^src\/kubernetes\/(controllers|scheduler|node)\//,
    /^src\/store\//,
  ),
  never('consensus-is-pure', 'the Raft core needs base/ and nothing else', /^src\/store\/raft\//, /^src\/(?!store\/raft\/|base\/[^/]+$)/),
]

export const readingOptions = {
  tsPreCompilationDeps: true,
  skipAnalysisNotInRules: true,
  doNotFollow: { path: 'node_modules' },
  tsConfig: { fileName: 'tsconfig.json' },
  enhancedResolveOptions: { exportsFields: ['exports'], conditionNames: ['import', 'node', 'default', 'types'] },
}
