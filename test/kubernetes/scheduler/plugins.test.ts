/** Table tests of the in-tree plugins' filters, scores and queueing hints. */
import t from 'tap'
import { createRandom } from '../../../src/base/random.js'
import { Quantity } from '../../../src/kubernetes/api/meta/quantity.js'
import { tolerates } from '../../../src/kubernetes/api/meta/tolerations.js'
import { podInfoOf } from '../../../src/kubernetes/api/scheduling/pod-info.js'
import { podRequests } from '../../../src/kubernetes/api/scheduling/resources.js'
import type { Node, Pod } from '../../../src/kubernetes/api/types/core-v1.js'
import { createCycle, feasibleNodesToFind } from '../../../src/kubernetes/scheduler/cycle.js'
import { CycleState } from '../../../src/kubernetes/scheduler/framework/cycle-state.js'
import { Framework } from '../../../src/kubernetes/scheduler/framework/runtime.js'
import { pluginCatalog } from '../../../src/kubernetes/scheduler/plugins/catalog.js'
import type { Loose } from '../../support/resource-harness.js'
import { node, pod } from './harness.js'
import { at, harnessFor, infoOf, requests } from './plugin-harness.js'

t.test("computes a pod's effective requests", (t) => {
  const cpuOf = (spec: Loose, status?: Loose) => podRequests({ ...pod('p', spec), ...(status ? { status } : {}) }).get('cpu') ?? 0
  const container = (name: string, cpu: string, more: Loose = {}) => ({ name, image: 'i', ...requests(cpu), ...more })
  const table: [string, number, Loose, Loose?][] = [
    ['nothing', 0, {}],
    ['the sum of its containers', 3500, { containers: [container('a', '1500m'), container('b', '2')] }],
    [
      'its largest init container if that is more',
      3000,
      { initContainers: [container('i', '3'), container('j', '2')], containers: [container('a', '1')] },
    ],
    ['its containers if they are more', 4000, { initContainers: [container('i', '3')], containers: [container('a', '4')] }],
    [
      'sidecars with its containers',
      3000,
      { initContainers: [container('s', '1', { restartPolicy: 'Always' })], containers: [container('a', '2')] },
    ],
    [
      'sidecars with the init containers after them',
      4000,
      { initContainers: [container('s', '1', { restartPolicy: 'Always' }), container('i', '3')], containers: [container('a', '2')] },
    ],
    [
      'not sidecars with the init containers before them',
      3000,
      { initContainers: [container('i', '3'), container('s', '1', { restartPolicy: 'Always' })], containers: [container('a', '1')] },
    ],
    ['overhead on top', 1250, { containers: [container('a', '1')], overhead: { cpu: '250m' } }],
    ['pod-level requests replace the sum', 5000, { containers: [container('a', '1')], resources: { requests: { cpu: '5' } } }],
    [
      'the maximum of desired and allocated during a resize',
      2000,
      { containers: [container('a', '1')] },
      { containerStatuses: [{ name: 'a', allocatedResources: { cpu: '2' } }] },
    ],
    [
      'the allocated amount if the resize is infeasible',
      2000,
      { containers: [container('a', '9')] },
      {
        containerStatuses: [{ name: 'a', allocatedResources: { cpu: '2' } }],
        conditions: [{ type: 'PodResizePending', status: 'True', reason: 'Infeasible' }],
      },
    ],
  ]
  for (const [what, cpu, spec, status] of table) t.equal(cpuOf(spec, status), cpu, what)
  const defaults = podRequests(pod('p'), { nonZero: true })
  t.strictSame([defaults.get('cpu'), defaults.get('memory')], [100, 200 * 1024 * 1024], 'missing requests get defaults for scoring')
  t.equal(podRequests(pod('p', { memory: '1.5Gi' })).get('memory'), Number(Quantity.parse('1536Mi').value()))
  t.end()
})

t.test('NodeResourcesFit: a node must have the requested resources free', (t) => {
  const { filter, hint, plugin } = harnessFor(
    'NodeResourcesFit',
    [node('n', { cpu: '2', memory: '4Gi', pods: '3', extended: { 'example.com/gpu': '2', 'ephemeral-storage': '1Gi' } })],
    [at('a', 'n', { cpu: '1', memory: '1Gi' })],
  )
  const table: [string, Loose, string][] = [
    ['nothing requested', {}, 'fits'],
    ['exactly what is left', { cpu: '1', memory: '3Gi' }, 'fits'],
    ['too much cpu', { cpu: '1001m' }, 'Insufficient cpu'],
    ['too much of both', { cpu: '2', memory: '4Gi' }, 'Insufficient cpu, Insufficient memory'],
    ['available devices', { requests: { 'example.com/gpu': '2' } }, 'fits'],
    ['more devices than there are', { requests: { 'example.com/gpu': '3' } }, 'Insufficient example.com/gpu'],
    ['devices of another kind', { requests: { 'example.com/fpga': '1' } }, 'Insufficient example.com/fpga'],
    ['none of them', { requests: { 'example.com/fpga': '0' } }, 'fits'],
    ['storage', { requests: { 'ephemeral-storage': '2Gi' } }, 'Insufficient ephemeral-storage'],
  ]
  for (const [what, more, result] of table) t.equal(filter(pod('p', more)).n, result, what)
  t.equal(harnessFor('NodeResourcesFit', [node('n', { pods: '1' })], [at('a', 'n')]).filter(pod('p')).n, 'Too many pods')
  const code = (cpu: string) =>
    plugin.filter?.(
      new CycleState(),
      infoOf(pod('p', { cpu })),
      harnessFor('NodeResourcesFit', [node('n', { cpu: '2' })], [at('a', 'n', { cpu: '1' })]).handle.snapshot().nodes[0] as never,
    ).code
  t.equal(code('2'), 'Unschedulable', 'preemption could help')
  t.equal(code('3'), 'UnschedulableAndUnresolvable', 'preemption could not help')
  const waits = pod('p', { cpu: '2' })
  t.ok(hint(waits, { type: 'Node', action: 'Add', node: node('m', { cpu: '2' }) }))
  t.notOk(hint(waits, { type: 'Node', action: 'Add', node: node('m', { cpu: '1' }) }))
  t.ok(hint(waits, { type: 'Node', action: 'UpdateAllocatable', old: node('m', { cpu: '2' }), node: node('m', { cpu: '3' }) }))
  t.notOk(hint(waits, { type: 'Node', action: 'UpdateAllocatable', old: node('m', { cpu: '3' }), node: node('m', { cpu: '2' }) }))
  t.notOk(hint(waits, { type: 'Node', action: 'UpdateTaint', node: node('m') }))
  t.ok(hint(waits, { type: 'AssignedPod', action: 'Delete', old: pod('q') }))
  t.end()
})

t.test('NodeResourcesFit: emptier nodes score higher', (t) => {
  const nodes = [node('n1', { cpu: '4', memory: '10000' }), node('n2', { cpu: '6', memory: '10000' })]
  t.strictSame(harnessFor('NodeResourcesFit', nodes).score(pod('p', { cpu: '3', memory: '5000' })), { n1: 37, n2: 50 })
  t.strictSame(
    harnessFor(
      'NodeResourcesFit',
      [node('n1', { cpu: '10', memory: '20000' }), node('n2', { cpu: '10', memory: '20000' })],
      [at('a', 'n1', { cpu: '6', memory: '0' }), at('b', 'n2', { cpu: '6', memory: '5000' })],
    ).score(pod('p', { cpu: '0', memory: '0' })),
    { n1: 70, n2: 57 },
  )
  t.strictSame(
    harnessFor('NodeResourcesFit', [node('n', { cpu: '1', memory: '1Gi' })]).score(pod('p', { cpu: '2', memory: '512Mi' })),
    { n: 25 },
    'an exceeded resource scores 0',
  )
  t.end()
})

t.test('NodeResourcesBalancedAllocation: nodes that the pod balances score higher', (t) => {
  const nodes = [node('even', { cpu: '4', memory: '4000' }), node('odd', { cpu: '4', memory: '4000' })]
  const scores = harnessFor('NodeResourcesBalancedAllocation', nodes, [at('a', 'odd', { cpu: '2', memory: '0' })])
  t.strictSame(scores.score(pod('p', { cpu: '0', memory: '2000' })), { even: 62, odd: 87 })
  t.strictSame(scores.score(pod('p', { cpu: '1', memory: '1000' })), { even: 75, odd: 75 }, 'a balanced pod scores the same everywhere')
  t.equal(scores.score(pod('p')), undefined, 'a pod without requests is not scored')
  const older = harnessFor('NodeResourcesBalancedAllocation', nodes, [at('a', 'odd', { cpu: '2', memory: '0' })], {
    gates: { kubernetesVersion: '1.35' },
  })
  t.strictSame(older.score(pod('p', { cpu: '1', memory: '1000' })), { even: 100, odd: 75 }, 'before 1.36, the resulting balance counts')
  t.end()
})

t.test('tolerations', (t) => {
  const taint = { key: 'k', value: 'v', effect: 'NoSchedule' }
  const table: [Loose, boolean][] = [
    [{ key: 'k', operator: 'Equal', value: 'v', effect: 'NoSchedule' }, true],
    [{ key: 'k', value: 'v' }, true],
    [{ key: 'k', operator: 'Exists' }, true],
    [{ operator: 'Exists' }, true],
    [{ key: 'k', operator: 'Exists', effect: 'NoExecute' }, false],
    [{ key: 'k', value: 'w' }, false],
    [{ key: 'j', operator: 'Exists' }, false],
  ]
  for (const [toleration, yes] of table) t.equal(tolerates(toleration, taint), yes, JSON.stringify(toleration))
  t.end()
})

t.test('TaintToleration and NodeUnschedulable', (t) => {
  const soft = (key: string) => ({ key, effect: 'PreferNoSchedule' })
  const nodes = [
    node('free'),
    node('hard', { taints: [{ key: 'k', effect: 'NoSchedule' }] }),
    node('soft', { taints: [soft('a')] }),
    node('softer', { taints: [soft('a'), soft('b')] }),
  ]
  const { filter, score, hint } = harnessFor('TaintToleration', nodes)
  t.strictSame(filter(pod('p')), { free: 'fits', hard: 'node(s) had untolerated taint(s)', soft: 'fits', softer: 'fits' })
  t.equal(filter(pod('p', { tolerations: [{ key: 'k', operator: 'Exists' }] })).hard, 'fits')
  t.strictSame(score(pod('p')), { free: 100, hard: 100, soft: 50, softer: 0 })
  t.strictSame(score(pod('p', { tolerations: [{ key: 'b', operator: 'Exists' }] })), { free: 100, hard: 100, soft: 0, softer: 0 })
  t.ok(hint(pod('p'), { type: 'Node', action: 'UpdateTaint', old: nodes[1] as Node, node: nodes[0] as Node }))
  t.notOk(hint(pod('p'), { type: 'Node', action: 'Add', node: nodes[1] as Node }))
  const cordoned = harnessFor('NodeUnschedulable', [node('n', { unschedulable: true })])
  t.equal(cordoned.filter(pod('p')).n, 'node(s) were unschedulable')
  t.equal(
    cordoned.filter(pod('p', { tolerations: [{ key: 'node.kubernetes.io/unschedulable', operator: 'Exists', effect: 'NoSchedule' }] })).n,
    'fits',
  )
  t.end()
})

t.test('NodeAffinity', (t) => {
  const nodes = [node('n1', { labels: { disk: 'ssd', gen: '3' } }), node('n2', { labels: { disk: 'hdd' } })]
  const { filter, score, plugin, handle, hint } = harnessFor('NodeAffinity', nodes)
  const wants = (...terms: Loose[]) =>
    pod('p', { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: terms } } } })
  const label = (key: string, operator: string, ...values: string[]) => ({ matchExpressions: [{ key, operator, values }] })
  const no = "node(s) didn't match Pod's node affinity/selector"
  const table: [string, Pod, string, string][] = [
    ['a selector', pod('p', { nodeSelector: { disk: 'ssd' } }), 'fits', no],
    ['In', wants(label('disk', 'In', 'ssd', 'nvme')), 'fits', no],
    ['NotIn', wants(label('disk', 'NotIn', 'ssd')), no, 'fits'],
    ['NotIn of a label that is not there', wants(label('gen', 'NotIn', '3')), no, 'fits'],
    ['Exists', wants(label('gen', 'Exists')), 'fits', no],
    ['DoesNotExist', wants(label('gen', 'DoesNotExist')), no, 'fits'],
    ['Gt', wants(label('gen', 'Gt', '2')), 'fits', no],
    ['Lt', wants(label('gen', 'Lt', '3')), no, no],
    ['alternatives', wants(label('disk', 'In', 'ssd'), label('disk', 'In', 'hdd')), 'fits', 'fits'],
    ['an empty term', wants({}), no, no],
    [
      'both parts of a term',
      wants({ ...label('disk', 'In', 'ssd'), matchFields: [{ key: 'metadata.name', operator: 'In', values: ['n2'] }] }),
      no,
      no,
    ],
  ]
  for (const [what, one, n1, n2] of table) t.strictSame(filter(one), { n1, n2 }, what)
  const named = wants({ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['n2'] }] })
  t.strictSame(
    [...(plugin.preFilter?.(new CycleState(), infoOf(named), handle.snapshot()).nodes ?? [])],
    ['n2'],
    'PreFilter restricts the search to the named node',
  )
  const prefers = pod('p', {
    affinity: {
      nodeAffinity: {
        preferredDuringSchedulingIgnoredDuringExecution: [
          { weight: 2, preference: label('disk', 'In', 'ssd') },
          { weight: 1, preference: label('disk', 'Exists') },
        ],
      },
    },
  })
  t.strictSame(score(prefers), { n1: 100, n2: 33 })
  t.equal(score(pod('p')), undefined)
  t.ok(
    hint(pod('p', { nodeSelector: { disk: 'ssd' } }), {
      type: 'Node',
      action: 'UpdateLabel',
      old: nodes[1] as Node,
      node: nodes[0] as Node,
    }),
  )
  t.notOk(hint(pod('p', { nodeSelector: { disk: 'ssd' } }), { type: 'Node', action: 'Add', node: nodes[1] as Node }))
  t.end()
})

t.test('NodePorts', (t) => {
  const port = (hostPort: number, hostIP?: string, protocol?: string) => ({
    containers: [{ name: 'c', ports: [{ containerPort: 1, hostPort, hostIP, protocol }] }],
  })
  const no = "node(s) didn't have free ports for the requested pod ports"
  const table: [string, Loose, Loose, string][] = [
    ['the same', port(80), port(80), no],
    ['another port', port(80), port(81), 'fits'],
    ['another protocol', port(80, undefined, 'UDP'), port(80), 'fits'],
    ['another address', port(80, '127.0.0.1'), port(80, '127.0.0.2'), 'fits'],
    ['any address', port(80, '127.0.0.1'), port(80), no],
    ['an address of any', port(80), port(80, '127.0.0.1'), no],
  ]
  for (const [what, existing, wanted, result] of table)
    t.equal(harnessFor('NodePorts', [node('n')], [at('a', 'n', existing)]).filter(pod('p', wanted)).n, result, what)
  const { hint } = harnessFor('NodePorts', [node('n')])
  t.ok(hint(pod('p', port(80)), { type: 'AssignedPod', action: 'Delete', old: pod('a', port(80)) }))
  t.notOk(hint(pod('p', port(80)), { type: 'AssignedPod', action: 'Delete', old: pod('a', port(81)) }))
  t.end()
})

t.test('ImageLocality: scores by image size and by the number of nodes that have the image', (t) => {
  const mib = 1024 * 1024
  const image = (name: string, size: number) => ({ names: [`${name}:latest`], sizeBytes: size * mib })
  const nodes = [node('n1', { images: [image('web', 250)] }), node('n2', { images: [image('web', 250), image('db', 1000)] }), node('n3')]
  const scores = harnessFor('ImageLocality', nodes).score({ ...pod('p', { containers: [{ name: 'c', image: 'web' }] }) })
  t.strictSame(scores, { n1: Math.floor((100 * (Math.floor((250 * mib * 2) / 3) - 23 * mib)) / (977 * mib)), n2: 14, n3: 0 })
  t.end()
})

t.test('SchedulingGates and NodeName', (t) => {
  const gates = harnessFor('SchedulingGates', []).plugin
  t.strictSame(gates.preEnqueue?.(infoOf(pod('p', { schedulingGates: [{ name: 'a' }, { name: 'b' }] }))).reasons, [
    'waiting for scheduling gates: [a b]',
  ])
  t.equal(gates.preEnqueue?.(infoOf(pod('p'))).code, 'Success')
  const named = harnessFor('NodeName', [node('n1'), node('n2')]).filter(pod('p', { nodeName: 'n2' }))
  t.strictSame(named, { n1: "node(s) didn't match the requested node name", n2: 'fits' })
  t.end()
})

t.test("a nominated pod's resources are unavailable to pods of lower or equal priority", (t) => {
  const boss = podInfoOf(pod('boss', { uid: 'boss', cpu: '1', priority: 5 }))
  const { handle } = harnessFor('NodeResourcesFit', [node('n', { cpu: '1' })], [], { nominated: () => [boss] })
  const result = (priority: number, uid = 'p') => {
    const info = podInfoOf(pod('p', { uid, cpu: '1', priority }))
    const found = handle.snapshot().get('n')
    return found && handle.filterWithNominated(new CycleState(), info, found).code
  }
  t.strictSame([result(4), result(5), result(6), result(5, 'boss')], ['Unschedulable', 'Unschedulable', 'Success', 'Success'])
  t.end()
})

t.test('the number of feasible nodes to find depends on the cluster size', (t) => {
  const table: [number, number, number][] = [
    [10, 0, 10],
    [99, 5, 99],
    [100, 0, 100],
    [1000, 0, 420],
    [5000, 0, 500],
    [6000, 0, 300],
    [1000, 40, 400],
    [1000, 5, 100],
    [10_000, 0, 500],
  ]
  for (const [nodes, percentage, wanted] of table)
    t.equal(feasibleNodesToFind(nodes, percentage), wanted, `${nodes} nodes at ${percentage}%`)
  t.end()
})

t.test('ties between nodes are broken randomly', (t) => {
  const { handle } = harnessFor('NodeResourcesFit', [node('n1'), node('n2'), node('n3')])
  const framework = new Framework(
    'x',
    [{ factory: pluginCatalog.PrioritySort.factory }, { factory: pluginCatalog.NodeResourcesFit.factory }],
    handle,
  )
  const cycle = createCycle({ random: createRandom('ties'), percentageOfNodesToScore: 0 })
  const chosen = new Set<string>()
  for (let i = 0; i < 60; i++) {
    const decision = cycle.schedule(framework, infoOf(pod('p')), handle.snapshot())
    if (decision.type === 'node') chosen.add(decision.node)
  }
  t.strictSame([...chosen].sort(), ['n1', 'n2', 'n3'])
  t.end()
})
