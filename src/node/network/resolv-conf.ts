/** Where a Pod looks names up: /etc/resolv.conf by dnsPolicy and dnsConfig, as upstream (pkg/kubelet/network/dns/dns.go). Pure. */
import type { Pod } from '../../api/types/core-v1.js'

/** What such a file says. */
export interface Resolving {
  readonly nameservers: readonly string[]
  readonly searches: readonly string[]
  /** Name to value; '' for those that have none. */
  readonly options: ReadonlyMap<string, string>
}

/** What the C library reads of it (MAXNS, and upstream's MaxDNSSearchPaths). */
const nameserversMax = 3
const searchesMax = 32

const nothing: Resolving = { nameservers: [], searches: [], options: new Map() }

/** Reads a file of resolv.conf(5); of `search` and `domain` the last line counts. */
export function parseResolvConf(text: string): Resolving {
  const nameservers: string[] = []
  const options = new Map<string, string>()
  let searches: readonly string[] = []
  for (const line of text.split('\n')) {
    const [keyword, ...values] = line
      .replace(/[#;].*/, '')
      .trim()
      .split(/\s+/)
    if (keyword === 'nameserver' && values[0]) nameservers.push(values[0])
    else if (keyword === 'search' || keyword === 'domain') searches = values.filter((one) => one !== '.')
    else if (keyword === 'options')
      for (const option of values) {
        const colon = option.indexOf(':')
        options.set(colon < 0 ? option : option.slice(0, colon), colon < 0 ? '' : option.slice(colon + 1))
      }
  }
  return { nameservers, searches, options }
}

export interface ClusterNames {
  /** Address of the cluster's DNS; undefined: Pods that ask for it get what the host has. */
  readonly clusterDns: string | undefined
  /** Usually cluster.local. */
  readonly clusterDomain: string
  /** Replaces the host's loopback, link-local and IPv6 resolvers, which a pod cannot reach from its own network namespace. */
  readonly hostResolver?: string | undefined
}

/** Whether a Pod wants the cluster's names. */
export function wantsClusterDns({ spec }: Pod): boolean {
  const policy = spec?.dnsPolicy ?? 'ClusterFirst'
  return policy === 'ClusterFirstWithHostNet' || (policy === 'ClusterFirst' && !spec?.hostNetwork)
}

/** What a Pod is to be given; `host` is the host's own. */
export function podResolving(pod: Pod, host: Resolving, { clusterDns, clusterDomain, hostResolver }: ClusterNames): Resolving {
  const isCluster = clusterDns !== undefined && wantsClusterDns(pod)
  const { nameservers, searches, options } = isCluster
    ? {
        nameservers: [clusterDns],
        searches: [...clusterSearches(pod, clusterDomain), ...host.searches],
        options: new Map([['ndots', '5']]),
      }
    : pod.spec?.dnsPolicy === 'None'
      ? nothing
      : { ...host, nameservers: host.nameservers.map((ip) => (hostResolver && /^127\.|^169\.254\.|:/.test(ip) ? hostResolver : ip)) }
  const { dnsConfig = {} } = pod.spec ?? {}
  const own = (dnsConfig.options ?? []).flatMap(({ name, value }): [string, string][] => (name ? [[name, value ?? '']] : []))
  return {
    nameservers: [...new Set([...nameservers, ...(dnsConfig.nameservers ?? [])])].slice(0, nameserversMax),
    searches: [...new Set([...searches, ...(dnsConfig.searches ?? [])])].slice(0, searchesMax),
    options: new Map([...options, ...own]),
  }
}

/** The domains in which a Pod's short names are looked up first. */
export function clusterSearches({ metadata }: Pod, clusterDomain: string): string[] {
  return [`${metadata.namespace}.svc.${clusterDomain}`, `svc.${clusterDomain}`, clusterDomain]
}

export function formatResolvConf({ nameservers, searches, options }: Resolving): string {
  const lines = [
    ...(searches.length > 0 ? [`search ${searches.join(' ')}`] : []),
    ...nameservers.map((one) => `nameserver ${one}`),
    ...(options.size > 0 ? [`options ${[...options].map(([name, value]) => (value === '' ? name : `${name}:${value}`)).join(' ')}`] : []),
  ]
  return `${lines.join('\n')}\n`
}
