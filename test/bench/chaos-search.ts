/**
 * Measures what the chaos search finds unaided in real systems, each in a broken and a safe form. Needs root, and for NATS the variable
 * NATS_SERVER with the path of nats-server 2.12. Each search has its own network, and keeps its output in a temporary folder.
 *
 *   node dist/test/bench/chaos-search.js SYSTEM broken|safe SEED...
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, openSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { buildImage, ociArchiveOf } from '../support/image-builder.js'
import { withLibraries } from '../support/image-recipes.js'
import { imageArchive } from '../support/images.js'

const checkout = fileURLToPath(new URL('../../..', import.meta.url))
const troupe = join(checkout, 'dist/src/cli/main.js')

async function programImage(program, tag) {
  const [first, ...libraries] = withLibraries(program)
  const image = await buildImage([[{ ...first, name: `usr/bin/${basename(program)}` }, ...libraries]], {
    config: { Env: ['PATH=/usr/bin'] },
  })
  writeFileSync(join(cwd, 'image.tar'), await ociArchiveOf(image, [tag]))
  return 'image.tar'
}

const systems = {
  redis: { image: () => imageArchive('redis') },
  etcd: { image: () => programImage('/usr/bin/etcd', 'quay.io/coreos/etcd:v3.4.23') },
  nats: { image: () => programImage(process.env.NATS_SERVER, 'nats:2.12') },
  postgres: { image: () => imageArchive('postgres'), plan: 'power-plan.yaml' },
  nginx: { image: () => imageArchive('nginx'), flags: ['--faults', 'operations'] },
}
const forms = {
  broken: (text) => text.replace('serializable = false', 'serializable = true'),
  safe: (text) => text.replace(/^( *)# safe: /gm, '$1'),
}

const [name, form, ...seeds] = process.argv.slice(2)
if (!systems[name] || !forms[form] || seeds.length === 0) throw new Error(`Usage: ${Object.keys(systems).join('|')} broken|safe SEED...`)
if (name === 'nats' && !process.env.NATS_SERVER) throw new Error('Set NATS_SERVER to the path of nats-server 2.12')
const { image, plan = `${name}-plan.yaml`, flags = [] } = systems[name]
const cwd = mkdtempSync(join(tmpdir(), `chaos-${name}-${form}-`))
const env = { ...process.env, TROUPE_IMAGE_DIR: join(cwd, 'images'), TROUPE_REGISTRY_MIRRORS: '*=off' }
for (const folder of ['docs/examples/chaos', 'test/bench/chaos-systems'])
  for (const file of readdirSync(join(checkout, folder)))
    writeFileSync(join(cwd, file), forms[form](readFileSync(join(checkout, folder, file), 'utf8')))
symlinkSync(join(checkout, 'node_modules'), join(cwd, 'node_modules'))
execFileSync(process.execPath, [troupe, 'image', 'import', await image()], { cwd, env, stdio: 'pipe' })

for (const seed of seeds) {
  const search = [
    'chaos',
    'run',
    plan,
    '--random',
    '--budget',
    '10m',
    '--ephemeral',
    '--manifests',
    `${name}.yaml`,
    '--seed',
    seed,
    ...flags,
  ]
  const outputs = ['--shrink-runs', '0', '--json', '--report', `${seed}.html`, '--histories', seed]
  const namespaces = ['-mnpf', '--mount-proc', '--kill-child', 'sh', '-c', 'ip link set lo up; "$@"; exit $?', 'sh']
  const [json, log] = ['json', 'log'].map((extension) => join(cwd, `${seed}.${extension}`))
  const stdio = ['ignore', openSync(json, 'w'), openSync(log, 'w')]
  // Other clusters cannot see the processes of this one, and would take its temporary folders for leftovers.
  const TMPDIR = mkdtempSync(join(tmpdir(), 'search-'))
  const { status } = spawnSync('unshare', [...namespaces, process.execPath, troupe, ...search, ...outputs], {
    cwd,
    env: { ...env, TMPDIR },
    stdio,
  })
  rmSync(TMPDIR, { recursive: true, force: true })
  const { outcome, reasons, tries, searchMs } = JSON.parse(readFileSync(json, 'utf8') || '{}').search ?? {}
  const outcomes = tries?.map((one) => one.outcome)
  console.log(JSON.stringify({ name, form, seed, status, outcome, seconds: Math.round(searchMs / 1000), tries: outcomes, reasons, log }))
}
for (const path of ['images', 'image.tar']) rmSync(join(cwd, path), { recursive: true, force: true })
