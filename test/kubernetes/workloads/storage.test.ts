/** Conformance tests for the storage APIs that need no running Pod. Each test is named after the upstream test that it follows. */
import t from 'tap'
import {
  persistentVolumeClaims as claims,
  pods,
  resourceType,
  storageClasses,
  persistentVolumes as volumes,
} from '../../../src/kubernetes/client/resources.js'
import { playTests, podOf } from '../../support/simulated-cluster.js'
import { checkApi, update } from './api-operations.js'

t.setTimeout(120_000)

const storage = (plural: string, kind: string, namespaced = false) => resourceType('storage.k8s.io/v1', plural, kind, namespaced)
const attachments = storage('volumeattachments', 'VolumeAttachment')
const namespace = 'default'
const request = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, storageClassName: 'e2e' }
const volume = (name: string) => ({
  metadata: { name },
  spec: {
    accessModes: ['ReadWriteOnce'],
    capacity: { storage: '1Gi' },
    storageClassName: 'e2e',
    persistentVolumeReclaimPolicy: 'Retain',
    csi: { driver: 'csi.example.com', volumeHandle: name },
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'e2e', operator: 'Exists' }] }] } },
  },
})
const attachment = (name: string) => ({
  metadata: { name },
  spec: { attacher: 'e2e.example.com', nodeName: 'node-1', source: { persistentVolumeName: 'pv' } },
})

t.test('storage', async (t) => {
  await playTests(t, 'conformance/storage', {
    'CSIDriver, lifecycle': (t, given) =>
      checkApi(t, given, { resource: storage('csidrivers', 'CSIDriver'), make: () => ({ spec: { attachRequired: false } }) }),
    'CSINode, lifecycle': (t, given) =>
      checkApi(t, given, { resource: storage('csinodes', 'CSINode'), make: () => ({ spec: { drivers: [] } }) }),
    'CSIStorageCapacity API': (t, given) =>
      checkApi(t, given, {
        resource: storage('csistoragecapacities', 'CSIStorageCapacity', true),
        make: () => ({ storageClassName: 'e2e' }),
      }),
    'StorageClass, lifecycle': (t, given) =>
      checkApi(t, given, { resource: storageClasses, make: () => ({ provisioner: 'e2e-fake-provisioner' }) }),
    'VolumeAttributesClass, lifecycle': (t, given) =>
      checkApi(t, given, {
        resource: storage('volumeattributesclasses', 'VolumeAttributesClass'),
        make: () => ({ driverName: 'e2e-fake-csi-driver', parameters: { iops: '1' } }),
      }),
    'VolumeAttachment, lifecycle': (t, given) => checkApi(t, given, { resource: attachments, make: attachment, subresources: ['status'] }),
    'VolumeAttachment, apply changes to a volumeattachment status': async (t, given) => {
      const { client, create, get, remove, gone } = given
      await create(attachments, attachment('va'))
      t.notOk((await get(attachments, 'va')).status?.attached, 'not attached at first')
      await client.patch(attachments, 'va', 'merge', { status: { attached: true } }, { subresource: 'status' })
      t.equal((await get(attachments, 'va')).status.attached, true, 'patched')
      await update(
        given,
        attachments,
        'va',
        (one) => {
          one.status.attached = false
        },
        'status',
      )
      t.notOk((await get(attachments, 'va')).status.attached, 'updated')
      await remove(attachments, 'va')
      await gone(attachments, 'va')
    },
    'CSIInlineVolumes should support Pods with inline volumes': (t, given) =>
      checkApi(t, given, {
        resource: pods,
        make: (name) =>
          podOf(name, {}, { nodeName: undefined, schedulerName: 'nobody', volumes: [{ name: 'v', csi: { driver: 'e2e.example.com' } }] }),
      }),
    'PersistentVolumes(Claims), lifecycle': async (t, given) => {
      const { client, create, get, remove, settled, gone } = given
      await create(volumes, volume('pv-1'))
      await create(claims, { metadata: { name: 'pvc-1' }, spec: request })
      const bound = await settled(claims, 'pvc-1', 'bound', ({ status }) => status.phase === 'Bound')
      t.equal(bound.spec.volumeName, 'pv-1')
      const labels = { labels: { patched: 'true' } }
      await client.patch(volumes, 'pv-1', 'merge', { metadata: labels })
      await client.patch(claims, 'pvc-1', 'merge', { metadata: labels }, { namespace })
      t.equal((await client.list(volumes, { labelSelector: 'patched=true' })).items.length, 1)
      t.equal((await client.list(claims, { namespace, labelSelector: 'patched=true' })).items[0]?.metadata.uid, bound.metadata.uid)
      await remove(claims, 'pvc-1')
      await gone(claims, 'pvc-1')
      await remove(volumes, 'pv-1')
      await gone(volumes, 'pv-1')
      await create(volumes, volume('pv-2'))
      await create(claims, { metadata: { name: 'pvc-2' }, spec: request })
      await settled(claims, 'pvc-2', 'bound', ({ status }) => status.phase === 'Bound')
      for (const [resource, name] of [
        [volumes, 'pv-2'],
        [claims, 'pvc-2'],
      ] as const) {
        const changed = await update(given, resource, name, (one) => {
          one.metadata.labels = { updated: 'true' }
        })
        t.same(changed.metadata.labels, { updated: 'true' })
      }
      await client.deleteCollection(claims, { namespace, labelSelector: 'updated=true' })
      await gone(claims, 'pvc-2')
      await client.deleteCollection(volumes, { labelSelector: 'updated=true' })
      await gone(volumes, 'pv-2')
      t.ok(await get(storageClasses, 'standard'), 'the standard StorageClass still exists')
    },
    'PersistentVolumes(Claims), apply changes to a pv/pvc status': async (t, given) => {
      const { client, create, get, remove, settled, gone } = given
      await create(volumes, volume('pv'))
      await create(claims, { metadata: { name: 'pvc' }, spec: request })
      await settled(claims, 'pvc', 'bound', ({ status }) => status.phase === 'Bound')
      t.equal((await settled(volumes, 'pv', 'bound', ({ status }) => status.phase === 'Bound')).status.phase, 'Bound')
      const condition = (type: string) => ({ type, status: 'True', reason: 'E2E', message: 'Set from e2e test' })
      await client.patch(
        claims,
        'pvc',
        'merge',
        { status: { conditions: [condition('StatusPatched')] } },
        { namespace, subresource: 'status' },
      )
      t.match((await get(claims, 'pvc')).status.conditions, [{ type: 'StatusPatched' }])
      await client.patch(volumes, 'pv', 'merge', { status: { message: 'patched', reason: 'E2E' } }, { subresource: 'status' })
      t.match((await get(volumes, 'pv')).status, { message: 'patched', reason: 'E2E' })
      await update(
        given,
        claims,
        'pvc',
        (one) => {
          one.status.conditions.push(condition('StatusUpdated'))
        },
        'status',
      )
      t.match((await get(claims, 'pvc')).status.conditions, [{ type: 'StatusPatched' }, { type: 'StatusUpdated' }])
      await update(
        given,
        volumes,
        'pv',
        (one) => {
          one.status.message = 'updated'
        },
        'status',
      )
      t.equal((await get(volumes, 'pv')).status.message, 'updated')
      await remove(claims, 'pvc')
      await remove(volumes, 'pv')
      await gone(volumes, 'pv')
    },
  })
})
