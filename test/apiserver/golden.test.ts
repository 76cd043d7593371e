/**
 * Every recorded request of kube-apiserver 1.26, answered here: the same, word for word, but for what 1.36 answers
 * otherwise. docs/reference/golden.md tells what that is; UPDATE=1 writes it anew.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import t from 'tap'
import { noReference, referenceLines } from '../api/reference.js'
import { judge } from './golden/judge.js'
import { type Row, replay } from './golden/replay.js'
import { report } from './golden/report.js'

t.setTimeout(180_000)
const page = resolve(import.meta.dirname, '../../../docs/reference/golden.md')

t.test('the recorded requests are answered as upstream answers them', { skip: noReference, timeout: 180_000 }, async (t) => {
  const rows = referenceLines<Row>('golden-1.26', 'answers.ndjson')
  const verdicts = (await replay(rows)).map(judge)
  t.ok(verdicts.length > 3400, `${verdicts.length} answers`)
  t.strictSame(
    verdicts.flatMap(({ row, wrong }) => (wrong === undefined ? [] : [`${row.id}\n    ${wrong.replace(/x{20,}/g, 'xxx…')}`])),
    [],
    'every difference is a difference between 1.26 and 1.36',
  )
  const unchecked = verdicts.find((verdict) => verdict.unchecked)
  t.match(judge({ row: unchecked.row, status: 500, body: {} }).wrong, /got {2}500/, 'a server error is wrong even in an unchecked row')
  const text = report(verdicts)
  if (process.env['UPDATE']) writeFileSync(page, text)
  t.equal(readFileSync(page, 'utf8'), text, 'the page tells it as it is')
})
