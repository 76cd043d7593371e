/** Runs the examples of the cloud and ingress guides, on one cluster. */
import t from 'tap'
import { codeBlocks, docExamples } from '../support/doc-examples.js'
import { noKubectl } from '../support/kubectl.js'
import { enterOwnNetwork } from '../support/own-network.js'

await enterOwnNetwork({ tools: ['curl'] })
t.setTimeout(300_000)

t.test('examples', { skip: noKubectl(), timeout: 300_000 }, async (t) => {
  const { sh, js, up, block } = docExamples(t, 'docs/guides/cloud.md')
  const ofIngress = (title) => codeBlocks('docs/guides/ingress.md').find(({ heading }) => heading === title).text
  await up(`${block('Cloud add-on', 'sh').trim()},ingress --runtime process`)
  t.match((await sh(block('Load balancers', 'sh'))).stdout, /^web-\S+$/m)
  t.match((await sh(ofIngress('Serve an application'))).stdout, /^hello-\S+$/m)
  t.match((await sh(`kubectl create -f disk.yaml -f - <<'END'\n${ofIngress('Other classes')}END`)).stdout, /data created\n.*nginx created/)
  t.match((await sh(block('Instances', 'sh'))).stdout, /node-3 +running +local-c/)
  t.match((await sh('! troupe instance delete node-3')).stderr, 'Cannot delete instance "node-3"')
  t.equal((await js(block('Instances', 'js'))).stdout, "[ 'local-a', 'local-b' ]\n")
})
