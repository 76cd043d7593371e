/** What the input does not say is assumed, and is never a finding. What cannot be checked never passes. */
import t from 'tap'
import { affinity, autoscaler, budget, node, object, requests, service, spread, workload, zone } from './objects.js'
import { fixture, rehearse } from './rehearse.js'

t.test('things that are made elsewhere', async (t) => {
  const claim = (name, spec) => ({
    metadata: { name },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec },
  })
  const volumes = [
    { name: 'a', secret: { secretName: 'tls', items: [{ key: 'tls.crt', path: 'crt' }] } },
    { name: 'b', persistentVolumeClaim: { claimName: 'data' } },
    { name: 'c', csi: { driver: 'secrets-store.csi.k8s.io' } },
    { name: 'd', hostPath: { path: '/run/x.sock', type: 'Socket' } },
    { name: 'e', projected: { sources: [{ serviceAccountToken: { path: 'token' } }, { configMap: { name: 'kube-root-ca.crt' } }] } },
    { name: 'f', ephemeral: { volumeClaimTemplate: { spec: claim('f').spec } } },
  ]
  const { found, assumed, checked } = await rehearse([
    workload('needs', {
      kind: 'StatefulSet',
      metadata: { namespace: 'team' },
      volumeClaimTemplates: [
        claim('x', { storageClassName: 'gp3' }),
        claim('y', { storageClassName: '' }),
        claim('z', { storageClassName: 'ebs' }),
      ],
      pod: {
        volumes,
        priorityClassName: 'top',
        runtimeClassName: 'gvisor',
        schedulerName: 'volcano',
        readinessGates: [{ conditionType: 'example.com/lb' }],
      },
      container: {
        command: ['sleep', '5'],
        volumeMounts: volumes.map(({ name }) => ({ name, mountPath: `/${name}` })),
        envFrom: [{ configMapRef: { name: 'env' } }],
        resources: { limits: { cpu: 64, 'nvidia.com/gpu': 2 } },
      },
    }),
    object('storage.k8s.io/v1', 'StorageClass', 'ebs', { provisioner: 'ebs.csi.aws.com', volumeBindingMode: 'WaitForFirstConsumer' }),
    workload('pool', {
      pod: {
        nodeSelector: { pool: 'a' },
        serviceAccountName: 'app',
        hostUsers: false,
        ...spread('pool', 'rack'),
        ...affinity('podAffinity', 'db'),
      },
    }),
    workload('windows', { pod: { os: { name: 'windows' }, nodeSelector: { pool: 'b', 'kubernetes.io/os': 'windows' } } }),
    workload('named', {
      pod: {
        nodeName: 'worker-7.example.com',
        securityContext: { runAsNonRoot: true, sysctls: [{ name: 'net.core.somaxconn', value: '1' }] },
      },
      container: { image: 'nginx' },
    }),
    service('pool', { clusterIP: '172.20.0.10', ipFamilyPolicy: 'RequireDualStack' }),
    object('batch/v1', 'CronJob', 'often', {
      spec: { schedule: '* * * * *', jobTemplate: { spec: workload('often', { kind: 'Job' }).spec } },
    }),
    object('cert-manager.io/v1', 'Certificate', 'tls'),
    object('gateway.networking.k8s.io/v1', 'HTTPRoute', 'web'),
    autoscaler('elsewhere', 1, 2),
  ])
  t.same(found, [])
  for (const word of ['Secret team/tls', 'StorageClass gp3', 'pool=a', 'rack', 'worker-7', 'Certificate', 'readiness gates'])
    t.match(assumed.join(), word)
  t.match(checked.join(), 'the rollout of 4 workloads')
})

t.test("a running cluster's objects", async (t) => {
  const exported = (one, i) => ({ status: { replicas: 2 }, ...one, metadata: { ...one.metadata, uid: `u${i}`, resourceVersion: '7' } })
  const owned = (kind, name) => ({ ownerReferences: [{ apiVersion: 'apps/v1', kind, name, uid: 'x', controller: true }] })
  const control = node('control', 'b', { spec: { taints: [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }] } })
  control.metadata.labels['node-role.kubernetes.io/control-plane'] = ''
  const items = [
    ...[
      control,
      node('ip-10-0-0-1.ec2.internal', 'a'),
      node('w2', 'a'),
      node('w3', 'b'),
      node('w4', 'b', { spec: { unschedulable: true } }),
    ],
    ...[workload('web', { replicas: 3, container: requests('1') }), autoscaler('web', 2, 3), budget('web')],
    workload('web-1', { kind: 'ReplicaSet', app: 'web', metadata: owned('Deployment', 'web') }),
    workload('db', { kind: 'StatefulSet', replicas: 2, pod: { nodeSelector: { [zone]: 'a' } }, metadata: owned('Database', 'db') }),
    budget('db'),
  ]
  const result = await rehearse([{ apiVersion: 'v1', kind: 'List', items: items.map(exported) }])
  t.same(result.found, ['zone-outage db'])
  t.same([result.nodes, result.zones, result.workloads.length], [5, 2, 2])
  t.same(
    result.timelines[0].pods.filter((pod) => ['control', 'w4'].includes(pod.node)),
    [],
  )
})

t.test('healthy workloads that restart with their node, or were rendered without a cluster', async (t) => {
  const objects = [
    workload('agent', {
      kind: 'DaemonSet',
      pod: {
        initContainers: [
          { name: 'once', image: 'x' },
          { name: 'sidecar', image: 'x', restartPolicy: 'Always' },
        ],
      },
    }),
    workload('web', { replicas: 2, container: { readinessProbe: { tcpSocket: { port: 80 }, initialDelaySeconds: 30 } } }),
    service('web'),
    { ...budget('web'), apiVersion: 'policy/v1beta1' },
    object('extensions/v1beta1', 'Ingress', 'web'),
  ]
  const output = objects.map((one) => `---\n# Source: app/templates/all.yaml\n${JSON.stringify(one)}\n`).join('')
  const { found, assumed } = await rehearse(output, { steps: ['drain', 'stop-node', 'validate'] })
  t.same(found, [])
  t.match(assumed.join(), /removed API version.*PodDisruptionBudget default.web, Ingress/)
  t.same((await rehearse(output, { upgradeTo: output.replace(/.*"agent".*/, ''), steps: ['upgrade'] })).workloads, [
    'Deployment default/web',
  ])
})

t.test('malformed objects are findings', async (t) => {
  const pods = [
    { containers: 'c' },
    { volumes: [null, 3] },
    { nodeSelector: { a: true } },
    { affinity: 'x' },
    { nodeName: 'No Name' },
    { nodeName: 'UPPER' },
    { priorityClassName: 4 },
    { nodeSelector: 'abc' },
    { nodeselector: {} },
  ]
  const bad = [
    ...pods.map((pod, i) => workload(`w${i}`, { pod })),
    object('apps/v1', 'Deployment', 'x1'),
    object('apps/v1', 'Deployment', 'x2', { spec: { template: { metadata: 'x' } } }),
    { ...budget('x3'), apiVersion: 'policy/v1beta1' },
    object('extensions/v1beta1', 'Ingress', 'x4'),
    object('batch/v1', 'CronJob', 'x5', { spec: [] }),
    workload('x6', { metadata: { namespace: 'Not/Valid' } }),
  ]
  t.same(
    (await rehearse(bad, { steps: ['validate'] })).found,
    bad.map(({ metadata }) => `refused ${metadata.name}`),
  )
})

t.test('input that cannot be used is refused', async (t) => {
  const refused = (input, options, message) => t.rejects(rehearse(input, options), { code: /^Invalid(Manifest|Option)$/, message })
  await refused('', {}, /no Kubernetes object/)
  await refused([workload('w', { replicas: 1001 })], {}, /1001 pods, and the limit is 1000/)
  await refused([node('a', 'a', { status: { allocatable: { cpu: 'four' } } })], {}, /app.yaml:1.*allocatable.cpu must be a quantity/)
  await refused([node('a', 'not a zone')], {}, /Node "a".*not a zone/)
  await refused([workload('w')], { steps: ['drain:node-9'] }, /available steps: drain:node-1/)
  await refused([workload('w')], { seeds: 0 }, /seeds is 0/)
})

t.test('a check without evidence does not pass', async (t) => {
  t.has(await rehearse([service('web'), workload('web', { replicas: 0 })]), {
    outcome: 'inconclusive',
    notChecked: ['no pod of the input ever ran'],
  })
  const four = workload('w', { replicas: 4, pod: affinity('podAntiAffinity', 'w') })
  t.match(await rehearse([four], { steps: ['install'] }), { outcome: 'inconclusive', notChecked: [/Add your Node objects/] })
  t.same((await rehearse([four, node('a', 'a')], { steps: ['install'] })).found, ['never-ready w'])
  const accepted = [{ id: 'refused/default/deployment/w', reason: 'known' }]
  const cut = await rehearse([workload('w')], { accepted, execute: async () => ({ outcome: 'failed', message: 'a limit' }) })
  t.has(cut, { outcome: 'inconclusive', notChecked: ['seed 1 did not finish: a limit'], accepted: [{ status: 'untested' }] })
})

t.test('shrinking leaves one step', async (t) => {
  t.match((await rehearse(fixture('tight-budget'), { shrink: true })).findings[0].replay.steps.join(), /^drain:node-\d$/)
})

t.test('a named step that cannot run prevents a pass, even beside one that can', async (t) => {
  const objects = [
    node('a1', 'a'),
    node('a2', 'a'),
    workload('w', { kind: 'StatefulSet', updateStrategy: { type: 'OnDelete' }, pod: { nodeName: 'a1' } }),
  ]
  const { outcome, notChecked } = await rehearse(objects, { steps: ['reapply', 'restart', 'scale', 'drain:a2', 'stop-node', 'stop-zone'] })
  t.equal(outcome, 'inconclusive')
  t.strictSame(
    notChecked.flatMap((line) => /^the step (\S+) had nothing/.exec(line)?.[1] ?? []),
    ['restart', 'scale', 'drain:a2', 'stop-zone'],
  )
  t.match(await rehearse(objects, { steps: ['stop-node'] }), { outcome: 'passed', hidden: [{ filter: 'unserved-outage', count: 1 }] })
})

t.test('an object in a removed API version has the scope of its kind', async (t) => {
  const objects = [
    ...['ClusterRole', 'Role'].map((kind) => object('rbac.authorization.k8s.io/v1beta1', kind, 'a')),
    object('policy/v1beta1', 'PodSecurityPolicy', 'a'),
  ]
  // 0.3.0 gave the first id to the ClusterRole.
  const accepted = ['default/clusterrole/a', 'other/role/a', 'default/podsecuritypolicy/b'].map((id) => ({
    id: `refused/${id}`,
    reason: id,
  }))
  const result = await rehearse(objects, { steps: ['validate'], accepted })
  t.strictSame(Object.fromEntries(result.findings.map(({ id, accepted }) => [id.replace(/\/[\da-f]{8}$/, ''), accepted])), {
    'refused/-/clusterrole/a': 'default/clusterrole/a',
    'refused/default/role/a': undefined,
    'refused/-/podsecuritypolicy/a': undefined,
  })
  t.same(
    result.accepted.map(({ status }) => status === 'found'),
    [true, false, false],
  )
})

t.test('a conversion webhook concerns its own CRD, and not the same kind in another group', async (t) => {
  const schema = { openAPIV3Schema: { type: 'object', properties: { size: { type: 'integer' } } } }
  const versions = [{ name: 'v1', served: true, storage: true, schema }]
  const definition = (group, conversion) =>
    object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', `clusters.${group}`, {
      spec: { group, scope: 'Namespaced', names: { kind: 'Cluster', plural: 'clusters' }, versions, conversion },
    })
  const webhook = { conversionReviewVersions: ['v1'], clientConfig: { service: { namespace: 'default', name: 'converter' } } }
  const { found } = await rehearse(
    [
      workload('web'),
      definition('a.example.com', { strategy: 'Webhook', webhook }),
      definition('b.example.com', { strategy: 'None' }),
      object('a.example.com/v1', 'Cluster', 'converted', { size: 'large' }),
      object('b.example.com/v1', 'Cluster', 'plain', { size: 'large' }),
    ],
    { steps: ['validate'] },
  )
  t.strictSame(found, ['refused plain'])
})

t.test('an autoscaler needs requests only from the containers that it measures', async (t) => {
  const target = { type: 'Utilization', averageUtilization: 50 }
  const cpu = { type: 'Resource', resource: { name: 'cpu', target } }
  const cpuOf = (container) => ({ type: 'ContainerResource', containerResource: { name: 'cpu', container, target } })
  // An unknown metric also makes the autoscaler inactive.
  const queue = { type: 'External', external: { metric: { name: 'queue' }, target: { type: 'Value', value: '1' } } }
  const scaled = (name, metric, pod) => {
    const { spec, ...rest } = autoscaler(name, 1, 3)
    return [workload(name, { container: requests('100m'), pod }), { ...rest, spec: { ...spec, metrics: [metric, queue] } }]
  }
  const helper = { name: 'helper', image: 'example.com/helper:1' }
  const sidecar = { initContainers: [{ ...helper, restartPolicy: 'Always' }] }
  const { noted } = await rehearse(
    [
      ...scaled('init', cpu, { initContainers: [helper] }),
      ...scaled('sidecar', cpu, sidecar),
      ...scaled('pod-level', cpu, { ...sidecar, ...requests('200m') }),
      ...scaled('named', cpuOf('helper'), sidecar),
      ...scaled('other', cpuOf('c'), sidecar),
    ],
    { steps: ['install'] },
  )
  t.strictSame(noted, ['autoscaler-inactive named', 'autoscaler-inactive sidecar'])
})

t.test('one application of many may have no pods, and lack a step', async (t) => {
  const lenient = { mayHaveNoPods: true, skipsAbsentSteps: true, steps: ['restart', 'drain'] }
  const settings = [object('v1', 'ConfigMap', 'settings'), workload('off', { replicas: 0 })]
  t.equal((await rehearse(settings, lenient)).outcome, 'passed')
  t.equal((await rehearse(settings, { ...lenient, mayHaveNoPods: false })).outcome, 'inconclusive')
  const nowhere = [node('a', 'a'), workload('agent', { kind: 'DaemonSet', pod: { nodeSelector: { absent: 'label' } } })]
  t.same((await rehearse(nowhere, lenient)).found[0], 'no pod of the input ever ran')
  await t.rejects(rehearse(settings.slice(0, 1), { ...lenient, skipsAbsentSteps: false }), { code: 'InvalidOption' })
})
