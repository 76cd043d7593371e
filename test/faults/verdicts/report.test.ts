/** The text, HTML and JUnit writers that all bug finders share. */
import t from 'tap'
import { htmlOf } from '../../../src/faults/verdicts/report/html.js'
import { reportJson } from '../../../src/faults/verdicts/report/json.js'
import { junitOf } from '../../../src/faults/verdicts/report/junit.js'
import { textOf } from '../../../src/faults/verdicts/report/text.js'

const sentence = 'many words '.repeat(30).trim()
const command = `troupe replay ${'--flag '.repeat(30)}--end`
const many = Array.from({ length: 50 }, (_, i) => `the thing number ${i}`)
const passed = {
  title: 't',
  outcome: 'passed',
  summary: '3 runs',
  problems: [],
  reasons: [],
  checked: many,
  notChecked: many,
  producer: 'Troupe 9',
}
const blocks = [
  { title: 'Steps', lines: many, linesMax: 5 },
  { title: 'Evidence', lines: [sentence] },
  { title: 'Replay', lines: [command], form: 'verbatim' },
]
const failed = { ...passed, outcome: 'failed', problems: [{ status: 'failed', headline: '2 writes were lost', blocks }] }

t.test('a pass is short, counts what it leaves out, and has it all if it is verbose', async (t) => {
  t.match(textOf(passed), /^Checked: .* and \d+ more\nNot checked: (.* number \d\n){3} +\(47 more lines\)\nOutcome: passed \(3 runs\)$/)
  for (const report of [textOf(passed, { verbose: true }), htmlOf(passed), junitOf(passed)]) t.equal(report.match(/number 49/g).length, 2)
})

t.test('a failure begins with what went wrong, and fits the width except for its command', async (t) => {
  const lines = textOf(failed, { width: 60 }).split('\n')
  t.equal(lines[0], '2 writes were lost')
  t.same(
    lines.filter((line) => line.length > 60),
    [`  Replay:   ${command}`],
  )
  t.match(lines.join(' ').replace(/ +/g, ' '), `number 1 (46 more lines) the thing number 48 the thing number 49 Evidence: ${sentence}`)
})

t.test('the JSON has every line, and no empty block', async (t) => {
  const { problems, checked, sections } = reportJson(failed, [{ title: 'Report', lines: [] }])
  t.strictSame([checked, sections], [many, []])
  t.strictSame(problems[0].blocks[0], { title: 'Steps', lines: many })
})

t.test('whatever prevents a pass is always shown, and is an error in JUnit XML', async (t) => {
  const inconclusive = { ...failed, outcome: 'inconclusive', reasons: many, problems: [{ ...failed.problems[0], status: 'unconfirmed' }] }
  t.match(textOf(inconclusive), /^Unconfirmed: 2 writes were lost\n.*Replay: .*Inconclusive: the thing number 0\n.*number 25\n/s)
  t.match(junitOf(inconclusive), /failures="0" errors="1".*<error [^>]*message="2 writes were lost"/s)
})
