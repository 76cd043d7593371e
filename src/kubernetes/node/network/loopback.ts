/**
 * The loopback network gives every pod its own address in 127.0.0.0/8, which needs no root, namespaces or daemon. All these addresses
 * belong to the host, so a program must bind its pod's address. It gets that address in the environment, and Node and Python programs are
 * made to use it (runtime/drivers/process/programs.ts). This file builds a pod's host name, environment variables and hosts file.
 */
import type { Pod } from '../../api/types/core-v1.js'

/** The host name a pod sees (kubelet GeneratePodHostNameAndDomain). */
export function podHostname(pod: Pod): string {
  const { hostname, hostnameOverride } = pod.spec ?? {}
  const name = hostnameOverride || hostname || pod.metadata.name
  return name.slice(0, 63).replace(/[-.]+$/, '')
}

/** Variables that every container gets in addition to its spec. Arguments can use them as $(POD_IP). */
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
