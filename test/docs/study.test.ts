/** Runs the commands of the lessons' overview as typed. */
import t from 'tap'
import { docExamples } from '../support/doc-examples.js'

const timeout = 180_000
t.setTimeout(timeout)

t.test('the commands of the overview exit as documented', { timeout }, async (t) => {
  const { sh, block } = docExamples(t, 'docs/study/README.md')
  for (const line of block('In a terminal', 'sh').trim().split('\n'))
    await t.resolves(sh(line, line.includes('exits with 1') ? 1 : 0), line)
})
