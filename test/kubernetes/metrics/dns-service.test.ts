/** A start adds the metrics port to the kube-dns objects of an earlier release. */
import t from 'tap'
import { createResourceHarness, patchHeaders } from '../../support/resource-harness.js'

const service = '/api/v1/namespaces/kube-system/services/kube-dns'
const slice = '/apis/discovery.k8s.io/v1/namespaces/kube-system/endpointslices/kube-dns'
const settings = (hasMetricsPort) => ({ serviceCidrs: ['10.96.0.0/16'], nameServer: { ip: '10.244.0.10', port: 53, hasMetricsPort } })

/** Returns the port numbers after each of two starts, as text: those of the Service, a space, and those of its EndpointSlice. */
async function upgrade(edit = async (_harness) => {}) {
  let harness = await createResourceHarness({ settings: settings(false) })
  await edit(harness)
  const results = []
  for (let i = 0; i < 2; i++) {
    harness.stop()
    harness = await createResourceHarness({ settings: settings(true), memory: harness.store, timeline: harness.timeline })
    const lists = [(await harness.must(200, 'GET', service)).spec.ports, (await harness.must(200, 'GET', slice)).ports]
    results.push(lists.map((ports) => ports.map(({ port }) => port).join()).join(' '))
  }
  harness.stop()
  return results
}

t.test('the port is added once', async (t) => {
  t.strictSame(await upgrade(), Array(2).fill('53,53,9153 53,53,9153'))
})

t.test('objects that a user has pointed at another server are left alone', async (t) => {
  const results = await upgrade(async (harness) => {
    await harness.must(200, 'PATCH', service, { spec: { selector: { app: 'mine' } } }, patchHeaders('merge'))
    await harness.must(200, 'PATCH', slice, { endpoints: [{ addresses: ['10.1.1.1'] }] }, patchHeaders('merge'))
  })
  t.strictSame(results, Array(2).fill('53,53 53,53'))
})
