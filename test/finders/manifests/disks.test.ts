/**
 * A disk that can attach to only one node blocks pods on other nodes. The check reports a finding if the input shows that a volume is such
 * a disk, and only a note if the volume's type is unknown. `found` lists each finding as "RULE OBJECT-NAME".
 */
import t from 'tap'
import { formatExplanation } from '../../../src/kubernetes/why/format.js'
import { affinity, autoscaler, host, node, object, workload, zone } from './objects.js'
import { rehearse } from './rehearse.js'

const accessModes = ['ReadWriteOnce']
const claim = (name, spec = {}) =>
  object('v1', 'PersistentVolumeClaim', name, { spec: { accessModes, resources: { requests: { storage: '1Gi' } }, ...spec } })
const driver = (name, spec = {}) => object('storage.k8s.io/v1', 'CSIDriver', name, { spec })
const provisioned = (name, provisioner = 'ebs.csi.aws.com') => [
  object('storage.k8s.io/v1', 'StorageClass', name, { provisioner, volumeBindingMode: 'WaitForFirstConsumer' }),
  claim(name, { storageClassName: name }),
]
const bound = (name, spec) => [
  object('v1', 'PersistentVolume', name, { spec: { accessModes, capacity: { storage: '1Gi' }, ...spec } }),
  claim(name, { volumeName: name }),
]
/** A workload that mounts a volume, by default the claim with the workload's own name. */
const user = (name, { claimName = name, source = { persistentVolumeClaim: { claimName } }, pod = {}, ...rest } = {}) =>
  workload(name, {
    container: { volumeMounts: [{ name: 'v', mountPath: '/v' }] },
    pod: { volumes: [{ name: 'v', ...source }], ...pod },
    ...rest,
  })
const csi = (volumeHandle) => ({ csi: { driver: 'ebs.csi.aws.com', volumeHandle } })
const noSurge = { strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } } }

t.test('a rolling update with a surge gets stuck on an attached disk, under every seed', async (t) => {
  const { found, findings } = await rehearse(
    [
      ...[...provisioned('class'), user('class')],
      ...[driver('disk.example.com'), ...provisioned('driver', 'disk.example.com'), user('driver')],
      ...[...bound('in-tree', { gcePersistentDisk: { pdName: 'a' } }), user('in-tree')],
      user('inline', { source: { cinder: { volumeID: 'b' } } }),
    ],
    { steps: ['restart'], seeds: 3 },
  )
  t.same(
    found,
    ['class', 'driver', 'in-tree', 'inline'].map((name) => `rollout-stuck ${name}`),
  )
  for (const { seeds, field, why, remedy } of findings) {
    t.same([seeds.length, field], [3, 'spec.template.spec.volumes'])
    t.match(formatExplanation(why), /Multi-Attach/)
    t.match(remedy, /maxSurge to 0/)
  }
})

t.test('a workload that avoids attaching a disk twice causes no finding, and an unknown driver causes a note', async (t) => {
  const term = { weight: 100, podAffinityTerm: { topologyKey: host, labelSelector: { matchLabels: { app: 'drawn' } } } }
  const drawn = { affinity: { podAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [term] } } }
  const { found, notes } = await rehearse(
    [
      ...[...provisioned('recreate'), user('recreate', { strategy: { type: 'Recreate' } })],
      ...[...provisioned('beside'), user('beside', { pod: affinity('podAffinity', 'beside') })],
      ...[...provisioned('drawn'), user('drawn', { pod: drawn })],
      ...[...provisioned('unmounted'), user('unmounted', { container: {} })],
      ...[...bound('many', { ...csi('a'), accessModes: [...accessModes, 'ReadWriteMany'] }), user('many')],
      ...[driver('files.example.com', { attachRequired: false }), ...provisioned('files', 'files.example.com'), user('files')],
      ...[...provisioned('unknown', 'other.example.com'), user('unknown')],
    ],
    { steps: ['restart', 'drain', 'stop-node'] },
  )
  t.same(found, [])
  t.same(
    notes.flatMap(({ rule, object }) => (rule === 'shared-claim' ? object.name : [])),
    ['unknown'],
  )
})

t.test('an upgrade that sets maxSurge to 0 removes the finding', async (t) => {
  const [disks, annotations] = [[...provisioned('mended'), ...provisioned('left')], { version: '2' }]
  const upgradeTo = [...disks, user('mended', { annotations, ...noSurge }), user('left', { annotations })]
  t.same((await rehearse([...disks, user('mended'), user('left')], { upgradeTo, steps: ['restart'] })).found, ['rollout-stuck left'])
})

t.test('two replicas that share a disk are a finding, also if an autoscaler adds the second', async (t) => {
  const objects = [
    ...bound('two', csi('a')),
    user('two', { replicas: 2 }),
    ...provisioned('grows'),
    user('grows'),
    autoscaler('grows', 1, 2),
  ]
  t.same((await rehearse(objects, { steps: ['scale'] })).found, ['never-ready two', 'scale-stuck grows'])
})

t.test('a Job that shares a disk with a Deployment is a finding under every seed, unless it runs beside it', async (t) => {
  const job = (name, pod = {}) => [...bound(name, csi(name)), user(`${name}-job`, { kind: 'Job', claimName: name, pod })]
  const objects = [...job('shared'), ...job('own'), ...job('beside', affinity('podAffinity', 'beside')), user('beside'), user('shared')]
  const { found, findings } = await rehearse(objects, { steps: ['install'], seeds: 2 })
  t.same([found, findings[0]?.seeds.length], [['never-ready shared-job'], 2])
})

t.test('pods that wait for the same new volume start on one node, until a rollout', async (t) => {
  const once = [...provisioned('once'), user('job', { kind: 'Job', claimName: 'once' }), user('once', noSurge)]
  const { found, findings } = await rehearse([...once, ...provisioned('two'), user('two', { replicas: 2 })], {
    steps: ['restart'],
    seeds: 3,
  })
  t.same([found, findings[0]?.seeds.length], [['rollout-stuck two'], 3])
  t.notMatch(findings[0]?.remedy, /maxSurge/)
})

t.test('a zonal disk is safe only if the input shows that its zone has one node', async (t) => {
  const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: zone, operator: 'In', values: ['zone-a'] }] }] } }
  const objects = [...bound('given', { ...csi('a'), nodeAffinity }), user('given'), ...provisioned('made'), user('made')]
  t.same((await rehearse(objects, { steps: ['restart'] })).found, ['rollout-stuck given', 'rollout-stuck made'])
  t.same((await rehearse([...objects, node('a', 'zone-a'), node('b', 'zone-b')], { steps: ['restart'] })).found, [])
})

t.test('the seed does not decide which workload gets a shared disk', async (t) => {
  const pair = (name, first, second) => [...bound(name, csi(name)), user(name, first), user(`${name}2`, { claimName: name, ...second })]
  const objects = [...pair('same'), ...pair('mixed', {}, { kind: 'StatefulSet' }), ...pair('jobs', { kind: 'Job' }, { kind: 'Job' })]
  const { found, findings } = await rehearse(objects, { steps: ['install'], seeds: 6 })
  t.same(found, ['never-ready mixed2', 'never-ready same2'])
  for (const { seeds } of findings) t.equal(seeds.length, 6)
})
