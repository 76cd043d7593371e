/** A teacher's lab file that was written for 0.4.0 still grades the same submissions with the same scores. */
import { join } from 'node:path'
import t from 'tap'
import { troupe } from '../support/troupe.js'
import { unpack } from './unpack.js'

t.setTimeout(290_000)

const { dir, json } = unpack('acc79a6f-lab')

const scoresOf = ({ lab, maxScore, submissions }) => ({
  lab,
  maxScore,
  submissions: submissions.map(({ name, score, tests }) => ({ name, score, tests: tests.map((one) => [one.name, one.outcome]) })),
})

t.test('a lab file from 0.4.0 gives a correct and a wrong submission the recorded scores', async (t) => {
  const { code, stdout, stderr } = await troupe([
    'study',
    'grade',
    join(dir, 'submissions'),
    '--lab',
    join(dir, 'tickets-lab.mjs'),
    '--json',
  ])
  t.equal(code, 6, stderr)
  t.strictSame(scoresOf(JSON.parse(stdout)), scoresOf(json('grades.json')))
})
