/** The volume plugins and NodeDeclaredFeatures in a running scheduler: the rejection, and the event that lifts it. */
import t from 'tap'
import { CycleState } from '../../../src/kubernetes/scheduler/framework/cycle-state.js'
import { writeWithStatus } from '../../support/controller-harness.js'
import { createSchedulerHarness, kubelets, node, pod } from './harness.js'
import { at, harnessFor, infoOf, zoneKey } from './plugin-harness.js'

const using = (claimName, more = {}) => ({ volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }], ...more })

const size = { storage: '2Gi' }
const claimSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: size } }
const volumeSpec = (name) => ({ accessModes: ['ReadWriteOnce'], capacity: size, csi: { driver: 'disk', volumeHandle: name } })

async function setUp(t, config = {}) {
  const harness = createSchedulerHarness(t.name, { served: config })
  t.teardown(harness.stop)
  kubelets(harness)
  harness.schedule({ config })
  await harness.addNode('a', { zone: 'east' })
  const put = (collection, metadata, fields) => writeWithStatus(harness.api, collection, { metadata, ...fields })
  return {
    ...harness,
    put,
    async boundClaim(name, accessMode, labels = {}) {
      await put('persistentvolumes', { name, labels }, { spec: volumeSpec(name) })
      await put(
        'persistentvolumeclaims',
        { name, namespace: 'default' },
        { spec: { ...claimSpec, accessModes: [accessMode], volumeName: name }, status: { phase: 'Bound' } },
      )
    },
    /** The pod's node, or the reason that it has none. */
    async outcome(name, spec?) {
      if (spec) await harness.addPod(name, spec)
      await harness.run(15_000)
      return harness.nodeOf(name) ?? harness.pod(name).status.conditions?.[0].message
    },
  }
}

t.test('a ReadWriteOncePod claim has one user', async (t) => {
  const { boundClaim, outcome, api, pod } = await setUp(t)
  await boundClaim('data', 'ReadWriteOncePod')
  t.equal(await outcome('first', using('data')), 'a')
  t.match(await outcome('second', using('data')), /ReadWriteOncePod access mode already in-use/)
  await api.remove('pods', 'default/first')
  t.equal(await outcome('second'), 'a')
  t.equal(await outcome('urgent', using('data', { priority: 10 })), 'a')
  t.equal(pod('second'), undefined, 'the user was preempted')
})

t.test('only readers share a disk', async (t) => {
  const disk = (readOnly) => ({ volumes: [{ name: 'v', iscsi: { iqn: 'x', readOnly } }] })
  const { filter } = harnessFor('VolumeRestrictions', [node('a'), node('b')], [at('reader', 'a', disk(true))])
  t.strictSame(filter(pod('p', disk(true))), { a: 'fits', b: 'fits' })
  t.strictSame(filter(pod('p', disk(false))), { a: 'node(s) had no available disk', b: 'fits' })
})

t.test('a pod runs in a zone of its volume', async (t) => {
  const { boundClaim, outcome, addNode } = await setUp(t)
  await boundClaim('data', 'ReadWriteOnce', { 'failure-domain.beta.kubernetes.io/zone': 'north__west' })
  t.match(await outcome('p', using('data')), /no available volume zone/)
  await addNode('b', { zone: 'west' })
  t.equal(await outcome('p'), 'b')
})

t.test('a node attaches no more volumes than its CSINode allows', async (t) => {
  const { boundClaim, outcome, put, api } = await setUp(t)
  await put('csinodes.storage.k8s.io', { name: 'a' }, { spec: { drivers: [{ name: 'disk', nodeID: 'a', allocatable: { count: 2 } }] } })
  await put(
    'volumeattachments.storage.k8s.io',
    { name: 'old' },
    { spec: { attacher: 'disk', nodeName: 'a', source: { persistentVolumeName: 'old' } } },
  )
  for (const name of ['old', 'one', 'two']) await boundClaim(name, 'ReadWriteOnce')
  t.equal(await outcome('first', using('one')), 'a')
  t.equal(await outcome('sharing', using('one')), 'a')
  t.match(await outcome('second', using('two')), /exceed max volume count/)
  await api.remove('volumeattachments.storage.k8s.io', 'old')
  t.equal(await outcome('second'), 'a')
})

t.test('provisioning follows CSIStorageCapacity, and is retried when the provisioner rejects the node', async (t) => {
  const { outcome, put, api, pod, events } = await setUp(t)
  await put('storageclasses.storage.k8s.io', { name: 'fast' }, { provisioner: 'disk', volumeBindingMode: 'WaitForFirstConsumer' })
  await put('csidrivers.storage.k8s.io', { name: 'disk' }, { spec: { storageCapacity: true } })
  const metadata = { name: 'data', namespace: 'default' }
  const resetClaim = () => put('persistentvolumeclaims', metadata, { spec: { ...claimSpec, storageClassName: 'fast' } })
  const offer = (capacity) =>
    put('csistoragecapacities.storage.k8s.io', metadata, {
      storageClassName: 'fast',
      capacity,
      nodeTopology: { matchLabels: { [zoneKey]: 'east' } },
    })
  await resetClaim()
  await offer('1Gi')
  t.match(await outcome('p', using('data')), /did not have enough free storage/)
  await offer('2Gi')
  await outcome('p')
  t.equal(api.get('persistentvolumeclaims', 'default/data').metadata.annotations['volume.kubernetes.io/selected-node'], 'a')
  t.equal(pod('p').status.nominatedNodeName, 'a')
  await resetClaim()
  await outcome('p')
  t.match(events('FailedScheduling').join(), /provisioning failed for PVC "data"/)
})

t.test('from 1.37 on, a driver can require to be installed on the node', async (t) => {
  const { boundClaim, outcome, put } = await setUp(t, { kubernetesVersion: '1.37' })
  await put('csidrivers.storage.k8s.io', { name: 'disk' }, { spec: { preventPodSchedulingIfMissing: true } })
  await boundClaim('data', 'ReadWriteOnce')
  t.match(await outcome('p', using('data')), /1 disk CSI driver is not installed on the node/)
  await put('csinodes.storage.k8s.io', { name: 'a' }, { spec: { drivers: [{ name: 'disk', nodeID: 'a' }] } })
  t.equal(await outcome('p'), 'a')
})

t.test('from 1.37 on, provisioning prefers the node with the most capacity, unless a shape says otherwise', async (t) => {
  const shape = [0, 10].map((score) => ({ utilization: score * 10, score }))
  const packing = [{ schedulerName: 'default-scheduler', args: { VolumeBinding: { shape } } }]
  for (const [config, expected] of [
    [{}, 'c'],
    [{ profiles: packing }, 'b'],
  ]) {
    const { outcome, put, pod, addNode } = await setUp(t, { kubernetesVersion: '1.37', ...config })
    await put('storageclasses.storage.k8s.io', { name: 'fast' }, { provisioner: 'disk', volumeBindingMode: 'WaitForFirstConsumer' })
    await put('csidrivers.storage.k8s.io', { name: 'disk' }, { spec: { storageCapacity: true } })
    for (const [name, capacity] of Object.entries({ b: '3Gi', c: '50Gi', d: '4Gi', e: '5Gi' })) {
      await addNode(name, { zone: name })
      const nodeTopology = { matchLabels: { [zoneKey]: name } }
      await put('csistoragecapacities.storage.k8s.io', { name, namespace: 'default' }, { storageClassName: 'fast', capacity, nodeTopology })
    }
    const spec = { ...claimSpec, storageClassName: 'fast' }
    await put('persistentvolumeclaims', { name: 'data', namespace: 'default' }, { spec })
    await outcome('unrelated', {})
    await outcome('p', using('data'))
    t.equal(pod('p').status.nominatedNodeName, expected)
  }
})

t.test('a pod waits for a node that declares its features', async (t) => {
  const { outcome, api } = await setUp(t)
  t.match(
    await outcome('p', {
      containers: [
        {
          name: 'c',
          image: 'i',
          restartPolicy: 'Never',
          restartPolicyRules: [{ action: 'RestartAllContainers', exitCodes: { operator: 'In', values: [1] } }],
        },
      ],
    }),
    /required features/,
  )
  const current = api.get('nodes', 'a')
  await api.putStatus('nodes', { ...current, status: { ...current.status, declaredFeatures: ['RestartAllContainersOnContainerExits'] } })
  t.equal(await outcome('p'), 'a')
})

const inZone = (zone) => ({ required: { nodeSelectorTerms: [{ matchExpressions: [{ key: zoneKey, operator: 'In', values: [zone] }] }] } })

/** No volume controller runs, so claims stay unbound until the test binds them. */
async function setUpDelayedBinding(t, storageClass) {
  const harness = await setUp(t)
  const common = { storageClassName: 'late' }
  const putClaim = async (spec = {}, status = {}) => {
    const metadata = harness.api.get('persistentvolumeclaims', 'default/data')?.metadata ?? { name: 'data', namespace: 'default' }
    await harness.put('persistentvolumeclaims', metadata, { spec: { ...claimSpec, ...common, ...spec }, status })
  }
  await harness.put('storageclasses.storage.k8s.io', { name: 'late' }, { volumeBindingMode: 'WaitForFirstConsumer', ...storageClass })
  await putClaim()
  return {
    ...harness,
    bindTo: (volumeName) => putClaim({ volumeName }, { phase: 'Bound' }),
    putVolume: (name, zone = 'east') =>
      harness.put(
        'persistentvolumes',
        { name },
        { spec: { ...volumeSpec(name), ...common, nodeAffinity: inZone(zone) }, status: { phase: 'Available' } },
      ),
  }
}
const noProvisioner = { provisioner: 'kubernetes.io/no-provisioner' }

t.test('a pod follows a volume that was provisioned in another zone', async (t) => {
  const { outcome, addNode, putVolume, bindTo } = await setUpDelayedBinding(t, { provisioner: 'disk' })
  await outcome('p', using('data'))
  await addNode('b', { zone: 'west' })
  await putVolume('far', 'west')
  await bindTo('far')
  t.equal(await outcome('p'), 'b')
})

t.test('a claim gets one volume, however many pods and mounts use it', async (t) => {
  const { outcome, addPod, putVolume, bindTo, api, run } = await setUpDelayedBinding(t, noProvisioner)
  for (const name of ['one', 'two', 'three']) await putVolume(name)
  await run(1000)
  await addPod('p', { volumes: ['v', 'w'].map((name) => ({ name, persistentVolumeClaim: { claimName: 'data' } })) })
  await outcome('q', using('data'))
  const claimed = api.all('persistentvolumes').filter(({ spec }) => spec.claimRef)
  t.equal(claimed.length, 1)
  await bindTo(claimed[0].metadata.name)
  t.same([await outcome('p'), await outcome('q')], ['a', 'a'])
})

t.test('binding stops waiting when it cannot succeed', async (t) => {
  for (const [change, message] of [
    [({ api }) => api.remove('nodes', 'a'), /failed to get node "a"/],
    [({ api }) => api.remove('persistentvolumes', 'one'), /persistentvolume "one" not found/],
    [({ putVolume }) => putVolume('one'), /ClaimRef got reset for pv "one"/],
  ]) {
    const harness = await setUpDelayedBinding(t, noProvisioner)
    await harness.putVolume('one')
    await harness.outcome('p', using('data'))
    await change(harness)
    await harness.run(1000)
    t.match(harness.events('FailedScheduling').join(), message)
  }
})

t.test('an empty term or a missing label does not match allowedTopologies', async (t) => {
  const allowedTopologies = [{ matchLabelExpressions: [{ key: 'storage', values: [''] }] }]
  const { outcome } = await setUpDelayedBinding(t, { provisioner: 'disk', allowedTopologies })
  t.match(await outcome('p', using('data')), /didn't find available persistent volumes/)
  // The API server refuses an empty term, so only the plugin can be given one.
  const { filter } = harnessFor('VolumeBinding', [node('a')], [], {
    persistentVolumeClaim: () => ({ metadata: { name: 'data' } }),
    storageClass: () => ({ provisioner: 'disk', volumeBindingMode: 'WaitForFirstConsumer', allowedTopologies: [{}] }),
  })
  t.match(filter(pod('p', using('data'))).a, /didn't find available persistent volumes/)
})

t.test('binding stops waiting when the pod is deleted', async (t) => {
  const { plugin } = harnessFor('VolumeBinding', [node('a')], [], {
    pod: () => undefined,
    client: { patch: async () => {}, update: async () => {} },
    persistentVolumeClaim: () => ({ metadata: { name: 'data' } }),
    storageClass: () => ({ provisioner: 'disk', volumeBindingMode: 'WaitForFirstConsumer' }),
  })
  const [state, info] = [new CycleState(), infoOf(pod('p', using('data')))]
  plugin.preFilter(state, info)
  plugin.reserve(state, info, 'a')
  t.same((await plugin.preBind(state, info, 'a')).reasons, ['binding volumes: pod does not exist any more'])
})
