/** The README's examples, run as typed. */
import t from 'tap'
import { docExamples } from '../support/doc-examples.js'
import { noKubectl } from '../support/kubectl.js'

const timeout = 600_000
t.setTimeout(timeout)

for (const runtime of ['oci,sim', 'process', 'sim'])
  t.test(`first steps with --runtime ${runtime} and no registry`, { skip: noKubectl() }, async (t) => {
    const { block, sh, up } = docExamples(t, 'README.md')
    await up(`TROUPE_REGISTRY_MIRRORS='*=off' troupe up --runtime ${runtime}`)
    // A ready container may not have printed yet. A person is slower to type the next command than a script is.
    const printed = 'until [ $(kubectl logs -l app=web --tail=1 | wc -l) = 3 ]; do sleep 0.1; done'
    t.match(
      (await sh(block('Kill an actor', 'sh').replace('kubectl logs', `${printed}\n$&`))).stdout,
      /successfully rolled out\n(hello|shell of web-.* started)\n[\s\S]*store-1 .*killed/,
    )
  })

/** A line of dots stands for any lines, and a number for any number. */
function patternOf(shown) {
  const line = (text) => text.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&').replace(/\d+(\\\.\d+)*/g, '[\\d.]+')
  return new RegExp(`^${shown.replace(/(.*)\n/g, (_, text) => (text === '...' ? '(.*\n)+' : `${line(text)}\n`))}$`)
}

for (const [use, exitCode] of Object.entries({
  'Checking manifests': 6,
  'Chaos testing': 6,
  "Troupe's own actors": 0,
  'Finding bugs in an operator': 6,
  'Take a lesson in concurrency': 6,
}))
  t.test(`"${use}" prints what the README shows`, { timeout }, async (t) => {
    const { block, sh } = docExamples(t, 'README.md')
    t.match((await sh(block(use, 'sh'), exitCode)).stdout, patternOf(block(use, 'text')))
  })

t.test('a seed replays its run of the test, and the seeds differ', { timeout }, async (t) => {
  const { block, sh } = docExamples(t, 'README.md')
  const lines = (await sh(block('Replay a test from a seed', 'sh'))).stdout.trimEnd().split('\n')
  t.match(lines[2], /^seed 3: ready on node-\d at /)
  t.same(lines.slice(5), [lines[2]])
  t.equal(new Set(lines.map((line) => line.split(': ')[1])).size, 5)
})
