/** `troupe up --in podman` with a real Podman, and the other commands on that cluster. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import t from 'tap'
import { selfSignedKeyPair } from '../../../src/base/pki/drivers/self-signed.js'
import { until } from '../../support/cluster.js'
import { buildImage, ociArchiveOf } from '../../support/image-builder.js'
import { imageArchive } from '../../support/images.js'
import { shellFor } from '../../support/kubectl.js'
import { validatingWebhook } from '../../support/manifests.js'
import { enterPodman, importBaseImage, podman } from '../../support/podman.js'
import { registryAccount, startRegistry } from '../../support/registry.js'
import { startTroupe, troupe } from '../../support/troupe.js'

const scratch = await enterPodman()
t.setTimeout(900_000)
const file = (name: string, text?: string): string => {
  if (text !== undefined) writeFileSync(join(scratch, name), text)
  return join(scratch, name)
}

await importBaseImage('localhost/base')
const registry = await startRegistry({ images: ['nginx'], basicAuth: true })
t.teardown(registry.stop)
mkdirSync(file('docker'))
file('docker/config.json', JSON.stringify({ auths: { [registry.host]: registryAccount } }))
const env = { ...registry.env, XDG_DATA_HOME: file('data'), TROUPE_STATE_DIR: file('state'), DOCKER_CONFIG: file('docker') }

async function ok(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await troupe(args, env)
  if (code !== 0) throw new Error(`troupe ${args.join(' ')} exited with ${code}: ${stderr}`)
  return stdout
}

const inPodman = ['--in', 'podman', '--base-image', 'localhost/base', '--replicas=1']
const containers = () => podman('ps', '--all', '--quiet')
const volumes = () => podman('volume', 'ls', '--quiet')
const page = (url: string) =>
  fetch(url).then(
    (response) => response.ok && response.text(),
    () => false,
  )
const listening = () => execFileSync('ss', ['-Hltn'], { encoding: 'utf8' }).match(/\S+:\d+/g)

const application = `
{ apiVersion: v1, kind: Pod, metadata: { name: web, labels: { app: web } }, spec: { volumes: [{ name: v, hostPath: { path: /project } }],
  containers: [{ name: web, image: 'nginx:1.27', volumeMounts: [{ name: v, mountPath: /v }] }] } }
---
{ apiVersion: v1, kind: Service, metadata: { name: web },
  spec: { type: LoadBalancer, selector: { app: web }, ports: [{ port: 8089, targetPort: 80, nodePort: 30080 }] } }`

let first: { server: string; pid: number; dataDir: string }

t.test('a detached cluster serves kubectl, published ports and the other commands', async (t) => {
  const hostFiles = [
    `--node-mount=${file('a, "b"')}:/project:ro`,
    '--manifests',
    file('app.yaml', application),
    `--kube-apiserver-arg=token-auth-file=${file('tokens.csv', 'secret,ann,1\n')}`,
  ]
  mkdirSync(file('a, "b"'))
  file('a, "b"/note', 'from the host')
  const ports = ['--publish', '8080:30080,127.0.0.2:8081:30080@node-1', '--publish', '8089', '--host-loopback-port', '9443']
  first = JSON.parse(
    await ok('up', ...inPodman, '--nodes=1', '--addons=cloud', ...ports, ...hostFiles, '--kubeconfig', file('merged'), '-d', '--json'),
  )
  const kubectl = shellFor(file('merged'))
  t.match(first, { runtime: { name: 'oci' }, container: { engine: 'podman' } })
  for (const port of [8080, 8089]) t.match(await until(`port ${port}`, () => page(`http://127.0.0.1:${port}`)), /Welcome to nginx/)
  t.match(await page('http://127.0.0.2:8081'), /Welcome to nginx/)
  t.equal(await kubectl.ok('exec web -- cat /v/note'), 'from the host')
  t.equal(await ok('node', 'exec', 'node-1', '--', 'cat', '/project/note'), 'from the host')
  t.equal(await kubectl.ok('exec -i web -- cat', 'through the tunnel'), 'through the tunnel')
  t.match(readFileSync(file('merged'), 'utf8'), first.server)
  t.match(await ok('kubeconfig'), first.server)

  const dashboard = JSON.parse(await ok('dashboard', '--no-open', '--json', '--port=8090'))
  t.match(await page(dashboard.url), /<html/)
  t.same(
    listening().sort(),
    [8080, 8089, 8090, new URL(first.server).port]
      .map((port) => `127.0.0.1:${port}`)
      .concat(registry.host, '127.0.0.2:8081', `127.0.251.1:${new URL(first.server).port}`)
      .sort(),
  )
  await ok('dashboard', '--stop')
  t.notOk(await page(dashboard.url))

  t.match(JSON.parse(await ok('status', '--json')), { state: 'running', pid: first.pid, dataDir: first.dataDir })
  await ok('kill', 'scheduler')
  t.match(await ok('events', 'scheduler'), /kill/)
  t.equal((await troupe(['kill', 'nobody'], env)).code, 4)
  t.match(await troupe(['token', 'create'], env), { code: 2, stderr: /"troupe token create" on a cluster in a container/ })
  await kubectl.ok('create configmap kept')
  await ok('store', 'snapshot', 'save', file('snapshot'))
  await ok('store', 'snapshot', 'status', file('snapshot'))

  t.match(await ok('image', 'import', await imageArchive('busybox')), /busybox:latest/)
  writeFileSync(file('foreign.tar'), await ociArchiveOf(await buildImage([], { architecture: 's390x' }), ['foreign:1']))
  for (const [platform, code] of Object.entries({ '': 8, s390x: 2, 'linux/s390x': 0 }))
    t.match(await troupe(['image', 'import', file('foreign.tar')], { ...env, TROUPE_IMAGE_PLATFORM: platform }), { code })
  t.match(await ok('image', 'ls'), /nginx.*registry/)
  t.match(await troupe(['image', 'import', file('missing.tar')], env), { code: 8, stderr: /missing\.tar/ })
  t.equal((await troupe(['image', 'import', process.execPath], env)).code, 8, 'a large file that is no archive')
  t.equal((await troupe(['image', 'rm', 'nginx:1.27'], env)).code, 5, 'the image is in use')
  t.notOk(existsSync(file('data/troupe/.images')), "this machine's store is not used")
})

t.test("the API server calls a webhook on the host's loopback", async (t) => {
  const { certificate: cert, key } = selfSignedKeyPair('host.troupe.internal')
  const server = createServer({ cert, key }, async (incoming, outgoing) => {
    const { request, ...review } = await json(incoming)
    const response = { uid: request.uid, allowed: false, status: { message: 'denied on the host' } }
    outgoing.writeHead(200, { 'content-type': 'application/json', connection: 'close' }).end(JSON.stringify({ ...review, response }))
  })
  await once(server.listen(9443, '127.0.0.1'), 'listening')
  t.teardown(() => void server.close())
  const configuration = validatingWebhook(['resourcequotas'], ['CREATE'])
  configuration.webhooks[0].clientConfig = { url: 'https://host.troupe.internal:9443', caBundle: btoa(cert) }
  const kubectl = shellFor(file('merged'))
  await kubectl.ok('create --validate=false -f -', JSON.stringify(configuration))
  const refusal = () => kubectl.ok('create quota q --dry-run=server').then(() => false, String)
  t.match(await until('the webhook is called', refusal), 'denied on the host')
})

t.test('a plain up restarts it from its volume, and a kill of the process ends the container', async (t) => {
  await ok('down')
  t.equal(containers(), '')
  t.match(await troupe(['image', 'ls'], env), { code: 3, stderr: /its images are in its container/ })
  t.match(await ok('list'), /troupe +stopped/)
  const up = startTroupe(['up'], env)
  await until('the banner', () => up.stdout().includes('API server') || up.child.exitCode !== null)
  t.match(up.stdout(), first.server)
  t.notMatch(up.stderr(), /Building/)
  t.match(await shellFor(file('merged')).ok('get configmap kept'), /kept/)
  t.match(await until('the published port', () => page('http://127.0.0.1:8080')), /Welcome to nginx/)
  await shellFor(file('merged')).ok('delete pod web')
  up.child.kill('SIGKILL')
  await until('the container to end', () => containers() === '')
  t.not(volumes(), '')
  await ok('delete')
  t.equal(volumes(), '')
  t.notOk(existsSync(first.dataDir))
  t.notMatch(readFileSync(file('merged'), 'utf8'), first.server)
})

t.test('a command runs on the host, and a failed start leaves nothing', async (t) => {
  const [command, failed] = await Promise.all([
    troupe(['up', ...inPodman, '--nodes=0', '--', 'sh', '-c', `cp "$KUBECONFIG" ${file('copy')}; exit 42`], env),
    troupe(['up', ...inPodman, '--name=bad', '--restore', file('app.yaml')], env),
  ])
  t.equal(command.code, 42, command.stderr)
  t.match(readFileSync(file('copy'), 'utf8'), /127\.0\.0\.1/)
  t.equal(failed.code, 8, failed.stderr)
  t.same([containers(), volumes(), await ok('list', '--json')], ['', '', '[]\n'])
})

t.test("a kind file's nodes, ports and mounts apply in the container", async (t) => {
  const node = {
    role: 'control-plane',
    extraPortMappings: [{ containerPort: 30_080, hostPort: 8082 }],
    extraMounts: [{ hostPath: file('site'), containerPath: '/project' }],
  }
  mkdirSync(file('site'))
  file('site/note', 'mounted')
  const config = file('kind.yaml', JSON.stringify({ kind: 'Cluster', apiVersion: 'kind.x-k8s.io/v1alpha4', nodes: [node] }))
  await ok('up', ...inPodman, '--config', config, '--manifests', file('app.yaml', application), '--kubeconfig', file('kind'), '-d')
  t.teardown(() => ok('delete'))
  const kubectl = shellFor(file('kind'))
  t.match(await until('the mapped port', () => page('http://127.0.0.1:8082')), /Welcome to nginx/)
  t.equal((await kubectl.ok('--context kind-kind get nodes -o name')).trim(), 'node/kind-control-plane')
  t.equal(await kubectl.ok('exec web -- cat /v/note'), 'mounted')
})
