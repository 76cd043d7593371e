/** waitFor() with a label selector, and the API faults 401 and 403, in a cluster's own process and through a connection. */
import t from 'tap'
import { connectCluster } from '../../../src/library/index.js'
import { startCluster } from '../../support/cluster.js'
import { configMap, namesOf, podSpec } from '../../support/manifests.js'

t.setTimeout(300_000)
const own = await startCluster(t, { nodes: 1, runtime: 'sim' })
const connected = await connectCluster({ kubeconfig: own.kubeconfig })
t.teardown(() => connected.close())
const pod = (name, app, spec = {}, metadata = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { app }, ...metadata },
  spec: podSpec(spec),
})
const gated = { schedulingGates: [{ name: 'example.com/gate' }] }
const brief = { timeoutMs: 700 }

for (const [app, cluster] of Object.entries({ own, connected }))
  t.test(app, async (t) => {
    const selected = { labelSelector: `app=${app}` }
    const timeoutOf = (condition) => cluster.waitFor('pods', condition, { ...selected, ...brief })
    await t.rejects(timeoutOf('Ready'), { code: 'WaitTimeout', message: 'No object matches' }, 'an empty selection is not ready')
    const held = { finalizers: ['example.com/hold'] }
    await cluster.apply([pod(`${app}-a`, app, {}, held), pod(`${app}-b`, app, gated), pod(`${app}-other`, 'other', gated)])
    await cluster.waitFor(`pod/${app}-a`, 'Ready')
    await t.rejects(timeoutOf('Ready'), { code: 'WaitTimeout', message: new RegExp(`does not hold for 1.*${app}-b`, 's') })
    const ready = cluster.waitFor('pods', 'Ready', selected)
    const three = cluster.waitFor('pods', (pods) => pods.length === 3, selected)
    await cluster.client.patch(`pod/${app}-b`, { spec: { schedulingGates: null } })
    t.strictSame(namesOf(await ready), [`${app}-a`, `${app}-b`])
    await cluster.apply(pod(`${app}-c`, app))
    t.strictSame(namesOf(await three), [`${app}-a`, `${app}-b`, `${app}-c`])
    await cluster.delete(await three, { wait: false })
    await t.rejects(timeoutOf('exists'), { message: 'being deleted' })
    await t.rejects(timeoutOf('deleted'), { code: 'WaitTimeout' })
    await cluster.client.patch(`pod/${app}-a`, { metadata: { finalizers: null } })
    t.equal(await cluster.waitFor('pods', 'deleted', selected), undefined)
    await t.rejects(cluster.waitFor('pod/a', 'Ready', selected), { code: 'InvalidOption' })
    await t.rejects(cluster.waitFor('pods', 'Ready = ?', selected), { code: 'InvalidOption' })
    await t.rejects(cluster.waitFor('podz', 'deleted', selected), { code: 'UnknownResource' })
    await t.rejects(cluster.waitFor('pods', 'deleted', { labelSelector: 'a in' }), /unable to parse/)
  })

t.test('api-error injects 401 and 403 with the messages of a real refusal', async (t) => {
  for (const [code, status] of [
    [401, { reason: 'Unauthorized', message: /^Unauthorized$/ }],
    [
      403,
      {
        reason: 'Forbidden',
        message: /^configmaps "a" is forbidden: User ".+" cannot get resource "configmaps" in API group "" in the namespace "default"$/,
      },
    ],
  ]) {
    await own.apply(configMap('a'))
    const fault = await own.chaos.inject({ type: 'api-error', code, requests: { verb: 'get', resource: 'configmaps', name: 'a' } })
    await t.rejects(own.client.get('configmap/a'), { details: { code, ...status } })
    await own.chaos.heal(fault.id)
    t.ok(await own.client.get('configmap/a'))
  }
})
