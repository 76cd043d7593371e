/** What a cluster gets when no runtime or add-on is named, on a machine where the oci runtime does not work. */
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { createCluster } from '../../src/library/index.js'
import { apiOf, startCluster } from '../support/cluster.js'
import { useEnvironment } from '../support/environment.js'
import { troupe as run } from '../support/troupe.js'

t.setTimeout(600_000)
const home = mkdtempSync(join(tmpdir(), 'troupe-defaults-'))
useEnvironment(t, {
  TROUPE_OCI_ENGINE: 'none',
  TROUPE_STATE_DIR: join(home, 'state'),
  XDG_DATA_HOME: join(home, 'data'),
  KUBECONFIG: join(home, 'kubeconfig'),
})
const troupe = (line) => run(line.split(' '), {})
t.teardown(async () => {
  await troupe('delete')
  rmSync(home, { recursive: true, force: true })
})
const small = '--quiet --nodes 1 --replicas 1 --start-timeout 5m'
const threeLines = /Cannot use the oci runtime: .*\n.*--in docker.*\n.*--runtime sim.*\n?$/
const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' }, spec: { containers: [{ name: 'web', image: 'nginx' }] } }
const addons = async () =>
  JSON.parse((await troupe('ps --json')).stdout).flatMap(({ role, name }) => (role === 'addon' ? name.replace('-addon', '') : []))

await t.test('every default that would run an image fails in three lines', async (t) => {
  await t.rejects(createCluster({ nodes: 1 }), { code: 'RuntimeUnavailable', message: threeLines })
  writeFileSync(join(home, 'pod.json'), JSON.stringify(pod))
  writeFileSync(join(home, 'empty.yaml'), '# An empty file beside others is no mistake.\n')
  writeFileSync(join(home, 'plan.yaml'), '{name: one, duration: 1s, stableFor: 1s, steps: [{fault: {type: kill, actors: [scheduler]}}]}')
  for (const line of [
    'start -q',
    'up -q',
    'up -q -- node -v',
    `chaos run ${home}/plan.yaml --ephemeral --manifests ${home}/pod.json ${home}/empty.yaml`,
  ]) {
    const { code, stderr } = await troupe(line)
    t.not(code, 0, line)
    t.match(stderr, threeLines, line)
  }
})

await t.test('a cluster without nodes needs no runtime, and does not give later nodes another one', async (t) => {
  const dataDir = join(home, 'no-nodes')
  mkdirSync(dataDir)
  chmodSync(dataDir, 0o755)
  await (await startCluster(t, { dataDir, nodes: 0, replicas: 1 })).stop()
  await t.rejects(createCluster({ dataDir, nodes: 1 }), { code: 'RuntimeUnavailable' })
  if (process.platform !== 'win32') t.equal(statSync(dataDir).mode & 0o777, 0o700, 'an existing directory becomes private')
})

await t.test('a simulated cluster stays simulated, runs no command, and its snapshot names its runtime', async (t) => {
  const dataDir = join(home, 'simulated')
  await (await startCluster(t, { dataDir, runtime: 'sim', nodes: 1, replicas: 1, manifests: pod })).stop()
  const cluster = await startCluster(t, { dataDir, nodes: 1, replicas: 1 })
  t.equal(cluster.runtime.name, 'sim')
  await cluster.waitFor('pod/web', 'Ready')
  for (const command of ['true', 'false']) await t.rejects(cluster.client.exec('pod/web', [command]), /no stand-in matches/)
  const plan = { name: 'one', duration: '1s', stableFor: '1s', steps: [{ fault: { type: 'kill', actors: ['scheduler'] } }] }
  t.match((await cluster.chaos.run(plan).result).notChecked.join('\n'), 'no program ran')
  await cluster.stop()

  const snapshot = join(home, 'snapshot')
  t.equal((await troupe(`store snapshot save ${snapshot} --data-dir ${dataDir}`)).code, 0)
  t.match(await troupe(`start ${small} --restore ${snapshot}`), { code: 2, stderr: /Start it again with --runtime sim/ })
  t.equal((await troupe(`start ${small} --restore ${snapshot} --runtime sim`)).code, 0)
  const api = apiOf(readFileSync(join(home, 'data/troupe/troupe/kubeconfig'), 'utf8'))
  t.equal((await api.request('GET', '/api/v1/namespaces/default/pods/web')).status, 200, 'its objects are restored')
  api.close()
  await troupe('delete')
})

await t.test('up has every add-on, and options that 0.5.0 remembered keep their meaning', async (t) => {
  await troupe(`up -d ${small} --runtime sim`)
  t.strictSame((await addons()).sort(), ['cloud', 'ingress', 'logs', 'metrics', 'system'])
  const path = join(home, 'data/troupe/troupe/options.json')
  const { runtime, nodes, replicas } = JSON.parse(readFileSync(path, 'utf8')).options
  for (const [stored, expected] of [
    [{ runtime: 'oci,process,sim', addons: 'all' }, ['cloud', 'ingress', 'logs', 'metrics']],
    [{ runtime }, []],
  ]) {
    await troupe('stop')
    writeFileSync(path, JSON.stringify({ options: { nodes, replicas, ...stored }, fromFile: [] }))
    t.equal((await troupe('start -q')).code, 0)
    t.strictSame((await addons()).sort(), expected)
  }
})

await t.test('a command is refused together with flags for a lasting cluster', async (t) => {
  for (const flag of [`--data-dir ${home}/kept`, '--detach', '--json', '--forget all'])
    t.match(await troupe(`up --runtime sim ${flag} -- node -v`), {
      code: 2,
      stdout: /^$/,
      stderr: new RegExp(`remove ${flag.split(' ')[0]}( \\(dataDir in a --config file\\))?\\. To keep`),
    })
  t.notOk(existsSync(join(home, 'kept')))
})
