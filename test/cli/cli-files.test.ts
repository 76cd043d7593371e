/** The command and the user's files: a shared kubeconfig, restores, folders with other files, and the registry of running clusters. */
import { spawn, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { openDataDir } from '../../src/cluster/threads/drivers/data-dir.js'
import { startOf } from '../../src/cluster/threads/drivers/process-identity.js'
import { leaveCluster } from '../../src/library/join.js'
import { enterOwnNetwork } from '../support/own-network.js'
import { troupe as run } from '../support/troupe.js'

// A restored cluster needs the loopback addresses of its source, which another file's cluster could claim in between.
await enterOwnNetwork()
const root = mkdtempSync(join(tmpdir(), 'troupe-cli-files-'))
const env = { TROUPE_STATE_DIR: join(root, 'state'), XDG_DATA_HOME: join(root, 'data') }
const troupe = (...args) => run(args, env)
const at = (name) => join(root, name)
const readJson = (path) => JSON.parse(readFileSync(path, 'utf8'))
const small = ['--runtime', 'sim', '--nodes', '0']
t.setTimeout(600_000)
t.teardown(() => rmSync(root, { recursive: true }))

function up(t, name, ...flags) {
  t.teardown(() => troupe('down', '--name', name))
  return troupe('up', '-d', '--json', '--start-timeout', '5m', '--name', name, ...flags)
}

function folder(name, files) {
  mkdirSync(at(name), { recursive: true })
  for (const [file, text] of Object.entries(files)) writeFileSync(join(at(name), file), text)
  return at(name)
}

t.test('clusters share a kubeconfig, and a temporary one takes its entries with it', async (t) => {
  const file = at('kubeconfig')
  const mine = { kind: 'Config', contexts: [{ name: 'work', context: { cluster: 'work' } }], 'current-context': 'work' }
  writeFileSync(file, JSON.stringify(mine))
  const contexts = () => readJson(file).contexts.map(({ name }) => name)
  writeFileSync(at('bad.yaml'), 'apiVersion: v1\nkind: Pod\nmetadata: {name: no-containers}\n')
  t.not((await up(t, 'failed', ...small, '--kubeconfig', file, '--manifests', at('bad.yaml'))).code, 0)
  t.same(readJson(file), mine, 'a failed start changes nothing')

  const both = [up(t, 'kept', ...small, '--kubeconfig', file), up(t, 'brief', ...small, '--ephemeral', '--kubeconfig', file)]
  t.match(await Promise.all(both), [{ code: 0 }, { code: 0 }])
  t.same(contexts().sort(), ['troupe-brief', 'troupe-kept', 'work'])
  for (const name of ['kept', 'brief'])
    t.same(JSON.parse((await troupe('kubeconfig', '--name', name)).stdout).contexts.length, 1, 'only its own credentials are printed')
  await troupe('down', '--name', 'brief')
  await up(t, 'kept', '--kubeconfig', file)
  t.equal(readJson(file)['current-context'], 'troupe-kept', 'up merges for a running cluster too')
  await troupe('down', '--name', 'kept')
  t.same(contexts(), ['work', 'troupe-kept'])

  writeFileSync(file, '{"broken')
  t.match(await up(t, 'refused', ...small, '--kubeconfig', file), { stderr: /Cannot update the kubeconfig/ })
  t.equal(readFileSync(file, 'utf8'), '{"broken')
  t.notOk(existsSync(at('data/troupe/refused')))
})

t.test('a restore follows replicas, and keeps the addresses of its Services', async (t) => {
  const [snapshot, config] = [at('snapshot'), at('one.yaml')]
  writeFileSync(config, 'replicas: 1\n')
  const replicasOf = async (name) => JSON.parse((await troupe('store', 'status', '--json', '--name', name)).stdout).replicas.length
  const stateOf = (name) => readJson(at(`data/troupe/${name}/state.json`))
  const onProcess = ['--runtime', 'process', '--nodes', '0']
  await up(t, 'source', ...onProcess)
  await troupe('store', 'snapshot', 'save', '--name', 'source', snapshot)
  t.match(await up(t, 'source', '--restore', snapshot), { stderr: /Cannot restore: cluster "source" is running/, stdout: /^$/ })
  t.match(await up(t, 'beside', '--restore', snapshot, '--config', config), { code: 2, stderr: /again with --runtime process/ })
  t.match(await up(t, 'beside', ...onProcess, '--restore', snapshot, '--config', config), { code: 0, stderr: /Services.*do not work/ })
  t.equal(await replicasOf('beside'), 1)
  await Promise.all(['source', 'beside'].map((name) => troupe('down', '--name', name)))

  await troupe('store', 'snapshot', 'restore', snapshot, '--replicas', '5', '--data-dir', at('data/troupe/five'))
  t.match(await up(t, 'five', ...onProcess, '--config', config), { code: 2, stderr: /replicas is 1, but .* was restored with 5/ })
  t.match(await up(t, 'five', ...onProcess), { code: 0 })
  t.equal(await replicasOf('five'), 5)
  t.equal(stateOf('five').loopback, stateOf('source').loopback)
})

t.test("a hub's snapshot does not start as an ordinary cluster", async (t) => {
  await up(t, 'hub', '--federation')
  await troupe('store', 'snapshot', 'save', '--name', 'hub', at('hub.snapshot'))
  await troupe('down', '--name', 'hub')
  t.match(await up(t, 'copy', ...small, '--restore', at('hub.snapshot')), { code: 5, stderr: /add --federation/ })
})

t.test("a folder with the user's files is not a data directory", async (t) => {
  const project = folder('project', { version: '1\n', kubeconfig: 'mine', 'notes.txt': 'mine' })
  await t.rejects(openDataDir(project), { code: 'DataDirUnusable', message: /holds no cluster/ })
  t.same(readdirSync(project), ['kubeconfig', 'notes.txt', 'version'])
  folder('volume/lost+found', {})
  const failed = await openDataDir(at('volume'))
  folder('volume', { 'audit.log': '' })
  await failed.discardIfNew()
  await failed.release()
  await t.resolves(
    openDataDir(at('volume')).then((dir) => dir.release()),
    'a failed first start leaves a data directory',
  )
})

t.test("leave removes a node's files and no others", async (t) => {
  const state = JSON.stringify({ node: { id: 'x', options: { nodeName: 'n' } } })
  const dataDir = folder('node', { version: '1\n', 'state.json': state, 'kubelet.conf': '', 'kubelet-server.pem': '', 'notes.txt': '' })
  folder('node/kubelet/pods', { file: '' })
  t.equal(await leaveCluster({ dataDir }), 'n')
  t.same(readdirSync(dataDir), ['notes.txt'])
})

t.test('a record whose pid is now another process is not a cluster', async (t) => {
  const bystander = spawn('sleep', ['600'])
  t.teardown(() => bystander.kill())
  const record = { name: 'old', pid: bystander.pid, socket: at('gone.sock'), dataDir: at('gone') }
  const elsewhere = { processStart: startOf(bystander.pid), scope: 'another boot' }
  for (const identity of [{}, elsewhere]) {
    const text = JSON.stringify({ ...record, ...identity })
    folder('state', { 'old.json': text, 'old.starting': text })
    t.match(await troupe('down', '--name', 'old'), { code: 0, stderr: /is not running/ })
  }
  t.equal(bystander.signalCode, null)
  folder('state', { 'package.json': '{"name": "mine"}' })
  await troupe('down', '--name', 'package')
  t.ok(existsSync(at('state/package.json')), 'a file that is not a record is kept')
})

const container = ['-Urp', '--fork', '--kill-child', '--mount-proc']
const namespaces = { skip: spawnSync('unshare', [...container, 'true']).status !== 0 && 'needs user namespaces' }

t.test('a cluster is found, and stopped, from another PID namespace', namespaces, async (t) => {
  const main = fileURLToPath(new URL('../../src/cli/main.js', import.meta.url))
  const inContainer = (...args) =>
    spawnSync('unshare', [...container, process.execPath, main, ...args], { env: { ...process.env, ...env }, encoding: 'utf8' })
  const { pid } = JSON.parse((await up(t, 'host', ...small, '--data-dir', `${at('slash')}/`)).stdout)
  t.match(inContainer('up', '--name', 'host', '--ephemeral'), { status: 5, stderr: /was not started with --ephemeral/ })
  t.match(inContainer('up', '--name', 'host', '--json'), { status: 0, stdout: `"pid":${pid}` })
  t.match(inContainer('down', '--name', 'host'), { status: 0, stderr: /is down/ })
  t.notOk(existsSync(at('slash/lock')))
})

t.test('a relative --kubeconfig is printed as an absolute path', async (t) => {
  const { stdout } = await up(t, 'relative', ...small, '--ephemeral', '--kubeconfig', relative('.', at('relative')))
  t.equal(JSON.parse(stdout).kubeconfig, at('relative'))
})
