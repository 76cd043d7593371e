/** Which files the runner chooses, and which of them run together. */
import { execFileSync } from 'node:child_process'
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import t from 'tap'
import { findTool } from '../../src/base/machine/host-tools.js'
import { affectedSuites, changedPaths } from './affected.js'
import { classes, readCatalog, saveTimes, selectFiles, suites } from './catalog.js'
import { runInClasses } from './schedule.js'

const catalog = readCatalog('test')
const select = (...names) => selectFiles(catalog, names).map(({ file }) => file)

t.test('a name selects a suite, a folder or a file', async (t) => {
  t.strictSame(suites.flatMap((suite) => select(suite)).sort(), select(''), 'every file is in one suite, and no suite is empty')
  t.same([select('docs').includes('docs/links'), select('docs/').includes('docs/links')], [false, true])
  t.same(select('test/store/replica.test.ts'), ['store/replica'])
  t.throws(() => select('quick', 'nothing'), /"nothing" is neither a suite nor/)
})

t.test('the table is checked, and a file that it lacks still runs', async (t) => {
  const dir = t.testdir({ 'a.test.ts': '', 'new.test.ts': '', runner: {} })
  const read = (rows) => {
    writeFileSync(join(dir, 'runner/files.tsv'), `header\r\n${rows}\r\n`)
    return readCatalog(dir)
  }
  t.throws(() => read('gone quick real'), /tsv:2: there is no test file "gone"/)
  t.throws(() => read('a slow real'), /unknown suite "slow"/)
  t.throws(() => read('a quick fast'), /unknown class "fast"/)
  t.throws(() => read('a quick real\na gate real'), /tsv:3: "a" is listed twice/)
  read('a gate real 1 2')
  saveTimes(dir, [{ file: 'new', seconds: 3, cpuSeconds: 4 }])
  t.same(
    readCatalog(dir).map((row) => Object.values(row).join(' ')),
    ['a gate real 1 2', 'new quick alone 3 4'],
  )
})

t.test('only files of one class run together, and each runs once', async (t) => {
  const files = [1, 2, 3].flatMap((seconds) => classes.map((name) => ({ file: `${name} ${seconds}`, class: name, seconds })))
  const [running, groups, started] = [new Set(), new Set(), []]
  await runInClasses(files, 2, async (file) => {
    started.push(file)
    groups.add([...running.add(file)].map((one) => one.split(' ')[0]).join())
    await nextTurn()
    running.delete(file)
  })
  t.same([...groups], ['virtual', 'virtual,virtual', 'real', 'real,real', 'alone'])
  t.same(
    started,
    classes.flatMap((name) => [3, 2, 1].map((seconds) => `${name} ${seconds}`)),
  )
})

t.test('a change selects the suites that it can affect', async (t) => {
  const affected = (...paths) => affectedSuites('.', catalog, paths)
  t.same(affected(), [])
  for (const path of ['src/kernel/actor.ts', 'package-lock.json', 'src/new-folder/a.ts']) t.same(affected(path), suites, path)
  for (const [path, more] of Object.entries({
    'src/finders/hunt/run.ts': ['hunt', 'package'],
    'test/store/etcd/rollback.test.ts': ['etcd'],
    'test/kubernetes/node/oci/volumes-cases.ts': ['containers'],
    'test/finders/hunt/operators/app.py': ['hunt'],
    'docs/guides/machines.md': ['hosts', 'docs'],
  }))
    t.same(affected(path), ['quick', 'gate', ...more], path)
})

t.test('changes include renamed, uncommitted and untracked files', { skip: !findTool('git') && 'git is missing' }, async (t) => {
  // A Git hook sets these, and they would point at the checkout's own repository.
  for (const name of Object.keys(process.env)) if (name.startsWith('GIT_')) delete process.env[name]
  const cwd = t.testdir({ same: '1', edited: '2', old: '3' })
  const git = (...args) => execFileSync('git', args, { cwd, encoding: 'utf8', stdio: 'pipe' }).trim()
  git('init')
  git('add', '.')
  const base = git('write-tree')
  renameSync(join(cwd, 'old'), join(cwd, 'renamed'))
  git('add', '.')
  for (const name of ['edited', 'né w']) writeFileSync(join(cwd, name), '4')
  t.same(changedPaths(cwd, base), ['edited', 'old', 'renamed', 'né w'])
  t.throws(() => changedPaths(cwd, 'nowhere'), /nowhere/)
})
