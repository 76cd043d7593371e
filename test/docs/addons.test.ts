import t from 'tap'
import { until } from '../support/cluster.js'
import { docExamples } from '../support/doc-examples.js'
import { noKubectl } from '../support/kubectl.js'

const librarySearch = `
import { createCluster } from 'troupe'

const cluster = await createCluster({ runtime: 'sim', nodes: 1, addons: ['logs'], addonOptions: { logs: { maxSize: '64Mi' } } })
const { records, truncated } = await cluster.logs.search({ text: 'error', selector: 'app=web' })
console.log(records, truncated)
await cluster.stop()
`
const searchAfterDeletion = String.raw`
kubectl delete pod web
troupe search started -l app=web --since 1h
troupe search --regex 'status=5\d\d' --pod 'api-*' --json
troupe search --actor 'kubelet-*'
`

await t.test('scripted usage as documented, and log search', { skip: noKubectl() }, async (t) => {
  const { block, js, sh, up } = docExamples(t, 'docs/reference/addons.md')
  t.equal((await js(librarySearch)).stdout, '[] false\n')
  await up('troupe up --runtime sim --nodes 1 --addons metrics,logs --addon-option logs.maxSize=64Mi')
  t.match((await sh(block('Scripted usage', 'sh'))).stdout, /web +100m +64Mi.*web +900m/s)
  await until('the line is collected', async () => (await sh('troupe search started')).stdout.includes('web of web started'))
  t.match((await sh(searchAfterDeletion)).stdout, /Z default\/web\/web: web of web started\n/)
  t.match((await sh("troupe search --regex '('", 2)).stderr, 'missing closing )')
  const misconfigured = 'echo "{addons: [logs], addonOptions: {logs: {maxSize: 1}}}" > small.yaml; troupe up --config small.yaml -- true'
  t.match((await sh(misconfigured, 2)).stderr, 'logs.maxSize must be a size from 1Mi')
})
