/**
 * A verdict does not depend on names, on the order of objects, or on unrelated objects. Each seed combines some small applications, with
 * and without bugs, under generated names. TROUPE_INVARIANCE_SEEDS sets the number of seeds.
 */
import t from 'tap'
import { createRandom } from '../../../src/base/random.js'
import { check, configuration, definition, webhook } from './charts.js'
import { affinity, autoscaler, budget, object, requests, service, workload } from './objects.js'
import { rehearse } from './rehearse.js'
import { claim, hook, job, secret, using } from './release-objects.js'
import { needs } from './samples.js'

const seeds = Number(process.env['TROUPE_INVARIANCE_SEEDS'] ?? 4)
t.setTimeout(120_000 * seeds)

const slow = { readinessProbe: { tcpSocket: { port: 1 }, initialDelaySeconds: 60 } }
const webhooks = (type, name, group, resource, more = {}) =>
  object('admissionregistration.k8s.io/v1', `${type}WebhookConfiguration`, name, {
    webhooks: [
      {
        name: `${name}.example.com`,
        clientConfig: { url: 'https://example.com' },
        rules: [{ operations: ['CREATE'], apiGroups: [group], apiVersions: ['v1'], resources: [resource] }],
        sideEffects: 'None',
        admissionReviewVersions: ['v1'],
        ...more,
      },
    ],
  })
const sized = (group) =>
  object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', `widgets.${group}`, {
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind: 'Widget', plural: 'widgets' },
      versions: [
        {
          name: 'v1',
          served: true,
          storage: true,
          schema: { openAPIV3Schema: { type: 'object', properties: { size: { type: 'integer' } } } },
        },
      ],
    },
  })
const mounting = (name) => ({
  pod: { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: name } }] },
  container: { volumeMounts: [{ name: 'v', mountPath: '/v' }] },
})
const disk = (name) => [
  object('storage.k8s.io/v1', 'StorageClass', name, { provisioner: 'ebs.csi.aws.com' }),
  claim(name, '1Gi', { storageClassName: name, accessModes: ['ReadWriteOnce'] }),
]

/**
 * Each entry has the rule of the expected finding, or undefined for a correct application, and a function that builds the objects from two
 * names and a namespace. The finding must be about the object with the first name.
 */
const applications = [
  [undefined, (a, b) => [workload(a, { replicas: 2, ...using(b) }), service(a), budget(a), secret(b)]],
  [undefined, (a, b) => [workload(a, using(b))]],
  [undefined, (a, b) => [workload(a, using(b)), object('cert-manager.io/v1', 'Certificate', a, { spec: { secretName: b } })]],
  ['never-ready', (a, b) => [workload(a, using(b)), secret(b, 'other')]],
  ['never-ready', (a, b) => [workload(a, using(b)), secret(`${a}-${b}`)]],
  ['never-ready', (a, b) => [workload(a, using(`${b}-secert`)), secret(`${b}-secret`)]],
  ['never-ready', (a, b) => [hook(job(a, using(b)), 'pre-install'), secret(b)]],
  ['drain-blocked', (a, b) => [workload(b), budget(a, { minAvailable: 1 }, b)]],
  ['drain-outage', (a) => [workload(a, { replicas: 2, container: slow }), service(a)]],
  ['rollout-outage', (a) => [workload(a, { replicas: 2, strategy: { type: 'Recreate' } }), service(a), budget(a)]],
  ['rollout-stuck', (a) => [workload(a, { replicas: 3, pod: affinity('podAntiAffinity', a) })]],
  ['rollout-stuck', (a, b) => [workload(a, mounting(b)), ...disk(b)]],
  ['replicas-conflict', (a, b) => [workload(a, { replicas: 2, container: requests('1') }), autoscaler(b, 2, 4, a)]],
  ['refused', (a) => [object('network.k8s.io/v1', 'Ingress', a)]],
  ['refused', (a, b) => [sized(`${b}.example.com`), object(`${b}.example.com/v1`, 'Widget', a, { size: 'large' })]],
  [
    'webhook-lockout',
    (a, b, namespace) => [
      ...[workload(b), service(b)],
      webhooks('Validating', a, '', 'pods', {
        clientConfig: { service: { name: b, namespace, port: 80 } },
        objectSelector: { matchLabels: { app: b } },
      }),
    ],
  ],
] as const

/** Correct objects that are unrelated to the applications. `part` is a substring of a name in an application, and must not link them. */
const bystanders = [
  (name) => [workload(name), service(name)],
  (name) => [workload(name, { kind: 'DaemonSet' })],
  (name) => [job(name)],
  (name) => [secret(name), object('v1', 'ConfigMap', name)],
  (name) => [webhooks('Mutating', name, 'example.org', 'things')],
  (name) => [object('rbac.authorization.k8s.io/v1', 'Role', name, { rules: [{ apiGroups: [''], resources: ['secrets'], verbs: ['*'] }] })],
  (_, part) => [object('example.org/v1', 'Database', part)],
]

function generator(seed) {
  const random = createRandom(seed)
  const shuffled = (items) =>
    items
      .map((item) => [random.float(), item])
      .sort(([a], [b]) => a - b)
      .map(([, item]) => item)
  const word = () => Array.from({ length: 5 + random.below(6) }, () => String.fromCharCode(97 + random.below(26))).join('')
  const name = () => [word(), word(), `${random.below(100)}`].slice(0, 1 + random.below(3)).join('-')
  return { random, shuffled, word, name }
}

function generate(seed) {
  const { random, shuffled, name } = generator(seed)
  const within = (namespace, objects) => objects.map((one) => ({ ...one, metadata: { ...one.metadata, namespace } }))
  const shared = name()
  // Seeds 0 and 1 together choose each application exactly once, as do seeds 2 and 3, and so on.
  const chosen = applications.filter((_, i) => (i + (seed >> 1) * (i >> 1) + seed) % 2 === 0)
  const made = chosen.map(([rule, objectsOf]) => {
    const [a, b, namespace] = [name(), name(), random.chance(0.5) ? shared : name()]
    return { finding: rule && `${rule} ${a}`, part: b.slice(1, 4), objects: within(namespace, objectsOf(a, b, namespace)) }
  })
  const others = bystanders.flatMap((objectsOf) =>
    made.filter((_, i) => i === 2 || random.chance(0.05)).flatMap(({ part }) => within(name(), objectsOf(name(), part))),
  )
  return {
    objects: shuffled([...made.flatMap(({ objects }) => objects), ...others]),
    expected: made.flatMap(({ finding }) => finding ?? []).sort(),
  }
}

for (let seed = 0; seed < seeds; seed++)
  t.test(`generated names and orders give the expected findings, seed ${seed}`, async (t) => {
    const { objects, expected } = generate(seed)
    t.same((await rehearse(objects, { steps: ['reapply', 'restart', 'drain', 'validate'], skipsAbsentSteps: true })).found, expected)
  })

const fullName = '{{ ternary .Release.Name (printf `%s-shop` .Release.Name) (contains `shop` .Release.Name) }}'

for (let seed = 0; seed < seeds; seed++)
  t.test(`a chart with generated names gives the expected findings, seed ${seed}`, needs('helm'), async (t) => {
    const { random, shuffled, word, name } = generator(seed)
    const release = ['shop', word(), `${word()}-shop`, 'web'][seed % 4]
    const [forgetful, external, early, cleanup] = [name(), name(), name(), name()]
    const others = bystanders.slice(0, 5).flatMap((objectsOf) => (random.chance(0.5) ? objectsOf(name(), '') : []))
    const chart = [
      ...[workload('web', { kind: random.chance(0.5) ? 'DaemonSet' : 'Deployment' }), service('web'), { inCrds: definition() }],
      configuration(...shuffled(['widgets', `${word()}s`, `${word()}s`]).map((resource) => webhook(resource))),
      object('example.com/v1', 'Widget', early),
      ...[workload(forgetful, using(`${fullName}-db`)), workload(external, using(`shop-web-${word()}`))],
      hook(job(cleanup, using(`${fullName}-token`)), 'pre-delete'),
    ]
    const { found } = await check(t, shuffled([...chart, ...others]), undefined, { release, steps: ['uninstall'] })
    t.same(found, [`never-ready ${forgetful}`, `never-ready ${cleanup}`, `refused ${early}`].sort())
  })
