/** Runs the examples of the networking guide and the cloud reference, on one cluster. */
import t from 'tap'
import { codeBlocks, docExamples } from '../support/doc-examples.js'
import { noKubectl } from '../support/kubectl.js'
import { enterOwnNetwork } from '../support/own-network.js'

await enterOwnNetwork({ tools: ['curl'] })
t.setTimeout(300_000)

t.test('examples', { skip: noKubectl(), timeout: 300_000 }, async (t) => {
  const { sh, js, up, block } = docExamples(t, 'docs/guides/networking.md')
  const [instanceCommands, instanceProgram] = codeBlocks('docs/reference/cloud.md')
  await up(block('Start a cluster', 'sh'))
  const first = 'Reach an application from the host'
  t.match((await sh(block(first, 'sh'))).stdout, block(first, 'text').trim())
  for (const heading of ['Reach it from a pod', 'Add a load balancer', 'Add an Ingress'])
    t.match((await sh(block(heading, 'sh'))).stdout, /^hello$/m, heading)
  t.match((await sh('kubectl apply -f class.yaml -f dns.yaml')).stdout, /nginx created\n.*coredns-custom created/)
  const byNewName = block('Reach it from a pod', 'sh').trim().split('\n').at(-1).replace('//web:', '//shop.example.test:')
  t.equal((await sh(`until ${byNewName}; do sleep 0.1; done`)).stdout, 'hello\n', 'the rewritten name resolves')
  t.match((await sh(instanceCommands.text)).stdout, /node-3 +running +local-c/)
  t.match((await sh('! troupe instance delete node-3')).stderr, 'Cannot delete instance "node-3"')
  t.equal((await js(instanceProgram.text)).stdout, "[ 'local-a', 'local-b' ]\n")
})
