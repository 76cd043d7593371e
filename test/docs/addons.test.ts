import t from 'tap'
import { until } from '../support/cluster.js'
import { docExamples } from '../support/doc-examples.js'
import { noKubectl } from '../support/kubectl.js'

await t.test('the examples of the add-ons guide', { skip: noKubectl() }, async (t) => {
  const { block, js, sh, up } = docExamples(t, 'docs/guides/addons.md')
  t.equal((await js(block('Enable add-ons', 'js'))).stdout, '[] false\n')
  await up(block('Enable add-ons', 'sh'))
  t.match((await sh(block('Scripted usage', 'sh'))).stdout, /web +100m +64Mi.*web +900m/s)
  await until('the line is collected', async () => (await sh('troupe search started')).stdout.includes('web of web started'))
  t.match((await sh(block('Logs', 'sh'))).stdout, /Z default\/web\/web: web of web started\n/)
  t.match((await sh("troupe search --regex '('", 2)).stderr, 'missing closing )')
  const misconfigured = 'echo "{addons: [logs], addonOptions: {logs: {maxSize: 1}}}" > small.yaml; troupe up --config small.yaml -- true'
  t.match((await sh(misconfigured, 2)).stderr, 'logs.maxSize must be a size from 1Mi')
})
