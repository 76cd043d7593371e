/** Runs the commands of the lesson pages as typed. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { lessons } from '../../src/study/catalog.js'
import { docExamples } from '../support/doc-examples.js'

const timeout = 180_000
t.setTimeout(3 * timeout)

t.test('the commands of the overview exit as documented', { timeout }, async (t) => {
  const { sh, block } = docExamples(t, 'docs/study/README.md')
  for (const line of block('Run a lesson', 'sh').trim().split('\n')) await t.resolves(sh(line, line.includes('exits with 1') ? 1 : 0), line)
})

for (const { name, hints } of lessons)
  t.test(`the stepper commands of ${name} reach their targets`, { timeout }, async (t) => {
    const page = `docs/study/${name}.md`
    t.match(readFileSync(new URL(`../../../${page}`, import.meta.url), 'utf8'), hints.map((hint) => `\`${hint}\``).join(', '))
    const { sh, block } = docExamples(t, page)
    const [step] = /^troupe step [^#]*/m.exec(block('Run it', 'sh'))
    const { stdout } = await sh(`${step} <<'END'\n${hints.join('\n')}\nEND`)
    t.match(stdout, /^event [1-9]/m)
    t.notMatch(stdout, 'no match in the rest of the run')
  })
