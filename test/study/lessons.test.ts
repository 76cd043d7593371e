/** Every lesson's checker fails with the bug, both in the trace and in the result, and passes without it. Every lesson has a page. */
import { setMaxListeners } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import t from 'tap'
import { nextTurn } from '../../src/kernel/thread/platform.js'
import { createStepper } from '../../src/sim/stepper/stepper.js'
import { lessonOf, lessons } from '../../src/study/catalog.js'
import { diagramOf, lessonLine, recordLesson, runLesson, steppableLesson } from '../../src/study/run-lesson.js'

setMaxListeners(0)
/** Other seeds with which a lesson must also fail with its bug and pass without it. SEEDS sets their number. */
const seeds = Array.from({ length: Number(process.env['SEEDS'] ?? 3) }, (_, i) => String(i + 2))

const pageOf = (name: string) => new URL(`../../../docs/study/${name}.md`, import.meta.url)

for (const lesson of lessons)
  t.test(lesson.name, { timeout: 240_000 }, async (t) => {
    const { result, file } = await recordLesson(lesson, {}, { turn: nextTurn })
    const { records } = file
    t.equal(result.ok, false, 'with the bug the checker fails')
    t.match(result.message, /^[A-Z][A-Za-z]+: /, "the message starts with the invariant's name")
    const violations = records.filter(({ kind }) => kind === 'violation')
    const [first] = violations
    t.ok(
      first && violations.length > 1 && first.at <= (violations.at(-1)?.at ?? 0),
      'the violation is recorded when it happens, and again at the end',
    )
    t.ok(result.message.startsWith(first?.detail?.split(' (at ')[0] ?? '-'), 'the result reports the first violation')
    for (const seed of [lesson.seed, ...seeds]) {
      const fixed = await runLesson(lesson, { seed, fixed: true }, { turn: nextTurn })
      t.equal(fixed.message, '', `repaired, under seed ${seed}`)
      if (seed === lesson.seed) continue
      const buggy = await runLesson(lesson, { seed }, { turn: nextTurn })
      t.equal(buggy.ok, false, `with the bug, under seed ${seed}`)
    }

    let page = await readFile(pageOf(lesson.name), 'utf8')
    for (const text of [
      `# ${lesson.title}`,
      lesson.question,
      lesson.bug.name,
      `troupe study run ${lesson.name}`,
      `troupe step --lesson ${lesson.name}`,
    ])
      t.ok(page.includes(text), `its page has: ${text}`)
    const diagram = diagramOf(lesson, file)
    if (process.env['UPDATE']) {
      page = page.replace(/```mermaid\n[^`]*```/, `\`\`\`mermaid\n${diagram}\`\`\``)
      await writeFile(pageOf(lesson.name), page)
    }
    const drawn = /```mermaid\n([^`]*)```/.exec(page)?.[1] ?? ''
    const participants = (text: string) => text.split('\n').filter((line) => /^ {2}participant /.test(line))
    t.same(participants(drawn), participants(diagram), "its diagram has the lesson's actors; regenerate it with UPDATE=1")
    t.match(drawn, 'violation', 'the diagram shows the violation')
    // A diagram of only the lesson's own actors does not depend on the components, so it must match exactly.
    if (lesson.topology === 'none') t.equal(drawn, diagram)
  })

t.test('a lesson can be stepped to its violation, and replayed with the printed command', async (t) => {
  const lesson = lessonOf('mutual-call')
  const stepper = await createStepper(steppableLesson(lesson, {}, nextTurn))
  const { found, place } = await stepper.runTo({ type: 'violation' })
  t.ok(found)
  t.equal(place.over, undefined, 'the violation is recorded before the run ends')
  t.equal(place.replay, 'troupe study run mutual-call')
  t.match(await stepper.state('ann'), { waitingFor: { ben: 1 }, longWaits: [{ callee: 'ben', method: 'credit' }] })
  await stepper.close()
  t.equal(lessonLine(lesson, { seed: '9', fixed: true, schedule: '3.1' }), "troupe study run mutual-call --fixed --seed 9 --schedule '3.1'")
})

t.test('the index lists every lesson in order', async (t) => {
  const readme = await readFile(pageOf('README'), 'utf8')
  const linked = [...readme.matchAll(/\]\(([a-z0-9-]+)\.md\)/g)].map(([, name]) => name)
  t.same(
    linked,
    lessons.map(({ name }) => name),
  )
  t.throws(() => lessonOf('found-update'), { code: 'InvalidOption', message: /lost-update, aba/ })
})
