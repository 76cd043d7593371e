/** Conformance tests for Namespaces. Each test is named after the upstream test that it follows. */
import t from 'tap'
import { configMaps, namespaces, pods, serviceAccounts, services } from '../../../src/kubernetes/client/resources.js'
import { playTests, podOf, type Tools } from '../../support/simulated-cluster.js'
import { update } from './api-operations.js'

t.setTimeout(120_000)

/** Creates a namespace and waits for its default ServiceAccount, which Pods need. */
async function space({ hand, client, create }: Tools, name: string): Promise<void> {
  await create(namespaces, { metadata: { name } })
  await hand.until('its service account', async () => Boolean(await client.get(serviceAccounts, 'default', { namespace: name })))
}

t.test('namespaces', async (t) => {
  await playTests(t, 'conformance/namespaces', {
    'Namespace patching': async (t, given) => {
      await space(given, 'patched')
      await given.client.patch(namespaces, 'patched', 'strategic', { metadata: { labels: { testLabel: 'testValue' } } })
      t.equal((await given.get(namespaces, 'patched')).metadata.labels.testLabel, 'testValue')
    },
    'Namespace, apply update to a namespace': async (t, given) => {
      await update(given, namespaces, 'patched', ({ metadata }) => Object.assign(metadata.labels, { updated: 'yes' }))
      t.equal((await given.get(namespaces, 'patched')).metadata.labels.updated, 'yes')
    },
    'Namespace, apply changes to a namespace status': async (t, given) => {
      const { client, get } = given
      t.equal((await client.get(namespaces, 'patched', { subresource: 'status' })).status?.phase, 'Active')
      const condition = (type: string) => ({ type, status: 'True', reason: 'E2E', message: 'Set by an e2e test' })
      await client.patch(namespaces, 'patched', 'merge', { status: { conditions: [condition('StatusPatch')] } }, { subresource: 'status' })
      t.match((await get(namespaces, 'patched')).status.conditions, [condition('StatusPatch')])
      await update(given, namespaces, 'patched', ({ status }) => status.conditions.push(condition('StatusUpdate')), 'status')
      t.match((await get(namespaces, 'patched')).status.conditions, [condition('StatusPatch'), condition('StatusUpdate')])
    },
    'Namespace, apply finalizer to a namespace': async (t, given) => {
      const fake = 'e2e.example.com/fakeFinalizer'
      await update(given, namespaces, 'patched', ({ spec }) => spec.finalizers.push(fake), 'finalize')
      t.same((await given.get(namespaces, 'patched')).spec.finalizers, ['kubernetes', fake])
      await update(given, namespaces, 'patched', ({ spec }) => spec.finalizers.pop(), 'finalize')
      t.same((await given.get(namespaces, 'patched')).spec.finalizers, ['kubernetes'])
    },
    'namespace-deletion-removes-pods': async (t, given) => {
      const { client, create, remove, gone, hand } = given
      await space(given, 'with-pods')
      await create(pods, { ...podOf('p'), metadata: { name: 'p', namespace: 'with-pods' } })
      await hand.until('it runs', async () => (await client.get(pods, 'p', { namespace: 'with-pods' })).status?.phase === 'Running')
      await remove(namespaces, 'with-pods')
      await gone(namespaces, 'with-pods')
      await space(given, 'with-pods')
      t.same((await client.list(pods, { namespace: 'with-pods' })).items, [])
    },
    'namespace-deletion-removes-services': async (t, given) => {
      const { client, create, remove, gone } = given
      await space(given, 'with-services')
      await create(services, { metadata: { name: 's', namespace: 'with-services' }, spec: { ports: [{ port: 80 }] } })
      await remove(namespaces, 'with-services')
      await gone(namespaces, 'with-services')
      await space(given, 'with-services')
      t.same((await client.list(services, { namespace: 'with-services' })).items, [])
    },
    'Ordered Namespace Deletion': async (t, given) => {
      const { client, create, remove, gone, hand, settled } = given
      const namespace = 'ordered'
      await space(given, namespace)
      await create(pods, { ...podOf('p'), metadata: { name: 'p', namespace, finalizers: ['e2e.example.com/finalizer'] } })
      await create(configMaps, { metadata: { name: 'cm', namespace } })
      await remove(namespaces, namespace)
      await hand.until('the Pod goes', async () => (await client.get(pods, 'p', { namespace })).metadata.deletionTimestamp !== undefined)
      await settled(namespaces, namespace, 'has its conditions', ({ status }) => status.conditions)
      t.notOk(
        (await client.get(configMaps, 'cm', { namespace })).metadata.deletionTimestamp,
        'the ConfigMap is not deleted while the Pod exists',
      )
      await client.patch(pods, 'p', 'merge', { metadata: { finalizers: null } }, { namespace })
      await gone(namespaces, namespace)
    },
  })
})
