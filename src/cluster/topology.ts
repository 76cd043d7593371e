/**
 * Settings to supervision tree: a pure function, used by both stages. Who is restarted with whom, and in what order all
 * start and stop, is decided here and nowhere else:
 *
 *   troupe (one-for-one, all at once)
 *   ├── store (one-for-one): store-1, store-2, store-3
 *   ├── api (one-for-one): apiserver, and as many more as are wanted: apiserver-2, ...
 *   ├── control-plane (one-for-one): scheduler, the controllers and their activator, dns where Pods have a network
 *   └── nodes (one-for-one): for each node its kubelet and its proxy
 *
 * Where the store is an etcd of its own, store-1 is the one actor that speaks for it.
 *
 * No restart touches a sibling: who loses a peer sees a broken call or watch and goes on with the peer's successor.
 */

import type { KubeletClientPki } from '../apiserver/kubelets/protocol.js'
import type { Backoff, ChildSpec, SupervisorSpec, WorkerSpec } from '../kernel/supervision/child-spec.js'
import { withActivator } from './activation.js'
import { electionOf, electorOf } from './leader-election.js'
import type { NameServer } from './name-server.js'
import type { ClusterSettings, NodeSettings } from './options.js'
import type { ClusterPki, EtcdPki, FrontProxyPki } from './pki.js'
import { apiServerNetwork, nodeIpamOf, podRangesOf, proxyNetwork } from './pod-network.js'

const trustBundlePublisher = 'kube-apiserver-serving-clustertrustbundle-publisher-controller'
/** Controllers of what is served only where somebody has asked for it, by group-version. */
const controllersOfApis = {
  'certificates.k8s.io/v1alpha1': [trustBundlePublisher],
  'certificates.k8s.io/v1beta1': [trustBundlePublisher, 'podcertificaterequest-cleaner-controller'],
  'scheduling.k8s.io/v1alpha2': ['podgroup-protection-controller'],
  'storagemigration.k8s.io/v1beta1': ['storage-version-migrator-controller'],
} as const
const optionalControllers: readonly string[] = [...new Set(Object.values(controllersOfApis).flat())]

/** The controllers of a cluster, by upstream's names; src/controllers/catalog.ts has their code. */
export const controllerNames = [
  'serviceaccount-token-controller',
  'serviceaccount-controller',
  'root-ca-certificate-publisher-controller',
  'namespace-controller',
  'deployment-controller',
  'replicaset-controller',
  'job-controller',
  'endpoints-controller',
  'endpointslice-controller',
  'garbage-collector-controller',
  'node-lifecycle-controller',
  'node-ipam-controller',
  'taint-eviction-controller',
  'statefulset-controller',
  'daemonset-controller',
  'replicationcontroller-controller',
  'cronjob-controller',
  'ttl-after-finished-controller',
  'disruption-controller',
  'horizontal-pod-autoscaler-controller',
  'resourcequota-controller',
  'pod-garbage-collector-controller',
  'clusterrole-aggregation-controller',
  'certificatesigningrequest-signing-controller',
  'certificatesigningrequest-approving-controller',
  'certificatesigningrequest-cleaner-controller',
  'persistentvolume-binder-controller',
  'persistentvolumeclaim-protection-controller',
  'persistentvolume-protection-controller',
  'volumeattributesclass-protection-controller',
  'persistentvolume-attach-detach-controller',
  'persistentvolume-expander-controller',
  'ephemeral-volume-controller',
  'resourceclaim-controller',
  'device-taint-eviction-controller',
  'ttl-controller',
  'validatingadmissionpolicy-status-controller',
  'endpointslice-mirroring-controller',
  'service-cidr-controller',
  'token-cleaner-controller',
  'bootstrap-signer-controller',
  'legacy-serviceaccount-token-cleaner-controller',
  ...new Set(Object.values(controllersOfApis).flat()),
] as const

/** Where things lie and what is secret: what the tree needs beside the settings. */
export interface Surroundings {
  /** Absolute; each replica and node has its own folder below. */
  readonly directory: string
  readonly pki: ClusterPki
  /** Absent where nobody speaks to extension servers. */
  readonly frontProxy?: FrontProxyPki
  readonly kubeletPki?: KubeletClientPki
  /** The port the API server listens on; 0 where there are no sockets. */
  readonly port: number
  /** Those of the second API server and the ones after it. */
  readonly morePorts?: readonly number[]
  /** Absent: the cluster has no DNS. */
  readonly nameServer?: NameServer
  /** Path of the runtime server's socket; '' where containers are simulated. */
  readonly runtimeSocket: string
  /** Where etcd's API is served: a port for each replica. Absent: nowhere. */
  readonly etcd?: { readonly ports: readonly number[]; readonly pki: EtcdPki }
  /** The etcd that is the store, with PEM for files. Absent: the replicas are. */
  readonly externalEtcd?: {
    readonly endpoints: readonly string[]
    readonly ca?: string
    readonly certificate?: string
    readonly key?: string
    readonly prefix: string
  }
  /** Whether the store begins now, and which cluster's it is. Absent: it does, and nobody's. */
  readonly store?: { readonly founding: boolean; readonly cluster: string }
}

/** A burst of restarts begins at once and slows down to one in ten seconds. */
const backoff: Backoff = { minMs: 0, maxMs: 10_000, jitter: 0.2, resetAfterMs: 10_000 }

/**
 * Restarts multiply over levels, so only the lowest is generous: a chaos plan may well kill one actor ten times in five
 * seconds, or each of many twice, and an actor that cannot start at all is slowed down by its backoff long before.
 */
export const supervisor = (
  name: string,
  children: readonly ChildSpec[],
  intensity = Math.max(30, 2 * children.length),
): SupervisorSpec => ({
  type: 'supervisor',
  name,
  strategy: 'one-for-one',
  // Who cannot be helped is down by itself and tried again now and then: nobody else has to suffer for it.
  onGiveUp: 'degrade',
  intensity,
  periodMs: 5_000,
  backoff,
  order: 'parallel',
  children,
})

export const worker = (role: string, name: string, config: unknown, more: Partial<WorkerSpec> = {}): WorkerSpec => ({
  type: 'worker',
  start: { role, name, entry: role, config },
  restart: 'permanent',
  shutdownMs: 5_000,
  startMs: 30_000,
  ...more,
})

export function replicaNames(replicas: number): string[] {
  return Array.from({ length: replicas }, (_, i) => `store-${i + 1}`)
}

/** The whole cluster as a child spec. */
export function topology(settings: ClusterSettings, around: Surroundings): SupervisorSpec {
  const replicas = replicaNames(settings.replicas)
  return supervisor(
    'troupe',
    [
      storeTree(settings, around),
      supervisor('api', apiServers(settings, around, replicas)),
      supervisor('control-plane', controlPlane(settings, around)),
      supervisor(
        'nodes',
        settings.nodes.map((node) => nodeSupervisor(node, settings, around)),
        5,
      ),
    ],
    3,
  )
}

/** A replica loads all its data before it is ready, and would never start if a slow machine needed longer for a full store. */
const replicaStartMs = 600_000

/** The store's part of the tree, which can also stand alone. */
export function storeTree(
  settings: ClusterSettings,
  around: Pick<Surroundings, 'directory' | 'etcd' | 'externalEtcd' | 'store'>,
): SupervisorSpec {
  const replicas = replicaNames(settings.replicas)
  if (around.externalEtcd)
    return supervisor(
      'store',
      replicas.map((name) => worker('store-proxy', name, around.externalEtcd)),
    )
  const peers = replicas.map((name, i) => ({ id: i + 1, name }))
  const workers = peers.map(({ id, name }) => ({
    ...worker('store-replica', name, {
      id,
      peers,
      directory: `${around.directory}/${name}`,
      tickMs: settings.heartbeatMs,
      electionTicks: settings.electionMs / settings.heartbeatMs,
      ...(around.etcd ? { etcd: etcdListener(settings, around.etcd, id) } : {}),
      ...around.store,
    }),
    startMs: replicaStartMs,
  }))
  return supervisor('store', workers)
}

/** Where a replica serves etcd's API, and where the others do (store/config.ts). */
function etcdListener({ host }: ClusterSettings, { ports, pki }: NonNullable<Surroundings['etcd']>, id: number): unknown {
  const clientUrls = Object.fromEntries(urlsOf(host, ports).map((url, i) => [i + 1, [url]]))
  const { serverCertificate: certificate, serverKey: key, caCertificate: clientCa } = pki
  return { host, port: ports[id - 1], clientUrls, tls: { certificate, key, clientCa } }
}

/** Where these ports of the host are reached from this machine. */
export function urlsOf(host: string, ports: readonly number[]): string[] {
  const name = host.includes(':') ? `[${host}]` : host === '0.0.0.0' ? '127.0.0.1' : host
  return ports.map((port) => `https://${name}:${port}`)
}

function controlPlane(settings: ClusterSettings, around: Surroundings): ChildSpec[] {
  const { components } = settings
  const nodeIpam = nodeIpamOf(settings)
  const apisOn = components?.apiServer.apisOn ?? []
  const asked: readonly string[] = apisOn.flatMap((api) => controllersOfApis[api as keyof typeof controllersOfApis] ?? [])
  const controllers = controllerNames
    .filter((name) => nodeIpam || name !== 'node-ipam-controller')
    .filter((name) => !components?.controllersOff.includes(name) && (asked.includes(name) || !optionalControllers.includes(name)))
  const { nameServer } = around
  const manager = electionOf(settings, 'kube-controller-manager')
  const directory = settings.sharedHost?.nodeDirectory ?? around.directory
  const shared = {
    ...manager,
    rootCa: around.pki.caCertificate,
    ...components?.controllerSettings,
    ...(apisOn.length > 0 ? { apisOn } : {}),
  }
  return [
    ...(components?.hasScheduler === false
      ? []
      : [worker('scheduler', 'scheduler', { ...components?.scheduler, ...electionOf(settings, 'kube-scheduler') })]),
    ...(settings.advertiseAddress ? [worker('routes', 'routes', { podSubnet: podRangesOf(settings).clusterCidr })] : []),
    ...(nameServer ? [worker('dns', 'dns', { ip: nameServer.ip, port: nameServer.port, domain: domainOf(components) })] : []),
    ...withActivator(
      controllers.map((name) => {
        const workers = components?.workers[name]
        const own = { ...toldToOne(name, { ...around, directory }, settings), ...(workers === undefined ? {} : { workers }) }
        return worker('controller', name, { controller: name, ...shared, ...own, ...(name === 'node-ipam-controller' ? { nodeIpam } : {}) })
      }),
      apisOn,
      manager.election,
    ),
    ...electorOf(settings),
  ]
}

const domainOf = (components: ClusterSettings['components']): string => components?.kubelet.clusterDomain ?? 'cluster.local'

const provisioner = 'persistentvolume-binder-controller'

/** What one controller must know and nobody else: a CA's key, above all. */
function toldToOne(name: string, { pki, directory }: Surroundings, settings: ClusterSettings): Readonly<Record<string, unknown>> {
  if (name === provisioner) return { volumeDirectory: `${directory}/volumes`, nodeLocalVolumes: Boolean(settings.advertiseAddress) }
  if (name !== 'certificatesigningrequest-signing-controller') return {}
  const { all, ...signing } = settings.components?.signing ?? {}
  const pair = all ?? (pki.caKey ? { certificate: pki.caCertificate, key: pki.caKey } : undefined)
  return pair || signing.bySigner ? { signing: { ...pair, ...signing } } : {}
}

/** Everybody waits while it collects its heap. With few objects some 30 MiB of it are in use. */
const apiServerHeapFloorMiB = 128

/** The first goes by its role's name: it is whom the cluster's own components ask as long as it runs. */
function apiServers(settings: ClusterSettings, around: Surroundings, replicas: readonly string[]): ChildSpec[] {
  const { port, morePorts = [] } = around
  return [port, ...morePorts].map((own, i) => {
    const name = i === 0 ? 'apiserver' : `apiserver-${i + 1}`
    const spec = worker('apiserver', name, { port: own, ...apiServerConfig(settings, around, replicas) })
    return { ...spec, start: { ...spec.start, heapFloorMiB: apiServerHeapFloorMiB } }
  })
}

function apiServerConfig(settings: ClusterSettings, around: Surroundings, replicas: readonly string[]): object {
  const { pki, frontProxy, nameServer } = around
  return {
    host: settings.host,
    replicas,
    serviceCidr: settings.serviceCidr,
    certificate: pki.serverCertificate,
    key: pki.serverKey,
    clientCa: pki.clientCa ?? pki.caCertificate,
    serviceAccountKey: pki.serviceAccountKey,
    ...(around.kubeletPki ? { kubeletPki: around.kubeletPki } : {}),
    providesVolumes: !settings.components?.controllersOff.includes(provisioner),
    nodeLocalVolumes: Boolean(settings.advertiseAddress),
    ...(frontProxy ? { proxyClient: { ca: frontProxy.caCertificate, certificate: frontProxy.certificate, key: frontProxy.key } } : {}),
    ...(nameServer ? { nameServer: { ip: nameServer.ip, port: nameServer.port } } : {}),
    ...apiServerNetwork(settings, around),
    ...settings.components?.apiServer,
  }
}

/** How a kubelet's Pods come to the cluster's names, unless it is told of a DNS of somebody's own. */
export function namesFor({ components }: ClusterSettings, { nameServer }: Surroundings): { clusterDns?: string; nameServer?: string } {
  if (!nameServer || components?.kubelet.clusterDns) return {}
  const { service, ip, port, isServed } = nameServer
  return { nameServer: `${ip}:${port}`, ...(isServed ? { clusterDns: service } : {}) }
}

function nodeSupervisor(node: NodeSettings, settings: ClusterSettings, around: Surroundings): SupervisorSpec {
  const { components } = settings
  const kubelets =
    components?.hasKubelets === false
      ? []
      : [
          worker('kubelet', `kubelet-${node.name}`, {
            node: node.name,
            nodeIp: node.ip,
            podCidr: node.podCidr,
            runtime: settings.runtime,
            directory: `${around.directory}/nodes/${node.name}`,
            socket: around.runtimeSocket,
            ...namesFor(settings, around),
            ...(settings.portMap ? { portMap: settings.portMap } : {}),
            ...(settings.retainsLogs ? { retainsLogs: true } : {}),
            ...components?.kubelet,
          }),
        ]
  const proxy = () =>
    worker('proxy', `proxy-${node.name}`, {
      node: node.name,
      nodeIp: node.ip,
      runtime: settings.runtime,
      ...proxyNetwork(node, settings, around),
    })
  return supervisor(`${node.name}-actors`, [...kubelets, ...(components?.hasProxies === false ? [] : [proxy()])])
}
