/** Each grader gives full marks to a correct solution, and catches every wrong one. */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { nextTurn } from '../../src/kernel/thread/platform.js'
import { studyFile } from '../../src/study/drivers/lesson-files.js'
import { labs } from '../../src/study/labs/catalog.js'
import { runTest } from '../../src/study/labs/grade.js'
import { wrongSolutions } from './wrong-solutions.js'

const timeout = 400_000
t.setTimeout(3 * timeout)
const solutionOf = (name) => readFileSync(new URL(`../../../test/study/solutions/${name}.mjs`, import.meta.url), 'utf8')
const load = (code) => import(`data:text/javascript,${encodeURIComponent(code)}`)

for (const lab of labs)
  t.test(lab.name, { timeout }, async (t) => {
    const code = solutionOf(lab.name)
    const page = readFileSync(studyFile(`labs/${lab.name}.md`), 'utf8')
    for (const test of lab.tests) {
      t.match(page, `| ${test.name} | ${test.points} |`)
      t.has(await runTest(test, await load(code), { turn: nextTurn }), { outcome: 'passed' }, test.name)
    }
    for (const [mistake, [name, from, to]] of Object.entries(wrongSolutions[lab.name])) {
      const test = lab.tests.find((one) => one.name === name)
      const { outcome, counterexample } = await runTest(test, await load(code.replace(from, to)), { turn: nextTurn })
      t.equal(outcome, 'failed', mistake)
      t.match(counterexample?.message, /not linearizable|^Agreement|did not return within|does not allow call/)
    }
  })

t.test('a student copies, edits and grades', { timeout }, async (t) => {
  const cwd = t.testdir()
  const main = fileURLToPath(new URL('../../src/cli/main.js', import.meta.url))
  const study = (...words) => spawnSync(process.execPath, [main, 'study', ...words], { cwd, encoding: 'utf8' })
  const write = (code) => writeFileSync(join(cwd, 'exactly-once.mjs'), code)

  t.equal(study('copy', 'exactly-once').stdout, 'exactly-once.mjs\nexactly-once.md\n')
  const skeleton = study('grade', 'exactly-once.mjs', '--trace', 'bug.html')
  t.equal(skeleton.status, 1)
  t.match(skeleton.stdout, /lost messages: .* 1 fault\.\nrequest of c1 failed[\s\S]*\d\. Drop [\s\S]*exactly-once: 20\/100\n$/)
  t.match(readFileSync(join(cwd, 'bug.html'), 'utf8'), 'did not return')

  write(`console.log('chatter')\n${solutionOf('exactly-once')}`)
  t.match(study('copy', 'exactly-once'), { status: 8, stderr: /already exists/ })
  const solved = study('grade', 'exactly-once.mjs', '--json')
  t.match([solved.status, JSON.parse(solved.stdout)], [0, { lab: 'exactly-once', score: 100, maxScore: 100 }])

  write(solutionOf('exactly-once').replace('let number = 0', 'process.exit(0)'))
  const exited = study('grade', 'exactly-once.mjs', '--json')
  t.match([exited.status, JSON.parse(exited.stdout)], [1, { score: 0, tests: [{ summary: /process.exit/ }] }])
  write("export const lab = 'paxos'")
  t.match(study('grade', 'exactly-once.mjs'), { stdout: /^$/, stderr: /must export the function `proposer`/ })

  study('copy', 'dual-reconcile')
  t.match(study('check', 'dual-reconcile.mjs'), { status: 1, stdout: /AtMostOneChild[\s\S]* 8\. Deliver create/ })
  const lesson = join(cwd, 'dual-reconcile.mjs')
  const fixed = readFileSync(lesson, 'utf8').replace("generateName: 'parent-child-'", "name: 'only'")
  writeFileSync(lesson, fixed.replace(/throw new Error.*/, 'done = true'))
  t.match(study('check', 'dual-reconcile.mjs'), { status: 0, stdout: /^passed/ })
})
