/** Images share their layers: what a rebuild costs, and what removal and interruption leave intact. */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { lstatSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import t from 'tap'
import { readImageFile, resolveInImage } from '../../../src/kubernetes/node/runtime/drivers/oci/image-files.js'
import { buildImage, digestOf, ociArchiveOf, tarOf } from '../../support/image-builder.js'
import { filesIn, importImage, temporaryStore } from '../../support/image-store.js'

const big = randomBytes(300_000)
const base = [
  { name: 'big', content: big },
  { name: 'etc/config', content: 'base' },
]
const version = (n) => buildImage([base, [{ name: 'version', content: String(n) }]])
const textOf = ({ rootfs }, path) => readFileSync(join(rootfs, path), 'utf8')

/** As `docker save` before version 25: uncompressed layers whose names say nothing about their content. */
async function dockerArchive(n) {
  const tars = await Promise.all([base, [{ name: 'version', content: String(n) }]].map(tarOf))
  return tarOf([
    ...tars.map((content, index) => ({ name: `${n}${index}/layer.tar`, content })),
    { name: 'config.json', content: JSON.stringify({ rootfs: { diff_ids: tars.map(digestOf) } }) },
    {
      name: 'manifest.json',
      content: JSON.stringify([{ Config: 'config.json', RepoTags: [`app:${n}`], Layers: [`${n}0/layer.tar`, `${n}1/layer.tar`] }]),
    },
  ])
}

/** Overwrites the base layer's content, which only an import that reads it can notice. */
function damaged(archive: Buffer): Buffer {
  const at = archive.indexOf(big.subarray(100_000, 100_016))
  return Buffer.from(archive).fill(0, at, at + 16)
}

t.test('a rebuilt image reads, checks and unpacks only its new layer', async (t) => {
  const ociArchive = async (n) => ociArchiveOf(await version(n), [`app:${n}`])
  for (const [kind, archiveOf] of [
    ['file', ociArchive],
    ['stream', ociArchive],
    ['directory', ociArchive],
    ['docker', dockerArchive],
  ]) {
    const { store, home } = temporaryStore(t)
    const sourceOf = (bytes) => {
      const path = join(home, 'image.tar')
      writeFileSync(path, bytes)
      if (kind === 'directory') execFileSync('tar', ['-xf', path, '-C', home])
      return kind === 'stream' ? Readable.from([bytes]) : kind === 'directory' ? home : path
    }
    await t.rejects(store.import(sourceOf(damaged(await archiveOf(1)))), { code: 'InvalidImage' })
    await store.import(sourceOf(await archiveOf(1)))
    const first = await store.acquire('app:1')
    const sizes = []
    const onProgress = ({ phase, total }) => phase !== 'read' && sizes.push(total)
    await store.import(sourceOf(damaged(await archiveOf(2))), { onProgress })
    const second = await store.acquire('app:2', { onProgress })
    t.ok(sizes.length > 0 && Math.max(...sizes) < big.length, `${kind}: the base was not decompressed`)
    t.same([textOf(first, 'version'), textOf(second, 'version')], ['1', '2'])
    t.equal(lstatSync(join(first.rootfs, 'big')).ino, lstatSync(join(second.rootfs, 'big')).ino)
  }
})

t.test('an archive may leave out a layer that the store has, but cannot give it another diff id', async (t) => {
  const { store } = temporaryStore(t)
  const image = await version(2)
  const thin = { ...image, blobs: image.blobs.slice(1) }
  await t.rejects(importImage(store, thin, 'app:2'), { code: 'InvalidImage', message: /missing from the archive/ })
  await importImage(store, await version(1), 'app:1')
  await store.acquire('app:1')
  await importImage(store, thin, 'app:2')
  const claimsBase = await buildImage([base], { compress: () => image.blobs[1].bytes })
  await t.rejects(importImage(store, claimsBase, 'bad:1'), { code: 'InvalidImage', message: /wrong digest/ })
})

t.test('an upper layer never changes the files of a lower one', async (t) => {
  const { store } = temporaryStore(t)
  await importImage(store, await buildImage([base]), 'base:1')
  await importImage(store, await buildImage([base, [{ name: 'alias', type: 'link', linkname: 'etc/config', mode: 0o600 }]]), 'app:1')
  const [[lower], [upper]] = [(await store.acquireLayers('base:1')).layers, (await store.acquireLayers('app:1')).layers]
  t.has(lstatSync(join(lower, 'etc/config')), { mode: 0o100644, nlink: 1 })
  t.has(lstatSync(join(upper, 'etc/config')), { mode: 0o100600, nlink: 2, size: 4 })
})

t.test('the runtime reads files through the layers', async (t) => {
  const { store } = temporaryStore(t)
  const layers = [
    ['gone', 'kept/a', 'again/old', 'opaque/old'].map((name) => ({ name, content: name })),
    [{ name: '.wh.gone' }, { name: 'again' }, { name: 'opaque/.wh..wh..opq' }, { name: 'link', type: 'symlink', linkname: '../../kept' }],
    [{ name: 'again', type: 'directory' }, { name: 'kept/b' }],
  ]
  await importImage(store, await buildImage(layers), 'app:1')
  const lease = await store.acquireLayers('app:1')
  t.same(
    ['gone', 'again/old', 'opaque/old', 'link/b'].map((path) => resolveInImage(lease.layers, path)),
    [undefined, undefined, undefined, '/kept/b'],
  )
  t.equal(readImageFile(lease.layers, '/link/a'), 'kept/a')
})

t.test('removal keeps the layers that another image needs', async (t) => {
  const { store } = temporaryStore(t)
  for (const n of [1, 2, 3]) await importImage(store, await version(n), `app:${n}`)
  await (await store.acquire('app:1')).release()
  const running = await store.acquireLayers('app:2')
  t.ok((await store.remove('app:1')).reclaimedBytes < big.length)
  await store.prune({ all: true })
  t.same([readImageFile(running.layers, 'etc/config'), readImageFile(running.layers, 'version')], ['base', '2'])
  t.equal(filesIn(store, 'layers').length, 2)
  await running.release()
  t.ok((await store.prune({ all: true })).reclaimedBytes > 2 * big.length)
  t.same(filesIn(store, 'blobs', 'listings', 'layers', 'rootfs', 'tmp'), [])
})

t.test('an import or unpack that is interrupted at any step leaves a sound store', async (t) => {
  const { store, home } = temporaryStore(t)
  const path = join(home, 'image.tar')
  writeFileSync(path, await ociArchiveOf(await version(1), ['app:1']))
  let interruptions = 0
  for (let lease: unknown; !lease; interruptions++) {
    const controller = new AbortController()
    let steps = 0
    const options = { signal: controller.signal, onProgress: () => steps++ === interruptions && controller.abort() }
    await store.prune({ all: true })
    lease = await store
      .import(path, options)
      .then(() => store.acquire('app:1', options))
      .catch(() => undefined)
    await store.import(path)
    const whole = await store.acquire('app:1')
    t.same([readFileSync(join(whole.rootfs, 'big')).equals(big), textOf(whole, 'version'), filesIn(store, 'tmp')], [true, '1', []])
    await whole.release()
  }
  t.ok(interruptions > 5)
})

t.test('a damaged listing is made again', async (t) => {
  const { store } = temporaryStore(t)
  await importImage(store, await version(1), 'app:1')
  await store.acquireLayers('app:1')
  for (const name of filesIn(store, 'listings')) writeFileSync(join(store.dir, 'listings', name), '')
  t.equal(textOf(await store.acquire('app:1'), 'etc/config'), 'base')
})
