/**
 * The loopback network: every pod has an address of its own in 127.0.0.0/8, so that it works without root, namespaces or a
 * daemon. All addresses are the machine's, so programs must bind their own: they are told it, and Node and Python programs
 * are made to (runtime/drivers/process/programs.ts). Here: the files and variables that tell a pod its place. Pure.
 */
import type { Pod } from '../../api/types/core-v1.js'

/** The host name a pod sees (kubelet GeneratePodHostNameAndDomain). */
export function podHostname(pod: Pod): string {
  const { hostname, hostnameOverride } = pod.spec ?? {}
  const name = hostnameOverride || hostname || pod.metadata.name
  return name.slice(0, 63).replace(/[-.]+$/, '')
}

/** Variables every container of a pod gets, whatever its spec says; usable as $(POD_IP) in its arguments. */
export function networkEnvironment(ip: string): { name: string; value: string }[] {
  return [
    { name: 'POD_IP', value: ip },
    { name: 'HOST', value: ip },
  ]
}

/**
 * A pod's /etc/hosts; `clusterDomain` is usually cluster.local. `localhost` defaults to the pod's own address, because
 * without a network namespace all pods of the machine share 127.0.0.1.
 */
export function hostsFile(pod: Pod, ip: string, clusterDomain: string, localhost = ip): string {
  const name = podHostname(pod)
  const subdomain = pod.spec?.subdomain
  const full = subdomain ? `${name}.${subdomain}.${pod.metadata.namespace}.svc.${clusterDomain}\t` : ''
  const lines = [
    '# Kubernetes-managed hosts file.',
    `${localhost}\tlocalhost`,
    '::1\tlocalhost ip6-localhost ip6-loopback',
    'fe00::0\tip6-localnet',
    'fe00::0\tip6-mcastprefix',
    'fe00::1\tip6-allnodes',
    'fe00::2\tip6-allrouters',
    `${ip}\t${full}${name}`,
  ]
  const aliases = pod.spec?.hostAliases ?? []
  if (aliases.length)
    lines.push('', '# Entries added by HostAliases.', ...aliases.map((alias) => `${alias.ip}\t${(alias.hostnames ?? []).join('\t')}`))
  return `${lines.join('\n')}\n`
}
