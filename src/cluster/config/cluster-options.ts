/**
 * The one description of the cluster's options. An entry gives the option's TypeScript type, default, validation, field in the
 * configuration file and flag of `troupe up`. Its doc comment appears in the declarations and on the manual's site.
 */

import {
  anyArray,
  anyObject,
  callback,
  custom,
  either,
  integer,
  list,
  matches,
  number,
  orOff,
  signal,
  string,
  strings,
  where,
} from '../../base/schema.js'
import type { KubeApiServerArguments } from '../../kubernetes/flags/kube-apiserver.js'
import type { KubeControllerManagerArguments } from '../../kubernetes/flags/kube-controller-manager.js'
import type { KubeProxyArguments } from '../../kubernetes/flags/kube-proxy.js'
import type { KubeSchedulerArguments } from '../../kubernetes/flags/kube-scheduler.js'
import type { KubeletArguments } from '../../kubernetes/flags/kubelet.js'
import type { StandIn } from '../../kubernetes/node/stand-ins/config.js'
import { historyMebibytesDefault } from '../../kubernetes/why/history.js'
import { containerdRegistry } from './containerd-registry.js'
import type { ManifestSource } from './manifest-source.js'
import {
  componentFlags,
  count,
  group,
  milliseconds,
  type OptionsOf,
  option,
  switchable,
  text,
  texts,
  toggle,
  toggleOrGroup,
  typed,
} from './option-table.js'
import type { RuntimePreference } from './runtime-preference.js'

const isEtcdUrl = (url: string): boolean => /^https?:\/\/(\[[0-9a-fA-F:]+\]|[^/:[\]]+):\d+\/?$/.test(url)
const isMirror = (mirror: string): boolean => /^(\*|[^=/*,\s]+)=(off|https?:\/\/[^@,\s]+)$/.test(mirror)
const textOrTexts = { inCall: either(string, strings), inFile: either(string, list(string)), format: 'text' } as const

const etcdOptions = {
  /** URLs of etcd's members: https://host:port, or http://host:port. */
  endpoints: option(texts, {
    required: true,
    range: where(strings, "etcd's URLs, each as https://HOST:PORT or http://HOST:PORT", (urls) => urls.length > 0 && urls.every(isEtcdUrl)),
    flag: '--store <store>',
    format: 'etcdUrls',
    help: 'Use an external etcd instead of the built-in store: etcd=URL[,URL...]',
  }),
  /** Path of the CA bundle (PEM) used to verify the etcd servers. Default: the system's trusted CAs. */
  ca: option(text, {
    flag: '--etcd-cafile <file>',
    format: 'absolutePath',
    help: 'With --store: CA bundle (PEM) used to verify the etcd servers',
  }),
  /** Path of the client certificate (PEM). */
  certificate: option(text, {
    flag: '--etcd-certfile <file>',
    format: 'absolutePath',
    help: 'With --store: client certificate (PEM) for etcd',
  }),
  /** Path of the client key (PEM). */
  key: option(text, { flag: '--etcd-keyfile <file>', format: 'absolutePath', help: 'With --store: client key (PEM) for etcd' }),
  /** Prefix for every key, so that clusters can share one etcd. Default '': keys start with /registry/, as upstream. */
  prefix: option(text, { flag: '--etcd-prefix <prefix>', help: 'With --store: prefix for every key, so that clusters can share one etcd' }),
}

/** Connection settings for an external etcd. */
export interface ExternalEtcd extends OptionsOf<typeof etcdOptions> {}

const storeOptions = {
  /** Connection settings for the external etcd. */
  etcd: option(group<ExternalEtcd>(etcdOptions), { required: true }),
}

export const backupOptions = {
  /** Directory for the snapshot files; created if missing. */
  directory: option(text, {
    required: true,
    range: where(string, 'a directory', Boolean),
    flag: '--backup-dir <dir>',
    format: 'absolutePath',
    help: 'Write periodic store snapshots to this directory',
  }),
  /** Milliseconds between two snapshots, at least 1,000. Default 3,600,000 (an hour). */
  intervalMs: option(milliseconds, {
    default: 3_600_000,
    range: integer(1_000),
    flag: '--backup-interval <time>',
    help: 'With --backup-dir: time between snapshots',
  }),
  /** Number of snapshots to keep. Default 24. */
  keep: option(count, {
    default: 24,
    range: integer(1),
    flag: '--backup-keep <n>',
    help: 'With --backup-dir: number of snapshots to keep',
  }),
}

/** Options for periodic store snapshots. */
export interface BackupOptions extends OptionsOf<typeof backupOptions> {}

export const federationOptions = {
  /** Milliseconds for which a member must fail its probes before its replicas move away, and pass them before they return. Default 30,000. */
  failureThresholdMs: option(milliseconds, {
    default: 30_000,
    flag: '--cluster-failure-threshold <time>',
    help: 'With --federation: time until a failing member loses its replicas',
  }),
}

/** Options of a federation hub. */
export interface FederationOptions extends OptionsOf<typeof federationOptions> {}

const containerOptions = {
  /** The engine that runs the container: 'docker' or 'podman'. */
  engine: option(typed<'docker' | 'podman'>(text), {
    required: true,
    range: custom("'docker' or 'podman'", (engine) => engine === 'docker' || engine === 'podman'),
    flag: '--in <engine>',
    help: 'Run an oci cluster in one container of docker or podman, as on macOS and Windows',
  }),
  /** The image on which the container's image is built. Default: Node 26 on Debian 12. */
  baseImage: option(text, {
    range: where(string, 'the name of an image', (name) => /^\w\S*$/.test(name)),
    flag: '--base-image <image>',
    help: "With --in: base of the container's image (default: node:26-bookworm-slim)",
  }),
}

/** Options of a cluster that runs in a container. */
export interface ContainerOptions extends OptionsOf<typeof containerOptions> {}

type AddonOptions = Readonly<Record<string, Readonly<Record<string, string | number | boolean | undefined>>>>
type LogListener = (record: {
  at: number
  level: string
  actor: string
  message: string
  fields?: Readonly<Record<string, unknown>>
}) => void

export const stopGraceRange = integer(0, 3_600_000)

export const clusterOptions = {
  /** Name of the cluster and of its kubeconfig context (`troupe-<name>`). Default 'troupe'. A DNS label. */
  name: option(text, {
    default: 'troupe',
    range: where(string, 'at most 40 lower-case letters, digits and dashes', (name) => /^[a-z0-9]([-a-z0-9]{0,38}[a-z0-9])?$/.test(name)),
    flag: '--name <name>',
    help: 'Cluster name',
    isOneOff: true,
  }),
  /**
   * Kubernetes version: '1.34' to '1.37'. Default: the version of the data directory, or '1.36' for a new one. A data directory
   * can move to a newer version but not back. See docs/reference/kubernetes-versions.md.
   */
  kubernetesVersion: option(typed<string>({ inCall: either(string, number), inFile: either(string, number), format: 'text' }), {
    flag: '--kubernetes-version <version>',
    help: "Kubernetes version: 1.34 to 1.37 (default: the data directory's version, or 1.36)",
    // The data directory itself records it, also for the library.
    isOneOff: true,
  }),
  /** Number of nodes, named node-1, node-2, ... Default 3; at most 250, or 2,000 with the 'sim' runtime. */
  nodes: option(count, { default: 3, flag: '--nodes <n>', help: 'Number of nodes' }),
  /** Names of the first nodes, in place of node-1, node-2, ... The nodes of a data directory cannot be renamed. */
  nodeNames: option(texts, {
    flag: '--node-names <names>',
    help: 'Names of the first nodes, separated by commas (default: node-1, node-2, ...)',
  }),
  /** Labels of single nodes, each as 'NODE:KEY=VALUE', such as 'node-2:tier=db'. A configuration file can also list them under `nodes`. */
  nodeLabels: option(texts, { flag: '--node-label <node:key=value>', format: 'repeated', help: 'Label one node (repeatable)' }),
  /** Taints of single nodes, each as 'NODE:KEY[=VALUE]:EFFECT', such as 'node-2:dedicated=db:NoSchedule'. */
  nodeTaints: option(texts, { flag: '--node-taint <node:key=value:effect>', format: 'repeated', help: 'Taint one node (repeatable)' }),
  /**
   * Folders and files of this machine to mount on the nodes, for hostPath volumes, each as 'HOST_PATH:NODE_PATH[:ro][@NODE]'. Without a
   * node, all nodes have it. Needs the oci runtime. See docs/guides/storage.md.
   */
  nodeMounts: option(texts, {
    flag: '--node-mount <host-path:node-path>',
    format: 'nodeMounts',
    help: 'Mount a folder or file of this machine on the nodes; append :ro for read-only, @NODE for one node (repeatable)',
  }),
  /**
   * Sizes of all nodes or of one, each as '[NODE:]RESOURCE=QUANTITY', such as 'cpu=4' or 'node-2:example.com/gpu=2'. Default: the
   * machine's size, or 8 CPUs and 32 GiB with the 'sim' runtime. See docs/reference/node-resources.md.
   */
  nodeCapacity: option(texts, {
    flag: '--node-capacity <[node:]name=amount>',
    format: 'repeated',
    help: 'Capacity of all nodes or of one, such as cpu=4 or node-2:memory=8Gi (repeatable)',
  }),
  /** Kubelet flags of single nodes, each as 'NODE:NAME=VALUE', such as 'node-2:max-pods=20'. Each replaces that flag of `kubelet`. */
  nodeKubeletArgs: option(texts, {
    flag: '--node-kubelet-arg <node:name=value>',
    format: 'repeated',
    help: 'Set a kubelet flag on one node (repeatable)',
  }),
  /** Names of nodes that `nodes` covers but that are not started, such as `['node-2']`. `troupe up` sets it for nodes that were removed. */
  skipNodes: option(texts, {
    isOneOff: true,
    flag: '--skip-nodes <names>',
    help: 'Nodes to leave out as if they had been removed, such as node-2',
  }),
  /**
   * Container runtime, or a preference list such as 'oci,sim'. Default 'auto', which is the runtime of the data directory, or 'oci' for a
   * new cluster. 'process' and 'sim' are used only if you name them. A cluster without nodes needs no runtime.
   */
  runtime: option(typed<RuntimePreference>(textOrTexts), {
    default: 'auto',
    flag: '--runtime <list>',
    format: 'runtimes',
    help: "Container runtime: oci or cri (real images), process (host programs), sim (pods run nothing), or a list such as oci,sim. auto is oci, or the data directory's",
  }),
  /** Only for `troupe start` and `troupe up`: runs the cluster in a Docker or Podman container; see docs/guides/clusters.md. */
  container: option({
    ...group<ContainerOptions>(containerOptions),
    inCall: custom<ContainerOptions>('left out, because only "troupe up" can start a container', () => false),
  }),
  /** Address the API server listens on. Default 127.0.0.1. */
  host: option(text, { default: '127.0.0.1', flag: '--host <address>', help: 'Address the API server listens on' }),
  /**
   * The IPv4 address at which other hosts reach this one, for a cluster that they can join; see docs/guides/machines.md. `host` then
   * defaults to it, and `nodes` to 0.
   */
  advertiseAddress: option(text, {
    flag: '--advertise-address <ip>',
    help: 'Listen on this address and let other hosts join; --nodes then defaults to 0',
  }),
  /** Port of the API server; 0 reuses the data directory's previous port or picks a free one. Default 0. */
  port: option(count, {
    default: 0,
    range: integer(0, 65_535),
    flag: '--port <port>',
    help: 'API server port; 0 reuses the previous port or picks a free one',
  }),
  /**
   * Number of API servers, 1 to 5, on consecutive ports from `port`. `cluster.servers` lists their URLs. The kubeconfig uses the first.
   * Default 1.
   */
  apiServers: option(count, {
    default: 1,
    range: integer(1, 5),
    flag: '--api-servers <n>',
    help: 'Number of API servers, on consecutive ports from --port',
  }),
  /** MiB of memory in which each API server keeps the causes of recent writes for `why()`, at most 256. 0 records none. Default 12. */
  whyHistory: option(count, {
    default: historyMebibytesDefault,
    range: integer(0, 256),
    flag: '--why-history <MiB>',
    help: 'Size of the history of causes for `troupe why`; 0 turns it off',
  }),
  /** Store replicas: 1, 3 or 5. Default 3, or the number that a snapshot was restored with. */
  replicas: option(count, {
    default: 3,
    range: where(number, '1, 3 or 5', (replicas) => [1, 3, 5].includes(replicas)),
    flag: '--replicas <n>',
    help: 'Number of store replicas: 1, 3 or 5',
  }),
  /** Serves the etcd API over TLS, one port per replica starting here; 0 picks free ports. See `cluster.etcd`. Off by default. */
  etcdPort: option(count, {
    flag: '--etcd-port <port>',
    help: 'Serve the etcd API, one port per replica starting here; 0 picks free ports',
  }),
  /**
   * Uses an external etcd instead of the built-in store. It must be reachable at start. Cannot be combined with `replicas`, `etcdPort`
   * or `backup`.
   */
  store: option(switchable(group<{ readonly etcd: ExternalEtcd }>(storeOptions))),
  /**
   * With `store`: a file with the keys that control-plane hosts share. It is written if it does not exist.
   * See docs/guides/machines.md.
   */
  pki: option(text, {
    range: where(string, 'the path of a file', Boolean),
    flag: '--pki <file>',
    help: 'With --store: keys that control-plane hosts share; the file is written if it does not exist',
    isPath: true,
  }),
  /** With `store`: takes over the data of a stopped cluster whose CA or data directory is lost. Its credentials stop working. */
  takeOver: option(toggle, {
    flag: '--take-over',
    help: 'With --store: take over a stopped cluster whose CA or data directory is lost',
    isOneOff: true,
  }),
  /** Additional DNS names and IP addresses for the API server's certificate, such as a load balancer's. */
  tlsSans: option(texts, {
    flag: '--tls-san <name>',
    format: 'repeated',
    help: "Add a DNS name or IP address to the API server's certificate (repeatable)",
  }),
  /**
   * Ports of the nodes to publish on this machine, each as '[ADDRESS:][HOST_PORT:]PORT[/udp][@NODE]'. The address defaults to
   * 127.0.0.1. Host port 0 picks a free one, which `cluster.publishedPorts` has. Needs the oci runtime. See docs/guides/networking.md.
   */
  publish: option(texts, {
    flag: '--publish <[host-port:]port>',
    format: 'publishedPorts',
    help: 'Publish a hostPort, NodePort, Ingress or LoadBalancer port on 127.0.0.1; in full, [ADDRESS:][HOST_PORT:]PORT[/udp][@NODE] (repeatable)',
  }),
  /**
   * Ports of the host's loopback that pods on the oci runtime reach at `host.troupe.internal`, over TCP and UDP. Pods on the process
   * runtime reach all of them. Default none.
   */
  hostLoopbackPorts: option(typed<readonly number[]>({ inCall: anyArray, inFile: list(number), format: 'integers' }), {
    range: where(anyArray, 'port numbers from 1 to 65535', (ports) => ports.every((port) => matches(integer(1, 65_535), port))),
    flag: '--host-loopback-port <port>',
    help: "Let pods reach this port of the host's 127.0.0.1 at host.troupe.internal (repeatable)",
  }),
  /**
   * Where the cluster keeps its state. Without it createCluster() uses a temporary directory that stop() removes, and `troupe up` uses
   * $XDG_DATA_HOME/troupe/NAME.
   */
  dataDir: option(text, { flag: '--data-dir <dir>', help: 'Data directory (default: $XDG_DATA_HOME/troupe/NAME)', isOneOff: true }),
  /**
   * Provisioner of the default StorageClass, `standard`, when that class is created. Default 'kubernetes.io/host-path'. With
   * 'rancher.io/local-path' the class is like kind's: a claim waits for its first pod, and its volume stays on that pod's node.
   */
  defaultProvisioner: option(typed<'kubernetes.io/host-path' | 'rancher.io/local-path'>(text), {
    default: 'kubernetes.io/host-path',
    range: custom(
      "'kubernetes.io/host-path' or 'rancher.io/local-path'",
      (name) => name === 'kubernetes.io/host-path' || name === 'rancher.io/local-path',
    ),
    flag: '--default-provisioner <name>',
    help: "Provisioner of a new cluster's default StorageClass; with rancher.io/local-path, claims wait for a pod, as in kind",
  }),
  /**
   * Whether writes to the data directory are flushed. Without it they survive a crash of the cluster, but not of the machine. Default:
   * true with `dataDir`, and false in a temporary directory.
   */
  fsync: option(toggle, { flag: '--fsync', help: 'Flush writes to disk even in a temporary cluster', isOneOff: true }),
  /** A kubeconfig file to merge this cluster into, as its current context. A cluster without `dataDir` removes its entries when it stops. */
  kubeconfig: option(switchable(text), {
    flag: '--kubeconfig <file>',
    format: 'textOrNone',
    help: 'Merge the cluster into this kubeconfig file and make it the current context',
    isPath: true,
  }),
  /** Name of the kubeconfig's context, cluster and user. Default: `troupe-<name>`. */
  contextName: option(text, {
    range: where(string, 'a name without spaces', (name) => /^\S+$/.test(name)),
    flag: '--context-name <name>',
    help: 'Name of the kubeconfig context (default: troupe-NAME)',
  }),
  /** Mirrors for the pulls of pods on the oci runtime, each as 'REGISTRY=URL'. They precede those of `TROUPE_REGISTRY_MIRRORS`. */
  registryMirrors: option(texts, {
    range: where(strings, 'mirrors, each as REGISTRY=URL or REGISTRY=off, without credentials', (mirrors) => mirrors.every(isMirror)),
    flag: '--registry-mirror <registry=url>',
    format: 'repeated',
    help: "Try this mirror first for pods' pulls from a registry (repeatable)",
  }),
  /** Registries, each as 'HOST[:PORT]', from which pods on the oci runtime may pull over plain HTTP or unverified TLS. */
  insecureRegistries: option(texts, {
    range: where(strings, 'registries, each as HOST[:PORT]', (hosts) => hosts.every((host) => /^[\w.:[\]-]+$/.test(host))),
    flag: '--insecure-registry <host>',
    format: 'repeated',
    help: 'Let pods pull from this registry over plain HTTP or unverified TLS (repeatable)',
  }),
  /** The registry settings of containerd's config.toml, for pods on the oci runtime. A kind file's containerd patches set it; see docs/reference/kind.md. */
  containerdRegistry: option({ inCall: containerdRegistry, inFile: containerdRegistry }),
  /**
   * Installs the Chaos Mesh and ChaosPlan CRDs and runs the experiments applied to them. Default false; `cluster.chaos.install()` does
   * the same later.
   */
  chaos: option(switchable(toggle), {
    flag: '--chaos',
    help: 'Install the Chaos Mesh and ChaosPlan CRDs and run the experiments applied to them',
  }),
  /**
   * Add-ons to enable: any of 'metrics', 'logs', 'cloud', 'ingress' and 'system', or 'all'. See docs/reference/addons.md.
   * Default 'none', but 'all' for `troupe start`, and for `troupe up` without a command.
   */
  addons: option(switchable(textOrTexts), {
    flag: '--addons <list>',
    help: 'Add-ons to enable: all, none, or a list of metrics, logs, cloud, ingress and system (default: all; none with a command)',
  }),
  /** Options of the enabled add-ons, such as `{ logs: { maxSize: '1Gi' } }`. */
  addonOptions: option(typed<AddonOptions>({ inCall: orOff(anyObject), inFile: anyObject }), {
    flag: '--addon-option <addon.name=value>',
    format: 'addonOptions',
    help: 'Set an option of an add-on (repeatable)',
  }),
  /** Makes the cluster a federation hub, which runs no pods and propagates objects to members; see docs/guides/machines.md. */
  federation: option(toggleOrGroup<FederationOptions>(federationOptions), {
    flag: '--federation',
    help: 'Start a federation hub, which runs no pods and propagates objects to member clusters',
  }),
  /** A file or list of fixed replies and commands that answer for the ports and exec of simulated pods; see docs/reference/stand-ins.md. */
  standIns: option(typed<string | readonly StandIn[]>({ inCall: either(string, anyArray), inFile: either(string, anyArray) }), {
    flag: '--stand-ins <file>',
    format: 'absolutePath',
    help: 'Replies and commands that answer for simulated pods',
  }),
  /** Applied before createCluster() resolves, and part of the state that reset() returns to. */
  manifests: option(typed<ManifestSource>({ inCall: either(string, either(anyObject, anyArray)), inFile: list(string) }), {
    flag: '--manifests <paths...>',
    format: 'repeated',
    help: 'Files or folders to apply at start',
    isOneOff: true,
  }),
  /** Milliseconds that the cluster may take to become ready. Default 60,000, plus 250 for each node. */
  startTimeoutMs: option(milliseconds, {
    range: where(number, 'a positive number of milliseconds', (ms) => ms > 0),
    flag: '--start-timeout <time>',
    help: 'Fail if the cluster is not ready after this long (default: 60s, plus 250ms per node)',
  }),
  /**
   * Milliseconds that containers get to exit when the cluster stops, at most an hour. Default 10,000 with `dataDir`, 1,000 for
   * `troupe up --ephemeral`, and otherwise 0, which kills them. See docs/guides/clusters.md.
   */
  stopGraceMs: option(milliseconds, {
    range: stopGraceRange,
    flag: '--stop-grace-period <time>',
    help: 'Time that containers get to exit when the cluster stops (default: 10s; 1s with --ephemeral; 0 with a command)',
  }),
  /** Flags of kube-apiserver, by upstream's names without the leading dashes: `{ 'anonymous-auth': false }`. See docs/reference/flags.md. */
  kubeApiServer: option(componentFlags<KubeApiServerArguments>(), {
    flag: '--kube-apiserver-arg <name=value>',
    help: 'Set a kube-apiserver flag (repeatable)',
  }),
  /** Flags of kube-controller-manager. */
  kubeControllerManager: option(componentFlags<KubeControllerManagerArguments>(), {
    flag: '--kube-controller-manager-arg <name=value>',
    help: 'Set a kube-controller-manager flag (repeatable)',
  }),
  /** Flags of kube-scheduler. */
  kubeScheduler: option(componentFlags<KubeSchedulerArguments>(), {
    flag: '--kube-scheduler-arg <name=value>',
    help: 'Set a kube-scheduler flag (repeatable)',
  }),
  /** Flags of the kubelet, for all nodes. */
  kubelet: option(componentFlags<KubeletArguments>(), {
    flag: '--kubelet-arg <name=value>',
    help: 'Set a kubelet flag on all nodes (repeatable)',
  }),
  /** Flags of kube-proxy, for all nodes. */
  kubeProxy: option(componentFlags<KubeProxyArguments>(), {
    flag: '--kube-proxy-arg <name=value>',
    help: 'Set a kube-proxy flag on all nodes (repeatable)',
  }),
  /** Components to leave out: 'scheduler', 'kubelet', 'proxy', 'dns', 'controllers', or a controller's name. */
  disable: option(texts, {
    flag: '--disable <actors>',
    format: 'addedList',
    help: 'Components to leave out, separated by commas: scheduler, kubelet, proxy, dns, controllers, or controller names',
  }),
  /**
   * Names or roles (`*` is a wildcard) of actors that share worker threads to save memory: controllers, the scheduler and simulated
   * nodes. A hang then restarts every actor of the thread. Simulated nodes also share when there are more than 10, unless this is `[]`.
   */
  sharedThreads: option(texts, {
    flag: '--shared-threads <actors>',
    help: 'Actor names or roles that share threads to save memory, separated by commas; "" for none',
  }),
  /** Actor names or roles (`*` is a wildcard) to run as child processes, so that a kill is a real SIGKILL. Default none. */
  processes: option(texts, {
    flag: '--processes <actors>',
    help: 'Actor names or roles to run as child processes, separated by commas',
  }),
  /**
   * Spare threads to keep ready for each role, so that a restarted actor starts at once. At most 4; each costs as much memory as an
   * idle actor, about 10 MiB. Default: two in all, for every role but the API server; 0: none.
   */
  spares: option(count, {
    range: integer(0, 4),
    flag: '--spares <n>',
    help: 'Spare threads per role, for faster restarts (default: two in all)',
  }),
  /**
   * Milliseconds for which an actor's event loop may be blocked before the actor is restarted; 0 turns this off. Time spent waiting
   * for a CPU does not count. Default 5,000, and 500 during an injected hang.
   */
  hangMs: option(milliseconds, {
    range: where(number, 'a number of milliseconds, or 0', (ms) => ms >= 0),
    flag: '--hang-timeout <time>',
    help: 'Restart an actor whose event loop is blocked for this long; 0 turns this off (default: 5s)',
  }),
  /** Raft timing: 'default' (heartbeat 50 ms, election timeout 500 ms) or 'fast' (10 ms, 100 ms). */
  raftProfile: option(typed<'default' | 'fast'>(text), {
    default: 'default',
    range: custom("'default' or 'fast'", (profile) => profile === 'default' || profile === 'fast'),
    flag: '--raft-profile <profile>',
    help: 'Raft timing: default, or fast for shorter heartbeats and elections',
  }),
  /**
   * Seeds the actors' random number generators. Key generation and thread timing are not seeded. Uids and generated names follow the seed
   * only in a new cluster without an external etcd, because they would otherwise repeat the stored ones.
   */
  seed: option(typed<string>({ ...text, inCall: either(string, number) }), {
    flag: '--seed <seed>',
    help: "Seed for the actors' random number generators",
  }),
  /** Writes periodic store snapshots to a directory; see docs/guides/storage.md. Off by default. */
  backup: option(switchable(group<BackupOptions>(backupOptions))),
  /** Aborting it cancels the start, or stops the running cluster. */
  signal: option({ inCall: signal }),
  /** Receives the log records of all actors. Without it the cluster prints nothing. */
  onLog: option(typed<LogListener>({ inCall: orOff(callback) })),
}

/** Options of createCluster(). All are optional. */
export interface ClusterOptions extends OptionsOf<typeof clusterOptions> {}
