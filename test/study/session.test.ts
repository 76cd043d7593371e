import { setMaxListeners } from 'node:events'
import t from 'tap'
import { nextTurn } from '../../src/base/platform/event-loop.js'
import { createRandom } from '../../src/base/random.js'
import { formatRecord } from '../../src/kernel/trace/file.js'
import { unpackTrace } from '../../src/kernel/trace/pack.js'
import { lessons } from '../../src/study/catalog.js'
import { studyRoutes } from '../../src/study/dashboard/drivers/study.js'
import { loadLesson } from '../../src/study/drivers/lesson-files.js'
import { runLesson } from '../../src/study/run-lesson.js'
import { createStudySession } from '../../src/study/session.js'

setMaxListeners(0)
t.setTimeout(180_000)

t.test('after any commands, the trace assembled from the replies is that of the replay command', async (t) => {
  const perform = createStudySession(nextTurn, loadLesson)
  const random = createRandom('session')
  let records = []
  let position = {}
  const send = async (command) => {
    position = await perform(command)
    records = [...records.slice(0, position.kept), ...unpackTrace(JSON.parse(position.added)).records]
  }
  for (const lesson of ['aba', 'dual-write', 'figure-8']) {
    await send({ type: 'open', lesson })
    await send({ type: 'restart' })
    for (let i = 0; i < 60; i++) {
      const type = position.over ? 'back' : random.pick(['step', 'step', 'choose', 'choose', 'choose', 'back', 'fork', 'switch'])
      await send({ type, number: random.below(position.next.length), branch: random.pick(position.branches) })
    }
    await send({ type: 'switch', branch: 'main' })
    await send({ type: 'end' })
    const schedule = /--schedule '(.*)'/.exec(position.replay)?.[1]
    const { file } = await runLesson(await loadLesson(lesson), { schedule }, nextTurn)
    t.same(records.map(formatRecord), file.records.map(formatRecord), position.replay)
  }
})

t.test('a bad command is refused and changes nothing', async (t) => {
  const perform = createStudySession(nextTurn, loadLesson)
  await t.rejects(perform({ type: 'step' }), /No run is open/)
  const { events } = await perform({ type: 'open', lesson: 'mutual-call' })
  for (const [command, code] of [
    [{ type: 'open', lesson: 'none' }, 'InvalidOption'],
    [{ type: 'open', scenario: 'none' }, 'InvalidOption'],
    [{ type: 'open', scenario: 'race', fixed: true }, 'BadRequest'],
    [{ type: 'choose', number: -1 }, 'BadRequest'],
    [{ type: 'choose', number: 99 }, 'NoSuchChoice'],
    [{ type: 'step', actors: 1 }, 'BadRequest'],
    [{ type: 'switch', branch: 'none' }, 'NoSuchBranch'],
    [{}, 'BadRequest'],
  ])
    await t.rejects(perform(command), { code })
  t.has(await perform({ type: 'fork' }), { events, run: 1 })
})

t.test('every lesson can be left in the middle, with calls pending', { timeout: 120_000 }, async (t) => {
  const moves = ['back', 'back', 'restart', 'step', 'back', 'end'].map((type) => ({ type }))
  const commands = lessons.flatMap(({ name }) => [{ type: 'open', lesson: name }, ...moves])
  let positions = 0
  for await (const { position } of studyRoutes().streams.session({}, new AbortController().signal, commands)) if (position) positions++
  t.equal(positions, commands.length)
})

t.test('the dashboard starts one thread per session, four at most, and ends them', async (t) => {
  const { session } = studyRoutes().streams
  const workers = []
  process.on('worker', (worker) => workers.push(worker))
  const left = new AbortController()
  const open = () => session({}, left.signal, []).next()
  const opened = Promise.allSettled([open(), open(), open(), open()])
  await t.rejects(open(), { code: 'TooManyRequests' })
  left.abort()
  await opened
  t.same(
    workers.map(({ threadId }) => threadId),
    [-1, -1, -1, -1],
  )
})
