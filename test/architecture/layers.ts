/**
 * The import policy. Change it in a commit of its own, with the reason.
 *
 * The folders of src/ are layers, listed from the bottom up. A layer imports only from layers below it, and only what its `may` lists:
 * a whole layer ('kernel') or a named part of one ('store:protocol'). A layer that runs in another thread is used by its parts alone.
 * A subfolder that is listed, such as 'study/site', is a layer of its own and no part of its parent.
 */
export interface Layer {
  readonly may: readonly string[]
  /** Named sets of this layer's modules: paths without `.ts`, in which `*` matches one name and a final `/` a whole folder. */
  readonly parts?: Readonly<Record<string, readonly string[]>>
}

/** The parts that every layer has, by file name. */
export const standardParts: Readonly<Record<string, readonly string[]>> = {
  /** The messages that its actors accept, and the clients that send them. */
  protocol: ['protocol', 'client', '*/protocol', '*/client'],
  /** The types of its actors' configuration. */
  config: ['config', '*/config', '*/*/config'],
  /** Its actors' behaviours. */
  actors: ['actor', '*/actor', '*/*/actor'],
}

/** What a program needs to be an actor that uses the Kubernetes API. */
const apiClient = ['base', 'kernel', 'api', 'client']

export const layers: Readonly<Record<string, Layer>> = {
  // Libraries.
  base: { may: [] },
  pki: { may: ['base'] },
  raft: { may: ['base'], parts: { messages: ['types'], node: ['node'] } },
  api: { may: ['base', 'pki'], parts: { status: ['meta/status'], duration: ['meta/duration'] } },
  flags: { may: ['base', 'api'] },
  machine: {
    may: ['base'],
    parts: {
      host: [
        'engine-host',
        'user-namespace',
        'host-tools',
        'make-directory',
        'file-in-use',
        'sync-directory',
        'host-only',
        'internal-servers',
      ],
      commands: ['spawn-command', 'command-guard'],
      files: ['atomic-write', 'make-directory', 'user-directories'],
      cache: ['cache-directory', 'launchers'],
      sockets: ['relayed-socket'],
      reaper: ['reaper'],
    },
  },
  nodejs: { may: ['base'], parts: { guards: ['environment', 'guard-load', 'guard-unbundled', 'workflow-commands'] } },
  kernel: { may: ['base', 'machine:cache', 'nodejs'], parts: { bundles: ['thread/bundle'] } },
  images: { may: ['base', 'pki', 'api:duration', 'machine:host'], parts: { hosts: ['hosts', 'drivers/node-hosts'] } },
  http: { may: ['base', 'pki', 'api:status', 'machine:sockets'], parts: { listener: ['listener'], websocket: ['drivers/websocket'] } },
  'stand-ins': { may: ['base', 'kernel', 'machine:commands'] },
  'kubelet-api': { may: ['base', 'kernel', 'api', 'http'] },

  // The store knows nothing of Kubernetes. The etcd API runs in a replica's thread and calls its service directly.
  store: {
    may: ['base', 'machine', 'kernel', 'raft'],
    parts: {
      service: ['service', 'auth/auth', 'mvcc/key-order', 'mvcc/selection'],
      disk: ['disk'],
      local: ['local-store'],
      files: ['backup/', 'drivers/disk', 'wal', 'snapshot-file'],
      restore: ['backup/replica-copy', 'backup/rewind', 'backup/write-replica', 'snapshot-file'],
    },
  },
  etcd: {
    may: ['base', 'machine:sockets', 'kernel', 'store:protocol', 'store:config', 'store:service'],
    parts: { client: ['drivers/client'] },
  },

  // Kubernetes components. Only the API server talks to the store.
  apiserver: {
    may: ['base', 'machine', 'nodejs', 'pki', 'kernel', 'api', 'flags', 'http', 'kubelet-api', 'store:protocol'],
    parts: { router: ['pipeline/router'], ports: ['ports/crypto', 'encryption/ciphers'] },
  },
  client: {
    may: ['base', 'kernel', 'api', 'flags', 'apiserver:protocol'],
    parts: { files: ['drivers/user-file', 'manifest-skim'], manifests: ['manifest-text', 'manifest-objects'] },
  },
  controllers: {
    may: [...apiClient, 'machine', 'pki'],
    parts: { framework: ['framework/'], definitions: ['catalog', 'framework/definition'], loader: ['loader'] },
  },
  scheduler: { may: [...apiClient, 'pki'] },
  node: {
    may: [...apiClient, 'machine', 'pki', 'images', 'http', 'kubelet-api', 'stand-ins'],
    parts: {
      zone: ['dns/zone', 'dns/targets', 'dns/message', 'dns/drivers/wire', 'dns/drivers/frames'],
      endpoints: ['proxy/endpoints'],
      simulated: ['kubelet/simulated', 'runtime/simulated', 'network/forwarder'],
      launchers: ['runtime/drivers/keep-server', 'runtime/drivers/*/launch', 'runtime/drivers/oci/probe'],
      'host-setup': [
        'network/ipam',
        'network/node-tables',
        'network/drivers/commands',
        'network/drivers/host-routes',
        'runtime/drivers/process/launch',
        'runtime/drivers/cri/probe',
        'runtime/drivers/cri/reset',
      ],
    },
  },
  federation: { may: [...apiClient, 'nodejs', 'controllers:framework'], parts: { hub: ['protocol', 'definitions', 'drivers/members'] } },
  addons: {
    may: [...apiClient, 'machine', 'pki', 'controllers:framework', 'apiserver:protocol', 'node:protocol', 'node:endpoints', 'store:disk'],
    parts: { definitions: ['catalog', 'framework/'], metrics: ['metrics/actor', 'metrics/definition', 'framework/definition'] },
  },

  // Tracing, what the bug finders share, and fault injection.
  trace: { may: ['base', 'machine', 'nodejs:guards', 'kernel'] },
  checks: {
    may: ['base', 'api', 'client', 'store:protocol'],
    parts: { linearizability: ['history', 'invariants/linearizable', 'invariants/model'], masking: ['secrets', 'masking/'] },
  },
  chaos: { may: [...apiClient, 'checks', 'apiserver:protocol', 'store:protocol'] },

  // The options of a cluster, and the two ways to run the components: on threads, and in the simulator.
  config: {
    may: [
      ...['base', 'api', 'client', 'machine', 'nodejs', 'pki', 'flags', 'stand-ins', 'images:hosts'],
      ...['apiserver:protocol', 'addons:definitions', 'controllers:definitions'],
    ],
    parts: { topology: ['options', 'node-config'], manifests: ['manifest-source'] },
  },
  cluster: {
    may: [
      ...apiClient,
      'machine',
      'nodejs',
      ...['pki', 'flags', 'images', 'checks', 'chaos', 'trace', 'config'],
      ...['store:protocol', 'apiserver:protocol', 'node:protocol', 'addons:protocol', 'kubelet-api:protocol'],
      ...['store:config', 'etcd:config', 'apiserver:config', 'controllers:config', 'scheduler:config', 'node:config', 'federation:config'],
      ...[
        'controllers:definitions',
        'addons:definitions',
        'federation:hub',
        'node:launchers',
        'stand-ins',
        'etcd:client',
        'http:listener',
        'http:websocket',
      ],
    ],
    parts: {
      topology: ['topology/topology', 'topology/workers'],
      entries: ['topology/entries'],
      reset: ['handle/keyspace', 'handle/reset/phases', 'handle/reset/reset', 'handle/reset/target', 'store/store-writer'],
      checks: ['drivers/runtime-checks', 'drivers/diagnostics'],
      files: [
        'drivers/data-dir',
        'drivers/delete-data-dir',
        'drivers/directory-lock',
        'drivers/mount-sources',
        'drivers/process-identity',
        'drivers/relocation',
        'drivers/inherit-paths',
        'pki/drivers/kubeconfig-file',
        'pki/drivers/merged-kubeconfigs',
      ],
      control: ['drivers/node-shell', 'control/endpoint', 'control/methods', 'control/wire'],
      pool: ['remote/pool-lease', 'remote/drivers/pool-address', 'drivers/temporary-dirs'],
      manifests: ['handle/drivers/manifests', 'handle/drivers/helm', 'handle/options'],
      kustomize: [
        'handle/drivers/kustomize',
        'handle/drivers/kustomize-tree',
        'handle/drivers/kustomize-sources',
        'handle/drivers/manifest-folder',
      ],
      backups: ['handle/store', 'store/restored', 'store/drivers/backup-files', 'store/drivers/restored-volumes'],
    },
  },
  sim: {
    may: [
      ...apiClient,
      ...[
        'pki',
        'checks',
        'chaos',
        'trace',
        'config:topology',
        'cluster:topology',
        'cluster:reset',
        'controllers:definitions',
        'controllers:loader',
        'raft:messages',
        'raft:node',
        'apiserver:router',
      ],
      ...['store:protocol', 'apiserver:protocol', 'node:protocol'],
      ...['store:actors', 'apiserver:actors', 'controllers:actors', 'scheduler:actors', 'node:actors', 'addons:metrics'],
      ...['store:disk', 'store:local', 'store:restore', 'apiserver:ports', 'http:listener', 'node:simulated'],
    ],
    parts: {
      runs: ['run', 'seeds', 'exhaustive', 'tally', 'crash-watch', 'simulation'],
      scenarios: ['own-scenario', 'own-controller', 'scenario-context', 'public-context', 'scenarios/scenario', 'scenarios/catalog'],
      tools: ['stepper/', 'coverage', 'minimize', 'replay-line'],
    },
  },

  // Tools built on those.
  'user-actors': {
    may: ['base', 'nodejs', 'kernel', 'checks:linearizability', 'trace', 'sim'],
    parts: { scenarios: ['definition', 'simulation', 'drivers/model-scope'] },
  },
  study: { may: [...apiClient, 'machine:reaper', 'nodejs', 'raft', 'chaos', 'trace', 'sim', 'user-actors', 'store:protocol'] },
  manifests: {
    may: [...apiClient, 'checks', 'chaos', 'sim', 'config:topology', 'store:protocol', 'store:local'],
    parts: {
      recordings: ['recording', 'refusal', 'objects', 'service-ranges', 'types'],
      check: ['check', 'accepted', 'types', 'finding-id', 'rehearsal-spec', 'steps', 'input/gitops', 'input/remarks', 'report/'],
      objects: ['objects', 'references', 'rules', 'input/unknown-values', 'input/assumptions'],
      scenario: ['scenario', 'rehearsal-spec'],
    },
  },
  'manifests/helm': {
    may: ['base', 'api', 'client', 'checks', 'config', 'cluster', 'apiserver:protocol', 'manifests:recordings'],
    parts: { charts: ['drivers/load', 'drivers/templates'] },
  },
  'manifests/gitops': {
    may: [
      ...['base', 'api', 'checks', 'client:files', 'client:manifests', 'machine:host', 'machine:cache'],
      ...['cluster:manifests', 'cluster:kustomize', 'manifests:check', 'manifests:objects', 'manifests/helm:charts'],
    ],
    parts: { git: ['drivers/git'] },
  },
  'manifests/drivers': {
    may: [
      ...['base', 'api', 'nodejs', 'checks:masking', 'client:files', 'config:manifests', 'cluster:entries', 'cluster:manifests'],
      ...['manifests:check', 'manifests/helm:charts', 'manifests/gitops'],
    ],
  },
  'study/playground': { may: [...apiClient, 'raft', 'checks', 'chaos', 'trace', 'sim', 'manifests'] },
  'thread-tasks': {
    may: ['base', 'api', 'nodejs', 'kernel:bundles', 'sim:runs', 'sim:scenarios', 'user-actors:scenarios', 'manifests:scenario'],
    parts: { scenarios: ['drivers/scenario-file'] },
  },
  hunt: {
    may: [
      'base',
      'machine',
      'kernel',
      'api',
      'checks',
      'chaos',
      'config',
      'cluster',
      'store:protocol',
      'apiserver:protocol',
      'apiserver:router',
      'node:zone',
      'stand-ins',
      'client:files',
    ],
    parts: { machine: ['drivers/machine', 'drivers/operator/enter-loopback'] },
  },
  'chaos-search': {
    may: ['base', 'api', 'client', 'machine:files', 'nodejs', 'checks', 'chaos', 'config', 'cluster', 'hunt:machine'],
    parts: { deployment: ['deploy', 'rollout', 'plan-cluster'] },
  },
  dashboard: {
    may: [...apiClient, 'chaos', 'cluster', 'trace', 'store:protocol', 'scheduler:protocol', 'addons:protocol', 'study:protocol'],
    parts: { ui: ['ui/'], serving: ['drivers/access', 'drivers/assets'] },
  },
  'study/site': {
    may: [
      ...apiClient,
      'machine:files',
      'trace',
      'sim',
      'user-actors',
      'manifests',
      'study',
      'study/playground',
      'dashboard:ui',
      'dashboard:serving',
    ],
  },
  join: { may: [...apiClient, 'machine', 'nodejs', 'pki', 'config', 'cluster', 'node:host-setup'] },

  // What users load. Each file of entry/ is a subpath of the package, and index.ts is its root.
  'entry/sim.ts': {
    may: [
      'base',
      'api',
      'client',
      'checks',
      'chaos',
      'nodejs',
      'cluster:entries',
      'sim:runs',
      'sim:scenarios',
      'thread-tasks:scenarios',
      ...['config:manifests', 'manifests:check', 'manifests/drivers'],
      'user-actors:scenarios',
    ],
  },
  'entry/actors.ts': { may: ['base', 'nodejs', 'trace', 'sim', 'user-actors'] },
  'entry/labs.ts': { may: ['nodejs:guards', 'study'] },
  'entry/hunt.ts': { may: ['base', 'nodejs', 'api', 'checks', 'chaos', 'cluster', 'hunt', 'client:files'] },
  'entry/dashboard.ts': { may: ['base', 'nodejs', 'cluster', 'dashboard'] },
  'entry/join.ts': { may: ['base', 'machine', 'nodejs', 'kernel', 'api:status', 'cluster', 'join'] },
  'index.ts': {
    may: [
      'base',
      'nodejs:guards',
      'kernel',
      'images',
      'chaos',
      'trace',
      'config',
      'cluster',
      'chaos-search',
      'addons:protocol',
      'federation:protocol',
    ],
  },
  runners: { may: ['base', 'nodejs:guards', 'api', 'index.ts', 'cluster:control', 'cluster:pool'], parts: { leases: ['lease'] } },
  'entry/node-test.ts': { may: ['base', 'nodejs:guards', 'index.ts', 'runners'] },
  'entry/pool.ts': { may: ['base', 'nodejs:guards', 'cluster:pool'] },

  // The command, and the programs behind it.
  'local-clusters': {
    may: [
      ...['base', 'api', 'client', 'images', 'chaos', 'trace', 'config', 'join', 'index.ts', 'entry/dashboard.ts'],
      ...['machine:files', 'machine:commands', 'nodejs', 'store:files', 'chaos-search:deployment'],
      ...['cluster:checks', 'cluster:files', 'cluster:backups', 'cluster:manifests', 'cluster:control'],
    ],
  },
  kind: { may: ['base', 'api', 'client', 'flags', 'images:hosts', 'machine:cache', 'config', 'local-clusters'] },
  container: {
    may: [
      ...['base', 'api', 'client', 'flags', 'images', 'nodejs', 'machine:commands', 'config', 'index.ts', 'local-clusters'],
      ...['cluster:files', 'cluster:manifests'],
    ],
  },
  envtest: { may: ['base', 'api', 'flags', 'nodejs', 'machine:files', 'machine:cache', 'config', 'index.ts', 'local-clusters'] },
  pool: { may: ['base', 'api', 'index.ts', 'cluster:control', 'cluster:pool', 'runners:leases', 'local-clusters'] },
  cli: {
    may: [
      ...['base', 'api', 'flags', 'client', 'images', 'checks', 'chaos', 'trace', 'config', 'nodejs', 'federation:hub', 'store:files'],
      ...['machine:files', 'machine:cache', 'machine:commands', 'machine:host'],
      ...['cluster:checks', 'cluster:files', 'cluster:backups', 'cluster:manifests', 'cluster:control', 'cluster:pool', 'cluster:entries'],
      ...[
        'sim:runs',
        'sim:scenarios',
        'sim:tools',
        'thread-tasks:scenarios',
        'manifests:check',
        'manifests/drivers',
        'manifests/gitops:git',
        'manifests/helm:charts',
      ],
      ...['study', 'study/playground', 'study/site', 'hunt', 'chaos-search', 'dashboard', 'join'],
      ...['index.ts', 'entry/hunt.ts', 'entry/dashboard.ts', 'entry/join.ts', 'local-clusters', 'kind', 'container', 'envtest'],
      'addons:definitions',
    ],
  },
}

/** The layers that assemble a program on the caller's thread. They may use Node and choose drivers. */
export const programs = 'join|entry|chaos-search|local-clusters|kind|container|envtest|pool|cli'

/** Layers that import nothing from Node and only the packages listed below, so that they are deterministic for a given seed. */
export const pure = ['base', 'pki(?!/drivers/)', 'raft', 'api', 'flags', 'checks', 'chaos']

/** Where Node may be used: the real implementations of ports, the threads themselves, and programs that run on the caller's thread. */
export const outside = `(/drivers/|^src/(machine|nodejs|kernel/thread|thread-tasks|${programs})/)`

/** Code for browsers. The package has it only as bundles, so its libraries are development dependencies. */
export const browserOnly = '^src/(dashboard/ui|study/site/(ui|worker|cluster))/'

/** Every dependency, and the modules that may import it. A new dependency starts here. */
export const packages: Readonly<Record<string, string>> = {
  '@noble/ciphers': '^src/apiserver/encryption/secretbox[.]ts$',
  '@grpc/grpc-js': '^src/(etcd/drivers/(client|server|grpc)|node/runtime/drivers/grpc)[.]ts$',
  'dns-packet': '^src/node/dns/drivers/wire[.]ts$',
  comlink: '^src/kernel/thread/control[.]ts$',
  piscina: '^src/nodejs/job-pool[.]ts$',
  msgpackr: '^src/kernel/codec[.]ts$',
  nanoid: '^src/base/ids[.]ts$',
  ws: '^src/http/drivers/[^/]+[.]ts$|^src/dashboard/drivers/',
  re2js: '^src/api/regex[.]ts$',
  valibot: '^src/base/schema[.]ts$',
  yaml: '^src/api/codec/yaml(-syntax|-values|-edit)?[.]ts$',
  jose: '^src/apiserver/drivers/crypto[.]ts$',
  commander: '^src/cli/(main|program/[^/]+)[.]ts$',
  '@noble/hashes': '^src/api/(discovery/storage-version-hash|volumes/attachment)[.]ts$',
  protobufjs: '^src/(api/(codec/protobuf|openapi/gnostic)[^/]*|etcd/codec|node/runtime/drivers/grpc)[.]ts$',
  'tar-stream': '^src/images/drivers/(tar|shell-image)[.]ts$',
  'smol-toml': '^src/images/drivers/node-hosts[.]ts$',
  ignore: '^src/manifests/gitops/drivers/flux-kustomization[.]ts$',
  picomatch: '^src/manifests/gitops/drivers/argo(-set)?[.]ts$',
  fzstd: '^src/images/drivers/tar[.]ts$',
  koffi: '^src/node/(faults/drivers/packet-socket|runtime/drivers/oci/tracer/ptrace)[.]ts$',
  httpxy: '^src/addons/ingress/drivers/proxy[.]ts$',
  'http-proxy-agent': '^src/images/drivers/connections[.]ts$',
  'https-proxy-agent': '^src/images/drivers/connections[.]ts$',
  vitest: '^src/runners/vitest[.]ts$',
  'jest-environment-node': '^src/runners/jest-environment[.]ts$',
  preact: '^src/(dashboard/ui|study/site/(ui|cluster))/',
  uplot: '^src/dashboard/ui/',
  diff: '^src/(dashboard/ui|study/site/(ui|cluster))/',
  '@codemirror': '^src/study/site/ui/',
  '@lezer/highlight': '^src/study/site/ui/',
  marked: '^src/study/site/ui/',
  acorn: '^src/study/site/worker/',
  'acorn-walk': '^src/study/site/worker/',
  assert: '^src/study/site/worker/',
  '@xterm/xterm': '^src/dashboard/ui/',
  '@xterm/addon-fit': '^src/dashboard/ui/',
  '@bomb.sh/tab': '^src/cli/program/completion[.]ts$',
  picocolors: '^src/cli/',
}

/**
 * Siblings that must not import each other. The group in `member` captures a sibling's name. `shared` is their common code, which must
 * not import any of them.
 */
export const islands = [
  { name: 'controllers', member: '^src/controllers/(?!framework/)([^/]+)/', shared: '^src/controllers/framework/' },
  { name: 'addons', member: '^src/addons/(?!framework/)([^/]+)/', shared: '^src/addons/framework/' },
  { name: 'scheduler-plugins', member: '^src/scheduler/plugins/(?!catalog)([^/]+)[.]ts$', shared: '^src/scheduler/framework/' },
  { name: 'runtimes', member: '^src/node/runtime/drivers/(?!catalog)([^/]+)/', shared: '^src/node/runtime/runtime[.]ts$' },
  { name: 'node-actors', member: '^src/node/(kubelet|proxy|dns)/', shared: '^src/node/(runtime|network)/' },
] as const
