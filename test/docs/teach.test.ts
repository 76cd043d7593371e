/** Runs the teacher's guide as typed, and then with faulty labs and submissions. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { docExamples, excerpt } from '../support/doc-examples.js'
import { solutionOf } from '../support/labs.js'

const timeout = 300_000
t.setTimeout(3 * timeout)
const { dir, sh, block } = docExamples(t, 'docs/guides/teach.md')
const write = (name, text) => writeFileSync(join(dir, name), text)
const solution = solutionOf('tickets')

t.test('the guide defines, tries, publishes and grades a lab', { timeout }, async (t) => {
  const { stdout, stderr } = await sh(block('Try it as a student', 'sh'), 6)
  t.match(stdout, excerpt(block('Try it as a student', 'text')))
  t.match(stderr, '[3/3] ')
  const replayed = await sh(/^ {2}Replay: +(.*)/m.exec(stdout)[1], 6)
  t.match(replayed.stdout, /^failed: any lost message: Replayed one run[\s\S]*Drop /)
  await sh(block('Publish it', 'sh'))
  t.match((await sh(block('Grade the submissions', 'sh'), 6)).stdout, excerpt(block('Grade the submissions', 'text')))
})

t.test("the guide's adversary fails the skeleton, and passes a solution", { timeout }, async (t) => {
  const test = "{ name: 'an old request', points: 2, seeds: 10, runner: oldRequest, system: under({ duplicates: 1 }) },"
  write('steered-lab.mjs', `${block('Steer a run', 'js')}\n${block('Define a lab', 'js').replace('tests: [', `$&${test}`)}`)
  write('solved.mjs', solution)
  const flags = "--lab steered-lab.mjs --test 'an old request'"
  t.match((await sh(`troupe study grade work/tickets.mjs ${flags}`, 6)).stdout, /not linearizable[\s\S]*Duplicate run/)
  t.match((await sh(`troupe study grade solved.mjs ${flags}`)).stdout, /^passed/)
})

t.test('faulty submissions get no marks, and do not affect the others', { timeout }, async (t) => {
  const inServer = (code) => solution.replace('let last = 0', `${code}; $&`)
  const faulty = {
    crashes: [`${solution}\nfor (const all = []; ; ) all.push(new Array(1e6).fill(0.5))`, /ended with/],
    exits: [inServer('process.exit(0)'), /process.exit/],
    loops: [`${solution}\nfor (;;);`, /endless loop/],
    other: [solutionOf('exactly-once'), /export const lab = 'tickets'/],
    throws: [inServer("throw new Error('broken')"), /broken/],
  }
  mkdirSync(join(dir, 'class'))
  for (const [name, [code]] of Object.entries(faulty)) write(`class/${name}.mjs`, code)
  write('class/works.mjs', `console.log('chatter')\n${solution}`)
  write('class/late.zip', '')
  const { submissions, skipped } = JSON.parse((await sh('troupe study grade class --lab tickets-lab.mjs --json', 6)).stdout)
  t.same(skipped, ['late.zip'])
  t.match(submissions.at(-1), { name: 'works.mjs', score: 10, tests: [{ messages: { faultFree: 8, mean: 8, max: 8 } }] })
  for (const [i, [name, [, cause]]] of Object.entries(faulty).entries())
    t.match([submissions[i].score, JSON.stringify(submissions[i])], [0, cause], name)
})

t.test('a test that reaches its time limit does not pass', { timeout }, async (t) => {
  write('endless-lab.mjs', block('Define a lab', 'js').replace('seeds: 20', 'seeds: 1e6'))
  write('solved.mjs', solution)
  const { stdout } = await sh("troupe study grade solved.mjs --lab endless-lab.mjs --test 'no faults' --timeout 1s", 7)
  t.match(stdout, /^inconclusive: .*time limit/)
})

t.test('a faulty lab or command is refused', { timeout }, async (t) => {
  for (const [from, to, message] of [
    ['points: 2', 'points: -2', 'tests[0].points'],
    ["'late copies'", "'no faults'", 'two tests are named'],
    ['drops: 1', 'drop: 1', 'in the test "any lost message"'],
    ["lab = 'tickets'", "lab = 'other'", 'its skeleton must have'],
    ['const page', "import 'node:fs'\nconst page", 'it imports "node:fs"'],
  ]) {
    write('bad-lab.mjs', block('Define a lab', 'js').replace(from, to))
    t.match((await sh('troupe study export refused bad-lab.mjs', 8)).stderr, message)
  }
  t.notOk(existsSync(join(dir, 'refused')))
  t.match((await sh('troupe study grade .', 2)).stderr, 'without --lab')
  t.match((await sh('mkdir empty; troupe study grade empty --lab paxos', 8)).stderr, 'it has neither')
})
