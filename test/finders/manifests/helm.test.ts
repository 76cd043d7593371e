/**
 * Checks charts that the `helm` on the PATH installs. The suite runs this file with Helm 4, and helm3.test.ts repeats it with Helm 3.
 * `found` lists each finding as "RULE OBJECT-NAME".
 */
import { once } from 'node:events'
import { createServer } from 'node:net'
import t from 'tap'
import { useEnvironment } from '../../support/environment.js'
import { chartOf, check, configuration, definition, isHelm3, webhook } from './charts.js'
import { object, service, workload } from './objects.js'
import { readInput } from './read-input.js'
import { rehearse } from './rehearse.js'
import { annotated, claim, hook, job, mayCreate, secret, using } from './release-objects.js'
import { needs } from './samples.js'

const options = { ...needs('helm'), timeout: 300_000 }
t.setTimeout(1_200_000)

const widget = object('example.com/v1', 'Widget', 'one')
const web = workload('web')

t.test("a pod is never ready if Helm's order of hooks creates what it needs too late or deletes it too early", options, async (t) => {
  const { found, about } = await check(t, [
    hook(job('early', using('db')), 'pre-install'),
    hook(job('late', using('db')), 'post-install'),
    secret('db'),
    hook(job('account', { pod: { serviceAccountName: 'shop' } }), 'pre-install'),
    object('v1', 'ServiceAccount', 'shop'),
    hook(secret('token'), 'pre-install', { weight: 1, policy: 'hook-succeeded' }),
    hook(job('light', using('token')), 'pre-install'),
    hook(job('heavy', using('token')), 'pre-install', { weight: 2 }),
    workload('after-deletion', using('token')),
    hook(secret('seed'), 'post-install'),
    workload('before-creation', using('seed')),
    ...['Always', 'Never'].map((restartPolicy) =>
      hook(object('v1', 'Pod', restartPolicy.toLowerCase(), { spec: { ...web.spec.template.spec, restartPolicy } }), 'pre-install'),
    ),
  ])
  t.same(
    found,
    ['account', 'after-deletion', 'always', 'before-creation', 'early', 'light'].map((name) => `never-ready ${name}`),
  )
  t.match(about('early'), {
    message: 'needs Secret default/db, which is created only later',
    field: 'spec.template.spec.containers[0].env[0].valueFrom.secretKeyRef',
    location: { file: /v1\/templates\/0.yaml$/, renderedBy: 'helm' },
  })
})

t.test('an upgrade that Helm completes passes', options, async (t) => {
  const keptPassword = `{{ $old := lookup "v1" "Secret" .Release.Namespace "password" }}
{{ if and .Release.IsUpgrade (not $old) }}{{ fail "no password" }}{{ end }}
apiVersion: v1
kind: Secret
metadata: {name: password}
immutable: true
data: {key: {{ if $old }}{{ $old.data.key }}{{ else }}{{ randAlpha 9 | b64enc }}{{ end }} }`
  const release = (n) => [
    keptPassword,
    job('migrate-{{ .Release.Revision }}', { container: { image: `app:${n}` } }),
    hook(job('both', { container: { image: `app:${n}` } }), 'pre-install,post-install,pre-upgrade,post-upgrade'),
    hook(object('v1', 'ConfigMap', 'fixed', { immutable: true, data: { n: `${n}` } }), 'pre-install,pre-upgrade'),
    claim('data', `${n}Gi`),
    workload('web', { container: { ...using('password').container, image: `app:${n}` } }),
    workload('outside', using('shop-credentials')),
    service('web', {
      clusterIP: '10.43.0.10',
      ipFamilyPolicy: 'RequireDualStack',
      type: 'NodePort',
      ports: [{ port: 80, nodePort: 30001 }],
    }),
    object('v1', 'ConfigMap', 'dashboard', {}, { namespace: 'monitoring' }),
    object('example.org/v1', n === 1 ? 'Monitor' : 'NewMonitor', 'web'),
    { inCrds: definition() },
    widget,
    '{{ if .Capabilities.APIVersions.Has "batch/v1beta1" }}\napiVersion: batch/v1beta1\nkind: CronJob\nmetadata: {name: old}\n{{ end }}',
  ]
  const { found, workloads, assumed } = await check(t, release(1), release(2), { namespace: 'shop', release: 'shop' })
  t.same(found, [])
  t.same(
    workloads.filter((name) => name.includes('migrate')),
    ['Job shop/migrate-2'],
  )
  t.match(assumed.join('\n'), /have a CRD in the cluster, and are valid: Monitor, NewMonitor\./)
})

t.test('an upgrade is a finding if it removes or delays an object that pods need', options, async (t) => {
  const release = (n) => [
    workload('rolled', { container: { ...using('db').container, image: `app:${n}` } }),
    workload('unchanged', using('db')),
    workload('issued', using('tls')),
    workload('inside', { metadata: { namespace: 'extra' } }),
    secret('settings', n === 1 ? 'other' : 'key'),
    hook(job('migrate', using('settings')), 'pre-upgrade'),
    hook(claim('data'), 'pre-install,pre-upgrade'),
    workload('disk', { pod: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] } }),
  ]
  const { found, about } = await check(
    t,
    [...release(1), secret('db'), secret('tls'), object('v1', 'Namespace', 'extra')],
    [...release(2), object('cert-manager.io/v1', 'Certificate', 'web', { spec: { secretName: 'tls' } })],
  )
  t.same(found, ['helm-failed data', 'helm-failed extra', 'never-ready migrate', 'no-recovery unchanged', 'rollout-stuck rolled'])
  t.match(about('unchanged'), { message: 'which the upgrade deletes', location: { file: /v2\/templates\/1.yaml$/ } })
})

t.test('a refused upgrade names the change', options, async (t) => {
  const release = (n) => [
    workload('db', { kind: 'StatefulSet', replicas: n, volumeClaimTemplates: [claim('data', `${n}Gi`)] }),
    object('storage.k8s.io/v1', 'StorageClass', 'fast', { provisioner: `example.com/v${n}` }),
  ]
  const { found, about } = await check(t, release(1), release(2))
  t.same(found, ['upgrade-refused db', 'upgrade-refused fast'])
  const field = 'spec.volumeClaimTemplates[0].spec.resources.requests.storage'
  t.match(about('db'), { field, message: `after a change of ${field}: `, location: { file: /v2\/templates\/0.yaml$/ } })
})

const nodePort = (name) => service(name, { type: 'NodePort', ports: [{ port: 80, nodePort: 30001 }] })
const keptHook = (n) => hook(job('once', { container: { image: `app:${n}` } }), 'pre-install,pre-upgrade', { policy: 'hook-failed' })
const repeated = workload('web', { container: { env: [{ name: 'A' }, { name: 'A' }] } })
const admission = (...resources) => [
  web,
  service('web'),
  { inCrds: definition() },
  configuration(...resources.map((one) => webhook(one))),
  widget,
]
const converting = { strategy: 'Webhook', webhook: { clientConfig: webhook('').clientConfig, conversionReviewVersions: ['v1'] } }
const lazy = object('storage.k8s.io/v1', 'StorageClass', 'lazy', {
  provisioner: 'example.com/disk',
  volumeBindingMode: 'WaitForFirstConsumer',
})
const generated = (event) => [
  workload(event, using(`{{ .Release.Name }}-${event}`)),
  hook(job(`make-${event}`, { container: { args: [`--secret={{ .Release.Name }}-${event}`] } }), event),
]
const mounting = (name, volumeMounts) =>
  workload(name, { pod: { volumes: [{ name: 'v', secret: { secretName: '{{ .Release.Name }}-db' } }] }, container: { volumeMounts } })
/**
 * Each case has: the chart's objects, the objects of the upgraded chart or undefined, the findings expected with Helm 4, and the findings
 * expected with Helm 3 if they differ.
 */
const cases = {
  'a Secret that a hook creates': [
    [...mayCreate('secrets'), ...generated('pre-install'), ...generated('post-install')],
    undefined,
    ['never-ready post-install'],
  ],
  'a Secret that becomes a later hook': [
    [web, secret('db')],
    [workload('web', using('db')), hook(secret('db'), 'post-upgrade')],
    ['rollout-stuck web'],
  ],
  'a Secret in a volume that no container mounts': [
    [mounting('unused', []), mounting('used', [{ name: 'v', mountPath: '/v' }])],
    undefined,
    ['never-ready used'],
  ],
  'a webhook that is not ready for an object': [admission('gadgets', 'widgets'), undefined, ['refused one']],
  'a webhook whose configuration precedes its Service': [
    [web, service('web'), secret('db'), hook(configuration(webhook('secrets', { group: '' })), 'pre-install')],
    undefined,
    ['refused db'],
  ],
  'a conversion webhook that is not ready': [
    [web, service('web'), { inCrds: definition({}, { conversion: converting }) }, widget, object('example.com/v2', 'Widget', 'stored')],
    undefined,
    ['refused one'],
  ],
  'a webhook for other objects': [admission('gadgets'), undefined, []],
  'a webhook in a DaemonSet, for a kind whose CRD is made elsewhere': [
    [
      workload('web', { kind: 'DaemonSet' }),
      service('web'),
      configuration(webhook('warranties')),
      object('example.com/v1', 'Warranty', 'one'),
    ],
    undefined,
    ['refused one'],
  ],
  'a webhook that an upgrade adds for a changed object': [
    [secret('db'), { inCrds: definition() }, widget, workload('other')],
    [web, service('web'), configuration(webhook('widgets', { operations: ['UPDATE'] })), annotated(widget, { new: 'value' })],
    ['refused one'],
  ],
  'a misspelled API group': [
    [web, object('network.k8s.io/v1', 'Ingress', 'web'), object('serving.knative.dev/v1', 'Service', 'kn')],
    undefined,
    ['refused web'],
  ],
  'a claim that waits for a pod': [
    [web, lazy, claim('unused', '1Gi', { storageClassName: 'lazy' }), claim('bound')],
    undefined,
    ['never-ready unused'],
  ],
  'a CRD and its resource in templates': [[web, definition(), widget], undefined, ['refused one']],
  'a CRD that the upgrade adds to crds': [[web], [web, { inCrds: definition() }, widget], ['refused one']],
  'a shared node port': [[web, nodePort('a'), nodePort('b')], undefined, ['refused b']],
  'a hook that becomes an ordinary object': [[web, hook(secret('db'), 'pre-install')], [web, secret('db')], ['helm-failed db']],
  'an installation that only the upgrade would repair': [[workload('web', using('db'))], [web, secret('db')], ['never-ready web']],
  'a name of the release that the chart lacks': [[workload('web', using('{{ .Release.Name }}-db'))], undefined, ['never-ready web']],
  'a hook that is never deleted': [[keptHook(1)], [keptHook(2)], ['upgrade-refused once'], ['refused once']],
  'a repeated variable': [[repeated], undefined, ['refused web'], []],
  'a change to Recreate': [[web], [workload('web', { strategy: { type: 'Recreate' } })], ['upgrade-refused web'], []],
  'an object that is defined twice': [[web, secret('db'), secret('db')], undefined, [], ['refused db']],
}
for (const [name, [first, second, inHelm4, inHelm3 = inHelm4]] of Object.entries(cases))
  t.test(name, options, async (t) => t.same((await check(t, first, second)).found, isHelm3() ? inHelm3 : inHelm4))

t.test('the result is inconclusive if an accepted failure of the installation prevents the upgrade', options, async (t) => {
  const accepted = [{ id: 'refused/default/secret/Bad', reason: 'Known' }]
  t.match(await check(t, [web, secret('Bad')], [web], { accepted }), { outcome: 'inconclusive', accepted: [{ status: 'found' }] })
})

t.test("a chart's templates see the check's options, and can look up the manifests outside the chart", options, async (t) => {
  const about = `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: about}
data: {text: "{{ .Release.Name }} {{ .Release.IsUpgrade }} {{ .Capabilities.KubeVersion.Minor }} {{ .Values.n }} {{ (lookup "v1" "Secret" "shop" "db").kind }}"}`
  const beside = [
    object('v1', 'Secret', 'db', { data: { key: 'ENC[AES256_GCM,data:AAAA]' }, sops: { version: '3.9.0' } }),
    web,
    secret('Bad'),
    widget,
  ]
  const { recording, found } = await check(t, [about], [about], {
    beside,
    set: ['n=3'],
    release: 'one',
    namespace: 'shop',
    kubernetesVersion: '1.34',
  })
  t.same(
    [recording.install, recording.upgrade].map(({ requests }) => requests.at(-1).object['data']),
    [{ text: 'one false 34 3 Secret' }, { text: 'one true 34 3 Secret' }],
  )
  t.same(found, ['refused Bad'])
})

t.test('the same missing Secrets are found under every release name', options, async (t) => {
  const fullName = '{{ ternary .Release.Name (printf `%s-shop` .Release.Name) (contains `shop` .Release.Name) | trunc 30 }}'
  const chart = [workload('shop', using(fullName)), workload('suffix', using(`${fullName}-db`)), workload('fixed', using('shop-external'))]
  const beside = [workload('neighbour', using('shop-login'))]
  for (const release of ['shop', 'another', 'a-release-with-a-rather-long-name-that-is-cut'])
    t.same((await check(t, chart, undefined, { release, beside })).found, ['never-ready shop', 'never-ready suffix'], release)
})

t.test('a chart that cannot be installed or read is an error, and a failed upgrade is a finding', options, async (t) => {
  await t.rejects(check(t, ['{{ fail "no license" }}']), { code: 'InvalidManifest', message: /v1".*no license/ })
  await t.rejects(check(t, [web], [web], { upgradeValues: ['absent.yaml'] }), { code: 'InvalidManifest', message: /v2".*absent.yaml/ })
  t.match((await check(t, [web], [web, '{{ fail "no license" }}'])).findings, [
    { rule: 'helm-failed', message: /no license/, location: { file: /v2\/templates\/1.yaml$/ } },
  ])
  await t.rejects(check(t, []), { code: 'InvalidManifest', message: /renders no Kubernetes object/ })
})

t.test("neither the user's cluster nor a webhook is called", options, async (t) => {
  let connections = 0
  const server = createServer((socket) => {
    connections++
    socket.destroy()
  }).listen(0, '127.0.0.1')
  t.teardown(() => void server.close())
  await once(server, 'listening')
  const url = `https://127.0.0.1:${server.address()['port']}`
  useEnvironment(t, { ...process.env, HELM_KUBEAPISERVER: url, HELM_KUBECONTEXT: 'production', HELM_DRIVER: 'sql' })
  const conversion = { strategy: 'Webhook', webhook: { clientConfig: { url }, conversionReviewVersions: ['v1'] } }
  const rules = [{ operations: ['*'], apiGroups: ['*'], apiVersions: ['*'], resources: ['*'] }]
  const webhooks = [{ name: 'all.example.com', clientConfig: { url }, rules, sideEffects: 'None', admissionReviewVersions: ['v1'] }]
  const api = { group: 'api.example.com', version: 'v1', groupPriorityMinimum: 1, versionPriority: 1, insecureSkipTLSVerify: true }
  const chart = [
    web,
    { inCrds: definition({}, { conversion }) },
    widget,
    object('admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration', 'all', { webhooks }),
    object('apiregistration.k8s.io/v1', 'APIService', 'v1.api.example.com', {
      spec: { ...api, service: { name: 'web', namespace: 'default' } },
    }),
  ]
  t.same((await check(t, chart, chart)).found, [])
  t.equal(connections, 0)
})

t.test('checking a chart twice with one seed gives the same timelines', options, async (t) => {
  const chart = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => workload(name))
  t.same((await check(t, chart)).timelines, (await check(t, chart)).timelines)
})

t.test('a seed gives the same pods twice, even if the chart generates random values', options, async (t) => {
  const chart = [
    workload('random', { annotations: { roll: '{{ randAlpha 8 }}', kept: 'as written' } }),
    workload('stable', { annotations: { roll: '{{ len (lookup `v1` `Namespace` `` `default`) }}' } }),
  ]
  const dir = t.testdir(chartOf(chart))
  const run = async () => {
    const { recording } = await readInput([], { chart: dir, upgradeTo: dir, steps: ['upgrade'] })
    t.match(JSON.stringify(recording.install.requests), '"kept":"as written"')
    return (await rehearse([], { recording, upgradeTo: [], steps: ['upgrade'] })).timelines[0].pods
  }
  const pods = await run()
  t.same(await run(), pods)
  t.same(pods.map(({ workload }) => workload.split('/')[1]).sort(), ['random', 'random', 'stable'], 'only a new value causes a rollout')
})
