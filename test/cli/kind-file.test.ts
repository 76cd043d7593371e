/** The translation of kind's configuration files into Troupe's options. docs/from-kind.test.ts starts real clusters from such files. */
import { join, resolve } from 'node:path'
import t from 'tap'
import { translateKindFile } from '../../src/cli/kind/config/translate.js'
import { namesToRecord } from '../../src/cluster/config/node-names.js'
import { resolveOptions } from '../../src/cluster/config/options.js'

const header = { kind: 'Cluster', apiVersion: 'kind.x-k8s.io/v1alpha4' }
const role = 'node-role.kubernetes.io/control-plane'
const worker = { role: 'worker' }
const registryTable = 'plugins."io.containerd.grpc.v1.cri".registry'

const translate = (fields: object, flags = {}) => translateKindFile('kind.yaml', JSON.stringify({ ...header, ...fields }), flags)
const optionsOf = (fields: object, flags = {}) => translate(fields, flags).options
const patches = (...documents: object[]) => ({ kubeadmConfigPatches: documents.map((document) => JSON.stringify(document)) })
const kubeletArgs = (kind: string, kubeletExtraArgs: object) => patches({ kind, nodeRegistration: { kubeletExtraArgs } })
const apiServer = (fields: object) => patches({ kind: 'ClusterConfiguration', apiServer: fields })

function refusedFields(fields: object, flags = {}): string[] {
  try {
    translate(fields, flags)
    return []
  } catch (error) {
    if (error.code !== 'FileUnusable') throw error
    return [...error.message.matchAll(/^ {2}(.*?): /gm)].flatMap(([, names]) => names.split(', ')).sort()
  }
}

t.test('the default is one untainted control-plane node with real containers', async (t) => {
  const nodes = { nodes: 1, nodeNames: ['kind-control-plane'], nodeLabels: [`kind-control-plane:${role}=`] }
  t.strictSame(translate({}), {
    kindName: 'kind',
    options: { contextName: 'kind-kind', runtime: 'oci', ...nodes },
    warnings: [],
    metricsFields: [],
  })
})

t.test('nodes are numbered by role, and InitConfiguration applies only to the first control-plane node', async (t) => {
  const untainted = patches({ kind: 'InitConfiguration', nodeRegistration: { taints: [] } })
  const options = optionsOf({ name: 'file', nodes: [worker, {}, worker, {}], ...untainted }, { name: 'a' })
  t.strictSame(options.nodeNames, ['a-worker', 'a-control-plane', 'a-worker2', 'a-control-plane2'])
  t.strictSame(options.nodeTaints, [`a-control-plane2:${role}:NoSchedule`])
  t.has(options, { contextName: 'kind-a', apiServers: 2 })
})

t.test('the kind command replaces only unsupported node images, and only with TROUPE_KIND_FALLBACK_VERSION', async (t) => {
  const run = (image: string | undefined, fallback?: string, fields = {}) =>
    translateKindFile(
      '',
      JSON.stringify({ ...header, ...fields }),
      {},
      { name: 'a.b', image, env: { TROUPE_KIND_FALLBACK_VERSION: fallback } },
    )
  t.throws(() => run('kindest/node:v1.30.0'), { message: /--image: .*not 1\.30\. Set TROUPE_KIND_FALLBACK_VERSION=1\.34 / })
  t.throws(() => run('kindest/node:v1.30.0', '1.31'), { message: /TROUPE_KIND_FALLBACK_VERSION: it is "1\.31"/ })
  for (const image of ['kindest/node:v1.30.0', 'own/node:v1.36.0'])
    t.match(run(image, 'v1.35.2'), { options: { kubernetesVersion: '1.35' }, warnings: [/The cluster runs 1\.35/] })
  const served = run('kindest/node:v1.37.0-rc.1@sha256:00', '1.34', { name: 'file', nodes: [{ image: 'kindest/node:v1.20.0' }] })
  t.has(served, { kindName: 'a.b', options: { kubernetesVersion: '1.37', nodeNames: ['a.b-control-plane'] } })
  t.strictSame(served.warnings, [])
  t.equal(run(undefined, '1.34').options.kubernetesVersion, undefined)
})

t.test('the metrics addresses that monitoring guides patch in are accepted, and change no option', async (t) => {
  const listening = (host: string) =>
    patches(
      {
        kind: 'ClusterConfiguration',
        scheduler: { extraArgs: { 'bind-address': host } },
        controllerManager: { extraArgs: { 'bind-address': host } },
        etcd: { local: { extraArgs: { 'listen-metrics-urls': `http://${host}:2381` } } },
      },
      { kind: 'KubeProxyConfiguration', metricsBindAddress: host },
    )
  t.strictSame(optionsOf(listening('0.0.0.0')), optionsOf({}))
  t.strictSame([translate(listening('0.0.0.0')).metricsFields.length, translate({}).metricsFields], [3, []])
  t.equal(refusedFields(listening('10.0.0.1')).length, 4)
  const mapped = { extraPortMappings: [{ containerPort: 10259 }] }
  t.strictSame(translate({ nodes: [mapped, mapped] }).metricsFields, ['nodes[0].extraPortMappings[0]', 'nodes[1].extraPortMappings[0]'])
})

t.test('label values such as 1.10 and yes stay as they were written', async (t) => {
  const text = `kind: Cluster\napiVersion: ${header.apiVersion}\nnodes: [{labels: {a: 1.10, b: yes, n: 010, d: }}]`
  const labels = translateKindFile('kind.yaml', text, {}).options.nodeLabels.map((label) => label.split(':')[1])
  t.strictSame(labels.slice(1), ['a=1.10', 'b=yes', 'n=010', 'd='])
})

t.test('a patch or label that kind would ignore gives a warning', async (t) => {
  const labelled = kubeletArgs('InitConfiguration', { 'node-labels': 'ingress-ready=true' })
  const old = patches({ apiVersion: 'kubeadm.k8s.io/v1beta2', kind: 'ClusterConfiguration', clusterName: 'x' })
  const { options, warnings } = translate({
    ...old,
    nodes: [
      { labels: { a: 'b' }, ...labelled },
      { ...worker, ...labelled },
    ],
  })
  t.strictSame(options.nodeLabels.slice(2), ['kind-control-plane:ingress-ready=true'])
  t.strictSame(
    warnings.map((warning) => warning.split(':')[0]),
    ['kubeadmConfigPatches[0]', 'nodes[1].kubeadmConfigPatches[0]', 'nodes[0].labels'],
  )
})

t.test("a node's kubelet flag overrides the configuration, and the command line overrides both", async (t) => {
  const file = {
    ...patches({ kind: 'KubeletConfiguration', maxPods: 250, failCgroupV1: false, evictionHard: { 'memory.available': '1Gi' } }),
    nodes: [{}, { ...worker, ...kubeletArgs('JoinConfiguration', [{ name: 'max-pods', value: '7' }]) }],
  }
  t.strictSame(optionsOf(file).kubelet, { 'eviction-hard': 'memory.available<1Gi' })
  t.strictSame(optionsOf(file).nodeKubeletArgs, ['kind-control-plane:max-pods=250', 'kind-worker:max-pods=7'])
  t.equal(optionsOf(file, { kubelet: { 'max-pods': '9' } }).nodeKubeletArgs, undefined)
})

t.test('JSON patches see the arguments in the form of their version', async (t) => {
  const add = (version: string, path: string, value: unknown) => ({
    group: 'kubeadm.k8s.io',
    version,
    kind: 'ClusterConfiguration',
    patch: JSON.stringify([{ op: 'add', path: `/apiServer/${path}`, value }]),
  })
  const options = optionsOf({
    ...apiServer({ certSANs: ['a.test'], extraArgs: { 'event-ttl': '1m', 'bind-address': '0.0.0.0' } }),
    kubeadmConfigPatchesJSON6902: [
      add('v1beta3', 'extraArgs/event-ttl', '2m'),
      add('v1beta4', 'extraArgs/-', { name: 'anonymous-auth', value: 'false' }),
      add('v1beta4', 'certSANs/-', 'b.test'),
    ],
  })
  t.strictSame(options.kubeApiServer, { 'event-ttl': '2m', 'anonymous-auth': 'false' }, 'the API server stays on loopback')
  t.strictSame(options.tlsSans, ['a.test', 'b.test'])
})

t.test('ports are on loopback unless the file names an address', async (t) => {
  const extraPortMappings = [
    { containerPort: 80 },
    { containerPort: 53, hostPort: 5353, protocol: 'udp', listenAddress: '::' },
    { containerPort: 6443, hostPort: 7001 },
  ]
  const { publish, port, host } = optionsOf({ nodes: [{ extraPortMappings }] })
  t.strictSame([publish, port, host], [['127.0.0.1:0:80/tcp@kind-control-plane', '[::]:5353:53/udp@kind-control-plane'], 7001, undefined])
})

t.test("a flag's file is found through the deepest mount", async (t) => {
  const nodes = [
    {
      extraMounts: [
        { hostPath: 'outer', containerPath: '/n' },
        { hostPath: 'inner', containerPath: '/n/ca/' },
      ],
    },
  ]
  const extraArgs = { 'oidc-ca-file': '/p/ca/x', 'token-auth-file': '/p/cat', 'service-account-key-file': '/etc/kubernetes/pki/sa.pub' }
  const options = optionsOf({ nodes, ...apiServer({ extraArgs, extraVolumes: [{ hostPath: '/n', mountPath: '/p' }] }) })
  t.strictSame(options.kubeApiServer, { 'oidc-ca-file': resolve('inner/x'), 'token-auth-file': resolve('outer/cat') })
})

t.test('mirrors come from patches and from mounted hosts.toml files', async (t) => {
  const hostPath = t.testdir({
    'docker.io': { 'hosts.toml': 'server = "https://registry-1.docker.io"\n[host."https://m.test"]\nskip_verify = true' },
    'own.test': { 'hosts.toml': 'server = "http://other.test"\n[host."http://push.test"]\ncapabilities = ["push"]' },
  })
  const whole = optionsOf({
    nodes: [{ extraMounts: [{ hostPath, containerPath: '/certs' }] }],
    containerdConfigPatches: [`[${registryTable}]\nconfig_path = "/certs"`, `[${registryTable}.mirrors."a:1"]\nendpoint = ["http://b:2"]`],
  })
  t.strictSame(whole.containerdRegistry, { configPath: ['/certs'], mirrors: [{ registry: 'a:1', endpoints: ['http://b:2'] }] })
  const file = { hostPath: join(hostPath, 'docker.io/hosts.toml'), containerPath: '/etc/containerd/certs.d/docker.io/hosts.toml' }
  t.strictSame(refusedFields({ nodes: [{ extraMounts: [file] }] }), [])
  const unread = { ...file, containerPath: '/etc/containerd/other/docker.io/hosts.toml' }
  t.strictSame(refusedFields({ nodes: [{ extraMounts: [unread] }] }), ['nodes[0].extraMounts[0]'])
})

t.test('the version comes from the node image, and an unsupported or mixed version is refused', async (t) => {
  const withImages = (...images: string[]) => ({ nodes: images.map((image) => ({ image })) })
  t.equal(optionsOf(withImages('mirror.test:5000/kindest/node:v1.35.1@sha256:00')).kubernetesVersion, '1.35')
  t.throws(() => translate(withImages('kindest/node:v1.29.2')), { message: /not 1.29. Pass --kubernetes-version 1.34/ })
  const mixed = withImages('kindest/node:v1.35.0', 'kindest/node:v1.34.0', 'own/node:v1.35.0')
  t.strictSame(refusedFields(mixed), ['nodes[1].image', 'nodes[2].image'])
  t.equal(optionsOf(mixed, { kubernetesVersion: '1.36' }).kubernetesVersion, '1.36')
})

t.test('all fields that cannot be honoured are listed together', async (t) => {
  const extraMounts = [
    { hostPath: 'a', containerPath: '/etc/cni/net.d' },
    { hostPath: 'a', containerPath: '/b', propagation: 'Bidirectional' },
  ]
  const file = {
    networking: { ipFamily: 'dual', disableDefaultCNI: true, kubeProxyMode: 'ipvs' },
    featureGates: { One: true, Two: false, KubeletInUserNamespace: true },
    nodes: [
      {
        extraMounts,
        extraPortMappings: [{ containerPort: 1, protocol: 'SCTP' }],
        ...apiServer({ extraArgs: { v: '4', 'oidc-ca-file': '/etc/passwd' } }),
      },
    ],
    ...patches({ kind: 'ClusterConfiguration', etcd: { local: { dataDir: '/tmp' } } }, { kind: 'KubeletConfiguration', unknown: 1 }),
    containerdConfigPatches: ['[broken', `[${registryTable}.configs.a.auth]\npassword = "secret"`],
  }
  t.strictSame(refusedFields(file), [
    'ClusterConfiguration.apiServer.extraArgs.oidc-ca-file',
    'ClusterConfiguration.apiServer.extraArgs.v',
    'ClusterConfiguration.etcd.local.dataDir',
    'KubeletConfiguration.unknown',
    `containerdConfigPatches.${registryTable}.configs.a.auth.password`,
    'containerdConfigPatches[0]',
    'featureGates.One',
    'featureGates.Two',
    'networking.disableDefaultCNI',
    'networking.ipFamily',
    'networking.kubeProxyMode',
    'nodes[0].extraMounts[0]',
    'nodes[0].extraMounts[1]',
    'nodes[0].extraPortMappings[0].protocol',
  ])
  t.strictSame(refusedFields({ node: [], nodes: [{ role: 'master' }] }), ['node', 'nodes[0].role'])
  const oneDomain = { nodes: [kubeletArgs('InitConfiguration', { 'cluster-domain': 'a' }), worker] }
  t.strictSame(refusedFields(oneDomain), ['nodeRegistration.kubeletExtraArgs.cluster-domain'])
  t.strictSame(refusedFields({ nodes: [worker] }), ['nodes'])
})

t.test('node names are unique, and a data directory keeps them', async (t) => {
  t.throws(() => resolveOptions({ nodeNames: ['node-2'] }), { message: /two nodes the name "node-2"/ })
  t.throws(() => resolveOptions({ nodeNames: ['../a'] }), { message: /lower-case/ })
  t.throws(() => resolveOptions({ nodes: 1, nodeNames: ['a', 'b'] }), { message: /nodeNames has more/ })
  t.throws(() => namesToRecord(['a'], { runtime: 'sim' }), { message: /node-1, which cannot be renamed to a/ })
  const grown = { runtime: 'sim', nodeNames: ['a'], addedNodes: [{ name: 'gpu', number: 2 }] }
  t.throws(() => namesToRecord(['a', 'b'], grown), { message: /gpu, which cannot be renamed to b/ })
  t.strictSame(namesToRecord(['a'], { runtime: 'sim', founding: true, nodeNames: ['b'] }), ['a'])
  t.strictSame(namesToRecord(['a'], { runtime: 'sim', nodeNames: ['a', 'b'] }), ['a', 'b'])
})

t.test('registry options need a runtime that pulls', async (t) => {
  t.throws(() => resolveOptions({ runtime: 'sim', registryMirrors: ['a=http://b'] }), { message: /oci runtime/ })
  t.throws(() => resolveOptions({ runtime: 'oci', registryMirrors: ['http://b'] }), { message: /REGISTRY=URL/ })
})
