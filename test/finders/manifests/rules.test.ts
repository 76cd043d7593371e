/** Other forms of each kind of failure, beside similar workloads that are fine. */
import t from 'tap'
import { affinity, autoscaler, budget, host, node, object, requests, service, spread, workload, zone } from './objects.js'
import { rehearse } from './rehearse.js'

t.test('rollouts', async (t) => {
  const metadata = { namespace: 'small' }
  const ports = (port) => ({ ports: [{ containerPort: port, hostPort: port }] })
  const { found, findings, notChecked } = await rehearse(
    [
      workload('port', { replicas: 3, container: ports(80) }),
      workload('daemon', {
        kind: 'DaemonSet',
        container: ports(81),
        updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
      }),
      object('v1', 'ResourceQuota', 'pods', { spec: { hard: { pods: '1' } } }, metadata),
      workload('quota', { metadata }),
      workload('recreate', { replicas: 2, strategy: { type: 'Recreate' } }),
      service('recreate'),
      workload('worker', { replicas: 2, strategy: { type: 'Recreate' } }),
      workload('hasty', { replicas: 3, strategy: { rollingUpdate: { maxUnavailable: 2 } } }),
      budget('hasty'),
      workload('slow', {
        minReadySeconds: 900,
        container: { readinessProbe: { tcpSocket: { port: 1 }, initialDelaySeconds: 1500 } },
        progressDeadlineSeconds: 3000,
      }),
      workload('set', { kind: 'StatefulSet', replicas: 3, pod: affinity('podAntiAffinity', 'set') }),
      workload('manual', { kind: 'StatefulSet', updateStrategy: { type: 'OnDelete' } }),
    ],
    { steps: ['restart'] },
  )
  t.same(found, ['budget-broken hasty', 'rollout-outage recreate', 'rollout-stuck daemon', 'rollout-stuck port', 'rollout-stuck quota'])
  t.match(findings.map(({ message }) => message).join(), /host port.*ResourceQuota/)
  t.match(notChecked.join(), /not selected.*manual: it has the update strategy OnDelete/)
})

t.test('one blocked drain does not hide another, or cause an outage [filter: follow-on-outage]', async (t) => {
  const container = { readinessProbe: { tcpSocket: { port: 1 }, initialDelaySeconds: 400 } }
  const { found, noted } = await rehearse(
    [
      ...[workload('one'), budget('one', { minAvailable: '50%' })],
      ...[workload('none', { replicas: 2, container }), service('none'), budget('none', { maxUnavailable: 0 })],
      ...[workload('twice', { replicas: 2 }), budget('twice'), budget('again', undefined, 'twice')],
      ...[workload('zonal', { replicas: 6, pod: spread('zonal') }), budget('zonal')],
      ...[workload('slow', { replicas: 2, container }), service('slow'), budget('slow')],
      object('v1', 'Pod', 'bare', { spec: workload('bare').spec.template.spec }),
    ],
    { steps: ['drain'] },
  )
  t.same(
    found,
    ['none', 'one', 'twice', 'zonal'].map((name) => `drain-blocked ${name}`),
  )
  t.ok(noted.includes('bare-pod bare'))
})

t.test('a pass that rests on a quick start or a shared volume has a note', async (t) => {
  const claim = (name) =>
    object('v1', 'PersistentVolumeClaim', name, { spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } })
  const mounts = (claimName) => ({
    volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }],
    ...affinity('podAntiAffinity', claimName),
  })
  const { found, noted } = await rehearse(
    [
      ...[workload('quick', { replicas: 2 }), service('quick'), workload('safe', { replicas: 2 }), service('safe'), budget('safe')],
      ...[claim('surge'), workload('surge', { pod: mounts('surge') })],
      ...[claim('recreate'), workload('recreate', { pod: mounts('recreate'), strategy: { type: 'Recreate' } })],
    ],
    { steps: ['restart', 'scale', 'drain'] },
  )
  t.same(found, [])
  t.same(noted, ['drain-outage quick', 'shared-claim surge', 'single-replica recreate', 'single-replica surge'])
})

t.test('losing a node or a zone [filter: placement-outage, unserved-outage]', async (t) => {
  const { found, noted } = await rehearse(
    [
      ...[node('a1', 'a'), node('a2', 'a'), node('b1', 'b')],
      workload('together', { replicas: 2, pod: affinity('podAffinity', 'together') }),
      workload('zonal', { replicas: 2, pod: { nodeSelector: { [zone]: 'a' } } }),
      workload('apart', { replicas: 3, pod: affinity('podAntiAffinity', 'apart') }),
      workload('single', { pod: { nodeName: 'a1' } }),
      ...['together', 'zonal', 'apart', 'single'].map((name) => service(name)),
    ],
    { steps: ['stop-node', 'stop-zone'] },
  )
  t.same(found, ['node-outage together', 'zone-outage zonal'])
  t.same(noted, ['single-replica single', 'waits-for-node apart'])
})

t.test('what never comes to rest, or never starts', async (t) => {
  const metadata = { namespace: 'strict' }
  const { found } = await rehearse(
    [
      ...[node('a', 'a', { spec: { taints: [{ key: 'x', effect: 'NoExecute' }] } }), node('b', 'b')],
      workload('slowly', {
        pod: {
          nodeSelector: { [zone]: 'a' },
          tolerations: [{ key: 'x', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 3600 }],
        },
      }),
      workload('large', { pod: { nodeName: 'b' }, container: requests('9') }),
      workload('nowhere', { pod: { nodeName: 'c' } }),
      workload('typo', { pod: { nodeSelector: { [zone]: 'c' } } }),
      workload('crash', { annotations: { 'troupe.dev/run-seconds': '20' } }),
      workload('job', { kind: 'Job', backoffLimit: 1, annotations: { 'troupe.dev/exit-code': '1' } }),
      object('v1', 'ConfigMap', 'settings', { data: { a: '' } }),
      workload('key', { container: { env: [{ name: 'B', valueFrom: { configMapKeyRef: { name: 'settings', key: 'b' } } }] } }),
      object('v1', 'Namespace', 'strict', {}, { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } }),
      workload('root', { metadata }),
      ...[workload('torn'), autoscaler('low', 1, 1, 'torn'), autoscaler('high', 2, 2, 'torn')],
    ],
    { steps: ['install'] },
  )
  const neverReady = ['crash', 'job', 'key', 'nowhere', 'root', 'typo'].map((name) => `never-ready ${name}`)
  t.same(found, ['autoscaler-conflict low', ...neverReady, 'pod-churn large', 'pod-churn slowly'])
})

t.test('scaling', async (t) => {
  const { found, noted } = await rehearse(
    [
      ...[node('a1', 'a'), node('a2', 'a'), node('b1', 'b')],
      workload('uneven', { replicas: 2, pod: spread('uneven') }),
      ...[workload('capped', { pod: affinity('podAntiAffinity', 'capped') }), autoscaler('capped', 2, 4)],
      workload('fixed', { replicas: 3, pod: affinity('podAntiAffinity', 'fixed') }),
      ...[workload('pinned', { replicas: 2 }), autoscaler('pinned', 2, 2)],
      ...[workload('full', { replicas: 2 }), autoscaler('full', 1, 2)],
    ],
    { steps: ['reapply', 'scale'] },
  )
  t.same(found, ['replicas-conflict full', 'scale-skew uneven', 'scale-stuck capped'])
  t.ok(noted.includes('scale-stuck fixed') && noted.includes('autoscaler-inactive capped'))
})

t.test('a skew from a rollout does not hide one from scaling, and constraints can conflict only at a larger size', async (t) => {
  const constraints = (app, ...keys) => ({ topologySpreadConstraints: keys.flatMap((key) => spread(app, key).topologySpreadConstraints) })
  const both = workload('both', { replicas: 2, pod: spread('both') })
  delete both.spec.template.spec.topologySpreadConstraints[0].matchLabelKeys
  const nodes = [node('a1', 'a'), node('a2', 'a'), node('b1', 'b')]
  const { found } = await rehearse([...nodes, both, workload('conflict', { replicas: 3, pod: constraints('conflict', zone, host) })], {
    steps: ['restart', 'scale'],
  })
  t.same(found, ['rollout-skew both', 'scale-skew both', 'scale-stuck conflict'])
})

t.test('volumes of the input tie pods to their zone', async (t) => {
  const common = { storageClassName: 'disk', accessModes: ['ReadWriteOnce'] }
  const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: zone, operator: 'In', values: ['zone-a'] }] }] } }
  const volume = (name) =>
    object('v1', 'PersistentVolume', name, {
      spec: { ...common, nodeAffinity, capacity: { storage: '1Gi' }, csi: { driver: 'disks.example.com', volumeHandle: name } },
    })
  const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: { ...common, resources: { requests: { storage: '1Gi' } } } }]
  const db = workload('db', {
    kind: 'StatefulSet',
    replicas: 2,
    volumeClaimTemplates,
    container: { volumeMounts: [{ name: 'data', mountPath: '/data' }] },
  })
  const { found, noted } = await rehearse([volume('a'), volume('b'), db, service('db', { ports: [{ port: 80, targetPort: 'typo' }] })], {
    steps: ['stop-zone'],
  })
  t.same([found, noted], [['selects-nothing db', 'zone-outage db'], []])
  const local = object('storage.k8s.io/v1', 'StorageClass', 'disk', {
    provisioner: 'kubernetes.io/no-provisioner',
    volumeBindingMode: 'WaitForFirstConsumer',
  })
  t.same((await rehearse([local, volume('a'), volume('b'), db, service('db')], { steps: ['stop-zone'] })).found, ['zone-outage db'])
})

t.test('an upgrade [filter: before-upgrade]', async (t) => {
  const claim = (storage) => [
    { metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } } },
  ]
  const binding = (name) =>
    object('rbac.authorization.k8s.io/v1', 'ClusterRoleBinding', 'rights', {
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name },
    })
  const release = (version) => {
    const container = { image: `example.com/app:${version}` }
    return [
      workload('selector', { app: `v${version}` }),
      workload('disk', { kind: 'StatefulSet', volumeClaimTemplates: claim(`${version}Gi`) }),
      workload('job', { kind: 'Job', container }),
      workload('hook', { kind: 'Job', container, metadata: { annotations: { 'helm.sh/hook': 'pre-install,pre-upgrade' } } }),
      workload('stuck', { replicas: 3, container, pod: affinity('podAntiAffinity', 'stuck') }),
      workload('mended', { container: { image: version === 1 ? 'troupe-missing-image' : 'app' } }),
      workload('web', { container }),
      service('web', { selector: { app: version === 1 ? 'web' : 'wbe' } }),
      binding(`v${version}`),
    ]
  }
  const { found, findings, noted } = await rehearse([...release(1), workload('left', { replicas: -1 })], {
    upgradeTo: release(2),
    steps: ['validate'],
  })
  t.same(found, [
    'refused left',
    'rollout-outage web',
    'rollout-stuck stuck',
    'selects-nothing web',
    ...['disk', 'job', 'rights', 'selector'].map((name) => `upgrade-refused ${name}`),
  ])
  t.has(
    findings.find(({ object }) => object.name === 'selector'),
    { field: 'spec.selector', location: { file: 'next.yaml' } },
  )
  t.ok(noted.includes('never-ready mended'))
})

t.test('a skew that another workload causes from the start is noted', async (t) => {
  const pinned = workload('pinned', { app: 'web', replicas: 4, pod: { nodeSelector: { [zone]: 'zone-a' } } })
  const web = workload('web', { replicas: 2, pod: spread('web') })
  delete web.spec.template.spec.topologySpreadConstraints[0].matchLabelKeys
  const { noted } = await rehearse([pinned, web, workload('even', { replicas: 3, pod: spread('even') })], { steps: ['validate'] })
  t.same(
    noted.filter((one) => one.includes('skew')),
    ['install-skew web'],
  )
})

t.test('a probe that ends a container before its stated start time', async (t) => {
  const probe = (more = {}) => ({ httpGet: { port: 80 }, ...more })
  const slow = (name, container, pod = {}) => workload(name, { annotations: { 'troupe.dev/start-seconds': '95' }, container, pod })
  const fieldsOf = async (objects) =>
    (await rehearse(objects, { steps: ['install'] })).findings.map(({ rule, object, field }) => `${rule} ${object.name} ${field}`).sort()
  t.same(
    await fieldsOf([
      slow('live', { livenessProbe: probe(), readinessProbe: probe() }),
      slow('sidecar', {}, { initContainers: [{ name: 's', image: 'x', restartPolicy: 'Always', startupProbe: probe() }] }),
      slow('startup', { startupProbe: probe({ failureThreshold: 9 }), livenessProbe: probe({ initialDelaySeconds: 200 }) }),
      slow('guarded', { startupProbe: probe({ failureThreshold: 10 }), livenessProbe: probe() }),
      slow('delayed', { livenessProbe: probe({ initialDelaySeconds: 70 }) }),
      slow('unready', { readinessProbe: probe() }),
      workload('unstated', { container: { livenessProbe: probe(), readinessProbe: probe({ initialDelaySeconds: 95 }) } }),
    ]),
    [
      'never-ready live spec.template.spec.containers[0].livenessProbe',
      'never-ready sidecar spec.template.spec.initContainers[0].startupProbe',
      'never-ready startup spec.template.spec.containers[0].startupProbe',
    ],
  )
  t.same(
    await fieldsOf([slow('exec', { livenessProbe: { exec: { command: ['check'] }, initialDelaySeconds: 30 } })]),
    ['never-ready exec spec.template.spec.containers[0].livenessProbe'],
    'although the pod is ready at first',
  )
})
