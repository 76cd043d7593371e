/** The hunt guide's CI command in a kubebuilder project: a finding, its acceptance, and the stale entry after the fix. */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { docExamples } from '../../support/doc-examples.js'
import { base, needsPython, python, widget } from './fixtures.js'

t.setTimeout(600_000)
t.test('a finding is accepted, and then fixed', { ...needsPython }, async (t) => {
  const { dir, sh, block } = docExamples(t, 'docs/guides/hunt.md')
  const read = (name) => readFileSync(join(dir, name), 'utf8')
  cpSync(base.manifests, join(dir, 'config/crd/bases/widgets.yaml'))
  for (const folder of ['bin', 'config/samples']) mkdirSync(join(dir, folder))
  writeFileSync(join(dir, 'bin/manager'), `#!/bin/sh\nexec ${python.map((word) => `'${word}'`).join(' ')} "$@"\n`, { mode: 0o755 })
  writeFileSync(join(dir, 'config/samples/widget.yaml'), JSON.stringify({ ...widget, spec: null }))
  writeFileSync(join(dir, 'steps.yaml'), '- apply: config/samples/widget.yaml')
  const command = (flags) =>
    block('Keep it in CI', 'sh').trim().replace(' -- ', ` --settle 160ms --recovery 300ms --faults crash-after ${flags} -- `)

  t.match(await sh(command('--jobs 1 --budget 1ms'), 7), { stderr: /CRDs: 1 from .*\nSample: widget\/demo/, stdout: /No point was tested/ })
  const found = await sh(`${command('--jobs 1 --workload steps.yaml')} half-created`, 6)
  t.match(found.stderr, /^testing .*, about \d+ (s|min) left: /m)
  const [entry, id] = /- { id: ([\w-]+).*/.exec(found.stdout)
  writeFileSync(join(dir, 'hunt-accepted.yaml'), entry.replace('""', 'Known'))

  await sh(`${command('--jobs 2 --workload steps.yaml')} half-created`)
  const { findings } = JSON.parse(read('hunt-results/hunt-result.json'))
  t.same(
    findings.map((one) => [one.id, one.accepted, one.isShrunk]),
    [[id, 'Known', undefined]],
  )
  t.match(read('hunt.xml'), 'failures="0" errors="0"')

  // An earlier result with one open point gives a partial hunt that does not depend on the machine's speed.
  const saved = JSON.parse(read('hunt-results/hunt-result.json'))
  saved.points.find(({ outcome }) => outcome === 'passed').outcome = 'skipped'
  writeFileSync(join(dir, 'hunt-results/hunt-result.json'), JSON.stringify(saved))
  const partial = await sh(`${command('--jobs 1 --workload steps.yaml --resume --budget 1ms')} half-created`)
  t.match(partial.stdout, /Checked: .*2 of 3 points \(66%\).*passed \(0 findings and 1 accepted/s)
  t.match((await sh(command('--jobs 1 --workload steps.yaml'))).stdout, `Stale entry: ${id}`)
})
