/** The cluster's DNS, as pods and NetworkPolicies see it. */
import type { Pod } from '../types/core-v1.js'

/** Reports whether a pod's dnsPolicy selects the cluster DNS. */
export function wantsClusterDns({ spec }: Pod): boolean {
  const policy = spec?.dnsPolicy ?? 'ClusterFirst'
  return policy === 'ClusterFirstWithHostNet' || (policy === 'ClusterFirst' && !spec?.hostNetwork)
}

/** Returns a pod that represents the DNS actor, with the labels and port names of CoreDNS, so that NetworkPolicies can select it. */
export function dnsPod(podIP: string): Pod {
  const ports = [
    { name: 'dns', protocol: 'UDP', containerPort: 53 },
    { name: 'dns-tcp', protocol: 'TCP', containerPort: 53 },
    { name: 'metrics', protocol: 'TCP', containerPort: 9153 },
  ]
  const metadata = { name: 'dns', namespace: 'kube-system', labels: { 'k8s-app': 'kube-dns' } }
  return { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers: [{ name: 'dns', ports }] }, status: { podIP } }
}
