/**
 * For manifests without a chart: the order in which the check applies them, which missing objects it refuses to assume, and how it
 * validates fields that it rewrites for the simulator. `found` lists each finding as "RULE OBJECT-NAME".
 */
import t from 'tap'
import { object, service, workload } from './objects.js'
import { rehearse } from './rehearse.js'
import { annotated, claim, hook, job, secret, using } from './release-objects.js'

t.setTimeout(300_000)
const steps = ['validate']
const neverReady = (...names) => names.map((name) => `never-ready ${name}`)
const rendered = (objects) => objects.map((one) => `---\n# Source: shop/templates/all.yaml\n${JSON.stringify(one)}\n`).join('')

t.test("manifests with Helm's hook annotations are applied in the order of those hooks", async (t) => {
  const { found, assumed } = await rehearse(
    [
      secret('db'),
      hook(job('early', using('db')), 'pre-install'),
      hook(job('late', using('db')), 'post-install'),
      hook(job('test', using('db')), 'test'),
      hook(secret('token'), 'pre-install', { weight: 1, policy: 'hook-succeeded' }),
      hook(job('light', using('token')), 'pre-install'),
      hook(job('token', using('token')), 'pre-install', { weight: 1 }),
      workload('deleted', using('token')),
      hook(secret('other-event'), 'pre-upgrade'),
      workload('idle', using('other-event')),
      hook(secret('twin'), 'pre-install', { policy: 'hook-succeeded' }),
      secret('twin'),
      workload('twin', using('twin')),
    ],
    { steps },
  )
  t.same(found, neverReady('deleted', 'early', 'idle', 'light'))
  t.match(assumed.join(), 'they follow their hook annotations')
})

t.test("manifests are applied in the order of Argo CD's sync waves and phases", async (t) => {
  const argo = (one, key, value) => annotated(one, { [`argocd.argoproj.io/${key}`]: `${value}` })
  const { found, assumed } = await rehearse(
    [
      argo(secret('db'), 'sync-wave', 2),
      ...[-1, 2, 10].map((wave) => argo(workload(`wave${wave}`, using('db')), 'sync-wave', wave)),
      ...['PreSync', 'PostSync', 'SyncFail'].map((phase) => argo(job(phase.toLowerCase(), using('db')), 'hook', phase)),
      hook(job('of-helm', using('db')), 'pre-upgrade'),
      argo(object('v1', 'Pod', 'pod', { spec: job('pod').spec.template.spec }), 'hook', 'PreSync'),
    ],
    { steps },
  )
  t.same(found, neverReady('of-helm', 'presync', 'wave-1'))
  t.match(assumed.join(), 'Argo CD syncs the manifests as one application')
})

t.test('only an upgrade that Helm rendered deletes objects', async (t) => {
  const fixed = (n) => hook(object('v1', 'ConfigMap', 'fixed', { immutable: true, data: { n } }), 'pre-install,pre-upgrade')
  const web = workload('web', using('db'))
  const [first, second] = [
    [web, fixed('1'), secret('db')],
    [web, fixed('2')],
  ]
  t.same((await rehearse(rendered(first), { upgradeTo: rendered(second), steps })).found, ['no-recovery web'])
  t.same((await rehearse(first, { upgradeTo: second, steps })).found, [])
})

t.test('a missing Secret is a finding if its name looks like a typo of an unused Secret', async (t) => {
  const mistakes = { credentails: 'credentials', 'mail-secrets': 'mail-secret', apikey: 'api-key', cache: 'shop-cache' }
  const others = { 'shard-2': 'shard-1', 'db-ro': 'db-rw', 'used-tls': 'used', 'issued-certs': 'issued-cert', unrelated: 'queue' }
  const pairs = Object.entries({ ...mistakes, ...others }).flatMap(([named, present]) => [workload(named, using(named)), secret(present)])
  const certificate = object('cert-manager.io/v1', 'Certificate', 'web', { spec: { secretName: 'issued-certs' } })
  const { found, findings } = await rehearse([...pairs, workload('user', using('used')), certificate], { steps })
  t.same(found, neverReady(...Object.keys(mistakes).sort()))
  t.match(findings.find(({ object }) => object.name === 'cache').message, 'although it has Secret default/shop-cache')
})

t.test('fields that the check rewrites for the simulator are validated as the user wrote them', async (t) => {
  const port = (name, nodePort) => service(name, { type: 'NodePort', ports: [{ port: 80, nodePort }] })
  const release = (n) => [
    workload('web', { pod: { schedulerName: 'other' } }),
    ...[port('first', 30001), port('second', 30001), port('low', 80), port('moved', 30010 + n)],
    service('fixed', { clusterIP: '172.20.0.10', ipFamilyPolicy: 'RequireDualStack' }),
    service('readdressed', { clusterIP: `172.20.1.${n}` }),
    service('malformed', { clusterIP: 'none' }),
    object('storage.k8s.io/v1', 'StorageClass', 'fast', { provisioner: `example.com/v${n}` }),
    claim('grown', `${n}Gi`, { volumeName: 'disk' }),
    claim('rebound', '1Gi', { volumeName: `disk-${n}` }),
    workload('gated', { pod: { readinessGates: [{ conditionType: 'not a name' }] } }),
  ]
  const { found, findings } = await rehearse(release(1), { upgradeTo: release(2), steps })
  t.same(found, [
    ...['gated', 'low', 'malformed', 'second'].map((name) => `refused ${name}`),
    ...['fast', 'readdressed', 'rebound'].map((name) => `upgrade-refused ${name}`),
  ])
  t.match(findings.find(({ object }) => object.name === 'readdressed').message, 'after a change of spec.clusterIP: ')
})
