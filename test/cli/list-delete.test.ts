/** `troupe list` and `troupe delete`. */
import { execFileSync } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import t from 'tap'
import { openDataDir } from '../../src/cluster/threads/drivers/data-dir.js'
import { deleteDataDir } from '../../src/cluster/threads/drivers/delete-data-dir.js'
import { troupe } from '../support/troupe.js'

t.setTimeout(200_000)
const root = realpathSync(mkdtempSync(join(tmpdir(), 'delete-')))
t.teardown(() => rmSync(root, { recursive: true, force: true }))
const env = { TROUPE_STATE_DIR: join(root, 'state'), XDG_DATA_HOME: join(root, 'share') }
const run = (...args: string[]) => troupe(args, env)
const listed = async () => JSON.parse((await run('list', '--json')).stdout)
const nothing = async () => {}
const noMounts = (process.platform !== 'linux' || process.getuid() !== 0) && 'mounting needs root on Linux: sudo npm test'

function folder(name: string, files: Record<string, string>): string {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name, path)), { recursive: true })
    writeFileSync(join(root, name, path), text)
  }
  return join(root, name)
}
const cluster = { version: '1\n', 'state.json': '{"runtime":"sim"}', 'store-1/wal': '', 'volumes/pvc-1/data': '' }

t.test('a cluster in its own directory is listed, and deleted with its kubeconfig entries', async (t) => {
  const [dataDir, first, second] = ['own', 'first.conf', 'second.conf'].map((name) => join(root, name))
  writeFileSync(first, JSON.stringify({ kind: 'Config', contexts: [{ name: 'work', context: {} }] }))
  t.teardown(() => run('down', '--name', 'own'))
  const flags = ['--name', 'own', '--runtime', 'sim', '--nodes', '1', '--replicas', '1', '--addons', 'cloud', '--chaos']
  t.match(await run('up', '-d', ...flags, '--data-dir', dataDir, '--kubeconfig', first), { code: 0 })
  t.match(await run('up', '--name', 'own', '--kubeconfig', second), { code: 0 })
  const other = folder('share/troupe/own', cluster)
  t.match(await listed(), [
    { name: 'own', state: 'running', runtime: 'sim', dataDir, server: /^https:/ },
    { name: 'own', state: 'stopped', dataDir: other },
  ])
  t.match(await run('delete', '--name', 'own'), { code: 2, stderr: /several have this name/ })
  t.match(await run('delete', '--data-dir', other), { code: 0 })
  t.match(await run('list'), { stdout: /^own +running +sim +https:/m })
  t.match(await run('delete', '--name', 'own'), { code: 0, stderr: /Deleted cluster "own"/ })
  t.same([dataDir, `${dataDir}.log`, other].filter(existsSync), [])
  for (const file of [first, second]) t.notMatch(readFileSync(file, 'utf8'), /troupe-own/)
  t.match(readFileSync(first, 'utf8'), /"work"/)
  t.same(await listed(), [])
  t.same(readdirSync(join(root, 'state/data-dirs')), [])
  t.match(await run('delete', '--name', 'own'), { code: 0, stderr: /no cluster "own"/ })
})

t.test("what is not a cluster's data directory stays", async (t) => {
  for (const [name, files] of Object.entries({
    project: { 'volumes/a': '' },
    versioned: { version: '1\n', 'state.json': '{}', 'volumes/a': '' },
    newer: { ...cluster, version: '2\n' },
    node: { version: '1\n', 'state.json': '{"node":{}}' },
  })) {
    const dir = folder(name, files)
    await t.rejects(deleteDataDir(dir, nothing), { code: 'DataDirUnusable' }, name)
    t.ok(Object.keys(files).every((path) => existsSync(join(dir, path))))
  }
  t.match(await run('delete', '--data-dir', join(root, 'project')), { code: 5, stderr: /not a cluster's data directory/ })
})

t.test("links are not followed, and the user's files stay", async (t) => {
  const outside = folder('outside', { precious: '' })
  const dir = folder('linked', { ...cluster, 'backups/monday.snapshot': '' })
  symlinkSync(outside, join(dir, 'nodes'))
  symlinkSync(outside, join(dir, 'volumes/pvc-1/link'))
  t.same(await deleteDataDir(dir, nothing), ['backups'])
  t.same(readdirSync(outside), ['precious'])
})

t.test('a directory in use stays', async (t) => {
  const dir = folder('share/troupe/held', cluster)
  const held = await openDataDir(dir)
  t.match(await listed(), [{ name: 'held', state: 'busy' }])
  await t.rejects(deleteDataDir(dir, nothing), { code: 'DataDirInUse' })
  await held.release()
  t.same(await deleteDataDir(dir, nothing), [])
})

t.test('an interrupted deletion cannot be started, and can be repeated', async (t) => {
  const dir = folder('share/troupe/half', { version: '1\n', 'store-1/wal': '' })
  renameSync(join(dir, 'version'), join(dir, 'version.deleting'))
  await t.rejects(openDataDir(dir), /deletion was interrupted/)
  t.match(await listed(), [{ name: 'half', state: 'deleting' }])
  t.match(await run('delete', '--name', 'half'), { code: 0 })
  t.notOk(existsSync(dir))
})

t.test('a mount inside is refused before anything is deleted', { skip: noMounts }, async (t) => {
  const dir = folder('mounted', cluster)
  const source = folder('source', { precious: '' })
  const script = 'mount --bind "$1" "$2/volumes"; "$3" "$4" delete --data-dir "$2" 2>&1; echo "exit $?"'
  const main = join(import.meta.dirname, '../../src/cli/main.js')
  const options = { encoding: 'utf8', env: { ...process.env, ...env } }
  t.match(
    execFileSync('unshare', ['-m', 'sh', '-c', script, 'sh', source, dir, process.execPath, main], options),
    /is mounted at.*\nexit 5/,
  )
  t.same(readdirSync(source), ['precious'])
  t.ok(existsSync(join(dir, 'store-1/wal')))
})
