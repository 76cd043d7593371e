/** The URLs that `troupe status` prints, and the warnings of a cluster that lacks an add-on or cannot run real images. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { exposedBy, urlOf } from '../../src/cli/local-clusters/exposed.js'
import { connectCluster } from '../../src/library/index.js'
import { startCluster, until } from '../support/cluster.js'
import { buildImage, ociArchiveOf } from '../support/image-builder.js'
import { deployment, service } from '../support/manifests.js'
import { enterOwnNetwork } from '../support/own-network.js'
import { troupe as run } from '../support/troupe.js'

await enterOwnNetwork()
const root = mkdtempSync(join(tmpdir(), 'troupe-urls-'))
const env = { TROUPE_STATE_DIR: join(root, 'state'), XDG_DATA_HOME: join(root, 'data'), TROUPE_IMAGE_DIR: join(root, 'images') }
const troupe = (...args) => run(args, env)
const timeout = 300_000
t.setTimeout(2 * timeout)
t.teardown(() => rmSync(root, { recursive: true }))

t.test('each URL reaches the application', { timeout }, async (t) => {
  t.teardown(() => troupe('delete'))
  const { stdout } = await troupe(
    'up',
    '-d',
    '--runtime',
    'process',
    '--nodes',
    '1',
    '--replicas',
    '1',
    '--addons',
    'cloud,ingress',
    '--start-timeout',
    '5m',
  )
  t.match(stdout, 'Its pods can read and write your files')
  const cluster = await connectCluster({ kubeconfig: /Kubeconfig +(.*)/.exec(stdout)[1] })
  t.teardown(() => cluster.close())
  const container = { name: 'main', image: 'registry.k8s.io/e2e-test-images/agnhost:2.53', args: ['netexec', '--http-port=8080'] }
  const exposing = (name, type, app = 'web') => service(name, { type, selector: { app }, ports: [{ port: 8089, targetPort: 8080 }] })
  const paths = [{ path: '/echo', pathType: 'Prefix', backend: { service: { name: 'inner', port: { number: 8089 } } } }]
  const rules = ['web.localhost', 'web.test'].map((host) => ({ host, http: { paths } }))
  await cluster.apply([
    deployment('web', 1, { containers: [container] }),
    ...[exposing('balanced', 'LoadBalancer'), exposing('empty', 'NodePort', 'other'), exposing('inner'), exposing('ported', 'NodePort')],
    { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: { name: 'web' }, spec: { rules } },
  ])
  const urls = await until('all but one are ready', async () => {
    const { urls } = JSON.parse((await troupe('status', '--json')).stdout)
    return urls.filter(({ note }) => note).length === 1 && urls
  })
  t.match(urls, [
    { type: 'LoadBalancer', name: 'balanced', url: /^http:..127\.254\..*:8089$/ },
    { type: 'NodePort', name: 'empty', note: 'no pod is ready' },
    { type: 'NodePort', name: 'ported', namespace: 'default' },
    { type: 'Ingress', url: /^http:..web.localhost:\d+.echo$/, host: undefined },
    { type: 'Ingress', url: /^http:..127.0.0.1:\d+.echo$/, host: 'web.test' },
  ])
  for (const { url, host } of urls.filter(({ note }) => !note)) {
    const target = `${url.replace(/\/echo$/, '')}/echo?msg=hello`
    const flags = ['-sf', '--noproxy', '*', '--retry', '8', '--retry-all-errors', ...(host ? ['-H', `Host: ${host}`] : [])]
    t.equal(execFileSync('curl', [...flags, target], { encoding: 'utf8' }), 'hello', url)
  }
  t.match((await troupe('status')).stdout, `NodePort     default/ported  ${urls[2].url}\n`)
  t.notOk((await cluster.actors()).some(({ name }) => name === 'service-lb-controller'))
  await troupe('chaos', 'inject', 'api-error', 'requests.resource=services', 'code=403')
  t.match((await troupe('status')).stdout, /^URLs +unknown: /m)
  await troupe('chaos', 'heal')
  const archive = join(root, 'app.tar')
  writeFileSync(archive, await ociArchiveOf(await buildImage([[{ name: 'file', content: 'text' }]]), ['app:v1']))
  const warned = { code: 0, stderr: 'cluster "troupe" will not run this image' }
  t.match(await troupe('image', 'import', archive), warned)
  await troupe('stop')
  t.match(await troupe('image', 'import', archive), warned, 'also while it is stopped')
  t.notMatch((await troupe('image', 'import', archive, '--name', 'other')).stderr, 'will not run')
})

t.test('a URL prefers a published port, and a cluster in a container has no URL without one', async (t) => {
  const entry = {
    type: 'NodePort',
    namespace: 'a',
    name: 'b',
    scheme: 'http',
    clusterPort: 30080,
    listener: { address: '127.0.0.1', port: 30080 },
  }
  const published = (more) => [{ protocol: 'TCP', address: '0.0.0.0', hostPort: 8080, port: 30080, ...more }]
  t.equal(urlOf(entry, { publishedPorts: published(), isInContainer: true }).url, 'http://127.0.0.1:8080')
  for (const other of [{ protocol: 'UDP' }, { port: 80 }, { loadBalancer: '127.254.0.2' }]) {
    t.equal(urlOf(entry, { publishedPorts: published(other) }).url, 'http://127.0.0.1:30080')
    t.match(urlOf(entry, { publishedPorts: published(other), isInContainer: true }), { url: undefined, note: '--publish 0:30080' })
  }
  t.match(urlOf(entry, { isSimulated: true }), { url: undefined, note: 'sim' })
})

t.test("an Ingress's URL is HTTPS for the hosts of its certificates, on the port of the load balancer in front of it", async (t) => {
  const status = { loadBalancer: { ingress: [{ ip: '127.254.0.9' }] } }
  const rules = ['a.shop.test', 'b.a.shop.test'].map((host) => ({ host, http: { paths: [{}] } }))
  const ingresses = [{ metadata: { name: 'shop' }, spec: { tls: [{ hosts: ['*.shop.test'] }], rules }, status }]
  const services = [
    {
      metadata: { annotations: { 'cloud.troupe.dev/host-ports': '80:20080,443:20443' } },
      spec: { ports: [{ port: 80 }, { port: 443 }] },
      status,
    },
  ]
  t.strictSame(
    exposedBy({ ingresses, services }).map((one) => urlOf(one, {}).url),
    ['https://127.254.0.9:20443/', 'http://127.254.0.9:20080/'],
  )
})

t.test('a URL that this machine cannot use has a note', async (t) => {
  const ports = [
    { name: 'web', port: 80, nodePort: 30080 },
    { name: 'admin', port: 81, nodePort: 30081 },
  ]
  const metadata = { namespace: 'a', name: 'b', labels: { 'kubernetes.io/service-name': 'b' } }
  const urls = (ip, loadBalancerSourceRanges) => {
    const status = { loadBalancer: { ingress: [{ ip }] } }
    const services = [{ metadata, spec: { type: 'LoadBalancer', ports, loadBalancerSourceRanges }, status }]
    const ingresses = [{ metadata, spec: { defaultBackend: {} }, status }]
    const slices = [{ metadata, ports: [{ name: 'web' }], endpoints: [{}] }]
    return exposedBy({ services, ingresses, slices, failures: [], joinedNodes: [] }).map((one) => urlOf(one, {}))
  }
  const open = { url: 'http://127.254.0.9:80', note: undefined }
  t.match(urls('127.254.0.9', ['127.0.0.0/8']), [open, { note: /^no pod is ready$/ }, open])
  t.match(urls('127.254.0.9', ['10.0.0.0/8']), [
    { url: 'http://127.0.0.1:30080', note: /loadBalancerSourceRanges.*NodePort/ },
    { url: 'http://127.0.0.1:30081' },
    { url: undefined, note: 'loadBalancerSourceRanges' },
  ])
  t.match(urls('192.0.2.1'), Array(3).fill({ url: 'http://192.0.2.1', note: 'may not reach it' }))
})

t.test('only a load balancer that nothing serves gets an event that names the add-on', { timeout }, async (t) => {
  const { client, apply } = await startCluster(t, { nodes: 0, runtime: 'sim' })
  const type = 'LoadBalancer'
  await apply([service('served', { type }), service('classed', { type, loadBalancerClass: 'example.com/own' }), service('plain')])
  await client.patch('service/served', { status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } } }, { subresource: 'status' })
  await apply(service('unserved', { type }))
  const list = () => client.list('events', { fieldSelector: 'reason=NoLoadBalancerProvider' })
  await until('the event is there', async () => (await list()).some(({ involvedObject }) => involvedObject.name === 'unserved'))
  t.match(await list(), { length: 1, 0: { message: 'add-on "cloud"', type: 'Warning' } })
})
