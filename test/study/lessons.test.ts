/** Each lesson's bug is found without help, its recorded steps reproduce it, and its fix holds in every state. */
import { readFile } from 'node:fs/promises'
import t from 'tap'
import { nextTurn } from '../../src/base/platform/event-loop.js'
import { check } from '../../src/library/actors.js'
import { lessonOf, lessons } from '../../src/study/catalog.js'
import { loadLesson, studyFile } from '../../src/study/drivers/lesson-files.js'
import { parseLesson } from '../../src/study/lesson-file.js'
import { runLesson, stepLesson } from '../../src/study/run-lesson.js'

t.setTimeout(240_000)

for (const { name } of lessons)
  t.test(name, { timeout: 120_000 }, async (t) => {
    const [buggy, fixed] = [await loadLesson(name), await loadLesson(name, true)]
    const { story, question, schedule, title } = buggy.lesson
    const { result, file } = await runLesson(buggy, { schedule }, nextTurn)
    t.equal(result.outcome, 'failed', 'the recorded steps cause the bug')
    t.equal(result.events, schedule.split(',').length)
    t.match(file.records.at(-1), { kind: 'violation', detail: result.message })
    t.equal((await runLesson(buggy, { schedule: '' }, nextTurn)).result.outcome, 'passed', 'the default order does not cause it')
    t.has(file.header, { title, question })
    const { verdict } = (await check(buggy.system, { seeds: 500 })).counterexample
    t.match(story, verdict.property, 'a search finds the failure that the story names')
    t.notMatch(`${story} ${question}`, /```|## Answer/, 'the answer is separate')
    t.equal((await runLesson(fixed, {}, nextTurn)).result.outcome, 'passed')
    const { outcome, covered } = await check(fixed.system, { exhaustive: true })
    t.same([outcome, covered.limit], ['passed', undefined], 'the fix holds in every state')
  })

t.test('a lesson can be stepped to its violation, and replayed with the printed command', async (t) => {
  const stepper = await stepLesson(await loadLesson('mutual-call'), { seed: '9' }, nextTurn)
  const { found, place } = await stepper.runTo({ type: 'violation' })
  t.ok(found)
  t.equal(place.replay, "troupe study run mutual-call --seed 9 --schedule 'timer:scenario,scenario>ann:pay,scenario>ben:pay'")
  t.match(await stepper.state('ann'), { waitingFor: { ben: 1 }, shows: { balance: 70, busyWith: 'pay' } })
  await stepper.close()
})

t.test('the stepper offers a crash between a store and a send', async (t) => {
  const stepper = await stepLesson(await loadLesson('dual-write'), { schedule: '' }, nextTurn)
  await stepper.choose(stepper.list().find(({ text }) => text.includes('crash shop after storing, before sending ship')).number)
  t.match((await stepper.runTo({ type: 'end' })).place.over, { outcome: 'failed', message: /EveryOrderShips/ })
})

t.test("a lecturer's page is split, and its diff must fit the code exactly once", async (t) => {
  const page =
    '\uFEFF# Title\r\nStory\r\n## Question\r\nWhy?\r\n## Answer\r\nSo.\r\n```diff\r\n-b\r\n+$&\r\n```\r\n```schedule\r\nx y\r\nz\r\n```\r\n'
  t.has(parseLesson('n', 'a\r\nb\r\n', page), { title: 'Title', story: 'Story', question: 'Why?', fixedCode: 'a\n$&\n', schedule: 'x,y,z' })
  t.has(parseLesson('n', 'a'), { title: 'n', story: '', answer: '', fixedCode: undefined })
  for (const code of ['a\n', 'b\na\nb\n']) t.match(parseLesson('n', code, page), { fixedCode: undefined, misfit: /expected once/ })
})

t.test('the index lists every lesson in order', async (t) => {
  const linked = [...(await readFile(studyFile('README.md'), 'utf8')).matchAll(/\]\(([a-z0-9-]+)\.md\)/g)].map(([, name]) => name)
  t.same(
    linked,
    lessons.map(({ name }) => name),
  )
  t.throws(() => lessonOf('found-update'), { code: 'InvalidOption', message: /lost-update, aba/ })
})
