import { execFile, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import t from 'tap'
import { openImageStore } from '../../../src/library/index.js'
import { buildImage, ociArchiveOf } from '../../support/image-builder.js'
import { filesIn, importImage, temporaryStore } from '../../support/image-store.js'
import { missingPrograms } from '../../support/images.js'
import { troupe } from '../../support/troupe.js'

const base = [{ name: 'base', content: 'shared' }]
const imageWith = (name, more = {}) => buildImage([base, [{ name, ...more }]])
const skip = missingPrograms({ '/usr/bin/unshare': 'util-linux', '/usr/bin/script': 'bsdutils' })

/** The command line of a process that runs `code` with `store` and `fs` in scope. */
const nodeWithStore = (code) => [
  process.execPath,
  '--input-type=module',
  '-e',
  `import fs from 'node:fs'
   import { openImageStore } from '${new URL('../../../src/kubernetes/images/drivers/store.js', import.meta.url)}'
   const store = openImageStore()
   ${code}`,
]
const output = async ([program, ...args], env) => (await promisify(execFile)(program, args, { env, cwd: env.HOME })).stdout
const writeArchive = async (home, name, image) =>
  writeFileSync(join(home, `${name}.tar`), await ociArchiveOf(await image, [`${name}:latest`]))

t.test('remove and prune delete only what nothing needs', async (t) => {
  const { store } = temporaryStore(t)
  const old = await importImage(store, await imageWith('old'), 'app:1')
  const current = await importImage(store, await imageWith('new'), 'app:1', 'app:2')
  t.same((await store.prune()).deleted, [old.id])
  t.equal(filesIn(store, 'blobs').length, 2, 'the shared layer stays')
  const [first, second] = await Promise.all([store.acquire('app:1'), store.acquire(current.id.slice(7, 19))])
  t.same(await store.remove('app:2'), { untagged: ['docker.io/library/app:2'], deleted: [], reclaimedBytes: 0 })
  await first.release()
  await first.release()
  await t.rejects(store.remove('app:1'), { code: 'ImageInUse' })
  await second.release()
  t.same((await store.remove('app:1')).deleted, [current.id])
  await store.close()
  t.same(filesIn(store, 'blobs', 'listings', 'layers', 'rootfs', 'tmp', 'sessions'), [])
  await t.rejects(store.prune(), { code: 'ImageStoreClosed' })
})

t.test('a layer damaged on disk is reported, and the next import repairs it', async (t) => {
  const { store } = temporaryStore(t)
  const image = await imageWith('a')
  await importImage(store, image, 'app:1')
  const path = join(store.dir, 'blobs', filesIn(store, 'blobs')[0])
  writeFileSync(path, readFileSync(path).fill(7, 20))
  await t.rejects(store.acquire('app:1'), { code: 'InvalidImage' })
  t.equal(await store.get('app:1'), undefined)
  await importImage(store, image, 'app:1')
  t.ok(existsSync(join((await store.acquire('app:1')).rootfs, 'a')))
})

t.test('a lease from another user and PID namespace lasts until its process dies', { skip }, async (t) => {
  const { store, env } = temporaryStore(t)
  const { id } = await importImage(store, await imageWith('su', { uid: 999, mode: 0o4755 }), 'app:1')
  const code = `const lease = await store.acquire('app:1')
    console.log(JSON.stringify({ ...lease, mode: fs.statSync(lease.rootfs + '/su').mode }))
    process.stdin.resume()`
  const holder = spawn('unshare', ['-Urp', '--kill-child', ...nodeWithStore(code)], { env })
  const lease = JSON.parse((await once(holder.stdout, 'data'))[0])
  t.has(lease, { ownersPreserved: false, mode: 0o100755 }, 'a file whose owner is not mapped does not become setuid root')
  await t.rejects(store.remove('app:1'), { code: 'ImageInUse' })
  t.same((await store.prune({ all: true })).deleted, [])
  t.ok(existsSync(lease.rootfs))
  const session = filesIn(store, 'sessions')
    .find((file) => file.includes('.pin.'))
    .split('.')[0]
  holder.kill('SIGKILL')
  await once(holder, 'close')
  // As if it had died holding the lock.
  writeFileSync(join(store.dir, 'sessions', `${session}.lock`), '')
  await (await store.acquire(id)).release()
  t.same((await store.prune({ all: true })).deleted, [id])
  t.same(filesIn(store, 'layers', 'rootfs', 'tmp'), [])
})

t.test('processes that import, unpack and prune at once lose nothing', async (t) => {
  const { store, home, env } = temporaryStore(t)
  const worker = async (name) => {
    await writeArchive(home, name, imageWith(name))
    const code = `for (let i = 0; i < 15; i++) {
      await store.import('common.tar', { tag: 'common:${name}' + i })
      await store.import('${name}.tar')
      const lease = await store.acquire('${name}')
      await store.prune()
      fs.readFileSync(lease.rootfs + '/base')
      await lease.release()
      await store.remove('${name}')
    }`
    return output(nodeWithStore(code), env)
  }
  await writeArchive(home, 'common', buildImage([[{ name: 'common' }]]))
  await Promise.all(['a', 'b', 'c'].map(worker))
  t.same(
    (await store.list()).map(({ repoTags }) => repoTags.length),
    [45],
  )
})

t.test('a full disk is reported, and images can still be removed from it', { skip }, async (t) => {
  const { store, home, env } = temporaryStore(t)
  await writeArchive(home, 'large', imageWith('a', { content: randomBytes(2e6) }))
  await writeArchive(home, 'expands', imageWith('a', { content: Buffer.alloc(2e6) }))
  await writeArchive(home, 'small', imageWith('a'))
  mkdirSync(store.dir)
  const code = `const report = (work) => work.then(() => console.log('ok'), (error) => console.log(error.code))
    await report(store.import('large.tar'))
    await report(store.import('expands.tar'))
    await report(store.pull('expands', { unpack: true }))
    await report(store.import('small.tar').then(() => store.acquire('small')))
    await report(fs.promises.writeFile(store.dir + '/filler', Buffer.alloc(2e6)))
    await report(openImageStore().remove('expands'))`
  const onSmallDisk = ['unshare', '-Urm', 'sh', '-c', 'mount -t tmpfs -o size=1m none "$0" && exec "$@"', store.dir]
  t.same((await output([...onSmallDisk, ...nodeWithStore(code)], env)).trim().split('\n'), [
    'DiskFull',
    'ok',
    'DiskFull',
    'ok',
    'ENOSPC',
    'ok',
  ])
})

t.test('troupe image shares its store with the library', { skip }, async (t) => {
  const { home, env } = temporaryStore(t)
  const image = (...args) => troupe(['image', ...args], env)
  await writeArchive(home, 'app', imageWith('a', { content: randomBytes(2e6) }))
  const cli = { ...env, NODE: process.execPath, MAIN: fileURLToPath(new URL('../../../src/cli/main.js', import.meta.url)) }
  t.match(
    await output(['script', '-qec', '"$NODE" "$MAIN" image import app.tar', '/dev/null'], cli),
    /Reading +app.tar █+░+ 1.0 MB \/ 2.0 MB/,
  )
  t.match(
    await output(['sh', '-c', 'cat app.tar | "$NODE" "$MAIN" image import -t piped -'], cli),
    /library\/piped:latest +\w{12} +2.0 MB +import/,
  )
  t.same(JSON.parse((await image('ls', '--json')).stdout), await (await openImageStore({ env })).list())
  t.match(await image('rm', 'Bad', 'piped'), { code: 2, stdout: /^Untagged .*piped/, stderr: /invalid image name/ })
  t.match(await image('prune', '--all'), { code: 0, stdout: /Deleted sha256:\w+\nReclaimed 2.0 MB/ })
  await t.rejects((await openImageStore({ dir: join(home, 'app.tar/below') })).prune(), { code: 'ImageStoreUnusable' })
})
