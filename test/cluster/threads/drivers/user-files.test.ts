/** Files at paths that a user chose: nothing is lost by a failed write, or removed because it was in the way. */
import { execFileSync, spawnSync } from 'node:child_process'
import {
  chmodSync,
  chownSync,
  linkSync,
  lstatSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { envtest } from '../../../../src/cli/commands/envtest.js'
import { servingPairIn } from '../../../../src/cluster/config/drivers/argument-files.js'
import { writeNextSnapshot, writeSnapshot } from '../../../../src/cluster/threads/store/drivers/backup-files.js'
import { writeText } from '../../../../src/kernel/trace/drivers/save.js'
import { openAuditLog } from '../../../../src/kubernetes/apiserver/drivers/audit-log.js'
import { noFileModes, noLinks, noShellScripts, noSpecialFiles } from '../../../support/platform.js'

const root = mkdtempSync(join(tmpdir(), 'troupe-files-'))
t.teardown(() => rmSync(root, { recursive: true }))

function folder(files = {}) {
  const dir = mkdtempSync(join(root, 'd'))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text)
  return dir
}

const contentsOf = (dir) => Object.fromEntries(readdirSync(dir).map((name) => [name, readFileSync(join(dir, name), 'utf8')]))

async function* chunks(text, failure) {
  yield Buffer.from(text)
  if (failure) throw failure
}

const writers = { text: writeText, snapshot: (path, text) => writeSnapshot(path, chunks(text)) }

for (const [kind, write] of Object.entries(writers)) {
  t.test(`${kind}: links, owner, mode and neighbours are kept`, { skip: noFileModes }, async (t) => {
    const dir = folder({ file: 'old', 'file.tmp': 'mine', 'link.tmp': 'mine' })
    symlinkSync('file', join(dir, 'link'))
    symlinkSync('future', join(dir, 'dangling'))
    chmodSync(join(dir, 'file'), 0o660)
    if (process.getuid() === 0) chownSync(join(dir, 'file'), 1234, 5678)
    const { uid, gid, mode } = statSync(join(dir, 'file'))
    await write(join(dir, 'link'), 'new')
    await write(join(dir, 'dangling'), 'made')
    t.same(contentsOf(dir), { file: 'new', link: 'new', future: 'made', dangling: 'made', 'file.tmp': 'mine', 'link.tmp': 'mine' })
    t.has(statSync(join(dir, 'file')), { uid, gid, mode })
    symlinkSync('loop', join(dir, 'loop'))
    for (const path of [dir, join(dir, 'loop'), join(dir, 'no/such')]) await t.rejects(write(path, ''), { code: 'FileUnusable' })
  })

  t.test(`${kind}: a pipe or a descriptor is written to, not replaced`, { skip: noSpecialFiles }, async (t) => {
    const dir = folder({ log: 'earlier ' })
    execFileSync('mkfifo', [join(dir, 'pipe')])
    t.equal((await Promise.all([readFile(join(dir, 'pipe'), 'utf8'), write(join(dir, 'pipe'), 'new')]))[0], 'new')
    t.ok(lstatSync(join(dir, 'pipe')).isFIFO())
    await write(`/dev/fd/${openSync(join(dir, 'log'), 'a')}`, 'new')
    t.equal(readFileSync(join(dir, 'log'), 'utf8'), 'earlier new')
  })
}

t.test('a text file keeps its hard links', async (t) => {
  const dir = folder({ one: 'the old text' })
  linkSync(join(dir, 'one'), join(dir, 'two'))
  for (const text of ['short', 'longer than it ever was']) {
    await writeText(join(dir, 'one'), text)
    t.same(contentsOf(dir), { one: text, two: text })
  }
})

const namespaces = { skip: spawnSync('unshare', ['-Urm', 'true']).status !== 0 && 'needs user namespaces' }

t.test('a full disk leaves the earlier file, and a mounted file can be written', namespaces, async (t) => {
  const script = `const { writeText } = await import('${import.meta.resolve('../../../../src/kernel/trace/drivers/save.js')}')
    for (const name of ['plain', 'linked']) await writeText(name, 'x'.repeat(1 << 20)).catch((error) => console.log(error.cause.code))
    await writeText('mounted', 'new\\n')`
  const shell = `mount -t tmpfs -o size=64k tmpfs "$0"; cd "$0"; for f in plain linked source mounted; do echo old > $f; done
    ln linked other; mount --bind source mounted; "$1" --input-type=module -e "$2"; cat plain linked source; ls -A | wc -l`
  const output = execFileSync('unshare', ['-Urm', 'sh', '-ec', shell, folder(), process.execPath, script], { encoding: 'utf8' })
  t.same(output.trim().split('\n'), ['ENOSPC', 'ENOSPC', 'old', 'old', 'new', '5'])
})

t.test('a snapshot that breaks off leaves the earlier one', async (t) => {
  const dir = folder({ backup: 'old' })
  const failure = new Error('the replica died')
  t.equal(await writeSnapshot(join(dir, 'backup'), chunks('half', failure)).catch((error) => error), failure)
  t.same(contentsOf(dir), { backup: 'old' })
})

t.test('scheduled backups prune only the scheduled snapshots of their own cluster', async (t) => {
  const mine = { 'troupe-before-upgrade.snapshot': 'mine', 'troupe-1.snapshot': 'mine' }
  const directory = folder({ ...mine, 'troupe-1970-01-01T000001.000Z.snapshot': 'of a release' })
  const save = (cluster, seconds) => writeNextSnapshot({ directory, keep: 2, cluster }, seconds * 1000, chunks(`${cluster} ${seconds}`))
  await save('other', 2)
  for (const seconds of [5, 6, 7]) await save('troupe', seconds)
  t.same(Object.values(contentsOf(directory)).sort(), ['mine', 'mine', 'other 2', 'troupe 6', 'troupe 7'])
  await save('troupe', 3)
  t.same(Object.values(contentsOf(directory)).sort(), ['mine', 'mine', 'other 2', 'troupe 3', 'troupe 7'], 'the clock was set back')
})

t.test('audit log rotation removes only its own backups, and keeps a link', { skip: noLinks() }, async (t) => {
  const time = '2020-01-01T00-00-00.000'
  const mine = [`audit-${time}.log.keep`, `audit-0-${time}.log`, `audit-other-${time}.log`]
  const dir = folder(Object.fromEntries([...mine, `audit-${time}.log`, `audit-${time}.log.gz`].map((name) => [name, 'old'])))
  const link = join(folder(), 'current')
  symlinkSync(join(dir, 'audit.log'), link)
  const log = await openAuditLog({ path: link, maxMegabytes: 1, maxBackups: 1, maxDays: 0, compress: false })
  await log.append('x'.repeat(1 << 20))
  await log.append('next')
  await log.close()
  t.same(
    readdirSync(dir)
      .filter((name) => name.includes(time))
      .sort(),
    mine.sort(),
  )
  t.same([readdirSync(dir).length, lstatSync(link).isSymbolicLink(), readFileSync(link, 'utf8')], [5, true, 'next'])
})

t.test('--cert-dir with half a pair is refused', async (t) => {
  const own = { certificate: 'certificate', key: 'key' }
  for (const name of ['apiserver.key', 'apiserver.crt']) {
    const dir = folder({ [name]: 'mine' })
    await t.rejects(servingPairIn(dir, own), { code: 'FileUnusable', message: `it has only ${name}` })
    t.same(contentsOf(dir), { [name]: 'mine' })
  }
  t.same(await servingPairIn(folder({ 'apiserver.key': 'key' }), own), own, 'unless an interrupted start left it')
})

t.test('envtest --dir replaces no program and no link of the user', { skip: noShellScripts }, async (t) => {
  const [program, link] = [folder({ 'kube-apiserver': 'mine' }), folder()]
  symlinkSync('/not/mounted/kubectl', join(link, 'kubectl'))
  for (const dir of [program, link]) {
    await t.rejects(envtest({ nodes: 0, dir }), { code: 'FileUnusable', message: /was not written by Troupe/ })
    t.equal(readdirSync(dir).length, 1)
  }
})
