/** The README's examples, run as typed. */
import t from 'tap'
import { docExamples } from '../support/doc-examples.js'
import { noKubectl } from '../support/kubectl.js'

for (const runtime of ['oci,process,sim', 'process', 'sim'])
  t.test(`first steps with --runtime ${runtime} and no registry`, { skip: noKubectl() }, async (t) => {
    const { block, sh, up } = docExamples(t, 'README.md')
    await up(`TROUPE_REGISTRY_MIRRORS='*=off' troupe up --runtime ${runtime}`)
    // A ready container may not have printed yet. A person is slower to type the next command than a script is.
    const printed = 'until [ $(kubectl logs -l app=web --tail=1 | wc -l) = 3 ]; do sleep 0.1; done'
    t.match(
      (await sh(block('First steps', 'sh').replace('kubectl logs', `${printed}\n$&`))).stdout,
      /successfully rolled out\n(hello|shell of web-.* started)\n[\s\S]*store-1 .*killed/,
    )
  })

t.test('one example for each use', async (t) => {
  const { block, sh, js } = docExamples(t, 'README.md')
  t.equal((await js(block('A cluster in a test', 'js'))).stdout, 'node-1\n')
  t.match((await sh(block('Chaos testing', 'sh'))).stdout, /passed/i)
  t.match((await sh(block('Studying concurrency', 'sh'))).stdout, 'split-brain')
  t.equal((await sh('ls *.html')).stdout, 'report.html\nrun.html\n')
})
