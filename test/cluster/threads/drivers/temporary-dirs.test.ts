import { spawnSync } from 'node:child_process'
import {
  chownSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { openDataDir } from '../../../../src/cluster/threads/drivers/data-dir.js'
import { isWindows, noLinks } from '../../../support/platform.js'

const parent = mkdtempSync(join(tmpdir(), 'troupe-sweep-'))
Object.assign(process.env, { TMPDIR: parent, TEMP: parent })
t.teardown(() => rmSync(parent, { recursive: true }))

/** The temporary data directories of a process that has been killed. */
function abandon(count) {
  const script = `const { openDataDir } = await import(process.argv[1])
    for (let i = 0; i < ${count}; i++) await openDataDir()
    process.kill(process.pid, 'SIGKILL')`
  spawnSync(process.execPath, [
    '--input-type=module',
    '-e',
    script,
    import.meta.resolve('../../../../src/cluster/threads/drivers/data-dir.js'),
  ])
  return readdirSync(parent).map((name) => join(parent, name))
}

function editMarker(dir, changes) {
  const file = join(dir, 'temporary.json')
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), ...changes }))
}

t.test('a start removes the directories of killed runs, and nothing else', async (t) => {
  const [killed, reusedPid, adopted, otherMachine, damaged, otherUser] = abandon(6)
  const [copied, unmarked, link] = ['troupe-backup', 'troupe-source', 'troupe-linked'].map((name) => join(parent, name))
  cpSync(killed, copied, { recursive: true, filter: (path) => !path.endsWith('.sock') })
  mkdirSync(unmarked)
  writeFileSync(join(unmarked, 'version'), '1\n')
  const hasLinks = !noLinks()
  if (hasLinks) for (const path of [link, join(killed, 'volume')]) symlinkSync(unmarked, path)
  editMarker(reusedPid, { pid: process.pid, start: '1' })
  editMarker(otherMachine, { scope: 'elsewhere' })
  editMarker(damaged, { pid: null })
  const isRoot = process.getuid?.() === 0
  if (isRoot) chownSync(otherUser, 65_534, 65_534)
  await (await openDataDir(adopted)).release()

  const running = await openDataDir(undefined)
  await (await openDataDir(undefined)).release()
  const kept = {
    adopted,
    otherMachine,
    damaged,
    copied,
    unmarked,
    ...(hasLinks && { link }),
    running: running.path,
    ...(isRoot && { otherUser }),
  }
  for (const [name, dir] of Object.entries(kept)) t.ok(existsSync(join(dir, 'version')), name)
  await running.release()
  t.notOk(existsSync(killed))
  t.equal(existsSync(reusedPid), isWindows, 'Unix can tell that a pid was reused')
})
