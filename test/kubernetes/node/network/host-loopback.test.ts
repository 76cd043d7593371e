/** The routes on which a component of the host connects for a pod, in a whole cluster. The servers are this test's own. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import t from 'tap'
import { selfSignedKeyPair } from '../../../../src/base/pki/drivers/self-signed.js'
import { openImageStore } from '../../../../src/kubernetes/images/drivers/store.js'
import { apiOf, startCluster, until } from '../../../support/cluster.js'
import { serve, temporaryStore } from '../../../support/image-store.js'
import { enterOwnNetwork } from '../../../support/own-network.js'

await enterOwnNetwork({ tools: ['nft', 'crun'] })
t.setTimeout(200_000)
execFileSync('mount', ['-t', 'tmpfs', 'none', '/var/cache'])
process.env.TROUPE_IMAGE_DIR = '/var/cache/images'

const ports = { closed: 7000, open: 7001, closedTls: 7002, openTls: 7003 }
const { certificate: cert, key } = selfSignedKeyPair('localhost')
const reached: number[] = []
for (const [name, port] of Object.entries(ports)) {
  const server = name.endsWith('Tls') ? createSecureServer({ cert, key }) : createServer()
  server.on('connection', () => reached.push(port)).on('request', (_, response) => response.end('reached'))
  await once(server.listen(port, '127.0.0.1').unref(), 'listening')
}
t.beforeEach(() => reached.splice(0))

t.test('an Ingress and the node proxy reach only the named ports, and a webhook any', { timeout: 180_000 }, async (t) => {
  const hostLoopbackPorts = [ports.open, ports.openTls]
  const options = { runtime: 'oci', nodes: 1, replicas: 1, addons: 'ingress', hostLoopbackPorts, dataDir: '/var/cache/data' }
  const { apply, client, kubeconfig, waitFor } = await startCluster(t, options)
  const api = apiOf(kubeconfig)
  t.teardown(() => api.close())

  const paths = [ports.closed, ports.open].map((number) => ({
    path: `/${number}`,
    pathType: 'Prefix',
    backend: { service: { name: 'local', port: { number } } },
  }))
  await apply([
    { apiVersion: 'v1', kind: 'Service', metadata: { name: 'local' }, spec: { type: 'ExternalName', externalName: 'localhost' } },
    { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: { name: 'local' }, spec: { rules: [{ http: { paths } }] } },
  ])
  const { status } = await waitFor('ingress/local', ({ status }) => status?.loadBalancer?.ingress !== undefined)
  const ingress = `http://127.0.0.1:${status.loadBalancer.ingress[0].ports[0].port}`
  const viaIngress = (port: number) => fetch(`${ingress}/${port}`).then((response) => response.text(), String)
  await until('the Ingress serves', async () => (await viaIngress(ports.open)) === 'reached')
  t.match(await viaIngress(ports.closed), `--host-loopback-port ${ports.closed}`)

  async function viaNode(Port: number): Promise<string> {
    const status = { addresses: [{ type: 'InternalIP', address: '127.0.0.1' }], daemonEndpoints: { kubeletEndpoint: { Port } } }
    await client.create({ apiVersion: 'v1', kind: 'Node', metadata: { name: `port-${Port}` }, status })
    return (await api.request('GET', `/api/v1/nodes/port-${Port}/proxy/`)).text
  }
  t.match(await viaNode(ports.closedTls), `--host-loopback-port ${ports.closedTls}`)
  t.equal(await viaNode(ports.openTls), 'reached')
  t.strictSame([...new Set(reached)], hostLoopbackPorts)

  const webhook = {
    name: 'local.example.test',
    clientConfig: { url: `https://127.0.0.1:${ports.closedTls}` },
    rules: [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['secrets'] }],
    failurePolicy: 'Ignore',
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
  }
  const kind = 'ValidatingWebhookConfiguration'
  await apply({ apiVersion: 'admissionregistration.k8s.io/v1', kind, metadata: { name: 'local' }, webhooks: [webhook] })
  await until('the webhook is called', async () => {
    await client.create({ apiVersion: 'v1', kind: 'Secret', metadata: { generateName: 'secret-' } })
    return reached.includes(ports.closedTls)
  })
})

t.test("a registry in the cluster cannot send a pod's pull on to a closed port", async (t) => {
  const { env } = temporaryStore(t)
  let target = ''
  const registry = await serve(t, ({ url = '' }, response) => {
    if (url.includes('/redirect/')) response.writeHead(307, { location: target }).end()
    else response.writeHead(401, { 'www-authenticate': `Bearer realm="${target}"` }).end()
  })
  async function pull(repository: string, to: string, isNodePort = true): Promise<string> {
    const network = { publishedPorts: [], hostLoopbackPorts: [ports.open], contains: () => false, servesOnHost: () => isNodePort }
    const store = openImageStore({ env }, { clusterNetwork: network })
    target = `http://${to}/`
    const failure = await store.pull(`${registry}/${repository}`).catch((error) => error)
    await store.close()
    return failure.message
  }
  for (const repository of ['redirect', 'token'])
    for (const host of ['127.0.0.1', 'localhost', '[::ffff:127.0.0.1]', '0.0.0.0', 'host.troupe.internal'])
      t.match(await pull(repository, `${host}:${ports.closed}`), `--host-loopback-port ${ports.closed}`, `${repository} to ${host}`)
  t.strictSame(reached, [])
  await pull('token', `localhost:${ports.open}`)
  await pull('token', `localhost:${ports.closed}`, false)
  t.strictSame([...new Set(reached)], [ports.open, ports.closed], "a named port, and any for the user's own registry")
})
