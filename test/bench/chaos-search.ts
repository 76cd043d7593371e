/**
 * Measures what the chaos search finds unaided in real systems, each in a broken and a safe form. Needs root, and for NATS the variable
 * NATS_SERVER with the path of nats-server 2.12. Each search has its own network, and keeps its output in a temporary folder.
 *
 *   node dist/test/bench/chaos-search.js [--budget TIME] [--baseline DIR] SYSTEM[,SYSTEM...] broken|safe SEED...
 *
 * With `--baseline`, it also counts the tries of the build in that checkout. Those searches run first and together, which suits a
 * version that makes one try at a time.
 */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, openSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { buildImage, ociArchiveOf } from '../support/image-builder.js'
import { withLibraries } from '../support/image-recipes.js'
import { imageArchive } from '../support/images.js'

const checkout = fileURLToPath(new URL('../../..', import.meta.url))
const mainOf = (build) => resolve(build, 'dist/src/cli/main.js')

async function programImage(cwd, program, tag) {
  const [first, ...libraries] = withLibraries(program)
  const image = await buildImage([[{ ...first, name: `usr/bin/${basename(program)}` }, ...libraries]], {
    config: { Env: ['PATH=/usr/bin'] },
  })
  writeFileSync(join(cwd, 'image.tar'), await ociArchiveOf(image, [tag]))
  return 'image.tar'
}

const systems = {
  redis: { image: () => imageArchive('redis') },
  etcd: { image: (cwd) => programImage(cwd, '/usr/bin/etcd', 'quay.io/coreos/etcd:v3.4.23') },
  nats: { image: (cwd) => programImage(cwd, process.env.NATS_SERVER, 'nats:2.12') },
  postgres: { image: () => imageArchive('postgres'), plan: 'power-plan.yaml' },
  nginx: { image: () => imageArchive('nginx'), flags: ['--faults', 'operations'], hasClients: false },
}
const forms = {
  broken: (text) => text.replace('serializable = false', 'serializable = true'),
  safe: (text) => text.replace(/^( *)# safe: /gm, '$1'),
}

const { values, positionals } = parseArgs({
  options: { budget: { type: 'string', default: '10m' }, baseline: { type: 'string' } },
  allowPositionals: true,
})
const [list = '', form, ...seeds] = positionals
const names = list.split(',')
if (names.some((name) => !systems[name]) || !forms[form] || seeds.length === 0)
  throw new Error(`Usage: [--budget TIME] [--baseline DIR] ${Object.keys(systems).join('|')} broken|safe SEED...`)
if (names.includes('nats') && !process.env.NATS_SERVER) throw new Error('Set NATS_SERVER to the path of nats-server 2.12')

async function prepare(build, name) {
  const cwd = mkdtempSync(join(tmpdir(), `chaos-${name}-${form}-`))
  const env = { ...process.env, TROUPE_IMAGE_DIR: join(cwd, 'images'), TROUPE_REGISTRY_MIRRORS: '*=off' }
  for (const folder of ['docs/examples/chaos', 'test/bench/chaos-systems'])
    for (const file of readdirSync(join(checkout, folder)))
      writeFileSync(join(cwd, file), forms[form](readFileSync(join(checkout, folder, file), 'utf8')))
  symlinkSync(join(checkout, 'node_modules'), join(cwd, 'node_modules'))
  execFileSync(process.execPath, [mainOf(build), 'image', 'import', await systems[name].image(cwd)], { cwd, env, stdio: 'pipe' })
  return { cwd, env }
}

/** A try that the budget or an overload has ended is inconclusive, and is not counted. */
function figuresOf(tries) {
  const counted = tries.filter(({ outcome }) => outcome !== 'inconclusive')
  return {
    tries: tries.map(({ outcome }) => outcome),
    counted: counted.length,
    testedSeconds: Math.round(counted.reduce((sum, { lengthMs }) => sum + lengthMs, 0) / 1000),
    observedMsMin: Math.min(...counted.flatMap(({ observedMs }) => observedMs ?? [])),
  }
}

async function measure(build, name, seed) {
  const { cwd, env } = await prepare(build, name)
  const { plan = `${name}-plan.yaml`, flags = [], hasClients = true } = systems[name]
  const search = ['chaos', 'search', plan, '--budget', values.budget, '--manifests', `${name}.yaml`, ...flags]
  const outputs = ['--seed', seed, '--shrink-runs', '0', '--json', '--report', `${seed}.html`, ...(hasClients ? ['--histories', seed] : [])]
  const namespaces = ['-mnpf', '--mount-proc', '--kill-child', 'sh', '-c', 'ip link set lo up; "$@"; exit $?', 'sh']
  const [json, log] = ['json', 'log'].map((extension) => join(cwd, `${seed}.${extension}`))
  const stdio = ['ignore', openSync(json, 'w'), openSync(log, 'w')]
  // Other clusters cannot see the processes of this one, and would take its temporary folders for leftovers.
  const TMPDIR = mkdtempSync(join(tmpdir(), 'search-'))
  const args = [...namespaces, process.execPath, mainOf(build), ...search, ...outputs]
  const [status] = await once(spawn('unshare', args, { cwd, env: { ...env, TMPDIR }, stdio }), 'exit')
  for (const path of [TMPDIR, 'images', 'image.tar']) rmSync(resolve(cwd, path), { recursive: true, force: true })
  const { outcome, reasons, tries = [], searchMs } = JSON.parse(readFileSync(json, 'utf8') || '{}').search ?? {}
  const result = { build, name, form, seed, status, outcome, seconds: Math.round(searchMs / 1000), ...figuresOf(tries), reasons, log }
  console.log(JSON.stringify(result))
  return result
}

for (const seed of seeds) {
  const before = values.baseline && (await Promise.all(names.map((name) => measure(values.baseline, name, seed))))
  for (const [i, name] of names.entries()) {
    const after = await measure(checkout, name, seed)
    const ratioOf = (field) => Number((after[field] / before[i][field]).toFixed(2))
    if (before) console.log(JSON.stringify({ name, seed, triesRatio: ratioOf('counted'), testedSecondsRatio: ratioOf('testedSeconds') }))
  }
}
