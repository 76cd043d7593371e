/**
 * The manifest check assumes things that the input cannot show, such as that a missing Secret is created elsewhere. Each assumption is a
 * named filter, which counts the findings that it hides. These tests show that a filter does not hide a real bug in a similar input.
 */
import t from 'tap'
import { definition } from './charts.js'
import { affinity, autoscaler, budget, node, object, requests, service, workload, zone } from './objects.js'
import { rehearse } from './rehearse.js'
import { annotated, claim, hook, job, secret, using } from './release-objects.js'

/**
 * Registers a test that checks `input` and expects exactly the findings in `expected`, each written as "RULE OBJECT-NAME". Every filter
 * that the title's `[filter: ...]` tag names must also be counted in the result.
 */
function nearby(title, input, options, expected) {
  t.test(title, async (t) => {
    const { found, hidden } = await rehearse(input, { steps: ['install'], ...options })
    t.same(found, expected)
    const counted = hidden.map(({ filter }) => filter)
    for (const filter of /filter: (.*)\]/.exec(title)[1].split(', ')) t.ok(counted.includes(filter), `${filter} is counted`)
  })
}

const web = workload('web')
const rendered = (...objects) => objects.map((one) => `---\n# Source: shop/templates/all.yaml\n${JSON.stringify(one)}\n`).join('')
const mounting = (name) => workload(name, { pod: { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: name } }] } })
const probed = (name, seconds) =>
  workload(name, { annotations: { 'troupe.dev/start-seconds': seconds }, container: { livenessProbe: { tcpSocket: { port: 1 } } } })

nearby('finds a probe that kills a slow container [filter: working-container]', [probed('quick', '5'), probed('slow', '90')], {}, [
  'never-ready slow',
])

nearby(
  'finds a replicas field that conflicts with an idle autoscaler [filter: idle-load]',
  [workload('web', { replicas: 2, container: requests('1') }), autoscaler('web', 2, 4)],
  { steps: ['reapply'] },
  ['replicas-conflict web'],
)

nearby(
  'finds a surge without a free node, and node selectors that contradict each other [filter: assumed-nodes, node-labels]',
  [
    workload('spread', { replicas: 3, pod: affinity('podAntiAffinity', 'spread') }),
    workload('torn', {
      pod: {
        nodeSelector: { pool: 'a' },
        affinity: {
          nodeAffinity: {
            requiredDuringSchedulingIgnoredDuringExecution: {
              nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'DoesNotExist' }] }],
            },
          },
        },
      },
    }),
    workload('pooled', { pod: { nodeSelector: { pool: 'a' } } }),
  ],
  { steps: ['restart:default/deployment/spread'] },
  ['never-ready torn', 'rollout-stuck spread'],
)

nearby(
  'finds pods that fit on none of the given nodes [filter: node-size, fixed-nodes]',
  [
    node('down', 'a', { status: { conditions: [{ type: 'Ready', status: 'False' }] } }),
    node('cordoned', 'b', { spec: { unschedulable: true } }),
    workload('fits', { container: requests('7') }),
    workload('large', { container: requests('9') }),
    workload('pinned', { pod: { nodeSelector: { [zone]: 'b' } } }),
  ],
  {},
  ['never-ready large', 'never-ready pinned'],
)

nearby(
  'finds the outage of pods that are confined to a zone with one node [filter: one-node-zone]',
  [node('a', 'a'), node('b', 'b'), workload('web', { replicas: 2, pod: { nodeSelector: { [zone]: 'a' } } }), service('web')],
  { steps: ['stop-node', 'stop-zone'] },
  ['node-outage web'],
)

const slow = { readinessProbe: { tcpSocket: { port: 1 }, initialDelaySeconds: 60 } }
nearby(
  'finds both budgets that block a drain, and the outage of a slow Service without a budget [filter: drain-pace, deleted-budget]',
  [
    ...['a', 'b'].flatMap((name) => [workload(name), budget(name, { minAvailable: 1 })]),
    workload('slow', { replicas: 2, container: slow }),
    service('slow'),
  ],
  { steps: ['drain'] },
  ['drain-blocked a', 'drain-blocked b', 'drain-outage slow'],
)

const maker = { rules: [{ apiGroups: [''], resources: ['secrets'], verbs: ['create'] }] }
nearby(
  'finds a mistaken name or key of a Secret [filter: made-elsewhere, filled-elsewhere]',
  [
    ...Object.entries({ outside: 'external', typo: 'db-secert', filled: 'empty', key: 'other', prefix: 'login' }).map(([name, wanted]) =>
      workload(name, using(wanted)),
    ),
    ...[secret('db-secret'), object('v1', 'Secret', 'empty'), secret('other', 'another'), secret('shop-login')],
    // Neither of these objects can create the missing Secret "login", so they must not excuse the workload that needs it.
    object('rbac.authorization.k8s.io/v1', 'Role', 'maker', maker, { namespace: 'elsewhere' }),
    object('example.com/v1', 'Database', 'log'),
  ],
  {},
  ['never-ready key', 'never-ready prefix', 'never-ready typo'],
)

const gated = { schedulingGates: [{ name: 'example.com/quota' }], schedulerName: 'volcano' }
nearby(
  'finds a gated pod that fits nowhere, and an affinity that the input cannot meet [filter: outside-controller, outside-affinity]',
  [
    ...[node('a', 'a'), node('b', 'b')],
    workload('gated', { pod: gated }),
    workload('nowhere', { pod: { ...gated, nodeSelector: { [zone]: 'c' } } }),
    workload('outside', { pod: affinity('podAffinity', 'absent') }),
    workload('db', { pod: { nodeSelector: { [zone]: 'a' } } }),
    workload('apart', { pod: { nodeSelector: { [zone]: 'b' }, ...affinity('podAffinity', 'db') } }),
  ],
  {},
  ['never-ready apart', 'never-ready nowhere'],
)

nearby(
  'finds a claim that is larger than its only volume [filter: provisioned-volume]',
  [
    object('storage.k8s.io/v1', 'StorageClass', 'local', { provisioner: 'kubernetes.io/no-provisioner' }),
    object('v1', 'PersistentVolume', 'small', {
      spec: { storageClassName: 'local', capacity: { storage: '1Gi' }, accessModes: ['ReadWriteMany'], hostPath: { path: '/data' } },
    }),
    ...[claim('large', '2Gi', { storageClassName: 'local' }), mounting('large'), claim('dynamic', '2Gi'), mounting('dynamic')],
  ],
  {},
  ['never-ready large'],
)

const nodePort = (name, port) => service(name, { type: 'NodePort', ports: [{ port: 80, nodePort: port }] })
nearby(
  'finds a node port that is taken or out of range [filter: free-address]',
  [web, nodePort('a', 30001), nodePort('b', 30001), nodePort('c', 80)],
  { steps: ['validate'] },
  ['refused b', 'refused c'],
)

const hooks = (type, name, webhook) =>
  object('admissionregistration.k8s.io/v1', `${type}WebhookConfiguration`, name, {
    webhooks: [{ name: 'a.example.com', clientConfig: { url: 'https://example.com' }, admissionReviewVersions: ['v1'], ...webhook }],
  })
const ofPods = { sideEffects: 'None', rules: [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'] }] }
nearby(
  'finds kinds that no cluster serves, and invalid objects despite a webhook [filter: custom-resource, inert-webhook]',
  [
    ...[web, definition({ size: { type: 'integer' } }), hooks('Mutating', 'pods', ofPods), hooks('Validating', 'incomplete', {})],
    object('example.com/v1', 'Widget', 'invalid', { size: 'large' }),
    ...[
      ...['network.k8s.io/v1 Ingress', 'rbac.authorisation.k8s.io/v1 Role', 'apps.k8s.io/v1 Deployment', 'rbac.authorization/v1 Role'],
      ...['networking.k8.io/v1 Ingress', 'exmaple.com/v1 Widget', 'example.com/v1 Widgit', 'example.com/v3 Widget'],
    ].map((type, i) => object(...type.split(' '), `wrong-${i}`)),
    ...[
      ...['serving.knative.dev/v1 Service', 'projectcalico.org/v3 NetworkPolicy', 'ipam.cluster.x-k8s.io/v1 IPAddress'],
      ...['iam.services.k8s.aws/v1 Role', 'snapshot.storage.k8s.io/v1 VolumeSnapshot', 'example.org/v1 Widget', 'example.com/v1 Basket'],
    ].map((type, i) => object(...type.split(' '), `right-${i}`)),
  ],
  { steps: ['validate'] },
  ['refused incomplete', 'refused invalid', ...Array.from({ length: 8 }, (_, i) => `refused wrong-${i}`)],
)

nearby(
  'finds a hook that runs before its Secret exists, and a Secret that only an upgrade creates [filter: annotated-order, idle-hook]',
  [
    ...[secret('db'), hook(job('early', using('db')), 'pre-install'), hook(job('idle', using('db')), 'pre-upgrade')],
    ...[hook(secret('later'), 'pre-upgrade'), workload('web', using('later'))],
  ],
  {},
  ['never-ready early', 'never-ready web'],
)

nearby(
  'finds a missing key in the last of two definitions of a Secret [filter: last-definition]',
  [secret('db'), secret('db', 'other'), workload('web', using('db'))],
  {},
  ['never-ready web'],
)

nearby(
  "finds a blocking budget in a template's fallback API version, and a removed version that is no fallback [filter: template-fallback]",
  rendered(
    web,
    { ...budget('web', { minAvailable: 1 }), apiVersion: 'policy/v1beta1' },
    { ...workload('old'), apiVersion: 'apps/v1beta2' },
  ),
  { steps: ['drain'] },
  ['drain-blocked web', 'refused old'],
)

nearby(
  'finds an upgrade that prunes a Secret that is still in use [filter: unpruned-object]',
  [annotated(secret('kept'), { 'helm.sh/resource-policy': 'keep' }), secret('pruned')],
  { prunes: true, upgradeTo: ['kept', 'pruned'].map((name) => workload(name, using(name))) },
  ['never-ready pruned'],
)

nearby(
  'finds a rollout outage in a workload that was exported from a cluster [filter: exported-service]',
  [workload('web', { replicas: 2, strategy: { type: 'Recreate' }, metadata: { uid: 'a' } })],
  { steps: ['restart'] },
  ['rollout-outage web'],
)

const jobs = (image) => [job('expires', { container: { image }, ttlSecondsAfterFinished: 60 }), job('stays', { container: { image } })]
nearby('finds a changed Job that has no TTL [filter: expired-job]', jobs('app:1'), { upgradeTo: jobs('app:2') }, ['upgrade-refused stays'])

const nightly = { schedule: '0 0 1 1 *', jobTemplate: { spec: job('nightly', using('db')).spec } }
nearby(
  'finds a yearly CronJob whose pod cannot start [filter: single-cron-run]',
  [web, secret('db', 'other'), object('batch/v1', 'CronJob', 'nightly', { spec: nightly })],
  {},
  ['never-ready nightly'],
)
