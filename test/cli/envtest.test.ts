/** Drives the launchers of `troupe envtest` with the files, flags, health checks and signals of controller-runtime's envtest. */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { launcherDataDir } from '../../src/cli/envtest/etcd.js'
import { probePort } from '../../src/cluster/threads/drivers/port.js'
import { createPki } from '../../src/cluster/threads/pki/drivers/pki.js'
import { renderKubeconfig } from '../../src/cluster/threads/pki/kubeconfig.js'
import { createWebhookClient } from '../../src/kubernetes/apiserver/egress/webhook-client.js'
import { apiOf, until } from '../support/cluster.js'
import { httpOutbound } from '../support/egress.js'
import { noTool, realEtcd } from '../support/real-etcd.js'
import { troupe } from '../support/troupe.js'

t.setTimeout(240_000)

const scratch = mkdtempSync(join(tmpdir(), "troupe envtest's-"))
t.teardown(() => rmSync(scratch, { recursive: true, force: true }))
process.env['TROUPE_STATE_DIR'] = join(scratch, 'state')
const envtest = (...args) => troupe(['envtest', ...args], { XDG_CACHE_HOME: scratch })
const assets = (await envtest()).stdout.trim()

const [serving, clients, signer] = ['serving', 'clients', 'signer'].map((clusterName) =>
  createPki({ clusterName, dnsNames: ['localhost'], ipAddresses: ['127.0.0.1'] }),
)
for (const [name, pem] of Object.entries({
  'apiserver.crt': serving.serverCertificate,
  'apiserver.key': serving.serverKey,
  'client-cert-auth-ca.crt': clients.caCertificate,
  'sa-signer.crt': signer.caCertificate,
  'sa-signer.key': signer.caKey,
}))
  writeFileSync(join(scratch, name), pem)

const argsOf = (flags) => Object.entries(flags).map(([name, value]) => `--${name}=${value}`)
const isHealthy = (response) =>
  response.then(
    ({ status }) => status === 200,
    () => false,
  )

async function start(t, program, args, checkHealth) {
  const child = spawn(program, args, { stdio: ['ignore', 'ignore', 'pipe'] })
  let stderr = ''
  child.stderr.on('data', (text) => (stderr += text))
  const closed = once(child, 'close')
  const stop = async (signal = 'SIGTERM') => {
    child.kill(signal)
    return (await closed)[0]
  }
  t.teardown(() => stop())
  await until(`${program} is healthy`, () => child.exitCode !== null || isHealthy(checkHealth()))
  if (child.exitCode !== null) throw new Error(stderr)
  return stop
}

async function startEtcd(t, ...wrapper) {
  const url = `http://127.0.0.1:${await probePort('127.0.0.1', 0)}`
  const flags = { 'advertise-client-urls': url, 'listen-client-urls': url, 'listen-peer-urls': 'http://localhost:0' }
  const [program, ...args] = [...wrapper, join(assets, 'etcd'), ...argsOf(flags), '--data-dir', mkdtempSync(join(scratch, 'data-'))]
  return { url, stop: await start(t, program, args, () => fetch(`${url}/health`)) }
}

async function startApiServer(t, directory, etcdUrl, flags = {}) {
  const port = await probePort('127.0.0.1', 0)
  const server = `https://127.0.0.1:${port}`
  const api = apiOf(renderKubeconfig({ name: 'envtest', server, pki: { ...clients, caCertificate: serving.caCertificate } }))
  t.teardown(() => api.close())
  const args = argsOf({
    'allow-privileged': true,
    'authorization-mode': 'RBAC',
    'bind-address': '127.0.0.1',
    'cert-dir': scratch,
    'client-ca-file': join(scratch, 'client-cert-auth-ca.crt'),
    'disable-admission-plugins': 'ServiceAccount',
    'etcd-servers': etcdUrl,
    'secure-port': port,
    'service-account-issuer': `${server}/`,
    'service-account-key-file': join(scratch, 'sa-signer.crt'),
    'service-account-signing-key-file': join(scratch, 'sa-signer.key'),
    'service-cluster-ip-range': '10.0.0.0/24',
    ...flags,
  })
  const stop = await start(t, join(directory, 'kube-apiserver'), args, () => api.request('GET', '/healthz'))
  await until('the default namespace exists', () => isHealthy(api.request('GET', '/api/v1/namespaces/default')))
  return { api, stop }
}

const deployments = '/apis/apps/v1/namespaces/default/deployments'
const labels = { app: 'web' }
const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'nginx' }] } }
const web = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec: { selector: { matchLabels: labels }, template } }

t.test('the default is an API server alone; its data outlives it, and --nodes runs workloads', async (t) => {
  for (const name of ['etcd', 'kube-apiserver'])
    t.notMatch(String(execFileSync(join(assets, name), ['--help'])), /--insecure-port|--unsafe-no-fsync/)
  const etcd = await startEtcd(t)
  const alone = await startApiServer(t, assets, etcd.url)
  t.equal((await alone.api.request('POST', deployments, web)).status, 201)
  const service = await until(
    'the kubernetes Service exists',
    async () => (await alone.api.request('GET', '/api/v1/services')).body.items[0],
  )
  t.equal(service.spec.clusterIP, '10.0.0.1')
  for (const resource of ['nodes', 'serviceaccounts', 'pods'])
    t.same((await alone.api.request('GET', `/api/v1/${resource}`)).body.items, [])
  t.equal(await alone.stop(), 0)

  const { path, ...extras } = JSON.parse((await envtest('--nodes', '1', '--json')).stdout)
  t.same(extras, { controllers: true, nodes: 1 })
  const whole = await startApiServer(t, path, etcd.url)
  await until('the Deployment is ready', async () => (await whole.api.request('GET', `${deployments}/web`)).body.status.readyReplicas === 1)
  t.same([await whole.stop(), await etcd.stop()], [0, 0])
})

t.test('the API server waits for an etcd on 0.0.0.0, and troupe commands reach the cluster', async (t) => {
  const port = await probePort('127.0.0.1', 0)
  const url = `http://0.0.0.0:${port}`
  const waiting = launcherDataDir(url, new AbortController().signal)
  await start(t, join(assets, 'etcd'), ['-data-dir', join(scratch, 'any'), '--listen-client-urls', url], () =>
    fetch(`http://127.0.0.1:${port}/health`),
  )
  t.equal(await waiting, join(scratch, 'any', 'troupe'))
  await t.rejects(fetch(`http://127.0.0.2:${port}/health`), 'it listens only on 127.0.0.1')
  const command = (...args) => troupe(args, { TROUPE_STATE_DIR: process.env['TROUPE_STATE_DIR'], XDG_DATA_HOME: join(scratch, 'share') })
  const listed = () => until('the cluster is listed', async () => JSON.parse((await command('list', '--json')).stdout)[0]?.name)
  const killed = await startApiServer(t, assets, url)
  await listed()
  await killed.stop('SIGKILL')
  const { api, stop } = await startApiServer(t, assets, url)
  const name = await listed()
  t.equal((await api.request('POST', deployments, web)).status, 201)
  t.equal((await command('reset', '--name', name)).code, 0)
  t.same((await api.request('GET', deployments)).body.items, [])
  await stop()
  t.same(readdirSync(process.env['TROUPE_STATE_DIR']), [], 'no record stays, not even that of the killed one')
})

t.test('with a list of controllers, objects are collected and namespaces deleted, but a Deployment gets no ReplicaSet', async (t) => {
  const { stdout } = await envtest('--controllers', 'garbagecollector,namespace', '--kubernetes-version', '1.35')
  const harmless = { v: 6, 'endpoint-reconciler-type': 'none', 'etcd-prefix': '/other' }
  const { api } = await startApiServer(t, stdout.trim(), (await startEtcd(t)).url, harmless)
  t.match((await api.request('GET', '/version')).body, { emulationMinor: '35' })
  await api.request('POST', deployments, web)
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Secret', name: 'gone', uid: '1' }]
  const created = [
    await api.request('POST', '/api/v1/namespaces/default/configmaps', { metadata: { name: 'owned', ownerReferences } }),
    await api.request('POST', '/api/v1/namespaces', { metadata: { name: 'old' } }),
  ]
  t.match(created, [{ status: 201 }, { status: 201 }])
  await api.request('DELETE', '/api/v1/namespaces/old')
  for (const path of ['/api/v1/namespaces/old', '/api/v1/namespaces/default/configmaps/owned'])
    await until(`${path} is gone`, async () => (await api.request('GET', path)).status === 404)
  t.same((await api.request('GET', '/apis/apps/v1/replicasets')).body.items, [])
  t.equal(JSON.parse((await envtest('--controllers', '--json')).stdout).controllers, true)
  const repeated = await envtest('--controllers', 'job', '--controllers', 'namespace', '--json')
  t.same(JSON.parse(repeated.stdout).controllers, ['job-controller', 'namespace-controller'])
})

t.test(
  "warnings and refusals reach the stderr of a parent that discards the launcher's",
  { skip: process.platform !== 'linux' },
  async (t) => {
    const output = (redirect) =>
      String(
        execFileSync('sh', [
          '-c',
          `{ "$@" ${redirect}; true; } 2>&1 | cat`,
          'sh',
          join(assets, 'kube-apiserver'),
          '--v=6',
          '--insecure-port=8080',
        ]),
      )
    const once = /^troupe kube-apiserver: warning: --v=6 has no effect: .*\ntroupe kube-apiserver: --insecure-port was removed.*\n$/
    t.match(output(''), once)
    // dash would redirect its own stderr too, for the duration of a simple command.
    t.match(output('>/dev/null 2>&1 & wait'), once)
  },
)

/** Like the scaffolds of kubebuilder 4, it deletes and reinstalls $(ENVTEST), and ignores the exit code of `use`. */
const projectMakefile = `ENVTEST = bin/setup-envtest
test: envtest
\t@echo $(firstword $(MAKEFILE_LIST))
\t@"$(shell $(ENVTEST) use $(VERSION) --bin-dir bin -p path)/kube-apiserver" --version
envtest: $(ENVTEST)
$(ENVTEST): bin/new
\trm -f $(ENVTEST) bin/setup-envtest && false
bin/new:
\t@touch $@
`

t.test('--makefile stands in for setup-envtest', { skip: spawnSync('make', ['--version']).status !== 0 && 'install make' }, async (t) => {
  const project = mkdtempSync(join(tmpdir(), 'troupe-make-'))
  t.teardown(() => rmSync(project, { recursive: true, force: true }))
  mkdirSync(join(project, 'bin'))
  writeFileSync(join(project, 'bin/setup-envtest'), 'the real program')
  writeFileSync(join(project, 'Makefile'), projectMakefile)
  const makefile = async (name, ...args) => (await envtest('--makefile', '--dir', join(project, name), ...args)).stdout.trim()
  const [asked, pinned] = [await makefile('asked'), await makefile('pinned', '--kubernetes-version', '1.35.x')]
  const make = (MAKEFILES, VERSION) =>
    spawnSync('make', [], { cwd: project, encoding: 'utf8', env: { PATH: process.env.PATH, MAKEFILES, VERSION } })

  t.match(make(asked, '1.34.1'), { status: 0, stdout: /^Makefile\nKubernetes v1.34.0\n$/, stderr: /Using Troupe as Kubernetes 1.34/ })
  t.ok(existsSync(join(project, 'bin/new')), "the install rule's prerequisites are still made")
  t.match(make(pinned, '1.30.0'), { status: 0, stdout: /v1.35.0/ })
  t.match(make(asked, '1.30.0'), {
    status: 2,
    stderr: /kube-apiserver: The project asks for Kubernetes 1.30.0, .* --kubernetes-version 1.34/,
  })
  t.equal(readFileSync(join(project, 'bin/setup-envtest'), 'utf8'), 'the real program')

  const standIn = (...args) => spawnSync(join(project, 'asked/troupe-setup-envtest'), args, { encoding: 'utf8' })
  t.match(standIn('use', '-i', '--force=false', '-p', 'env'), { status: 0, stdout: /^export KUBEBUILDER_ASSETS='.*\/1.36'\n$/ })
  t.match(standIn('use', '--prnt=path'), { status: 2, stderr: /unknown flag --prnt/ })
  t.match(await envtest('--makefile'), { code: 2, stderr: /make cannot use .* Choose another --dir/ })
})

t.test('a real etcd can replace the launcher', { skip: noTool('etcd') }, async (t) => {
  const etcd = await realEtcd()
  t.teardown(() => etcd.stop())
  const { api, stop } = await startApiServer(t, assets, `http://${etcd.endpoint}`)
  await api.request('POST', deployments, web)
  const body = JSON.stringify({ key: btoa('/registry/deployments/default/web') })
  t.match(await (await fetch(`http://${etcd.endpoint}/v3/kv/range`, { method: 'POST', body })).json(), { count: '1' })
  await stop()
})

t.test('a webhook works as envtest configures it: a doubled slash, and the serving certificate as caBundle', async (t) => {
  const tls = { cert: serving.serverCertificate, key: serving.serverKey }
  const server = createServer(tls, (request, response) => response.end(JSON.stringify({ path: request.url })))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  const url = `https://127.0.0.1:${server.address().port}//validate`
  const callWebhook = createWebhookClient({ outbound: httpOutbound })
  const call = (ca) => callWebhook({ client: { url, caBundle: btoa(ca) }, review: {}, timeoutMs: 60_000 })
  t.equal((await call(serving.serverCertificate)).path, '/validate')
  await t.rejects(call(serving.adminCertificate), /certificate/, 'another certificate of the same CA is not trusted')
})

t.test('a launcher exits when its parent is killed', async (t) => {
  const { url, stop } = await startEtcd(t, 'sh', '-c', '"$@" & wait', 'sh')
  await stop('SIGKILL')
  t.notOk(await isHealthy(fetch(`${url}/health`)))
})

t.test('bad input is reported', async (t) => {
  const launch = (name, ...args) => spawnSync(join(assets, name), args, { encoding: 'utf8' })
  const { url } = await startEtcd(t)
  t.match(launch('etcd', '--max-request-bytes=1'), { status: 2, stderr: /--max-request-bytes=1 is not supported/ })
  t.match(launch('kube-apiserver', `--etcd-servers=${url}`, '--secure-prot=1'), { status: 2, stderr: /did you mean --secure-port/ })
  t.match(await envtest('--kubernetes-version', '1.33'), { code: 2, stderr: /must be one of 1.34, 1.35, 1.36/ })
  t.match(await envtest('--nodes', '99999'), { code: 2, stderr: /nodes is 99999/ })
  const dir = mkdtempSync(join(scratch, 'bin-'))
  writeFileSync(join(dir, 'kube-apiserver'), 'a real binary')
  t.match(await envtest('--dir', dir), { code: 8, stderr: /not written by Troupe/ })
  t.same([readdirSync(dir), readFileSync(join(dir, 'kube-apiserver'), 'utf8')], [['kube-apiserver'], 'a real binary'])
})
