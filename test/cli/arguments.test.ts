/** Tests upstream's component flags: parsing, error messages, and their effect on a running cluster. */

import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { nearest } from '../../src/base/nearest.js'
import { applyClusterFlags } from '../../src/cli/program/cluster-flags.js'
import { pluginsElsewhere, pluginsHere } from '../../src/cluster/config/admission-plugins.js'
import { readConfigFile } from '../../src/cluster/config/config-file.js'
import { readTokenFile } from '../../src/cluster/config/credential-files.js'
import { readArgumentFile } from '../../src/cluster/config/drivers/argument-files.js'
import { flagsPage } from '../../src/cluster/config/reference.js'
import { optional, servedApis } from '../../src/cluster/config/runtime-config.js'
import { componentSettings, schedulerPlugins } from '../../src/cluster/config/settings.js'
import { createPki } from '../../src/cluster/threads/pki/drivers/pki.js'
import { parseInterval } from '../../src/kubernetes/api/meta/duration.js'
import { pluginNames } from '../../src/kubernetes/apiserver/admission/chain.js'
import { controllerNames } from '../../src/kubernetes/controllers/catalog.js'
import { type ComponentArguments, flagCatalog } from '../../src/kubernetes/flags/catalog.js'
import { splitArguments } from '../../src/kubernetes/flags/parse.js'
import { pluginCatalog } from '../../src/kubernetes/scheduler/plugins/catalog.js'
import { createCluster } from '../../src/library/index.js'
import { apiOf, startCluster, until } from '../support/cluster.js'
import { expectCrash } from '../support/crashes.js'
import { troupe } from '../support/troupe.js'

t.setTimeout(120_000)

const directory = mkdtempSync(join(tmpdir(), 'troupe-arguments-'))
t.teardown(() => rmSync(directory, { recursive: true, force: true }))
const file = (name: string, text: string): string => {
  const path = join(directory, name)
  writeFileSync(path, text)
  return path
}
const settings = (given: ComponentArguments, simulated = true) =>
  componentSettings(given, { read: readArgumentFile, simulated, controllers: controllerNames })

t.test('the flag tables match the code', async (t) => {
  t.same(schedulerPlugins, Object.keys(pluginCatalog), "the scheduler's plugins")
  const internal = ['CertificateRequester', 'PodCertificateSigner']
  const asked = ['MutatingAdmissionPolicy', 'MutatingAdmissionWebhook', 'ValidatingAdmissionPolicy', 'ValidatingAdmissionWebhook']
  t.same(
    [...pluginNames, ...asked].filter((name) => !pluginsHere.includes(name) && !internal.includes(name)),
    [],
    'every admission plugin can be named in a flag',
  )
  t.same(
    pluginsHere.filter((name) => pluginsElsewhere.includes(name)),
    [],
    'no plugin is listed as both supported and unsupported',
  )
  for (const { name, acts, agrees, refused } of Object.values(flagCatalog)) {
    const names = [...Object.keys(acts), ...Object.keys(agrees), ...Object.keys(refused)]
    t.equal(new Set(names).size, names.length, `no flag of ${name} is in two tables`)
    t.ok(
      names.every((one) => /^[a-z][a-z0-9-]*$/.test(one)),
      `the flag names of ${name} have upstream's format`,
    )
  }
})

t.test('docs/reference/flags.md matches the flag tables', async (t) => {
  const page = new URL('../../../docs/reference/flags.md', import.meta.url)
  if (process.env.UPDATE) writeFileSync(page, flagsPage())
  t.equal(readFileSync(page, 'utf8'), flagsPage(), 'run with UPDATE=1 to regenerate it')
})

t.test('flag values are parsed into settings', async (t) => {
  t.same(splitArguments(flagCatalog.kubeApiServer, ['--anonymous-auth=false', 'oidc-required-claim=a=1', 'oidc-required-claim=b=2', 'v']), {
    'anonymous-auth': 'false',
    'oidc-required-claim': 'a=1,b=2',
    v: 'true',
  })
  const durations: [string, number | undefined][] = [
    ['1h2m3.5s', 3_723_500],
    ['100ms', 100],
    ['0', 0],
    ['1', undefined],
    ['1d', undefined],
    ['', undefined],
    ['-1s', undefined],
  ]
  for (const [text, ms] of durations) t.equal(parseInterval(text), ms, JSON.stringify(text))
  t.equal(nearest('anonymus-auth', ['anonymous-auth', 'audit-log-path']), 'anonymous-auth')
  t.equal(nearest('nonsense', ['anonymous-auth']), undefined)
  const { apiServer, port, kubelet, workers, controllerSettings, signing } = settings({
    kubeApiServer: {
      'anonymous-auth': false,
      'secure-port': 7443,
      'max-requests-inflight': 10,
      'request-timeout': '30s',
      'etcd-compaction-interval': '1m',
      'event-ttl': '10m',
      'service-node-port-range': '30100+9',
      'runtime-config': 'api/all=false,batch/v1=true',
      'disable-admission-plugins': ['ServiceAccount', 'AlwaysAdmit'],
      'feature-gates': { WatchList: true },
    },
    kubeControllerManager: {
      'concurrent-deployment-syncs': 2,
      'node-monitor-grace-period': '4s',
      'horizontal-pod-autoscaler-sync-period': '5s',
      'horizontal-pod-autoscaler-tolerance': 0.25,
      'node-eviction-rate': 2,
      'cluster-signing-duration': '24h',
    },
    kubelet: {
      'max-pods': 7,
      'pod-max-pids': -1,
      'node-labels': 'zone=a,node.kubernetes.io/x=1',
      'register-with-taints': 'k=v:NoSchedule,only:NoExecute',
    },
  })
  t.match(apiServer, {
    anonymous: false,
    requestTimeoutMs: 30_000,
    eventTtlMs: 600_000,
    compactionMs: 60_000,
    flowControl: { fairness: true, readsMax: 10, writesMax: 200 },
    nodePorts: { first: 30_100, last: 30_109 },
    admissionPluginsOff: ['ServiceAccount'],
  })
  t.same(apiServer.apisOff, optional.filter((one) => one !== 'batch/v1').sort())
  t.equal(apiServer.apisOn, undefined)
  t.equal(port, 7443)
  t.same(kubelet, {
    maxPods: 7,
    podPidsLimit: -1,
    labels: { zone: 'a', 'node.kubernetes.io/x': '1' },
    taints: [
      { key: 'k', value: 'v', effect: 'NoSchedule' },
      { key: 'only', effect: 'NoExecute' },
    ],
  })
  t.same(workers, { 'deployment-controller': 2 })
  t.same(controllerSettings, { nodeGraceMs: 4_000, autoscaling: { periodMs: 5_000, tolerance: 0.25 }, eviction: { rate: 2 } })
  t.same(signing, { durationMs: 86_400_000 })
})

t.test('invalid flags are rejected with a helpful message', async (t) => {
  const refused: [ComponentArguments, RegExp][] = [
    [
      { kubeApiServer: { 'anonymus-auth': 'false' } as never },
      /kube-apiserver has no flag --anonymus-auth; did you mean --anonymous-auth\?/,
    ],
    [{ kubeApiServer: { 'max-pods': '3' } as never }, /has no flag --max-pods; it is a flag of kubelet/],
    [{ kubeApiServer: { 'etcd-servers': 'x' } as never }, /kube-apiserver's --etcd-servers is not supported: the store is built in/],
    [{ kubeApiServer: { 'anonymous-auth': 'maybe' } as never }, /--anonymous-auth is "maybe", it must be true or false/],
    [
      { kubeApiServer: { 'storage-backend': 'etcd2' } as never },
      /--storage-backend is "etcd2", but Troupe supports only etcd3: the store implements/,
    ],
    [{ kubeApiServer: { 'max-requests-inflight': -1 } }, /must be a whole number from 0/],
    [{ kubeApiServer: { 'request-timeout': '30' } }, /it must be a duration such as/],
    [
      { kubeApiServer: { 'feature-gates': 'CBORServingAndStorage=true' } },
      /sets CBORServingAndStorage to true, which Troupe does not implement/,
    ],
    [{ kubeApiServer: { 'feature-gates': 'WatchLst=true' } }, /unrecognized feature gate: WatchLst; did you mean WatchList\?/],
    [
      { kubeApiServer: { 'feature-gates': 'DRADeviceTaintRules=true' } },
      /sets DRADeviceTaintRules to true, which requires --runtime-config to enable resource.k8s.io\/v1beta2/,
    ],
    [
      { kubeApiServer: { 'runtime-config': 'api/all=true' }, kubeScheduler: { 'feature-gates': 'DRADeviceTaintRules=true' } },
      /sets DRADeviceTaintRules to true, so kube-apiserver's --feature-gates must set it too/,
    ],
    [
      { kubeApiServer: { 'runtime-config': 'api/all=true', 'feature-gates': 'WorkloadAwarePreemption=true' } },
      /WorkloadAwarePreemption is enabled, but depends on features that are disabled: \[GangScheduling\]/,
    ],
    [{ kubeApiServer: { 'runtime-config': 'v1=false' } }, /turns v1 off, which the cluster requires/],
    [{ kubeApiServer: { 'runtime-config': 'nonsense/v1=true' } }, /names nonsense\/v1, which is not an API version/],
    [{ kubeControllerManager: { 'unhealthy-zone-threshold': 1.5 } }, /must be a number from 0 to 1/],
    [
      { kubeControllerManager: { 'cluster-signing-cert-file': 'ca.crt' } },
      /cluster-signing-cert-file and --cluster-signing-key-file must be given/,
    ],
    [{ kubeApiServer: { 'enable-admission-plugins': 'ImagePolicyWebhook' } }, /names ImagePolicyWebhook, which is not supported/],
    [{ kubeApiServer: { 'disable-admission-plugins': 'LimitRangr' } }, /not an admission plugin; did you mean LimitRanger\?/],
    [{ kubeApiServer: { 'oidc-issuer-url': 'https://x' } }, /must be given together/],
    [{ kubeApiServer: { 'oidc-groups-claim': 'g' } }, /--oidc-groups-claim needs --oidc-issuer-url/],
    [{ kubeApiServer: { 'audit-log-path': '-' } }, /needs --audit-policy-file/],
    [
      { kubeApiServer: { 'token-auth-file': join(directory, 'none') } },
      /Cannot read ".*none" \(kube-apiserver's --token-auth-file\): there is no such file/,
    ],
    [{ kubeApiServer: { 'client-ca-file': file('empty', '') } }, /it has no PEM block of a certificate/],
    [{ kubeApiServer: { 'tls-cert-file': 'x' } }, /must be given together/],
    [{ kubeApiServer: { 'service-cluster-ip-range': '10.0.0.1/16' } }, /must begin at the first address/],
    [{ kubeControllerManager: { controllers: 'nonsense' } }, /names "nonsense", which is not a controller/],
    [{ kubelet: { 'register-with-taints': 'a=b:Never' } }, /has the effect "Never"/],
    [{ kubelet: { 'node-labels': 'kubernetes.io/mine=1' } }, /cannot be set by kubelets/],
    [
      {
        kubeScheduler: {
          config: file('sched.yaml', 'kind: KubeSchedulerConfiguration\napiVersion: kubescheduler.config.k8s.io/v1\nnope: 1\n'),
        },
      },
      /unknown field "nope"/,
    ],
    [{ disable: ['schedular'] }, /names "schedular", which is not an actor of this cluster; did you mean scheduler\?/],
  ]
  for (const [given, message] of refused) t.throws(() => settings(given), { message }, JSON.stringify(given))
  t.throws(() => settings({ kubeApiServer: { 'service-cluster-ip-range': '10.0.0.0/16' } }, false), {
    message: /the process runtime needs a Service range/,
  })
  await t.rejects(createCluster({ kubeApiServer: { 'bind-address': 'nowhere' } }), { code: 'InvalidOption' })
})

t.test('an error in a configuration file names its location', async (t) => {
  const policy = (text: string) => () =>
    settings({
      kubeApiServer: {
        'audit-log-path': '-',
        'audit-policy-file': file('policy.yaml', `apiVersion: audit.k8s.io/v1\nkind: Policy\n${text}`),
      },
    })
  t.throws(policy('rules: [{level: Some}]'), {
    code: 'FileUnusable',
    message: /rules\[0\]\.level: it is "Some", it must be one of None, Metadata/,
  })
  t.throws(policy('rules: []'), { message: /rules: a policy needs at least one rule/ })
  t.throws(policy('rules: [{level: None, nonResourceURLs: [/a*b]}]'), { message: /nonResourceURLs\[0\]: .* must be the final character/ })
  t.throws(policy('rules: [{level: None, nonResourceURLs: [/a], namespaces: [x]}]'), { message: /cannot apply to both/ })
  const plugins = (text: string) => () =>
    settings({
      kubeApiServer: {
        'admission-control-config-file': file(
          'plugins.yaml',
          `apiVersion: apiserver.config.k8s.io/v1\nkind: AdmissionConfiguration\nplugins: ${text}`,
        ),
      },
    })
  t.throws(plugins('[{name: ResourceQuota, configuration: {}}]'), {
    message: /plugins\[0\]\.name: "ResourceQuota" is not configurable/,
  })
  const standards = 'apiVersion: pod-security.admission.config.k8s.io/v1\nkind: PodSecurityConfiguration\n'
  file('levels.yaml', `${standards}defaults: {enforce: strict}`)
  t.throws(plugins('[{name: PodSecurity, path: levels.yaml}]'), {
    message: /levels\.yaml": defaults: .*must be one of privileged, baseline/,
  })
  file('levels.yaml', `${standards}defaults: {enforce: restricted, enforce-version: v1.30}\nexemptions: {usernames: [jane]}`)
  t.match(plugins('[{name: PodSecurity, path: levels.yaml}]')().apiServer.podSecurity, {
    defaults: { enforce: { level: 'restricted', version: 30 }, warn: { level: 'privileged' } },
    exemptions: { usernames: ['jane'] },
  })
  const keys = (text: string) => () =>
    settings({
      kubeApiServer: {
        'encryption-provider-config': file('keys.yaml', `apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\n${text}`),
      },
    })
  t.throws(keys('resources: [{resources: [secrets], providers: [{aesgcm: {keys: [{name: a, secret: AAAA}]}}]}]'), {
    message: /secret: it has 3 bytes, it must have 16, 24 or 32/,
  })
  t.throws(keys('resources: [{resources: [secrets], providers: [{kms: {name: x}}]}]'), {
    message: /KMS providers are not supported/,
  })
  t.throws(keys('resources: [{resources: [Secrets], providers: [{identity: {}}]}]'), { message: /in lower case/ })
  t.same(readTokenFile('f', 'abc,"Doe, Jane",7,"a,b"\n\ndef,joe,8\n'), [
    { token: 'abc', user: { name: 'Doe, Jane', uid: '7', groups: ['a', 'b'] } },
    { token: 'def', user: { name: 'joe', uid: '8', groups: [] } },
  ])
  t.throws(() => readTokenFile('f', 'abc,joe'), { message: /line 1: token file must have at least 3 columns/ })
  t.throws(() => readConfigFile('c.yaml', 'nodes: 1\nnode: 2\n'), { message: /unknown field "node"/ })
  t.throws(() => readConfigFile('c.yaml', 'nodes: many\n'), { message: /nodes: it must be a whole number/ })
  t.throws(() => readConfigFile('c.yaml', 'nodes: 1\nnodes: 2\n'), { code: 'FileUnusable' })
  const config = readConfigFile('c.yaml', 'nodes: 0\nkubeApiServer: {anonymous-auth: false, event-ttl: 5m}\ndisable: [scheduler]\n')
  t.match(config, { nodes: 0, disable: ['scheduler'] })
  const { kubeApiServer } = await applyClusterFlags(config, { kubeApiserverArg: ['event-ttl=6m'] })
  t.same(kubeApiServer, { 'anonymous-auth': false, 'event-ttl': '6m' })
})

t.test('components and controllers can be disabled', async (t) => {
  t.match(settings({ disable: ['scheduler', 'job-controller'] }), {
    hasScheduler: false,
    hasKubelets: true,
    controllersOff: ['job-controller'],
  })
  t.same(settings({ disable: ['controllers'] }).controllersOff, [...controllerNames])
  t.same(settings({ kubeControllerManager: { controllers: '*,-job-controller' } }).controllersOff, ['job-controller'])
  t.equal(settings({ kubeControllerManager: { controllers: 'job-controller' } }).controllersOff.includes('job-controller'), false)
})

t.test('--runtime-config applies the widest set first and single versions last, as upstream does', async (t) => {
  const served = (text: string): unknown => {
    const values = Object.fromEntries(text.split(',').map((pair) => pair.split('=') as [string, string]))
    const { apisOn, apisOff } = servedApis(values)
    return [...apisOn, ...apisOff.map((name) => `-${name}`)]
  }
  t.same(served('resource.k8s.io/v1beta1=true'), ['resource.k8s.io/v1beta1'])
  t.same(served('resource.k8s.io/v1beta1=true,api/beta=false'), ['resource.k8s.io/v1beta1'])
  t.same(served('api/beta=false,policy/v1=false'), ['-policy/v1'])
  t.same(served('api/ga=true,api/all=false'), [])
})

t.test('a running cluster applies the flags', async (t) => {
  const own = createPki({ clusterName: 'other', dnsNames: ['localhost'], ipAddresses: ['127.0.0.1'] })
  const certDir = join(directory, 'certs')
  const cluster = await startCluster(t, {
    nodes: 1,
    runtime: 'sim',
    disable: ['job-controller'],
    kubeApiServer: {
      'anonymous-auth': false,
      'token-auth-file': file('tokens', 'secret-token,jane,1,system:masters\n'),
      'client-ca-file': file('ca.pem', own.caCertificate),
      'cert-dir': certDir,
      'service-cluster-ip-range': '10.112.0.0/16',
      'runtime-config': 'autoscaling/v1=false,certificates.k8s.io/v1=false,discovery.k8s.io/v1=true',
      'admission-control-config-file': file(
        'admission.yaml',
        `apiVersion: apiserver.config.k8s.io/v1\nkind: AdmissionConfiguration\nplugins:\n- name: PodSecurity\n  configuration: {apiVersion: pod-security.admission.config.k8s.io/v1, kind: PodSecurityConfiguration, defaults: {enforce: baseline}}\n`,
      ),
      'default-unreachable-toleration-seconds': 60,
      'min-request-timeout': 1,
      'request-timeout': '20s',
      'enable-priority-and-fairness': true,
      'audit-policy-file': file(
        'audit.yaml',
        'apiVersion: audit.k8s.io/v1\nkind: Policy\nrules:\n- {level: Metadata, resources: [{resources: [secrets]}]}\n',
      ),
      'audit-log-path': join(directory, 'audit.log'),
      'encryption-provider-config': file(
        'encryption.yaml',
        `apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\nresources:\n- resources: [secrets]\n  providers:\n  - aesgcm: {keys: [{name: k, secret: ${'A'.repeat(43)}=}]}\n  - identity: {}\n`,
      ),
    },
    kubelet: { 'max-pods': 7, 'node-labels': 'zone=a', 'register-with-taints': 'k=v:PreferNoSchedule' },
    kubeControllerManager: { 'concurrent-namespace-syncs': 1 },
    kubeScheduler: {
      config: file(
        'scheduler.yaml',
        'apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\nprofiles:\n- schedulerName: mine\n  plugins: {multiPoint: {disabled: [{name: ImageLocality}]}}\n',
      ),
    },
  })
  const api = apiOf(cluster.kubeconfig)
  t.teardown(async () => api.close())
  const { cert: _, key: __, ...bare } = api.tls
  const as = (headers: Record<string, string>) => api.request('GET', '/api/v1/namespaces', undefined, headers, bare)
  t.equal((await as({})).status, 401, 'anonymous requests are rejected')
  t.equal((await as({ authorization: 'Bearer secret-token' })).status, 200, 'a static token is accepted')
  const theirs = await api.request(
    'GET',
    '/apis/authentication.k8s.io/v1',
    undefined,
    {},
    { ...api.tls, cert: own.adminCertificate, key: own.adminKey, agent: false },
  )
  t.equal(theirs.status, 200, 'a certificate from the configured client CA is accepted')
  t.equal((await api.request('GET', '/api/v1/namespaces/default/services/kubernetes')).body.spec.clusterIP, '10.112.0.1')
  t.equal((await api.request('GET', '/apis/certificates.k8s.io/v1')).status, 404, 'a disabled API version is not served')
  t.equal((await api.request('GET', '/apis/autoscaling/v1')).status, 404, 'a second disabled API version is not served')
  t.notOk((await api.request('GET', '/apis')).text.includes('certificates.k8s.io'), 'discovery omits the disabled group')
  const node = (await api.request('GET', '/api/v1/nodes/node-1')).body
  t.match(node, {
    metadata: { labels: { zone: 'a' } },
    spec: { taints: [{ key: 'k', value: 'v', effect: 'PreferNoSchedule' }] },
    status: { capacity: { pods: '7' } },
  })
  const names = (await cluster.actors()).map(({ name }) => name)
  t.notOk(names.includes('job-controller'))
  t.ok(
    existsSync(join(certDir, 'apiserver.crt')) && existsSync(join(certDir, 'apiserver.key')),
    'the serving certificate is written to --cert-dir',
  )
  const pod = { metadata: { name: 'p' }, spec: { schedulerName: 'mine', containers: [{ name: 'c', image: 'busybox' }] } }
  const made = await api.request('POST', '/api/v1/namespaces/default/pods', pod)
  t.match(made, { status: 201, body: { spec: { tolerations: [{ tolerationSeconds: 300 }, { tolerationSeconds: 60 }] } } })
  const wild = { ...pod, spec: { ...pod.spec, hostPID: true } }
  t.match((await api.request('POST', '/api/v1/namespaces/default/pods', wild)).text, /violates PodSecurity \\"baseline:latest\\"/)
  await until('the scheduler of that name binds it', async () => {
    const { body } = await api.request('GET', '/api/v1/namespaces/default/pods/p')
    return body.spec.nodeName === 'node-1'
  })
  const secret = { metadata: { name: 's' }, stringData: { password: 'hunter2' } }
  t.equal((await api.request('POST', '/api/v1/namespaces/default/secrets', secret)).status, 201)
  await cluster.kill('apiserver')
  await until('it is there again, as it was', async () => {
    const { body, headers } = await api.request('GET', '/api/v1/namespaces/default/secrets/s')
    return body.data.password === 'aHVudGVyMg==' && headers['x-kubernetes-pf-flowschema-uid']
  })
  const audited = readFileSync(join(directory, 'audit.log'), 'utf8')
  t.match(audited, /"verb":"create".*"objectRef":\{"resource":"secrets","namespace":"default","name":"s"/)
  const kept = readdirSync(cluster.dataDir, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.startsWith('store-1/'))
    .map((name) => join(cluster.dataDir, name))
    .filter((path) => statSync(path).isFile())
    .map((path) => readFileSync(path, 'latin1'))
    .join('')
  t.ok(kept.includes('k8s:enc:aesgcm:v1:k:') && !kept.includes('aHVudGVyMg=='), 'the Secret is encrypted on disk')
  const watch = await api.request('GET', '/api/v1/namespaces/default/configmaps?watch=1')
  t.equal(watch.status, 200, '--min-request-timeout ends a watch after a second or two')
})

t.test('the start fails if the store cannot be decrypted', async (t) => {
  const config = (letter: string) =>
    file(
      'keys-of-it.yaml',
      `apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\nresources:\n- resources: [configmaps]\n  providers: [{aesgcm: {keys: [{name: k, secret: ${letter.repeat(43)}=}]}}]\n`,
    )
  const options = (letter: string) => ({
    nodes: 0,
    runtime: 'sim' as const,
    dataDir: join(directory, 'kept'),
    kubeApiServer: { 'encryption-provider-config': config(letter) },
  })
  expectCrash(/^apiserver crashed: .*unable to transform key/)
  const first = await createCluster(options('A'))
  await first.stop()
  await t.rejects(createCluster(options('B')), {
    code: 'StartFailed',
    message: /the API server crashes: .*unable to transform key "\/registry\/configmaps\//,
  })
  const again = await createCluster(options('A'))
  t.equal(again.state, 'running', 'the cluster starts again with the right key')
  await again.stop()
})

t.test('troupe up reads component flags from the command line and from --config', async (t) => {
  const home = join(directory, 'home')
  const env = { TROUPE_STATE_DIR: join(home, 'state'), XDG_DATA_HOME: join(home, 'share'), NO_COLOR: '1' }
  const up = (...args: string[]) => troupe(['up', '--name', 'args', '--ephemeral', ...args], env)
  const refused: [string[], number, RegExp][] = [
    [['--kube-apiserver-arg', 'nonsense=1'], 2, /kube-apiserver has no flag --nonsense/],
    [['--kubelet-arg', 'max-pods=many'], 2, /kubelet's --max-pods is "many"/],
    [['--disable', 'everything'], 2, /which is not an actor of this cluster/],
    [['--config', join(directory, 'none.yaml')], 8, /there is no such file/],
    [['--config', file('bad.yaml', 'nodes: 1\nnope: 2\n')], 8, /unknown field "nope"/],
    [['--kube-apiserver-arg', `token-auth-file=${file('bad-tokens', 'a,b')}`], 8, /line 1: token file must have at least 3 columns/],
  ]
  for (const [args, code, stderr] of refused) t.match(await up(...args), { code, stdout: /^$/, stderr }, args.join(' '))
  const config = file(
    'cluster.yaml',
    'nodes: 3\nruntime: sim\ndisable: [controllers]\nkubeApiServer: {anonymous-auth: false, event-ttl: 5m}\n',
  )
  const shell =
    'const config = await (await import("node:fs/promises")).readFile(process.env.KUBECONFIG, "utf8"); console.log(config.length > 0)'
  const ran = await troupe(
    [
      'up',
      '--name',
      'args',
      '--config',
      config,
      '--nodes',
      '0',
      '--disable',
      'scheduler',
      '--kube-apiserver-arg',
      'event-ttl=6m',
      '--',
      process.execPath,
      '--input-type=module',
      '-e',
      shell,
    ],
    env,
  )
  t.match(ran, { code: 0, stdout: 'true\n' })
})

t.test('a cluster runs with only the store and the API server', async (t) => {
  const cluster = await startCluster(t, {
    nodes: 0,
    disable: ['scheduler', 'controllers'],
    kubeApiServer: { 'authorization-mode': 'AlwaysAllow' },
  })
  t.same((await cluster.actors()).map(({ name }) => name).sort(), ['apiserver', 'store-1', 'store-2', 'store-3'])
  const api = apiOf(cluster.kubeconfig)
  t.teardown(async () => api.close())
  t.equal((await api.request('GET', '/readyz')).text, 'ok')
})
