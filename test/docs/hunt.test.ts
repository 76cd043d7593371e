import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { needsPython, operators, widget } from '../hunt/fixtures.js'
import { docExamples } from '../support/doc-examples.js'
import { noKubectl } from '../support/kubectl.js'

t.setTimeout(1_200_000)
t.test('the examples of the hunt guide', { ...needsPython, skip: needsPython.skip || noKubectl() }, async (t) => {
  const { dir, sh, js, block } = docExamples(t, 'docs/guides/hunt.md')
  cpSync(operators, join(dir, 'crds'), { recursive: true })
  writeFileSync(join(dir, 'my-operator'), '#!/bin/sh\npython3 -S crds/widget.py "$@"\n', { mode: 0o755 })
  writeFileSync(join(dir, 'widget.json'), JSON.stringify(widget))
  const command = (flags) => block('Run a hunt', 'sh').trim().replace(' -- ', ` --jobs 1 --settle 160ms --recovery 300ms ${flags} -- `)
  const finding = block('Run a hunt', 'text').split('Timeline')[0]

  t.match((await sh(`${command('--faults crash-after')} half-created`, 6)).stdout, finding)
  t.match(readFileSync(join(dir, 'hunt-results/report.html'), 'utf8'), 'ConfigMap default/demo is missing')
  const replay = command('--plan hunt-results/finding-1.yaml')
  t.match((await sh(`${replay} half-created`, 6)).stdout, finding, 'the plan file reproduces the finding')

  const withKubectl = command('--faults missed-event --json').replace(
    '--workload steps.yaml',
    "--workload-command 'kubectl create --validate=false -f widget.json && kubectl delete widget demo'",
  )
  t.match(JSON.parse((await sh(`${withKubectl} edge-triggered`, 6)).stdout).findings, [{ differences: [{ type: 'extra' }] }])
  t.match((await sh(command('--plan pause.yaml'))).stdout, 'passed: 0 findings in 1 point')
  await js(block('From a test', 'js'))
})
