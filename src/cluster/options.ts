/** What a cluster can be told, its defaults, and what is refused. */

import { isAddonEnabled } from '../addons/framework/names.js'
import type { ApiServerSettings } from '../apiserver/protocol.js'
import { CodedError } from '../base/errors.js'
import { limits } from '../base/limits.js'
import type { ElectionSettings } from '../client/leadership.js'
import type { FederationOptions } from '../federation/protocol.js'
import type { ComponentArguments } from './arguments/catalogue.js'
import type { KubeletSettings } from './arguments/kubelet-settings.js'
import type { SchedulerSettings } from './arguments/scheduler-configuration.js'
import type { BackupOptions } from './backup-options.js'
import { parseRuntimes, type RuntimeName, type RuntimePreference } from './runtime-preference.js'
import type { StartOptions } from './testing/options.js'

/** Options of createCluster(). All are optional. */
export interface ClusterOptions extends ComponentArguments, StartOptions {
  /** Name of the cluster and of its kubeconfig context (`troupe-<name>`). Default 'troupe'. A DNS label. */
  readonly name?: string
  /** Nodes, named node-1, node-2, ... Default 3; at most 250, or 2,000 with the 'sim' runtime. */
  readonly nodes?: number
  /** Container runtime, or a preference list such as 'oci,process'. Default 'process'. A data directory created with 'oci' keeps it. */
  readonly runtime?: RuntimePreference
  /** Store replicas: 1, 3 or 5. Default 3, or the number that a snapshot was restored with. */
  readonly replicas?: number
  /** Address the API server listens on. Default 127.0.0.1. */
  readonly host?: string
  /**
   * The IPv4 address at which other hosts reach this one, for a cluster that they can join; see docs/guides/join.md. `host` then
   * defaults to it, and `nodes` to 0.
   */
  readonly advertiseAddress?: string
  /** Port of the API server; 0 picks a free one. Default 0. */
  readonly port?: number
  /**
   * Number of API servers, 1 to 5, on consecutive ports from `port`. `cluster.servers` lists their URLs. The kubeconfig uses the first.
   * Default 1.
   */
  readonly apiServers?: number
  /** Serves the etcd API over TLS, one port per replica starting here; 0 picks free ports. See `cluster.etcd`. Off by default. */
  readonly etcdPort?: number
  /**
   * Uses an external etcd instead of the built-in store. It must be reachable at start. Cannot be combined with `replicas`, `etcdPort`
   * or `backup`.
   */
  readonly store?: { readonly etcd: ExternalEtcd }
  /**
   * With `store`: a file with the keys that control-plane hosts share. It is written if it does not exist.
   * See docs/guides/high-availability.md.
   */
  readonly pki?: string
  /** With `store`: takes over the data of a stopped cluster whose CA or data directory is lost. Its credentials stop working. */
  readonly takeOver?: boolean
  /** Additional DNS names and IP addresses for the API server's certificate, such as a load balancer's. */
  readonly tlsSans?: readonly string[]
  /** Where the cluster keeps its state. Without it the cluster is ephemeral: a temporary directory that stop() removes. */
  readonly dataDir?: string
  /** A kubeconfig file to merge this cluster into, as its current context. A cluster without `dataDir` removes its entries when it stops. */
  readonly kubeconfig?: string
  /** Seeds the actors' random number generators. Key generation and thread timing are not seeded. */
  readonly seed?: string
  /** Aborting it cancels the start, or stops the running cluster. */
  readonly signal?: AbortSignal
  /**
   * Milliseconds for which an actor's event loop may be blocked before the actor is restarted; 0 turns this off. Time spent waiting
   * for a CPU does not count. Default 5,000, and 500 during an injected hang.
   */
  readonly hangMs?: number
  /**
   * Spare threads to keep ready for each role: a successor that finds one starts at once. At most 4; each costs as much memory as an
   * actor that does nothing, about 10 MiB. Default: one in all, for every role but the API server; 0: none.
   */
  readonly spares?: number
  /** Actor names or roles (`*` is a wildcard) to run as child processes, so that a kill is a real SIGKILL. Default none. */
  readonly processes?: readonly string[]
  /**
   * Names or roles (`*` is a wildcard) of actors that share worker threads to save memory: controllers, the scheduler and simulated
   * nodes. A hang then restarts every actor of the thread. Simulated nodes also share when there are more than 10, unless this is `[]`.
   */
  readonly sharedThreads?: readonly string[]
  /** Raft timing: 'default' (heartbeat 50 ms, election 500 ms) or 'fast' (10 ms, 100 ms). */
  readonly raftProfile?: 'default' | 'fast'
  /**
   * Installs the Chaos Mesh and ChaosPlan CRDs and runs the experiments applied to them. Default false; `cluster.chaos.install()` does
   * the same later.
   */
  readonly chaos?: boolean
  /** Add-ons to enable: 'all', or any of 'metrics', 'logs', 'cloud' and 'ingress'. See docs/guides/addons.md. Default 'none'. */
  readonly addons?: string | readonly string[]
  /** Options of the enabled add-ons, such as `{ logs: { maxSize: '1Gi' } }`. */
  readonly addonOptions?: Readonly<Record<string, Readonly<Record<string, string | number | boolean | undefined>>>>
  /** Makes the cluster a federation hub, which runs no pods and propagates objects to members; see docs/guides/federation.md. */
  readonly federation?: boolean | FederationOptions
  /** Writes periodic store snapshots to a directory; see docs/guides/backup.md. Off by default. */
  readonly backup?: BackupOptions
  /** Receives the log records of all actors. Without it the cluster prints nothing. */
  readonly onLog?: (record: {
    at: number
    level: string
    actor: string
    message: string
    fields?: Readonly<Record<string, unknown>>
  }) => void
}

/** Connection settings for an external etcd. `ca`, `certificate` and `key` are paths of PEM files. */
export interface ExternalEtcd {
  /** URLs of its members: https://host:port, or http://host:port. */
  readonly endpoints: readonly string[]
  /** CA bundle used to verify the etcd servers. Default: the system's trusted CAs. */
  readonly ca?: string
  readonly certificate?: string
  readonly key?: string
  /** Prefix for every key, so that clusters can share one etcd. Default '': keys start with /registry/, as upstream. */
  readonly prefix?: string
}

/** ClusterOptions with every default in place, as plain data. */
export interface ClusterSettings {
  readonly name: string
  readonly nodes: readonly NodeSettings[]
  readonly runtime: RuntimeName
  readonly replicas: number
  readonly host: string
  /** Set for a cluster that spans hosts (multi-host.ts). */
  readonly advertiseAddress?: string
  readonly port: number
  readonly apiServers: number
  /** Absent: etcd's API is not served. */
  readonly etcdPort?: number
  /** In place of the replicas, of which there is then one by name. */
  readonly externalEtcd?: ExternalEtcd
  /** On an external etcd: this host's name in Leases, and the data directory of the host that runs the built-in nodes. */
  readonly sharedHost?: { readonly identity: string; readonly nodeDirectory: string }
  readonly tlsSans?: readonly string[]
  readonly serviceCidr: string
  /** Directory of the port map, on hosts whose loopback has only 127.0.0.1. */
  readonly portMap?: string
  /** Kubelets keep deleted pods' logs for the logs add-on. */
  readonly retainsLogs?: boolean
  readonly heartbeatMs: number
  readonly electionMs: number
  /** What was said in the words of upstream's components (arguments/settings.ts); absent: nothing. */
  readonly components?: ComponentSettings
}

/** What upstream's flags change, as plain data; files have been read. */
export interface ComponentSettings {
  readonly apiServer: ApiServerSettings
  /** In place of the options of the same names. */
  readonly host?: string
  readonly port?: number
  readonly serviceCidr?: string
  /** --allocate-node-cidrs, --cluster-cidr and --node-cidr-mask-size. */
  readonly podRanges?: {
    readonly allocate: boolean | undefined
    readonly clusterCidr: string | undefined
    readonly maskSize: number | undefined
  }
  /** Where the serving certificate is taken from or written to. */
  readonly certDir?: string
  /** PEM of further CAs whose client certificates are users. */
  readonly clientCa?: string
  /** PEM, in place of the cluster's own. */
  readonly serviceAccountKey?: string
  readonly serving?: { readonly certificate: string; readonly key: string }
  /** How long the API servers serve on after they have said that they will stop. */
  readonly leaveMs?: number
  readonly hasScheduler: boolean
  readonly hasKubelets: boolean
  readonly hasProxies: boolean
  readonly hasDns: boolean
  readonly controllersOff: readonly string[]
  /** For every controller. */
  readonly controllerSettings: {
    readonly rootCa?: string
    readonly gatesOn?: readonly string[]
    readonly nodeGraceMs?: number
    readonly nodeStartupGraceMs?: number
    readonly nodeMonitorMs?: number
    readonly podsEndedMax?: number
    readonly disableForceDetach?: boolean
    readonly endpointsPerSliceMax?: number
    readonly legacyTokenUnusedMs?: number
    readonly autoscaling?: {
      readonly periodMs?: number
      readonly downscaleWindowMs?: number
      readonly tolerance?: number
      readonly cpuInitializationMs?: number
      readonly initialReadinessMs?: number
    }
    readonly eviction?: {
      readonly rate?: number
      readonly secondaryRate?: number
      readonly unhealthyPart?: number
      readonly smallZoneNodes?: number
    }
  }
  /** By whom certificates are signed and for how long; absent: by the cluster's own CA. Only the controller that signs is told. */
  readonly signing?: {
    readonly all?: SigningPair
    /** Signer to its own CA; the others sign nothing then. */
    readonly bySigner?: Readonly<Record<string, SigningPair>>
    readonly durationMs?: number
  }
  /** Reconciles at once, by controller. */
  readonly workers: Readonly<Record<string, number>>
  readonly scheduler: SchedulerSettings
  readonly kubelet: KubeletSettings
  /** By upstream's component name. */
  readonly elections?: Readonly<Record<string, ElectionSettings>>
}

/** A CA's certificate and key, PEM. */
export interface SigningPair {
  readonly certificate: string
  readonly key: string
}

export interface NodeSettings {
  readonly name: string
  /** Pods' addresses on the node. */
  readonly podCidr: string
  /** The node's own address. */
  readonly ip: string
}

/** Nodes that run containers each take a /24 of one /16. */
const realNodesMax = 250
const { simulatedNodesMax } = limits
const sparesMax = 4
const apiServersMax = 5

/** Error codes of createCluster(). */
export type ClusterErrorCode =
  /** An option is out of range, or a component flag is unknown or unsupported. */
  | 'InvalidOption'
  /** A configuration file is unreadable or invalid. */
  | 'FileUnusable'
  /** A running cluster is using the data directory. */
  | 'DataDirInUse'
  /** The data directory is not writable, or contains other data. */
  | 'DataDirUnusable'
  /** The API server cannot listen on its address. */
  | 'ListenFailed'
  /** The external etcd is unreachable or rejects the connection. */
  | 'StoreUnreachable'
  /** The external etcd holds a cluster whose CA, nodes or settings conflict with this host's. */
  | 'ClusterMismatch'
  /** This machine cannot run the oci runtime, and there is no other to fall back to. */
  | 'RuntimeUnavailable'
  /** The cluster did not become ready. */
  | 'StartFailed'
  /** The signal was aborted. */
  | 'Aborted'
  /** No actor of this name. */
  | 'NoSuchActor'

function refuse(option: string, value: unknown, must: string): never {
  throw new CodedError('InvalidOption', `Cannot start a cluster: ${option} is ${JSON.stringify(value)}, it must be ${must}`, {
    details: { option },
  })
}

/** Defaults and checks. Throws code 'InvalidOption', details {option}. */
export function resolveOptions(options: ClusterOptions): ClusterSettings {
  const [runtime = 'process'] = parseRuntimes(options.runtime)
  const { advertiseAddress, nodes = advertiseAddress ? 0 : 3, host = advertiseAddress ?? '127.0.0.1' } = options
  const { name = 'troupe', replicas = 3, port = 0, raftProfile = 'default' } = options
  if (!/^[a-z0-9]([-a-z0-9]{0,38}[a-z0-9])?$/.test(name)) refuse('name', name, 'at most 40 lower-case letters, digits and dashes')
  const nodesMax = runtime === 'sim' ? simulatedNodesMax : realNodesMax
  if (!Number.isInteger(nodes) || nodes < 0 || nodes > nodesMax) refuse('nodes', nodes, `an integer from 0 to ${nodesMax}`)
  if (![1, 3, 5].includes(replicas)) refuse('replicas', replicas, '1, 3 or 5')
  if (!Number.isInteger(port) || port < 0 || port > 65_535) refuse('port', port, 'an integer from 0 to 65535')
  const { etcdPort, apiServers = 1 } = options
  if (!Number.isInteger(apiServers) || apiServers < 1 || apiServers > apiServersMax)
    refuse('apiServers', apiServers, `an integer from 1 to ${apiServersMax}`)
  if (port + apiServers > 65_536) refuse('port', port, `an integer from 0 to ${65_536 - apiServers}`)
  if (etcdPort !== undefined && (!Number.isInteger(etcdPort) || etcdPort < 0 || etcdPort + replicas > 65_536))
    refuse('etcdPort', etcdPort, `an integer from 0 to ${65_536 - replicas}`)
  if (!['default', 'fast'].includes(raftProfile)) refuse('raftProfile', raftProfile, "'default' or 'fast'")
  if (options.hangMs !== undefined && !(options.hangMs >= 0)) refuse('hangMs', options.hangMs, 'a number of milliseconds, or 0')
  const { startTimeoutMs = 1 } = options
  if (!(startTimeoutMs > 0)) refuse('startTimeoutMs', startTimeoutMs, 'a positive number of milliseconds')
  const { spares = 0 } = options
  if (!Number.isInteger(spares) || spares < 0 || spares > sparesMax) refuse('spares', spares, `an integer from 0 to ${sparesMax}`)
  const externalEtcd = externalEtcdOf(options)
  const { directory, intervalMs = 1_000, keep = 1 } = options.backup ?? { directory: '.' }
  if (directory === '') refuse('backup.directory', directory, 'a directory')
  if (!Number.isInteger(intervalMs) || intervalMs < 1_000) refuse('backup.intervalMs', intervalMs, 'an integer from 1000')
  if (!Number.isInteger(keep) || keep < 1) refuse('backup.keep', keep, 'an integer from 1')
  const simulated = runtime === 'sim'
  return {
    name,
    nodes: Array.from({ length: nodes }, (_, i) => nodeSettings(i + 1, simulated)),
    runtime,
    replicas: externalEtcd ? 1 : replicas,
    host,
    ...(advertiseAddress === undefined ? {} : { advertiseAddress }),
    port,
    apiServers,
    ...(etcdPort === undefined ? {} : { etcdPort }),
    ...(externalEtcd ? { externalEtcd } : {}),
    ...(options.tlsSans ? { tlsSans: options.tlsSans } : {}),
    ...(isAddonEnabled(options.addons, 'logs') ? { retainsLogs: true } : {}),
    // Without network namespaces an address must be one that this machine's loopback answers.
    serviceCidr: simulated ? '10.96.0.0/16' : '127.96.0.0/16',
    heartbeatMs: raftProfile === 'fast' ? 10 : 50,
    electionMs: raftProfile === 'fast' ? 100 : 500,
  }
}

function externalEtcdOf({ store, replicas, etcdPort, backup, pki, takeOver }: ClusterOptions): ExternalEtcd | undefined {
  if (pki === '') refuse('pki', pki, 'the path of a file')
  if (!store && (pki || takeOver)) refuse(pki ? 'pki' : 'takeOver', pki ?? takeOver, 'omitted without an external etcd (--store)')
  if (!store) return undefined
  const { endpoints, certificate, key } = store.etcd
  const isUrl = (text: string): boolean => /^https?:\/\/(\[[0-9a-fA-F:]+\]|[^/:[\]]+):\d+\/?$/.test(text)
  if (endpoints.length === 0 || !endpoints.every(isUrl))
    refuse('store.etcd.endpoints', endpoints, "etcd's URLs, each as https://HOST:PORT or http://HOST:PORT")
  if ((certificate === undefined) !== (key === undefined))
    refuse('store.etcd', { certificate, key }, 'a certificate and its key, or neither')
  if (replicas !== undefined) refuse('replicas', replicas, 'omitted with an external etcd')
  if (etcdPort !== undefined) refuse('etcdPort', etcdPort, 'omitted with an external etcd')
  if (backup) refuse('backup', backup, 'omitted with an external etcd; use etcdctl snapshot save')
  return store.etcd
}

function nodeSettings(number: number, simulated: boolean): NodeSettings {
  const name = `node-${number}`
  if (!simulated) return { name, podCidr: `127.244.${number}.0/24`, ip: `127.244.${number}.1` }
  const host = number + 1
  return { name, podCidr: `10.${244 + (number >> 8)}.${number & 255}.0/24`, ip: `172.30.${host >> 8}.${host & 255}` }
}

/** Whether anything is said of a component, or one is left out. */
export function saysComponents(options: ComponentArguments): boolean {
  const { kubeApiServer, kubeControllerManager, kubeScheduler, kubelet, kubeProxy, disable = [] } = options
  return disable.length > 0 || [kubeApiServer, kubeControllerManager, kubeScheduler, kubelet, kubeProxy].some((one) => one !== undefined)
}

/** The settings with what upstream's flags change of them. */
export function withComponents(settings: ClusterSettings, components: ComponentSettings): ClusterSettings {
  const { host = settings.host, port = settings.port, serviceCidr = settings.serviceCidr } = components
  return { ...settings, host, port, serviceCidr, components }
}

/** The settings with the addresses of a share of the loopback network (drivers/loopback.ts). */
export function withLoopbackShare(settings: ClusterSettings, number: number): ClusterSettings {
  return {
    ...settings,
    serviceCidr: settings.components?.serviceCidr ?? `127.${number - 127}.0.0/16`,
    nodes: settings.nodes.map((node, i) => ({ ...node, podCidr: `127.${number}.${i + 1}.0/24`, ip: `127.${number}.${i + 1}.1` })),
  }
}
