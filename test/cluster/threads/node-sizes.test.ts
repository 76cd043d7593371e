/** Node sizes, reservations and the kubelet flags of single nodes. */
import t from 'tap'
import { readConfigFile } from '../../../src/cluster/config/config-file.js'
import { createCluster } from '../../../src/library/index.js'

t.setTimeout(300_000)
const base = { runtime: 'sim', nodes: 2, replicas: 1 } as const
const usual = { cpu: '8', memory: '32Gi', 'ephemeral-storage': '100Gi', pods: '110' }
const statusOf = async (cluster, name: string) => (await cluster.client.get(`node/${name}`)).status

t.test('sizes apply to all nodes or to one, and last for one start', async (t) => {
  t.setTimeout(200_000)
  const dataDir = t.testdir()
  const file = 'nodes: [{}, {capacity: {cpu: 2, a.test/gpu: 3}, kubelet: {pods-per-core: 5, system-reserved: {cpu: 100m, memory: 2Gi}}}]'
  const listed = readConfigFile('nodes.yaml', `${file}\nnodeCapacity: [cpu=4, memory=16Gi]`)
  const kubelet = { 'system-reserved': 'memory=1Gi,ephemeral-storage=1Gi', 'eviction-hard': 'memory.available<25%' }
  const first = await createCluster({ ...base, ...listed, dataDir, kubelet })
  try {
    await first.reset()
    const common = { ...usual, cpu: '4', memory: '11Gi', 'ephemeral-storage': '99Gi' }
    t.strictSame((await statusOf(first, 'node-1')).capacity, { ...usual, cpu: '4', memory: '16Gi' })
    t.strictSame((await statusOf(first, 'node-1')).allocatable, common)
    t.strictSame((await statusOf(first, 'node-2')).allocatable, { ...usual, cpu: '1900m', memory: '10Gi', pods: '10', 'a.test/gpu': '3' })
    t.strictSame((await first.nodes.add({ capacity: { cpu: 9 } })).status.allocatable, { ...common, cpu: '9' })
  } finally {
    await first.stop()
  }
  const second = await createCluster({ ...base, dataDir })
  try {
    const { capacity, allocatable } = await statusOf(second, 'node-2')
    t.strictSame([capacity, allocatable], [usual, usual])
    t.strictSame((await statusOf(second, 'node-3')).allocatable, { ...usual, cpu: '9' })
  } finally {
    await second.stop()
  }
})

t.test('bad sizes and reservations are refused', async (t) => {
  t.setTimeout(100_000)
  for (const [options, message] of [
    [{ nodeCapacity: ['cpu'] }, /must be \[NODE:\]RESOURCE=QUANTITY/],
    [{ nodeCapacity: ['node-9:cpu=1'] }, /"node-9" is not among/],
    [{ nodeCapacity: ['gpu=1'] }, /such as example.com\/gpu/],
    [{ nodeCapacity: ['memory=8GB'] }, /must be a quantity/],
    [{ nodeCapacity: ['a.test/gpu=0.5'] }, /whole number/],
    [{ nodeCapacity: ['pods=5'] }, /max-pods/],
    [{ nodeCapacity: ['cpu=1'], disable: ['kubelet'] }, /it starts none/],
    [{ nodeKubeletArgs: ['node-1:max-pod=1'] }, /did you mean --max-pods/],
    [{ nodeKubeletArgs: ['node-1:cluster-domain=a'] }, /only for all nodes/],
    [{ nodeKubeletArgs: ['node-1:container-log-max-files=3'] }, /not rotated/],
    [{ kubelet: { 'kube-reserved': 'cpu=-1' } }, /must be a quantity/],
    [{ kubelet: { 'kube-reserved': 'pid=1' } }, /pod-max-pids/],
    [{ kubelet: { 'cluster-dns': 'dns.test' } }, /must be an IP address/],
    [{ nodeKubeletArgs: ['node-2:kube-reserved=cpu=9'] }, /node-2: .* reserve 9 of cpu, but the node's capacity is 8/],
  ] as const)
    await t.rejects(
      createCluster({ ...base, ...options }).then((cluster) => cluster.stop()),
      { code: 'InvalidOption', message },
    )
})
