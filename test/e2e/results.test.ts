import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import t from 'tap'
import { readReport, withRun } from './results.js'

const spec = (LeafNodeText, State, Message?) => ({
  LeafNodeType: 'It',
  ContainerHierarchyTexts: ['[sig-apps]'],
  LeafNodeText,
  State,
  Failure: Message && { Message },
})
const specs = [spec('a', 'passed'), spec('b', 'timedout', 'late'), spec('c', 'skipped', 'needs SSH'), spec('unselected', 'skipped')]
const report = (t, SpecsThatWillRun) =>
  join(t.testdir({ report: JSON.stringify([{ SpecReports: specs, PreRunStats: { SpecsThatWillRun } }]) }), 'report')

t.test('a recorded run replaces the previous one', async (t) => {
  const run = {
    commit: 'abc',
    date: '2026-01-01',
    runtime: 'oci',
    images: 'real',
    command: 'x',
    minutes: 1,
    specs: readReport(report(t, 3)),
  }
  const page = withRun('before\n<!-- s -->\nprevious\n<!-- /s -->\nafter', 's', run)
  t.match(page, '| all | 3 | 1 | 1 | 1 |\n\nFailed:\n\n- `[sig-apps] b`\n<!-- /s -->\nafter')
  t.notMatch(page, 'previous')
  const both = withRun(page, 'other', run)
  t.ok(both.startsWith(page) && both.endsWith('<!-- /other -->\n'), 'another suite is appended')
  t.equal(withRun(both, 'other', run), both)
})

t.test('an incomplete report is an error', async (t) => {
  t.throws(() => readReport(report(t, 4)), /3 of 4 selected specs/)
})

t.test('a suite that exits 0 without a report fails the command', async (t) => {
  const args = [join(import.meta.dirname, 'main.js'), '/usr/bin/true', '--runtime', 'sim', '--parallel', '1']
  t.match(spawnSync(process.execPath, args, { encoding: 'utf8' }), { status: 1, stderr: /wrote no report/ })
})
