/** Results say what each line is about, and reports rely on that instead of the wording. */
import t from 'tap'
import { symptomsOf } from '../../src/faults/confirmation.js'
import { reportJunit } from '../support/chaos-reports.js'
import { scriptedStage } from './scripted-stage.js'

function failingProbe(duration: string) {
  const script = scriptedStage()
  script.respond = async () => false
  const steps = [{ name: 'web', fault: { type: 'kill', actors: 'scheduler' } }]
  return script.run({ duration, steps, probes: [{ name: 'web', phases: 'during', check: { type: 'command', command: ['check'] } }] })
}

t.test('a failure has a kind, a subject and a symptom that repeats', async (t) => {
  const [short, long] = [await failingProbe('3s'), await failingProbe('6s')]
  t.has(short.statements[0], { kind: 'probe', subject: 'web', status: 'failed', message: short.verdict.reasons[0] })
  t.notSame(short.verdict.reasons, long.verdict.reasons)
  for (const result of [short, long]) t.same(symptomsOf(result), ['probe "web" failed'])
  t.same(
    new Set(short.statements.map(({ message }) => message)),
    new Set([...short.verdict.reasons, ...short.checked, ...short.notChecked]),
  )
})

t.test('JUnit finds the case of a failure in any wording', async (t) => {
  const result = await failingProbe('3s')
  const xml = reportJunit(JSON.parse(JSON.stringify(result), (_, value) => (value === result.verdict.reasons[0] ? 'reworded' : value)))
  t.match(xml, /"probe &#34;web&#34;"><failure [^>]*>reworded/)
  t.match(xml, /"step &#34;web&#34;"><\/testcase>/, 'a step of the same name has passed')
})

t.test('a step that cannot be injected', async (t) => {
  const script = scriptedStage()
  script.stage.faults.fault = () => Promise.reject(new Error('no link'))
  const result = await script.run({ steps: [{ name: 'a', fault: { type: 'pause', actors: 'scheduler' } }] })
  t.has(result.statements[0], { kind: 'injection', subject: 'a', status: 'not-checked' })
  t.match(reportJunit(result), /"step &#34;a&#34;"><error/)
})
