/**
 * Builds the supervision tree from the settings. It is a pure function, used on threads and in the simulator, and alone decides how
 * actors are grouped and in which order they start and stop:
 *
 *   troupe (one-for-one, all at once)
 *   ├── store (one-for-one): store-1, store-2, store-3
 *   ├── api (one-for-one): apiserver, apiserver-2, ...
 *   ├── control-plane (one-for-one): scheduler, the controllers and their activator, dns where Pods have a network
 *   └── nodes (one-for-one): for each node its kubelet and its proxy
 *
 * With an external etcd, store-1 is the only store actor, and forwards calls to it.
 *
 * A restart never affects siblings. An actor whose peer dies sees a failed call or watch, and continues with the new incarnation.
 */

import { loopbackForPods } from '../../../base/cluster-names.js'
import { limits } from '../../../base/limits.js'
import type { PublishedPort } from '../../../base/node-mappings.js'
import type { ChildSpec, SupervisorSpec } from '../../../kernel/supervision/child-spec.js'
import { nodeTtlAnnotation, zeroTtlNodesMax } from '../../../kubernetes/api/meta/controller-defaults.js'
import type { ApiServerConfig } from '../../../kubernetes/apiserver/config.js'
import type { KubeletClientPki } from '../../../kubernetes/apiserver/kubelets/protocol.js'
import type { KubeletConfig } from '../../../kubernetes/node/kubelet/config.js'
import type { EtcdListener } from '../../../store/config.js'
import { kubeletLabelsOf } from '../../config/node-config.js'
import { mountsOfNode, volumeFoldersOf } from '../../config/node-mounts.js'
import type { ClusterSettings, NodeSettings } from '../../config/options.js'
import type { ClusterPki, EtcdPki, FrontProxyPki } from '../pki/pki.js'
import { controllerAccounts, controllerWorkers, prefillOf } from './controllers.js'
import { kwokObstacle } from './kwok.js'
import { electionOf, electorOf } from './leader-election.js'
import type { NameServer } from './name-server.js'
import { apiServerNetwork, dnsNetwork, hasScrapeTargets, podRangesOf, proxyNetwork } from './pod-network.js'
import { supervisor, worker } from './workers.js'

/** The paths, ports and keys that are prepared before the tree is built. */
export interface ClusterEnvironment {
  /** The data directory, as an absolute path. Each replica and node has a folder in it. */
  readonly directory: string
  /** False if the store need not survive a crash of the machine. Default: true. */
  readonly syncs?: boolean
  /**
   * Whether a new cluster's objects are created as controllers would leave them, which saves starting those controllers' threads. The
   * simulator leaves it off, to test that work too.
   */
  readonly prefills?: boolean
  /** Controllers are activated ahead of their work. Only threads take long enough to start. */
  readonly followsHints?: boolean
  readonly pki: ClusterPki
  /** Absent where extension servers cannot be reached, as in the simulator. */
  readonly frontProxy?: FrontProxyPki
  readonly kubeletPki?: KubeletClientPki
  /** The port the API server listens on; 0 where there are no sockets. */
  readonly port: number
  /** The ports of the second and later API servers. */
  readonly morePorts?: readonly number[]
  /** The option `publish`, with a free port in place of each 0. */
  readonly published?: readonly PublishedPort[]
  /** Absent: the cluster has no DNS. */
  readonly nameServer?: NameServer
  /** Path of the runtime server's socket; '' where containers are simulated. */
  readonly runtimeSocket: string
  /** What this machine lacks for ext4 on loop devices. Checked only for the oci runtime. */
  readonly loopObstacle?: string | undefined
  /** The etcd API's port for each replica, if the API is served. */
  readonly etcd?: { readonly ports: readonly number[]; readonly pki: EtcdPki }
  /** An external etcd that replaces the replicas. Certificates and the key are PEM text. */
  readonly externalEtcd?: {
    readonly endpoints: readonly string[]
    readonly ca?: string
    readonly certificate?: string
    readonly key?: string
    readonly prefix: string
  }
  /** Whether this start creates the store, and its cluster ID. Default: a new store without an ID. */
  readonly store?: { readonly founding: boolean; readonly cluster: string }
  /** Whether the store may hold what another start wrote. An external etcd always may. */
  readonly hasEarlierData?: boolean
}

export function replicaNames(replicas: number): string[] {
  return Array.from({ length: replicas }, (_, i) => `store-${i + 1}`)
}

/** The whole cluster as a child spec. */
export function topology(settings: ClusterSettings, environment: ClusterEnvironment): SupervisorSpec {
  const replicas = replicaNames(settings.replicas)
  return supervisor(
    'troupe',
    [
      storeTree(settings, environment),
      supervisor('api', apiServers(settings, environment, replicas)),
      supervisor('control-plane', controlPlane(settings, environment)),
      supervisor(
        'nodes',
        settings.nodes.filter(({ isSkipped }) => !isSkipped).map((node) => nodeSupervisor(node, settings, environment)),
        5,
      ),
    ],
    3,
  )
}

/** A replica loads all its data before it is ready. The timeout is long so that a slow machine can start with a full store. */
const replicaStartMs = 600_000

/** The store's subtree. createStore() runs it alone. */
export function storeTree(
  settings: ClusterSettings,
  environment: Pick<ClusterEnvironment, 'directory' | 'syncs' | 'etcd' | 'externalEtcd' | 'store'>,
): SupervisorSpec {
  const replicas = replicaNames(settings.replicas)
  const { externalEtcd } = environment
  if (externalEtcd)
    return supervisor(
      'store',
      replicas.map((name) => worker('store-proxy', name, externalEtcd)),
    )
  const peers = replicas.map((name, i) => ({ id: i + 1, name }))
  const workers = peers.map(({ id, name }) => ({
    ...worker('store-replica', name, {
      id,
      peers,
      directory: `${environment.directory}/${name}`,
      tickMs: settings.heartbeatMs,
      electionTicks: settings.electionMs / settings.heartbeatMs,
      ...(environment.etcd ? { etcd: etcdListener(settings, environment.etcd, id) } : {}),
      ...(environment.syncs === false ? { syncs: false } : {}),
      ...environment.store,
    }),
    startMs: replicaStartMs,
  }))
  // A power cut or a chaos plan ends all replicas at once, so the limit grows with their number.
  return supervisor('store', workers, 10 * Math.max(3, workers.length))
}

/** A replica's etcd listener, with the client URLs of all replicas. */
function etcdListener({ host }: ClusterSettings, { ports, pki }: NonNullable<ClusterEnvironment['etcd']>, id: number): EtcdListener {
  const clientUrls = Object.fromEntries(urlsOf(host, ports).map((url, i) => [i + 1, [url]]))
  const { serverCertificate: certificate, serverKey: key, caCertificate: clientCa } = pki
  return { host, port: ports[id - 1] as number, clientUrls, tls: { certificate, key, clientCa } }
}

/** The URLs at which this machine reaches these ports. */
export function urlsOf(host: string, ports: readonly number[]): string[] {
  const name = host.includes(':') ? `[${host}]` : host === '0.0.0.0' ? '127.0.0.1' : host
  return ports.map((port) => `https://${name}:${port}`)
}

function controlPlane(settings: ClusterSettings, environment: ClusterEnvironment): ChildSpec[] {
  const { components, kubernetesVersion } = settings
  const { nameServer } = environment
  return [
    // The scheduler's settings hold plugin names as plain strings, which the scheduler checks when it starts.
    ...(components?.hasScheduler === false
      ? []
      : [
          worker('scheduler', 'scheduler', {
            kubernetesVersion,
            ...(components?.scheduler as object),
            ...electionOf(settings, 'kube-scheduler'),
          }),
        ]),
    ...(settings.advertiseAddress ? [worker('routes', 'routes', { podSubnet: podRangesOf(settings).clusterCidr })] : []),
    ...(nameServer
      ? [
          worker('dns', 'dns', {
            ip: nameServer.ip,
            port: nameServer.port,
            domain: domainOf(components),
            ...dnsNetwork(settings, environment),
          }),
        ]
      : []),
    ...controllerWorkers(settings, environment, powerLossObstacle(settings, environment)),
    ...electorOf(settings),
  ]
}

const domainOf = (components: ClusterSettings['components']): string => components?.kubelet.clusterDomain ?? 'cluster.local'

/** The first API server is named `apiserver`. The cluster's own components use it while it runs. */
function apiServers(settings: ClusterSettings, environment: ClusterEnvironment, replicas: readonly string[]): ChildSpec[] {
  const { port, morePorts = [] } = environment
  return [port, ...morePorts].map((own, i) => {
    const name = i === 0 ? 'apiserver' : `apiserver-${i + 1}`
    const spec = worker('apiserver', name, {
      port: own,
      includesComponentMetrics: i === 0 && !hasScrapeTargets(settings, environment),
      ...apiServerConfig(settings, environment, replicas),
    })
    return { ...spec, start: { ...spec.start, heapMiB: limits.heapMiBBusy } }
  })
}

const isLoopbackHost = (host: string): boolean => host.startsWith('127.') || host === 'localhost' || host === '::1'

function apiServerConfig(
  settings: ClusterSettings,
  environment: ClusterEnvironment,
  replicas: readonly string[],
): Omit<ApiServerConfig, 'port'> {
  const { pki, frontProxy, nameServer } = environment
  return {
    kubernetesVersion: settings.kubernetesVersion,
    host: settings.host,
    ...(isLoopbackHost(settings.host) && { secondHost: loopbackForPods }),
    replicas,
    serviceCidr: settings.serviceCidr,
    certificate: pki.serverCertificate,
    key: pki.serverKey,
    clientCa: pki.clientCa ?? pki.caCertificate,
    serviceAccountKey: pki.serviceAccountKey,
    ...(environment.kubeletPki ? { kubeletPki: environment.kubeletPki } : {}),
    controllers: controllerAccounts,
    ...(environment.prefills ? { prefill: prefillOf(settings, pki) } : {}),
    whyHistory: settings.whyHistory,
    kwokObstacle: kwokObstacle(settings),
    providesVolumes: !settings.components?.controllersOff.includes('persistentvolume-binder-controller'),
    defaultProvisioner: settings.defaultProvisioner,
    nodeLocalVolumes: Boolean(settings.advertiseAddress),
    ...(frontProxy ? { proxyClient: { ca: frontProxy.caCertificate, certificate: frontProxy.certificate, key: frontProxy.key } } : {}),
    ...(nameServer ? { nameServer: { ip: nameServer.ip, port: nameServer.port } } : {}),
    clusterDomain: domainOf(settings.components),
    ...apiServerNetwork(settings, environment),
    ...settings.components?.apiServer,
  }
}

/** A kubelet's DNS settings. Empty if the cluster has no DNS, or the user has set --cluster-dns. */
export function namesFor(
  { components }: ClusterSettings,
  { nameServer }: ClusterEnvironment,
): { clusterDns?: string; nameServer?: string } {
  if (!nameServer || components?.kubelet.clusterDns) return {}
  const { service, ip, port, isServed } = nameServer
  return { nameServer: `${ip}:${port}`, ...(isServed ? { clusterDns: service } : {}) }
}

function mountsFor(
  { name }: NodeSettings,
  { runtime, nodeMounts = [] }: ClusterSettings,
  { directory }: ClusterEnvironment,
): Pick<KubeletConfig, 'mounts' | 'volumeFolders'> {
  const mounts = mountsOfNode(nodeMounts, name)
  return runtime === 'oci' ? { mounts, volumeFolders: volumeFoldersOf(directory, nodeMounts) } : {}
}

export const machineFolderOf = (dataDir: string, node: string): string => `${dataDir}/runtime/simulated/${node}`

export function nodeSupervisor(node: NodeSettings, settings: ClusterSettings, environment: ClusterEnvironment): SupervisorSpec {
  const { components } = settings
  const own = settings.nodeConfigs?.[node.name]
  const hasZeroTtl =
    environment.prefills && settings.nodes.length <= zeroTtlNodesMax && !components?.controllersOff.includes('ttl-controller')
  const kubelets =
    components?.hasKubelets === false
      ? []
      : [
          worker('kubelet', `kubelet-${node.name}`, {
            kubernetesVersion: settings.kubernetesVersion,
            node: node.name,
            nodeIp: node.ip,
            podCidr: node.podCidr,
            runtime: settings.runtime,
            directory: `${environment.directory}/nodes/${node.name}`,
            dataDirectory: environment.directory,
            socket: environment.runtimeSocket,
            ...(settings.runtime === 'sim' ? { machineFolder: machineFolderOf(environment.directory, node.name) } : {}),
            ...namesFor(settings, environment),
            ...mountsFor(node, settings, environment),
            ...(settings.portMap ? { portMap: settings.portMap } : {}),
            ...(hasScrapeTargets(settings, environment) ? { omitsProxyMetrics: true } : {}),
            ...(settings.retainsLogs ? { retainsLogs: true } : {}),
            ...(settings.skipsSimulatedWaits ? { skipsSimulatedWaits: true } : {}),
            ...(settings.standIns ? { standIns: settings.standIns } : {}),
            ...(hasZeroTtl ? { annotations: { [nodeTtlAnnotation]: '0' } } : {}),
            ...components?.kubelet,
            ...components?.nodeKubelets?.[node.name],
            ...(own ? { labels: kubeletLabelsOf(own.labels, components?.kubelet.labels) } : {}),
          }),
        ]
  const proxy = () =>
    worker('proxy', `proxy-${node.name}`, {
      node: node.name,
      nodeIp: node.ip,
      runtime: settings.runtime,
      ...proxyNetwork(node, settings, environment),
      ...components?.proxy,
    })
  return supervisor(`${node.name}-actors`, [...kubelets, ...(components?.hasProxies === false ? [] : [proxy()])])
}

/** Why the cluster can have neither power-loss volumes nor that fault, as a phrase that starts with "needs". */
export function powerLossObstacle({ runtime }: ClusterSettings, { loopObstacle }: ClusterEnvironment): string | undefined {
  return runtime === 'oci' ? loopObstacle : `needs the oci runtime as root; this cluster uses ${runtime}`
}
