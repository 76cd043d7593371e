/** Run by pods.test.ts as an ordinary user with subordinate ids, in a private network namespace. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { openImageStore } from '../../../src/library/index.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'
import { docExamples } from '../../support/doc-examples.js'
import { buildImage, ociArchiveOf } from '../../support/image-builder.js'
import { baseLayer } from '../../support/image-recipes.js'
import { filesIn, serve, temporaryStore } from '../../support/image-store.js'
import { registryAccount, startRegistry } from '../../support/registry.js'

t.test('pull secrets, pull errors and removal', { timeout: 280_000 }, async (t) => {
  const registry = await startRegistry({ basicAuth: true })
  t.teardown(registry.stop)
  const dataDir = join(process.env['HOME'], 'cluster')
  const cluster = await startCluster(t, { nodes: 1, runtime: 'oci', dataDir, fsync: false, stopGraceMs: 0 })
  const api = apiOf(cluster.kubeconfig)
  const namespace = '/api/v1/namespaces/default'
  for (const [name, account] of Object.entries({ right: registryAccount, wrong: { ...registryAccount, password: 'x' } })) {
    const stringData = { '.dockerconfigjson': JSON.stringify({ auths: { [registry.host]: account } }) }
    await api.request('POST', `${namespace}/secrets`, { metadata: { name }, type: 'kubernetes.io/dockerconfigjson', stringData })
  }
  async function createPod(name, image, secret = 'right') {
    await registry.push(`${name}:latest`, await image)
    const spec = { imagePullSecrets: [{ name: secret }], containers: [{ name, image: `${registry.host}/${name}` }] }
    await api.request('POST', `${namespace}/pods`, { metadata: { name, labels: { app: name } }, spec })
  }

  const layers = [[{ name: 'a', content: 'x'.repeat(5000) }]]
  for (const [name, cause, image, secret] of [
    ['denied', /credentials were rejected/, buildImage(layers), 'wrong'],
    ['foreign', /built for linux\/mips/, buildImage(layers, { architecture: 'mips' })],
    ['short', /truncated/, buildImage(layers, { compress: (tar) => tar.subarray(0, 2000) })],
    ['changed', /wrong digest/, buildImage(layers, { compress: (tar) => Buffer.from(tar).fill(1, 600, 700) })],
    ['outside', /whiteout that leaves/, buildImage([[{ name: '.wh...' }]])],
  ]) {
    await createPod(name, image, secret)
    // The status moves on to ImagePullBackOff; the events stay.
    const events = await until(`${name} reports ErrImagePull`, async () => {
      const { text } = await api.request('GET', `${namespace}/events?fieldSelector=involvedObject.name=${name}`)
      return text.includes('ErrImagePull') && text.includes('Failed to pull') && text
    })
    t.match(events, cause, name)
    if (name === 'denied') t.match(events, /troupe image import -.*troupe doctor/, 'the event names the ways out')
  }

  const owned = [
    { name: 'data', type: 'directory', uid: 999, mode: 0o700 },
    { name: 'data/a', uid: 999 },
  ]
  await createPod(
    'app',
    buildImage([baseLayer(), owned], { config: { User: '999', Cmd: ['/bin/sh', '-c', 'stat -c owner=%u /data/a; sleep 999'] } }),
  )
  await until('the pod reads its file', async () => (await api.request('GET', `${namespace}/pods/app/log`)).text === 'owner=999\n')

  // BusyBox's web server is enough of a registry for one image.
  const inner = await buildImage([[{ name: 'b' }]])
  const files = [
    { name: 'www/v2/inner/manifests/latest', content: inner.root.bytes },
    ...inner.blobs.map(({ digest, bytes }) => ({ name: `www/v2/inner/blobs/${digest}`, content: bytes })),
  ]
  await createPod('registry', buildImage([baseLayer(), files], { config: { Cmd: ['/bin/httpd', '-f', '-h', '/www'] } }))
  const service = { metadata: { name: 'registry' }, spec: { selector: { app: 'registry' }, ports: [{ port: 5000, targetPort: 80 }] } }
  const { clusterIP } = JSON.parse((await api.request('POST', `${namespace}/services`, service)).text).spec
  await until(
    'the registry has an endpoint',
    async () => (await api.request('GET', `${namespace}/services/registry/proxy/v2/inner/manifests/latest`)).status === 200,
  )
  await api.request('POST', `${namespace}/pods`, {
    metadata: { name: 'inner' },
    spec: { containers: [{ name: 'a', image: `${clusterIP}:5000/inner` }] },
  })
  await until("a pod pulls from a Service's address", async () =>
    (await api.request('GET', `${namespace}/events?fieldSelector=involvedObject.name=inner`)).text.includes('Successfully pulled'),
  )

  // As kind's script for a local registry does after the start. No such container exists, so the registry's own port must serve.
  const entries = { [registry.host]: '[host."http://kind-registry:5000"]', 'late.test': `[host."http://${clusterIP}:5000"]` }
  for (const [name, text] of Object.entries(entries)) {
    const folder = join(dataDir, 'nodes/node-1/root/etc/containerd/certs.d', name)
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, 'hosts.toml'), text)
  }
  for (const [name, image] of Object.entries({ local: `${registry.host}/app`, late: 'late.test/inner' })) {
    const spec = { imagePullSecrets: [{ name: 'right' }], containers: [{ name, image }] }
    await api.request('POST', `${namespace}/pods`, { metadata: { name }, spec })
    await until(`${image} is pulled with a hosts.toml that was written later`, async () =>
      (await api.request('GET', `${namespace}/events?fieldSelector=involvedObject.name=${name}`)).text.includes('Successfully pulled'),
    )
  }

  const store = await openImageStore({ dataDir })
  await t.rejects(store.remove(`${registry.host}/app`), { code: 'ImageInUse' })
  api.close()
  await cluster.stop()
  t.equal((await store.prune({ all: true })).deleted.length, 3)
  t.same(
    filesIn(store, 'blobs', 'listings', 'layers', 'rootfs', 'tmp'),
    [],
    'files of subordinate ids are deleted from outside their namespace',
  )
})

// These names are looked up, so they are tested here, where no resolver is reachable.
t.test("names of the developer's machine and of its containers", async (t) => {
  const image = await buildImage([[{ name: 'a' }]])
  const host = await serve(t, ({ url }, response) =>
    response.end((image.blobs.find(({ digest }) => url.includes(digest)) ?? image.root).bytes),
  )
  const port = host.split(':')[1]
  const { store, home } = temporaryStore(t, { TROUPE_REGISTRY_MIRRORS: '' })
  const ports = `9/tcp -> 0.0.0.0:9\n5000/tcp -> 0.0.0.0:${port}\n5000/tcp -> [::]:${port}`
  writeFileSync(join(home, 'docker'), '#!/bin/sh\nexit 1', { mode: 0o755 })
  writeFileSync(join(home, 'podman'), `#!/bin/sh\n[ "$*" = 'port kind-registry' ] && echo '${ports}'`, { mode: 0o755 })
  for (const name of [`host.docker.internal:${port}`, `host.k3d.internal:${port}`, 'kind-registry:5000', `kind-registry:${port}`])
    t.equal((await store.pull(`${name}/app`)).id, image.blobs[1].digest, name)
  await Promise.all(
    ['kind-registry:5001', `other:${port}`].map((name) => t.rejects(store.pull(`${name}/app`), { code: 'RegistryUnavailable' }, name)),
  )
})

t.test("the CI guide's script", { timeout: 280_000 }, async (t) => {
  const { dir, sh } = docExamples(t, 'docs/guides/envtest.md')
  const image = await buildImage([baseLayer()], { config: { Cmd: ['/bin/sleep', '999'] } })
  writeFileSync(join(dir, 'app.tar'), await ociArchiveOf(image, ['app:latest']))
  const template = { metadata: { labels: { app: 'app' } }, spec: { containers: [{ name: 'app', image: 'app' }] } }
  const spec = { selector: { matchLabels: { app: 'app' } }, template }
  writeFileSync(join(dir, 'deploy.yaml'), JSON.stringify({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'app' }, spec }))
  writeFileSync(join(dir, 'e2e.sh'), 'kubectl exec deployment/app -- /bin/echo tested; exit 7')
  t.match((await sh('sh -e ci.sh', 7)).stdout, /^tested$/m)
})
