/** The hunt guide, in the reader's order. hunt/ci runs its CI command. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { parse } from 'yaml'
import { base, needsPython, python, widget } from '../finders/hunt/fixtures.js'
import { docExamples } from '../support/doc-examples.js'
import { noKubectl } from '../support/kubectl.js'

const page = 'docs/guides/hunt.md'
const timeout = 600_000
const withoutTimes = (text: string): string => text.replace(/ +\d+ ms/gm, '')

function applyDiff(file: string, diff: string): void {
  const side = (sign: string): string =>
    diff
      .split('\n')
      .filter((line) => line.startsWith(sign))
      .map((line) => line.slice(1))
      .join('\n')
  writeFileSync(file, readFileSync(file, 'utf8').replace(side('-'), side('+')))
}

function fixedExample(t): ReturnType<typeof docExamples> {
  const examples = docExamples(t, page)
  cpSync(join(examples.dir, 'node_modules/troupe/docs/examples/hunt'), examples.dir, { recursive: true })
  applyDiff(join(examples.dir, 'operator.mjs'), examples.block('Fix it', 'diff'))
  return examples
}

t.setTimeout(1_200_000)
t.test('a bug is found, replayed and fixed', { timeout }, async (t) => {
  const { dir, sh, block } = docExamples(t, page)
  const finding = block('Read the finding', 'text')
  const { stdout } = await sh(block('Find a bug', 'sh'), 6)
  t.match(withoutTimes(stdout), withoutTimes(finding))
  t.match(stdout, `id: ${parse(block('Accept a finding', 'yaml'))[0].id}`)
  t.match(readFileSync(join(dir, 'widgets/hunt-results/report.html'), 'utf8'), 'ConfigMap default/demo is missing')

  const replay = `cd widgets\n${block('Replay it', 'sh')}`
  t.match(stdout, block('Replay it', 'sh').trim().replace('npx ', ''), 'the report prints this command')
  t.match((await sh(replay, 6)).stdout, finding.split('Timeline')[0], 'the plan file reproduces the finding')
  applyDiff(join(dir, 'widgets/operator.mjs'), block('Fix it', 'diff'))
  t.match((await sh(replay)).stdout, 'Outcome: passed (0 findings in 1 fault point')
})

t.test('the fixed operator passes every fault', { timeout }, async (t) => {
  const { sh, block } = fixedExample(t)
  t.match((await sh(block('Fix it', 'sh'))).stdout, /^Outcome: passed \(0 findings in \d\d+ fault points/m)
})

t.test('the workload file, with the chaos plan and from the library', { timeout }, async (t) => {
  const { sh, js, block } = fixedExample(t)
  const command = block('Fix it', 'sh').replace('--sample widget.yaml', '--workload steps.yaml --plan pause.yaml')
  t.match((await sh(command)).stdout, 'Outcome: passed (0 findings in 1 fault point')
  await js(block('From a test', 'js'))
})

t.test('a workload command', { timeout, skip: needsPython.skip || noKubectl() }, async (t) => {
  const { dir, sh } = docExamples(t, page)
  writeFileSync(join(dir, 'widget.json'), JSON.stringify(widget))
  const workload = 'kubectl create --validate=false -f widget.json && kubectl delete widget demo'
  const words = ['--manifests', base.manifests, '--workload-command', workload, '--', ...python, 'edge-triggered']
  const quoted = words.map((word) => `'${word}'`).join(' ')
  const { stdout } = await sh(`troupe hunt --settle 160ms --recovery 300ms --faults missed-event --json ${quoted}`, 6)
  t.match(JSON.parse(stdout).findings, [{ differences: [{ type: 'extra' }] }])
})
