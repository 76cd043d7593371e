/** The import policy. Change it in a commit of its own, with the reason. */

/** The folders of src/, from the bottom up. Each imports only from those before it. */
export const folders = ['base', 'kernel', 'store', 'kubernetes', 'faults', 'cluster', 'finders', 'study', 'library', 'cli']

const apiClient = ['api', 'why', 'client']

/**
 * The rooms of each folder, from the bottom up, with the other rooms of that folder that each may import. A room is a subfolder, without
 * the subfolders that are listed themselves. '.' is the rest of the folder.
 */
export const rooms: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  base: { '.': [], pki: ['.'], machine: ['.'], platform: ['.'] },
  kernel: { '.': [], trace: ['.'] },
  store: { raft: [], '.': ['raft'], etcd: ['.'] },
  kubernetes: {
    api: [],
    why: ['api'],
    flags: ['api'],
    images: ['api'],
    http: ['api'],
    'kubelet-api': ['api', 'http'],
    apiserver: ['api', 'why', 'flags', 'http', 'kubelet-api'],
    client: ['api', 'why', 'flags', 'apiserver'],
    controllers: apiClient,
    scheduler: apiClient,
    node: [...apiClient, 'images', 'http', 'kubelet-api'],
    federation: [...apiClient, 'controllers'],
    addons: [...apiClient, 'controllers', 'apiserver', 'node'],
  },
  faults: { verdicts: [], '.': ['verdicts'] },
  cluster: { config: [], threads: ['config'], sim: ['config', 'threads'], join: ['config', 'threads'] },
  finders: {
    '.': [],
    manifests: [],
    'manifests/helm': ['manifests'],
    'manifests/gitops': ['manifests', 'manifests/helm'],
    'manifests/drivers': ['manifests', 'manifests/helm', 'manifests/gitops'],
    hunt: [],
    chaos: ['.', 'hunt'],
  },
  study: {
    'user-actors': [],
    '.': ['user-actors'],
    playground: [],
    dashboard: ['.'],
    site: ['user-actors', '.', 'playground', 'dashboard'],
  },
  library: { 'simulated-cluster': [], tasks: ['simulated-cluster'], '.': ['simulated-cluster', 'tasks'], runners: ['.'] },
  cli: {
    'local-clusters': [],
    'kind/config': ['local-clusters'],
    container: ['local-clusters'],
    '.': ['local-clusters', 'kind/config', 'container'],
  },
}

/** Some modules of a component, and the folders or rooms that may import them. */
export interface Part {
  /** Paths without `.ts`, in which `*` matches one name and a final `/` a whole folder. */
  readonly modules: readonly string[]
  readonly users: readonly string[]
}

/** The messages that a component's actors accept, and the clients that send them. */
const protocol = ['protocol', 'client', '*/protocol', '*/client']
/** The types of its actors' configuration. */
const config = ['config', '*/config', '*/*/config']
/** Its actors' behaviours. */
const actors = ['actor', '*/actor', '*/*/actor']
export const standardModules = [...protocol, ...config, ...actors]

const threads = 'cluster/threads'
const sim = 'cluster/sim'

/** The rooms whose code runs in other threads than its users. Other rooms import only these parts of them. */
export const components: Readonly<Record<string, readonly Part[]>> = {
  'store/raft': [
    { modules: ['*'], users: ['store', 'study'] },
    { modules: ['types', 'node'], users: [sim] },
  ],
  store: [
    { modules: protocol, users: ['store/etcd', 'kubernetes/apiserver', 'faults', threads, sim, 'finders', 'study'] },
    { modules: config, users: ['store/etcd', threads] },
    { modules: ['service', 'auth/auth', 'mvcc/key-order', 'mvcc/selection'], users: ['store/etcd'] },
    { modules: ['disk'], users: ['kubernetes/addons', sim] },
    { modules: ['local-store'], users: [sim, 'finders/manifests'] },
    { modules: [...actors, 'backup/replica-copy', 'backup/rewind', 'backup/write-replica', 'snapshot-file'], users: [sim] },
    { modules: ['backup/', 'drivers/disk', 'wal', 'snapshot-file'], users: ['cli'] },
  ],
  'store/etcd': [{ modules: [...config, 'drivers/client'], users: [threads] }],
  'kubernetes/apiserver': [
    { modules: protocol, users: ['kubernetes/client', 'kubernetes/addons', 'faults', 'cluster', 'finders'] },
    { modules: config, users: [threads] },
    { modules: ['pipeline/router'], users: [sim, 'finders/hunt'] },
    { modules: [...actors, 'ports/crypto', 'ports/outbound', 'encryption/ciphers'], users: [sim] },
  ],
  'kubernetes/controllers': [
    { modules: ['framework/'], users: ['kubernetes/federation', 'kubernetes/addons'] },
    { modules: ['catalog', 'framework/definition'], users: ['cluster'] },
    { modules: config, users: [threads] },
    { modules: [...actors, 'loader'], users: [sim] },
  ],
  'kubernetes/scheduler': [
    { modules: protocol, users: ['study/dashboard'] },
    { modules: config, users: [threads] },
    { modules: actors, users: [sim] },
  ],
  'kubernetes/node': [
    { modules: protocol, users: ['kubernetes/addons', threads, sim] },
    { modules: ['proxy/endpoints'], users: ['kubernetes/addons'] },
    { modules: [...config, 'runtime/drivers/keep-server', 'runtime/drivers/*/launch', 'runtime/drivers/oci/probe'], users: [threads] },
    { modules: [...actors, 'kubelet/simulated', 'runtime/runtime', 'runtime/simulated', 'network/forwarder'], users: [sim] },
    { modules: ['stand-ins/'], users: ['cluster/config', threads, 'finders/hunt'] },
    { modules: ['dns/zone', 'dns/targets', 'dns/message', 'dns/drivers/wire', 'dns/drivers/frames'], users: ['finders/hunt'] },
    {
      modules: ['network/ipam', 'network/node-tables', 'network/drivers/commands', 'network/drivers/host-routes'],
      users: ['cluster/join'],
    },
    { modules: ['runtime/drivers/process/launch', 'runtime/drivers/cri/probe', 'runtime/drivers/cri/reset'], users: ['cluster/join'] },
  ],
  'kubernetes/federation': [
    { modules: protocol, users: ['library'] },
    { modules: config, users: [threads] },
    { modules: ['protocol', 'definitions', 'drivers/members'], users: [threads, 'cli'] },
  ],
  'kubernetes/addons': [
    { modules: protocol, users: [threads, 'study/dashboard', 'library'] },
    { modules: ['catalog', 'framework/'], users: ['cluster/config', threads, 'cli'] },
    { modules: ['metrics/actor', 'metrics/definition', 'framework/definition'], users: [sim] },
  ],
}

/** The code that assembles a program on the caller's thread. It may use Node and choose drivers. */
export const programs = 'cluster/join|finders/chaos(?!/tries/)|library(?!/runners/(?!node-test)|/index|/tasks/)|cli'

/** Code that imports nothing from Node and only the packages listed below, so that it is deterministic for a given seed. */
export const pure = [
  'base(?!/(machine|platform|pki/drivers)/)',
  'store/raft',
  'kubernetes/(api|why|flags)',
  'faults',
  'finders/chaos/tries',
]

/** Libraries that know nothing of actors. */
export const withoutActors = '^src/(store/raft|kubernetes/(api|why|flags|images|http)|faults/verdicts)/'

/** Where Node may be used: the real implementations of ports, the threads themselves, and programs that run on the caller's thread. */
export const outside = `(/drivers/|^src/(base/(machine|platform)|kernel/thread|library/tasks|${programs})/)`

/** Code for browsers. The package has it only as bundles, so its libraries are development dependencies. */
export const browserOnly = '^src/study/(dashboard/ui|site/(ui|worker|cluster))/'

/** Every dependency, and the modules that may import it. A new dependency starts here. */
export const packages: Readonly<Record<string, string>> = {
  '@noble/ciphers': '^src/kubernetes/apiserver/encryption/secretbox[.]ts$',
  '@grpc/grpc-js': '^src/(store/etcd/drivers/(client|server|grpc)|kubernetes/node/runtime/drivers/grpc)[.]ts$',
  'dns-packet': '^src/kubernetes/node/dns/drivers/wire[.]ts$',
  comlink: '^src/kernel/thread/control[.]ts$',
  piscina: '^src/base/platform/job-pool[.]ts$',
  msgpackr: '^src/kernel/codec[.]ts$',
  nanoid: '^src/base/ids[.]ts$',
  ws: '^src/kubernetes/http/drivers/[^/]+[.]ts$|^src/study/dashboard/drivers/',
  re2js: '^src/kubernetes/api/regex[.]ts$',
  valibot: '^src/base/schema[.]ts$',
  yaml: '^src/kubernetes/api/codec/yaml(-syntax|-values|-edit)?[.]ts$',
  jose: '^src/kubernetes/apiserver/drivers/crypto[.]ts$',
  commander: '^src/cli/(main|program/[^/]+)[.]ts$',
  '@noble/hashes': '^src/kubernetes/api/(discovery/storage-version-hash|volumes/attachment)[.]ts$',
  protobufjs: '^src/(kubernetes/api/(codec/protobuf|openapi/gnostic)[^/]*|store/etcd/codec|kubernetes/node/runtime/drivers/grpc)[.]ts$',
  'tar-stream': '^src/kubernetes/images/drivers/(tar|shell-image)[.]ts$',
  'smol-toml': '^src/kubernetes/images/drivers/node-hosts[.]ts$',
  ignore: '^src/finders/manifests/gitops/drivers/flux-artifact[.]ts$',
  picomatch: '^src/finders/manifests/gitops/drivers/argo(-set|-files|-project)?[.]ts$',
  fzstd: '^src/kubernetes/images/drivers/tar[.]ts$',
  koffi: '^src/kubernetes/node/(faults/drivers/packet-socket|runtime/drivers/oci/tracer/ptrace)[.]ts$',
  'cross-spawn': '^src/base/machine/spawn-command[.]ts$',
  open: '^src/study/dashboard/drivers/browser[.]ts$',
  httpxy: '^src/kubernetes/addons/ingress/drivers/proxy[.]ts$',
  'http-proxy-agent': '^src/kubernetes/images/drivers/connections[.]ts$',
  'https-proxy-agent': '^src/kubernetes/images/drivers/connections[.]ts$',
  vitest: '^src/library/runners/vitest[.]ts$',
  'jest-environment-node': '^src/library/runners/jest-environment[.]ts$',
  preact: '^src/study/(dashboard/ui|site/(ui|cluster))/',
  uplot: '^src/study/dashboard/ui/',
  diff: '^src/study/(dashboard/ui|site/(ui|cluster))/',
  '@codemirror': '^src/study/site/ui/',
  '@lezer/highlight': '^src/study/site/ui/',
  marked: '^src/study/site/ui/',
  acorn: '^src/study/site/worker/',
  'acorn-walk': '^src/study/site/worker/',
  assert: '^src/study/site/worker/',
  '@xterm/xterm': '^src/study/dashboard/ui/',
  '@xterm/addon-fit': '^src/study/dashboard/ui/',
  '@bomb.sh/tab': '^src/cli/program/completion[.]ts$',
  picocolors: '^src/cli/',
}

/**
 * Siblings that must not import each other. The group in `member` captures a sibling's name. `shared` is their common code, which must
 * not import any of them.
 */
export const islands = [
  { name: 'controllers', member: '^src/kubernetes/controllers/(?!framework/)([^/]+)/', shared: '^src/kubernetes/controllers/framework/' },
  { name: 'addons', member: '^src/kubernetes/addons/(?!framework/)([^/]+)/', shared: '^src/kubernetes/addons/framework/' },
  {
    name: 'scheduler-plugins',
    member: '^src/kubernetes/scheduler/plugins/(?!catalog)([^/]+)[.]ts$',
    shared: '^src/kubernetes/scheduler/framework/',
  },
  {
    name: 'runtimes',
    member: '^src/kubernetes/node/runtime/drivers/(?!catalog)([^/]+)/',
    shared: '^src/kubernetes/node/runtime/runtime[.]ts$',
  },
  { name: 'node-actors', member: '^src/kubernetes/node/(kubelet|proxy|dns)/', shared: '^src/kubernetes/node/(runtime|network)/' },
] as const
