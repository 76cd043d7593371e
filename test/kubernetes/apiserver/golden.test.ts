/**
 * Replays the requests recorded from kube-apiserver 1.26. The responses must match exactly, apart from known changes in 1.36.
 * test/bench/methods.md lists those, and UPDATE=1 regenerates it.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import t from 'tap'
import { noReference, referenceLines } from '../api/reference.js'
import { compare } from './golden/judge.js'
import { type Row, replay } from './golden/replay.js'
import { report } from './golden/report.js'

t.setTimeout(180_000)
const page = resolve(import.meta.dirname, '../../../../test/bench/methods.md')

t.test('responses match the recorded ones', { skip: noReference, timeout: 180_000 }, async (t) => {
  const rows = referenceLines<Row>('golden-1.26', 'answers.ndjson')
  const verdicts = (await replay(rows)).map(compare)
  t.ok(verdicts.length > 3400, `${verdicts.length} responses`)
  t.strictSame(
    verdicts.flatMap(({ row, wrong }) => (wrong === undefined ? [] : [`${row.id}\n    ${wrong.replace(/x{20,}/g, 'xxx…')}`])),
    [],
    'every difference is a difference between 1.26 and 1.36',
  )
  const unchecked = verdicts.find((verdict) => verdict.unchecked)
  t.match(compare({ row: unchecked.row, status: 500, body: {} }).wrong, /got {2}500/, 'a server error is wrong even in an unchecked row')
  const table = /(?<=<!-- golden -->\n).*(?=<!-- \/golden -->)/s
  const text = report(verdicts)
  if (process.env['UPDATE']) writeFileSync(page, readFileSync(page, 'utf8').replace(table, text))
  // The formatter pads the cells.
  const cellsOf = (markdown) => markdown.match(/\w+/g)
  t.strictSame(cellsOf(table.exec(readFileSync(page, 'utf8'))[0]), cellsOf(text), 'the page is up to date')
})
