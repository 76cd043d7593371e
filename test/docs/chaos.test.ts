/** Runs the examples of the chaos pages that act on the control plane. chaos-walkthrough.test.ts has the guide's application. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { docExamples } from '../support/doc-examples.js'
import { noKubectl } from '../support/kubectl.js'

const page = 'docs/guides/chaos.md'
const timeout = 180_000
t.setTimeout(3 * timeout)

t.test('the plan for the control plane passes and writes a report', { timeout }, async (t) => {
  const { sh, block, dir } = docExamples(t, page)
  await sh(block('Next: test a real database', 'sh'))
  t.match((await sh('troupe chaos run leader-dies.yaml --ephemeral --report report.html')).stdout, /^Outcome: passed/m)
  t.match(readFileSync(join(dir, 'report.html'), 'utf8'), />Passed<.*<b>0<\/b><span>test writes lost/s)
})

t.test('the library example passes', { timeout }, async (t) => {
  const { js, block } = docExamples(t, page)
  t.match((await js(block('From the library', 'js'))).stdout, /^passed [1-9][\s\S]*actor: 'scheduler'[\s\S]*^1$/m)
})

t.test("the reference's trigger fires", { timeout }, async (t) => {
  const { sh } = docExamples(t, 'docs/reference/chaos-plans.md')
  t.match((await sh('troupe chaos run trigger.yaml --ephemeral')).stdout, /^Faults: +1-kill: 1 ×/m)
})

t.test('kubectl injects and heals the partition', { timeout, skip: noKubectl() }, async (t) => {
  const { up, sh, block } = docExamples(t, 'docs/reference/chaos-mesh.md')
  await up('troupe up --chaos --runtime sim --nodes 0')
  t.match((await sh(block('Chaos Mesh resources', 'sh'))).stdout, /condition met[\s\S]*annotated[\s\S]*deleted/)
})
