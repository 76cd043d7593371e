/** Checks the import policy. Each kind of rule is also shown to catch a violation planted in a copy of the sources. */
import { cpSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { cruise, type ICruiseResult } from 'dependency-cruiser'
import extractTsConfig from 'dependency-cruiser/config-utl/extract-ts-config'
import t from 'tap'
import { layers } from './layers.js'
import { imports, loads, patternsOf, readingOptions } from './rules.js'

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

t.test('every folder of src/ is a layer, and no layer may import one above it', async (t) => {
  const names = Object.keys(layers)
  const entries = readdirSync(join(root, 'src/entry')).flatMap((file) => (file.endsWith('.ts') ? [`entry/${file}`] : []))
  const outermost = names.filter((name) => !names.includes(dirname(name)))
  t.same(outermost.toSorted(), [...readdirSync(join(root, 'src')).filter((name) => name !== 'entry'), ...entries].sort())
  const upward = names.flatMap((name, i) =>
    layers[name].may.filter((permission) => !names.slice(0, i).includes(permission.split(':')[0])).map((one) => `${name}: ${one}`),
  )
  t.same(upward, [])
})

t.test('every path of a part exists', async (t) => {
  const files = readdirSync(join(root, 'src'), { recursive: true }).map((file) => `src/${file}`)
  const patterns = Object.entries(layers).flatMap(([name, { parts = {} }]) =>
    Object.keys(parts).flatMap((part) => patternsOf(`${name}:${part}`)),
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
  ['layer-base', 'src/base', "import type { Link } from '../kernel/link.js'\nexport type Planted = Link\n"],
  ['layer-raft', 'src/raft', "export * from '../api/meta/duration.js'\n"],
  ['layer-store', 'src/store', "import type { Pod } from '../api/types/core-v1.js'\nexport type Planted = Pod\n"],
  ['layer-study', 'src/study', "export * from './playground/run.js'\n"],
  ['layer-manifests/helm', 'src/manifests/helm', "export * from '../rehearsal.js'\n"],
  ['layer-client', 'src/client', "export const planted = () => import('../apiserver/pipeline/router.js')\n"],
  ['peers-only-in-runners', 'src/cli', "export { test } from 'vitest'\n"],
  ['layer-controllers', 'src/controllers', "export type { StoreProtocol } from '../store/protocol.js'\n"],
  ['layer-apiserver', 'src/apiserver', "export * from '../client/workqueue.js'\n"],
  ['island-controllers', 'src/controllers/replicaset', "export * from '../deployment/controller.js'\n"],
  ['shared-controllers', 'src/controllers/framework', "export * from '../deployment/controller.js'\n"],
  ['node-only-outside', 'src/scheduler', "export { readFileSync } from 'node:fs'\n"],
  ['pure', 'src/api', "export { join } from 'node:path'\n"],
  ['packages-are-listed', 'src/node/kubelet', "export { transform } from 'esbuild'\n"],
  ['package-msgpackr', 'src/store/mvcc', "export { Packr } from 'msgpackr/pack'\n"],
  ['drivers-are-chosen-by-composition-roots', 'src/client', "export * from './drivers/http.js'\n"],
  ['machine-is-for-drivers', 'src/node/kubelet', "export * from '../../machine/mounts.js'\n"],
  ['entries-are-thin', 'actors', "export { createRandom } from '../src/base/random.js'\n"],
  ['entries-are-started-not-imported', 'src/cluster', "export * from '../../actors/controller.js'\n"],
  ['behaviours-enter-from-outside', 'src/cluster', "export { storeActor } from '../store/actor.js'\n"],
  ['no-src-to-test', 'src/cli', "export { layers } from '../../test/architecture/layers.js'\n"],
  ['no-dev-dependency', 'src/cli', "export * from '@kubernetes/client-node'\n"],
  ['no-unresolvable', 'src/base', "export * from './nowhere.js'\n"],
  ['no-orphans', 'src/base', 'export const planted = 1\n'],
  ['no-barrels', 'src/base', "export * from './index.js'\n"],
  ['no-cycles', 'src/base', "import type { Planted } from './index.js'\nexport type Cycle = Planted\n"],
]
/** A violation of a load rule is appended to an existing module. */
const plantedLoads: readonly (readonly [rule: string, file: string, text: string])[] = [
  ['helm-loads-no-component', 'src/manifests/helm/drivers/server.ts', "export * from '../../scheduler/actor.js'\n"],
  ['main-thread-loads-no-component', 'src/config/options.ts', "export * from '../../scheduler/actor.js'\n"],
  ['behaviours-reach-no-driver', 'src/store/mvcc/keyspace.ts', "export * from '../drivers/disk.js'\n"],
  ['simulation-touches-nothing', 'src/sim/timeline.ts', "export * from '../nodejs/system-clock.js'\n"],
  ['components-know-only-the-api', 'src/client/client.ts', "export * from '../store/mvcc/keyspace.js'\n"],
  ['consensus-is-pure', 'src/raft/quorum.ts', "export * from '../kernel/codec.js'\n"],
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
    for (const [, file, text] of plantedLoads) writeFileSync(join(dir, file), text, { flag: 'a' })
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
