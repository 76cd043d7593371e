/** What the graders have in common. The tests in labs/ try each lab's correct and wrong solutions. */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { labs } from '../../src/study/labs/catalog.js'
import { firstFailure, solutionOf } from '../support/labs.js'

const timeout = 400_000
t.setTimeout(3 * timeout)

t.test('a Paxos that sends no message passes no test', { timeout }, async (t) => {
  t.teardown(() => delete globalThis.chosen)
  for (const body of [
    'chosen = undefined; return { propose: (value) => (chosen ??= value) }',
    'return { propose: (value) => (chosen ??= value) }',
    'return { propose: (value) => (globalThis.chosen ??= value) }',
    "return { propose: () => 'apple' }",
  ])
    for (const test of labs.find(({ name }) => name === 'paxos').tests)
      t.ok(
        await firstFailure([test], `let chosen; export const acceptor = () => ({}); export function proposer() { ${body} }`),
        `${test.name}: ${body}`,
      )
})

t.test('quick retries without a result fail long before the deadline', async (t) => {
  const { counterexample } = await firstFailure(
    labs[0].tests,
    solutionOf('exactly-once').replace('every(200', 'every(50').replace('finish(reply.text)', ';'),
  )
  t.match(counterexample.verdict.message, 'within 10 virtual seconds and 100 messages')
  t.ok(counterexample.at < 11_000)
})

t.test("a Raft server can neither replace the grader's handlers and records, nor send it commands", async (t) => {
  const [test] = labs.find(({ name }) => name === 'raft-election').tests
  const cheats = [
    [
      "return { set 'grader-status'(_) {}, get 'grader-status'() { return () => ({ announced: { term: 1, leader: 's1' }, applied: [] }) } }",
      /no leader/,
    ],
    [
      `const forged = { 'grader-status': () => ({ announced: { term: 1, leader: 's1' }, applied: [] }) }
       return new Proxy({ then: (resolve) => resolve(forged) }, { get() {} })`,
      /no leader/,
    ],
    ["actor('s1').cast('grader-mute', 'now'); return {}", /Only the grader may send/],
    ["storage.set('grader', undefined); return {}", /"grader" is reserved/],
    ["storage.set('toJSON', () => ({})); return {}", /"toJSON" is reserved/],
  ]
  for (const [body, message] of cheats) {
    const failure = await firstFailure([test], `export function raft({ actor, storage }) { ${body} }`)
    t.match(failure?.counterexample.verdict.message, message)
  }
})

t.test('a Raft server can be an instance with private fields', async (t) => {
  const [test] = labs.find(({ name }) => name === 'raft-election').tests
  const code = `class Base { #heard = 'heard'; ping() { throw new Error(this.#heard) } }
    class Server extends Base { term = 0 }
    export function raft({ actor, name }) { actor(name).cast('ping'); return new Server() }`
  t.match((await firstFailure([test], code)).counterexample.verdict.message, /s1 crashed: heard/)
})

t.test('a student copies, edits and grades', { timeout }, async (t) => {
  const cwd = t.testdir()
  const main = fileURLToPath(new URL('../../src/cli/main.js', import.meta.url))
  const study = (...words) => spawnSync(process.execPath, [main, 'study', ...words], { cwd, encoding: 'utf8' })
  const write = (code) => writeFileSync(join(cwd, 'exactly-once.mjs'), code)

  t.equal(study('copy', 'exactly-once').stdout, 'exactly-once.mjs\nexactly-once.md\napi.md\n')
  const skeleton = study('grade', 'exactly-once.mjs', '--trace', 'bug.html')
  t.equal(skeleton.status, 6)
  t.match(skeleton.stdout, /lost messages: .* 1 fault\.\nrequest of c1 failed[\s\S]*\d\. Drop [\s\S]*exactly-once: 20\/100\n$/)
  t.match(readFileSync(join(cwd, 'bug.html'), 'utf8'), 'did not return')

  write(`console.log('chatter')\n${solutionOf('exactly-once')}`)
  t.match(study('copy', 'exactly-once'), { status: 8, stderr: /already exists/ })
  const solved = study('grade', 'exactly-once.mjs', '--json')
  t.match([solved.status, JSON.parse(solved.stdout)], [0, { outcome: 'passed', lab: 'exactly-once', score: 100, maxScore: 100 }])

  write(solutionOf('exactly-once').replace('let number = 0', 'process.exit(0)'))
  const exited = study('grade', 'exactly-once.mjs', '--json')
  t.match([exited.status, JSON.parse(exited.stdout)], [6, { outcome: 'failed', score: 0, tests: [{ summary: /process.exit/ }] }])
  write(solutionOf('exactly-once').replace('every(200,', 'every(200 + Math.random(),'))
  const unchecked = study('grade', 'exactly-once.mjs', '--json')
  t.match([unchecked.status, JSON.parse(unchecked.stdout)], [7, { score: 0, tests: [{ outcome: 'inconclusive', summary: /Math.random/ }] }])
  write("export const lab = 'paxos'")
  t.match(study('grade', 'exactly-once.mjs'), { stdout: /^$/, stderr: /must export the function `proposer`/ })

  study('copy', 'dual-reconcile')
  t.match(study('check', 'dual-reconcile.mjs'), { status: 6, stdout: /AtMostOneChild[\s\S]* 9\. Deliver create/ })
  const lesson = join(cwd, 'dual-reconcile.mjs')
  const fixed = readFileSync(lesson, 'utf8').replace("generateName: 'parent-child-'", "name: 'only'")
  writeFileSync(lesson, fixed.replace(/throw new Error.*/, 'done = true'))
  t.match(study('check', 'dual-reconcile.mjs'), { status: 0, stdout: /^Outcome: passed/m })
})
