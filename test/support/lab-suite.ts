/**
 * The tests that every lab has: its grader must pass the correct solutions and fail the wrong ones. TAP_GREP selects solutions by title.
 */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { studyFile } from '../../src/study/drivers/lesson-files.js'
import { candidatesOf, firstFailure } from './labs.js'

const timeout = 400_000

export async function testLab(name: string): Promise<void> {
  t.setTimeout(4 * timeout)
  const candidates = await candidatesOf(name)
  t.test('the page lists the tests', async (t) => {
    for (const test of candidates[0].tests) t.match(readFileSync(studyFile(`labs/${name}.md`), 'utf8'), `| ${test.name} | ${test.points} |`)
  })
  for (const { title, code, tests, failures } of candidates)
    t.test(title, { timeout }, async (t) => {
      const failure = await firstFailure(tests, code)
      const found = failure && `${failure.test}: ${failure.summary}`
      if (failures) t.match(failure?.counterexample?.verdict.message ?? '', failures, found ?? 'it fails a test')
      else t.equal(found, undefined)
    })
}
