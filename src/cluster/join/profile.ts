/** Reads what a node must know about the cluster: from troupe-config, or else from kubeadm's ConfigMaps. */
import { type KubernetesVersion, kubernetesVersions, minorOf } from '../../base/kubernetes-version.js'
import type { Client } from '../../kubernetes/client/client.js'
import { configMaps } from '../../kubernetes/client/resources.js'
import { reasonOf } from '../../kubernetes/client/status-error.js'
import { canonicalCidr, canonicalIPv4 } from '../../kubernetes/node/network/ipam.js'
import type { ClusterProfile } from '../threads/join-objects.js'

/** Troupe writes JSON, which spares a node the memory of the YAML parser. */
export async function parseConfig<T>(text: string): Promise<T> {
  return text.startsWith('{') ? JSON.parse(text) : ((await import('../../kubernetes/api/codec/yaml.js')).parseYaml(text).value as T)
}

/** The IPv4 member of a dual-stack pair. */
const ipv4Range = (ranges = ''): string | undefined => ranges.split(',').map(canonicalCidr).find(Boolean)

export async function readProfile(client: Client): Promise<ClusterProfile> {
  async function read<T>(name: string, key: string): Promise<T | undefined> {
    const found = await client.get(configMaps, name, { namespace: 'kube-system' }).catch((error) => {
      if (reasonOf(error) !== 'NotFound' && reasonOf(error) !== 'Forbidden') throw error
    })
    const text = found?.data?.[key]
    return text ? parseConfig<T>(text) : undefined
  }
  const own = await read<ClusterProfile>('troupe-config', 'profile')
  if (own) return checked(own)
  const cluster = await read<{ networking?: { podSubnet?: string; serviceSubnet?: string } }>('kubeadm-config', 'ClusterConfiguration')
  const kubelet = await read<{ clusterDNS?: string[]; clusterDomain?: string }>('kubelet-config', 'kubelet')
  const clusterDns = kubelet?.clusterDNS?.[0]
  return checked({
    network: 'multi-host',
    podSubnet: cluster?.networking?.podSubnet,
    serviceSubnet: cluster?.networking?.serviceSubnet,
    allocatesPodRanges: Boolean(cluster?.networking?.podSubnet),
    approvesServingCertificates: false,
    dns: { clusterDomain: kubelet?.clusterDomain ?? 'cluster.local', ...(clusterDns && { clusterDns }) },
  })
}

/** The newest served version that is not newer than the control plane, or else the oldest. Undefined if the server does not report one. */
export async function readVersion(client: Client): Promise<KubernetesVersion | undefined> {
  const info = await client.raw({ method: 'GET', path: '/version' }).catch((error) => {
    if (reasonOf(error) !== 'NotFound' && reasonOf(error) !== 'Forbidden') throw error
  })
  // Distributions append a plus sign to the number.
  const minor = Number.parseInt(Object(info).emulationMinor || Object(info).minor, 10)
  if (Number.isNaN(minor)) return undefined
  return kubernetesVersions.findLast((version) => minorOf(version) <= minor) ?? kubernetesVersions[0]
}

/** The addresses become arguments of ip and nft, and `dns` becomes part of the kubelet's configuration. */
function checked({ nodeLocalDns, dns: { clusterDomain, clusterDns, nameServer }, ...profile }: ClusterProfile): ClusterProfile {
  return {
    ...profile,
    podSubnet: ipv4Range(profile.podSubnet),
    serviceSubnet: ipv4Range(profile.serviceSubnet),
    dns: { clusterDomain, ...(clusterDns && { clusterDns }), ...(nameServer && { nameServer }) },
    ...(nodeLocalDns && canonicalIPv4(nodeLocalDns.ip) ? { nodeLocalDns } : {}),
  }
}
