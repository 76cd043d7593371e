/** Run by pods.test.ts as an ordinary user with subordinate ids, in a private network namespace. */
import t from 'tap'
import { openImageStore } from '../../src/index.js'
import { apiOf, startCluster, until } from '../support/cluster.js'
import { buildImage } from '../support/image-builder.js'
import { baseLayer } from '../support/image-recipes.js'
import { filesIn } from '../support/image-store.js'
import { registryAccount, startRegistry } from '../support/registry.js'

t.test('pull secrets, pull errors and removal', { timeout: 280_000 }, async (t) => {
  const registry = await startRegistry({ basicAuth: true })
  t.teardown(registry.stop)
  const cluster = await startCluster(t, { nodes: 1, runtime: 'oci' })
  const api = apiOf(cluster.kubeconfig)
  const namespace = '/api/v1/namespaces/default'
  for (const [name, account] of Object.entries({ right: registryAccount, wrong: { ...registryAccount, password: 'x' } })) {
    const stringData = { '.dockerconfigjson': JSON.stringify({ auths: { [registry.host]: account } }) }
    await api.request('POST', `${namespace}/secrets`, { metadata: { name }, type: 'kubernetes.io/dockerconfigjson', stringData })
  }
  async function createPod(name, image, secret = 'right') {
    await registry.push(`${name}:latest`, await image)
    const spec = { imagePullSecrets: [{ name: secret }], containers: [{ name, image: `${registry.host}/${name}` }] }
    await api.request('POST', `${namespace}/pods`, { metadata: { name }, spec })
  }

  const layers = [[{ name: 'a', content: 'x'.repeat(5000) }]]
  for (const [name, cause, image, secret] of [
    ['denied', /credentials were rejected/, buildImage(layers), 'wrong'],
    ['foreign', /built for linux\/mips/, buildImage(layers, { architecture: 'mips' })],
    ['short', /truncated/, buildImage(layers, { compress: (tar) => tar.subarray(0, 2000) })],
    ['changed', /wrong digest/, buildImage(layers, { compress: (tar) => Buffer.from(tar).fill(1, 600, 700) })],
    ['outside', /leaves the root/, buildImage([[{ name: '../a' }]])],
  ]) {
    await createPod(name, image, secret)
    // The status moves on to ImagePullBackOff; the events stay.
    const events = await until(`${name} reports ErrImagePull`, async () => {
      const { text } = await api.request('GET', `${namespace}/events?fieldSelector=involvedObject.name=${name}`)
      return text.includes('ErrImagePull') && text.includes('Failed to pull') && text
    })
    t.match(events, cause, name)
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
  const store = await openImageStore()
  await t.rejects(store.remove(`${registry.host}/app`), { code: 'ImageInUse' })
  api.close()
  await cluster.stop()
  t.equal((await store.prune({ all: true })).deleted.length, 1)
  t.same(filesIn(store, 'blobs', 'rootfs', 'tmp'), [], 'files of subordinate ids are deleted from outside their namespace')
})
