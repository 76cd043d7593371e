/** Unusual but valid input for several controllers, on one simulated cluster. */
import t from 'tap'
import * as api from '../../../src/kubernetes/client/resources.js'
import { replicaSetController } from '../../../src/kubernetes/controllers/replicaset/controller.js'
import { createControllerHarness, simulateNodes } from '../../support/controller-harness.js'
import { playTests, podOf } from '../../support/simulated-cluster.js'

const ownedBy = ({ apiVersion, kind, metadata: { name, uid } }) => ({ ownerReferences: [{ apiVersion, kind, name, uid }] })
const workload = (app, more = {}) => ({
  selector: { matchLabels: { app } },
  template: { metadata: { labels: { app } }, spec: podOf('').spec },
  ...more,
})

t.test('in a cluster', { timeout: 300_000 }, (t) =>
  playTests(t, 'edge-cases', {
    async 'an invalid owner reference harms no other object'(t, { create, get, remove, settled, client, hand }) {
      const [owner, second] = [
        await create(api.configMaps, { metadata: { name: 'owner' } }),
        await create(api.configMaps, { metadata: { name: 'second' } }),
      ]
      await create(api.configMaps, {
        metadata: { name: 'valid', ownerReferences: [owner, second].flatMap((one) => ownedBy(one).ownerReferences) },
      })
      await create(api.clusterRoles, { metadata: { name: 'cluster-scoped', ...ownedBy(second) } })
      await create(api.configMaps, { metadata: { name: 'copy', namespace: 'kube-public', ...ownedBy(owner) } })
      await hand.until(
        'the copy is collected',
        async () => (await client.list(api.configMaps, { fieldSelector: 'metadata.name=copy' })).items.length === 0,
      )
      await remove(api.configMaps, 'second')
      await settled(api.configMaps, 'valid', 'keeps its live owner', ({ metadata }) => metadata.ownerReferences.length === 1)
      await hand.until(
        'both are reported',
        async () => (await client.list(api.events, { fieldSelector: 'reason=OwnerRefInvalidNamespace' })).items.length >= 2,
      )
      t.ok(await get(api.clusterRoles, 'cluster-scoped'))
    },
    async 'a dependent created after its owner was deleted is collected'(_t, { create, remove, settled, gone }) {
      const owner = await create(api.configMaps, { metadata: { name: 'brief' } })
      await create(api.configMaps, { metadata: { name: 'held', finalizers: ['example.com/hold'], ...ownedBy(owner) } })
      await remove(api.configMaps, 'brief')
      await settled(api.configMaps, 'held', 'is being deleted', ({ metadata }) => metadata.deletionTimestamp)
      await create(api.configMaps, { metadata: { name: 'late', ...ownedBy(owner) } })
      await gone(api.configMaps, 'late')
    },
    async 'a volume changed to Retain can be deleted'(_t, { create, remove, settled, gone, client }) {
      await create(api.storageClasses, { metadata: { name: 'now' }, provisioner: 'kubernetes.io/host-path' })
      const spec = { storageClassName: 'now', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
      await create(api.persistentVolumeClaims, { metadata: { name: 'data' }, spec })
      const { volumeName } = (await settled(api.persistentVolumeClaims, 'data', 'bound', ({ status }) => status.phase === 'Bound')).spec
      await client.patch(api.persistentVolumes, volumeName, 'merge', { spec: { persistentVolumeReclaimPolicy: 'Retain' } })
      await remove(api.persistentVolumeClaims, 'data')
      await remove(api.persistentVolumes, volumeName)
      await gone(api.persistentVolumes, volumeName)
    },
    async 'a Deployment may have the longest name'(_t, { create, settled }) {
      const name = 'd'.repeat(253)
      await create(api.deployments, { metadata: { name }, spec: workload('long') })
      await settled(api.deployments, name, 'has a pod', ({ status }) => status.replicas === 1)
    },
    async 'a deleted token leaves the secrets of its account'(_t, { create, remove, settled }) {
      await create(api.serviceAccounts, { metadata: { name: 'robot' }, secrets: [{ name: 'token' }, { name: 'other' }] })
      const annotations = { 'kubernetes.io/service-account.name': 'robot' }
      await create(api.secrets, { metadata: { name: 'token', annotations }, type: 'kubernetes.io/service-account-token' })
      await settled(api.secrets, 'token', 'is filled', ({ data }) => data?.token)
      await remove(api.secrets, 'token')
      await settled(api.serviceAccounts, 'robot', 'lists one Secret', ({ secrets }) => secrets.map(({ name }) => name).join() === 'other')
    },
  }),
)

t.test('a large ReplicaSet merges pod events into few status writes', async (t) => {
  const harness = createControllerHarness('large')
  t.teardown(harness.stop)
  simulateNodes(harness, { startMs: 500 })
  harness.start(replicaSetController)
  let writes = 0
  harness.api.onChange(({ collection }) => void (writes += Number(collection === 'replicasets.apps')))
  const metadata = { name: 'web', namespace: 'default' }
  await harness.api.put('replicasets.apps', {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata,
    spec: workload('web', { replicas: 400 }),
  })
  await harness.until('all ready', () => harness.api.get('replicasets.apps', 'default/web').status?.readyReplicas === 400)
  t.ok(writes < 40, `${writes} writes`)
})
