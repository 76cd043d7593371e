/** Resolves the cluster's options into settings: applies the defaults, and checks the ranges and the rules that span options. */

import { CodedError } from '../../base/errors.js'
import { defaultKubernetesVersion, type KubernetesVersion } from '../../base/kubernetes-version.js'
import { limits } from '../../base/limits.js'
import type { NodeMount, PublishedPort } from '../../base/node-mappings.js'
import { integer, matches, type Schema } from '../../base/schema.js'
import { isAddonEnabled } from '../../kubernetes/addons/framework/names.js'
import type { ApiServerSettings } from '../../kubernetes/apiserver/protocol.js'
import type { ElectionSettings } from '../../kubernetes/client/leadership.js'
import type { StandInsConfig } from '../../kubernetes/node/stand-ins/config.js'
import { type ClusterOptions, clusterOptions, type ExternalEtcd } from './cluster-options.js'
import type { KubeletSettings } from './kubelet-settings.js'
import { requestedVersion } from './kubernetes-version.js'
import { type NodeConfig, nodeConfigsOf } from './node-config.js'
import { nodeMountsOf } from './node-mounts.js'
import { checkNodeNames, nodeNamesOf } from './node-names.js'
import { entriesOf, valueAt, withDefaults } from './option-table.js'
import { publishedPortsOf } from './published-ports.js'
import { parseRuntimes, type RuntimeName } from './runtime-preference.js'
import type { SchedulerSettings } from './scheduler-configuration.js'

export type { ClusterOptions }

/** The resolved options, as plain data. */
export interface ClusterSettings {
  readonly name: string
  readonly kubernetesVersion: KubernetesVersion
  readonly nodes: readonly NodeSettings[]
  /** By node name. */
  readonly nodeConfigs?: Readonly<Record<string, NodeConfig>>
  readonly runtime: RuntimeName
  readonly replicas: number
  readonly host: string
  /** Set for a cluster that spans hosts (multi-host.ts). */
  readonly advertiseAddress?: string
  readonly port: number
  readonly apiServers: number
  /** In MiB. */
  readonly whyHistory: number
  readonly defaultProvisioner: string
  /** If absent, the etcd API is not served. */
  readonly etcdPort?: number
  /** Replaces the built-in store. `replicas` is then 1: a single store actor forwards requests to etcd. */
  readonly externalEtcd?: ExternalEtcd
  /** On an external etcd: this host's name in Leases, and the data directory of the host that runs the built-in nodes. */
  readonly sharedHost?: { readonly identity: string; readonly nodeDirectory: string }
  readonly tlsSans?: readonly string[]
  readonly hostLoopbackPorts?: readonly number[]
  readonly publish?: readonly PublishedPort[]
  readonly nodeMounts?: readonly NodeMount[]
  readonly serviceCidr: string
  /** Directory of the port map, on hosts whose loopback has only 127.0.0.1. */
  readonly portMap?: string
  /** Kubelets keep deleted pods' logs for the logs add-on. */
  readonly retainsLogs?: boolean
  /** The cloud add-on is off, and would provide load balancers if it were on. */
  readonly couldUseCloudAddon?: boolean
  /** The system add-on is on, so a scraper can discover the components by their pods. */
  readonly hasActorPods?: boolean
  /** Simulated pods take short, fixed times, and skip the delays of their probes and hooks. */
  readonly skipsSimulatedWaits?: boolean
  readonly standIns?: StandInsConfig
  /** A controller that is activated a second time keeps its thread. */
  readonly keepsControllersActive?: boolean
  /** Unless `sharedThreads` is set, the scheduler runs on the control plane's shared thread. */
  readonly sharesSchedulerThread?: boolean
  /** On the oci runtime, NodePorts and hostPorts are not published on the host. See drivers/side-cluster.ts. */
  readonly hasOwnLoopback?: boolean
  /** Controllers ignore minReadySeconds. */
  readonly skipsMinReady?: boolean
  readonly heartbeatMs: number
  readonly electionMs: number
  /** Present only if a component flag or `disable` is set. See settings.ts. */
  readonly components?: ComponentSettings
}

/** The settings that upstream's component flags produce, as plain data. They hold the contents of files, not their paths. */
export interface ComponentSettings {
  readonly apiServer: ApiServerSettings
  /** `host`, `port` and `serviceCidr` override the cluster's settings. */
  readonly host?: string
  readonly port?: number
  readonly serviceCidr?: string
  /** --allocate-node-cidrs, --cluster-cidr and --node-cidr-mask-size. */
  readonly podRanges?: {
    readonly allocate: boolean | undefined
    readonly clusterCidr: string | undefined
    readonly maskSize: number | undefined
  }
  /** --cert-dir: the directory that the serving certificate is read from or written to. */
  readonly certDir?: string
  /** Additional CAs (PEM) for client certificate authentication. */
  readonly clientCa?: string
  /** Replaces the cluster's generated signing key (PEM). */
  readonly serviceAccountKey?: string
  readonly serving?: { readonly certificate: string; readonly key: string }
  /** --shutdown-delay-duration: how long an API server keeps serving after it starts to report that it is not ready. */
  readonly leaveMs?: number
  readonly proxy?: { readonly gatesOff?: readonly string[] }
  /** Settings that were accepted but have no effect. */
  readonly warnings?: readonly string[]
  readonly hasScheduler: boolean
  readonly hasKubelets: boolean
  readonly hasProxies: boolean
  readonly hasDns: boolean
  readonly controllersOff: readonly string[]
  /** Passed to every controller. */
  readonly controllerSettings: {
    readonly rootCa?: string
    readonly gatesOn?: readonly string[]
    readonly gatesOff?: readonly string[]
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
  /** The CAs that sign CSRs, and the certificates' lifetime. The default is the cluster's CA. Only the signing controller receives this. */
  readonly signing?: {
    readonly all?: SigningPair
    /** CAs by signer name. If this is set, a signer without an entry signs nothing. */
    readonly bySigner?: Readonly<Record<string, SigningPair>>
    readonly durationMs?: number
  }
  /** Number of concurrent reconciles, by controller name. */
  readonly workers: Readonly<Record<string, number>>
  readonly scheduler: SchedulerSettings
  readonly kubelet: KubeletSettings
  /** What single nodes have in place of those settings, by node name. */
  readonly nodeKubelets?: Readonly<Record<string, KubeletSettings>>
  /** Leader election settings, by upstream's component name. */
  readonly elections?: Readonly<Record<string, ElectionSettings>>
}

/** A CA's certificate and key, in PEM. */
export interface SigningPair {
  readonly certificate: string
  readonly key: string
}

export interface NodeSettings {
  readonly name: string
  readonly podCidr: string
  readonly ip: string
  /** It has no actors. It keeps its place, because a node's number determines its addresses. */
  readonly isSkipped?: boolean
}

/** Nodes that run containers each take a /24 of one /16. */
export const realNodesMax = 250
const { simulatedNodesMax } = limits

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
  /** The API server cannot listen on its address, or a port cannot be published. */
  | 'ListenFailed'
  /** The external etcd is unreachable or rejects the connection. */
  | 'StoreUnreachable'
  /** The external etcd holds a cluster whose CA, nodes or settings conflict with this host's. */
  | 'ClusterMismatch'
  /** This machine cannot run the oci runtime, and there is no other to fall back to. */
  | 'RuntimeUnavailable'
  /** The cluster did not become ready. */
  | 'StartFailed'
  /** A stand-in's command did not start, or has died. */
  | 'StandInFailed'
  /** The signal was aborted. */
  | 'Aborted'
  /** No actor of this name. */
  | 'NoSuchActor'

function refuse(option: string, value: unknown, must: string): never {
  throw new CodedError('InvalidOption', `Cannot start a cluster: ${option} is ${JSON.stringify(value)}, it must be ${must}`, {
    details: { option },
  })
}

function checkRange(option: string, value: unknown, range: Schema<unknown> | undefined): void {
  if (value !== undefined && range && !matches(range, value)) refuse(option, value, range.expected)
}

/** Checks the ranges that the table of options declares. Throws 'InvalidOption'. */
export function checkRanges(options: ClusterOptions): void {
  for (const { path, option } of entriesOf(clusterOptions)) checkRange(path.join('.'), valueAt(options, path), option.range)
}

/** Throws 'InvalidOption', with details {option}. */
export function resolveOptions(options: ClusterOptions): ClusterSettings {
  const [runtime = 'oci'] = parseRuntimes(options.runtime)
  checkRanges(options)
  const { advertiseAddress, etcdPort } = options
  const { name, replicas, port, apiServers, raftProfile, ...defaulted } = withDefaults(clusterOptions, options)
  const { nodes = advertiseAddress ? 0 : defaulted.nodes, host = advertiseAddress ?? defaulted.host } = options
  checkRange('nodes', nodes, integer(0, runtime === 'sim' ? simulatedNodesMax : realNodesMax))
  checkRange('port', port, integer(0, 65_536 - apiServers))
  checkRange('etcdPort', etcdPort, integer(0, 65_536 - replicas))
  const externalEtcd = externalEtcdOf(options)
  const simulated = runtime === 'sim'
  const { hostLoopbackPorts = [] } = options
  if (hostLoopbackPorts.length > 0 && (simulated || advertiseAddress))
    refuse('hostLoopbackPorts', hostLoopbackPorts, 'omitted with the sim runtime and with advertiseAddress, where no pod runs on this host')
  // kind's usual file sets only the folder of the hosts.toml files, and must also work on runtimes that pull nothing.
  const { mirrors = [], tls = [] } = options.containerdRegistry ?? {}
  const entries = { ...options, containerdRegistry: [...mirrors, ...tls] }
  for (const option of ['registryMirrors', 'insecureRegistries', 'containerdRegistry'] as const)
    if (entries[option]?.length && (runtime !== 'oci' || advertiseAddress))
      refuse(option, options[option], 'omitted unless pods run on the oci runtime, because no other pulls images with it')
  checkNodeNames(nodes, options.nodeNames)
  const names = nodeNamesOf(nodes, options.nodeNames)
  const allNodes = names.map((node, i) => nodeSettings(node, i + 1, simulated))
  const { skipNodes = [] } = options
  if (!skipNodes.every((skipped) => allNodes.some((node) => node.name === skipped)))
    refuse('skipNodes', skipNodes, `among the cluster's ${nodes} nodes`)
  const configured = Object.entries(nodeConfigsOf(options, names)).filter(([node]) => !skipNodes.includes(node))
  return {
    name,
    ...(configured.length > 0 && { nodeConfigs: Object.fromEntries(configured) }),
    kubernetesVersion: requestedVersion(options) ?? defaultKubernetesVersion,
    nodes: allNodes.map((node) => (skipNodes.includes(node.name) ? { ...node, isSkipped: true } : node)),
    runtime,
    replicas: externalEtcd ? 1 : replicas,
    host,
    ...(advertiseAddress === undefined ? {} : { advertiseAddress }),
    port,
    apiServers,
    whyHistory: defaulted.whyHistory,
    defaultProvisioner: defaulted.defaultProvisioner,
    ...(etcdPort === undefined ? {} : { etcdPort }),
    ...(externalEtcd ? { externalEtcd } : {}),
    ...(options.tlsSans ? { tlsSans: options.tlsSans } : {}),
    ...(hostLoopbackPorts.length > 0 ? { hostLoopbackPorts } : {}),
    ...nodeMappingsOf(options, runtime, names),
    ...(isAddonEnabled(options.addons, 'cloud') || options.advertiseAddress ? {} : { couldUseCloudAddon: true }),
    ...(isAddonEnabled(options.addons, 'system') ? { hasActorPods: true } : {}),
    ...(isAddonEnabled(options.addons, 'logs') ? { retainsLogs: true } : {}),
    // Pods of the process runtime have no network namespaces, so Service addresses must be on the loopback network.
    serviceCidr: simulated ? '10.96.0.0/16' : '127.96.0.0/16',
    heartbeatMs: raftProfile === 'fast' ? 10 : 50,
    electionMs: raftProfile === 'fast' ? 100 : 500,
  }
}

function nodeMappingsOf(
  options: ClusterOptions,
  runtime: RuntimeName,
  nodeNames: readonly string[],
): Pick<ClusterSettings, 'publish' | 'nodeMounts'> {
  const { publish = [], nodeMounts = [], advertiseAddress, disable = [] } = options
  if (publish.length + nodeMounts.length === 0) return {}
  const option = publish.length > 0 ? 'publish' : 'nodeMounts'
  if (advertiseAddress) refuse(option, options[option], 'omitted with advertiseAddress, where a node has the ports and paths of its host')
  if (runtime !== 'oci') refuse(option, options[option], `omitted on the ${runtime} runtime. Use --runtime oci, or --in docker`)
  if (nodeNames.length === 0 || disable.includes('kubelet')) refuse(option, options[option], 'omitted in a cluster without nodes')
  return { publish: publishedPortsOf(publish, nodeNames), nodeMounts: nodeMountsOf(nodeMounts, nodeNames) }
}

function externalEtcdOf({ store, replicas, etcdPort, backup, pki, takeOver }: ClusterOptions): ExternalEtcd | undefined {
  if (!store && (pki || takeOver)) refuse(pki ? 'pki' : 'takeOver', pki ?? takeOver, 'omitted without an external etcd (--store)')
  if (!store) return undefined
  const { certificate, key } = store.etcd
  if ((certificate === undefined) !== (key === undefined))
    refuse('store.etcd', { certificate, key }, 'a certificate and its key, or neither')
  if (replicas !== undefined) refuse('replicas', replicas, 'omitted with an external etcd')
  if (etcdPort !== undefined) refuse('etcdPort', etcdPort, 'omitted with an external etcd')
  if (backup) refuse('backup', backup, 'omitted with an external etcd; use etcdctl snapshot save')
  return store.etcd
}

export function nodeSettings(name: string, number: number, simulated: boolean): NodeSettings {
  if (!simulated) return { name, podCidr: `127.244.${number}.0/24`, ip: `127.244.${number}.1` }
  const host = number + 1
  return { name, podCidr: `10.${244 + (number >> 8)}.${number & 255}.0/24`, ip: `172.30.${host >> 8}.${host & 255}` }
}

/** Whether any component flag or node size is set, or any component is disabled. */
export function saysComponents(options: ClusterOptions): boolean {
  if (options.nodeCapacity?.length || options.nodeKubeletArgs?.length) return true
  const { kubeApiServer, kubeControllerManager, kubeScheduler, kubelet, kubeProxy, disable = [] } = options
  return disable.length > 0 || [kubeApiServer, kubeControllerManager, kubeScheduler, kubelet, kubeProxy].some((one) => one !== undefined)
}

/** Adds the component settings, including their overrides of the addresses. */
export function withComponents(settings: ClusterSettings, components: ComponentSettings): ClusterSettings {
  if (components.apiServer.secondaryServiceCidr && settings.runtime !== 'sim')
    refuse('runtime', settings.runtime, "sim when kube-apiserver's --service-cluster-ip-range has an IPv6 range")
  const kubelets = [components.kubelet, ...Object.values(components.nodeKubelets ?? {})]
  if (settings.runtime === 'sim' && kubelets.some((kubelet) => (kubelet.logFileBytesMax ?? kubelet.logFilesMax) !== undefined))
    refuse(
      'runtime',
      settings.runtime,
      "one that runs containers when the kubelet's log rotation is set, because simulated logs are not rotated",
    )
  const { host = settings.host, port = settings.port, serviceCidr = settings.serviceCidr } = components
  return { ...settings, host, port, serviceCidr, components }
}

/** Moves the node, pod and Service addresses into the cluster's share of the loopback network (cluster/threads/drivers/loopback.ts). */
export function withLoopbackShare(settings: ClusterSettings, number: number): ClusterSettings {
  return {
    ...settings,
    serviceCidr: settings.components?.serviceCidr ?? `127.${number - 127}.0.0/16`,
    nodes: settings.nodes.map((node, i) => ({ ...node, podCidr: `127.${number}.${i + 1}.0/24`, ip: `127.${number}.${i + 1}.1` })),
  }
}
