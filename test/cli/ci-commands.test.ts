/** What a CI script does with one background cluster: configure its nodes, repeat `up`, inject faults and export its logs. */

import { createPrivateKey } from 'node:crypto'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { connectCluster } from '../../src/library/index.js'
import { until } from '../support/cluster.js'
import { codeBlocks } from '../support/doc-examples.js'
import { troupe } from '../support/troupe.js'

t.setTimeout(600_000)
const slow = { timeout: 300_000 }

const home = mkdtempSync(join(tmpdir(), 'troupe-ci-'))
const at = (...path) => join(home, ...path)
const read = (...path) => readFileSync(at(...path), 'utf8')
const command = (...args) => troupe(args, { TROUPE_STATE_DIR: at('state'), XDG_DATA_HOME: at('share') })
const file = (name, text) => {
  writeFileSync(at(name), text)
  return at(name)
}
t.teardown(async () => {
  await cluster?.close()
  await command('down')
  rmSync(home, { recursive: true, force: true, maxRetries: 5 })
})

let cluster = null
async function up(...flags) {
  const { code, stdout, stderr } = await command('up', '-d', '--json', ...flags)
  if (code !== 0) throw new Error(stderr)
  cluster = await connectCluster({ kubeconfig: JSON.parse(stdout).kubeconfig })
}
const config = file('nodes.yaml', codeBlocks('docs/reference/configuration.md').find(({ file }) => file === 'nodes.yaml').text)
const logFlags = ['--kubelet-arg', 'container-log-max-size=1Ki', '--kubelet-arg', 'container-log-max-files=3']
const flags = ['--config', config, '--runtime', 'process', '--addons', 'none', '--replicas', '1', '--stop-grace-period', '0', ...logFlags]
await up(...flags)

const pod = (name, script, spec = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { containers: [{ name: 'c', image: 'busybox', command: ['sh', '-c', script] }], ...spec },
})

t.test('each node has its own labels and taints, also after a reset', slow, async (t) => {
  await cluster.reset()
  const [first, second] = await cluster.client.list('nodes')
  t.same([first.metadata.labels.tier, first.spec.taints], [undefined, undefined])
  t.has(second.metadata.labels, { tier: 'db', 'node-role.kubernetes.io/worker': '' })
  t.same(second.spec.taints, [
    { key: 'dedicated', value: 'db', effect: 'NoSchedule' },
    { key: 'spot', effect: 'PreferNoSchedule' },
  ])
})

t.test('up succeeds only with the manifests that the running cluster got', slow, async (t) => {
  const write = (value) => file('app.yaml', `{apiVersion: v1, kind: ConfigMap, metadata: {name: app}, data: {a: ${value}}}`)
  const start = (path) => command('up', '-d', '--name', 'edited', '--runtime', 'sim', '--nodes', '0', '--ephemeral', '--manifests', path)
  t.teardown(() => command('stop', '--name', 'edited'))
  t.match(await start(write('first')), { code: 0 })
  t.match(await start(write("'first'")), { code: 0, stderr: /already running/ })
  t.match(await start(write('second')), { code: 5, stderr: /--manifests have changed .* Run "troupe stop --name edited" first/ })
})

t.test('up succeeds only with options that the running cluster has', slow, async (t) => {
  for (const same of [
    flags,
    [],
    ['--nodes', '2', '--runtime', 'oci,process', '--api-servers', '1', '--addons', 'none', '--forget', 'chaos'],
  ])
    t.match(await command('up', '-d', ...same), { code: 0, stderr: /already running/ })
  const others = [
    ...['--nodes 3', '--runtime sim', '--addons ingress', '--chaos', '--port 1', '--kubernetes-version 1.34'],
    ...[
      '--kubelet-arg container-log-max-files=4',
      '--disable dns',
      '--node-label node-1:a=b',
      '--forget replicas',
      `--manifests ${config}`,
    ],
  ]
  const { code, stdout, stderr } = await command('up', '-d', '--json', ...others.flatMap((flag) => flag.split(' ')))
  t.same([code, stdout], [5, ''])
  for (const flag of others) t.match(stderr, flag)
  t.match(await command('up', '-d', '--ephemeral'), { code: 5, stderr: '--ephemeral' })
  t.match(await command('up', '-d', '--data-dir', at('other')), { code: 5, stderr: '--data-dir' })
  t.notMatch((await command('up', '-d', '--json')).stdout, 'container-log', 'the options are not printed')
})

t.test("logs rotate at the kubelet's limits", slow, async (t) => {
  await cluster.apply(pod('talk', 'seq 500', { restartPolicy: 'Never' }))
  await cluster.waitFor('pod/talk', ({ status }) => status.phase === 'Succeeded')
  t.match(await cluster.client.logs('pod/talk'), /^(4\d\d\n){0,25}500\n$/)
  t.equal(readdirSync(at('share/troupe/troupe/nodes'), { recursive: true }).filter((path) => /talk.*\/0\.log/.test(path)).length, 3)
})

t.test('chaos inject', slow, async (t) => {
  const fault = file('fault.yaml', 'type: api-error\ncode: 500\nrequests: {resource: limitranges, verb: get}')
  const { stdout } = await command('chaos', 'inject', fault, 'message=a: *b')
  await t.rejects(cluster.client.get('limitrange/a'), /a: \*b/)
  t.match(await command('chaos', 'heal', stdout.trim()), { code: 0, stdout: /hits: [1-9]/ })
  await t.rejects(cluster.client.get('limitrange/a'), /not found/)
  t.match(await command('chaos', 'heal', stdout.trim()), { code: 1, stderr: stdout.trim() })
  t.match(JSON.parse((await command('chaos', 'inject', 'kill', 'actors=scheduler', '--json')).stdout), { hits: 1, active: false })
  t.not((await command('chaos', 'inject', 'pod-kill', 'selector={labelSelectors: {app: none}}')).code, 0, 'it hit nothing')
  t.match(await command('chaos', 'inject', '{type: kill, actors: scheduler, actor: x}'), { code: 2, stderr: 'actor' })
  t.match(await command('chaos', 'inject', 'kill', 'scheduler'), { code: 2, stderr: 'NAME=VALUE' })
})

t.test('export logs', slow, async (t) => {
  await cluster.apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'key' }, stringData: { key: 'earlier-value' } })
  await cluster.apply([
    pod('again', 'echo before; echo hidden-value earlier-value; exit 1'),
    pod('pending', '', { nodeSelector: { no: 'node' } }),
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'key' }, stringData: { key: 'hidden-value' } },
  ])
  await until('it backs off', async () => {
    const [{ restartCount, state }] = (await cluster.client.get('pod/again')).status.containerStatuses
    return restartCount > 1 && !state.running
  })
  await command('chaos', 'inject', 'api-error', 'code=500', 'requests.resource=configmaps')
  t.match(await command('export', 'logs', at('out')), { code: 1, stderr: 'incomplete' })
  t.match(read('out/errors.txt'), 'resources/configmaps.json')
  await command('chaos', 'heal')
  const whole = await command('export', 'logs', at('out'), '--json')
  t.match(whole, { code: 0 })
  t.notOk(existsSync(at('out/errors.txt')))
  t.match(read('out/pods/default/again/c.previous.log'), /Z before\n/)
  t.match(read('out/pods/default/talk/c.log'), /Z 500\n/)
  t.match(read('out/resources/events.json'), 'FailedScheduling')
  t.match(read('out/summary.txt'), 'default/pending Pending')
  t.match(read('out/actors.log'), 'scheduler')
  const everything = JSON.parse(whole.stdout)
    .files.map((name) => read('out', name))
    .join()
  t.match(read('out/pods/default/again/c.previous.log'), /Z <secret> <secret>\n/)
  for (const secret of ['hidden-value', 'earlier-value', btoa('hidden-value'), 'PRIVATE KEY']) t.notOk(everything.includes(secret), secret)
  t.match(await command('export', 'logs', config), { code: 8, stderr: 'Cannot write' })
})

t.test("a checkpoint's name has the same limit as in the API", slow, async (t) => {
  t.match(await command('checkpoint', 'a'.repeat(254)), { code: 2, stderr: '1 to 253 characters' })
})

t.test('an output directory that cannot be created is an error, not a hang', slow, async (t) => {
  const plan = file('plan.yaml', '{ name: a, duration: 1s, clients: [{ name: a, model: register, command: a }] }')
  const out = '/proc/nowhere/out'
  for (const args of [
    ['export', 'logs', out],
    ['study', 'export', out],
    ['chaos', 'run', plan, '--histories', out],
    ['hunt', '--workload', plan, '--out', out, '--', 'operator'],
  ])
    t.match(await command(...args), { code: 8, stderr: '/proc/nowhere' }, args.join(' '))
})

t.test('a later start', slow, async (t) => {
  await cluster.client.patch('node/node-2', { metadata: { labels: { own: 'kept' } } })
  await cluster.close()
  await command('down')
  t.match(await command('up', '-d', '--node-label', 'node-3:a=b'), { code: 2, stderr: '"node-3" is not among' })
  t.match(await command('up', '-d', '--node-label', 'node-1:a=b', '--node-taint', 'node-2:a:Never'), { code: 2, stderr: /node-2.*Never/ })
  t.match(await command('export', 'logs', at('failed')), { code: 3 })
  t.match(read('failed/up.log'), 'Never', 'the log of a failed start is exported')

  const key = createPrivateKey(read('share/troupe/troupe/pki/admin.key'))
  file('share/troupe/troupe/pki/admin.key', key.export({ type: 'pkcs8', format: 'pem' }))
  await up('--forget', 'node-taint', '--node-label', 'node-2:kubernetes.io/arch=s390x')
  const [first, { metadata, spec }] = await cluster.client.list('nodes')
  t.same([first.metadata.labels.a, metadata.labels.tier, spec.taints], [undefined, undefined, undefined])
  t.has(metadata.labels, { own: 'kept', 'kubernetes.io/arch': 's390x' })
  const keyOf = (kubeconfig) => atob(JSON.parse(kubeconfig).users[0].user['client-key-data'])
  t.equal(
    keyOf((await command('kubeconfig')).stdout),
    key.export({ type: 'sec1', format: 'pem' }),
    'an older key gets the form that Java reads',
  )
  t.match(keyOf(await cluster.kubeconfigFor({ user: 'a' })), 'BEGIN EC PRIVATE KEY')
})
