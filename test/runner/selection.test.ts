/** Which files the runner chooses, and which of them run together. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import t from 'tap'
import { findTool } from '../../src/base/machine/host-tools.js'
import { buildProgram } from '../../src/cli/program/program.js'
import { affectedFiles, changedPaths, DependencyGraph } from './affected.js'
import { defaultSuites, readCatalog, saveTimes, selectFiles, suites } from './catalog.js'
import { aliasedCommands } from './lazy-commands.js'
import { runScheduled } from './schedule.js'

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

t.test('QEMU and Wine run only when named, and the mutants also for a change', async (t) => {
  const leftOut = (isForChanges) => suites.filter((suite) => !defaultSuites(isForChanges).includes(suite))
  t.strictSame(leftOut(false), ['mutants', 'windows', 'stock-linux'])
  t.strictSame(leftOut(true), ['windows', 'stock-linux'])
})

/** The files that ran together on two cores, at each start. A file is `[name, class, seconds, cpuSeconds]`. */
async function groupsOf(...rows) {
  const files = rows.map(([file, name, seconds, cpuSeconds]) => ({ file, class: name, seconds, cpuSeconds }))
  const running = new Set()
  const groups = []
  await runScheduled(files, 2, async (file) => {
    groups.push([...running.add(file)].join(''))
    await nextTurn()
    running.delete(file)
  })
  t.equal(running.size, 0, 'every file has ended')
  return groups
}

t.test('the measured load decides how many files run together', async (t) => {
  const four = (name, cpuSeconds) => ['a', 'b', 'c', 'd'].map((file) => [file, name, 10, cpuSeconds])
  const inPairs = ['a', 'ab', 'bc', 'cd']
  t.strictSame(await groupsOf(...four('real', 1)), ['a', 'ab', 'abc', 'bcd'], 'files that wait')
  t.strictSame(await groupsOf(...four('real', 9)), inPairs, 'busy files')
  t.strictSame(await groupsOf(...four('real', 30)), inPairs, 'files with many threads')
  t.strictSame(await groupsOf(...four('real', 0)), inPairs, 'files that were not measured')
  t.strictSame(await groupsOf(...four('virtual', 1)), inPairs, 'files that only compute')
  const mixed = await groupsOf(['a', 'alone', 9, 1], ['b', 'real', 1, 1], ['c', 'virtual', 2, 2], ['d', 'alone', 1, 1])
  t.strictSame(mixed, ['c', 'cb', 'a', 'd'], 'the longest first, and alone last')
})

const runsCommand = (words) => `spawn('node', [new URL('../src/cli/main.js', import.meta.url), ${words}])`
const checkout = {
  'actors/dns.ts': "import { serve } from '../src/dns.js'",
  'src/dns.ts': "import type { Zone } from './zone.js'\nimport { gone } from './deleted.js'",
  'src/zone.ts': "import './zone.js'",
  'src/unknown.json': '',
  'src/cluster.ts': "new URL('../actors/dns.cjs', import.meta.url)",
  'src/library/index.ts': "export const start = () => import('../cluster.js')",
  'src/cli/main.ts': "import './program/hunt.js'\nimport './program/ps.js'",
  'src/cli/program/hunt.ts': "import './merge.js'\nprogram.command('hunt').action(() => import('../commands/hunt.js'))",
  'src/cli/program/merge.ts': "parent.command('merge').action(() => import('../commands/merge.js'))",
  'src/cli/program/ps.ts': "program.command(name).action(() => import('../commands/ps.js'))",
  'src/cli/commands/hunt.ts': '',
  'src/cli/commands/merge.ts': '',
  'src/cli/commands/ps.ts': '',
  'docs/guide.md': '',
  'docs/other.md': '',
  'test/data/a.yaml': '',
  'test/old/release.tar.br': '',
  'test/unit.test.ts': "import { serve } from '../src/dns.js'",
  'test/library.test.ts': 'run("import { start } from \'troupe\'")',
  'test/hunt.test.ts': runsCommand("'hunt'"),
  'test/version.test.ts': runsCommand("'version'"),
  'test/page.test.ts': "examplesOf('docs/guide.md')",
  'test/fixture.test.ts': `read(\`test/data/\${name}.yaml\`)`,
  'test/archive.test.ts': "unpack('test/old/release.tar.br')",
}

t.test('a change selects the files that can reach it', async (t) => {
  const root = t.testdir()
  for (const [path, text] of Object.entries(checkout)) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text)
  }
  const graph = new DependencyGraph(root, [...Object.keys(checkout), 'src/deleted.ts'])
  const all = ['archive', 'fixture', 'hunt', 'library', 'page', 'unit', 'version']
  const files = all.map((file) => ({ file }))
  t.strictSame(affectedFiles(graph, files, []), [])
  for (const [path, expected] of Object.entries({
    'src/dns.ts': ['archive', 'library', 'unit'],
    'src/deleted.ts': ['archive', 'library', 'unit'],
    'src/zone.ts': ['archive'],
    'actors/dns.ts': ['archive', 'library'],
    'src/cli/commands/hunt.ts': ['archive', 'hunt'],
    'src/cli/commands/merge.ts': ['archive', 'hunt'],
    'src/cli/commands/ps.ts': ['archive', 'hunt', 'version'],
    'docs/guide.md': ['page'],
    'docs/other.md': [],
    'test/data/a.yaml': ['fixture'],
    'test/unit.test.ts': ['unit'],
    'src/unknown.json': all,
    'package-lock.json': all,
    'test/build/steps.mjs': all,
    'test/runner/run-file.ts': all,
  }))
    t.strictSame(
      affectedFiles(graph, files, [path]).map(({ file }) => file),
      expected,
      path,
    )
})

t.test('the selection knows each command that has an alias', async (t) => {
  const aliased = buildProgram(async () => {}).commands.filter((command) => command.aliases().length > 0)
  const unknown = aliased.map((command) => command.name()).filter((name) => !aliasedCommands.includes(name))
  t.strictSame(unknown, [])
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
