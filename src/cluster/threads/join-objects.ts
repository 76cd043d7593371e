/** The API objects that let nodes join. cluster-info and those named kubeadm:* are the ones that `kubeadm init` creates. */
import type { ClusterSettings } from '../config/options.js'
import type { Unstructured } from './handle/kinds.js'
import { nodeLocalDnsOf, podRangesOf } from './topology/pod-network.js'
import { type ClusterEnvironment, namesFor } from './topology/topology.js'

export const bootstrapGroup = 'system:bootstrappers:kubeadm:default-node-token'

/** What a joining node learns about the cluster. A Troupe control plane publishes it in the ConfigMap kube-system/troupe-config. */
export interface ClusterProfile {
  /** Where pods' addresses exist: on all hosts, on the control plane's loopback interface, or nowhere that a node could join. */
  readonly network: 'multi-host' | 'loopback' | 'private'
  readonly podSubnet?: string | undefined
  readonly serviceSubnet?: string | undefined
  readonly allocatesPodRanges: boolean
  readonly approvesServingCertificates: boolean
  /** Whether the cluster runs the logs add-on. */
  readonly retainsLogs?: boolean | undefined
  /** A node on the control plane's machine finds the provisioned volumes there. Absent if several hosts can share the cluster. */
  readonly dataDirectory?: string | undefined
  /** The DNS part of the kubelet's configuration. */
  readonly dns: { readonly clusterDomain: string; readonly clusterDns?: string; readonly nameServer?: string }
  /** The endpoint of the kube-dns Service, if each node serves it for its own pods. */
  readonly nodeLocalDns?: { readonly ip: string; readonly port: number }
}

function profileOf(settings: ClusterSettings, environment: ClusterEnvironment): ClusterProfile {
  const { advertiseAddress, runtime, portMap, serviceCidr, components } = settings
  const { allocate, clusterCidr } = podRangesOf(settings)
  const nodeLocalDns = nodeLocalDnsOf(settings)
  const { clusterDomain = 'cluster.local', clusterDns = nodeLocalDns?.service } = components?.kubelet ?? {}
  const isLoopback = runtime === 'process' && environment.runtimeSocket !== '' && !portMap
  return {
    network: advertiseAddress ? 'multi-host' : isLoopback ? 'loopback' : 'private',
    podSubnet: clusterCidr,
    serviceSubnet: serviceCidr,
    allocatesPodRanges: allocate,
    approvesServingCertificates: true,
    retainsLogs: settings.retainsLogs,
    dataDirectory: settings.sharedHost ? undefined : environment.directory,
    dns: { clusterDomain, ...namesFor(settings, environment), ...(clusterDns ? { clusterDns } : {}) },
    ...(nodeLocalDns ? { nodeLocalDns: nodeLocalDns.endpoint } : {}),
  }
}

const rbac = 'rbac.authorization.k8s.io'
const certificates = 'certificates.k8s.io'
const group = (name: string) => ({ apiGroup: rbac, kind: 'Group', name })
const bootstrappers = group(bootstrapGroup)
const nodes = group('system:nodes')

const rule = (verbs: string[], apiGroup: string, resources: string[], resourceNames?: string[]) => ({
  verbs,
  apiGroups: [apiGroup],
  resources,
  resourceNames,
})

function binding(name: string, role: string, subjects: object[], namespace?: string): Unstructured {
  const kind = namespace ? 'Role' : 'ClusterRole'
  const metadata = { name, ...(namespace ? { namespace } : {}) }
  return { apiVersion: `${rbac}/v1`, kind: `${kind}Binding`, metadata, roleRef: { apiGroup: rbac, kind, name: role }, subjects }
}

/** A role and its binding. */
function grant(name: string, subjects: object[], rules: object[], namespace?: string): Unstructured[] {
  const bound = binding(name, name, subjects, namespace)
  return [{ apiVersion: `${rbac}/v1`, kind: namespace ? 'Role' : 'ClusterRole', metadata: bound.metadata, rules }, bound]
}

function permissions({ network }: Pick<ClusterProfile, 'network'>): Unstructured[] {
  const reads = (name: string) => [rule(['get'], '', ['configmaps'], [name])]
  const follows = (apiGroup: string, ...resources: string[]) => rule(['list', 'watch'], apiGroup, resources)
  const approval = `system:${certificates}:certificatesigningrequests`
  const anonymous = { apiGroup: rbac, kind: 'User', name: 'system:anonymous' }
  const approver = { kind: 'ServiceAccount', namespace: 'kube-system', name: 'certificate-controller' }
  const policyAndDns = [follows('', 'pods', 'namespaces'), follows('networking.k8s.io', 'networkpolicies', 'ingresses')]
  const dnsConfig = [rule(['list', 'watch'], '', ['configmaps'], ['coredns', 'coredns-custom'])]
  return [
    binding('kubeadm:kubelet-bootstrap', 'system:node-bootstrapper', [bootstrappers]),
    binding('kubeadm:node-autoapprove-bootstrap', `${approval}:nodeclient`, [bootstrappers]),
    binding('kubeadm:node-autoapprove-certificate-rotation', `${approval}:selfnodeclient`, [nodes]),
    ...grant('kubeadm:get-nodes', [bootstrappers], [rule(['get'], '', ['nodes'])]),
    ...grant('kubeadm:bootstrap-signer-clusterinfo', [anonymous], reads('cluster-info'), 'kube-public'),
    ...grant('troupe:config', [bootstrappers, nodes], reads('troupe-config'), 'kube-system'),
    ...grant('troupe:node-autoapprove-serving', [nodes], [rule(['create'], certificates, ['certificatesigningrequests/selfnodeserver'])]),
    binding('troupe:kubelet-serving-approver', `system:${certificates}:kubelet-serving-approver`, [approver]),
    // A joined node's proxy and DNS use the node's certificate.
    binding('troupe:node-proxier', 'system:node-proxier', [nodes]),
    ...(network === 'multi-host' ? grant('troupe:node-network', [nodes], policyAndDns) : []),
    ...(network === 'multi-host' ? grant('troupe:node-dns-config', [nodes], dnsConfig, 'kube-system') : []),
  ]
}

function configMap(namespace: string, name: string, key: string, value: object): Unstructured {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name }, data: { [key]: `${JSON.stringify(value, null, 2)}\n` } }
}

export function joinObjects(settings: ClusterSettings, environment: ClusterEnvironment, server: string): Unstructured[] {
  const profile = profileOf(settings, environment)
  const cluster = { server, 'certificate-authority-data': btoa(environment.pki.caCertificate) }
  return [
    ...permissions(profile),
    configMap('kube-system', 'troupe-config', 'profile', profile),
    configMap('kube-public', 'cluster-info', 'kubeconfig', { apiVersion: 'v1', kind: 'Config', clusters: [{ name: '', cluster }] }),
  ]
}

/** The keys of joinObjects() in the store. */
export function joinObjectKeys(): string[] {
  const roles = permissions({ network: 'multi-host' }).map(({ kind, metadata: { namespace, name } }) =>
    [`${kind.toLowerCase()}s`, namespace ?? [], name].flat().join('/'),
  )
  return [...roles, 'configmaps/kube-system/troupe-config', 'configmaps/kube-public/cluster-info'].map((key) => `/registry/${key}`)
}
