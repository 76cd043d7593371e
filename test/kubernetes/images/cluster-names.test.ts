/** Each cluster has its own image names, and all share the layers. */
import { cpSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { openImageStore } from '../../../src/kubernetes/images/drivers/store.js'
import type { ImageStore } from '../../../src/kubernetes/images/types.js'
import { openImageStore as openForProgram } from '../../../src/library/index.js'
import { type BuiltImage, buildImage, ociArchiveOf } from '../../support/image-builder.js'
import { filesIn, importImage, serve, temporaryStore } from '../../support/image-store.js'
import { noSpecialFiles } from '../../support/platform.js'
import { troupe } from '../../support/troupe.js'

const build = (name: string) => buildImage([[{ name: 'base', content: 'base' }], [{ name, content: name }]], { config: { Cmd: [name] } })
const buildIn = async (store: ImageStore, name = 'app:test') => (await store.get(name))?.config.cmd[0]

/** `cluster()` makes the data directory of a stopped cluster, and opens its images. */
function machine(t: Test) {
  const { store: shared, home, env: variables } = temporaryStore(t)
  const env = { ...variables, XDG_DATA_HOME: home, TROUPE_STATE_DIR: join(home, 'state') }
  const dirOf = (name: string): string => join(home, 'troupe', name)
  function cluster(name: string, mirrors?: string) {
    mkdirSync(dirOf(name), { recursive: true })
    writeFileSync(join(dirOf(name), 'version'), '1\n')
    writeFileSync(join(dirOf(name), 'state.json'), '{"runtime":"oci"}')
    const store = openImageStore({ env, dataDir: dirOf(name), mirrors })
    t.teardown(() => store.close())
    return store
  }
  return { shared, home, env, dirOf, cluster }
}

/** A registry that has `image` under every name. */
async function mirrorOf(t: Test, { root, blobs }: BuiltImage) {
  const requests: string[] = []
  const host = await serve(t, ({ method, url = '' }, response) => {
    requests.push(`${method} ${url.split('/').at(-2)}`)
    const blob = url.includes('/manifests/') ? root : blobs.find(({ digest }) => url.includes(digest))
    response.writeHead(blob ? 200 : 404, { 'docker-content-digest': blob?.digest ?? '' }).end(blob?.bytes)
  })
  return { mirrors: `*=http://${host}`, requests }
}

t.test('a loaded name belongs to its cluster, and hides a shared one', { skip: noSpecialFiles }, async (t) => {
  const { shared, cluster } = machine(t)
  const [a, b, c] = [cluster('a'), cluster('b'), cluster('c')]
  const { id, repoDigests } = await importImage(a, await build('a'), 'app:test')
  await importImage(b, await build('b'), 'localhost/app:test')
  const builds = () => Promise.all([a, b, c, shared].map((store) => buildIn(store)))
  t.strictSame(await builds(), ['a', 'b', undefined, undefined])
  t.strictSame([await c.get(id), await c.get(repoDigests[0]), await c.list()], [undefined, undefined, []])
  t.equal(filesIn(shared, 'blobs').length, 3, 'the base layer is stored once')
  await importImage(shared, await build('shared'), 'app:test')
  t.strictSame(await builds(), ['a', 'b', 'shared', 'shared'])
  t.match(await a.remove('app:test'), { deleted: [id] })
  t.strictSame(await builds(), ['shared', 'b', 'shared', 'shared'])
})

t.test("what a cluster's mirror resolved stays in that cluster", { skip: noSpecialFiles }, async (t) => {
  const { shared, cluster } = machine(t)
  const [first, second] = [await mirrorOf(t, await build('first')), await mirrorOf(t, await build('second'))]
  const pull = async (store: ImageStore) => (await store.pull('app:test', { policy: 'IfNotPresent' })).config.cmd[0]
  const a = cluster('a', first.mirrors)
  t.equal(await pull(a), 'first')
  await t.rejects(pull(cluster('offline')), { code: 'RegistryUnavailable' })
  first.requests.length = 0
  t.equal(await pull(cluster('same', first.mirrors)), 'first')
  t.strictSame(first.requests, ['HEAD manifests'], 'a second cluster downloads nothing')
  t.equal(await pull(cluster('b', second.mirrors)), 'second')
  t.strictSame([await pull(a), await buildIn(shared)], ['first', undefined])
  await importImage(shared, await build('imported'), 'app:test')
  t.equal(await pull(a), 'imported', 'an import replaces what was pulled')
})

t.test('pruning keeps what other clusters need, until they are deleted', { skip: noSpecialFiles }, async (t) => {
  const { shared, cluster, dirOf } = machine(t)
  const [a, b] = [cluster('a'), cluster('b')]
  await importImage(a, await build('a'), 'app:test')
  await importImage(b, await build('b'), 'app:test')
  await importImage(shared, await build('used'), 'used:1')
  await importImage(shared, await build('unused'), 'unused:1')
  await a.pull('used:1', { policy: 'Never' })
  await a.prune()
  await a.close()
  await b.prune({ all: true })
  await shared.prune({ all: true })
  renameSync(dirOf('a'), dirOf('moved'))
  const moved = cluster('moved')
  await moved.keepClusterLayers()
  await shared.prune({ all: true })
  t.strictSame(await Promise.all(['app:test', 'used:1', 'unused:1'].map((name) => buildIn(moved, name))), ['a', 'used', undefined])
  t.equal(await buildIn(b), undefined)

  cpSync(dirOf('moved'), dirOf('copy'), { recursive: true })
  await importImage(cluster('copy'), await build('copy'), 'app:test')
  t.equal(await buildIn(moved), 'a', 'a copy of a data directory is another cluster')

  writeFileSync(join(dirOf('copy'), 'images.json'), 'torn')
  await t.rejects(shared.prune(), { code: 'ImageStoreUnusable', message: /copy.images\.json is damaged/ })
  for (const name of ['moved', 'copy']) rmSync(dirOf(name), { recursive: true })
  t.equal(await buildIn(cluster('moved')), undefined, 'a new cluster of the same name')
  await shared.prune({ all: true })
  t.strictSame(filesIn(shared, 'blobs', 'listings'), [])
})

t.test('troupe image chooses the cluster, and troupe delete ends its names', { skip: noSpecialFiles, timeout: 120_000 }, async (t) => {
  const { shared, cluster, home, env } = machine(t)
  const [standard, a] = [cluster('troupe'), cluster('a')]
  async function load(name: string, ...flags: string[]) {
    writeFileSync(join(home, 'image.tar'), await ociArchiveOf(await build(name), ['app:test']))
    return troupe(['image', 'import', '-q', join(home, 'image.tar'), ...flags], env)
  }
  const builds = () => Promise.all([standard, a, shared].map((store) => buildIn(store)))
  await load('a', '--name', 'a')
  await load('old', '--name', 'troupe')
  t.strictSame(await builds(), ['old', 'a', undefined])
  t.match(await load('new'), { code: 0, stderr: /^Cluster "a" keeps its own \S+app:test\. .* --name a\n$/ })
  t.strictSame(await builds(), ['new', 'a', 'new'])
  t.match(await load('lost', '--name', 'absent'), { code: 3, stderr: /Cannot find cluster "absent".*--shared/ })
  t.match(await load('lost', '--name', 'a', '--shared'), { code: 2 })
  t.match(await troupe(['delete', '--name', 'a'], env), { code: 0 })
  t.equal(await buildIn(cluster('a')), 'new')
  await t.rejects(openForProgram({ env, dataDir: home }), { code: 'InvalidOption', message: /not a cluster's data directory/ })
})

t.test('a layer that cannot be flushed is not published', { skip: noSpecialFiles }, async (t) => {
  const { store, home, env } = temporaryStore(t)
  await importImage(store, await build('a'), 'app:test')
  writeFileSync(join(home, 'sync'), '#!/bin/sh\necho "cannot flush $(cat "$2/root/base")" >&2; exit 1', { mode: 0o755 })
  const path = process.env['PATH']
  process.env['PATH'] = env.PATH
  await t.rejects(store.acquire('app:test'), { code: 'ImageStoreUnusable', message: /cannot flush base/ })
  process.env['PATH'] = path
  t.strictSame(filesIn(store, 'layers', 'rootfs'), [])
  await store.acquire('app:test')
  t.equal(filesIn(store, 'layers', 'rootfs').length, 3)
})
