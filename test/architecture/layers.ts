/**
 * Who may import whom. A statement of policy: change it in its own commit, with a reason.
 *
 * `may`   folders of src/ whose every module may be imported.
 * `faces` folders of which only protocol.ts and client.ts may be imported: other actors live in other threads, so all
 *         that one component can know of another is the messages it speaks.
 * `also`  single modules, mostly ports.
 */
export interface Layer {
  readonly may: readonly string[]
  readonly faces?: readonly string[]
  readonly also?: readonly string[]
}

export const layers: Readonly<Record<string, Layer>> = {
  // The bottom: functions of their arguments.
  base: { may: [] },
  telemetry: { may: ['base'] },
  raft: { may: ['base'] },
  api: { may: ['base'] },
  // The image store knows nothing of clusters, so the CLI can use it without one.
  images: { may: ['base'], also: ['^src/kernel/drivers/(user-namespace|host-tools)[.]ts$'] },
  // What actors are made of, and what runs off them.
  kernel: { may: ['base', 'telemetry'] },
  // One of them is the library that plays runs, itself or by the pool.
  jobs: {
    may: ['base', 'api', 'chaos', 'client'],
    also: [
      '^src/sim/(run|exhaust|tally|crash-watch|own-scenario|own-controller|stagehand|scenarios/(scenario|catalogue))[.]ts$',
      '^src/kernel/thread/(platform|pool|option-types)[.]ts$',
      '^src/cluster/entries[.]ts$',
      '^src/user-actors/(definition|simulation)[.]ts$',
    ],
  },
  // The store speaks Raft and knows no Kubernetes; everyone above the API server knows no store.
  store: { may: ['base', 'telemetry', 'kernel', 'raft'] },
  // etcd's API lives in a replica's thread: it calls what the replica does and not by messages, so that keys may be any bytes.
  etcd: { may: ['base', 'kernel'], faces: ['store'], also: ['^src/store/(service|config|mvcc/(key-order|selection)|auth/auth)[.]ts$'] },
  client: { may: ['base', 'telemetry', 'kernel', 'api'], faces: ['apiserver'] },
  // The HTTPS listener and the streaming protocols, shared by the API server and the kubelet.
  http: { may: ['base'], also: ['^src/api/meta/status[.]ts$', '^src/kernel/drivers/relayed-socket[.]ts$'] },
  // The kubelet's routes. The kubelet serves them over HTTPS, and the API server for local nodes.
  'kubelet-api': { may: ['base', 'kernel', 'api', 'http'] },
  // A server shows its flags: their table, which is data alone, is kept with those of the other components.
  apiserver: {
    may: ['base', 'telemetry', 'kernel', 'api', 'http', 'kubelet-api'],
    faces: ['store'],
    also: ['^src/cluster/arguments/(kube-apiserver|in-force)[.]ts$'],
  },
  controllers: { may: ['base', 'telemetry', 'kernel', 'api', 'client'] },
  scheduler: { may: ['base', 'telemetry', 'kernel', 'api', 'client'] },
  node: { may: ['base', 'telemetry', 'kernel', 'api', 'client', 'images', 'http', 'kubelet-api'] },
  // Its actors are written like controllers. Registering a member reads a kubeconfig on the caller's thread.
  federation: {
    may: ['base', 'kernel', 'api', 'client'],
    also: ['^src/controllers/framework/', '^src/cluster/(arguments/credential-files|drivers/argument-files)[.]ts$'],
  },
  // Add-ons are written like controllers. Their definitions are typed by the cluster's settings.
  addons: {
    may: ['base', 'telemetry', 'kernel', 'api', 'client'],
    faces: ['apiserver', 'node'],
    also: [
      '^src/controllers/framework/',
      '^src/cluster/(options|topology|leader-election|pod-network)[.]ts$',
      '^src/node/proxy/endpoints[.]ts$',
      '^src/store/disk[.]ts$',
    ],
  },
  // What a run's messages are turned into for people who study them; it reads what actors leave behind and runs none.
  trace: { may: ['base', 'telemetry', 'kernel'] },
  // What goes wrong on purpose, and the judges of what came of it; of components they know what is asked of them alone.
  chaos: { may: ['base', 'telemetry', 'kernel', 'api', 'client'], faces: ['apiserver', 'store'] },
  // Two ways to put it together: threads, and one thread under a seed.
  cluster: {
    may: ['base', 'telemetry', 'kernel', 'api', 'client', 'chaos', 'trace', 'images'],
    faces: ['store', 'apiserver', 'node'],
    // The runtime server is a process of the cluster's, like its threads; its launcher is all the cluster knows of it.
    // Whether an etcd of one's own answers is found out before anything is started that needs it.
    // The activator's configuration is typed by trigger.ts.
    also: [
      '^src/controllers/framework/activation/trigger[.]ts$',
      '^src/addons/(catalog[.]ts$|framework/|[^/]+/(protocol|client)[.]ts$)',
      '^src/node/runtime/drivers/(keep-server|process/launch|oci/(launch|probe))[.]ts$',
      '^src/etcd/drivers/client[.]ts$',
      '^src/federation/(protocol|definitions|drivers/members)[.]ts$',
      // exec() and portForward() reach pods on other hosts by WebSocket.
      '^src/(http/(listener|drivers/websocket)|kubelet-api/protocol)[.]ts$',
    ],
  },
  sim: {
    may: ['base', 'telemetry', 'kernel', 'api', 'client', 'chaos', 'trace'],
    faces: ['store', 'apiserver', 'node'],
    also: [
      '^src/cluster/(topology|options)[.]ts$',
      '/actor[.]ts$',
      '^src/controllers/catalog[.]ts$',
      '^src/store/disk[.]ts$',
      // The names of bugs on purpose, so that one there is not is refused.
      '/mutants[.]ts$',
      // The types of messages between replicas, so that coverage knows which of them never came.
      '^src/raft/types[.]ts$',
      '^src/node/runtime/(simulated|runtime)[.]ts$',
      // The router's reading of a path, so that who reads along knows requests as the faults at the API mean them.
      '^src/apiserver/(ports/crypto|pipeline/router|encryption/ciphers)[.]ts$',
      '^src/http/listener[.]ts$',
      '^src/node/kubelet/simulated[.]ts$',
      '^src/node/network/forwarder[.]ts$',
    ],
  },
  // Lessons: small casts on the simulator, each with one mistake in it; some put the core of Raft on stage themselves.
  study: { may: ['base', 'telemetry', 'kernel', 'raft', 'api', 'client', 'chaos', 'trace', 'sim'], faces: ['store'] },
  // troupe/actors: a user's own actors, on the kernel's threads or in the simulator.
  'user-actors': { may: ['base', 'kernel', 'trace', 'sim'], also: ['^src/jobs/user-module[.]ts$'] },
  // Test runner integrations use a cluster as any other program does.
  runners: { may: ['base', 'api'], also: ['^src/index[.]ts$'] },
  // Drives a live cluster and an external process. It has its own entry point, so src/index.ts does not load it.
  hunt: {
    may: ['base', 'kernel', 'api', 'chaos', 'cluster'],
    faces: ['store', 'apiserver'],
    also: ['^src/(apiserver/pipeline/router|sim/directed/variety|client/drivers/user-file)[.]ts$'],
  },
  // Runs beside the supervisor, so it works without the API server. It has its own entry point. ui/ runs in a browser.
  dashboard: {
    may: ['base', 'kernel', 'api', 'client', 'chaos', 'cluster', 'trace'],
    faces: ['store', 'scheduler', 'addons', 'study'],
  },
  // Assembles one node's actors for a cluster that runs elsewhere, and prepares the host for them. It has its own entry point.
  join: {
    may: ['base', 'kernel', 'api', 'client', 'cluster'],
    also: [
      '^src/node/network/(ipam|node-tables|drivers/(commands|host-routes))[.]ts$',
      '^src/node/runtime/drivers/(process/launch|cri/(probe|reset))[.]ts$',
    ],
  },
  cli: {
    may: ['join', 'dashboard', 'hunt', 'base', 'api', 'client', 'chaos', 'trace', 'study', 'images'],
    also: [
      '^src/sim/stepper/',
      '^src/(index|sim/(run|tally|replay-line|minimize|world|exhaust|coverage|directed/points|scenarios/scenario)|jobs/scenario-file|cluster/entries|cluster/drivers/(data-dir|directory-lock|kubeconfig-file|process-identity|argument-files))[.]ts$',
      '^src/federation/(protocol|drivers/members)[.]ts$',
      // Upstream's flags are taken apart where they are typed; the tables are the cluster's.
      '^src/cluster/arguments/(catalogue|config-file|parse)[.]ts$',
      '^src/kernel/thread/(platform|pool)[.]ts$',
      // `troupe store` reads and writes the files of a store that does not run.
      '^src/store/(backup/|drivers/disk[.]ts$|(wal|wal-record|snapshot-file|disk)[.]ts$)',
      '^src/cluster/(store|restored|drivers/backup-files)[.]ts$',
    ],
  },
}

/** Folders that import no package and nothing of Node's, so that a seed decides all they do. */
export const pure = ['base', 'telemetry', 'raft', 'api', 'chaos']

/** Where the outside world may be touched: a port's real implementation, and the thread itself. */
export const outside = '(/drivers/|^src/(kernel/thread|jobs|cli)/)'

/** Every package we depend on, and the modules that know it. A new dependency starts here. */
export const packages: Readonly<Record<string, string>> = {
  '@noble/ciphers': '^src/apiserver/encryption/secretbox[.]ts$',
  '@grpc/grpc-js': '^src/(etcd/drivers/(client|server|grpc)|node/runtime/drivers/grpc)[.]ts$',
  'dns-packet': '^src/node/dns/drivers/wire[.]ts$',
  comlink: '^src/kernel/thread/control[.]ts$',
  piscina: '^src/kernel/thread/pool[.]ts$',
  msgpackr: '^src/kernel/codec[.]ts$',
  nanoid: '^src/base/ids[.]ts$',
  ws: '^src/http/drivers/[^/]+[.]ts$|^src/dashboard/drivers/',
  re2js: '^src/api/regex[.]ts$',
  yaml: '^src/api/codec/yaml(-syntax|-values|-edit)?[.]ts$',
  jose: '^src/apiserver/drivers/crypto[.]ts$',
  commander: '^src/cli/(main|program/[^/]+)[.]ts$',
  '@noble/hashes': '^src/api/(discovery/storage-version-hash|volumes/attachment)[.]ts$',
  protobufjs: '^src/(api/(codec/protobuf|openapi/gnostic)[^/]*|etcd/codec|node/runtime/drivers/grpc)[.]ts$',
  'tar-stream': '^src/images/drivers/tar[.]ts$',
  fzstd: '^src/images/drivers/tar[.]ts$',
  httpxy: '^src/addons/ingress/drivers/proxy[.]ts$',
  'http-proxy-agent': '^src/images/drivers/http[.]ts$',
  'https-proxy-agent': '^src/images/drivers/http[.]ts$',
  vitest: '^src/runners/vitest[.]ts$',
  'jest-environment-node': '^src/runners/jest-environment[.]ts$',
  preact: '^src/dashboard/ui/',
  uplot: '^src/dashboard/ui/',
  diff: '^src/dashboard/ui/',
  '@xterm/xterm': '^src/dashboard/ui/',
  '@xterm/addon-fit': '^src/dashboard/ui/',
  picocolors: '^src/cli/',
}

/**
 * Siblings that must not know each other. The group in `member` is a sibling's name; `shared` is what they have in
 * common, and it must not know any of them.
 */
export const islands = [
  { name: 'controllers', member: '^src/controllers/(?!framework/)([^/]+)/', shared: '^src/controllers/framework/' },
  { name: 'addons', member: '^src/addons/(?!framework/)([^/]+)/', shared: '^src/addons/framework/' },
  { name: 'scheduler-plugins', member: '^src/scheduler/plugins/(?!catalog)([^/]+)[.]ts$', shared: '^src/scheduler/framework/' },
  { name: 'runtimes', member: '^src/node/runtime/drivers/(?!catalog)([^/]+)/', shared: '^src/node/runtime/runtime[.]ts$' },
  { name: 'node-actors', member: '^src/node/(kubelet|proxy|dns)/', shared: '^src/node/(runtime|network)/' },
] as const
