/** Checks the import policy. Each kind of rule is also shown to catch a violation planted in a copy of the sources. */
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative, resolve } from 'node:path'
import { cruise, type ICruiseResult } from 'dependency-cruiser'
import extractTsConfig from 'dependency-cruiser/config-utl/extract-ts-config'
import t from 'tap'
import { components, folders, rooms, standardModules } from './layers.js'
import { imports, loads, modulePattern, readingOptions } from './rules.js'

const root = resolve(import.meta.dirname, '../../..')

interface Findings {
  /** As `rule: from -> to`. */
  readonly imported: readonly string[]
  readonly loaded: readonly string[]
  /** How many modules were read. */
  readonly modules: number
}

/** Without this, the tool first looks for each imported .js file under a dozen names, and only then for its source. */
const resolving = { extensionAlias: { '.js': ['.ts', '.tsx', '.js'] } }

async function violations(dir: string): Promise<Findings> {
  const options = { ...readingOptions, baseDir: dir, validate: true, ruleSet: { forbidden: [...imports] } }
  const { output } = await cruise(['src', 'actors'], options as never, resolving, { tsConfig: extractTsConfig(join(dir, 'tsconfig.json')) })
  const { summary, modules } = output as ICruiseResult
  return {
    imported: summary.violations.map((one) => `${one.rule.name}: ${one.from} -> ${one.to}`),
    loaded: loadsOf(modules),
    modules: modules.filter(({ source }) => /^(src|actors)\/.*[.]ts$/.test(source)).length,
  }
}

/** Follows run-time imports transitively. Type-only imports do not count. */
function loadsOf(modules: ICruiseResult['modules']): string[] {
  const next = new Map(
    modules.map(({ source, dependencies }) => [
      source,
      dependencies.filter(({ dependencyTypes }) => !dependencyTypes.includes('type-only')).map(({ resolved }) => resolved),
    ]),
  )
  return loads.flatMap(({ name, from, to }) => {
    /** Maps each loaded module to a module of the rule's `from` set that loads it. */
    const firsts = new Map([...next.keys()].filter((source) => from.test(source)).map((source) => [source, source]))
    for (const [source, first] of firsts) for (const one of next.get(source) ?? []) if (!firsts.has(one)) firsts.set(one, first)
    return [...firsts].filter(([one]) => to.test(one)).map(([one, first]) => `${name}: ${first} -> ${one}`)
  })
}

const sources = ['src', 'actors']
  .flatMap((dir) => readdirSync(join(root, dir), { recursive: true }) as string[])
  .filter((file) => file.endsWith('.ts'))

t.test('src/ has the folders of the policy, and so does the manual', async (t) => {
  t.same(readdirSync(join(root, 'src')).sort(), folders.toSorted())
  t.same(Object.keys(rooms), folders)
  const [, layout] = readFileSync(join(root, 'docs/architecture.md'), 'utf8').split('## Source layout')
  const documented = [...layout.matchAll(/^\| \[`([a-z]+)\/`\]/gm)].map(([, folder]) => folder)
  t.same(documented, folders.toReversed())
})

t.test('every room exists, and may import none above it', async (t) => {
  for (const [folder, own] of Object.entries(rooms)) {
    const names = Object.keys(own)
    const missing = names.filter((name) => !existsSync(join(root, 'src', folder, name)))
    const upward = names.flatMap((name, i) => own[name].filter((other) => !names.slice(0, i).includes(other)))
    const entries = readdirSync(join(root, 'src', folder)).filter((name) => name !== 'README.md')
    const withoutRoom = names.includes('.') ? [] : entries.filter((name) => !names.includes(name))
    t.same({ missing, upward, withoutRoom }, { missing: [], upward: [], withoutRoom: [] }, folder)
  }
})

t.test('every module of a part exists', async (t) => {
  const files = readdirSync(join(root, 'src'), { recursive: true }).map((file) => `src/${file}`)
  const patterns = Object.entries(components).flatMap(([component, parts]) =>
    parts.flatMap(({ modules }) => modules.filter((path) => !standardModules.includes(path)).map((path) => modulePattern(component, path))),
  )
  t.same(
    patterns.filter((pattern) => !files.some((file) => new RegExp(pattern).test(file))),
    [],
  )
})

t.test('the policy is followed', async (t) => {
  const { imported, loaded, modules } = await violations(root)
  // A transpiler that the tool cannot use makes it see nothing and report success.
  t.ok(modules >= sources.length, 'every module was read')
  t.same(imported, [])
  t.same(loaded, [])
})

/** One planted violation for each kind of rule: the folder its file goes to, and its text. */
const plantedImports: readonly (readonly [rule: string, folder: string, text: string])[] = [
  ['folder-base', 'src/base', "import type { Link } from '../kernel/link.js'\nexport type Planted = Link\n"],
  ['folder-store', 'src/store', "import type { Pod } from '../kubernetes/api/types/core-v1.js'\nexport type Planted = Pod\n"],
  ['libraries-know-no-actor', 'src/store/raft', "export type { Link } from '../../kernel/link.js'\n"],
  ['room-study', 'src/study', "export * from './playground/run.js'\n"],
  ['room-finders/manifests', 'src/finders/manifests', "export * from './gitops/variables.js'\n"],
  ['room-kubernetes/apiserver', 'src/kubernetes/apiserver', "export * from '../client/workqueue.js'\n"],
  ['component-kubernetes/apiserver', 'src/kubernetes/client', "export const planted = () => import('../apiserver/pipeline/router.js')\n"],
  ['component-store', 'src/kubernetes/controllers', "export type { StoreProtocol } from '../../store/protocol.js'\n"],
  ['peers-only-in-runners', 'src/cli', "export { test } from 'vitest'\n"],
  ['island-controllers', 'src/kubernetes/controllers/replicaset', "export * from '../deployment/controller.js'\n"],
  ['shared-controllers', 'src/kubernetes/controllers/framework', "export * from '../deployment/controller.js'\n"],
  ['node-only-outside', 'src/kubernetes/scheduler', "export { readFileSync } from 'node:fs'\n"],
  ['pure', 'src/kubernetes/api', "export { join } from 'node:path'\n"],
  ['packages-are-listed', 'src/kubernetes/node/kubelet', "export { transform } from 'esbuild'\n"],
  ['package-msgpackr', 'src/store/mvcc', "export { Packr } from 'msgpackr/pack'\n"],
  ['drivers-are-chosen-by-composition-roots', 'src/kubernetes/client', "export * from './drivers/http.js'\n"],
  ['machine-is-for-drivers', 'src/kubernetes/node/kubelet', "export * from '../../../base/machine/mounts.js'\n"],
  ['entries-are-thin', 'actors', "export { createRandom } from '../src/base/random.js'\n"],
  ['entries-are-started-not-imported', 'src/cluster/threads', "export * from '../../../actors/controller.js'\n"],
  ['behaviours-enter-from-outside', 'src/cluster/threads', "export { storeActor } from '../../store/actor.js'\n"],
  ['no-src-to-test', 'src/cli', "export { folders } from '../../test/architecture/layers.js'\n"],
  ['no-dev-dependency', 'src/cli', "export * from '@kubernetes/client-node'\n"],
  ['no-unresolvable', 'src/base', "export * from './nowhere.js'\n"],
  ['no-orphans', 'src/base', 'export const planted = 1\n'],
  ['no-barrels', 'src/base', "export * from './index.js'\n"],
  ['no-cycles', 'src/base', "import type { Planted } from './index.js'\nexport type Cycle = Planted\n"],
]
/** A violation of a load rule is a module that an existing one re-exports. Both paths are below src/. */
const plantedLoads: readonly (readonly [rule: string, file: string, loaded: string])[] = [
  ['helm-loads-no-component', 'finders/manifests/helm/drivers/server.ts', 'kubernetes/scheduler/actor.js'],
  ['main-thread-loads-no-component', 'cluster/config/options.ts', 'kubernetes/scheduler/actor.js'],
  ['behaviours-reach-no-driver', 'store/mvcc/keyspace.ts', 'store/drivers/disk.js'],
  ['simulation-touches-nothing', 'cluster/sim/timeline.ts', 'base/platform/system-clock.js'],
  ['components-know-only-the-api', 'kubernetes/client/client.ts', 'store/mvcc/keyspace.js'],
  ['consensus-is-pure', 'store/raft/quorum.ts', 'kernel/codec.js'],
]

/** The findings in a copy of the sources that `plant` has changed. */
async function spoiled(plant: (dir: string) => void): Promise<Findings> {
  const dir = mkdtempSync(join(tmpdir(), 'troupe-policy-'))
  try {
    for (const part of ['src', 'actors', 'test/architecture', 'package.json', 'tsconfig.json'])
      cpSync(join(root, part), join(dir, part), { recursive: true })
    symlinkSync(join(root, 'node_modules'), join(dir, 'node_modules'))
    plant(dir)
    return await violations(dir)
  } finally {
    rmSync(dir, { recursive: true })
  }
}

t.test('each planted violation is reported by its own rule, in its own file', async (t) => {
  const fileOf = (i: number) => `planted-${i}.ts`
  const { imported, loaded } = await spoiled((dir) => {
    for (const [i, [, folder, text]] of plantedImports.entries()) writeFileSync(join(dir, folder, fileOf(i)), text)
    const cycle = plantedImports.findIndex(([rule]) => rule === 'no-cycles')
    writeFileSync(
      join(dir, 'src/base/index.ts'),
      `import type { Cycle } from './${fileOf(cycle).replace('.ts', '.js')}'\nexport type Planted = Cycle[]\n`,
    )
    for (const [, file, loaded] of plantedLoads)
      writeFileSync(join(dir, 'src', file), `export * from '${relative(dirname(file), loaded)}'\n`, { flag: 'a' })
  })
  for (const [i, [rule, folder]] of plantedImports.entries())
    t.ok(
      imported.some(
        (one) => one.startsWith(`${rule}: ${folder}/${fileOf(i)} `) || (rule === 'no-cycles' && one.startsWith('no-cycles: src/base/')),
      ),
      rule,
    )
  for (const [rule] of plantedLoads)
    t.ok(
      loaded.some((one) => one.startsWith(`${rule}: `)),
      rule,
    )
})
