import { execFileSync } from 'node:child_process'
import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { gzipSync } from 'node:zlib'
import fc from 'fast-check'
import t from 'tap'
import { buildImage, buildIndex, ociArchiveOf, tarOf } from '../../support/image-builder.js'
import { filesIn, importImage, temporaryStore } from '../../support/image-store.js'
import { imageArchive, missingForImages, missingPrograms } from '../../support/images.js'

const file = (name, content = name) => ({ name, content })
const symlink = (name, linkname) => ({ name, type: 'symlink', linkname })
const link = (name, linkname) => ({ name, type: 'link', linkname })
const needsRoot = process.getuid() !== 0 && 'root is needed: sudo npm test'

async function unpacked(t, layers) {
  const { store } = temporaryStore(t)
  await importImage(store, await buildImage(layers), 'app:1')
  return store.acquire('app:1')
}

t.test('whiteouts hide lower layers only, and entries replace other types', async (t) => {
  const { rootfs } = await unpacked(t, [
    ['gone', 'tree/a', 'opaque/old', 'opaque/sub/old', 'was-dir/a', 'was-file'].map((name) => file(name)),
    [
      ...['.wh.gone', '.wh.tree', 'opaque/sub/new', 'opaque/.wh..wh..opq', 'same', '.wh.same', 'absent/.wh.x', 'was-dir'].map((name) =>
        file(name, ''),
      ),
      { name: 'was-file', type: 'directory' },
      file('./was-file/b'),
    ],
    [],
  ])
  t.same(readdirSync(rootfs, { recursive: true }).sort(), [
    'absent',
    'opaque',
    'opaque/sub',
    'opaque/sub/new',
    'same',
    'was-dir',
    'was-file',
    'was-file/b',
  ])
})

t.test('links resolve inside the image', async (t) => {
  const long = `run/${'é'.repeat(100)}`
  const { rootfs } = await unpacked(t, [
    [file('run/a', 'old'), symlink('var/run', '/run'), symlink('alias', 'run/a'), { name: 'pipe', type: 'fifo' }, file(long)],
    [link('b', '/var/run/a'), link('c', 'b'), file('alias'), file('var/run/a', 'new'), { name: 'null', type: 'character-device' }],
  ])
  t.same(
    ['run/a', 'b', 'alias', long].map((name) => readFileSync(join(rootfs, name), 'utf8')),
    ['new', 'old', 'alias', long],
  )
  t.equal(lstatSync(join(rootfs, 'b')).ino, lstatSync(join(rootfs, 'c')).ino)
  t.equal(readlinkSync(join(rootfs, 'var/run')), '/run')
  t.ok(lstatSync(join(rootfs, 'pipe')).isFIFO())
  t.notOk(existsSync(join(rootfs, 'null')))
})

t.test(
  'owners, modes, times and capabilities are kept',
  { skip: needsRoot || missingPrograms({ '/sbin/getcap': 'libcap2-bin' }) },
  async (t) => {
    const bindService = '\x01\0\0\x02\0\x04'.padEnd(20, '\0')
    const { rootfs, ownersPreserved, warnings } = await unpacked(t, [
      [
        { name: 'd', type: 'directory', mode: 0o3555, uid: 7, gid: 8 },
        { name: 'd/su', mode: 0o4711, uid: 999, gid: 5 },
        { name: 'server', pax: { 'SCHILY.xattr.security.capability': bindService } },
      ],
    ])
    t.has(lstatSync(join(rootfs, 'd')), { mode: 0o43555, uid: 7, gid: 8, mtimeMs: 1.7e12 })
    t.has(lstatSync(join(rootfs, 'd/su')), { mode: 0o104711, uid: 999, gid: 5, mtimeMs: 1.7e12 })
    t.equal(lstatSync(rootfs).mode, 0o40755)
    t.match(String(execFileSync('/sbin/getcap', [join(rootfs, 'server')])), / cap_net_bind_service=ep\n/)
    t.same([ownersPreserved, warnings], [true, []])
  },
)

t.test('nothing is written outside the root', async (t) => {
  const { store, home } = temporaryStore(t)
  const outside = join(home, 'outside')
  mkdirSync(outside)
  writeFileSync(join(outside, 'a'), 'mine')
  const snapshot = () => [readdirSync(outside), lstatSync(outside).ctimeMs, lstatSync(join(outside, 'a')).ctimeMs]
  const before = snapshot()
  const up = '../../../../outside'
  for (const [entries, inside] of [
    [[file(`${up}/b`, 'b')], 'outside/b'],
    [[symlink('s', up), file('s/b', 'b')], 'outside/b'],
    [[symlink('s', outside), file('s/b', 'b'), file('s/.wh.a')], `${outside}/b`],
    [[symlink('.', outside), file('b')], 'b'],
    [[file('outside/a', 'b'), link('h', `${up}/a`)], 'h'],
  ]) {
    const { rootfs, release } = await store.acquire((await importImage(store, await buildImage([entries]), 'contained:1')).id)
    t.equal(readFileSync(join(rootfs, inside), 'utf8'), 'b', 'the parent of the root is the root')
    await release()
  }
  await store.prune({ all: true })
  for (const [entries, message] of [
    [[link('h', `${up}/a`)], /hard link to .* not a file in the root/],
    [[symlink('s', outside), link('h', 's/a')], /not a file in the root/],
    [[file('.wh...')], /whiteout that leaves/],
    [[file('f'), file('f/b')], /leads through "f", which is not a directory/],
    [[file('n'.repeat(256))], /too long/],
    [[symlink('s', 's'), file('s/b')], /loop of symbolic links/],
  ])
    await t.rejects(importImage(store, await buildImage([entries]), 'bad:1'), { code: 'InvalidImage', message })
  t.same(await store.list(), [])

  const entry = fc.record({
    name: fc.constantFrom('a', 'b', 'a/a', 'b/a', 'a/.wh.a', '.wh.b', 'a/.wh..wh..opq'),
    type: fc.constantFrom('file', 'directory', 'symlink', 'symlink', 'link'),
    linkname: fc.constantFrom(outside, `${outside}/a`, 'a', '.', '..', 'b/a'),
  })
  let accepted = 0
  for (const layers of fc.sample(fc.array(fc.array(entry, { maxLength: 3 }), { minLength: 2, maxLength: 2 }), { seed: 1, numRuns: 100 })) {
    try {
      await store.acquire((await importImage(store, await buildImage(layers), 'random:1')).id)
      accepted++
    } catch (error) {
      if (error.code !== 'InvalidImage') throw error
    }
  }
  t.ok(accepted > 20, `${accepted} random images were unpacked`)
  t.same(snapshot(), before)
})

t.test('a bad archive is refused with its cause', async (t) => {
  const { store, home } = temporaryStore(t, { TROUPE_IMAGE_MAX_BYTES: '1000000' })
  const archiveOf = async (options, content = 'x'.repeat(5000)) =>
    ociArchiveOf(await buildImage([[file('a', content)]], options), ['app:1'])
  const plain = await archiveOf({ compress: (tar) => tar })
  const changed = (bytes) => Buffer.from(bytes.toString('latin1').replace('xxxx', 'yyyy'), 'latin1')
  for (const [archive, code, message] of [
    [changed(plain), 'InvalidImage', /file in the archive has the wrong digest/],
    [await archiveOf({ compress: changed }), 'InvalidImage', /uncompressed content has the wrong digest/],
    [plain.subarray(0, 4000), 'InvalidImage', /truncated/],
    [await archiveOf({ compress: (tar) => gzipSync(tar).subarray(0, -20) }), 'InvalidImage', /layer sha256:\w+: truncated/],
    [await archiveOf({ compress: (tar) => tar.subarray(0, 2000) }), 'InvalidImage', /layer sha256:\w+: truncated/],
    [await archiveOf({}, 'x'.repeat(2e6)), 'ImageTooLarge', /unpacked image is larger than the limit of 1000000/],
    [gzipSync(Buffer.alloc(2e6)), 'ImageTooLarge', /archive is larger/],
    [await archiveOf({ architecture: 'mips' }), 'UnsupportedPlatform', /built for linux\/mips/],
    [await tarOf([file('../manifest.json')]), 'InvalidImage', /leaves the root of the archive/],
    [await tarOf([file('manifest.json', '[{"Config":"c"}]')]), 'InvalidImage', /"c" is missing/],
    [Buffer.from('text '.repeat(500)), 'InvalidImage', /damaged/],
    [Buffer.alloc(0), 'InvalidImage', /neither index.json nor manifest.json/],
  ])
    await t.rejects(store.import(Readable.from([archive])), { code, message })
  await t.rejects(store.import(join(home, 'absent.tar')), { code: 'FileUnusable', message: /absent.tar/ })
  t.same([await store.list(), filesIn(store, 'tmp', 'layers', 'rootfs')], [[], []])
})

t.test('an imported image keeps its settings and needs no registry, even as latest', async (t) => {
  const { store } = temporaryStore(t)
  const config = { Entrypoint: ['/e'], Cmd: null, Env: ['A=b'], User: 'web:web', WorkingDir: '/w', StopSignal: 'SIGQUIT' }
  const index = buildIndex([await buildImage([], { architecture: 'mips' }), await buildImage([], { config })])
  await importImage(store, index, 'app:latest')
  for (const name of ['app', `app@${index.root.digest}`])
    t.has((await store.pull(name, { policy: 'Always' })).config, {
      entrypoint: ['/e'],
      env: ['A=b'],
      user: 'web:web',
      workingDir: '/w',
      stopSignal: 'SIGQUIT',
    })
  await t.rejects(store.pull('other', { policy: 'Never' }), { code: 'ErrImageNeverPull' })
})

t.test('archives written by skopeo', { skip: missingForImages([]) || missingPrograms({ '/usr/bin/skopeo': 'skopeo' }) }, async (t) => {
  const source = `oci-archive:${await imageArchive('busybox')}`
  for (const [format, compression] of [['docker-archive'], ['oci-archive', 'zstd'], ['oci-archive', 'zstd:chunked']]) {
    const { store, home } = temporaryStore(t)
    const path = join(home, 'image.tar')
    const target = compression ? [`${format}:${path}`, '--dest-compress-format', compression] : [`${format}:${path}:box:1`]
    execFileSync('skopeo', ['--insecure-policy', 'copy', '-q', source, ...target])
    writeFileSync(path, gzipSync(readFileSync(path), { level: 1 }))
    if (compression) await t.rejects(store.import(path), { code: 'InvalidOption', message: /--tag/ })
    await store.import(path, compression ? { tag: 'box:1' } : {})
    const magic = readFileSync(join(store.dir, 'blobs', filesIn(store, 'blobs')[0])).toString('hex', 0, 4)
    t.equal(magic === '28b52ffd', compression !== undefined)
    t.ok(readFileSync(join((await store.acquire('box:1')).rootfs, 'bin/sh')).equals(readFileSync('/bin/busybox')), compression ?? format)
  }
})

t.test('a name without a registry finds the image that Podman saved under localhost/', async (t) => {
  const { store } = temporaryStore(t)
  const { id } = await importImage(store, await buildImage([]), 'localhost/app:latest', 'localhost/team/app:1')
  for (const name of ['app', 'app:latest', 'team/app:1'])
    for (const policy of ['Always', 'Never']) t.has(await store.pull(name, { policy }), { id }, `${name}, ${policy}`)
  for (const name of ['app:1', 'docker.io/app', 'library/app', 'localhost:5000/app']) t.equal(await store.get(name), undefined, name)
  const exact = await importImage(store, await buildImage([[{ name: 'a' }]]), 'app:latest')
  t.has(await store.get('app'), { id: exact.id })
})
