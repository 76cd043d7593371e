/** For every invariant, one valid history and several with a planted violation. */
import { ended, type Fields, ownedBy, ready, requesting, running, type Script, terminating } from './script.js'

export interface Case {
  readonly rightly: (script: Script) => unknown
  /** Each planted violation, by description: its script and the expected message. */
  readonly planted: Readonly<Record<string, readonly [plant: (script: Script) => unknown, says: RegExp]>>
}

export const deployment = (script: Script, replicas: number, status: Fields = {}, metadata: Fields = {}) =>
  script.put(
    'apps/v1',
    'Deployment',
    { namespace: 'default', name: 'web', uid: 'd', ...metadata },
    { spec: { replicas, strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 1 } } }, status },
  )
export const set = (script: Script, name: string, replicas: number, status: Fields = {}) =>
  script.put(
    'apps/v1',
    'ReplicaSet',
    { namespace: 'default', name, uid: name, ...ownedBy('Deployment', 'd') },
    { spec: { replicas }, status },
  )
const job = (script: Script, status: Fields, spec: Fields = { completions: 2 }) =>
  script.put('batch/v1', 'Job', { namespace: 'default', name: 'sum' }, { spec, status })
const lease = (script: Script, holderIdentity: string, renewTime: string, leaseTransitions: number) =>
  script.put(
    'coordination.k8s.io/v1',
    'Lease',
    { namespace: 'default', name: 'leader' },
    { spec: { holderIdentity, renewTime, leaseTransitions, leaseDurationSeconds: 15 } },
  )
const slice = (script: Script, uid: string, conditions: Fields = { ready: true }) =>
  script.put(
    'discovery.k8s.io/v1',
    'EndpointSlice',
    { namespace: 'default', name: 'web-1', labels: { 'kubernetes.io/service-name': 'web' } },
    { endpoints: [{ addresses: ['10.0.0.1'], conditions, targetRef: { kind: 'Pod', name: 'a', namespace: 'default', uid } }] },
  )
const labelledSlice = (script: Script, generation: number, app: string) =>
  script.put('discovery.k8s.io/v1', 'EndpointSlice', { namespace: 'default', name: 'labelled', generation, labels: { app } })
const sizedBy = (script: Script, manager: string, replicas: number) => {
  const managedFields = [{ manager, fieldsV1: { 'f:spec': { 'f:replicas': {} } } }]
  const metadata = { namespace: 'default', name: 'extra', ...ownedBy('Deployment', 'd'), managedFields }
  return script.put('apps/v1', 'ReplicaSet', metadata, { spec: { replicas }, status: {} })
}
const budget = (script: Script, disruptionsAllowed: number, disruptedPods: Fields = {}) =>
  script.put(
    'policy/v1',
    'PodDisruptionBudget',
    { namespace: 'default', name: 'web' },
    { spec: { selector: { matchLabels: { app: 'web' } } }, status: { disruptionsAllowed, disruptedPods } },
  )
const evicted = { conditions: [...ready.conditions, { type: 'DisruptionTarget', status: 'True', reason: 'EvictionByEvictionAPI' }] }
const web = { labels: { app: 'web' } }
const withIp = (ip: string) => ({ ...ready, podIPs: [{ ip }] })
const inNamespace = (script: Script, metadata: Fields = {}) => script.put('v1', 'Namespace', { name: 'default', ...metadata })
export const node = (script: Script, allocatable: Fields = { cpu: '2', pods: '10' }) =>
  script.put('v1', 'Node', { name: 'n1' }, { status: { allocatable } })

const rejected = { phase: 'Failed', reason: 'OutOfcpu' }
const disrupted = (reason: string) => ({ conditions: [{ type: 'DisruptionTarget', status: 'True', reason }] })
const taint = (script: Script, key?: string) =>
  script.put('v1', 'Node', { name: 'n1' }, { spec: { taints: key ? [{ key, effect: 'NoExecute' }] : [] } })

/** Creates pods of which each fills the node. */
const pending = (script: Script, ...names: string[]): Script => names.reduce((s, name) => s.pod(name, { spec: requesting('2') }), script)
const bind = (script: Script, ...names: string[]): Script =>
  names.reduce((s, name) => s.pod(name, { spec: { ...requesting('2'), nodeName: 'n1' } }), script)
const crashScheduler = (script: Script): Script => script.pass(1).fault('down/scheduler', 'begin').pass(100).fault('down/scheduler', 'end')

/** In each round, a new owner's pods are created, bound and lost with this status. */
function churn(script: Script, status: Fields, { rounds = 10, pods = 1, everyMs = 10, kind = 'ReplicaSet', lateTaint = '' } = {}): Script {
  const uid = `owner-${script.events.length}`
  script.put(kind === 'Job' ? 'batch/v1' : 'apps/v1', kind, { namespace: 'default', name: uid, uid })
  const bound = { ...ownedBy(kind, uid), spec: { nodeName: 'n1' } }
  const names = Array.from({ length: pods }, (_, at) => `p${at}`)
  for (let round = 0; round < rounds; round++) {
    if (lateTaint) taint(script)
    for (const name of names) script.pod(name, ownedBy(kind, uid)).pod(name, bound)
    if (lateTaint) taint(script, lateTaint)
    script.pass(everyMs)
    for (const name of names) script.pod(name, { ...bound, status }).remove('Pod', name)
  }
  return script
}

export const cases: Readonly<Record<string, Case>> = {
  ObjectVersionsRise: {
    rightly: (s) => s.pod('a').pod('a', { status: ready }).remove('Pod', 'a').pod('a'),
    planted: {
      'a version twice': [
        (s) => s.pod('a', { resourceVersion: 7 }).pod('a', { resourceVersion: 7 }),
        /Pod default\/a: resourceVersion 7 after 7/,
      ],
      'another uid': [(s) => s.pod('a', { uid: 'x' }).pod('a', { uid: 'y' }), /uid changed from x to y/],
      'a deletion taken back': [(s) => s.pod('a', terminating).pod('a'), /deletionTimestamp was cleared/],
      'a time of birth that moves': [(s) => s.pod('a').pod('a', { creationTimestamp: 'later' }), /creationTimestamp changed/],
    },
  },
  GenerationCountsSpec: {
    rightly: (s) => {
      deployment(s, 1, { observedGeneration: 1 })
      deployment(s, 2, { observedGeneration: 1 })
      deployment(s, 2, { observedGeneration: 2 })
      deployment(s, 2, { observedGeneration: 2 }, { ...terminating, generation: 3 })
      for (const generation of [1, 2])
        s.put('admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration', { name: 'empty', uid: 'w', generation }, {})
      for (const generation of [1, 2]) labelledSlice(s, generation, String(generation))
    },
    planted: {
      'a slice that counts without new labels': [(s) => [labelledSlice(s, 1, 'x'), labelledSlice(s, 2, 'x')], /generation increased/],
      'a spec that is not counted': [
        (s) => [deployment(s, 1), deployment(s, 2, {}, { generation: 1 })],
        /the spec changed, but generation is still 1/,
      ],
      'a count without a change': [(s) => [deployment(s, 1), deployment(s, 1, {}, { generation: 2 })], /generation increased from 1 to 2/],
      'a fall': [
        (s) => [deployment(s, 1, {}, { generation: 5 }), deployment(s, 2, {}, { generation: 4 })],
        /generation decreased from 5 to 4/,
      ],
      'a controller that sees the future': [
        (s) => deployment(s, 1, { observedGeneration: 2 }),
        /observedGeneration 2 exceeds generation 1/,
      ],
      'a controller that forgets': [
        (s) => [deployment(s, 1), deployment(s, 2, { observedGeneration: 2 }), deployment(s, 2, { observedGeneration: 1 })],
        /observedGeneration decreased from 2 to 1/,
      ],
    },
  },
  FinalizersAwaited: {
    rightly: (s) =>
      s
        .pod('a', { finalizers: ['x'] })
        .pod('a', { finalizers: ['x'], ...terminating })
        .pod('a', { finalizers: ['x', 'orphan'], ...terminating })
        .remove('Pod', 'a'),
    planted: {
      'a vanishing': [(s) => s.pod('a', { finalizers: ['x'] }).remove('Pod', 'a'), /removed with finalizers x/],
      'one that comes late': [(s) => s.pod('a', terminating).pod('a', { ...terminating, finalizers: ['x'] }), /finalizer x was added/],
    },
  },
  PodBoundOnce: {
    rightly: (s) =>
      s
        .pod('a')
        .pod('a', { spec: { nodeName: 'n1' } })
        .remove('Pod', 'a')
        .pod('a')
        .pod('a', { spec: { nodeName: 'n2' } }),
    planted: {
      'a second binding': [
        (s) =>
          s
            .pod('a', { generation: 1 })
            .pod('a', { spec: { nodeName: 'n1' }, generation: 1 })
            .pod('a', { spec: { nodeName: 'n2' }, generation: 1 }),
        /PodBoundOnce: Pod default\/a: bound to node n1, then to node n2 \(at resourceVersion \d+, at 0 ms\)/,
      ],
    },
  },
  PodIpUnique: {
    rightly: (s) =>
      s
        .pod('a', { status: withIp('10.0.0.1') })
        .pod('a', { status: { ...withIp('10.0.0.1'), phase: 'Succeeded' } })
        .pod('b', { status: withIp('10.0.0.1') })
        .remove('Pod', 'b')
        .pod('c', { status: withIp('10.0.0.1') })
        .pod('h', { spec: { hostNetwork: true }, status: withIp('10.0.0.1') }),
    planted: {
      'an address twice': [
        (s) => s.pod('a', { status: withIp('10.0.0.1') }).pod('b', { status: withIp('10.0.0.1') }),
        /a, Pod default\/b: share the address 10.0.0.1/,
      ],
    },
  },
  NodeNotOverCapacity: {
    rightly: (s) => {
      node(s)
      for (const name of ['a', 'b']) s.pod(name, { spec: requesting('1') }).pod(name, { spec: { ...requesting('1'), nodeName: 'n1' } })
      s.pod('a', { spec: { ...requesting('1'), nodeName: 'n1' }, status: { phase: 'Succeeded' } })
      s.pod('c', { spec: requesting('1') }).pod('c', { spec: { ...requesting('1'), nodeName: 'n1' } })
      s.pod('static', { spec: { ...requesting('9'), nodeName: 'n1' } })
      for (const order of [
        ['old', 'new'],
        ['new', 'old'],
      ]) {
        for (const name of ['b', 'c']) s.pod(name, { spec: { ...requesting('1'), nodeName: 'n1' }, status: { phase: 'Succeeded' } })
        crashScheduler(pending(s, 'old'))
        bind(pending(s, 'new'), ...order)
        for (const name of order) s.remove('Pod', name)
      }
    },
    planted: {
      'a restarted scheduler that forgets the bound pods': [
        (s) => {
          node(s)
          bind(pending(s, 'a', 'b'), 'a')
          bind(crashScheduler(s), 'b')
        },
        /Pod default\/b: 4 of cpu/,
      ],
      'two pods that were created after its crash': [
        (s) => {
          node(s)
          bind(pending(crashScheduler(s), 'a', 'b'), 'a', 'b')
        },
        /Pod default\/b: 4 of cpu/,
      ],
      'a pod that was bound long after its crash': [
        (s) => {
          node(s)
          bind(crashScheduler(pending(s, 'a', 'b')), 'a')
          bind(s.pass(60_000), 'b')
        },
        /Pod default\/b: 4 of cpu/,
      ],
      'a pod too many': [
        (s) => {
          node(s)
          for (const name of ['a', 'b', 'c'])
            s.pod(name, { spec: requesting('900m') }).pod(name, { spec: { ...requesting('900m'), nodeName: 'n1' } })
        },
        /Node n1, Pod default\/c: 2700m of cpu requested by 3 pods, but only 2 allocatable/,
      ],
      'too many by number': [
        (s) => {
          node(s, { cpu: '2', pods: '1' })
          for (const name of ['a', 'b']) s.pod(name).pod(name, { spec: { nodeName: 'n1' } })
        },
        /2 of pods requested by 2 pods, but only 1 allocatable/,
      ],
      'an init container that is larger': [
        (s) => {
          node(s)
          const spec = { ...requesting('1'), initContainers: [{ name: 'i', resources: { requests: { cpu: '3' } } }] }
          s.pod('a', { spec }).pod('a', { spec: { ...spec, nodeName: 'n1' } })
        },
        /3 of cpu requested by 1 pods/,
      ],
    },
  },
  DeploymentWithinBounds: {
    rightly: (s) => {
      deployment(s, 3)
      set(s, 'old', 3, { availableReplicas: 3 })
      set(s, 'new', 1)
      set(s, 'old', 2, { availableReplicas: 3 })
      set(s, 'new', 2, { availableReplicas: 1 })
      deployment(s, 1, { observedGeneration: 1 })
      set(s, 'old', 0, { availableReplicas: 2 })
      sizedBy(s, 'kubectl', 9).remove('ReplicaSet', 'extra')
    },
    planted: {
      "the controller's surge, long after a user's": [
        (s) => [deployment(s, 3), sizedBy(s, 'kubectl', 5).pass(11_000), sizedBy(s, 'kube-controller-manager', 6)],
        /scaled up to 6 replicas/,
      ],
      'a surge beyond': [
        (s) => [deployment(s, 3), set(s, 'old', 3), set(s, 'new', 2)],
        /Deployment default\/owner, ReplicaSet default\/new: scaled up to 5 replicas in total; the maximum is 4/,
      ],
      'too little left': [
        (s) => [deployment(s, 3), set(s, 'old', 3, { availableReplicas: 3 }), set(s, 'new', 1), set(s, 'old', 1, { availableReplicas: 3 })],
        /scaled down from 3 to 1 available replicas; the minimum is 2/,
      ],
    },
  },
  ReplicaSetNotOver: {
    rightly: (s) => {
      set(s, 'r', 1)
      for (const name of ['a', 'b']) s.pod(name, ownedBy('ReplicaSet', 'r'))
      s.pass(20_000)
        .pod('b', { ...ownedBy('ReplicaSet', 'r'), ...terminating })
        .pass(60_000)
      s.fault('partition', 'begin').pod('c', ownedBy('ReplicaSet', 'r')).pass(60_000).fault('partition', 'end')
      s.pass(20_000).remove('Pod', 'c').pass(60_000)
    },
    planted: {
      'a pod that stays': [
        (s) => {
          set(s, 'r', 1)
          for (const name of ['a', 'b']) s.pod(name, ownedBy('ReplicaSet', 'r'))
          s.pass(31_000)
        },
        /ReplicaSet default\/r: 2 active pods for 1 replicas \(for 31000 ms with no active fault\)/,
      ],
    },
  },
  StatefulSetAtMostOne: {
    rightly: (s) => {
      node(s)
      const owner = ownedBy('StatefulSet', 's')
      const spec = { nodeName: 'n1' }
      s.pod('db-0', { ...owner, spec, status: running }).pod('db-0', { ...owner, ...terminating, spec, status: ended })
      s.remove('Pod', 'db-0').pod('db-0', { ...owner, spec, status: running })
      // Deleting the node implies that its pods have stopped.
      s.remove('Node', 'n1').put('v1', 'Node', { name: 'n2' }).remove('Pod', 'db-0')
      s.pod('db-0', { ...owner, spec: { nodeName: 'n2' }, status: running })
    },
    planted: {
      'a successor too early': [
        (s) => {
          node(s)
          const pod = { ...ownedBy('StatefulSet', 's'), spec: { nodeName: 'n1' }, status: running }
          s.pod('db-0', { ...pod, uid: 'one' })
            .remove('Pod', 'db-0')
            .pod('db-0', { ...pod, uid: 'two' })
        },
        /Pod default\/db-0: 2 instances are running, with uids one and two/,
      ],
    },
  },
  DaemonSetOnePerNode: {
    rightly: (s) => {
      s.put('apps/v1', 'DaemonSet', { namespace: 'default', name: 'agent', uid: 'ds' }, { spec: {} })
      const pod = { ...ownedBy('DaemonSet', 'ds'), spec: { nodeName: 'n1' } }
      s.pod('a', pod)
        .pod('b', { ...pod, spec: { nodeName: 'n2' } })
        .pass(60_000)
        .pod('a', { ...pod, ...terminating })
        .pod('c', pod)
        .pass(60_000)
    },
    planted: {
      'two on a node': [
        (s) => {
          s.put('apps/v1', 'DaemonSet', { namespace: 'default', name: 'agent', uid: 'ds' }, { spec: {} })
          const pod = { ...ownedBy('DaemonSet', 'ds'), spec: { nodeName: 'n1' } }
          s.pod('a', pod).pod('b', pod).pass(31_000)
        },
        /DaemonSet default\/agent, Node n1: 2 active pods on one node/,
      ],
    },
  },
  JobCompletesOnce: {
    rightly: (s) => {
      job(s, { succeeded: 1 })
      job(s, { succeeded: 2, conditions: [{ type: 'Complete', status: 'True' }] })
      const spec = { completions: 4, completionMode: 'Indexed' }
      s.put('batch/v1', 'Job', { namespace: 'default', name: 'indexed' }, { spec, status: { succeeded: 3, completedIndexes: '0,2-3' } })
    },
    planted: {
      'one too many': [(s) => job(s, { succeeded: 3 }), /succeeded is 3, but completions is 2/],
      'one lost': [(s) => [job(s, { succeeded: 2 }), job(s, { succeeded: 1 })], /succeeded decreased from 2 to 1/],
      'done too early': [(s) => job(s, { succeeded: 1, conditions: [{ type: 'Complete', status: 'True' }] }), /complete with 1 of 2/],
      'not done any more': [
        (s) => [job(s, { succeeded: 2, conditions: [{ type: 'Complete', status: 'True' }] }), job(s, { succeeded: 2 })],
        /no longer complete/,
      ],
      'an index twice': [
        (s) => job(s, { succeeded: 2, completedIndexes: '0,0-1' }, { completions: 4, completionMode: 'Indexed' }),
        /an index is completed twice: 0,0-1/,
      ],
      'one of two billion indexes lost': [
        (s) => {
          const spec = { completions: 2_000_000_000, completionMode: 'Indexed' }
          job(s, { succeeded: 1_999_999_999, completedIndexes: '0-1999999998' }, spec)
          job(s, { succeeded: 1_999_999_999, completedIndexes: '0-6,8-1999999999' }, spec)
        },
        /index 7 is no longer marked completed/,
      ],
      'an index from nowhere': [
        (s) => job(s, { succeeded: 1, completedIndexes: '7' }, { completions: 4, completionMode: 'Indexed' }),
        /completed index 7 is out of range for 4 completions/,
      ],
    },
  },
  EndpointsOnlyReady: {
    rightly: (s) => {
      s.pod('a', { uid: 'a', status: withIp('10.0.0.1') })
      slice(s, 'a')
      s.pass(60_000)
        .pod('a', { uid: 'a', ...terminating, status: withIp('10.0.0.1') })
        .pass(5000)
      slice(s, 'a', { ready: false, serving: true, terminating: true }).remove('Pod', 'a').pass(60_000)
    },
    planted: {
      'one that is gone': [
        (s) => {
          s.pod('a', { uid: 'a', status: withIp('10.0.0.1') })
          slice(s, 'a').remove('Pod', 'a').pass(31_000)
        },
        /EndpointSlice default\/web-1, Pod default\/a: a ready endpoint refers to a deleted pod \(for 31000 ms/,
      ],
      'one that is not ready': [
        (s) => {
          s.pod('a', { uid: 'a' })
          slice(s, 'a').pass(31_000)
        },
        /a ready endpoint refers to a pod that is not ready/,
      ],
      'another address': [
        (s) => {
          s.pod('a', { uid: 'a', status: withIp('10.0.0.2') })
          slice(s, 'a').pass(31_000)
        },
        /a ready endpoint has address 10.0.0.1, but its pod has 10.0.0.2/,
      ],
    },
  },
  EvictionsWithinBudget: {
    rightly: (s) => {
      s.pod('a', { ...web, status: ready })
      budget(s, 1)
      budget(s, 0, { a: 'now' })
        .pod('a', { ...web, status: evicted })
        .pod('a', { ...web, ...terminating, status: evicted })
        .remove('Pod', 'a')
      budget(s, 1)
    },
    planted: {
      'one that nobody allowed': [
        (s) => {
          s.pod('a', { ...web, status: ready })
          budget(s, 0).pod('a', { ...web, status: evicted })
        },
        /PodDisruptionBudget default\/web, Pod default\/a: evicted without decrementing/,
      ],
      'more than allowed': [(s) => [budget(s, 1), budget(s, 0, { a: 'now', b: 'now' })], /a, b evicted while 1 disruptions were allowed/],
      'one that costs nothing': [(s) => [budget(s, 1), budget(s, 1, { a: 'now' })], /a evicted, but disruptionsAllowed went from 1 to 1/],
    },
  },
  NoOrphans: {
    rightly: (s) => {
      set(s, 'r', 1).pod('a', ownedBy('ReplicaSet', 'r')).pod('spared', ownedBy('ReplicaSet', 'r'))
      s.pod('spared').remove('ReplicaSet', 'r').pass(5000).remove('Pod', 'a').pass(60_000)
    },
    planted: {
      'one that is left': [
        (s) => set(s, 'r', 1).pod('a', ownedBy('ReplicaSet', 'r')).remove('ReplicaSet', 'r').pass(31_000),
        /Pod default\/a: still exists after its owner ReplicaSet owner was deleted/,
      ],
    },
  },
  NamespaceEnds: {
    rightly: (s) => {
      inNamespace(s).pod('a')
      inNamespace(s, terminating).remove('Pod', 'a').remove('Namespace', 'default').pass(200_000)
      inNamespace(s).pod('a')
    },
    planted: {
      'one that stays': [(s) => inNamespace(s, terminating).pass(130_000), /Namespace default: deletion has not finished \(for 130000 ms/],
      'one that leaves something': [
        (s) => inNamespace(s).pod('a').remove('Namespace', 'default'),
        /was removed, but Pod default\/a is still present/,
      ],
      'something made in none': [(s) => inNamespace(s).remove('Namespace', 'default').pod('a'), /created in deleted namespace default/],
    },
  },
  LeaseOneHolder: {
    rightly: (s) => {
      lease(s, 'a', '1', 0).pass(10_000)
      lease(s, 'a', '2', 0).pass(15_500)
      lease(s, 'b', '3', 1)
      lease(s, '', '4', 1)
      lease(s, 'a', '5', 2)
    },
    planted: {
      'one that is taken': [
        (s) => {
          lease(s, 'a', '1', 0).pass(14_000)
          lease(s, 'a', '2', 0).pass(5000)
          lease(s, 'b', '3', 1)
        },
        /Lease default\/leader: acquired by b 5000 ms after a renewed it for 15 s/,
      ],
      'one that passes silently': [
        (s) => lease(lease(s, 'a', '1', 0).pass(20_000), 'b', '2', 0),
        /holder changed from a to b, but leaseTransitions is 0/,
      ],
      'a count that falls': [(s) => [lease(s, 'a', '1', 3), lease(s, 'a', '2', 2)], /leaseTransitions decreased from 3 to 2/],
    },
  },
  Converges: {
    rightly: (s) => {
      deployment(s, 2)
      s.pass(100_000)
      deployment(s, 3, { observedGeneration: 1 })
      s.pass(100_000)
      deployment(s, 3, { observedGeneration: 2, replicas: 3, updatedReplicas: 3, availableReplicas: 3 })
      s.pass(500_000)
    },
    planted: {
      'a controller that sleeps': [
        (s) => deployment(s, 2).pass(130_000),
        /Deployment default\/web: observedGeneration is 0, but generation is 1/,
      ],
      'a pod that never is': [
        (s) => deployment(s, 2, { observedGeneration: 1, replicas: 2, updatedReplicas: 2, availableReplicas: 1 }).pass(130_000),
        /wants 2, has 1 available \(for 130000 ms with no active fault\)/,
      ],
      'a pod that comes and goes': [
        (s) => {
          for (let i = 0; i < 9; i++)
            deployment(s, 2, { observedGeneration: 1, replicas: 2, updatedReplicas: 2, availableReplicas: i % 2 }).pass(20_000)
        },
        /wants 2, has . available/,
      ],
      'an object that does not go': [(s) => s.pod('a', { ...terminating, finalizers: ['x'] }).pass(130_000), /deletion has not finished/],
    },
  },
  NoHotLoop: {
    rightly: (s) => {
      for (let i = 0; i < 300; i++) s.pod('a', { labels: { count: String(i) } }).pass(1000)
      for (let i = 0; i < 6; i++) {
        const labels = { count: String(i) }
        s.pod('b', { labels, managedFields: [{ manager: 'kubelet', subresource: 'status' }] })
        s.pod('b', { labels, managedFields: [{ manager: 'kubelet' }] })
      }
    },
    planted: {
      'a loop': [
        (s) => {
          for (let i = 0; i < 130; i++) s.pod('a', { labels: { count: String(i) } }).pass(100)
        },
        /Pod default\/a: written 121 times in a minute/,
      ],
      'writes of nothing': [
        (s) => {
          for (let i = 0; i < 6; i++) s.pod('a').pass(10_000)
        },
        /written 4 times with nothing changed/,
      ],
    },
  },
  NoPodChurn: {
    rightly: (s) => {
      for (const status of [ready, disrupted('EvictionByEvictionAPI'), disrupted('PreemptionByScheduler')]) churn(taint(s, 'x'), status)
      churn(s, rejected, { kind: 'Job' })
      churn(s, rejected, { rounds: 2, pods: 20 })
      churn(s, disrupted('DeletionByTaintManager'), { lateTaint: 'x' })
      churn(s.fault('stale', 'begin'), rejected).fault('stale', 'end')
      churn(taint(s, 'node.kubernetes.io/disk-pressure'), { phase: 'Failed', reason: 'Evicted' })
    },
    planted: {
      'pods that a kubelet rejects': [(s) => churn(s, rejected), /ReplicaSet default\/owner.*8 in a row.*OutOfcpu/],
      'a toleration that runs out': [
        (s) => churn(taint(s, 'x'), disrupted('DeletionByTaintManager'), { everyMs: 300_000 }),
        /3 in a row.*NoExecute taint of node n1/,
      ],
    },
  },
  QuietMeansNoWrites: {
    rightly: (s) => lease(lease(s.pod('a'), 'a', '1', 0).quiet().pass(1000), 'a', '2', 0),
    planted: {
      'a write': [
        (s) => s.pod('a').quiet().pass(1000).pod('a', { status: ready }),
        /Pod default\/a: changed 1000 ms after the cluster became idle/,
      ],
    },
  },
}
