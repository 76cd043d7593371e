/** Only a kubelet with a real runtime resizes volumes, so the audit of settled() in the simulator never sees the timer for a resize. */
import t from 'tap'
import { startCluster } from '../../support/cluster.js'

const timeout = 180_000
t.setTimeout(timeout)

t.test('settled() lists a kubelet timer only while a volume resize is pending', { timeout }, async (t) => {
  const path = t.testdir()
  const cluster = await startCluster(t, { nodes: 1, replicas: 1, runtime: 'process' })
  const object = (kind, spec) => ({ apiVersion: 'v1', kind, metadata: { name: 'data' }, spec })
  const shared = { storageClassName: 'local', accessModes: ['ReadWriteOnce'] }
  const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'Exists' }] }] } }
  const container = { name: 'main', image: 'busybox', command: ['sleep', '600'], volumeMounts: [{ name: 'data', mountPath: '/data' }] }
  await cluster.apply([
    {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: 'local' },
      provisioner: 'kubernetes.io/no-provisioner',
      allowVolumeExpansion: true,
    },
    object('PersistentVolume', { ...shared, capacity: { storage: '1Mi' }, local: { path }, nodeAffinity }),
    object('PersistentVolumeClaim', { ...shared, resources: { requests: { storage: '1Mi' } } }),
    object('Pod', { containers: [container], volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] }),
  ])
  await cluster.waitFor('pod/data', 'Ready')
  const isListed = async () => (await cluster.settled()).timers.some(({ actor }) => actor === 'kubelet-node-1')
  t.notOk(await isListed())
  await cluster.client.patch('persistentvolumeclaim/data', { spec: { resources: { requests: { storage: '2Mi' } } } })
  t.ok(await isListed())
  await cluster.client.patch('persistentvolume/data', { spec: { capacity: { storage: '2Mi' } } })
  await cluster.waitFor('persistentvolumeclaim/data', ({ status }) => status.capacity.storage === '2Mi')
  t.notOk(await isListed())
})
