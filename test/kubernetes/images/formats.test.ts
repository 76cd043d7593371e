/** Tar and compression variants that containerd.test.ts does not generate, and the tools that set extended attributes. */
import { execFileSync } from 'node:child_process'
import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import t from 'tap'
import { findTool } from '../../../src/base/machine/host-tools.js'
import { decompress } from '../../../src/kubernetes/images/drivers/tar.js'
import { useEnvironment } from '../../support/environment.js'
import { buildImage, ociArchiveOf, tarOf } from '../../support/image-builder.js'
import { importImage, temporaryStore } from '../../support/image-store.js'
import { missingPrograms } from '../../support/images.js'
import { capabilitySet, describeTree, missingPython, rawTars, sparseFile } from '../../support/layer-tools.js'

const otherNode = process.env['TROUPE_OTHER_NODE']
const needsRoot = process.getuid() !== 0 && 'root is needed: sudo npm test'

async function unpacked(t, ...layers) {
  const { store } = temporaryStore(t)
  await importImage(store, await buildImage(layers), 'app:1')
  return (await store.acquire('app:1')).rootfs
}

/** Imports and unpacks in a new process, and returns the lease or the error. */
async function leaseInProcess(t, image, { node = process.execPath, variables = {} }) {
  const { home, env } = temporaryStore(t, variables)
  writeFileSync(join(home, 'app.tar'), await ociArchiveOf(image, ['app:1']))
  const code = `import { openImageStore } from '${new URL('../../../src/kubernetes/images/drivers/store.js', import.meta.url)}'
    const store = openImageStore()
    console.log(JSON.stringify(await store.import('app.tar').then(() => store.acquire('app:1')).catch(({ code }) => ({ code }))))`
  return JSON.parse(execFileSync(node, ['--input-type=module', '-e', code], { env, cwd: home, encoding: 'utf8' }))
}

t.test('a layer may end anywhere after its last file, but not inside an entry', async (t) => {
  const tar = await tarOf([{ name: 'a', content: 'hello' }])
  for (const layer of [tar.subarray(0, 517), tar.subarray(0, 600), tar.subarray(0, 1536), Buffer.concat([tar, Buffer.alloc(100, 1)])])
    t.equal(readFileSync(join(await unpacked(t, layer), 'a'), 'utf8'), 'hello', `${layer.length} bytes`)
  for (const length of [100, 512, 516]) await t.rejects(unpacked(t, tar.subarray(0, length)), { message: /truncated/ }, `${length} bytes`)
  t.same(readdirSync(await unpacked(t, Buffer.alloc(0), Buffer.alloc(1024))), [])
})

t.test("GNU tar's formats", { skip: missingPrograms({ '/bin/tar': 'tar' }) }, async (t) => {
  const { home } = temporaryStore(t)
  const path = join(home, 'holes')
  writeFileSync(path, 'start')
  truncateSync(path, 1 << 20)
  writeFileSync(path, 'middle', { flag: 'a' })
  truncateSync(path, 2 << 20)
  const tarWith = (...flags) => execFileSync('tar', ['-c', ...flags, '-C', home, 'holes'], { maxBuffer: 4 << 20 })
  for (const flags of [['-Hv7'], ...['0.0', '0.1', '1.0'].map((version) => ['-Hposix', `--sparse-version=${version}`])])
    t.ok(readFileSync(join(await unpacked(t, tarWith(...flags)), 'holes')).equals(readFileSync(path)), flags.join(' '))
  await t.rejects(unpacked(t, tarWith('-Hgnu', '--sparse')), { code: 'InvalidImage', message: /old sparse format/ })
})

t.test('PAX records', { skip: missingPython }, async (t) => {
  const sparse = sparseFile('holes', '0.1')
  const withMap = (map) => ({ entries: [{ ...sparse, pax: { ...sparse.pax, 'GNU.sparse.map': map } }] })
  const [global, overlay, ...invalid] = rawTars([
    { globalPax: { path: 'renamed', mtime: '5' }, entries: [{ name: 'caf\xe9', mtime: 7 }] },
    { entries: [{ name: 'd', type: '5', pax: { 'SCHILY.xattr.user.overlay.redirect': '/etc' } }] },
    ...['0,3', '0,8', '9,3,0,4', '0,3,8999,4', '-1,7', '7'].map(withMap),
  ])
  const tree = describeTree(await unpacked(t, global, overlay))
  t.equal(tree['/caf\xe9'].mtimeMs, 7000, 'a global header has no effect')
  t.same(tree['/d'].xattrs, {}, 'an image cannot instruct overlayfs')
  for (const layer of invalid)
    await t.rejects(unpacked(t, layer), { code: 'InvalidImage', message: /"holes" is a sparse file with an invalid/ })
})

t.test('links that the generated images lack', async (t) => {
  const target = `${'../'.repeat(10)}etc/cacerts`
  const rootfs = await unpacked(
    t,
    [{ name: 'jvm/cacerts', type: 'symlink', linkname: target }, { name: 'pipe', type: 'fifo' }, { name: 'was-file' }],
    [{ name: 'link', type: 'link', linkname: 'jvm/cacerts' }, { name: 'tube', type: 'link', linkname: 'pipe' }, { name: 'was-file/a' }],
  )
  const inodeOf = (name) => lstatSync(join(rootfs, name)).ino
  t.same(['link', 'tube'].map(inodeOf), ['jvm/cacerts', 'pipe'].map(inodeOf))
  t.ok(existsSync(join(rootfs, 'was-file/a')))
})

t.test('zstd with several frames, on each Node', { skip: missingPrograms({ '/usr/bin/zstd': 'zstd' }) }, async (t) => {
  const zstd = (input) => execFileSync('zstd', ['--long=28'], { input })
  const skippable = Buffer.from('502a4d18020000000102', 'hex')
  const frames = (tar) => Buffer.concat([skippable, zstd(tar.subarray(0, 600)), skippable, zstd(tar.subarray(600)), skippable])
  const layers = [[{ name: 'a', content: 'x'.repeat(1e6) }]]
  for (const node of otherNode ? [process.execPath, otherNode] : [process.execPath]) {
    const leaseOf = async (compress) => leaseInProcess(t, await buildImage(layers, { compress }), { node })
    t.equal(readFileSync(join((await leaseOf(frames)).rootfs, 'a'), 'utf8').length, 1e6)
    t.same(await leaseOf((tar) => zstd(tar).subarray(0, -20)), { code: 'InvalidImage' })
    t.same(await leaseOf((tar) => Buffer.concat([zstd(tar), Buffer.alloc(99, 1)])), { code: 'InvalidImage' })
  }
})

t.test('a zstd frame may not ask for more memory than the limits allow', async (t) => {
  /** One last block that repeats a zero byte. */
  const frame = (windowLog: number, blockBytes: number) => {
    const bytes = Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0, (windowLog - 10) << 3, 0, 0, 0, 0])
    bytes.writeUIntLE((blockBytes << 3) | 0b011, 6, 3)
    return bytes
  }
  const unpack = (bytes: Buffer) => buffer(decompress(Readable.from([bytes])))
  t.equal((await unpack(frame(23, 2 ** 17))).length, 2 ** 17)
  await t.rejects(unpack(frame(23, 2 ** 17 + 1)), /block is larger than 128 KiB/)
  await t.rejects(unpack(frame(30, 0)), /window of more than 512 MiB/)
})

const skip = needsRoot || missingPython || missingPrograms({ '/sbin/setcap': 'libcap2-bin' })
t.test('without python3, setcap restores capabilities and the rest is reported', { skip }, async (t) => {
  const capabilities = capabilitySet(7, 15, 23, 31, 39)
  const pax = { 'SCHILY.xattr.security.capability': capabilities, 'SCHILY.xattr.user.note': 'x' }
  const image = await buildImage(rawTars([{ entries: [{ name: 'server', pax }] }]))
  const { rootfs, warnings } = await leaseInProcess(t, image, { variables: { PATH: '/absent' } })
  t.same(describeTree(rootfs)['/server'].xattrs, { 'security.capability': Buffer.from(capabilities, 'latin1').toString('hex') })
  t.same(warnings, ['the extended attribute user.note of /server was not restored: python3 is missing'])
})

t.test('without whiteouts, the runtime gets a flattened tree', async (t) => {
  const { store, home } = temporaryStore(t)
  await importImage(store, await buildImage([[{ name: 'a' }, { name: 'b' }], [{ name: '.wh.a' }]]), 'app:1')
  mkdirSync(join(home, 'bin'))
  symlinkSync(findTool('false'), join(home, 'bin/mknod'))
  useEnvironment(t, { PATH: join(home, 'bin') })
  const { layers } = await store.acquireLayers('app:1')
  t.same(
    layers.map((layer) => readdirSync(layer)),
    [['b']],
  )
})
