/** Custom resources with several versions, while their conversion webhook fails or their storage version changes. */
import t from 'tap'
import { payloadOf } from '../../../src/cluster/sim/scenarios/everything/requests/request.js'
import { review, webhookUrl } from '../../../src/cluster/sim/scenarios/everything/requests/webhooks.js'
import { createResourceHarness, patchHeaders } from '../../support/resource-harness.js'

const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'

/** Serves one object, in a group whose webhook names the payload differently in each version, or in a group without a webhook. */
async function serve(t, group: string) {
  const webhook = { isDown: false }
  const outbound = {
    request: async ({ url }, { body }) => ({ status: webhook.isDown ? 500 : 200, body: JSON.stringify(review(url, body)) }),
  }
  const harness = await createResourceHarness({ outbound })
  t.teardown(() => harness.stop())
  const versions = (stored: string) =>
    ['v1', 'v2'].map((name) => {
      const spec = { type: 'object', properties: { [payloadOf(`${group}/${name}`)]: { type: 'string' } } }
      return { name, served: true, storage: name === stored, schema: { openAPIV3Schema: { type: 'object', properties: { spec } } } }
    })
  const hook = { clientConfig: { url: `${webhookUrl}/convert` }, conversionReviewVersions: ['v1'] }
  const conversion = group.startsWith('converted') ? { strategy: 'Webhook', webhook: hook } : undefined
  const spec = { group, scope: 'Namespaced', names: { plural: 'widgets', kind: 'Widget' }, versions: versions('v1'), conversion }
  await harness.must(201, 'POST', definitions, {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `widgets.${group}` },
    spec,
  })
  await harness.pass(1_000)
  const all = (version: string): string => `/apis/${group}/${version}/namespaces/default/widgets`
  const apply = (version: string, value: string, app = 'a', name = 'a') => {
    const apiVersion = `${group}/${version}`
    const object = { apiVersion, kind: 'Widget', metadata: { name, labels: { app } }, spec: { [payloadOf(apiVersion)]: value } }
    return harness.ask('PATCH', `${all(version)}/a?fieldManager=first`, object, {
      headers: { 'content-type': 'application/apply-patch+yaml' },
    })
  }
  const storeIn = (version: string) =>
    harness.must(200, 'PATCH', `${definitions}/widgets.${group}`, { spec: { versions: versions(version) } }, patchHeaders('merge'))
  await apply('v1', '1')
  return { harness, webhook, all, apply, storeIn }
}

t.test('an apply in another version keeps a field that the webhook renames', async (t) => {
  const { harness, all, apply } = await serve(t, 'converted-0.example.com')
  t.equal((await apply('v2', '2', 'a', 'other')).code, 400, 'the conversion keeps a name that does not match the URL')
  await apply('v2', '2')
  t.strictSame((await harness.must(200, 'GET', `${all('v1')}/a`)).spec, { inv1: '2' })
})

t.test('an update in another version takes a field that the webhook renames from its manager', async (t) => {
  const { harness, webhook, all, apply } = await serve(t, 'converted-0.example.com')
  const inV2 = `${all('v2')}/a?fieldManager=second`
  await harness.must(200, 'PATCH', inV2, { spec: { inv2: 'patched' } }, patchHeaders('merge'))
  t.equal((await apply('v1', '1')).code, 409)
  const read = await harness.must(200, 'GET', inV2)
  const ownsPayload = ({ fieldsV1 }) => /f:inv/.test(JSON.stringify(fieldsV1))
  const ownersIn = ({ metadata }) => metadata.managedFields?.filter(ownsPayload).map(({ manager }) => manager)
  t.strictSame(ownersIn(read), ['second'])
  const inV1 = `${all('v1')}/a?fieldManager=third`
  const put = await harness.must(200, 'PUT', inV1, { ...read, apiVersion: 'converted-0.example.com/v1', spec: { inv1: 'put' } })
  t.strictSame(ownersIn(put), ['third'])
  await harness.must(200, 'PATCH', inV2, { spec: { inv2: 'again' } }, patchHeaders('merge'))
  webhook.isDown = true
  const untracked = await harness.must(200, 'PATCH', inV1, { spec: { inv1: 'stored' } }, patchHeaders('merge'))
  t.strictSame(
    [untracked.spec, ownersIn(untracked)],
    [{ inv1: 'stored' }, undefined],
    'as upstream, a failed conversion clears the managers',
  )
})

t.test("an actor's patch gets a 500 while the webhook is down", async (t) => {
  const { harness, webhook, all } = await serve(t, 'converted-0.example.com')
  webhook.isDown = true
  const sender = { role: 'controller', name: 'own', incarnation: 1 }
  t.match(await harness.must(500, 'PATCH', `${all('v2')}/a`, {}, { ...patchHeaders('merge'), sender }), { message: /^conversion webhook/ })
})

t.test('watchers of different versions see an object leave their selector', async (t) => {
  const { harness, all, apply } = await serve(t, 'converted-0.example.com')
  const { metadata } = await harness.must(200, 'GET', all('v1'))
  await apply('v1', '1', 'b')
  for (const version of ['v1', 'v2']) {
    const watcher = await harness.watch(`${all(version)}?watch=1&labelSelector=app%3Da&resourceVersion=${metadata.resourceVersion}`)
    t.match(await watcher.next(), [{ type: 'DELETED', object: { apiVersion: `converted-0.example.com/${version}` } }])
  }
})

t.test('a watch keeps its version when the storage version changes', async (t) => {
  const { harness, all, apply, storeIn } = await serve(t, 'plain-0.example.com')
  const watcher = await harness.watch(`${all('v1')}?watch=1`)
  await watcher.next()
  await storeIn('v2')
  await apply('v2', '2')
  t.match(await watcher.next(), [{ type: 'MODIFIED', object: { apiVersion: 'plain-0.example.com/v1' } }])
})
