/** Tests the binding, provisioning, protection and reclaiming of PersistentVolumes and their claims. */
import t from 'tap'
import {
  persistentVolumeClaims as claims,
  events,
  pods,
  storageClasses,
  persistentVolumes as volumes,
} from '../../../src/kubernetes/client/resources.js'
import type { Loose } from '../../support/resource-harness.js'
import { playScenarios, podOf, type Tools } from '../../support/simulated-cluster.js'

t.setTimeout(120_000)

const claimOf = (name: string, spec: Loose = {}): Loose => ({
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
})
const volumeOf = (name: string, storage: string, spec: Loose = {}): Loose => ({
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], capacity: { storage }, hostPath: { path: `/data/${name}` }, storageClassName: 'own', ...spec },
})
const isBound = ({ status }: Loose): boolean => status?.phase === 'Bound'
const mounting = (claimName: string) => ({ volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }] })

/** By default a claim gets a provisioned volume. It is protected while a pod uses it, and the volume is deleted with the claim. */
async function defaultProvisioning(t, { create, get, remove, settled, gone }: Tools) {
  await create(claims, claimOf('data'))
  const claim = await settled(claims, 'data', 'bound', isBound)
  t.match(claim, { spec: { storageClassName: 'standard' }, status: { capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce'] } })
  const { volumeName } = claim.spec
  t.equal(volumeName, `pvc-${claim.metadata.uid}`)
  t.match(await settled(volumes, volumeName, 'bound', isBound), {
    spec: {
      claimRef: { name: 'data', uid: claim.metadata.uid },
      persistentVolumeReclaimPolicy: 'Delete',
      hostPath: { type: 'DirectoryOrCreate' },
    },
  })
  await create(pods, podOf('user', {}, mounting('data')))
  await settled(pods, 'user', 'running', ({ status }) => status.phase === 'Running')
  await remove(claims, 'data')
  t.same((await get(claims, 'data')).metadata.finalizers, ['kubernetes.io/pvc-protection'], 'protected while in use')
  await remove(pods, 'user')
  await gone(claims, 'data')
  await gone(volumes, volumeName)
}

/** A claim gets the smallest volume that fits, which is retained after the claim is deleted. */
async function staticBinding(t, { hand, client, create, remove, settled, gone }: Tools) {
  for (const [name, size] of [
    ['big', '9Gi'],
    ['fits', '2Gi'],
    ['small', '1Mi'],
  ] as const)
    await create(volumes, volumeOf(name, size))
  await settled(volumes, 'big', 'available', ({ status }) => status.phase === 'Available')
  await create(claims, claimOf('own', { storageClassName: 'own' }))
  const claim = await settled(claims, 'own', 'bound', isBound)
  t.equal(claim.spec.volumeName, 'fits')
  t.equal(claim.status.capacity.storage, '2Gi')
  await hand.settled()
  await client.patch(volumes, 'fits', 'merge', { spec: { accessModes: ['ReadWriteOnce', 'ReadOnlyMany'] } })
  await settled(claims, 'own', "with its volume's new access mode", ({ status }) => status.accessModes.length === 2)
  await remove(claims, 'own')
  await settled(volumes, 'fits', 'released', ({ status }) => status.phase === 'Released')
  await remove(volumes, 'fits')
  await gone(volumes, 'fits')
  // Pre-binding by name works from the volume and from the claim.
  await create(volumes, volumeOf('kept', '1Gi', { claimRef: { namespace: 'default', name: 'expected' } }))
  await create(claims, claimOf('expected', { storageClassName: 'own' }))
  t.equal((await settled(claims, 'expected', 'bound', isBound)).spec.volumeName, 'kept')
  await create(claims, claimOf('picky', { storageClassName: 'own', volumeName: 'big' }))
  t.equal((await settled(claims, 'picky', 'bound', isBound)).spec.volumeName, 'big')
  // A deleted volume remains until it is no longer bound.
  await remove(volumes, 'big')
  await remove(claims, 'picky')
  await gone(claims, 'picky')
  await gone(volumes, 'big')
}

/** WaitForFirstConsumer delays binding, and a claim with an external provisioner waits for it. */
async function delayedBinding(t, { hand, client, create, get }: Tools) {
  await create(storageClasses, {
    metadata: { name: 'late' },
    provisioner: 'example.com/disk',
    volumeBindingMode: 'WaitForFirstConsumer',
  })
  await create(storageClasses, { metadata: { name: 'theirs' }, provisioner: 'example.com/disk' })
  await create(claims, claimOf('late', { storageClassName: 'late' }))
  await create(claims, claimOf('theirs', { storageClassName: 'theirs' }))
  await create(claims, claimOf('none', { storageClassName: 'nobody' }))
  const eventsOf = async (name: string) =>
    (await client.list(events, { namespace: 'default', fieldSelector: `involvedObject.name=${name}` })).items.map(
      ({ reason, message }) => `${reason}: ${message}`,
    )
  await hand.until('updated', async () => (await Promise.all(['late', 'theirs', 'none'].map(eventsOf))).every(({ length }) => length > 0))
  t.same(await eventsOf('late'), ['WaitForFirstConsumer: waiting for first consumer to be created before binding'])
  t.match(
    (await eventsOf('theirs'))[0],
    /^ExternalProvisioning: Waiting for a volume to be created either by the external provisioner 'example.com\/disk'/,
  )
  t.same(await eventsOf('none'), ['ProvisioningFailed: storageclass.storage.k8s.io "nobody" not found'])
  t.equal((await get(claims, 'theirs')).metadata.annotations['volume.kubernetes.io/storage-provisioner'], 'example.com/disk')
}

/** The first pod triggers binding, to a volume that its node can reach. */
async function firstConsumer(t, { create, get, remove, settled, refused }: Tools) {
  await create(storageClasses, {
    metadata: { name: 'local' },
    provisioner: 'kubernetes.io/no-provisioner',
    volumeBindingMode: 'WaitForFirstConsumer',
  })
  const on = (node: string) => ({
    required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }] }] },
  })
  const local = { storageClassName: 'local', hostPath: undefined, local: { path: '/data' } }
  await create(volumes, volumeOf('far', '1Gi', { ...local, nodeAffinity: on('elsewhere') }))
  await create(claims, claimOf('mine', { storageClassName: 'local' }))
  await create(pods, podOf('first', {}, mounting('mine')))
  const scheduleMessage = (pod: Loose) => pod.status.conditions?.find(({ type }: Loose) => type === 'PodScheduled')?.message
  const waiting = await settled(pods, 'first', 'unschedulable', (pod) => scheduleMessage(pod) !== undefined)
  t.match(scheduleMessage(waiting), /^0\/1 nodes are available: 1 node\(s\) didn't find available persistent volumes to bind/)
  await create(volumes, volumeOf('near', '2Gi', { ...local, nodeAffinity: on('node-1') }))
  await settled(pods, 'first', 'running', ({ status }) => status.phase === 'Running')
  t.equal((await get(claims, 'mine')).spec.volumeName, 'near')
  // An external provisioner gets the selected node in an annotation.
  await create(pods, podOf('second', {}, mounting('late')))
  const chosen = await settled(claims, 'late', 'has a node', ({ metadata }) => 'volume.kubernetes.io/selected-node' in metadata.annotations)
  t.match(chosen.metadata.annotations, { 'volume.kubernetes.io/selected-node': 'node-1' })
  await settled(claims, 'late', 'has a provisioner', ({ metadata }) => 'volume.kubernetes.io/storage-provisioner' in metadata.annotations)
  t.equal((await get(pods, 'second')).spec.nodeName, undefined, 'the pod waits for the volume')
  await create(
    volumes,
    volumeOf('made', '1Gi', { storageClassName: 'late', claimRef: { namespace: 'default', name: 'late', uid: chosen.metadata.uid } }),
  )
  await settled(pods, 'second', 'running', ({ status }) => status.phase === 'Running')
  await create(pods, podOf('lost', {}, mounting('nobodys')))
  const lost = await settled(pods, 'lost', 'unschedulable', (pod) => scheduleMessage(pod) !== undefined)
  t.match(scheduleMessage(lost), /persistentvolumeclaim "nobodys" not found/)
  for (const name of ['first', 'second', 'lost']) await remove(pods, name)
  t.match(await refused(get(pods, 'lost')), /not found/)
}

/** A pod's ephemeral volume gets a claim, which is deleted with the pod. */
async function ephemeralVolume(t, { create, remove, settled, gone }: Tools) {
  const template = { spec: claimOf('').spec }
  await create(pods, podOf('brings', {}, { volumes: [{ name: 'scratch', ephemeral: { volumeClaimTemplate: template } }] }))
  const claim = await settled(claims, 'brings-scratch', 'bound', isBound)
  t.match(claim.metadata.ownerReferences, [{ kind: 'Pod', name: 'brings', controller: true }])
  await settled(pods, 'brings', 'running', ({ status }) => status.phase === 'Running')
  await remove(pods, 'brings')
  await gone(claims, 'brings-scratch')
}

async function expansion(t, { client, create, get, settled }: Tools) {
  await create(claims, claimOf('grows'))
  await settled(claims, 'grows', 'bound', isBound)
  const patch = { spec: { resources: { requests: { storage: '5Gi' } } } }
  await client.patch(claims, 'grows', 'merge', patch, { namespace: 'default' })
  const grown = await settled(claims, 'grows', 'has grown', ({ status }) => status.capacity.storage === '5Gi')
  t.equal((await get(volumes, grown.spec.volumeName)).spec.capacity.storage, '5Gi')
}

t.test('claims and volumes', async (t) => {
  const scenarios = [defaultProvisioning, staticBinding, delayedBinding, firstConsumer, ephemeralVolume, expansion]
  await playScenarios(
    'volumes',
    scenarios.map((scenario) => (tools) => scenario(t, tools)),
  )
})
