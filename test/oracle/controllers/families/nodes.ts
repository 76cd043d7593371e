/** Taints, drains, lost nodes, and the scheduler's choices. */
import type { Random } from '../../../../src/base/random.js'
import type { Loose } from '../../../kubernetes/apiserver/golden/replay.js'
import { hostLabel, nodeCondition, podsOf, zoneLabel } from '../kubelet.js'
import { type Space, unlessRefused } from '../space.js'
import {
  container,
  create,
  createPod,
  edit,
  evict,
  type Family,
  hurried,
  nodeNames,
  onNodes,
  onPod,
  patch,
  podSpec,
  remove,
  type Step,
  selector,
} from '../steps.js'

export function taintNode(random: Random, nodes: readonly string[]): Step {
  const effect = random.pick(['NoSchedule', 'NoExecute', 'PreferNoSchedule', undefined])
  const node = random.pick(nodes)
  return {
    text: `taint ${node} with ${effect ?? 'nothing'}`,
    async run(space) {
      // The DaemonSet controller and the taint eviction controller would race to delete the pod.
      const isDaemon = ({ metadata, spec }: Loose): boolean =>
        spec.nodeName === space.expand(node) && metadata.ownerReferences?.[0].kind === 'DaemonSet'
      if (effect === 'NoExecute' && space.all('Pod').some(isDaemon)) return
      const others = space.get('Node', node)?.spec.taints?.filter(({ key }) => key !== 'k') ?? []
      return space.patch('Node', node, { spec: { taints: [...others, ...(effect ? [{ key: 'k', effect }] : [])] } })
    },
  }
}

const hasTaint = (space: Space, node: string, reason: string): boolean =>
  space.get('Node', node)?.spec.taints?.some(({ key, effect }) => key.endsWith(reason) && effect === 'NoExecute') === true

const report = (node: string, type: string, status: string): Step => ({
  text: `${node} reports ${type}=${status}`,
  async run(space) {
    if (!space.get('Node', node)) return
    space.plane.liveNodes.add(space.expand(node))
    const conditions = [
      nodeCondition(space.plane, type, status),
      ...(type === 'Ready' ? [] : [nodeCondition(space.plane, 'Ready', 'True')]),
    ]
    await space.patch('Node', `${node}/status`, { status: { conditions } }, 'strategic-merge')
  },
})

const lose = (node: string): Step => ({
  text: `lose ${node}`,
  run: async (space) => space.plane.liveNodes.delete(space.expand(node)),
  isDone: (space) => !space.get('Node', node) || hasTaint(space, node, 'unreachable'),
})

const removeNode = (node: string): Step => ({
  text: `delete ${node}`,
  run(space) {
    space.plane.liveNodes.delete(space.expand(node))
    return space.delete('Node', node)
  },
  isDone: (space) => !space.all('Pod').some(({ spec }) => spec.nodeName === space.expand(node)),
})

const drain = (node: string): Step => ({
  text: `drain ${node}`,
  async run(space) {
    await space.patch('Node', node, { spec: { unschedulable: true } })
    for (const pod of podsOf(space).filter(({ spec }) => spec.nodeName === space.expand(node))) {
      await space.rest(300)
      await evict(space, pod).catch(unlessRefused)
    }
  },
})

export const nodes: Family = {
  // The node lifecycle controller looks at the nodes once a second.
  quietMs: 1_400,
  hasNodes: true,
  generate(random) {
    const node = (): string => random.pick(nodeNames.slice(1))
    const daemon = { labels: { app: 'daemon' } }
    const tolerations = [
      [],
      [{ operator: 'Exists' }],
      [{ operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 0 }],
      [{ key: 'k', operator: 'Exists' }],
    ]
    const pod = (name: string): Step => createPod(name, { ...onNodes([node()]), tolerations: random.pick(tolerations) })
    return {
      first: [
        pod('p'),
        pod('q'),
        pod('r'),
        ...(random.chance(0.3) ? [create('PodDisruptionBudget', 'a', { spec: { selector, minAvailable: 2 } })] : []),
      ],
      next: [
        () => hurried(random, taintNode(random, nodeNames.slice(1))),
        () => report(node(), 'Ready', random.pick(['True', 'False'])),
        () => report(node(), random.pick(['MemoryPressure', 'DiskPressure', 'NetworkUnavailable']), random.pick(['True', 'False'])),
        () => random.pick([drain(node()), edit('Node', { unschedulable: null }, node())]),
        () => random.pick([lose(node()), lose(node()), removeNode(node())]),
        () =>
          random.pick([
            hurried(random, remove('Pod', 'p')),
            create('DaemonSet', 'a', {
              spec: {
                selector: { matchLabels: daemon.labels },
                template: { metadata: daemon, spec: podSpec({ nodeSelector: { [hostLabel]: node() } }) },
              },
            }),
          ]),
        () => pod(random.pick(['s', 't', 'u'])),
      ],
    }
  },
}

function constraint(random: Random): { affinity?: object } {
  const topologyKey = random.pick([hostLabel, zoneLabel])
  const term = { topologyKey, labelSelector: selector }
  const rule = random.pick([
    { requiredDuringSchedulingIgnoredDuringExecution: [term] },
    { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 50, podAffinityTerm: term }] },
  ])
  const spread = { ...term, maxSkew: 1, whenUnsatisfiable: random.pick(['DoNotSchedule', 'ScheduleAnyway']) }
  const preference = { matchExpressions: [{ key: hostLabel, operator: 'In', values: [random.pick(nodeNames)] }] }
  return random.pick<object>([
    {},
    { affinity: { podAntiAffinity: rule } },
    { affinity: { podAffinity: rule } },
    { affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 10, preference }] } } },
    { topologySpreadConstraints: [spread] },
    { tolerations: [{ key: 'k', operator: 'Exists' }] },
    { schedulingGates: [{ name: 'g' }] },
  ])
}

export const scheduler: Family = {
  quietMs: 600,
  hasNodes: true,
  generate(random) {
    let count = 0
    function pod(): Step {
      const { affinity, ...more } = constraint(random)
      const requests = { cpu: random.pick(['500m', '1', '2', '3']), memory: random.pick(['1Gi', '3Gi']) }
      const ports = random.chance(0.15) ? [{ containerPort: 80, hostPort: 80 }] : undefined
      const priorityClassName = random.pick([undefined, undefined, 'low', 'polite', 'high'])
      const spec = { ...onNodes(nodeNames, affinity), ...more, ...container({ resources: { requests }, ports }), priorityClassName }
      return hurried(random, createPod(`p${++count}`, spec))
    }
    // Nodes of different sizes rarely have the same score.
    const sizes = random.shuffle([
      ['3', '5Gi'],
      ['4', '9Gi'],
      ['6', '17Gi'],
    ])
    const resize = sizes.map(([cpu, memory], i) => patch('Node', `${nodeNames[i]}/status`, { status: { allocatable: { cpu, memory } } }))
    const isGated = ({ spec }: Loose): boolean => spec.schedulingGates !== undefined
    return {
      first: [...resize, pod(), pod(), pod()],
      next: [
        pod,
        pod,
        pod,
        pod,
        () => create('PodDisruptionBudget', 'a', { spec: { selector, minAvailable: 2 } }),
        () => taintNode(random, nodeNames),
        () => onPod(random, 'delete', (space, { metadata }) => space.delete('Pod', metadata.name)),
        () =>
          onPod(random, 'ungate', (space, { metadata }) => space.patch('Pod', metadata.name, { spec: { schedulingGates: null } }), isGated),
      ],
    }
  },
}
