/** Each rule of the desired state reports an object that is wrong, and accepts the same object if something blocks it. */
import t from 'tap'
import { wrongBindings } from '../../../../src/faults/verdicts/invariants/kubernetes/desired-state/bindings.js'
import { unmetRules } from '../../../../src/faults/verdicts/invariants/kubernetes/desired-state/check.js'
import { History } from '../../../../src/faults/verdicts/invariants/kubernetes/desired-state/history.js'
import { wrongRetry } from '../../../../src/faults/verdicts/invariants/kubernetes/desired-state/jobs.js'
import { wrongOrigin } from '../../../../src/faults/verdicts/invariants/kubernetes/desired-state/origins.js'
import { set } from './cases.js'
import { checkScript, type Fields, ownedBy, ready, requesting, running, Script, terminating } from './script.js'

function unmetOf(script: Script, kind: string): string {
  const cluster = new History()
  for (const event of script.events) cluster.apply(event)
  const objects = cluster.everything().filter((object) => object.kind === kind)
  return unmetRules(objects, cluster)
    .map(({ message }) => message)
    .join('\n')
}

const own = { namespace: 'default', name: 'a', uid: 'a' }
const labels = { app: 'x' }
const selecting = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers: [] } } }
const capacity = { storage: '1Gi' }
const isFalse = (type: string) => ({ conditions: [{ type, status: 'False' }] })
const node = (s: Script, spec: Fields = {}) =>
  s.put('v1', 'Node', { name: 'n' }, { spec, status: { allocatable: { cpu: '2' }, conditions: ready.conditions } })
const fullQuota = (s: Script) =>
  s.put('v1', 'ResourceQuota', { ...own, uid: 'q' }, { spec: { hard: { pods: '0' } }, status: { used: { pods: '0' } } })
const pending = (s: Script, priority = 0) =>
  s.pod('a', { spec: { schedulerName: 'default-scheduler', priority, ...requesting('2') }, status: isFalse('PodScheduled') })
const occupant = (s: Script, priority: number) =>
  s.pod('b', { spec: { nodeName: 'n', priority, ...requesting('1') }, ...terminating, finalizers: ['x'] })
const volume = (s: Script, more: Fields = {}) =>
  s.put('v1', 'PersistentVolume', { name: 'v' }, { spec: { capacity, ...more }, status: { phase: 'Available' } })

const ofRevision = (hash: string, generation = '2') => ({
  ...labels,
  'controller-revision-hash': hash,
  'pod-template-generation': generation,
})
const daemonPod = (s: Script, more: Fields) => s.pod('p', { labels, ...ownedBy('DaemonSet', 'a'), spec: { nodeName: 'n' }, ...more })
const indexedJob = (s: Script, more: Fields = {}) =>
  s.put('batch/v1', 'Job', own, { spec: { completionMode: 'Indexed', suspend: true, ...more } })
const ofIndex = { ...ownedBy('Job', 'a'), annotations: { 'batch.kubernetes.io/job-completion-index': '0' } }
const tracked = (s: Script, more: Fields = {}) =>
  s.pod('p', { ...ofIndex, finalizers: ['batch.kubernetes.io/job-tracking'], status: { phase: 'Failed' }, ...more })

const crashing = {
  spec: { nodeName: 'n', restartPolicy: 'OnFailure', containers: [{ name: 'c', command: ['sh', '-c', 'exit 1'] }] },
  status: {
    observedGeneration: 1,
    podIP: '10.0.0.1',
    containerStatuses: [{ name: 'c', state: { waiting: { reason: 'CrashLoopBackOff' } } }],
  },
}

const memberWith = (s: Script, claimName: string) =>
  s.pod('a-0', {
    labels,
    ...ownedBy('StatefulSet', 'a'),
    spec: { volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }] },
    status: ready,
  })

type Step = (script: Script) => unknown

/** The kind to check, a wrong state with its message, and a further change after which that state is right. */
const cases: Readonly<Record<string, readonly [kind: string, wrong: Step, message: RegExp, excuse: Step]>> = {
  'a ReplicaSet lacks a pod': [
    'ReplicaSet',
    (s) => {
      const status = { observedGeneration: 1, conditions: [{ type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate' }] }
      s.put('apps/v1', 'ReplicaSet', own, { spec: { replicas: 1, ...selecting }, status })
    },
    /^the number of active pods is 0, but should be 1$/,
    fullQuota,
  ],
  'a ReplicaSet does not adopt': [
    'ReplicaSet',
    (s) =>
      s.put('apps/v1', 'ReplicaSet', own, { spec: { replicas: 0, ...selecting }, status: { observedGeneration: 1 } }).pod('p', { labels }),
    /what it owns is \[\], but should be \[p\]/,
    (s) => s.pod('p', { labels, ...ownedBy('Job', 'other') }),
  ],
  'a Deployment does not roll out': [
    'Deployment',
    (s) => s.put('apps/v1', 'Deployment', own, { spec: { replicas: 1, ...selecting }, status: { observedGeneration: 1 } }),
    /the size of its ReplicaSets is 0, but should be 1/,
    (s) => {
      const status = { observedGeneration: 2, conditions: [{ type: 'Progressing', reason: 'DeploymentPaused' }] }
      s.put('apps/v1', 'Deployment', own, { spec: { replicas: 1, paused: true, ...selecting }, status })
    },
  ],
  'a StatefulSet lacks an ordinal': [
    'StatefulSet',
    (s) => s.put('apps/v1', 'StatefulSet', own, { spec: { replicas: 1, ...selecting }, status: { observedGeneration: 1 } }),
    /should be \[a-0\]/,
    (s) => s.pod('a-0'),
  ],
  'a StatefulSet stops at a pod': [
    'StatefulSet',
    (s) => {
      const spec = { replicas: 2, ...selecting, volumeClaimTemplates: [{ metadata: { name: 'v' } }] }
      const status = { observedGeneration: 1, replicas: 1, readyReplicas: 1, availableReplicas: 1, updatedReplicas: 1, currentReplicas: 1 }
      memberWith(s.put('apps/v1', 'StatefulSet', own, { spec, status }), 'v-a-0')
    },
    /should be \[a-0, a-1\]/,
    (s) => memberWith(s, 'other'),
  ],
  'a DaemonSet misses a node': [
    'DaemonSet',
    (s) => node(s).put('apps/v1', 'DaemonSet', own, { spec: selecting, status: { observedGeneration: 1 } }),
    /nodes without a pod is \[n\]/,
    (s) => node(s, { taints: [{ key: 'x', effect: 'NoSchedule' }] }),
  ],
  'a DaemonSet does not count a node': [
    'DaemonSet',
    (s) => daemonPod(node(s).put('apps/v1', 'DaemonSet', own, { spec: selecting, status: { observedGeneration: 1 } }), terminating),
    /^desiredNumberScheduled is 0, but should be 1$/,
    (s) => daemonPod(s, { ...terminating, status: { phase: 'Succeeded' } }),
  ],
  'a DaemonSet counts an outdated pod as updated': [
    'DaemonSet',
    (s) => {
      const counts = { desiredNumberScheduled: 1, currentNumberScheduled: 1, numberUnavailable: 1, updatedNumberScheduled: 1 }
      const revision = { ...own, uid: 'r', labels: ofRevision('new'), ...ownedBy('DaemonSet', 'a') }
      const annotations = { 'deprecated.daemonset.template.generation': '2' }
      node(s).put('apps/v1', 'DaemonSet', { ...own, annotations }, { spec: selecting, status: { observedGeneration: 1, ...counts } })
      daemonPod(s.put('apps/v1', 'ControllerRevision', revision, { data: { spec: selecting } }), { labels: ofRevision('old', '1') })
    },
    /^updatedNumberScheduled is 1, but should be 0$/,
    (s) => daemonPod(s, { labels: ofRevision('old', '2') }),
  ],
  'a Job is idle': [
    'Job',
    (s) => s.put('batch/v1', 'Job', own, { spec: { suspend: false, ...selecting }, status: { startTime: 'now' } }),
    /the number of active pods is 0, but should be 1/,
    fullQuota,
  ],
  'a Service lacks an endpoint': [
    'Service',
    (s) =>
      s
        .put('v1', 'Service', own, { spec: { selector: labels, ports: [{ port: 80 }] } })
        .pod('p', { labels, status: { ...ready, podIP: '10.0.0.1' } }),
    /EndpointSlices list is \[\], but should be \[10.0.0.1:80\]\n.*Endpoints list/,
    (s) => s.pod('p', { labels, status: { phase: 'Failed', podIP: '10.0.0.1' } }),
  ],
  'a claim is not bound': [
    'PersistentVolumeClaim',
    (s) => volume(s).put('v1', 'PersistentVolumeClaim', own, { spec: { resources: { requests: capacity } }, status: { phase: 'Pending' } }),
    /although v matches/,
    (s) => volume(s, { storageClassName: 'other' }),
  ],
  'a pod fits a node': ['Pod', (s) => pending(node(s)), /although it fits n/, (s) => occupant(s, 0)],
  'a pod does not preempt': ['Pod', (s) => occupant(pending(node(s), 2), 1), /can preempt pods on n/, (s) => occupant(s, 2)],
  'a Job does not release a deleted pod': [
    'Pod',
    (s) => tracked(indexedJob(s), terminating),
    /keeps the finalizer/,
    (s) => indexedJob(s, { backoffLimitPerIndex: 1 }),
  ],
  'a Job does not release a pod that it has replaced': [
    'Pod',
    (s) => tracked(indexedJob(s, { backoffLimitPerIndex: 1 })).pod('next', ofIndex),
    /its Job has not counted it/,
    (s) => s.remove('Pod', 'next'),
  ],
  'an orphan stays tracked': [
    'Pod',
    (s) => tracked(s, { ...terminating, ownerReferences: [] }),
    /keeps the finalizer/,
    (s) => tracked(s, { ...terminating, ...ownedBy('ReplicaSet', 'set') }),
  ],
  'a Job leaves its pod in a crash loop': [
    'Pod',
    (s) =>
      node(s)
        .put('batch/v1', 'Job', own, {})
        .pod('p', { ...crashing, ...ownedBy('Job', 'a') }),
    /is in a crash loop, but its Job goes on/,
    (s) => s.pod('p', crashing),
  ],
  'a Job with a limit per index leaves its pod in a crash loop': [
    'Pod',
    (s) =>
      node(s)
        .put('batch/v1', 'Job', own, { spec: { backoffLimitPerIndex: 0, backoffLimit: 1 } })
        .pod('p', { ...crashing, ...ownedBy('Job', 'a') }),
    /is in a crash loop, but its Job goes on/,
    (s) => s.put('batch/v1', 'Job', own, { spec: { backoffLimitPerIndex: 0, backoffLimit: 2 ** 31 - 1 } }),
  ],
  'a nominated pod is not bound': [
    'Pod',
    (s) => {
      const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'a' } }]
      s.put('v1', 'PersistentVolumeClaim', own)
      s.pod('p', { spec: { schedulerName: 'default-scheduler', volumes }, status: { nominatedNodeName: 'n' } })
    },
    /has no condition that says why/,
    (s) => s.put('v1', 'PersistentVolumeClaim', { ...own, annotations: { 'volume.kubernetes.io/selected-node': 'n' } }),
  ],
  'a finalizer stays': [
    'PersistentVolumeClaim',
    (s) => s.put('v1', 'PersistentVolumeClaim', { ...own, ...terminating, finalizers: ['kubernetes.io/pvc-protection'] }),
    /keeps the finalizer/,
    (s) => s.pod('p', { spec: { nodeName: 'n', volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'a' } }] } }),
  ],
}

for (const [name, [kind, wrong, message, excuse]] of Object.entries(cases))
  t.test(name, async (t) => {
    const script = new Script().put('v1', 'ServiceAccount', { namespace: 'default', name: 'default' })
    wrong(script)
    t.match(unmetOf(script, kind), message)
    excuse(script)
    t.equal(unmetOf(script, kind), '')
  })

t.test("a failed pod is not replaced early, unless it failed during its container's back-off", async (t) => {
  const afterFailure = (restartCount: number): string => {
    const containerStatuses = [{ restartCount, state: { terminated: { finishedAt: '2026-01-01T00:00:00Z' } } }]
    const script = tracked(indexedJob(new Script().pass(1)), { status: { phase: 'Failed', containerStatuses } })
    script.pass(2_000).pod('next', ofIndex)
    const cluster = Object.assign(new History(), { recoveredMs: 0 })
    for (const event of script.events) cluster.apply(event)
    return [...wrongRetry(cluster.get('Pod', 'default', 'next'), cluster.byUid('a'), cluster)].join()
  }
  t.match(afterFailure(0), /before the end of the back-off/)
  t.equal(afterFailure(1), '')
})

t.test("EndpointsOnlyReady checks a controller's slice for as long as its Service has a selector", async (t) => {
  const violationsWith = (laterSpec: Fields): string[] => {
    const managed = { 'kubernetes.io/service-name': 'a', 'endpointslice.kubernetes.io/managed-by': 'endpointslice-controller.k8s.io' }
    const endpoints = [{ addresses: ['10.0.0.1'], targetRef: { kind: 'Pod', name: 'gone', uid: 'gone' } }]
    const script = new Script().put('v1', 'Service', own, { spec: { selector: labels } })
    script.put('discovery.k8s.io/v1', 'EndpointSlice', { ...own, uid: 's', labels: managed }, { endpoints })
    return checkScript(script.put('v1', 'Service', own, { spec: laterSpec }).pass(31_000))
  }
  t.match(violationsWith({ selector: labels }).join(), /refers to a deleted pod/)
  t.same(violationsWith({}), [])
})

t.test('only the pods that a ReplicaSet controls count towards its size', async (t) => {
  const violationsWith = (controller: boolean): string[] => {
    const ownerReferences = [{ ...ownedBy('ReplicaSet', 'a').ownerReferences[0], controller }]
    const script = new Script().pod('p', { ownerReferences }).put('apps/v1', 'ReplicaSet', own, { spec: { replicas: 0 } })
    return checkScript(script.pass(31_000))
  }
  t.match(violationsWith(true).join(), /1 active pods for 0 replicas/)
  t.same(violationsWith(false), [])
})

t.test('a released pod of a StatefulSet counts for as long as it runs', async (t) => {
  const member = { ...ownedBy('StatefulSet', 'a'), status: running }
  const violationsWith = (lastStatus: Fields): string[] =>
    checkScript(new Script().pod('a-0', member).pod('a-0', { status: lastStatus }).remove('Pod', 'a-0').pod('a-0', member))
  t.match(violationsWith(running).join(), /2 instances are running/)
  t.same(violationsWith({ phase: 'Failed' }), [])
})

t.test('a rollout has no bounds once its strategy may be Recreate', async (t) => {
  const violationsWith = (type: string): string[] => {
    const script = new Script()
    const deploy = (strategy: Fields) => script.put('apps/v1', 'Deployment', { ...own, uid: 'd' }, { spec: { replicas: 3, strategy } })
    deploy({})
    set(script, 'old', 3, { availableReplicas: 3 })
    deploy({ type })
    return checkScript(set(script, 'old', 0, { availableReplicas: 3 }))
  }
  t.match(violationsWith('RollingUpdate').join(), /scaled down from 3 to 0/)
  t.same(violationsWith('Recreate'), [])
})

t.test('a resized Indexed Job may drop only the indexes that went out of range', async (t) => {
  const violationsOf = (...versions: [completions: number, indexes: string[], isComplete?: true][]): string => {
    const script = new Script()
    for (const [completions, indexes, isComplete] of versions) {
      const conditions = isComplete ? [{ type: 'Complete', status: 'True' }] : []
      const status = { succeeded: indexes.length, completedIndexes: indexes.join(), conditions }
      script.put('batch/v1', 'Job', own, { spec: { completionMode: 'Indexed', completions }, status })
    }
    return checkScript(script).join()
  }
  t.equal(violationsOf([3, ['0', '2']], [1, ['0', '2']], [1, ['0'], true], [3, ['0'], true]), '')
  t.match(violationsOf([3, ['0', '2']], [1, []]), /index 0 is no longer marked completed/)
  t.match(violationsOf([3, ['0']], [2, ['0'], true]), /complete with 1 of 2/)
  t.match(violationsOf([3, []], [2, ['3']]), /index 3 is out of range/)
})

t.test('a volume of another mode is bound wrongly, unless it and its claim were paired before', async (t) => {
  const afterBinding = (claimRef: Fields | undefined, claimSpec: Fields, annotations = {}): string => {
    const script = new Script().put('v1', 'PersistentVolumeClaim', { ...own, annotations }, { spec: { volumeMode: 'Block', ...claimSpec } })
    for (const one of [claimRef, own]) volume(script, { volumeMode: 'Filesystem', claimRef: one })
    const cluster = new History()
    const findings = script.events.flatMap((event) => wrongBindings({ ...event, previous: cluster.apply(event) }, cluster))
    return findings.map(({ message }) => message).join()
  }
  const wrong = 'its volumeMode is Filesystem, but should be Block'
  const named = { volumeName: 'v' }
  t.equal(afterBinding(undefined, {}), wrong)
  t.equal(afterBinding(undefined, named), wrong)
  t.equal(afterBinding({ name: 'a' }, {}), wrong)
  t.equal(afterBinding({ name: 'a' }, named), '')
  t.equal(afterBinding(undefined, named, { 'pv.kubernetes.io/bind-completed': 'yes' }), '')
})

t.test('a pod counts against its node with the least that it has requested, and without the resources of devices', async (t) => {
  const afterBinding = (before: string, after: string, requests: Fields, status: Fields = {}): string => {
    const script = node(new Script()).pod('a', { spec: requesting(before) })
    for (const cpu of [before, after]) script.pod('a', { spec: { ...requesting(cpu), nodeName: 'n' } })
    const spec = { containers: [{ name: 'c', resources: { requests } }] }
    script.put('v1', 'Node', { name: 'n' }, { status: { allocatable: { cpu: '2', pods: '9' } } })
    return checkScript(script.pod('b', { spec }).pod('b', { spec: { ...spec, nodeName: 'n' }, status }))
      .filter((violation) => violation.includes('default/b'))
      .join()
  }
  t.equal(afterBinding('1', '2', { cpu: '1' }), '')
  t.equal(afterBinding('2', '1', { cpu: '1' }), '')
  t.match(afterBinding('1', '2', { cpu: '2' }), /3 of cpu requested/)
  const extendedResourceClaimStatus = { requestMappings: [{ resourceName: 'example.com/gpu' }] }
  t.equal(afterBinding('1', '1', { 'example.com/gpu': '1' }, { extendedResourceClaimStatus }), '')
  t.match(afterBinding('1', '1', { 'example.com/fpga': '1' }, { extendedResourceClaimStatus }), /fpga requested/)
})

t.test("a StatefulSet's pod has the subdomain of its serviceName, whatever the template says", async (t) => {
  const problemsOf = (subdomain?: string): string[] => {
    const script = new Script()
    const template = { metadata: { labels }, spec: { subdomain: 'other' } }
    script.put('apps/v1', 'StatefulSet', own, { spec: { template } })
    script.put('apps/v1', 'ControllerRevision', { ...own, name: 'a-1', uid: 'r' }, { data: { spec: { template } } })
    const cluster = new History()
    for (const event of script.events) cluster.apply(event)
    const identity = { 'controller-revision-hash': 'a-1', 'apps.kubernetes.io/pod-index': '0', 'statefulset.kubernetes.io/pod-name': 'a-0' }
    const ownerReferences = [{ uid: 'a', controller: true, blockOwnerDeletion: true }]
    const metadata = { ...own, name: 'a-0', uid: 'p', labels: { ...labels, ...identity }, ownerReferences }
    return [...wrongOrigin({ kind: 'Pod', metadata, spec: { hostname: 'a-0', subdomain } }, cluster)]
  }
  t.strictSame(problemsOf(), [])
  t.match(problemsOf('other'), [/its subdomain/])
})
