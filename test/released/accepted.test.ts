/** Hunt gives the findings of commit 86567b78 their ids again, so a file of accepted findings still accepts them. */
import t from 'tap'
import { interpreter, needsPython } from '../finders/hunt/fixtures.js'
import { acceptingFlags, huntIn } from './run-hunt.js'
import { unpack } from './unpack.js'

t.setTimeout(1_800_000)

const { dir, json } = unpack('86567b78-hunt')

for (const { bug, inputs } of json('hunts.json'))
  t.test(`the plans of the ${bug} bug`, { ...needsPython }, async (t) => {
    const { command, findings } = json(`${bug}/hunt-result.json`)
    for (const [i, { id }] of findings.entries()) {
      const flags = `${acceptingFlags} ${inputs.replace(/ --explore.*/, '')} --plan ${bug}/finding-${i + 1}.yaml`
      const replay = await huntIn(dir, flags, [interpreter, ...command.slice(1)], 0)
      t.strictSame(
        replay.findings.map(({ id, accepted }) => [id, accepted]),
        [[id, `The ${bug} bug`]],
      )
    }
  })

t.test('a whole hunt reports each entry as found, stale or untested', { ...needsPython }, async (t) => {
  const old = json('accepted/hunt-result.json')
  const flags = `${acceptingFlags} --workload create.json --faults lost-response,conflict`
  const { accepted } = await huntIn(dir, flags, [interpreter, ...old.command.slice(1)], 0)
  const withoutGap = ({ gap: _, ...entry }) => entry
  t.strictSame(accepted.map(withoutGap), old.accepted.map(withoutGap))
})

t.test('a resumed hunt of a sample keeps its changes and points, and accepts its finding', { ...needsPython }, async (t) => {
  const old = json('new-password/hunt-result.json')
  const flags = `${acceptingFlags} --sample sample.json --faults restart --out new-password --resume`
  const { sampleChanges, points, findings, notes } = await huntIn(dir, flags, old.command, 0)
  t.strictSame(
    { sampleChanges, points, findings },
    {
      sampleChanges: old.sampleChanges,
      points: old.points,
      findings: [{ ...old.findings[0], harm: 'data-loss', accepted: 'The new-password bug' }],
    },
  )
  t.match(notes.join('\n'), `Resumed: ${old.points.length} points`)
})
